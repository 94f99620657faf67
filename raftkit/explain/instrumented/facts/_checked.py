"""The variables of Figure 2 that a failed check is about."""

from collections.abc import Iterator

from raftkit.explain.instrumented.facts._last_change import FieldAt
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Life
from raftkit.invariants.recording.variables import LEADER, Field
from raftkit.model import Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import rule_of
from raftkit.trace import Applied, Connected, Disconnected, ServerCrashed, SnapshotApplied

_RULES_BY_VARIABLES = {
    (Field.ROLE, Field.TERM, Field.VOTE): (paper.ELECTION, paper.ONE_LEADER, paper.MAJORITY_OF_VOTES),
    (Field.TERM, Field.ROLE): (
        paper.TERMS,
        paper.GROWING_TERM,
        paper.SAVED_TERM,
        paper.CONTRACT,
        paper.STEP_DOWN,
    ),
    (Field.VOTE, Field.TERM): (paper.ONE_VOTE,),
    (Field.LOG, Field.VOTE): (paper.UP_TO_DATE,),
    (Field.LOG, Field.BASE): (paper.LOG_MATCHING, paper.KEPT_ENTRIES, paper.CONFLICT, paper.FREED_ENTRIES),
    (Field.NEXT, Field.LOG): (paper.GO_BACK, paper.CATCH_UP),
    (Field.LOG, Field.COMMIT): (paper.REPLICATION, paper.STATE_MACHINE_SAFETY, paper.FOLLOWER_COMMIT),
    (Field.MATCH, Field.COMMIT, Field.LOG): (paper.COMMIT, paper.COMMIT_OWN_TERM),
    (Field.APPLIED, Field.COMMIT, Field.BASE): (paper.ORDER, paper.READ_INDEX),
    (Field.BASE, Field.APPLIED, Field.COMMIT): (paper.SNAPSHOT, paper.AFTER_A_SNAPSHOT),
    (Field.TERM, Field.VOTE, Field.LOG): (paper.PERSISTENCE,),
}
_VARIABLES = {rule.text: variables for variables, rules in _RULES_BY_VARIABLES.items() for rule in rules}
_LAGGING = {
    "next_not_raised": Field.NEXT,
    "refusals_repeat": Field.NEXT,
    "match_not_raised": Field.MATCH,
    "commit_ignored": Field.COMMIT,
    "not_applied": Field.APPLIED,
    "snapshot_not_counted": Field.APPLIED,
    "vote_not_noted": Field.VOTE,
    "vote_not_cleared": Field.VOTE,
    "acted_as_leader": Field.ROLE,
}
"""By cause: the variable that a missing statement should have written or tested. No shown line need read it."""


def lagging_paths(history: History, failure: Failure) -> list[str]:
    """Return the field that a cause misses a write or a test of, if there is one."""
    cause = failure.explanation.cause if failure.explanation else ""
    return [history.layout.likely_path(_LAGGING[cause])] if cause in _LAGGING else []


def checked_paths(history: History, failure: Failure) -> list[str]:
    """Return the fields that the rule of the cause is about, and then those of the check's rule."""
    rules = (failure.explanation.rule if failure.explanation else "", rule_of(failure.kind).text)
    variables = [variable for rule in rules for variable in _VARIABLES.get(rule, ())]
    if not variables and failure.code is None and rule_of(failure.kind) is paper.SUITE_CHECK:
        # A test's own check, such as "got index 2 but expected 1", is mostly about the log.
        variables = [Field.LOG, Field.COMMIT, Field.TERM]
    paths = map(history.layout.likely_path, variables)
    return [*dict.fromkeys(filter(None, paths))]


def connected_lives(history: History) -> list[Life]:
    """Return the incarnations that run at the end, other than those that the test has disconnected."""
    changes = (each for each in history.events if isinstance(each, Connected | Disconnected | ServerCrashed))
    is_connected = {change.server: type(change) is Connected for change in changes}
    lives = {life.server: life for life in history.lives}
    return [life for server, life in sorted(lives.items()) if is_connected.get(server, True)]


def stalled_fields(history: History) -> Iterator[FieldAt]:
    """Yield the fields at which commands stop on their way from the leader's log to the slowest follower's service."""
    lives = connected_lives(history)
    leaders = [life for life in lives if life.state_at(END).role == LEADER]
    leader = max(leaders, key=lambda life: life.state_at(END).term or 0, default=None)
    follower = min((life for life in lives if life is not leader), key=_progress, default=None)
    if leader is None or follower is None:
        return
    for life, variable in _first_stalled_stage(leader, follower):
        slot = follower.server + life.first_id if variable in (Field.NEXT, Field.MATCH) else None
        yield FieldAt(life, history.layout.likely_path(variable), slot=slot)


def _progress(life: Life) -> tuple[int, int]:
    """Return the last index that a server has applied, and that of its log."""
    applied = (mark.event.index for mark in life.emitted if isinstance(mark.event, Applied | SnapshotApplied))
    return max(applied, default=0), log.last if (log := life.state_at(END).log) else 0


def _first_stalled_stage(leader: Life, follower: Life) -> list[tuple[Life, Field]]:
    ahead, behind = leader.state_at(END), follower.state_at(END)
    if ahead.log is None or behind.log is None or any(ahead.log.lacking_in(behind.log)):
        return [(follower, Field.LOG), (leader, Field.NEXT), (leader, Field.LOG)]
    if (ahead.commit or 0) < ahead.log.last:
        return [(leader, Field.COMMIT), (leader, Field.MATCH), (leader, Field.LOG)]
    if (behind.commit or 0) < ahead.log.last:
        return [(follower, Field.COMMIT), (leader, Field.COMMIT), (follower, Field.LOG)]
    slowest = min(follower, leader, key=_progress)
    return [(slowest, Field.APPLIED), (slowest, Field.COMMIT), (slowest, Field.LOG)]
