"""Turns the history of an instrumented run into the states that reports show."""

from msgspec import structs

from raftkit.explain.instrumented.states import ServerState, cut_off
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.variables import LEADER, OTHER_ROLE, State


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
