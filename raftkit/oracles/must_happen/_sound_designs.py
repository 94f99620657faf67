"""Sound ways to build a Raft that keep some situations from coming about, as messages show them.

A situation that a design rules out cannot be tested, and the test says so instead of failing. Each way is shown by
something that is sent: what only does not happen is no sign of a design, but may be one of a fault.
"""

from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

from raftkit.model import MS, SECOND
from raftkit.oracles.shared.by_kind import TakesByKind
from raftkit.trace import (
    Applied,
    ChangeAsked,
    Event,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCreated,
    SnapshotApplied,
    SnapshotTaken,
    Started,
)
from raftkit.trace.calls import read_request
from raftkit.trace.messages import (
    AppendRequest,
    MessageKind,
    field,
    flag,
    kind_of,
    names_a_pre_vote,
    number,
    parse_append_request,
    parse_vote_request,
    pre_vote_mark,
)

AT_ONCE_NS = 50 * MS
"""So long a server may take to do what a message tells it."""
SILENCE_NS = 145 * MS
"""A little less than the shortest election timeout in the paper (Raft §5.2)."""
LATE_NS = 100 * MS
"""A request for votes may leave so long after its timeout has ended."""
UNSENT_NS = 200 * MS
"""By then a Raft has sent a new entry, even if it sends entries only with its heartbeats."""


class TermsOpened:
    """A leader begins its term with an entry that nobody offered to any server (Raft §8).

    Where commands travel in another form than they were offered in, the leader has more entries of its term than it
    has accepted commands.
    """

    def __init__(self) -> None:
        self._openings: dict[tuple[int, int], tuple[int, object]] = {}
        self._reads_commands = False
        self._entries: dict[int, tuple[int, int, int]] = {}
        """By term, those of its leader: the first and last index, and when that one was new."""

    def shows(
        self, event: RpcSent, accepted: Mapping[int, list[object]], accepted_in: Mapping[int, int]
    ) -> bool:
        """Whether that is clear by now.

        A command may leave its leader before ``start`` has returned, so an entry is given a second to be recognized.
        """
        append = (
            parse_append_request(event.args) if kind_of(event.method) is MessageKind.APPEND_ENTRIES else None
        )
        if append is not None:
            for term, command in zip(append.terms, append.commands, strict=True):
                if term == append.term:
                    self._openings.setdefault((event.source, term), (event.at_ns, command))
                self._reads_commands = self._reads_commands or _is_offered(command, accepted)
            self._count(event.at_ns, append)
        if not self._reads_commands:  # commands are encoded, so the entries of a term can only be counted
            return any(
                event.at_ns > at_ns + SECOND and last - first + 1 > accepted_in.get(term, 0) > 0
                for term, (first, last, at_ns) in self._entries.items()
            )
        return any(
            event.at_ns > at_ns + SECOND and not _is_offered(command, accepted)
            for at_ns, command in self._openings.values()
        )

    def _count(self, at_ns: int, append: AppendRequest) -> None:
        if append.term not in append.terms:
            return
        first, last = append.prev_index + 1 + append.terms.index(append.term), append.last_index
        known = self._entries.get(append.term, (first, last, at_ns))
        grown_ns = at_ns if last > known[1] else known[2]
        self._entries[append.term] = min(first, known[0]), max(last, known[1]), grown_ns


def _is_offered(command: object, accepted: Mapping[int, list[object]]) -> bool:
    return any(command in commands for commands in accepted.values())


class UnsentChanges:
    """A leader refuses a change, or waits with it: until a new server has caught up (thesis §4.2.1), for example.

    Any entry that is not a client's command may be the change, in a form that raftkit does not know.
    """

    def __init__(self) -> None:
        self._commands: dict[tuple[int, int], object] = {}  # of all entries, by index and term, oldest first
        self._asked: dict[tuple[int, int | None], tuple[int, int]] = {}
        """By server and term: when it was asked, and how many entries had been sent by then."""
        self._commit = 0
        self._has_strange_entries = False

    def shows(self, event: Event, accepted: Mapping[int, list[object]]) -> bool:
        """Whether a leader goes on after the request, and all entries that are new or not committed are commands."""
        if type(event) is ChangeAsked:
            self._asked.setdefault((event.server, event.term), (event.at_ns, len(self._commands)))
        if type(event) is not RpcSent or kind_of(event.method) is not MessageKind.APPEND_ENTRIES:
            return False
        self._commit = max(self._commit, number(event.args, "commit") or 0)
        if append := parse_append_request(event.args):
            self._commands.update(
                zip(enumerate(append.terms, append.prev_index + 1), append.commands, strict=True)
            )
        elif field(event.args, "entries"):
            self._has_strange_entries = True
        leader = event.source, number(event.args, "term")
        if leader not in self._asked or event.at_ns < self._asked[leader][0] + UNSENT_NS:
            return False
        _, sent_before = self._asked.pop(leader)
        return not self._has_strange_entries and not self._may_have_sent_change(sent_before, accepted)

    def _may_have_sent_change(self, sent_before: int, accepted: Mapping[int, list[object]]) -> bool:
        """Whether an entry may be the change: it is no client's command, and it is new or not committed."""
        others = [
            (place, index)
            for place, ((index, _), command) in enumerate(self._commands.items())
            if not _is_offered(command, accepted)
        ]
        can_tell_commands = len(others) < len(self._commands)
        return not can_tell_commands or any(
            place >= sent_before or index > self._commit for place, index in others
        )


class PreVotes:
    """A server asks for votes before it stands (thesis §9.6).

    A field such as ``type`` may mark a PreVote, or be the same in all requests. So that counts only once the run has
    had vote requests of two forms, unless a name says "pre".
    """

    def __init__(self) -> None:
        self._calls: set[int] = set()
        self._rounds: dict[tuple[int, int], tuple[int | None, int]] = {}  # of two servers: term and moment
        self._forms: set[tuple[object, ...]] = set()
        self._is_named = self._has_failed = False

    def shows(self, event: Event) -> bool:
        """Whether such a round has failed."""
        if type(event) is RpcSent and len(self._forms) < 2:
            self._note_form(event)
        self._has_failed |= self._fails(event)
        return self._has_failed and (self._is_named or len(self._forms) > 1)

    def _note_form(self, event: RpcSent) -> None:
        self._is_named |= names_a_pre_vote(event.method)
        if kind_of(event.method) is MessageKind.REQUEST_VOTE and type(event.args) is dict:
            mark = pre_vote_mark(event)
            marks = [(key, value) for key, value in event.args.items() if key == mark or value is True]
            self._forms.add((event.method, repr(marks), parse_vote_request(event) is None))
            self._is_named |= "pre" in repr(marks).lower()

    def _fails(self, event: Event) -> bool:
        """Whether too few would vote for it: one says no, or it has to ask again in the same term."""
        if type(event) is RpcSent and _asks_without_standing(event):
            self._calls.add(event.call)
            pair, term = (event.source, event.target), number(event.args, "term")
            before = self._rounds.get(pair)
            self._rounds[pair] = term, event.at_ns
            return before is not None and before[0] == term and before[1] + AT_ONCE_NS < event.at_ns
        return (
            type(event) is RpcReplied and event.call in self._calls and flag(event.reply, "granted") is False
        )


def _asks_without_standing(event: RpcSent) -> bool:
    """Whether a request is a PreVote by its name, or a RequestVote with a term that is not surely a ballot."""
    if kind_of(event.method) is MessageKind.APPEND_ENTRIES:
        return False
    call = read_request(event)
    return call.term is not None and call.proves_nothing if call.is_vote_request else call.is_pre_vote


class Transfers:
    """A leader tells another server to stand for election at once (thesis §3.10)."""

    def __init__(self) -> None:
        self._told: dict[tuple[int, str], int] = {}
        self._prompted: dict[int, int] = {}

    def shows(self, event: Event, leader: int | None) -> bool:
        """Whether a server stands that was told to, by a message that does not come all the time."""
        if type(event) is RpcDelivered:
            has_unknown_name = kind_of(event.method) is None and not names_a_pre_vote(event.method)
            if event.source == leader and has_unknown_name:  # such as TimeoutNow
                before = self._told.get((event.target, event.method), -SECOND)
                self._told[event.target, event.method] = event.at_ns
                if event.at_ns >= before + SECOND:
                    self._prompted[event.target] = event.at_ns
            return False
        if type(event) is not RpcSent or parse_vote_request(event) is None:
            return False
        return event.at_ns <= self._prompted.get(event.source, -SECOND) + AT_ONCE_NS


class ElectionsAfterRestart:
    """A leader may wait for a slow reply, or try a server that was down only rarely. Then that server must time out."""

    def __init__(self) -> None:
        self._transfers = Transfers()
        self._has_restarted = False  # since the last election
        self._heard: dict[int, int] = {}  # when a server last handled a request
        self._silence_ended: dict[int, int] = {}

    def shows(self, event: Event, leader: int | None) -> bool:
        """Whether the first candidate after a restart had heard no server, or any candidate was told to stand."""
        if type(event) is ServerCreated:
            self._heard[event.server] = event.at_ns
            self._has_restarted = event.incarnation > 1
        elif type(event) is RpcReplied:
            self._end_silence(event.target, event.at_ns)
        elif type(event) is RpcSent and self._has_restarted and parse_vote_request(event):
            self._has_restarted = False
            self._end_silence(event.source, event.at_ns)
            if event.at_ns <= self._silence_ended.get(event.source, -SECOND) + LATE_NS:
                return True
        return self._transfers.shows(event, leader)

    def _end_silence(self, server: int, at_ns: int) -> None:
        if at_ns - self._heard.get(server, 0) >= SILENCE_NS:
            self._silence_ended[server] = at_ns
        self._heard[server] = at_ns


# Whether followers fetch entries from the leader, as in Kafka's KRaft (KIP-595).
#
# Then entries travel in replies, and faults that are aimed at a leader's requests do not cause the situation that their
# test is about. The first command that a server applies without having accepted it shows which way entries travel. In a
# storm, every server may have led by then.

MOST_KEPT = 1000
"""Messages in each direction before the first command is applied."""
DEEPEST = 5


class FetchingFollowers(TakesByKind):
    """Looks for the first applied command in the messages before it.

    Attributes:
        is_shown: Whether replies have carried that command, and no request has.
        on_done: Called when that is decided.
    """

    def __init__(self) -> None:
        self.is_shown = False
        self._requests: deque[Any] = deque(maxlen=MOST_KEPT)
        self._replies: deque[Any] = deque(maxlen=MOST_KEPT)
        self._accepted: set[tuple[int, int]] = set()  # servers and indexes
        super().__init__(dict.fromkeys((RpcSent, RpcReplied, Started, Applied), self._on_event))

    def _on_event(self, event: Event) -> None:
        if type(event) is RpcSent:
            self._requests.append(event.args)
        elif type(event) is RpcReplied:
            self._replies.append(event.reply)
        elif type(event) is Started and event.accepted:
            self._accepted.add((event.server, event.index))
        elif type(event) is Applied and (event.server, event.index) not in self._accepted:
            self._decide(event.command)
            self.on_done()

    def _decide(self, command: Any) -> None:
        def is_command(value: Any, depth: int) -> bool:
            return depth > 1 and value == command  # a field of the message itself may equal it by chance

        def is_packed(value: Any, depth: int) -> bool:
            return type(value) is bytes and bool(value)

        for is_entry in (is_command, is_packed):
            if any(_holds(request, is_entry) for request in self._requests):
                return
            if any(_holds(reply, is_entry) for reply in self._replies):
                self.is_shown = True
                return


def _holds(value: Any, is_wanted: Callable[[Any, int], bool], depth: int = 0) -> bool:
    parts = value.values() if type(value) is dict else value if type(value) is list else ()
    return is_wanted(value, depth) or (
        depth < DEEPEST and any(_holds(part, is_wanted, depth + 1) for part in parts)
    )


# Whether snapshots travel without InstallSnapshot, for example inside AppendEntries.
#
# Then a fault that is aimed at InstallSnapshot can never take effect, and no change to the Raft or the seed helps.


class SnapshotRoute(TakesByKind):
    """Follows the snapshots, until an InstallSnapshot is sent.

    Attributes:
        avoids_install_snapshot: Whether a service has got another one's snapshot, and no InstallSnapshot was sent.
        on_done: Called at the first InstallSnapshot.
    """

    def __init__(self) -> None:
        self.avoids_install_snapshot = False
        self._makers: dict[int, set[int]] = {}
        """By index, the servers whose services have taken a snapshot there."""
        super().__init__(dict.fromkeys((RpcSent, SnapshotTaken, SnapshotApplied), self._on_event))

    def _on_event(self, event: Event) -> None:
        if type(event) is SnapshotTaken:
            self._makers.setdefault(event.index, set()).add(event.server)
        elif type(event) is SnapshotApplied:
            # After a restart, a Raft may give its service the service's own snapshot. That one has not travelled.
            if event.index in self._makers and event.server not in self._makers[event.index]:
                self.avoids_install_snapshot = True
        elif type(event) is RpcSent and kind_of(event.method) is MessageKind.INSTALL_SNAPSHOT:
            self.avoids_install_snapshot = False
            self.on_done()
