"""A correct Raft in the style of a student's solution, to measure what such code costs.

Unlike the reference, it pickles its whole log at each save, and each ``start`` sends every follower all entries
that it has not acknowledged. Each message has its own thread. ``log[0]`` stands for the snapshot. Do not tune it.
"""

import pickle
import random
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from raftkit.contract import ApplyChannel, ApplyMsg, Peer, Persister

FOLLOWER, CANDIDATE, LEADER = 0, 1, 2
HEARTBEAT = 0.12


@dataclass
class LogEntry:
    Index: int
    Term: int
    Command: Any


@dataclass
class RequestVoteArgs:
    Term: int
    CandidateId: int
    LastLogIndex: int
    LastLogTerm: int


@dataclass
class RequestVoteReply:
    Term: int = 0
    VoteGranted: bool = False


@dataclass
class AppendEntriesArgs:
    Term: int
    LeaderId: int
    PrevLogIndex: int
    PrevLogTerm: int
    Entries: list[LogEntry]
    LeaderCommit: int


@dataclass
class AppendEntriesReply:
    Term: int = 0
    Success: bool = False
    ConflictIndex: int = 0
    ConflictTerm: int = -1


@dataclass
class InstallSnapshotArgs:
    Term: int
    LeaderId: int
    LastIncludedIndex: int
    LastIncludedTerm: int
    Data: bytes


@dataclass
class InstallSnapshotReply:
    Term: int = 0


def go(f: Callable[..., None], *args: Any) -> None:
    threading.Thread(target=f, args=args, daemon=True).start()


class Raft:
    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, applyCh: ApplyChannel) -> None:
        self.mu = threading.Lock()
        self.applyCond = threading.Condition(self.mu)
        self.peers = peers
        self.me = me
        self.persister = persister
        self.applyCh = applyCh
        self.dead = False
        self.state = FOLLOWER
        self.currentTerm = 0
        self.votedFor = -1
        self.log = [LogEntry(0, 0, None)]
        self.nextIndex = [1] * len(peers)
        self.matchIndex = [0] * len(peers)
        self.pendingSnapshot = None
        self.electionTime = 0.0
        self.heartbeatTime = 0.0
        self._readPersist(persister.read_raft_state())
        self.commitIndex = self.log[0].Index
        self.lastApplied = self.log[0].Index
        self._resetElectionTimer()
        go(self._ticker)
        go(self._applier)

    def get_state(self) -> tuple[int, bool]:
        with self.mu:
            return self.currentTerm, self.state == LEADER

    def kill(self) -> None:
        with self.mu:
            self.dead = True
            self.applyCond.notify_all()

    def _encodeState(self) -> bytes:
        entries = [(e.Index, e.Term, e.Command) for e in self.log]
        return pickle.dumps((self.currentTerm, self.votedFor, entries))

    def _persist(self) -> None:
        self.persister.save_raft_state(self._encodeState())

    def _readPersist(self, data: bytes) -> None:
        if len(data) < 1:
            return
        currentTerm, votedFor, entries = pickle.loads(data)
        self.currentTerm = currentTerm
        self.votedFor = votedFor
        self.log = [LogEntry(*e) for e in entries]

    def _resetElectionTimer(self) -> None:
        self.electionTime = time.monotonic() + random.uniform(0.4, 0.8)

    def _becomeFollower(self, term: int) -> None:
        self.state = FOLLOWER
        self.currentTerm = term
        self.votedFor = -1
        self._persist()

    def start(self, command: Any) -> tuple[int, int, bool]:
        with self.mu:
            if self.state != LEADER:
                return -1, self.currentTerm, False
            index = self.log[-1].Index + 1
            self.log.append(LogEntry(index, self.currentTerm, command))
            self._persist()
            self._broadcast()
            return index, self.currentTerm, True

    def snapshot(self, index: int, snapshot: bytes) -> None:
        with self.mu:
            base = self.log[0].Index
            if index <= base:
                return
            self.log = self.log[index - base :]
            self.log[0] = LogEntry(index, self.log[0].Term, None)
            self.persister.save_state_and_snapshot(self._encodeState(), snapshot)

    def RequestVote(self, args: RequestVoteArgs) -> RequestVoteReply:
        reply = RequestVoteReply()
        with self.mu:
            if args.Term > self.currentTerm:
                self._becomeFollower(args.Term)
            reply.Term = self.currentTerm
            if args.Term < self.currentTerm:
                return reply
            last = self.log[-1]
            upToDate = args.LastLogTerm > last.Term or (
                args.LastLogTerm == last.Term and args.LastLogIndex >= last.Index
            )
            if (self.votedFor == -1 or self.votedFor == args.CandidateId) and upToDate:
                self.votedFor = args.CandidateId
                self._persist()
                self._resetElectionTimer()
                reply.VoteGranted = True
            return reply

    def AppendEntries(self, args: AppendEntriesArgs) -> AppendEntriesReply:
        reply = AppendEntriesReply()
        with self.mu:
            if args.Term > self.currentTerm:
                self._becomeFollower(args.Term)
            reply.Term = self.currentTerm
            if args.Term < self.currentTerm:
                return reply
            self.state = FOLLOWER
            self._resetElectionTimer()

            base = self.log[0].Index
            if args.PrevLogIndex < base:
                reply.ConflictIndex = base + 1
                return reply
            if args.PrevLogIndex > self.log[-1].Index:
                reply.ConflictIndex = self.log[-1].Index + 1
                return reply
            if self.log[args.PrevLogIndex - base].Term != args.PrevLogTerm:
                reply.ConflictTerm = self.log[args.PrevLogIndex - base].Term
                i = args.PrevLogIndex
                while i > base + 1 and self.log[i - 1 - base].Term == reply.ConflictTerm:
                    i -= 1
                reply.ConflictIndex = i
                return reply

            for i, entry in enumerate(args.Entries):
                if entry.Index - base >= len(self.log) or self.log[entry.Index - base].Term != entry.Term:
                    self.log = self.log[: entry.Index - base]
                    self.log.extend(args.Entries[i:])
                    self._persist()
                    break

            newCommit = min(args.LeaderCommit, args.PrevLogIndex + len(args.Entries))
            if newCommit > self.commitIndex:
                self.commitIndex = newCommit
                self.applyCond.notify()
            reply.Success = True
            return reply

    def InstallSnapshot(self, args: InstallSnapshotArgs) -> InstallSnapshotReply:
        reply = InstallSnapshotReply()
        with self.mu:
            if args.Term > self.currentTerm:
                self._becomeFollower(args.Term)
            reply.Term = self.currentTerm
            if args.Term < self.currentTerm:
                return reply
            self.state = FOLLOWER
            self._resetElectionTimer()
            if args.LastIncludedIndex <= self.commitIndex:
                return reply
            pos = args.LastIncludedIndex - self.log[0].Index
            rest = []
            if pos < len(self.log) and self.log[pos].Term == args.LastIncludedTerm:
                rest = self.log[pos + 1 :]
            self.log = [LogEntry(args.LastIncludedIndex, args.LastIncludedTerm, None), *rest]
            self.commitIndex = args.LastIncludedIndex
            self.persister.save_state_and_snapshot(self._encodeState(), args.Data)
            self.pendingSnapshot = args
            self.applyCond.notify()
            return reply

    def _ticker(self) -> None:
        while not self.dead:
            with self.mu:
                now = time.monotonic()
                if self.state == LEADER:
                    if now >= self.heartbeatTime:
                        self._broadcast()
                elif now >= self.electionTime:
                    self._startElection()
            time.sleep(0.03)

    def _startElection(self) -> None:
        self.state = CANDIDATE
        self.currentTerm += 1
        self.votedFor = self.me
        self._persist()
        self._resetElectionTimer()
        args = RequestVoteArgs(self.currentTerm, self.me, self.log[-1].Index, self.log[-1].Term)
        votes = 1

        def ask(server: int) -> None:
            nonlocal votes
            reply = self.peers[server].call("RequestVote", args)
            if reply is None:
                return
            with self.mu:
                if reply.Term > self.currentTerm:
                    self._becomeFollower(reply.Term)
                    return
                if self.state != CANDIDATE or self.currentTerm != args.Term:
                    return
                if reply.VoteGranted:
                    votes += 1
                    if votes > len(self.peers) // 2:
                        self._becomeLeader()

        for i in range(len(self.peers)):
            if i != self.me:
                go(ask, i)

    def _becomeLeader(self) -> None:
        self.state = LEADER
        for i in range(len(self.peers)):
            self.nextIndex[i] = self.log[-1].Index + 1
            self.matchIndex[i] = 0
        self._broadcast()

    def _broadcast(self) -> None:
        self.heartbeatTime = time.monotonic() + HEARTBEAT
        base = self.log[0].Index
        for i in range(len(self.peers)):
            if i == self.me:
                continue
            prev = self.nextIndex[i] - 1
            if prev < base:
                args = InstallSnapshotArgs(
                    self.currentTerm, self.me, base, self.log[0].Term, self.persister.read_snapshot()
                )
                go(self._sendInstallSnapshot, i, args)
            else:
                entries = self.log[prev + 1 - base :]
                args = AppendEntriesArgs(
                    self.currentTerm, self.me, prev, self.log[prev - base].Term, entries, self.commitIndex
                )
                go(self._sendAppendEntries, i, args)

    def _sendAppendEntries(self, server: int, args: AppendEntriesArgs) -> None:
        reply = self.peers[server].call("AppendEntries", args)
        if reply is None:
            return
        with self.mu:
            if reply.Term > self.currentTerm:
                self._becomeFollower(reply.Term)
                return
            if self.state != LEADER or self.currentTerm != args.Term:
                return
            if reply.Success:
                match = args.PrevLogIndex + len(args.Entries)
                if match > self.matchIndex[server]:
                    self.matchIndex[server] = match
                self.nextIndex[server] = self.matchIndex[server] + 1
                self._advanceCommitIndex()
            elif self.nextIndex[server] == args.PrevLogIndex + 1:
                nxt = reply.ConflictIndex
                for entry in self.log:
                    if entry.Term == reply.ConflictTerm and entry.Index < args.PrevLogIndex:
                        nxt = entry.Index + 1
                self.nextIndex[server] = max(nxt, self.matchIndex[server] + 1)

    def _sendInstallSnapshot(self, server: int, args: InstallSnapshotArgs) -> None:
        reply = self.peers[server].call("InstallSnapshot", args)
        if reply is None:
            return
        with self.mu:
            if reply.Term > self.currentTerm:
                self._becomeFollower(reply.Term)
                return
            if self.state != LEADER or self.currentTerm != args.Term:
                return
            self.matchIndex[server] = max(self.matchIndex[server], args.LastIncludedIndex)
            self.nextIndex[server] = self.matchIndex[server] + 1

    def _advanceCommitIndex(self) -> None:
        base = self.log[0].Index
        for n in range(self.log[-1].Index, self.commitIndex, -1):
            count = 1
            for i in range(len(self.peers)):
                if i != self.me and self.matchIndex[i] >= n:
                    count += 1
            if count > len(self.peers) // 2 and self.log[n - base].Term == self.currentTerm:
                self.commitIndex = n
                self.applyCond.notify()
                break

    def _applier(self) -> None:
        self.mu.acquire()
        while not self.dead:
            if self.pendingSnapshot is not None:
                snap = self.pendingSnapshot
                self.pendingSnapshot = None
                self.lastApplied = snap.LastIncludedIndex
                msg = ApplyMsg(
                    snapshot_valid=True,
                    snapshot=snap.Data,
                    snapshot_term=snap.LastIncludedTerm,
                    snapshot_index=snap.LastIncludedIndex,
                )
            elif self.lastApplied < self.commitIndex:
                self.lastApplied += 1
                entry = self.log[self.lastApplied - self.log[0].Index]
                msg = ApplyMsg(command_valid=True, command=entry.Command, command_index=entry.Index)
            else:
                self.applyCond.wait()
                continue
            self.mu.release()
            self.applyCh.put(msg)
            self.mu.acquire()
        self.mu.release()
