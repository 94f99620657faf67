"""``get_state`` and ``start`` tell the server's own term and role, and ``start`` tells where the command is."""

from collections.abc import Iterator
from dataclasses import replace
from typing import NamedTuple

from raftkit.invariants.recording.execution import Execution
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import TraceMark
from raftkit.invariants.recording.log import LEADER, Field, State
from raftkit.invariants.rule import Certainty, RunSort, rule
from raftkit.invariants.violation import ONCE_NS, Flaw, Omitted, Taken, Violation, overdue_ns
from raftkit.invariants.violation_kinds import DELAY, ViolationKind
from raftkit.model import LATE_INDEX_NS
from raftkit.trace import SnapshotTaken, Started, StateRead

STEADY_NS = LATE_INDEX_NS // 4
"""An answer may be this much older than the call that asks for it."""
_INDEX = "return the index of the new entry; entries in the snapshot count, too"


class _Answer(NamedTuple):
    """What ``get_state`` or ``start`` has returned. ``command_index`` is None for ``get_state``."""

    place: TraceMark
    term: int
    leads: bool
    command_index: int | None

    @property
    def is_of_start(self) -> bool:
        return self.command_index is not None

    def as_wrong(self, claim: str, step: Taken | Omitted, advice: str | None = None) -> Violation:
        """Describe this answer as wrong, given what it claims and what contradicts that."""
        method = "start()" if self.is_of_start else "get_state()"
        text = f"{self.place.who} said in {method} {self.place.when} that {claim}"
        return Violation(ViolationKind.WRONG_ANSWER, text, step, advice=advice)

    def blame_term(self) -> Taken:
        """``get_state`` returns term and role; ``start`` returns index, term and role."""
        return Taken(self.place, 1 if self.is_of_start else 0)

    def blame_role(self, flaw: Flaw) -> Taken:
        """Blame the role among the results. It is the last one of both methods."""
        return Taken(self.place, 2 if self.is_of_start else 1, flaw)


@rule(Field.TERM, not_with=RunSort.SERVICE, certainty=Certainty.HINT)
def wrong_answer(history: History) -> Iterator[Violation]:
    """Yield the answers to the tester that contradict every term or role that the server has had lately."""
    last_command_ns = max((start.at_ns for start in history.trace.starts), default=-1)
    for answer in _answers(history):
        states = _recent_states(history, answer)
        if not answer.leads and {state.role for state in states} == {LEADER}:
            if answer.place.life.is_unchanged(Field.ROLE, answer.place.position):
                continue  # nobody has elected it, so the answer is right, and the role's first value is not
            # A leader may refuse commands for a while. That is a standstill only if none is ever accepted again.
            if not answer.is_of_start or answer.place.event.at_ns > last_command_ns:
                yield _denies_leading(answer)
        elif wrong := _wrong_term_or_role(answer, states):
            yield wrong
        elif answer.leads and answer.command_index is not None and history.layout.counts_commands:
            yield from _wrong_index(answer, answer.command_index)


def _answers(history: History) -> Iterator[_Answer]:
    """Yield the results of ``get_state`` and ``start`` of the servers whose term is known."""
    for place in history.emitted:
        event = place.event
        if type(event) is StateRead and place.state.term is not None:
            yield _Answer(place, event.term, event.leader, None)
        elif type(event) is Started and place.state.term is not None:
            yield _Answer(place, event.term, event.accepted, event.index)


def _recent_states(history: History, answer: _Answer) -> list[State]:
    """Return the states that an answer may describe: a thread may be held up between its unlock and its return."""
    place, now = answer.place, answer.place.state
    is_refusal = answer.is_of_start and not answer.leads
    if (is_refusal or now.term == answer.term) and (now.role is None or answer.leads == (now.role == LEADER)):
        return [now]  # as for almost all answers, so their statements need not be read
    states, since_ns = [now], _called_ns(history, place) - STEADY_NS
    for change in reversed(place.life.changes_between(0, place.position)):
        if change.writes[-1].at_ns <= since_ns:
            break
        states.append(change.before)
    return states


def _called_ns(history: History, answer: TraceMark) -> int:
    """Return when the method that gives an answer ran its first statement."""
    if not answer.stack:
        return answer.at_ns
    program, execution = history.program, Execution(history.recording, answer.life)
    method = program.functions[program.sites[answer.stack[-1]].function]
    # The first statement may be a call of a getter, whose own statements end before it.
    first_ns, has_begun = answer.at_ns, False
    for statement in execution.recent(answer, answer.thread):
        if statement.thread != answer.thread or (has_begun and statement.depth == 1):
            break
        first_ns, has_begun = statement.at_ns, has_begun or statement.number == method[0]
    return first_ns


def _denies_leading(answer: _Answer) -> Violation:
    """Describe a leader that says it is none. That can only hold a test up."""
    claim = f"it is not the leader, but it is the leader of term {answer.place.state.term}"
    return replace(answer.as_wrong(claim, answer.blame_role(Flaw.REFUSAL)), delay_ns=ONCE_NS, only=DELAY)


def _wrong_term_or_role(answer: _Answer, states: list[State]) -> Violation | None:
    """Check an answer's term, and its claim to lead, against the server's recent states."""
    now = answer.place.state
    has_term = answer.leads or not answer.is_of_start  # a refusal of ``start`` may have any term, such as -1
    if has_term and all(state.term != answer.term for state in states):
        return answer.as_wrong(
            f"its term is {answer.term}, but its term is really {now.term}", answer.blame_term()
        )
    if answer.leads and all(state.role not in (None, LEADER) for state in states):
        return answer.as_wrong(f"it is the leader, but it is a {now.role}", answer.blame_role(Flaw.VALUE))
    return None


def _wrong_index(answer: _Answer, index: int) -> Iterator[Violation]:
    """Check that ``start`` has put its command at the index that it returns, or that the log gets there later."""
    place, claim = answer.place, f"the command has index {index}"
    # A lab's tester calls Make and Start from one goroutine, and Start may leave the entry to another one.
    born = place.life.born.position if place.life.born else 0
    write = place.life.last_write(Field.LOG, place.position, lambda each: each.position > born)
    if write and write.thread == place.thread and (log := write.state.log):
        if log.last != index:
            yield answer.as_wrong(
                f"{claim}, but it put the command at index {log.last}", Taken(place, 0), _INDEX
            )
    elif answer.term != place.state.term:
        return  # the call was held up, and a later leader may have deleted the entry meanwhile
    elif delay_ns := overdue_ns(place, lambda state: state.log is None or state.log.last >= index):
        step, advice = Omitted(place, (Field.LOG,)), "append the command to the log"
        wrong = answer.as_wrong(f"{claim}, but its log never reaches that index", step, advice)
        yield replace(wrong, delay_ns=delay_ns, only=DELAY)


@rule(not_with=RunSort.SERVICE, certainty=Certainty.HINT)
def indexes_in_snapshots(history: History) -> Iterator[Violation]:
    """Yield for each server the first index from ``start`` that its snapshot covers already.

    Such a Raft returns ``len(log)`` of a shortened log. This needs no reading of the server's fields.
    """
    for life in history.lives:
        snapshots = [
            (mark.at_ns, mark.event.index) for mark in life.received if type(mark.event) is SnapshotTaken
        ]
        for place in life.emitted:
            if type(event := place.event) is not Started or not event.accepted:
                continue
            covered = next((index for at_ns, index in reversed(snapshots) if at_ns < place.at_ns), None)
            if covered is None or event.index > covered:
                continue
            # While a call is held up behind its unlock, its own entry may get into a snapshot.
            called_ns = _called_ns(history, place)
            if any(at_ns < called_ns and event.index <= index for at_ns, index in snapshots):
                yield _index_in_snapshot(place, event.index, covered)
                break


def _index_in_snapshot(place: TraceMark, index: int, covered: int) -> Violation:
    """Describe an index from ``start`` that the server's snapshot covers already."""
    text = (
        f"After its snapshot at index {covered}, {place.who} returned index {index} from start() {place.when}"
    )
    return Violation(ViolationKind.WRONG_ANSWER, text, Taken(place, 0), advice=_INDEX)
