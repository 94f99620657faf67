/**
 * The vocabulary of a trace: which events there are, where each belongs, and how each reads as a sentence.
 */

import { clientName, nameOf } from "./names.js";
import { brief, moment, visible } from "./text.js";

/**
 * A record of the trace, as JSON has it.
 * @typedef {Record<string, any> & {event: string, at_ns: number}} Event
 */

/**
 * @typedef {object} Kind
 * @property {string} family  What the filter calls it.
 * @property {"server" | "source" | "target" | "dropped" | "call" | "client" | ""} lane  Which field names its server.
 * @property {(e: Event) => string} sentence
 */

/** @param {Event} e */
const route = (e) => `${nameOf(e.source)} → ${nameOf(e.target)}`;
/** @param {Event} e */
const fileChange = (e) => `${e.old_file ? `${visible(e.old_file)} to ` : ""}${visible(e.file)}${e.bytes ? `: ${e.bytes} bytes at ${e.offset ?? 0}` : ""}`;
/** The paper's names of its messages, by how a handler may be called. */
const MESSAGES = new Map([["requestvote", "RequestVote"], ["appendentries", "AppendEntries"], ["installsnapshot", "InstallSnapshot"]]);

/**
 * What a message is called everywhere: ``AppendEntries``, whatever its handler's spelling; any other method as it is.
 * @param {string} method
 */
export const messageName = (method) => MESSAGES.get(plain(method)) ?? visible(method);

/** @param {Event} e */
const method = (e) => messageName(e.method);

/** @type {Record<string, Kind>} */
export const KINDS = {
  test_began: { family: "Test", lane: "", sentence: (e) => `${visible(e.test)} begins: ${e.servers} servers, seed ${e.seed}, ${visible(e.network)} network` },
  step_began: { family: "Test", lane: "", sentence: (e) => `step ${visible(e.step)}: ${visible(e.text)}` },
  warned: { family: "Test", lane: "", sentence: (e) => `warning: ${visible(e.text)}` },
  network_changed: { family: "Faults", lane: "", sentence: (e) => `the network becomes ${weather(e) || "reliable"}` },
  fault_began: { family: "Faults", lane: "", sentence: (e) => `fault ${e.fault}: ${visible(e.text)}` },
  fault_bit: { family: "Faults", lane: "", sentence: (e) => `fault ${e.fault} takes effect: ${visible(e.text)}` },
  fault_ended: { family: "Faults", lane: "", sentence: (e) => `fault ${e.fault} is over, ${e.bites ? `took effect ${e.bites}×` : "without effect"}` },
  test_ended: { family: "Test", lane: "", sentence: (e) => `the test ends: ${visible(e.verdict)}${e.reason ? `: ${visible(e.reason)}` : ""}` },
  server_created: { family: "Faults", lane: "server", sentence: (e) => (e.incarnation > 1 ? `${nameOf(e.server)} restarts with ${e.state_bytes} bytes of state` : `${nameOf(e.server)} starts`) },
  server_crashed: { family: "Faults", lane: "server", sentence: (e) => `${nameOf(e.server)} crashes` },
  connected: { family: "Faults", lane: "server", sentence: (e) => `${nameOf(e.server)} is connected` },
  disconnected: { family: "Faults", lane: "server", sentence: (e) => `${nameOf(e.server)} is disconnected` },
  rpc_sent: { family: "Messages", lane: "source", sentence: (e) => `${route(e)}  ${method(e)}${inWords(e.args)}` },
  rpc_delivered: { family: "Messages", lane: "target", sentence: (e) => `${route(e)}  ${method(e)} arrives` },
  rpc_replied: { family: "Messages", lane: "target", sentence: (e) => `${nameOf(e.target)} → ${nameOf(e.source)}  reply to ${method(e)}${inWords(e.reply)}` },
  rpc_delayed: { family: "Messages", lane: "call", sentence: (e) => `the ${visible(e.held ?? "reply")} is held back until ${moment(e.until_ns)}` },
  rpc_dropped: { family: "Messages", lane: "dropped", sentence: (e) => `${route(e)}  ${method(e)}: ${visible(e.lost)} lost (${visible(e.why)})` },
  rpc_duplicated: { family: "Messages", lane: "source", sentence: (e) => `${route(e)}  ${method(e)}: a duplicate will arrive at ${moment(e.until_ns)}` },
  rpc_answered: { family: "Messages", lane: "source", sentence: (e) => `${nameOf(e.source)} gets ${nameOf(e.target)}’s reply to ${method(e)}` },
  rpc_failed: { family: "Messages", lane: "source", sentence: (e) => `${nameOf(e.source)} learns that ${method(e)} to ${nameOf(e.target)} failed (${visible(e.why)})` },
  persisted: { family: "Saves", lane: "server", sentence: (e) => e.operation ? `${nameOf(e.server)} ${visible(e.operation)}s ${fileChange(e)}` : `${nameOf(e.server)} saves ${e.state_bytes} bytes${e.snapshot_bytes === null ? "" : ` and a snapshot of ${e.snapshot_bytes} bytes`}` },
  file_synced: { family: "Saves", lane: "server", sentence: (e) => `${nameOf(e.server)} syncs ${visible(e.file)}` },
  power_lost: { family: "Faults", lane: "server", sentence: (e) => `${nameOf(e.server)} finds that a power loss has lost ${e.lost} and torn ${e.torn} of its changes, in ${visible(e.files.join(", "))}` },
  save_failed: { family: "Faults", lane: "server", sentence: (e) => `${nameOf(e.server)} cannot save: its disk fails` },
  timeout_drawn: { family: "Other", lane: "server", sentence: (e) => `${nameOf(e.server)} draws a timeout` },
  parts_declared: { family: "Test", lane: "", sentence: (e) => `the Raft’s optional parts:${inWords(e.parts)}` },
  read_began: { family: "Commands", lane: "server", sentence: (e) => `read ${e.read} begins on ${nameOf(e.server)}` },
  read_ended: { family: "Commands", lane: "server", sentence: (e) => `read ${e.read} on ${nameOf(e.server)}: ${e.index === null ? "refused" : `index ${e.index}`}` },
  transfer_asked: { family: "Commands", lane: "server", sentence: (e) => `${nameOf(e.server)} is asked to transfer its leadership to S${e.to}` },
  started: { family: "Commands", lane: "server", sentence: (e) => `start(${brief(e.command)}) on ${nameOf(e.server)}: ${e.accepted ? `index ${e.index}, term ${e.term}` : "not the leader"}` },
  state_read: { family: "Commands", lane: "server", sentence: (e) => `${nameOf(e.server)} says: term ${e.term}, ${e.leader ? "leader" : "not leader"}` },
  applied: { family: "Applied", lane: "server", sentence: (e) => `${nameOf(e.server)} applies ${e.index}: ${brief(e.command)}` },
  snapshot_applied: { family: "Snapshots", lane: "server", sentence: (e) => `${nameOf(e.server)} installs a snapshot up to ${e.index}` },
  snapshot_taken: { family: "Snapshots", lane: "server", sentence: (e) => `${nameOf(e.server)} makes a snapshot up to ${e.index}` },
  restored: { family: "Snapshots", lane: "server", sentence: (e) => `${nameOf(e.server)} restores its snapshot up to ${e.index}` },
  operation_called: { family: "Clients", lane: "client", sentence: (e) => `${clientName(e.client)} #${e.operation}: ${visible([e.kind, e.key, e.expected, e.value].filter(Boolean).join(" "))}` },
  operation_returned: { family: "Clients", lane: "client", sentence: (e) => `${clientName(e.client)} #${e.operation}: ${visible(e.outcome)}${e.result === null ? "" : ` ${brief(e.result)}`}` },
  logged: { family: "Log", lane: "server", sentence: (e) => `${nameOf(e.server)} ${visible(e.topic)} ${visible(e.text)}${pairs(e.fields)}` },
  lock_over_call: { family: "Log", lane: "server", sentence: (e) => `${nameOf(e.server)} holds ${visible(e.lock)} while it waits for ${visible(e.over)}` },
  ran_on: { family: "Log", lane: "server", sentence: (e) => `${nameOf(e.server)} still runs after kill(): thread ${visible(e.thread)}` },
  change_asked: { family: "Members", lane: "server", sentence: (e) => `${nameOf(e.server)} is asked for ${membersText(e.members)}` },
  change_answered: { family: "Members", lane: "server", sentence: (e) => `${nameOf(e.server)} ${e.accepted ? "begins" : "refuses"} the change to ${membersText(e.members)}` },
  members_read: { family: "Members", lane: "server", sentence: (e) => `${nameOf(e.server)} says that it uses ${membersText(e.members)}` },
  raised: { family: "Faults", lane: "server", sentence: (e) => visible(e.summary).replace(/^server (?=\d)/, "S") },
};

/**
 * A configuration in words: ``voters 0 1 2, learners 3``.
 * @param {unknown} members
 * @returns {string}
 */
export function membersText(members) {
  const roles = ["voters", "old voters", "learners"].map((role) => {
    const servers = field(members, role.replace(" ", ""));
    return Array.isArray(servers) && servers.length ? `${role} ${visible(servers.join(" "))}` : "";
  });
  return roles.filter(Boolean).join(", ") || "no members";
}

/** What this page does not know yet is shown all the same. @type {Kind} */
const UNKNOWN = { family: "Other", lane: "server", sentence: (e) => visible(e.event) };

/**
 * @param {string} name
 * @returns {Kind}
 */
export function kindOf(name) {
  return Object.hasOwn(KINDS, name) ? KINDS[name] : UNKNOWN;
}

/**
 * An event as one line for people.
 * @param {Event} event
 * @param {Event} [original]  The sending of the request, if the event is about its duplicate.
 * @returns {string}
 */
export function sentence(event, original) {
  if (!event.copy) return kindOf(event.event).sentence(event);
  const duplicate = original ? `a duplicate of the ${method(event)} sent at ${moment(original.at_ns)}` : `a late ${method(event)}`;
  if (event.event === "rpc_delivered") return `${route(event)}  ${duplicate} arrives${inWords(original?.args)}`;
  return `S${event.target} handles ${duplicate}${inWords(event.reply)}`;
}

/**
 * @param {Event} e  A ``network_changed``.
 * @returns {string}
 */
export function weather(e) {
  return [e.unreliable && "unreliable", e.long_reordering && "reordering"].filter(Boolean).join(", ");
}

/**
 * A field of arguments or of a reply, whatever the implementation's spelling: ``prev_log_index``, ``PrevLogIndex``.
 * @param {unknown} record
 * @param {string} name  Lower case, without underscores.
 * @returns {any}  Undefined when there is none.
 */
export function field(record, name) {
  if (typeof record !== "object" || record === null) return undefined;
  const fields = /** @type {Record<string, unknown>} */ (record);
  for (const key in fields) {
    if (plain(key) === name) return fields[key];
  }
  return undefined;
}

/** @type {Map<string, string>} */
const plainWords = new Map();

/**
 * @param {string} word
 * @returns {string}
 */
export function plain(word) {
  let found = plainWords.get(word);
  if (found === undefined) {
    found = word.replaceAll("_", "").toLowerCase();
    plainWords.set(word, found);
  }
  return found;
}

/**
 * The entries that a list of them stands for; the trace shortens a long one to its first five and its last.
 * @param {unknown} entries
 * @returns {{count: number, shown: {offset: number, term: number | null, command: unknown}[]}}
 */
export function entriesOf(entries) {
  if (!Array.isArray(entries)) return { count: 0, shown: [] };
  const shown = [];
  let count = 0;
  for (const entry of entries) {
    const left_out = typeof entry === "string" ? /^… (\d+) more …$/.exec(entry) : null;
    if (left_out) {
      count += Number(left_out[1]);
      continue;
    }
    const isPair = Array.isArray(entry) && entry.length === 2 && Number.isInteger(entry[0]);
    const term = isPair ? entry[0] : field(entry, "term") ?? null;
    const command = isPair ? entry[1] : field(entry, "command") ?? null;
    shown.push({ offset: count, term, command });
    count += 1;
  }
  return { count, shown };
}

/**
 * What matters of arguments or of a reply, for a label: ``T2 +3``.
 * @param {unknown} record
 * @returns {string}
 */
export function gist(record) {
  const { term, count, answer } = matter(record);
  const entries = count === undefined ? "" : count ? `+${count}` : "heartbeat";
  return [term && `T${term}`, entries, answer].filter(Boolean).map((word) => ` ${word}`).join("");
}

/**
 * The same in a sentence: ``, term 2: 3 entries``.
 * @param {unknown} record
 */
function inWords(record) {
  const { term, count, answer } = matter(record);
  const entries = count === undefined ? "" : count ? `${count} ${count === 1 ? "entry" : "entries"}` : "heartbeat";
  const said = [entries, answer].filter(Boolean).join(", ");
  return (term && `, term ${term}`) + (said && `: ${said}`);
}

/** @param {unknown} record  Arguments or a reply. */
function matter(record) {
  const term = field(record, "term");
  const entries = field(record, "entries");
  const granted = field(record, "votegranted");
  const success = field(record, "success");
  return {
    term: term === undefined ? "" : brief(term, 12),
    count: Array.isArray(entries) ? entriesOf(entries).count : undefined,
    answer: granted !== undefined ? (granted ? "vote granted" : "vote refused") : success === undefined ? "" : success ? "accepted" : "refused",
  };
}

/** @param {unknown} fields */
function pairs(fields) {
  if (typeof fields !== "object" || fields === null) return "";
  return Object.entries(fields).map(([key, value]) => ` ${visible(key)}=${brief(value)}`).join("");
}

