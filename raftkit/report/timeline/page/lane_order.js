/**
 * The order of the lanes. A sharded test may have dozens of servers, most of them stopped long ago, so there the clerks
 * of the failure and the groups that they have asked come first.
 */

import { groupOf } from "./names.js";

/** @typedef {import("./model.js").Model} Model */

/**
 * @param {Model} model
 * @param {Set<number>} marked  The operations of the failure.
 * @returns {number[]}
 */
export function laneOrder(model, marked) {
  const servers = Array.from({ length: model.servers }, (_, server) => server);
  const clerks = model.spans.calls.map((_, clerk) => model.servers + clerk);
  const failed = clerks.filter((lane) => model.spans.calls[lane - model.servers].some((call) => marked.has(call.operation)));
  if (groupOf(model.began, 0) < 0 || !failed.length) return [...new Set([...servers, ...failed, ...clerks])];
  const asked = new Set(failed.flatMap((lane) => askedServers(model, marked, lane)).map((server) => groupOf(model.began, server)));
  const members = servers.filter((server) => asked.has(groupOf(model.began, server)));
  const states = model.statesAt(model.count - 1);
  const running = servers.filter((server) => states[server]?.role !== "down");
  return [...new Set([...failed, ...members, ...running, ...clerks, ...servers])];
}

/** The servers to which a clerk sent requests during its marked calls. @param {Model} model @param {Set<number>} marked @param {number} lane */
function askedServers(model, marked, lane) {
  const calls = model.spans.calls[lane - model.servers].filter((call) => marked.has(call.operation));
  const requests = model.messages.arrows.filter(({ from, leaves }) => from === lane && calls.some((call) => call.from <= leaves && leaves <= call.to));
  return requests.map(({ to }) => to);
}
