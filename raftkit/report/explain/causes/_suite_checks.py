"""Checks of a suite's own: what the steps before them have measured tells what they are about."""

from collections.abc import Sequence

from raftkit.evidence import Evidence
from raftkit.report.explain._cause import UNKNOWN, Cause
from raftkit.report.explain.causes._append_calls import append_calls
from raftkit.report.explain.causes._needless_candidate import cause_of_needless_candidate
from raftkit.report.explain.causes._obeyed_leader import obeyed_old_leader
from raftkit.report.explain.causes._waiting_for_old_leader import cause_of_waiting
from raftkit.trace import Applied, Event


def cause_of_failed_check(evidence: Evidence, events: Sequence[Event]) -> Cause:
    """Return why terms differ that should be the same, or why no server accepts a command."""
    terms = evidence.compared_terms
    if len(terms) > 1 and min(terms) < max(terms):
        return cause_of_needless_candidate(events, min(terms))
    if evidence.no_acceptor:
        return obeyed_old_leader(events, append_calls(events)) or cause_of_waiting(events)
    return UNKNOWN


def never_committed(missing: str, events: Sequence[Event]) -> Cause:
    """Return that no server has ever applied the commands that a suite misses: Raft may lose such commands."""
    if any(type(event) is Applied and _shown(event.command) in missing for event in events):
        return UNKNOWN
    return Cause(
        f"no server ever applied {missing}",
        "expect only commands that were committed: Raft may lose the others",
    )


def _shown(command: object) -> str:
    """A command as the failure lists it; of a long one its beginning."""
    return f'"{command[:37]}' if type(command) is str and command.isprintable() else repr(command)
