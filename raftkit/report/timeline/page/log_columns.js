/**
 * The columns in which logs stand side by side. Long stretches in which the same servers agree are folded into one
 * column, so a fold hides no difference. ``raftkit why`` folds in the same way (``server_logs.py``).
 */

import { lowerBound } from "./columns.js";

export const IN_SNAPSHOT = "snapshot";
/** The most entries that are shown one by one on each side of a border. */
const WIDEST_CONTEXT = 40;

/** @typedef {{first: number, last: number}} Column */

/** A log whose entries can be looked up by index, however many it has. */
export class Log {
  /** @param {import("./logs.js").RecordedState} state */
  constructor(state) {
    const runs = (state.log ?? []).filter(([, count]) => count > 0);
    /** @type {(number | typeof IN_SNAPSHOT)[]} */
    this.terms = [IN_SNAPSHOT, ...runs.map(([term]) => term)];
    this.snapshot = this.last = state.snapshot_index ?? 0;
    /** The last index of each of ``terms``. */
    this.ends = [this.snapshot, ...runs.map(([, count]) => (this.last += count))];
  }

  /** Undefined after the last entry. @param {number} index */
  term(index) {
    return this.terms[lowerBound(this.ends, index)];
  }
}

/**
 * As many entries one by one as there is room for. With too many borders, the columns need more room than there is.
 * @param {Log[]} logs
 * @param {number[]} marks  Further indexes with which a column must end.
 * @param {(columns: Column[]) => boolean} fits
 * @returns {Column[]}
 */
export function logColumns(logs, marks, fits) {
  const borders = bordersOf(logs, marks);
  const inSnapshots = Math.min(...logs.map((log) => log.snapshot)); // no server has these entries any more
  for (let context = WIDEST_CONTEXT; ; context -= 1) {
    const columns = borders.slice(1).flatMap((last, place) => between(borders[place], last, last > inSnapshots ? context : 0));
    if (!context || fits(columns)) return columns;
  }
}

/** The indexes after which a log or a snapshot ends, or other servers agree than before. @param {Log[]} logs @param {number[]} marks */
function bordersOf(logs, marks) {
  /** @param {number} index */
  const agreement = (index) => logs.map((log) => log.term(index)).map((term, _, terms) => terms.indexOf(term)).join();
  const changes = [...new Set(logs.flatMap((log) => log.ends))].filter((end) => agreement(end) !== agreement(end + 1));
  const all = [0, ...marks, ...changes, ...logs.flatMap((log) => [log.snapshot, log.last])];
  return [...new Set(all)].filter((index) => index >= 0 && index < Number.MAX_SAFE_INTEGER).sort((a, b) => a - b);
}

/** ``context`` entries next to each border, and one column for the rest. @param {number} before @param {number} last @param {number} context */
function between(before, last, context) {
  const fold = { first: before + 1 + (before ? context : 0), last: last - context };
  if (fold.last - fold.first < 2) return singles(before + 1, last);
  return [...singles(before + 1, fold.first - 1), fold, ...singles(fold.last + 1, last)];
}

/** @param {number} first @param {number} last @returns {Column[]} */
function singles(first, last) {
  return Array.from({ length: last - first + 1 }, (_, place) => ({ first: first + place, last: first + place }));
}
