"""The rules of Figures 2 and 13, checked against the servers' true state."""

from collections.abc import Callable, Iterator

from raftkit.explain.watched.finding import Finding
from raftkit.explain.watched.history import History
from raftkit.explain.watched.rules import (
    answers,
    applying,
    commits,
    elections,
    logs,
    pace,
    repairs,
    requests,
    saving,
    tester,
    threads,
    timers,
    votes,
)

Rule = Callable[[History], Iterator[Finding]]

WHEN_MEMBERS_CHANGE = (threads.held_locks, threads.swallowed_errors)
"""The other rules assume that every server is a voter, or that every entry is a command."""
NOT_BELOW_A_SERVICE = (
    applying.wrong_applies,
    applying.not_applied,
    tester.wrong_answer,
    tester.indexes_in_snapshots,
)
"""Below a key/value service, the trace shows when the service took a message or an answer, not when Raft gave it."""
NOT_WITH_FILES = (
    saving.lost_at_restart,
    saving.lost_snapshots,
    saving.saved_before_cut,
    saving.promised_unsaved,
    logs.wrong_compactions,
)
"""These take every save for whole and durable, and know which saves have a snapshot."""
WITHOUT_TERM = (
    threads.held_locks,
    threads.swallowed_errors,
    saving.lost_at_restart,
    saving.lost_snapshots,
    saving.saved_before_cut,
    logs.wrong_compactions,
    tester.indexes_in_snapshots,
)
"""The rules that can judge a server whose term was not found."""
RULES: tuple[Rule, ...] = (
    *WITHOUT_TERM,
    saving.promised_unsaved,
    logs.wrong_entries,
    logs.due_compactions,
    requests.wrong_request,
    requests.after_unread_cut,
    elections.new_terms,
    elections.unelected_leaders,
    votes.wrong_votes,
    tester.wrong_answer,
    answers.to_entries,
    elections.terms_in_requests,
    elections.win_ignored,
    timers.silent_senders,
    timers.early_election,
    answers.snapshot_ignored,
    pace.too_slow,
    repairs.next_not_raised,
    requests.not_sent,
    repairs.endless_refusals,
    commits.wrong_match,
    commits.wrong_commits,
    commits.due_on_leaders,
    commits.commit_ignored,
    applying.lowered_last_applied,
    applying.wrong_applies,
    applying.not_applied,
    elections.terms_in_replies,
    timers.no_election,
)
"""Among steps that only delay, those of an earlier rule are blamed first: they can cause those of a later rule."""
