"""Explains "apply out of order" by what a killed Raft has applied.

Many testers keep one log for a server and its successor. So the successor's log has a gap if the killed Raft sends
index 40 while the successor is at index 0, although each of the two applies in order.
"""

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace

from raftkit.course.complaints import OWN_CHECK, kind_meant, server_meant
from raftkit.invariants.recording.program import Program
from raftkit.invariants.recording.records import Emitted, Recording
from raftkit.model import Code, CodeBasis, ExplanationStep, Failure, seconds
from raftkit.trace import Applied, AppliedAfterKill, Event, Restored, ServerCrashed, SnapshotApplied

APPLIED_AFTER_KILL = "applied_after_kill"
LINES_BEFORE = 4


def find_killed_apply(complaint: Failure, events: Sequence[Event]) -> AppliedAfterKill | None:
    """Return the apply of a killed Raft that has broken the order at the server and the index of a complaint."""
    if kind_meant(complaint) != "AppliedOutOfOrder":
        return None
    server = server_meant(complaint)
    numbers = {*map(int, re.findall(r"\d{1,18}", complaint.summary.lower().partition("out of order")[2]))}
    named = [
        (refused, apply)
        for refused, apply in _out_of_order(events)
        if server in (None, refused.server) and refused.index in numbers
    ]
    # A tester ends the process at once, or keeps its first complaint for its next check.
    at_end = [pair for pair in named if pair[0].at_ns == events[-1].at_ns]
    return next((apply for _, apply in at_end or named), None)


def _out_of_order(events: Sequence[Event]) -> Iterator[tuple[Applied | AppliedAfterKill, AppliedAfterKill]]:
    """Yield each apply that does not continue such a shared log, with the last one that a killed Raft made to it."""
    last_index: dict[int, int] = {}
    of_killed: dict[int, AppliedAfterKill] = {}
    for event in events:
        if type(event) is ServerCrashed:
            last_index.pop(event.server, None)
            of_killed.pop(event.server, None)
        elif isinstance(event, SnapshotApplied | Restored):
            last_index[event.server] = event.index
        elif type(event) is Applied or (type(event) is AppliedAfterKill and event.is_replaced):
            if type(event) is AppliedAfterKill:
                of_killed[event.server] = event
            if event.server in of_killed and event.index != last_index.get(event.server, 0) + 1:
                yield event, of_killed[event.server]
            last_index[event.server] = event.index


def with_killed_apply(
    complaint: Failure, apply: AppliedAfterKill, events: Sequence[Event], recording: Recording | None
) -> Failure:
    """Return a complaint with that apply as its cause."""
    life, name = (apply.server, apply.incarnation), f"S{apply.server}"
    kill = next(
        each for each in events if type(each) is ServerCrashed and (each.server, each.incarnation) == life
    )
    kill_line, line = events.index(kill) + 1, events.index(apply) + 1
    what = f"a snapshot up to index {apply.index}" if apply.is_snapshot else f"index {apply.index}"
    explanation = replace(
        OWN_CHECK,
        rule="This tester records a server's applied commands in one log across restarts, so a killed "
        "Raft must stop applying.",
        broken_by=f"a killed Raft of {name} applied {what} at t={seconds(apply.at_ns)}, after {name} had restarted",
        moments=(
            ExplanationStep(text=f"the tester kills {name}", at_ns=kill.at_ns, line=kill_line),
            ExplanationStep(
                text=f"{name} has restarted, and its killed Raft applies {what}", at_ns=apply.at_ns, line=line
            ),
        ),
        evidence=(line,),
        cause_line=line,
        key_lines=(kill_line, line),
        cause=APPLIED_AFTER_KILL,
        servers=(apply.server,),
        is_final=True,
    )
    code = (
        _applying_line(recording, events, SnapshotApplied if apply.is_snapshot else Applied)
        if recording
        else None
    )
    return replace(
        complaint,
        explanation=explanation,
        advice="check rf.killed() just before each send on applyCh, also after a sleep or a wait",
        code=code,
        watch_note=""
        if code
        else "no source is shown, because the statements of a killed Raft are not recorded",
        servers=(apply.server,),
        index=apply.index,
    )


def _applying_line(recording: Recording, events: Sequence[Event], kind: type[Event]) -> Code | None:
    """A killed Raft is not recorded. So its line is known only if all the others have applied at one line."""
    sites = {
        each.stack[0]
        for each in recording.records
        if type(each) is Emitted and each.stack and each.line and type(events[each.line - 1]) is kind
    }
    if len(sites) != 1:
        return None
    site, program = recording.sites[sites.pop()], Program(recording)
    first = max(site.line - LINES_BEFORE, program.outline.declaration_around(site.file, site.line).line, 1)
    lines = tuple(program.line(site.file, number, site.function) for number in range(first, site.line + 1))
    return Code(file=site.file, line=site.line, function=site.function, lines=lines, basis=CodeBasis.PATH)
