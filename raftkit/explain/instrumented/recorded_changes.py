"""Collects from a recording the changes of every field, in the implementation's values, and the states for reports."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from functools import cache

from msgspec import structs

from raftkit.explain.instrumented.field_changes import (
    MOST_CHANGES,
    MOST_FIELD_NAMES,
    ChangingStatement,
    FieldChange,
    FieldChanges,
    FieldHistory,
    ServerState,
    cut_off,
)
from raftkit.invariants.recording.field_values import (
    LONGEST_TEXT,
    FieldWrite,
    field_text,
    field_writes,
    line_of_write,
)
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.log import LEADER, OTHER_ROLE, State
from raftkit.invariants.recording.records import Recording, Site, Turn
from raftkit.invariants.recording.replay import living
from raftkit.support.text import shorten
from raftkit.trace import Event, ServerCrashed


@dataclass
class _Collector:
    """Turns writes into changes, and numbers the lines of source that these name."""

    sites: Sequence[Site]
    first_incarnations: dict[int, int] = field(default_factory=dict)
    statements: dict[ChangingStatement, int] = field(default_factory=dict)

    def changes(self, name: str, writes: list[FieldWrite], first: int) -> list[FieldChange]:
        """Return the changes from the write at position ``first`` on."""
        changes = []
        numbers_of = cache(lambda stack: tuple(self._number(self.sites[site], name) for site in stack[:2]))
        text = writes[first - 1].text if first else None
        for position, write in enumerate(writes[first:], first):
            turn = write.turn
            old = text if writes[position - 1].turn.incarnation == turn.incarnation else None
            text = write.text
            # A deadline also says how far ahead it lay: `t=1.350s (now + 350ms)`.
            new = f"{text} ({field_text(write.value)})" if write.ahead_ns else text
            is_after_restart = old is None and turn.incarnation != self.first_incarnations[turn.server]
            changes.append(
                FieldChange(turn.at_ns, turn.line, old, new, numbers_of(write.stack), is_after_restart)
            )
        return changes

    def _number(self, site: Site, name: str) -> int:
        line = line_of_write(site, name)
        place = ChangingStatement(
            shorten(site.file, LONGEST_TEXT), line, shorten(site.function, LONGEST_TEXT)
        )
        return self.statements.setdefault(place, len(self.statements))


def changes_of(recording: Recording | None, events: Sequence[Event]) -> FieldChanges:
    """Return the changes that are stored with a failure."""
    if recording is None:
        return FieldChanges()
    writes = field_writes(living(recording, events))
    return changes_in(
        recording, events, writes, list(dict.fromkeys(name for name, _ in writes))[:MOST_FIELD_NAMES]
    )


def changes_in(
    recording: Recording,
    events: Sequence[Event],
    writes: dict[tuple[str, int], list[FieldWrite]],
    wanted: list[str],
) -> FieldChanges:
    """Return the changes of the wanted fields, as many as there is room for."""
    collector = _Collector(recording.sites)
    for (_, server), own in writes.items():
        collector.first_incarnations.setdefault(server, own[0].turn.incarnation)

    names = {name for name, _ in writes}
    kept_names = names.intersection(wanted)
    kept = {key: own for key, own in sorted(writes.items()) if key[0] in kept_names}
    share = fair_share(map(len, kept.values()))
    crashes = {(each.server, each.incarnation): each.at_ns for each in events if type(each) is ServerCrashed}
    histories = []
    for (name, server), own in kept.items():
        dropped = max(len(own) - share, 0)
        crashed_ns = crashes.get((server, own[-1].turn.incarnation))
        histories.append(
            FieldHistory(name, server, collector.changes(name, own, dropped), dropped, crashed_ns)
        )
    last_ns = next((each.at_ns for each in reversed(recording.records) if type(each) is Turn), 0)
    cut_ns = None if recording.is_complete else last_ns
    return FieldChanges(histories, list(collector.statements), cut_ns, len(names) - len(kept_names))


def fair_share(counts: Iterable[int]) -> int:
    """Return how many changes a history may keep, so that a busy counter does not push out a rare change."""
    ordered, room = sorted(counts), MOST_CHANGES
    for position, count in enumerate(ordered):
        share = room // (len(ordered) - position)
        if count > share:
            return max(share, 1)
        room -= count
    return MOST_CHANGES


def states_of(history: History) -> list[ServerState]:
    """Return the last state of each server before each line of the trace."""
    states: dict[tuple[int, int], ServerState] = {}
    for life in history.lives if history.layout.paths else ():
        if born := life.born:
            for place, state in [
                (born, life.first),
                *((each.writes[-1], each.after) for each in life.changes),
            ]:
                line = max(place.line, born.line)
                states[line, life.server] = _shown(ServerState(life.server, line, place.at_ns), state)
    ordered = [states[key] for key in sorted(states)]
    return ordered if history.recording.is_complete else cut_off(ordered)


def _shown(moment: ServerState, state: State) -> ServerState:
    """Fill a server's variables into a record for the log view. Next and match indexes are kept only for a leader."""
    leads = state.role == LEADER
    shown = structs.replace(
        moment,
        term=state.term,
        vote=state.vote,
        role=None if state.role == OTHER_ROLE else state.role,
        commit_index=state.commit,
        last_applied=state.applied,
        next_index=state.next if leads else None,
        match_index=state.match if leads else None,
    )
    if (log := state.log) is None:
        return shown
    starts = [log.base, *(last for last, _ in log.runs)]
    counts = tuple((term, last - start) for start, (last, term) in zip(starts, log.runs, strict=False))
    return structs.replace(shown, snapshot_index=log.base, snapshot_term=log.term_at(log.base), log=counts)
