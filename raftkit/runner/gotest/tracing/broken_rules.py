"""Whether a broken rule of Raft has touched what a test has failed at.

Many working Rafts break a rule now and then without any effect. So a rule counts only by its index or its term.
"""

from collections.abc import Iterable, Sequence

from raftkit.course.complaints import UNKNOWN
from raftkit.explain.server_names import short_headline
from raftkit.explain.service import ClerkOperation
from raftkit.model import paper_rules, seconds
from raftkit.model.failure_kinds import rule_of
from raftkit.runner.gotest.tracing.layout import title_of
from raftkit.runner.gotest.tracing.tapped_run import WrittenTrace
from raftkit.trace import Event
from raftkit.trace.history import RunHistory


def bears_on_complaint(written: WrittenTrace, kind: str, events: Sequence[Event]) -> bool:
    """Whether an oracle has objected to the entry or the term at which the tester has stopped.

    ``kind`` is what its complaint means. An entry that all servers have applied since, each the same, is settled.
    """
    if (objection := written.objection) is None:
        return False
    broken, history = objection.failure, RunHistory(events)
    if rule_of(broken.kind) is rule_of(kind):
        return True
    is_unsaved = rule_of(broken.kind) in (paper_rules.PERSISTENCE, paper_rules.SAVED_TERM)
    if is_unsaved and not any(history.restart(server) for server in broken.servers):
        return False
    if broken.index is not None:
        settled = min((index for index, _ in history.reached.values()), default=0)
        return kind != "NoLeader" and (broken.index > settled or broken.index in written.wrong_indexes)
    if kind != UNKNOWN:
        return False  # a wrong election alone neither holds up an entry nor changes one
    return broken.term is None or any(history.last_term(server) == broken.term for server in broken.servers)


def touched_index(written: WrittenTrace, operations: Sequence[ClerkOperation]) -> int | None:
    """Return an index of these calls that a service got wrongly, or never got after a rule was broken there."""
    group = title_of(written.group) if written.group else ""
    broken_at = written.objection.failure.index if written.objection else None
    for operation in operations:
        history = operation.history
        for start in operation.starts:
            is_lost = start.index == broken_at and not history.applied_for(start)
            if history.group_of(start.server) in ("", group) and (
                is_lost or start.index in written.wrong_indexes
            ):
                return start.index
    return None


def missed_writes(
    written: WrittenTrace, read: ClerkOperation, operations: Iterable[ClerkOperation]
) -> list[ClerkOperation]:
    """Return the Appends that a Get lacks, and whose indexes a service got wrongly."""
    return [
        each
        for each in operations
        if (read.called.kind, each.called.kind, each.called.key) == ("get", "append", read.called.key)
        and each.called.value not in read.value_read
        and any(_is_wrong_before(written, start.index, read) for start in each.starts)
    ]


def _is_wrong_before(written: WrittenTrace, index: int, read: ClerkOperation) -> bool:
    """Whether the server that has answered a Get had got an index wrongly by then."""
    objection, answer = written.wrong_indexes.get(index), read.last_answer
    if (
        objection is None or answer is None or read.history.group_of(0)
    ):  # each group numbers its servers from 0
        return False
    return answer.target in objection.failure.servers and objection.at_ns <= answer.at_ns


def unrelated_rule(written: WrittenTrace, history: RunHistory) -> tuple[str, ...]:
    """Return a sentence about a broken rule, for the row ``also``; nothing if there is none."""
    if (objection := written.wrong_apply or written.objection) is None:
        return ()
    when = f"at t={seconds(objection.at_ns)}"
    if written.group and history.group_of(0):  # the summary numbers the servers of that group from 0
        return (f"{title_of(written.group)} broke a rule of Raft {when}: {objection.failure.kind}",)
    return (f"a rule of Raft was broken {when}: {short_headline(objection.failure.summary)}",)
