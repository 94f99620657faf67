"""The servers' logs side by side, as in Figure 7 of the paper, and their fields, from an instrumented run.

The timeline draws the same for any moment (``timeline/page/log_columns.js`` folds in the same way).
"""

from bisect import bisect_left
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate, pairwise
from pathlib import Path

from raftkit.explain.instrumented.field_changes import ServerState, read_states
from raftkit.model import CodeBasis, Failure, seconds
from raftkit.report.failure.failure_layout import LABEL_WIDTH, PROSE_WIDTH
from raftkit.support.text import sanitize_line, shorten
from raftkit.trace import Event, ServerCrashed, ServerCreated, TraceError, read_trace

CRASHED = "crashed"
"""The role of a server from its crash up to its restart."""
_STARTED = "started"
IN_SNAPSHOT = "s"
MOST_BLOCKS = 3
"""Logs that differ in more places than a line has room for continue in further blocks."""
WIDEST_CONTEXT = 20
"""The most entries that are shown one by one on each side of a difference."""
_MARGIN = " " * 4

Span = tuple[int, int]
"""The first and the last index of a column."""


def with_crashes(states: Iterable[ServerState], events: Iterable[Event]) -> list[ServerState]:
    """Return the states in order, with one more for each crash: a crashed server has no fields."""
    marks = [
        ServerState(
            event.server, line, event.at_ns, role=CRASHED if type(event) is ServerCrashed else _STARTED
        )
        for line, event in enumerate(events, 1)
        if isinstance(event, ServerCrashed | ServerCreated)
    ]
    merged: list[ServerState] = []
    roles: dict[int, str | None] = {}
    for state in sorted([*marks, *states], key=lambda state: (state.line, state.at_ns)):
        if state.role != _STARTED:
            merged.append(state)
        elif roles.get(state.server) == CRASHED:  # it runs again, also if no state says so
            merged.append(ServerState(state.server, state.line, state.at_ns))
        roles[state.server] = state.role
    return merged


def server_logs(trace: Path, failure: Failure, width: int | None) -> list[str]:
    """Return the servers' fields and logs after the violation, else at the end; nothing if none were recorded."""
    if not (states := read_states(trace)):
        return []
    try:
        events = list(read_trace(trace))
    except TraceError:
        return []
    wrong = failure.explanation.cause_line if failure.explanation else 0
    # A crash ends the run. The last event before it may be much earlier than the writes that led to it.
    is_crash = failure.code is not None and failure.code.basis is CodeBasis.CRASH
    is_known = 0 < wrong <= len(events) and not is_crash
    step_ns = failure.explanation.cause_ns if failure.explanation and is_known else None
    if step_ns is not None and any(event.at_ns < step_ns for event in events[wrong : wrong + 1]):
        wrong = sum(
            event.at_ns <= step_ns for event in events
        )  # some results give a line that is far too early
    earlier = [state for state in with_crashes(states, events) if not is_known or state.line <= wrong]
    earlier = [state for state in earlier if step_ns is None or state.at_ns <= step_ns]
    servers = sorted({state.server: state for state in earlier}.values(), key=lambda state: state.server)
    if not (fields := _fields(servers)):
        return []
    at_ns = max(earlier[-1].at_ns, events[wrong - 1 if is_known else -1].at_ns if events else 0)
    step = (
        "at the time of the hint"
        if failure.explanation and failure.explanation.is_hint
        else "after the first violation"
    )
    when = f"{step if is_known else 'at the end'}, t={seconds(step_ns or at_ns)}"
    room = min(width or PROSE_WIDTH, PROSE_WIDTH) - len(_MARGIN)
    lines = [f"  {'servers':<{LABEL_WIDTH}} {when}", *(_MARGIN + line for line in fields)]
    if logs := _logs(servers, room):
        legend = f"; {IN_SNAPSHOT}: in the snapshot" if any(s.snapshot_index for s in servers) else ""
        lines += [
            f"  {'logs':<{LABEL_WIDTH}} the term of each entry{legend}",
            *(_MARGIN + row for row in logs),
        ]
    return [line.rstrip() for line in lines]


def _fields(servers: Sequence[ServerState]) -> list[str]:
    """A table with the fields that were found, and below it each leader's indexes."""
    columns: dict[str, list[object]] = {
        "role": [s.role and shorten(sanitize_line(s.role), len("candidate")) for s in servers],
        "term": [s.term for s in servers],
        "vote": [None if s.vote is None else "none" if s.vote < 0 else f"S{s.vote}" for s in servers],
        "commit": [s.commit_index for s in servers],
        "applied": [s.last_applied for s in servers],
    }
    found = {name: values for name, values in columns.items() if any(v is not None for v in values)}
    if not found:
        return []
    table = [["", *(f"S{s.server}" for s in servers)]]
    table += [[name, *("" if v is None else str(v) for v in values)] for name, values in found.items()]
    lines = _side_by_side([[text.ljust(max(map(len, column))) for text in column] for column in table])
    for state in servers:
        for name, indexes in (("next_index ", state.next_index), ("match_index", state.match_index)):
            if peers := [
                f"S{peer}={at}" for peer, at in sorted((indexes or {}).items()) if peer != state.server
            ]:
                lines.append(f"S{state.server}'s {name}  {' '.join(peers)}")
    return lines


def _side_by_side(columns: Iterable[Sequence[str]]) -> list[str]:
    return ["  ".join(row) for row in zip(*columns, strict=True)]


class _Log:
    """A log whose entries can be looked up by index, however many it has."""

    def __init__(self, state: ServerState) -> None:
        runs = [(term, count) for term, count in state.log or () if count > 0]
        self.name = f"S{state.server}"
        self.terms = [IN_SNAPSHOT, *(str(term) for term, _ in runs), ""]
        self.ends = list(accumulate((count for _, count in runs), initial=state.snapshot_index or 0))

    def term(self, index: int) -> str:
        return self.terms[bisect_left(self.ends, index)]

    def cell(self, span: Span) -> str:
        first, last = map(self.term, span)
        return first if first == last else f"{first}-{last}"


def _logs(servers: Sequence[ServerState], room: int) -> list[str]:
    """The logs, with as many entries one by one as a line has room for."""
    logs = [_Log(state) for state in servers if state.log is not None]
    if (last := max((log.ends[-1] for log in logs), default=0)) <= 0:
        return []
    borders, in_snapshots = _borders(logs, last), min(log.ends[0] for log in logs)
    names = [name.ljust(len("index")) for name in ("index", *(log.name for log in logs))]
    for context in range(WIDEST_CONTEXT, -1, -1):
        columns = [_column(logs, span) for span in _spans(borders, context, in_snapshots)]
        if len(blocks := _blocks(names, columns, room)) == 1:
            break
    lines = [line for block in blocks[-MOST_BLOCKS:] for line in ("", *_side_by_side(block))][1:]
    return lines if len(blocks) <= MOST_BLOCKS else ["(`raftkit timeline` shows the earlier entries)", *lines]


def _borders(logs: Sequence[_Log], last: int) -> list[int]:
    """The indexes after which a log or a snapshot ends, or other servers agree than before."""

    def agreement(index: int) -> list[int]:
        terms = [log.term(index) for log in logs]
        return [terms.index(term) for term in terms]

    ends = {end for log in logs for end in (log.ends[0], log.ends[-1])}
    changes = {end for log in logs for end in log.ends if agreement(end) != agreement(end + 1)}
    return sorted(index for index in {0, last, *ends, *changes} if index >= 0)


def _spans(borders: Sequence[int], context: int, in_snapshots: int) -> Iterator[Span]:
    """Yield the columns: ``context`` entries on each side of a border, and one column for all entries between."""
    for before, last in pairwise(borders):
        if last <= in_snapshots:  # no server has these entries any more
            yield before + 1, last
            continue
        start, end = before + 1 + (context if before else 0), last - context
        if end - start < (2 if context else 1) or last <= context:
            start, end = last + 1, last
        yield from ((index, index) for index in range(before + 1, start))
        if start <= end:
            yield start, end
        yield from ((index, index) for index in range(end + 1, last + 1))


def _column(logs: Sequence[_Log], span: Span) -> list[str]:
    first, last = span
    texts = [str(first) if first == last else f"{first}..{last}", *(log.cell(span) for log in logs)]
    size = max(map(len, texts))
    return [text.rjust(size) if first == last else text.center(size) for text in texts]


def _blocks(names: list[str], columns: Iterable[list[str]], room: int) -> list[list[list[str]]]:
    """Share the columns out among blocks that fit into a line, and begin each with the names."""
    blocks, used = [[names]], len(names[0])
    for column in columns:
        used += 2 + len(column[0])
        if used > room and len(blocks[-1]) > 1:
            blocks.append([names])
            used = len(names[0]) + 2 + len(column[0])
        blocks[-1].append(column)
    return blocks
