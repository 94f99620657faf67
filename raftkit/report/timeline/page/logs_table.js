/**
 * The logs side by side, as in Figure 7 of the paper: a row for each server with its fields, and a box for each entry
 * with its term.
 */

import { el } from "./dom.js";
import { IN_SNAPSHOT, Log, logColumns } from "./log_columns.js";
import { brief } from "./text.js";

/** @typedef {import("./logs.js").RecordedState} RecordedState */
/** @typedef {import("./log_columns.js").Column} Column */
/** @typedef {{state: RecordedState, before: RecordedState | undefined, isOwn: boolean, isCutOff: boolean}} Row */
/** @typedef {{key: string, head: string, value: (state: RecordedState, leader?: RecordedState) => string | number | undefined}} Field */

/** Pixels, as the stylesheet has them. */
const [NAME_WIDTH, FIELD_WIDTH, ENTRY_WIDTH, DIGIT_WIDTH, FOLD_PADDING] = [190, 54, 30, 7.5, 22];
/** A narrow screen scrolls sideways, and has this much for the logs. */
const LEAST_ROOM = 280;
/** Degrees of hue from one term to the next: the golden angle keeps near terms far apart. */
const HUE_STEP = 137.5;
const ROLES = ["leader", "candidate", "follower"];

/** @type {Field[]} */
const FIELDS = [
  { key: "term", head: "term", value: (state) => state.term },
  { key: "vote", head: "vote", value: ({ vote }) => (vote === undefined ? vote : vote < 0 ? "none" : `S${vote}`) },
  { key: "commit_index", head: "commit", value: (state) => state.commit_index },
  { key: "last_applied", head: "applied", value: (state) => state.last_applied },
  { key: "next_index", head: "next", value: (state, leader) => peerIndex(leader, "next_index", state) },
  { key: "match_index", head: "match", value: (state, leader) => peerIndex(leader, "match_index", state) },
];

const MARKS = [
  ["log", "entry", "entry’s term"],
  ["commit_index", "committed", "committed"],
  ["last_applied", "applied", "applied"],
  ["next_index", "next", "next index"],
  ["match_index", "match", "match index"],
  ["log", "entry new", "changed in the last 1 ms"],
  ["log", "entry deleted", "deleted in the last 1 ms"],
];

/** @param {Set<string>} found  The fields that were found. */
export function logsLegend(found) {
  const marks = found.has("log") ? MARKS.filter(([key]) => found.has(key)) : [];
  return marks.map(([, look, text]) => el("li", {}, el("i", { class: look }), text));
}

/** @param {Row[]} rows @param {Set<string>} found @param {number} width */
export function logsTable(rows, found, width) {
  const fields = FIELDS.filter(({ key }) => found.has(key));
  const leader = leaderOf(rows);
  const logs = rows.flatMap(({ state, before }) => (state.log ? [state, before] : [])).flatMap((state) => (state?.log ? [new Log(state)] : []));
  const marks = rows.flatMap(({ state }) => (state.log ? Object.values(marksOf(state, leader?.state)) : []));
  const next = rows.map(({ state }) => (marksOf(state, leader?.state).next ?? 0) - 1); // its entry gets a column of its own
  const room = Math.max(width - NAME_WIDTH - fields.length * FIELD_WIDTH, LEAST_ROOM);
  const borders = /** @type {number[]} */ ([...marks, ...next].filter(Number.isInteger));
  const columns = logs.length ? logColumns(logs, borders, (some) => some.reduce((sum, column) => sum + widthOf(column), 0) <= room) : [];
  const heads = fields.map(({ key, head }) => (key === "next_index" && leader ? `S${leader.state.server}’s ${head}` : head));
  return el("table", {},
    el("thead", {}, el("tr", {},
      el("th"), el("th", { class: "role" }),
      ...heads.map((head) => el("th", { scope: "col" }, head)),
      el("th", { class: "gap" }, columns.length ? "index" : ""),
      ...columns.map((column) => el("th", { scope: "col", class: classOf(column) }, nameOf(column))))),
    el("tbody", {}, ...rows.map((row) => el("tr", row.isOwn ? { class: "own" } : {},
      el("th", { scope: "row" }, `S${row.state.server}`),
      roleCell(row),
      ...fields.map(({ value }) => fieldCell(value(row.state, leader?.state), row.before && value(row.before, leader?.before))),
      el("td"),
      ...(row.state.log ? logCells(row, leader?.state, columns) : [])))));
}

/** The leader whose indexes are shown: the server of the selected event, else that of the latest term. @param {Row[]} rows */
function leaderOf(rows) {
  const leaders = rows.filter(({ state }) => state.next_index || state.match_index);
  return leaders.find((row) => row.isOwn) ?? leaders.sort((a, b) => (b.state.term ?? 0) - (a.state.term ?? 0))[0];
}

/** @param {RecordedState | undefined} leader @param {"next_index" | "match_index"} key @param {RecordedState} peer */
function peerIndex(leader, key, peer) {
  return leader?.server === peer.server ? undefined : leader?.[key]?.[peer.server];
}

/** The index at which each mark of a row stands. @param {RecordedState} state @param {RecordedState | undefined} leader */
function marksOf(state, leader) {
  return {
    committed: state.commit_index, applied: state.last_applied,
    match: peerIndex(leader, "match_index", state), next: peerIndex(leader, "next_index", state),
  };
}

/** @param {Row} row */
function roleCell({ state: { role = "" }, isCutOff }) {
  if (role === "crashed") return el("td", { class: "role down" }, role);
  return el("td", { class: `role ${ROLES.includes(role) ? role : ""}` }, brief(role, 12), isCutOff ? el("small", {}, " cut off") : null);
}

/** @param {string | number | undefined} value @param {string | number | undefined} was */
function fieldCell(value, was) {
  const text = String(value ?? "");
  return el("td", { class: "field" }, value === undefined || was === undefined || value === was ? text : el("mark", {}, `${was} → ${text}`));
}

/** @param {Row} row @param {RecordedState | undefined} leader @param {Column[]} columns */
function logCells({ state, before }, leader, columns) {
  const log = new Log(state);
  const old = before?.log ? new Log(before) : log;
  const marks = Object.entries(marksOf(state, leader));
  /** @param {Column} column @param {HTMLElement | null} box @param {number} span */
  const cell = ({ last }, box, span) => el("td", { class: "index", colspan: span }, box,
    ...marks.filter(([name, index]) => index === last || (name === "committed" && last < (index ?? 0))).map(([name]) => el("i", { class: name })));
  // The snapshot is one box, unless a mark stands inside it.
  const ends = new Set([log.snapshot, ...marks.map(([, index]) => index)]);
  let span = 0;
  return columns.flatMap((column) => {
    if (column.last > log.snapshot) {
      const entry = cell(column, entryBox(log, old, column), 1);
      entry.className = classOf(column);
      return [entry];
    }
    span += 1;
    if (!ends.has(column.last)) return [];
    const title = `snapshot up to index ${log.snapshot}${state.snapshot_term === undefined ? "" : `, term ${state.snapshot_term}`}`;
    const isWide = span > 2 || column.last > span;
    const snapshot = cell(column, el("span", { class: "entry snapshot", title }, isWide ? IN_SNAPSHOT : "s"), span);
    span = 0;
    return [snapshot];
  });
}

/** @param {Log} log @param {Log} old @param {Column} column */
function entryBox(log, old, column) {
  const isDeleted = log.term(column.first) === undefined;
  const [first, last] = [column.first, column.last].map((index) => (isDeleted ? old : log).term(index));
  if (typeof first !== "number" || typeof last !== "number") return null;
  const look = isDeleted ? " deleted" : first === old.term(column.first) ? "" : " new";
  const terms = first === last ? String(first) : `${first}–${last}`;
  const box = el("span", { class: `entry${look}`, title: `index ${nameOf(column)}, term ${terms}${isDeleted ? ", deleted" : ""}` }, terms);
  box.style.setProperty("--hue", String((first * HUE_STEP) % 360));
  box.style.setProperty("--last-hue", String((last * HUE_STEP) % 360));
  return box;
}

/** @param {Column} column */
function nameOf({ first, last }) {
  return first === last ? String(first) : `${first}–${last}`;
}

/** @param {Column} column */
function classOf({ first, last }) {
  return first === last ? "index" : "index folded";
}

/** @param {Column} column */
function widthOf(column) {
  return Math.max(ENTRY_WIDTH, nameOf(column).length * DIGIT_WIDTH + (column.first === column.last ? DIGIT_WIDTH : FOLD_PADDING));
}
