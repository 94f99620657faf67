/**
 * Search over all events, in everything that the page shows of one: its time, its sentence, the label of its arrow, its
 * row in the failure's story, and its record.
 *
 * A long trace repeats a few sentences, so each is tested once. The records are one text, which is scanned once.
 */

import { lowerBound } from "./columns.js";
import { visible } from "./text.js";

/** @typedef {import("./model.js").Model} Model */

/** ``7.64``, or ``t=7.641423s`` as a report writes it. */
const TIME = /^(?:t=)?(\d+\.(\d*))s?$/;

export class Search {
  /** @param {Model} model @param {import("./load.js").Moment[]} moments */
  constructor(model, moments) {
    this.model = model;
    this.moments = moments;
    this.query = "";
    /** @type {number[]} Events that match, in order. */
    this.hits = [];
    /** @private */
    this.texts = model.reading.texts.map(visible);
  }

  /**
   * Finds the events that show every term of a query.
   * @param {string} query
   */
  find(query) {
    this.query = query.trim();
    const marks = this.terms().map((term) => this.marksOf(term));
    this.hits = [];
    if (!marks.length) return;
    for (let event = 0; event < this.model.count; event += 1) {
      if (marks.every((isMarked) => isMarked[event])) this.hits.push(event);
    }
  }

  /**
   * The hit behind or before an event; at the end it begins anew.
   * @param {number} event
   * @param {1 | -1} direction
   * @returns {number}  -1 when nothing matches.
   */
  next(event, direction) {
    const { hits } = this;
    if (!hits.length) return -1;
    const position = lowerBound(hits, direction > 0 ? event + 1 : event) - (direction > 0 ? 0 : 1);
    return hits[(position + hits.length) % hits.length];
  }

  /** The words of the query. Those of ``S1 → S0``, ``index 9`` and ``"success": false`` stay together. @private */
  terms() {
    const words = this.query.replace(/→|->/g, " → ").match(/\S+/g) ?? [];
    const terms = words.slice(0, 1);
    for (let i = 1; i < words.length; i += 1) {
      const [previous, word] = [words[i - 1], words[i]];
      // "index" names a number in some sentence. "S2" does not, so "S2 101" is a server and a command.
      const isNamedNumber = /^\d+\W?$/.test(word) && this.isInTexts(`${patternOf(previous)} \\d`);
      if (isNamedNumber || word === "→" || previous === "→" || previous.endsWith('":')) terms[terms.length - 1] += ` ${word}`;
      else terms.push(word);
    }
    return terms;
  }

  /** For each event, 1 if it shows a term. @private @param {string} term */
  marksOf(term) {
    const { reading, text, starts, at, count } = this.model;
    const marks = new Uint8Array(count);
    const pattern = patternOf(term);
    const shown = new RegExp(pattern, "i");
    const matches = this.texts.map((sentence) => shown.test(sentence));
    for (let event = 0; event < count; event += 1) {
      if (matches[reading.sentences[event]] || matches[reading.labels[event]]) marks[event] = 1;
    }
    for (const moment of this.moments) {
      if (shown.test(visible(moment.text))) marks[moment.line - 1] = 1;
    }

    const time = TIME.exec(term);
    if (time) {
      const from = Math.round(Number(time[1]) * 1e9);
      const lastDigitNs = 10 ** (9 - time[2].length);
      marks.fill(1, lowerBound(at, from), lowerBound(at, from + lastDigitNs));
    }

    // A word of the sentences does not match the name of a field, or "granted" would find "vote_granted": false.
    const skipsNames = /^[a-z]+$/i.test(term) && matches.includes(true);
    const inRecord = new RegExp(skipsNames ? `${pattern}(?!\\w*":)` : pattern, "gi");
    for (let found = inRecord.exec(text); found; found = inRecord.exec(text)) {
      const event = lowerBound(starts, found.index + 1) - 1;
      marks[event] = 1;
      inRecord.lastIndex = starts[event + 1];
    }
    return marks;
  }

  /** @private @param {string} pattern */
  isInTexts(pattern) {
    const shown = new RegExp(pattern, "i");
    return this.texts.some((sentence) => shown.test(sentence));
  }
}

/** The source of a regular expression that finds a term. @param {string} term */
function patternOf(term) {
  let pattern = term.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
  pattern = pattern.replaceAll(" ", " *"); // a record is shown with spaces, and stored without
  pattern = pattern.replaceAll("→", "(?:→|->)");
  // A number is whole, also in S1 or T1: "index 9" does not find index 90. The digits of a fraction may go on.
  if (/^[a-z]?\d+\b/i.test(term)) pattern = `\\b${pattern}`;
  if (/(?:^|[^\w.]|\b[a-z])\d+$/i.test(term)) pattern += "(?!\\d)";
  return pattern;
}
