"""Follows one write of a clerk through the values of its key, to the line that has lost it or has added it again.

A recording has only the end and the length of a long value. So the copies of the write in each value are counted from
how that value came about: by a Put, by an Append, or as a copy of an earlier one, as in a snapshot or a moved shard.
"""

from collections.abc import Iterable
from dataclasses import dataclass, field

from raftkit.explain.instrumented.service._jobs import Job, ServiceRun
from raftkit.explain.service import ClerkOperation
from raftkit.invariants.recording.field_values import FieldWrite
from raftkit.model import FieldFact

COMPARED_TAIL = 8
"""Characters of a write that a value must show, if it counts as the result of that write."""


@dataclass(frozen=True, slots=True)
class Fate:
    """What has become of a write.

    Attributes:
        facts: The changes of the key that tell it, the deciding one first.
        job: The command that has added the write again, or has left it out. What it read is the reason.
    """

    facts: list[FieldFact] = field(default_factory=list)
    job: Job | None = None


@dataclass(frozen=True, slots=True, eq=False)
class _Value:
    """A value of the key on one server.

    Attributes:
        copies: How often it has the write; None if that is not known.
        previous: The value before it in that field, also across a restart.
        is_appended: Whether an Append has made it of ``previous``.
    """

    path: str
    change: FieldWrite
    copies: int | None
    previous: "_Value | None"
    is_appended: bool

    @property
    def line(self) -> int:
        return self.change.turn.line


def fate_of(
    run: ServiceRun, write: ClerkOperation, read: ClerkOperation, every: Iterable[ClerkOperation]
) -> Fate:
    """Return how a read has come to lack a write, or to have it twice; nothing unless the recorded values agree."""
    answer, values = read.last_answer, _values_of_key(run, write, every)
    if answer is None or not write.deliveries:
        return Fate()
    known = [
        each
        for each in values
        if each.change.turn.server == answer.target and each.line <= run.history.line(answer)
    ]
    if not known or known[-1].copies != write.count_in(read.value_read):
        return Fate()
    if known[-1].copies:
        return _doubled(run, values)
    return _lost(run, write, _first_to_lack(values, known[-1], run.history.line(write.deliveries[0])))


def _doubled(run: ServiceRun, values: list[_Value]) -> Fate:
    again = next(each for each in values if each.copies and each.copies > 1)
    fact = run.fact_of_change(again.path, again.change, "got that write again")
    return Fate([fact], run.command_of(again.change))


def _lost(run: ServiceRun, write: ClerkOperation, lacking: _Value) -> Fate:
    """Look back from a value: its field has had the write and lost it, has left it out, or was set without it."""
    base = lacking
    while base.is_appended and base.previous:
        base = base.previous
    had, facts = base.previous, []
    if skipped := _job_that_skipped(run, write, base, lacking):
        assert skipped.took is not None
        text = f"did not change at index {skipped.took.index}"
        facts = [FieldFact(server=skipped.turn.server, name=base.path, text=text)]
    # A restart rightly goes back to the last snapshot, and the command then comes again.
    is_replayed = skipped and had and had.change.turn.incarnation != base.change.turn.incarnation
    if had and had.copies and not is_replayed:
        while had.previous and had.previous.copies:
            had = had.previous
        lost = run.fact_of_change(base.path, base.change, "lost that write")
        return Fate([lost, *facts, run.fact_of_change(had.path, had.change, "had received it")])
    if not skipped and base.line >= run.history.line(write.deliveries[0]):
        facts = [run.fact_of_change(base.path, base.change, "was set without that write")]
    return Fate(facts, skipped)


def _job_that_skipped(run: ServiceRun, write: ClerkOperation, base: _Value, lacking: _Value) -> Job | None:
    """Return the job that got the write's command after a field was set to ``base``, and did not change the field."""
    turn, group_of = lacking.change.turn, run.history.group_of
    since = 0 if base.is_appended else base.line  # an Append has made the key, and the write came before it
    indexes = {each.index for each in write.deliveries if group_of(each.server) == group_of(turn.server)}
    jobs = [
        job
        for job in run.jobs_for(turn.server, indexes)
        if job.turn.incarnation == turn.incarnation and job.turn.line >= since
    ]
    return jobs[0] if jobs and not any(base.path in job.changed for job in jobs) else None


def _first_to_lack(values: list[_Value], answered: _Value, committed_line: int) -> _Value:
    """Return the first value that was built without the write, among those that an answer stems from.

    The server that has answered may only have been given that value in a snapshot. If the answer is merely an old
    value, which was right before the write was committed, the fault is that server's own.
    """
    originals = {(each.change.text, each.copies): each for each in reversed(values)}
    found, value = answered, originals[answered.change.text, answered.copies]
    while value.line >= committed_line and value.is_appended:
        found = value
        if value.previous is None:
            break
        value = originals[value.previous.change.text, value.previous.copies]
    return found


def _values_of_key(run: ServiceRun, write: ClerkOperation, every: Iterable[ClerkOperation]) -> list[_Value]:
    """Return the values that the write's key has had on all servers, in their order."""
    key, group_of = write.called.key, run.history.group_of
    writes = {
        (group_of(applied.server), applied.index): each
        for each in every
        if each.called.key == key and each.called.value
        for applied in each.deliveries
    }
    changes = [
        (path, change)
        for (path, _), history in run.writes.items()
        if f'["{key}"]' in path and any(_is_string(each) for each in history)
        for change in history
    ]
    values: list[_Value] = []
    latest: dict[tuple[str, int], _Value] = {}
    counts: dict[str, int | None] = {'""': 0}  # by the recorded text
    for path, change in sorted(changes, key=lambda each: each[1].position):
        server, job = change.turn.server, run.command_of(change)
        index = job.took.index if job and job.took and not job.took.is_snapshot else 0
        maker, previous = writes.get((group_of(server), index)), latest.get((path, server))
        is_appended = False
        if maker and _may_be_result_of(change, maker):
            is_appended = maker.called.kind == "append"
            if previous and previous.change.turn.incarnation != change.turn.incarnation:
                previous = None  # the key has been absent since the restart
            before = previous.copies if previous and is_appended else 0
            copies = None if before is None else before + (maker is write)
            # Two values can have the same end and length. A copy of either is then not known.
            counts[change.text] = copies if counts.get(change.text, copies) == copies else None
        else:
            copies = counts.get(change.text) if _is_string(change) else 0
        latest[path, server] = _Value(path, change, copies, previous, is_appended)
        values.append(latest[path, server])
    return values


def _is_string(change: FieldWrite) -> bool:
    return change.text.startswith('"')


def _may_be_result_of(change: FieldWrite, write: ClerkOperation) -> bool:
    """Whether a value shows the end of a write. A thread may take several commands before it executes the first."""
    tail = write.called.value.rstrip("…")[-COMPARED_TAIL:]
    is_escaped = not (tail.isascii() and tail.isprintable())
    return _is_string(change) and (is_escaped or tail in change.text)
