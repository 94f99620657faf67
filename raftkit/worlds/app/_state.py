"""Follows an app's term, role, log and commit index, and gives the service what is committed.

raftkit does not know the app's lock. A thread may stand between ``term = 5`` and ``role = FOLLOWER``, and then the
server seems to lead term 5. So raftkit looks at the variables after each step of a thread, and believes them only when
they are *settled*: each thread that has changed one has ended, or waits for something of its own choice.
"""

from collections import deque
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from raftkit.contract import ApplyMsg
from raftkit.simulator import HELD_UP, INTERRUPTED, SLEEP, BaseLock, Task, Wait
from raftkit.support.own_errors import observer
from raftkit.trace.messages import MessageKind, accepted_term, kind_of, number
from raftkit.worlds.app import _mistakes
from raftkit.worlds.app._getters import Getters, StateReading
from raftkit.worlds.app._log_check import LogCheck
from raftkit.worlds.app._machine import AppMachine
from raftkit.worlds.app._views import kind_of_request
from raftkit.worlds.app._words import command_of, find_word
from raftkit.worlds.app._wrong_variables import GETTER_LAG_NS, WrongVariables
from raftkit.worlds.python._calls import spawn

MOST_LOOP_STEPS = 50
"""An event loop takes a few rounds to finish a request. One that polls by ``sleep(0)`` never runs out of callbacks."""
_NEXT_READING = Wait("the app's threads to finish a change of its state")


class Appended(NamedTuple):
    """Where a leader has put a word. ``index`` counts only commands."""

    index: int  # type: ignore[assignment]
    term: int


def is_in_motion(task: Task) -> bool:
    """Whether a thread would run on if the machine and the other threads let it."""
    waits_for = task.waits_for
    return not task.done and (waits_for in (None, HELD_UP, INTERRUPTED) or isinstance(waits_for, BaseLock))


class AppState:
    """The state of one incarnation.

    Attributes:
        has_sent: Whether the server has sent a request of Raft before its state was found.
        awaited: The words that a client has submitted, each with what takes its place in the log.
    """

    def __init__(self, server: AppMachine) -> None:
        self._server, self._kernel = server, server.world.kernel
        self._getters: Getters | None = None
        self._reading = StateReading(0, False, [], 0, 0, None, 0)
        self._commit_offset = self._first_term = 0
        self._changers: dict[Task, int] = {}  # each with its steps since the change
        self._readers: list[Task] = []
        self._sent_in_term = -1
        self._became_leader_in_term: int | None = None
        self._passed = 0  # entries that are committed, with no-ops
        self._applied = 0  # the commands among them
        self._committed: deque[ApplyMsg] = deque()
        self._wrong_variables = WrongVariables(server)
        self._shown = ShownStateCheck(server)
        self._log_check: LogCheck  # it begins together with the getters
        self._dummies: DummyEntries | None = None
        self.has_sent = False
        self.awaited: dict[str, Callable[[Appended], None]] = {}

    def begin(self, getters: Getters, first: StateReading, commit_offset: int) -> None:
        """Begin to follow the variables of an app that is up."""
        self._getters, self._reading, self._commit_offset = getters, first, commit_offset
        self._first_term = first.term
        self._wrong_variables.begin(getters, first)
        self._shown.on_reading(first)
        self._log_check = LogCheck(self._server)
        if not getters.has_own_numbering:
            self._dummies = DummyEntries(first)
        self._apply_committed(is_first=True)

    def get_state(self) -> tuple[int, bool]:
        """Wait until the state is settled, and return the term and whether the server leads."""
        assert self._kernel.current is not None
        if self._changers:
            self._readers.append(self._kernel.current)
            settled: tuple[int, bool] = self._kernel.park(_NEXT_READING)
            return settled
        return self._settled_state()

    @observer
    def _settled_state(self) -> tuple[int, bool]:
        if self._getters is not None:
            self._shown.check(self._getters, self._reading)
        return self._reading.term, self._leads()

    @observer
    def without_dummy(self, view: Any) -> Any:
        """Return the view of a request that is about to leave, without an entry that only marks a heartbeat."""
        if self._dummies is None:
            return view
        return self._dummies.without_dummy(view, self._read_now)

    def _read_now(self) -> StateReading | None:
        return self._getters.read_within_step(self._kernel) if self._getters else None

    def has_moved_to(self, term: int) -> bool:
        """Whether the server is in this term now, and has not started in it."""
        reading = self._read_now()
        return reading is not None and reading.term == term > self._first_term

    @observer
    def on_replied(self, request_title: str, view: Any) -> None:
        """Note a reply to another server."""
        self._note_spoken()
        self._shown.on_reply(request_title, view)

    def _note_spoken(self) -> None:
        if self._getters is not None:
            self._log_check.has_spoken = True

    @observer
    def on_sent(self, target: int, title: str, view: Any) -> None:
        """Note a request to another server."""
        self._note_spoken()
        self._shown.on_request(title, view)
        self.has_sent |= self._getters is None and kind_of_request(title, view) is not None
        term = number(view, "term")
        if term is None:
            reading = self._read_now()
            term = reading.term if reading else -1
        self._sent_in_term = max(self._sent_in_term, term)
        self._wrong_variables.on_sent(target, title, view)

    def after_step(self, task: Task) -> None:
        """Look at the variables, after a thread of this server has run. No thread runs meanwhile."""
        if self._getters is None:
            return
        before, now = self._reading, self._getters.try_read()
        if now is None or now.differs_from(before):
            self._changers.setdefault(task, 0)
            if now is not None:
                self._take(before, now)
        elif not self._changers and self._log_check.is_due(now):
            self._changers = dict.fromkeys(self._kernel.tasks(task.group), 0)  # any of them may have done it
        if not self._changers:
            return
        self._changers = {
            each: steps + (each is task)
            for each, steps in self._changers.items()
            if self._may_be_halfway(each, steps)
        }
        if self._changers:
            return
        if now is None:
            self._server.report(_mistakes.unreadable(*self._getters.error))
            return
        self._reading = now  # the app may have a new list with the same ends
        self._apply_committed()
        while self._readers:
            self._kernel.wake(self._readers.pop(), self._settled_state())

    def _may_be_halfway(self, task: Task, steps: int) -> bool:
        if task.on_park is None or is_in_motion(task):
            return is_in_motion(task)
        # An event loop may wait for a thread in the middle of a change, as in `await asyncio.to_thread(save)`.
        has_callbacks = task.waits_for is SLEEP and steps < MOST_LOOP_STEPS
        return has_callbacks or any(map(is_in_motion, self._kernel.tasks(task.group)))

    def _leads(self) -> bool:
        """A thread may even sleep halfway. So a role from an earlier term counts only once the server acts on it."""
        has_stood = self._sent_in_term >= self._reading.term or len(self._server.peers) == 1
        return self._reading.is_leader and (has_stood or self._became_leader_in_term == self._reading.term)

    def _take(self, before: StateReading, now: StateReading) -> None:
        server, self._reading = self._server, now
        if now.is_leader and not before.is_leader:
            self._became_leader_in_term = now.term
        self._wrong_variables.on_reading(now)
        self._shown.on_reading(now)
        if self._dummies is not None:
            self._dummies.on_reading(now)
        if (
            self.awaited
            and now.last_entry is not before.last_entry
            and self._leads()
            and not server.shared.cut_logs
        ):
            self._find_awaited(now)

    def _find_awaited(self, now: StateReading) -> None:
        words = filter(None, map(find_word, now.entries(self._passed, now.length)))
        for index, word in enumerate(words, self._applied + 1):
            if (take := self.awaited.pop(word, None)) is not None:
                take(Appended(index, now.term))

    def _apply_committed(self, *, is_first: bool = False) -> None:
        committed = self._reading.commit_index + self._commit_offset
        if not self._log_check.check(self._reading, committed, is_first=is_first):
            return
        self._wrong_variables.on_settled(self._reading, committed)
        is_applying = bool(self._committed)
        for entry in self._reading.entries(self._passed, committed):
            self._passed += 1
            if (word := find_word(entry)) is not None:
                self._applied += 1
                self._committed.append(
                    ApplyMsg(command_valid=True, command=command_of(word), command_index=self._applied)
                )
        if self._committed and not is_applying:
            spawn(self._server, "applies", self._run_applies).served = False

    def _run_applies(self) -> None:
        while self._committed:
            self._server.apply_ch.put(self._committed[0])
            self._committed.popleft()


# This part finds the entry that only marks a heartbeat, as in ``entries=[Entry(term, key="heartbeat")]``.
#
# No log has it, so the oracles must not take it for the entry behind ``prev_log_index``. It looks like a no-op. But a
# leader cannot send no-ops of its term at more indexes than it has added to its own log.


@dataclass(slots=True)
class _TermEntries:
    """What a server has added to its log in one term, up to the position ``end``."""

    end: int
    no_ops: int = 0
    commands: int = 0
    sent_no_ops: set[int] = field(default_factory=set)


class DummyEntries:
    """Compares the requests of one incarnation with its log."""

    def __init__(self, first: StateReading) -> None:
        self._terms = {first.term: _TermEntries(first.length)}
        self._length = first.length
        self._began_empty = first.length == 0
        self._may_hide_words = True  # a request may encode its commands, so that they look like no-ops

    def on_reading(self, now: StateReading) -> None:
        """Count the new entries."""
        added = self._terms.setdefault(now.term, _TermEntries(self._length))
        words = [*map(find_word, now.entries(added.end, now.length))]
        added.no_ops += words.count(None)
        added.commands += len(words) - words.count(None)
        added.end = self._length = now.length

    def without_dummy(self, view: Any, read: Callable[[], StateReading | None]) -> Any:
        """Return the view of a request, with an empty list where it has a dummy."""
        term, previous = number(view, "term"), number(view, "prev_index")
        if term is None or (name := next((each for each in view if _are_entries(view[each])), None)) is None:
            return view
        # A leader may add a no-op and send it in one step.
        if view[name][-1]["command"] is None and (now := read()) is not None:
            self.on_reading(now)
        is_dummy = term in self._terms and self._is_dummy(view[name], term, previous)
        return {**view, name: []} if is_dummy else view

    def _is_dummy(self, entries: list[dict[str, Any]], term: int, previous: int | None) -> bool:
        added = self._terms[term]
        # A dummy may have no term. Neither has the placeholder of a log, but no entry lies before that.
        may_send_placeholder = not self._began_empty and (previous is None or previous < 0)
        terms = (term,) if may_send_placeholder else (term, 0)
        numbered = enumerate(entries, (previous or 0) + 1)
        no_ops = {index for index, entry in numbered if entry["command"] is None and entry["term"] in terms}
        stored = added.no_ops + (added.commands if self._may_hide_words else 0)
        is_one_too_many = bool(no_ops - added.sent_no_ops) and len(added.sent_no_ops) >= stored
        is_dummy = len(entries) == 1 and is_one_too_many
        if is_dummy or any(entry["command"] is not None for entry in entries):
            self._may_hide_words = False
        if not is_dummy:
            added.sent_no_ops |= no_ops
        return is_dummy


def _are_entries(value: Any) -> bool:
    return (
        type(value) is list
        and bool(value)
        and all(type(each) is dict and each.keys() == {"term", "command"} for each in value)
    )


# This part compares the term and the role that a test asks for with those that the server's own messages have shown.
#
# A variable can change and still be the wrong one, such as a ``term`` that counts only the server's own elections.


class ShownStateCheck:
    """Only AppendEntries and its acceptance show a term: a ballot may be a PreVote for one that never comes."""

    def __init__(self, server: AppMachine) -> None:
        self._server = server
        self._highest_read_term = 0
        self._shown_term = 0
        self._stood_in_term: int | None = None
        self._led_term: int | None = None
        self._first_append_ns = self._last_append_ns = 0

    def on_reading(self, now: StateReading) -> None:
        """A term that falls is a bug of the app, so the highest one counts."""
        self._highest_read_term = max(self._highest_read_term, now.term)

    def on_request(self, title: str, view: Any) -> None:
        """Take in a request of this server."""
        kind, term = kind_of_request(title, view), number(view, "term")
        if kind is MessageKind.REQUEST_VOTE:
            self._stood_in_term = term
        elif kind is MessageKind.APPEND_ENTRIES and term is not None and term == self._stood_in_term:
            self._shown_term = term
            self._last_append_ns = self._server.world.kernel.now_ns
            if term != self._led_term:
                self._led_term, self._first_append_ns = term, self._last_append_ns

    def on_reply(self, request_title: str, view: Any) -> None:
        """Take in a reply of this server."""
        if kind_of(request_title) is MessageKind.APPEND_ENTRIES:
            self._shown_term = accepted_term(view) or self._shown_term

    def check(self, getters: Getters, settled: StateReading) -> None:
        """Report a contradicted variable, before the test judges its value."""
        shared = self._server.shared
        if self._shown_term > self._highest_read_term:
            fact = f"it is {settled.term} after this server has sent term {self._shown_term}"
            self._server.report(_mistakes.contradicted_variable("term", getters, fact))
        elif settled.term == self._led_term:
            # Once the role has been right on any server, a follower that sends heartbeats has a bug.
            shared.is_role_confirmed |= settled.is_leader
            has_led_long = self._last_append_ns - self._first_append_ns >= GETTER_LAG_NS
            if has_led_long and not shared.is_role_confirmed:
                fact = "it shows no leader while this server sends AppendEntries"
                self._server.report(_mistakes.contradicted_variable("is_leader", getters, fact))
