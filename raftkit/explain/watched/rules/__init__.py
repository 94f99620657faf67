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

WHEN_MEMBERS_CHANGE = (threads.held_locks, threads.swallowed_errors)
"""The other rules assume that every server is a voter, or that every entry is a command."""
NOT_BELOW_A_SERVICE = (applying.order, applying.due, tester.answers, tester.indexes_in_snapshots)
"""Below a key/value service, the trace shows when the service took a message or an answer, not when Raft gave it."""
NOT_WITH_FILES = (saving.lost_at_restart, saving.lost_snapshots, saving.promised_unsaved, logs.snapshots)
"""These take every save for whole and durable, and know which saves have a snapshot."""
WITHOUT_TERM = (
    threads.held_locks,
    threads.swallowed_errors,
    saving.lost_at_restart,
    saving.lost_snapshots,
    logs.snapshots,
    tester.indexes_in_snapshots,
)
"""The rules that can judge a server whose term was not found."""
RULES: tuple[Callable[[History], Iterator[Finding]], ...] = (
    *WITHOUT_TERM,
    saving.promised_unsaved,
    logs.entries,
    logs.due_compactions,
    requests.contradictions,
    requests.after_unread_cut,
    elections.new_terms,
    elections.unelected_leaders,
    votes.votes,
    tester.answers,
    answers.to_entries,
    elections.terms_in_requests,
    elections.due_leaders,
    timers.silent_senders,
    timers.early_elections,
    answers.to_snapshots,
    pace.creeping,
    repairs.successes,
    requests.withheld,
    repairs.refusals,
    commits.matches,
    commits.commits,
    commits.due_on_leaders,
    commits.due_on_followers,
    applying.counters,
    applying.order,
    applying.due,
    elections.terms_in_replies,
    timers.due_elections,
)
"""Among steps that only delay, those of an earlier rule are blamed first: they can cause those of a later rule."""
