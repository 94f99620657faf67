"""The rules of Figures 2 and 13, checked against the servers' true state."""

from raftkit.field_rules.rules import (
    answers,
    applying,
    commits,
    elections,
    logs,
    matches,
    requests,
    saved_snapshots,
    saving,
    snapshots,
    terms,
    tester,
    votes,
)

FIELD_RULES = (
    saving.lost_at_restart,
    saved_snapshots.lost_snapshots,
    saved_snapshots.saved_before_cut,
    snapshots.wrong_compactions,
    tester.indexes_in_snapshots,
    saving.promised_unsaved,
    saving.unread_by_saves,
    logs.wrong_entries,
    snapshots.due_compactions,
    requests.wrong_request,
    requests.after_unread_cut,
    terms.new_terms,
    elections.unelected_leaders,
    votes.wrong_votes,
    votes.forgotten_votes,
    tester.wrong_answer,
    answers.wrong_successes,
    terms.terms_in_requests,
    matches.wrong_match,
    commits.wrong_commits,
    applying.lowered_last_applied,
    applying.wrong_applies,
)
"""If two rules object to one step, the earlier one describes it."""
