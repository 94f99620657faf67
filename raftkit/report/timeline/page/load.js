/**
 * Reads what the page carries: the result as JSON, the trace as base64 of gzip.
 */

import { byId } from "./dom.js";

/**
 * A step on the way to a failure; ``line`` is that of the trace which shows it, from 1, or 0.
 * @typedef {{text: string, at_ns: number | null, line: number, is_about_message?: boolean}} Moment
 */

/**
 * What a copy of a server answered a peer after the run.
 * @typedef {{server: number, peer: number, text: string}} CopyReply
 */

/**
 * @typedef {object} Explanation
 * @property {string} source
 * @property {string} rule
 * @property {string} broken_by
 * @property {Moment[]} moments
 * @property {string} look
 * @property {number} [cause_line]
 * @property {number | null} [cause_ns]  The time of a wrong step that is no event; ``cause_line`` is the event before it.
 * @property {number[]} [servers]
 * @property {number[]} [key_lines]
 * @property {CopyReply | null} [copy_reply]  The wrong step, where only a copy took it.
 */

/**
 * @typedef {object} Failure
 * @property {string} kind
 * @property {string} summary
 * @property {{suite: string, line: number, test: string, step: string, at_ns: number} | null} [where]
 * @property {string} [expected]
 * @property {string} [observed]
 * @property {string} [advice]
 * @property {{name: string, server: number | null}[]} [fields]
 * @property {string} [watch_note]
 * @property {{text: string, lines: string[], trace_line: number} | null} [pause]
 * @property {string} [details]
 * @property {Explanation | null} [explanation]
 */

/**
 * A line of source; without a number, a gap or the name of a function.
 * @typedef {{number: number | null, text: string, values: string, is_blamed: boolean, is_skipped: boolean}} SourceRow
 */

/** @typedef {{text: string, code: string, source: SourceRow[], advice: string}} Finding */

/**
 * What is shown of a result; all of it may be missing.
 * @typedef {object} Result
 * @property {string} [id]
 * @property {string} [title]
 * @property {string} [part]
 * @property {string} [verdict]
 * @property {string} [reason]
 * @property {number} [seed]
 * @property {string} [repeat]
 * @property {string} [repeat_needs]  The release that the command needs, if it is another one.
 * @property {string} [drawn]  The values that the seed has drawn for the test.
 * @property {string[]} [warnings]
 * @property {Failure} [failure]
 * @property {{title: string, text: string}} [blame]  Raft or the service: the failure's kind with these words, and why.
 * @property {{rows: [string, string][], waits: string[]}} [service]  The call that failed, and where threads wait.
 * @property {number[]} [operations]  The calls of clerks that cannot be ordered, or the one that has not returned.
 * @property {{label: string, text: string, seen?: string, hint?: string, code: string, source?: SourceRow[], stack?: string, fields?: string[], no_cause?: string, findings?: Finding[], also_seen?: string[]}} [answer]  As the console says it.
 * @property {{finding: string, steps: {text: string, at_ns: number | null, line: number}[], note: string}} [decided]  When chance decided it.
 */

/**
 * What raftkit has read from the trace, in ``raftkit/report/timeline/_embedded_data.py``.
 * @typedef {object} Reading
 * @property {string[]} texts
 * @property {number[]} sentences  For each event, the number of its text.
 * @property {number[]} labels  The same for the arrow that leaves at an event.
 * @property {[string, string][]} methods  Each handler's name, with the name of its message.
 * @property {[number, number, Partial<import("./states.js").ServerState>][]} changes  Event, server and new values.
 */

/** @returns {Promise<Reading>} */
export async function readReading() {
  return (await unpacked("reading")).json();
}

/** @returns {Result} */
export function readResult() {
  return JSON.parse(content("result"));
}

/** @returns {Promise<string>} */
export async function readTrace() {
  return (await unpacked("trace")).text();
}

/** A byte for each event: 1 if it could have influenced the failure. @returns {Promise<Uint8Array>} */
export async function readPast() {
  if (!content("past").trim()) return new Uint8Array(0);
  return new Uint8Array(await (await unpacked("past")).arrayBuffer());
}

/** The servers’ own fields, if the run was examined. @returns {Promise<import("./logs.js").RecordedState[]>} */
export async function readStates() {
  return content("states").trim() ? (await unpacked("states")).json() : [];
}

/** The changes of the servers’ fields, if the run was examined. @returns {Promise<import("./fields.js").Field[]>} */
export async function readFields() {
  return content("fields").trim() ? (await unpacked("fields")).json() : [];
}

/** @param {string} id @returns {Promise<Response>} */
async function unpacked(id) {
  const text = atob(content(id).trim());
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i += 1) bytes[i] = text.charCodeAt(i);
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"));
  return new Response(stream);
}

/** @param {string} id */
function content(id) {
  return byId(id).textContent ?? "";
}
