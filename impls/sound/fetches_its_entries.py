"""Followers fetch entries from the leader, as in Kafka's KRaft (KIP-595). Elections are the paper's.

A new leader announces itself, and then only answers. A follower's fetch names the end of its log, which acknowledges
all before it. The leader holds the fetch until it has news, and answers with entries, with the place where the logs
diverge, or with its snapshot. Unlike KRaft, it adds no entry of its own to the log: the lab numbers commands only.
"""

import threading
import time
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from reference import FOLLOWER, HEARTBEAT_SECONDS, LEADER, Entry
from reference import Raft as Reference

from raftkit.contract import ApplyChannel, Peer, Persister

RETRY_SECONDS = 0.25
"""A fetch or its answer may be lost. After this time the follower sends another."""


@dataclass(slots=True)
class BeginEpochArgs:
    term: int
    leader_id: int


@dataclass(slots=True)
class BeginEpochReply:
    term: int


@dataclass(slots=True)
class FetchArgs:
    term: int
    replica_id: int
    last_fetched_index: int
    last_fetched_term: int
    high_watermark: int


@dataclass(slots=True)
class FetchReply:
    """``diverging`` is the last index and term that the logs may share; ``snapshot`` has index, term and data."""

    term: int
    is_leader: bool = True
    high_watermark: int = 0
    records: list[Entry] = field(default_factory=list)
    diverging: tuple[int, int] | None = None
    snapshot: tuple[int, int, bytes] | None = None


class Raft(Reference):
    def __init__(self, peers: Sequence[Peer], me: int, persister: Persister, apply_ch: ApplyChannel) -> None:
        self._leader = (0, me)  # the latest term whose leader is known, and that leader
        self._latest_fetch: FetchArgs | None = None
        self._fetch_at = 0.0
        self._fetched_at: dict[int, float] = {}
        self._news = threading.Event()
        super().__init__(peers, me, persister, apply_ch)
        threading.Thread(target=self._run_retries, name="retries", daemon=True).start()

    # -- the leader

    def start(self, command: Any) -> tuple[int, int, bool]:
        result = super().start(command)
        with self._lock:
            self._release_fetches()
        return result

    def _commit(self, index: int) -> None:
        super()._commit(index)
        self._release_fetches()

    def _release_fetches(self) -> None:
        self._news.set()
        self._news = threading.Event()

    def _count_vote(self, voter: int) -> None:
        super()._count_vote(voter)
        if self.role == LEADER:
            self._fetched_at = {}
            self._is_busy = [True] * len(self._peers)  # so start() sends nothing

    def _send_entries(self, peer: int) -> None:
        """At each heartbeat: tell a server that does not fetch who leads."""
        if time.monotonic() > self._fetched_at.get(peer, float("-inf")) + RETRY_SECONDS:
            self._call(peer, "begin_epoch", BeginEpochArgs(self.current_term, self._me), lambda *_: None)

    def fetch(self, args: FetchArgs) -> FetchReply:
        with self._lock:
            self._observe_term(args.term)
            reply = self._answer(args)
            if not reply.is_leader:
                return reply
            self._fetched_at[args.replica_id] = time.monotonic()
            if reply.diverging or reply.snapshot:
                return reply
            self.match_index[args.replica_id] = max(
                self.match_index[args.replica_id], args.last_fetched_index
            )
            self._advance_commit_index()
            if reply.records or self.commit_index > args.high_watermark:
                return self._answer(args)
            news = self._news
        news.wait(HEARTBEAT_SECONDS)
        with self._lock:
            return self._answer(args)

    def _answer(self, args: FetchArgs) -> FetchReply:
        if self.role != LEADER or args.term != self.current_term:
            return FetchReply(self.current_term, is_leader=False)
        log, index = self.log, self._last_before(args.last_fetched_index, args.last_fetched_term)
        if index is None:
            return FetchReply(
                args.term, snapshot=(log.base_index, log.base_term, self._persister.read_snapshot())
            )
        if (index, log.term_at(index)) != (args.last_fetched_index, args.last_fetched_term):
            return FetchReply(args.term, diverging=(index, log.term_at(index)))
        return FetchReply(args.term, True, self.commit_index, log.between(index + 1, log.last_index))

    def _last_before(self, index: int, term: int) -> int | None:
        """The last entry with neither a higher index nor a later term; None if the snapshot covers it."""
        indexes = range(min(index, self.log.last_index), self.log.base_index - 1, -1)
        return next((each for each in indexes if self.log.term_at(each) <= term), None)

    # -- the follower

    def begin_epoch(self, args: BeginEpochArgs) -> BeginEpochReply:
        with self._lock:
            if args.term >= self.current_term:
                self._follow(args.term)
                self._leader = args.term, args.leader_id
                self._send_fetch()
            return BeginEpochReply(self.current_term)

    def _run_retries(self) -> None:
        while not self._is_dead:
            time.sleep(HEARTBEAT_SECONDS)
            with self._lock:
                if time.monotonic() >= self._fetch_at and not self._is_dead:
                    self._send_fetch()

    def _send_fetch(self) -> None:
        (term, leader), last = self._leader, self.log.last_index
        if self.role == FOLLOWER and term == self.current_term and leader != self._me:
            self._latest_fetch = FetchArgs(term, self._me, last, self.log.term_at(last), self.commit_index)
            self._fetch_at = time.monotonic() + RETRY_SECONDS
            self._call(leader, "fetch", self._latest_fetch, self._on_fetched)

    def _on_fetched(self, leader: int, args: FetchArgs, reply: FetchReply | None) -> None:
        if reply is None or not reply.is_leader:
            return
        self._postpone_election()
        last = self.log.last_index
        is_current = (last, self.log.term_at(last)) == (args.last_fetched_index, args.last_fetched_term)
        if is_current:  # else the log has changed since this fetch
            self._take(reply)
        has_changed = self.log.last_index != last or reply.snapshot is not None
        if args is self._latest_fetch or (is_current and has_changed):
            self._send_fetch()

    def _take(self, reply: FetchReply) -> None:
        if reply.snapshot:
            if reply.snapshot[0] > self.commit_index:
                self._install(*reply.snapshot)
        elif reply.diverging:
            kept = self._last_before(*reply.diverging)
            self.log.truncate(max(kept or 0, self.commit_index) + 1)
            self._save()
        else:
            self._store(self.log.last_index, reply.records)
            if (index := min(reply.high_watermark, self.log.last_index)) > self.commit_index:
                self._commit(index)
