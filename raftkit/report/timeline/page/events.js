/**
 * The kinds of events: in which family of the filter and on which lane each belongs.
 */

/**
 * A record of the trace, as JSON has it.
 * @typedef {Record<string, any> & {event: string, at_ns: number}} Event
 */

/**
 * @typedef {object} Kind
 * @property {string} family  What the filter calls it.
 * @property {"server" | "source" | "target" | "dropped" | "call" | "client" | ""} lane  Which field names its server.
 */

/** @type {Record<string, Kind>} */
const KINDS = {
  test_began: { family: "Test", lane: "" },
  step_began: { family: "Test", lane: "" },
  warned: { family: "Test", lane: "" },
  network_changed: { family: "Faults", lane: "" },
  fault_began: { family: "Faults", lane: "" },
  fault_bit: { family: "Faults", lane: "" },
  fault_ended: { family: "Faults", lane: "" },
  test_ended: { family: "Test", lane: "" },
  server_created: { family: "Faults", lane: "server" },
  server_crashed: { family: "Faults", lane: "server" },
  connected: { family: "Faults", lane: "server" },
  disconnected: { family: "Faults", lane: "server" },
  rpc_sent: { family: "Messages", lane: "source" },
  rpc_delivered: { family: "Messages", lane: "target" },
  rpc_replied: { family: "Messages", lane: "target" },
  rpc_delayed: { family: "Messages", lane: "call" },
  rpc_dropped: { family: "Messages", lane: "dropped" },
  rpc_duplicated: { family: "Messages", lane: "source" },
  rpc_answered: { family: "Messages", lane: "source" },
  rpc_failed: { family: "Messages", lane: "source" },
  persisted: { family: "Saves", lane: "server" },
  file_synced: { family: "Saves", lane: "server" },
  power_lost: { family: "Faults", lane: "server" },
  save_failed: { family: "Faults", lane: "server" },
  held: { family: "Faults", lane: "server" },
  timeout_drawn: { family: "Other", lane: "server" },
  parts_declared: { family: "Test", lane: "" },
  read_began: { family: "Commands", lane: "server" },
  read_ended: { family: "Commands", lane: "server" },
  transfer_asked: { family: "Commands", lane: "server" },
  started: { family: "Commands", lane: "server" },
  state_read: { family: "Commands", lane: "server" },
  applied: { family: "Applied", lane: "server" },
  applied_after_kill: { family: "Applied", lane: "server" },
  snapshot_applied: { family: "Snapshots", lane: "server" },
  snapshot_taken: { family: "Snapshots", lane: "server" },
  restored: { family: "Snapshots", lane: "server" },
  operation_called: { family: "Clients", lane: "client" },
  operation_returned: { family: "Clients", lane: "client" },
  logged: { family: "Log", lane: "server" },
  lock_over_call: { family: "Log", lane: "server" },
  ran_on: { family: "Log", lane: "server" },
  change_asked: { family: "Members", lane: "server" },
  change_answered: { family: "Members", lane: "server" },
  members_read: { family: "Members", lane: "server" },
  raised: { family: "Faults", lane: "server" },
};

/** What this page does not know yet is shown all the same. @type {Kind} */
const UNKNOWN = { family: "Other", lane: "server" };

/**
 * @param {string} name
 * @returns {Kind}
 */
export function kindOf(name) {
  return Object.hasOwn(KINDS, name) ? KINDS[name] : UNKNOWN;
}

/**
 * @param {Event} e  A ``network_changed``.
 * @returns {string}
 */
export function weather(e) {
  return [e.unreliable && "unreliable", e.long_reordering && "reordering"].filter(Boolean).join(", ");
}
