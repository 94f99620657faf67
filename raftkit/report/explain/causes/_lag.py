"""Why a server does not get on, though it lives: what its leader sends it, and what it answers."""

from collections.abc import Sequence
from itertools import pairwise, takewhile

from raftkit.model import MS, SECOND, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain.causes._append_calls import (
    MANY,
    AppendCall,
    append_calls,
    counts_as_service,
    own_term,
)
from raftkit.report.explain.causes._hints import cause_of_hint
from raftkit.report.explain.causes._kept_entry import refused_after_snapshot
from raftkit.report.explain.causes._lost_entries import READ_BACK
from raftkit.report.explain.causes._missing_step import (
    cause_of_no_commit,
    cause_of_no_entry,
    cause_of_repetition,
    cause_of_same_snapshot,
)
from raftkit.report.explain.causes._obeyed_leader import obeyed_old_leader
from raftkit.report.explain.causes._old_replies import cause_of_old_replies, cause_of_old_reply
from raftkit.report.explain.causes._refusal_that_cuts import cut_by_refusal
from raftkit.report.explain.causes._snapshot_reply import skipped_after_snapshot
from raftkit.report.explain.moments._progress import reached_by
from raftkit.trace import (
    Applied,
    Event,
    RpcAnswered,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    Started,
)
from raftkit.trace.messages import MessageKind, kind_of, message_name, number

WINDOW_NS = 5 * SECOND
"""How far back from the end one looks."""
PATIENCE_NS = 100 * MS
"""What should be done at once is not done after this time."""
BY_ONE = 5
"""Steps by a single entry after which one may say that it goes on so."""

TAKE_OVER = "a follower must also raise commit_index to leader_commit, and then wake up the thread that applies entries"
NOBODY_APPLIES = (
    "each time commit_index grows, put all entries from last_applied + 1 to commit_index into apply_ch"
)
TELL_COMMIT = "put the leader's current commit_index into each AppendEntries"
APPLIER = "call notify while you hold the lock, and test commit_index before each wait"
PREV_TERM = "prev_log_term is the term of the entry at prev_log_index, or of the snapshot's last entry"
BACK = "if a follower refuses AppendEntries, even a heartbeat, move next_index back and send again"


def cause_of_lag(events: Sequence[Event]) -> Cause:
    """Return why the server that is furthest behind stays there."""
    calls = append_calls(events)
    if (
        cause := obeyed_old_leader(events, calls)
        or cause_of_old_replies(events)
        or cause_of_same_snapshot(events, calls)
    ):
        return cause
    reached = reached_by(events)
    most = max((index for index, _ in reached.values()), default=0)
    behind = [server for server in reached if reached[server][0] < most] or list(reached)
    for server in sorted(behind, key=lambda server: (reached[server][0], server)):
        if cause := _Follower(events, calls, server, reached[server][0] + 1).cause():
            return cause
    return cause_of_no_commit(events, calls) or cause_of_no_entry(events, calls)


def cause_of_flood(events: Sequence[Event]) -> Cause:
    """Return which refusal a leader answers with the same again."""
    if cause := cause_of_old_replies(events):
        return cause
    last = next((event for event in reversed(events) if type(event) is RpcSent), None)
    if last is None:
        return UNKNOWN
    calls = append_calls(events)
    return _Follower(events, calls, last.target, 0).refusals() or cause_of_repetition(events, calls, last)


def cause_of_refusal(events: Sequence[Event], server: int) -> Cause:
    """Return what is wrong with the last refusal of a server: its own term, or what the leader says of its log."""
    if cause := cause_of_old_reply(events, server):
        return cause
    follower = _Follower(events, append_calls(events), server, 0)
    refused = next((call for call in reversed(follower.replied) if not call.accepted), None)
    if refused is None or not (wrong := follower.wrong_term(refused)):
        return UNKNOWN
    return Cause(f"S{refused.source} at t={seconds(refused.request.at_ns)}: it sent {wrong}", PREV_TERM)


class _Follower:
    """A server, and the AppendEntries to it.

    Attributes:
        lacks: The first index that it has not applied.
        replied: Those that it answered lately, of the leader and the term that it answered last.
    """

    def __init__(self, events: Sequence[Event], calls: Sequence[AppendCall], server: int, lacks: int) -> None:
        self.server, self.lacks = server, lacks
        self._events, self._calls = events, calls
        self._end_ns = events[-1].at_ns
        self._any_applied = any(type(event) is Applied for event in events)
        self._all = [call for call in calls if call.target == server and call.delivered_ns is not None]
        self._by_it = [call for call in calls if call.source == server]
        self._sent = [call for call in calls if call.target == server]
        recent = [call for call in self._all if call.request.at_ns >= self._end_ns - WINDOW_NS]
        replied = [call for call in recent if call.replied_ns is not None]
        self._leader = replied[-1].source if replied else None
        term = replied[-1].term if replied else 0  # who is elected again begins anew with next_index
        self.replied = [call for call in replied if (call.source, call.term) == (self._leader, term)]

    def cause(self) -> Cause:
        """The first of the known reasons that holds."""
        counts_alike = counts_as_service(self._events, self._calls)
        if cause := self._silence() or (self._own_entry() if counts_alike else UNKNOWN):
            return cause
        if not self.replied:
            return UNKNOWN
        if cause := self._newer_term() or self.refusals():
            return cause
        if not counts_alike:
            return UNKNOWN
        return self._blind_success() or self._not_applied() or self._not_told() or self._no_entries()

    def _silence(self) -> Cause:
        unanswered = list(takewhile(lambda call: call.replied_ns is None, reversed(self._all)))
        if len(unanswered) < MANY:
            return UNKNOWN
        first = unanswered[-1]
        method = message_name(first.request.method)
        return Cause(
            f"S{self.server} has not answered any {method} since t={seconds(first.delivered_ns or 0)}: "
            "what does its handler wait for?",
            "find out whether this handler waits for a lock or a call, or has a loop that never ends",
        )

    def _own_entry(self) -> Cause:
        """What it tells others to be committed, and does not apply itself."""
        told = next((call for call in self._by_it if call.commit >= self.lacks), None)
        if told is None or self._end_ns - told.request.at_ns < PATIENCE_NS:
            return UNKNOWN
        text = (
            f"Since t={seconds(told.request.at_ns)}, S{self.server} has told others that index {self.lacks} is "
            f"committed. It has not applied this entry itself: "
        )
        if not self._any_applied:
            return Cause(f"{text}no server has ever applied anything", NOBODY_APPLIES)
        return Cause(f"{text}the thread that applies entries was not woken up, or has ended", APPLIER)

    def _newer_term(self) -> Cause:
        newer = [call for call in self.replied if (call.reply_term or 0) > call.term and call.answered_ns]
        if len(newer) < MANY or newer[-1].term != newer[0].term:
            return UNKNOWN
        return Cause(
            f"S{self._leader} stays leader of term {newer[0].term}, though S{self.server} has answered with the newer "
            f"term {newer[0].reply_term} since t={seconds(newer[0].replied_ns or 0)}",
            "become a follower if a reply has a newer term",
        )

    def refusals(self) -> Cause:
        """What it refuses again and again."""
        refused = list(takewhile(lambda call: not call.accepted, reversed(self.replied)))[::-1]
        if len(refused) < MANY:
            return UNKNOWN
        places = [call.prev for call in refused]
        first, method = refused[0], message_name(refused[0].request.method)
        since = f"since t={seconds(first.replied_ns or 0)}"
        who = f"S{self.server} has refused {len(refused):,} {method} from S{self._leader} {since}"
        if wrong := self.wrong_term(refused[-1]):
            return Cause(f"{who}. These messages have {wrong}", PREV_TERM)
        if skipped := skipped_after_snapshot(self._events, self._calls, refused):
            return skipped
        taken = [e for e in self._events if type(e) is SnapshotApplied and e.server == self.server]
        since_taken = [call for call in refused if taken and call.request.at_ns > taken[-1].at_ns]
        if any(call.prev == taken[-1].index for call in since_taken):
            return refused_after_snapshot(self._events, since_taken, taken[-1])
        back = [before - after for before, after in pairwise(places) if before > after]
        span = max(places) - min(places)
        if back and span >= BY_ONE and len(set(places)) > 0.8 * span:
            return Cause(
                f"{who}; after each refusal, S{self._leader} goes back by only one entry, from index {max(places)} "
                f"to {min(places)}",
                "let the refusal say how far the leader must go back (Raft §5.3, last paragraphs)",
            )
        if lost_ns := self._lost_snapshot():
            return Cause(
                f"{who}. A snapshot was sent to S{self.server} at t={seconds(lost_ns)}. No answer came, but the "
                f"snapshot was not sent again",
                "send the snapshot again until there is an answer",
            )
        if not any(places):
            return Cause(
                f"{who}, though prev_log_index was 0, where every log matches",
                "accept prev_log_index 0 with prev_log_term 0",
            )
        if forgot := self._forgot(min(places), refused[0].term):
            return forgot
        if removed := cut_by_refusal(self._events, self.server, min(places)):
            return removed
        if hint := cause_of_hint(self._events, self._calls, refused):
            return hint
        if not back:
            later = "" if places[0] == places[-1] else " and then higher ones"
            return Cause(
                f"{who}, with prev_log_index {places[0]}{later}: S{self._leader} does not move next_index back",
                BACK,
            )
        indexes = sorted(set(places))
        return Cause(
            f"{who}, with prev_log_index from {indexes[0]} to {indexes[-1]}: next_index decreases, then increases "
            f"again",
            BACK,
        )

    def _forgot(self, index: int, term: int) -> Cause:
        """An entry that it had acknowledged before it restarted; in one term, a leader changes none of its entries."""
        brought = [call for call in self._all if call.accepted and call.prev < index <= call.last]
        created = [e.at_ns for e in self._events if type(e) is ServerCreated and e.server == self.server]
        if not brought or (brought[-1].source, brought[-1].term) != (self._leader, term):
            return UNKNOWN
        held_ns = brought[-1].replied_ns or 0
        if not created or created[-1] < held_ns:
            return UNKNOWN
        return Cause(
            f"S{self.server} at its restart, t={seconds(created[-1])}: it had acknowledged index {index} at "
            f"t={seconds(held_ns)}. Since the restart, it has refused AppendEntries after this index",
            READ_BACK,
        )

    def wrong_term(self, call: AppendCall) -> str:
        """What a leader says of the entry in front, and is not so in its own log; empty if it is."""
        claimed = number(call.request.args, "prev_term")
        to_leader = [other for other in self._calls if other.target == call.source]
        own = own_term(self._events, to_leader, call.source, call.prev)
        if claimed is None or own is None or claimed == own:
            return ""
        truth = (
            "index 0 has no entry, so prev_log_term must be 0"
            if not call.prev
            else f"the entry of S{call.source} at that index has term {own}"
        )
        return f"prev_log_term={claimed} for index {call.prev}, but {truth}"

    def _lost_snapshot(self) -> int:
        """When its last snapshot was sent, if that was not answered."""
        sent, answered = None, set[int]()
        for event in self._events:
            if type(event) is RpcSent and event.target == self.server:
                if kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT:
                    sent = event
            elif type(event) is RpcAnswered:
                answered.add(event.call)
        if sent is None or sent.call in answered or self._end_ns - sent.at_ns < SECOND:
            return 0
        return sent.at_ns

    def _had(self) -> int:
        """The last index that it can have."""
        return max(
            [
                0,
                *(call.last for call in self._all if call.accepted and call.last > call.prev),
                *(e.index for e in self._events if type(e) is Started and e.server == self.server and e.accepted),
                *(e.index for e in self._events if type(e) is SnapshotApplied and e.server == self.server),
            ]
        )  # fmt: skip

    def _blind_success(self) -> Cause:
        last, had = self.replied[-1], self._had()
        if last.prev <= had:
            return UNKNOWN
        first = next(call for call in self.replied if call.accepted and call.prev > had)
        return Cause(
            f"S{self.server} at t={seconds(first.replied_ns or 0)}: it answered success to an "
            f"{message_name(first.request.method)} with prev_log_index {first.prev}, though its log has no entry "
            f"after index {had}",
            "test prev_log_index and prev_log_term for heartbeats too",
        )

    def _not_applied(self) -> Cause:
        known = next(
            (call for call in self._all if call.accepted and min(call.commit, call.last) >= self.lacks), None
        )
        if known is None or self._end_ns - (known.replied_ns or 0) < PATIENCE_NS:
            return UNKNOWN
        has_applied = any(type(event) is Applied and event.server == self.server for event in self._events)
        text = (
            f"Since t={seconds(known.replied_ns or 0)}, S{self.server} has known that index {self.lacks} is "
            f"committed. It has this entry, but has not applied it: "
        )
        if has_applied:
            return Cause(f"{text}the thread that applies entries was not woken up, or has ended", APPLIER)
        if not self._any_applied:
            return Cause(f"{text}no server has ever applied anything", NOBODY_APPLIES)
        return Cause(f"{text}S{self.server} has never applied anything", TAKE_OVER)

    def _not_told(self) -> Cause:
        """What its leader has applied, and does not tell it to be committed."""
        applied = (e for e in self._events if type(e) is Applied and e.index == self.lacks)
        own = next((event for event in applied if event.server == self._leader), None)
        if own is None:
            return UNKNOWN
        since = [call for call in self.replied if call.request.at_ns > own.at_ns and call.last >= self.lacks]
        if len(since) < MANY or any(call.commit >= self.lacks for call in since):
            return UNKNOWN
        if number(since[-1].request.args, "commit") is None:
            return UNKNOWN
        return Cause(
            f"S{self._leader} applied index {self.lacks} at t={seconds(own.at_ns)}, but all {len(since)} "
            f"AppendEntries to S{self.server} since then say leader_commit={since[-1].commit}",
            TELL_COMMIT,
        )

    def _no_entries(self) -> Cause:
        if any(call.last > call.prev for call in self.replied) or self.replied[-1].prev >= self.lacks:
            return UNKNOWN
        if self.replied[-1].commit < self.lacks:
            return UNKNOWN  # there may be nothing to send
        first = self.replied[0]
        text = (
            f"S{self._leader} has sent S{self.server} only heartbeats since t={seconds(first.request.at_ns)}, "
            f"though S{self.server} lacks index {self.lacks}"
        )
        full = [call for call in self._sent if call.last > call.prev and call.source == self._leader]
        if full and full[-1].answered_ns is None:
            text += f". At t={seconds(full[-1].request.at_ns)}, S{self._leader} had sent entries and got no answer"
        return Cause(text, "with each heartbeat, send the entries that the follower has not acknowledged yet")
