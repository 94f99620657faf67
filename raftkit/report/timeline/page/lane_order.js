/**
 * The order of the lanes. A sharded test may have dozens of servers, most of them stopped long ago, so there the clerks
 * of the failure and the group that they have asked come first.
 */

/** @typedef {import("./model.js").Model} Model */

/**
 * @param {Model} model
 * @param {Set<number>} marked  The operations of the failure.
 * @param {number} asked  The server of the call that failed, or -1.
 * @returns {number[]}
 */
export function laneOrder(model, marked, asked) {
  const servers = Array.from({ length: model.servers }, (_, server) => server);
  const clerks = model.spans.calls.map((_, clerk) => model.servers + clerk);
  const failed = clerks.filter((lane) => model.spans.calls[lane - model.servers].some((call) => marked.has(call.operation)));
  if (groupOf(model, 0) < 0 || !failed.length) return [...new Set([...servers, ...failed, ...clerks])];
  const group = servers.filter((server) => asked >= 0 && groupOf(model, server) === groupOf(model, asked));
  const states = model.statesAt(model.count - 1);
  const running = servers.filter((server) => states[server]?.role !== "down");
  return [...new Set([...failed, ...group, ...running, ...clerks, ...servers])];
}

/** The position of a server's group; -1 if it has none, or the trace names no groups. @param {Model} model @param {number} server */
function groupOf({ began }, server) {
  let end = 0;
  return (Array.isArray(began.groups) ? began.groups : []).findIndex((group) => server < (end += Number(group?.[1])));
}
