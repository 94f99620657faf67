#!/usr/bin/env node
// Raft in JavaScript, over the protocol of docs/reference/protocol.md. Names and sections are those of the paper's
// extended version; state is that of Figure 2.
"use strict";
const fs = require("node:fs");

const HEARTBEAT = 110_000; // microseconds, as all times here
const ELECTION_TIMEOUT = [500_000, 800_000];

let now, me, servers, random; // `now` is the time of the event that is being handled
let role = "follower", votes, electionAt, heartbeatAt;
let term = 0, votedFor = null, log; // saved; `log` has the entries after `base`, which a snapshot covers
let commitIndex = 0, lastApplied = 0;
let nextIndex, matchIndex, isBusy; // of each server, while we lead

// -- What goes out: lines are collected, and written when the event is over

let lines = [];
const say = (type, fields) => lines.push(JSON.stringify({ type, ...fields }));
const send = (to, method, args) => say("send", { to, method, args: { term, ...args } });
const save = (snapshot) => say("save", { state: { term, votedFor, log }, snapshot });
const note = (text) => fs.writeSync(2, `${text}\n`);

// -- The log, in Raft's own numbering

const lastIndex = () => log.base + log.entries.length;
const termAt = (index) => (index === log.base ? log.baseTerm : log.entries[index - log.base - 1].term);
const from = (index) => log.entries.slice(index - log.base - 1);
const others = () => [...Array(servers).keys()].filter((peer) => peer !== me);

function compact(index, lastTerm, rest) {
  log = { base: index, baseTerm: lastTerm, entries: rest };
}

// -- Elections (§5.2, §5.4.1)

function postponeElection() {
  const [least, most] = ELECTION_TIMEOUT;
  random = (Math.imul(random, 1664525) + 1013904223) >>> 0;
  electionAt = now + least + Math.floor((random / 2 ** 32) * (most - least));
}

function observeTerm(seen) {
  if (seen > term) {
    [term, votedFor, role] = [seen, null, "follower"];
    save();
  }
}

function standForElection() {
  [term, votedFor, role, votes] = [term + 1, me, "candidate", new Set([me])];
  save();
  note(`stands for election in term ${term}`);
  postponeElection();
  const last = lastIndex();
  for (const peer of others()) {
    send(peer, "request_vote", { candidate_id: me, last_log_index: last, last_log_term: termAt(last) });
  }
  countVotes();
}

function countVotes() {
  if (2 * votes.size <= servers) return;
  note(`leads term ${term}`);
  role = "leader";
  nextIndex = Array(servers).fill(lastIndex() + 1);
  matchIndex = Array(servers).fill(0);
  isBusy = Array(servers).fill(false);
  sendHeartbeats();
}

// -- The leader's side (§5.3, §7)

function sendHeartbeats() {
  heartbeatAt = now + HEARTBEAT;
  others().forEach(sendEntries);
}

function sendEntries(peer) {
  isBusy[peer] = true; // until it replies, or until the next heartbeat
  const prev = nextIndex[peer] - 1;
  if (prev < log.base) {
    nextIndex[peer] = log.base + 1;
    send(peer, "install_snapshot", {
      leader_id: me, last_included_index: log.base, last_included_term: log.baseTerm, data: snapshot,
    });
    return;
  }
  nextIndex[peer] = lastIndex() + 1; // a guess: a refusal corrects it
  send(peer, "append_entries", {
    leader_id: me, prev_log_index: prev, prev_log_term: termAt(prev), entries: from(prev + 1), leader_commit: commitIndex,
  });
}

function goOn(peer, index) {
  isBusy[peer] = false;
  nextIndex[peer] = Math.max(Math.min(nextIndex[peer], index), matchIndex[peer] + 1);
  if (nextIndex[peer] <= lastIndex()) sendEntries(peer);
}

function noteMatch(peer, index) {
  matchIndex[peer] = Math.max(matchIndex[peer], index);
  advanceCommitIndex();
  goOn(peer, nextIndex[peer]);
}

function advanceCommitIndex() {
  const have = [lastIndex(), ...others().map((peer) => matchIndex[peer])].sort((a, b) => a - b);
  const index = have[(servers - 1) >> 1];
  if (index > commitIndex && termAt(index) === term) commit(index); // only entries of our own term: Figure 8
}

function commit(index) {
  commitIndex = index;
  while (lastApplied < commitIndex) {
    lastApplied += 1;
    say("apply", { index: lastApplied, command: log.entries[lastApplied - log.base - 1].command });
  }
}

// -- What other servers ask: the reply to each message

let snapshot = null; // the service's, as it gave it to us

const handlers = {
  request_vote(args) {
    observeTerm(args.term);
    const last = lastIndex();
    const isComplete =
      args.last_log_term > termAt(last) || (args.last_log_term === termAt(last) && args.last_log_index >= last);
    const isGranted =
      args.term === term && (votedFor === null || votedFor === args.candidate_id) && isComplete;
    if (isGranted) {
      votedFor = args.candidate_id;
      save();
      postponeElection();
    }
    return { term, vote_granted: isGranted };
  },

  append_entries(args) {
    if (args.term < term) return { term, success: false };
    follow(args.term);
    let { prev_log_index: prev, entries } = args;
    if (prev < log.base) {
      entries = entries.slice(log.base - prev); // what our snapshot covers is committed, and the same
      prev = log.base;
    } else if (prev > lastIndex()) {
      return { term, success: false, conflict_index: lastIndex() + 1 };
    } else if (termAt(prev) !== args.prev_log_term) {
      let first = prev; // step over all of the conflicting term at once
      while (first - 1 > log.base && termAt(first - 1) === termAt(prev)) first -= 1;
      return { term, success: false, conflict_index: first };
    }
    const different = entries.findIndex(
      (entry, i) => prev + 1 + i > lastIndex() || termAt(prev + 1 + i) !== entry.term);
    if (different >= 0) {
      log.entries.length = prev + different - log.base;
      log.entries.push(...entries.slice(different));
      save();
    }
    commit(Math.max(commitIndex, Math.min(args.leader_commit, prev + entries.length)));
    return { term, success: true };
  },

  install_snapshot(args) {
    if (args.term < term) return { term };
    follow(args.term);
    const { last_included_index: index, last_included_term: lastTerm } = args;
    if (index > commitIndex) {
      const hasIt = index <= lastIndex() && termAt(index) === lastTerm;
      compact(index, lastTerm, hasIt ? from(index + 1) : []);
      snapshot = args.data;
      commitIndex = lastApplied = index;
      save(snapshot);
      say("apply", { index, term: lastTerm, snapshot });
    }
    return { term };
  },
};

function follow(leadersTerm) {
  observeTerm(leadersTerm);
  role = "follower";
  postponeElection();
}

// -- What they reply; `args` is what we had sent

const takers = {
  request_vote(voter, args, reply) {
    if (role !== "candidate" || !reply.vote_granted) return;
    votes.add(voter);
    countVotes();
  },
  append_entries(peer, args, reply) {
    if (reply.success) noteMatch(peer, args.prev_log_index + args.entries.length);
    else if (args.prev_log_index > matchIndex[peer]) goOn(peer, reply.conflict_index);
  },
  install_snapshot(peer, args) {
    noteMatch(peer, args.last_included_index);
  },
};

// -- Events

const events = {
  init(event) {
    ({ server: me, servers, seed: random, snapshot } = event);
    log = { base: 0, baseTerm: 0, entries: [] };
    if (event.state) ({ term, votedFor, log } = event.state);
    commitIndex = lastApplied = log.base; // the service has loaded the snapshot by itself
    postponeElection();
  },
  wake() {
    if (role === "leader" && now >= heartbeatAt) sendHeartbeats();
    if (role !== "leader" && now >= electionAt) standForElection();
  },
  request(event) {
    say("reply", { reply: handlers[event.method](event.args) });
  },
  reply({ from: peer, method, args, reply }) {
    observeTerm(reply.term);
    if (args.term === term) takers[method](peer, args, reply); // else it is about a term that is over
  },
  start({ command }) {
    if (role === "leader") {
      log.entries.push({ term, command });
      save();
      others().filter((peer) => !isBusy[peer]).forEach(sendEntries);
    }
    say("answer", { index: lastIndex(), term, leader: role === "leader" });
    if (role === "leader") advanceCommitIndex(); // a cluster of one needs nobody else
  },
  get_state() {
    say("answer", { term, leader: role === "leader" });
  },
  snapshot(event) {
    if (event.index <= log.base) return; // a leader's newer one came first
    compact(event.index, termAt(event.index), from(event.index + 1));
    snapshot = event.snapshot;
    save(snapshot);
  },
};

function handle(line) {
  const event = JSON.parse(line);
  now = event.time;
  events[event.type](event);
  say("wake", { at: role === "leader" ? heartbeatAt : electionAt });
  say("done");
  fs.writeSync(1, lines.join("\n") + "\n");
  lines = [];
}

const buffer = Buffer.alloc(1 << 16);
let rest = [];
for (let size; (size = fs.readSync(0, buffer)) > 0; ) {
  let start = 0;
  for (let end; (end = buffer.indexOf(10, start)) >= 0 && end < size; start = end + 1) {
    handle(Buffer.concat([...rest, buffer.subarray(start, end)]).toString());
    rest = [];
  }
  rest.push(Buffer.from(buffer.subarray(start, size)));
}
