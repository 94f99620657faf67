/**
 * What machines are called: servers S0, S1, and then the clerks of a key/value service C0, C1. A page has one trace.
 */

let firstClerk = Infinity;

/** @param {number} servers  How many there are, in a run that has clerks. */
export function nameClerksAfter(servers) {
  firstClerk = servers;
}

/** @param {number} machine @returns {string} */
export function nameOf(machine) {
  return machine >= firstClerk ? `C${machine - firstClerk}` : `S${machine}`;
}

/** The position of a server's group; -1 if it has none, or the trace names no groups. @param {import("./events.js").Event} began @param {number} server */
export function groupOf(began, server) {
  let end = 0;
  return (Array.isArray(began.groups) ? began.groups : []).findIndex((group) => server < (end += Number(group?.[1])));
}

/**
 * The name of a server's Raft group, without the word that the course's tester puts first; empty if there is one group.
 * @param {import("./events.js").Event} began @param {number} server @returns {string}
 */
export function groupName(began, server) {
  const group = groupOf(began, server);
  return group < 0 ? "" : String(began.groups[group][0]).replace(/^server-/, "").replace(/[^\w.-]/g, "?");
}
