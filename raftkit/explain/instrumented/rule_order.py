"""All rules that the explainer asks."""

from raftkit.explain.instrumented.delays import (
    applying,
    commits,
    pace,
    refused_votes,
    repairs,
    roles,
    sending,
    snapshots,
    threads,
    timers,
)
from raftkit.invariants.rules import INVARIANTS

RULES = (
    threads.held_locks,
    threads.swallowed_errors,
    refused_votes.refused_votes,
    *INVARIANTS,
    roles.win_ignored,
    timers.silent_senders,
    timers.early_election,
    snapshots.snapshot_ignored,
    pace.too_slow,
    repairs.next_not_raised,
    sending.not_sent,
    repairs.endless_refusals,
    commits.due_on_leaders,
    commits.commit_ignored,
    applying.not_applied,
    roles.terms_in_replies,
    timers.no_election,
)
"""Among steps that only delay, those of an earlier rule are blamed first: they can cause those of a later rule."""
