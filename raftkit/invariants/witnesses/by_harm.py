"""Harm to the very entry or term that a step is about."""

from raftkit.invariants.recording.history import History
from raftkit.invariants.violation import Violation
from raftkit.invariants.witnesses.by_messages import first_claims
from raftkit.model import Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace.history import RunHistory

_ALSO_HARMFUL = ("UnexpectedLeader", "WrongIndex", "WrongCommand", "CommandLost", "CommittedTooEarly")
"""A step of the test finds these, and has seen a wrong value. It has not just waited in vain."""
_OF_A_TERM = (paper.TERMS, paper.ONE_VOTE, paper.UP_TO_DATE, paper.PERSISTENCE)
"""A step that breaks one of these rules spoils the election of its term."""


def second_leader(trace: RunHistory, server: int, term: int) -> str:
    """Say that another server has claimed to lead a term, too; empty if none has."""
    others = sorted(first_claims(trace, term).keys() - {server})
    return f"S{others[0]} was also the leader of term {term}" if others else ""


def harm_done(failure: Failure, violation: Violation, history: History) -> str:
    """Say that a check has failed at the very entry or term that a step has spoiled; empty if none has.

    The sentence does not say that the test failed: in a finding, the test passed, and the check is one of raftkit's.
    """
    if not _has_seen_wrong_value(failure):
        return ""
    if violation.entries and failure.index is not None and history.layout.counts_commands:
        is_that_entry = failure.index in violation.entries
        return f"a check found an error at the same entry, index {failure.index}" if is_that_entry else ""
    is_about_a_term = violation.led_term is not None or violation.kind.rule in _OF_A_TERM
    if is_about_a_term and failure.term == (violation.led_term or violation.step.place.state.term):
        return f"a check found an error in the same term, {failure.term}" if failure.term else ""
    return ""


def may_have_harmed(failure: Failure, violation: Violation, history: History) -> bool:
    """Whether a test has seen a wrong value at the server or in the term of a step. That is enough for a hint."""
    if not _has_seen_wrong_value(failure):
        return False
    if violation.entries and failure.index is not None and history.layout.counts_commands:
        return failure.index in violation.entries
    if failure.term is not None and failure.term == (violation.led_term or violation.step.place.state.term):
        return True
    if not failure.servers:  # a course's tester does not always name the server
        return _is_about_applying(failure)
    senders = _senders_of_snapshots(history.trace, failure) if rule_of(failure.kind) is paper.SNAPSHOT else []
    return violation.at.server in (*failure.servers, *senders)


def _has_seen_wrong_value(failure: Failure) -> bool:
    return (
        _is_about_applying(failure) or has_trait(failure.kind, Trait.SAFETY) or failure.kind in _ALSO_HARMFUL
    )


def _is_about_applying(failure: Failure) -> bool:
    return rule_of(failure.kind) in (paper.ORDER, paper.SNAPSHOT)


def _senders_of_snapshots(trace: RunHistory, failure: Failure) -> list[int]:
    """Return the leader whose snapshot the failed server has got last, if it has got any."""
    calls = (handling.call for handling in trace.handled_by(failure.servers[0]))
    return [call.source for call in calls if call.is_snapshot][-1:]
