/**
 * What is known of each server at each event. raftkit has worked it out from the messages; the page only looks it up.
 */

import { lowerBound } from "./columns.js";

/** Index, term and command; the command is empty if no message has shown it. @typedef {[number, number, string]} Entry */

/**
 * @typedef {object} ServerState
 * @property {"down" | "follower" | "candidate" | "leader"} role
 * @property {boolean} connected
 * @property {number} incarnation
 * @property {number | null} term
 * @property {number[]} votes  Who voted for it in this term, as far as answers show.
 * @property {number | null} votedFor  Whom it voted for in this term.
 * @property {number} lastIndex  Its log ends at this index or later.
 * @property {number | null} maxIndex  Its log ends at this index or earlier; null if no bound is known.
 * @property {Entry[]} tail  The last entries of its log that its messages have shown.
 * @property {number} commit
 * @property {number} applied
 * @property {number} snapshot  The index its last snapshot reaches.
 * @property {string} members  The configuration that it has reported last; empty in a test that changes no members.
 */

/** @type {ServerState} */
const UNBORN = {
  role: "down", connected: false, incarnation: 0, term: null, votes: [], votedFor: null,
  lastIndex: 0, maxIndex: 0, tail: [], commit: 0, applied: 0, snapshot: 0, members: "",
};

export class States {
  /** @param {number} servers @param {import("./load.js").Reading["changes"]} changes */
  constructor(servers, changes) {
    /** By server, the events that change it, and its state after each. */
    this.histories = Array.from({ length: servers }, () => ({ events: [-1], states: [UNBORN] }));
    for (const [event, server, values] of changes) {
      const history = this.histories[server];
      history?.events.push(event);
      history?.states.push({ ...history.states[history.states.length - 1], ...values });
    }
  }

  /**
   * What is known of each server after an event.
   * @param {number} event  -1 is before the first.
   * @returns {ServerState[]}
   */
  at(event) {
    return this.histories.map(({ events, states }) => states[lowerBound(events, event + 1) - 1]);
  }
}

/**
 * What an event changed, in words: ``S2 role follower → leader``.
 * @param {ServerState[]} before
 * @param {ServerState[]} after
 * @returns {{server: number, what: string, was: string, is: string}[]}
 */
export function changes(before, after) {
  const found = [];
  for (let server = 0; server < after.length; server += 1) {
    for (const { what, show, isProved } of SHOWN) {
      if (isProved && !isProved(before[server], after[server])) continue;
      const was = show(before[server]);
      const is = show(after[server]);
      if (was !== is) found.push({ server, what, was, is });
    }
  }
  return found;
}

/**
 * @param {ServerState} s
 * @returns {string}
 */
export function roleName(s) {
  return s.incarnation ? s.role : "not started";
}

/** @type {{what: string, show: (s: ServerState) => string, isProved?: (was: ServerState, is: ServerState) => boolean}[]} */
const SHOWN = [
  { what: "role", show: roleName },
  { what: "term", show: (s) => String(s.term ?? "–") },
  { what: "network", show: (s) => (s.connected ? "connected" : "disconnected") },
  { what: "votes", show: (s) => s.votes.map((v) => `S${v}`).join(" ") || "–" },
  { what: "voted for", show: (s) => (s.votedFor === null ? "–" : `S${s.votedFor}`) },
  { what: "last entry", show: logEnd, isProved: endsElsewhere },
  { what: "commit", show: (s) => String(s.commit) },
  { what: "applied", show: (s) => String(s.applied) },
  { what: "snapshot", show: (s) => String(s.snapshot) },
  { what: "members", show: (s) => s.members || "–" },
];

/** Where a log ends: ``163 · T5`` if that is known, else ``132–163`` or ``≥ 132``. @param {ServerState} s */
export function logEnd({ lastIndex, maxIndex, tail }) {
  if (maxIndex === null) return lastIndex ? `≥ ${lastIndex}` : "unknown";
  if (maxIndex > lastIndex) return `${lastIndex}–${maxIndex}`;
  if (!lastIndex) return "–";
  return tail.length ? `${lastIndex} · T${tail.at(-1)?.[1]}` : String(lastIndex);
}

/** Whether no log fits both states. Otherwise, only the knowledge of it may have changed. @param {ServerState} was @param {ServerState} is */
function endsElsewhere(was, is) {
  if (is.lastIndex > (was.maxIndex ?? Infinity) || was.lastIndex > (is.maxIndex ?? Infinity)) return true;
  // Both may end at one index, and differ in its term.
  return [was, is].every((s) => s.lastIndex === s.maxIndex && s.tail.length > 0);
}
