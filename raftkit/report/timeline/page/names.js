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

/** @param {number} client  Of an operation. @returns {string} */
export function clientName(client) {
  return firstClerk === Infinity ? `client ${client}` : `C${client}`;
}
