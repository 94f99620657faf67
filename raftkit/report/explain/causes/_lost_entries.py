"""Finds the server that dropped a committed entry."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from raftkit.model import MS, seconds
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain._messages import granted, is_append, is_vote, succeeded, term_of
from raftkit.report.explain.causes._voters_log import cause_in_voters_log, cause_of_deletion, events_before
from raftkit.trace import Applied, Event, Persisted, RpcReplied, RpcSent, ServerCreated, Started
from raftkit.trace.messages import entry_range, field, number

START_NS = 1 * MS
"""A leader saves within its start(), which is told when it has returned."""
READ_BACK = "save the log, current_term and voted_for, and read back all three"


@dataclass(slots=True)
class _Held:
    """A server that had an entry."""

    at_ns: int
    since_ns: int
    """A save from then on holds the entry, or should."""
    term: int
    how: str
    restarted_ns: int | None = None
    was_saved: bool = False
    """Whether the server saved between taking it and its restart."""


class Loss:
    """Tracks the servers that hold the first entry applied at an index, and finds one that dropped it.

    Attributes:
        who: The latest cause found.
    """

    def __init__(self, events: Sequence[Event], index: int) -> None:
        self.who = UNKNOWN
        self._index = index
        self._kept = next((e.command for e in events if type(e) is Applied and e.index == index), None)
        self._holders: dict[int, _Held] = {}
        self._requests: dict[int, RpcSent] = {}
        self._saved_ns: dict[int, int] = {}
        self._longest: dict[int, int] = {}  # how far each server's log has ever reached
        self._replaced: set[int] = set()  # who had more in its log than the message that brought the entry
        self._vote: tuple[RpcReplied, int] | None = None  # that of ``who``, and the candidate's last index
        self._overwritten: Started | None = None  # by what, if ``who`` says so
        for event in events:
            self._see(event)
        if self._vote is not None:
            self.who = cause_in_voters_log(events, self._vote[0], index, self._vote[1]) or self.who
        elif self._overwritten is not None:
            then = f"put another entry there, as leader of term {self._overwritten.term}"
            before = events_before(events, self._overwritten)
            self.who = cause_of_deletion(before, self._overwritten.server, index, then) or self.who

    def _see(self, event: Event) -> None:
        match event:
            case Started() if event.accepted and event.index == self._index:
                if event.command == self._kept:
                    self._hold(event.server, event.at_ns, event.at_ns - START_NS, event.term, "accepted")
                else:
                    self._contradict(event)
            case Started() if event.accepted:
                self._longest[event.server] = max(self._longest.get(event.server, 0), event.index)
            case RpcSent() if is_append(event.method) or is_vote(event.method):
                self._requests[event.call] = event
            case RpcReplied() if event.call in self._requests:
                request = self._requests.pop(event.call)
                if is_vote(event.method) and granted(event):
                    self._voted(event, request)
                elif is_append(event.method) and succeeded(event):
                    self._acknowledged(event, request)
            case Persisted():
                self._saved_ns[event.server] = event.at_ns
            case ServerCreated() if event.server in self._holders:
                held = self._holders[event.server]
                held.restarted_ns = event.at_ns
                held.was_saved = self._saved_ns.get(event.server, -1) >= held.since_ns

    def _hold(self, server: int, at_ns: int, since_ns: int, term: int, how: str) -> None:
        self._holders[server] = _Held(at_ns, since_ns, term, how)

    def _acknowledged(self, event: RpcReplied, request: RpcSent) -> None:
        carried, entries = entry_range(request), field(request.args, "entries")
        if carried is None:
            return
        if not entries:
            self._confirmed(event, request)
            return
        longest = self._longest.get(event.target, 0)
        self._longest[event.target] = max(longest, carried[1])
        if not carried[0] <= self._index <= carried[1]:
            return
        if len(entries) != carried[1] - carried[0] + 1:
            return  # shortened in the trace: what it brought cannot be told
        entry = entries[self._index - carried[0]]
        term = term_of(entry)
        if term is not None and field(entry, "command") == self._kept:
            self._hold(event.target, event.at_ns, request.at_ns, term, "acknowledged")
            if longest > carried[1]:
                self._replaced.add(event.target)
        elif (held := self._holders.get(event.target)) and (sent := term_of(request.args) or 0) < held.term:
            self._vote = self._overwritten = None
            self.who = Cause(
                f"S{event.target} at t={seconds(event.at_ns)}: it accepted an AppendEntries from S{event.source} with "
                f"the older term {sent}, and so overwrote index {self._index} of term {held.term}",
                "test the term first, and refuse a message of an earlier term (Raft §5.1; Figure 2, rule 1)",
            )
            del self._holders[event.target]

    def _confirmed(self, event: RpcReplied, request: RpcSent) -> None:
        """A heartbeat that is accepted shows the entry in front of it, which another server has, too."""
        term = number(request.args, "prev_term")
        if number(request.args, "prev_index") != self._index or event.target in self._holders:
            return
        if term is not None and any(held.term == term for held in self._holders.values()):
            self._hold(event.target, event.at_ns, request.at_ns, term, "acknowledged")

    def _contradict(self, event: Started) -> None:
        """A leader takes another command at the index."""
        held = self._holders.get(event.server)
        if held is None:
            return
        self._vote = self._overwritten = None
        if held.restarted_ns is not None:
            self.who = self._forgot(event.server, held)
            return
        self._overwritten = event
        self.who = Cause(
            f"S{event.server} at t={seconds(event.at_ns)}: it had {self._had(held)}, and overwrote it",
            "start() must append after the last entry. If it does, find the code that has removed entries from the log",
        )

    def _voted(self, event: RpcReplied, request: RpcSent) -> None:
        """A voter who has the entry elects a candidate who lacks it."""
        held = self._holders.get(event.target)
        last = _last_entry(request.args)
        term = term_of(request.args)
        if (
            held is None
            or last is None
            or term is None
            or term <= held.term
            or last >= (held.term, self._index)
        ):
            return
        if held.restarted_ns is not None:
            self.who, self._vote, self._overwritten = self._forgot(event.target, held), None, None
            return
        self._vote, self._overwritten = (event, last[1]), None
        if event.target in self._replaced and last[1] > self._index:
            self.who = Cause(
                f"S{event.target} at t={seconds(event.at_ns)}: it voted for S{event.source}, whose last entry was "
                f"index {last[1]} of term {last[0]}. But S{event.target} had index {self._index} of term {held.term}. "
                f"Before S{event.target} accepted index {self._index}, its log was longer: did it "
                "keep old entries?",
                "if an entry conflicts with the leader's, delete it and all entries after it",
            )
            return
        self.who = Cause(
            f"S{event.target} at t={seconds(event.at_ns)}: in term {term}, it voted for S{event.source}, whose last "
            f"entry was index {last[1]} of term {last[0]}. S{event.target} itself had index {self._index} of term "
            f"{held.term}, which is more up-to-date "
            "(Raft §5.4.1)",
            "compare the terms of both last entries; if they are equal, compare their indexes",
        )

    def _had(self, held: _Held) -> str:
        return f"{held.how} index {self._index} at t={seconds(held.at_ns)}"

    def _forgot(self, server: int, held: _Held) -> Cause:
        restart = f"S{server} at its restart, t={seconds(held.restarted_ns or 0)}"
        had = f"{restart}: it had {self._had(held)}"
        if not held.was_saved:
            return Cause(
                f"{had}, saved nothing after that, and lost the entry",
                "save in the handler of AppendEntries, before it replies"
                if held.how == "acknowledged"
                else "a leader must save in start(), before it sends the entry to other servers",
            )
        return Cause(
            f"{had} and saved after that, but lost the entry",
            READ_BACK,
        )


def _last_entry(args: Any) -> tuple[int, int] | None:
    """Term and index of a candidate's last entry."""
    index, term = number(args, "last_log_index"), number(args, "last_log_term")
    return (term, index) if index is not None and term is not None else None
