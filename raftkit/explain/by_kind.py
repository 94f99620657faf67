"""For each kind of failure: which finders are asked for its cause, and which violations can have led to it."""

from dataclasses import replace
from itertools import islice

from raftkit.explain.cause import Cause, FailureContext, Finder, Grounds
from raftkit.explain.from_trace import (
    applying,
    commits,
    elections,
    logs,
    member_progress,
    members,
    reads,
    repairs,
    requests,
    saving,
    terms,
    threads,
    timers,
    votes,
)
from raftkit.invariants.harm import SAFETY, Harm
from raftkit.model import Failure
from raftkit.model import paper_rules as paper
from raftkit.model.failure_kinds import Trait, has_trait, rule_of
from raftkit.trace import Event

MOST_PROPOSALS = 20
"""Of one finder. The check of a proposal may read the whole trace."""

NO_CAUSE = Cause("", (), "")
WRONG_VALUE = "wrong_value"
"""The variant of a check of which raftkit knows only that it has seen a wrong value. No delay explains that."""

_OLD_TERMS = (terms.old_term_accepted, terms.term_ignored)
_NO_LEADER = (
    timers.early_elections,
    timers.timer_restarted_by_old_leader,
    elections.stuck_election,
    elections.leader_kept_without_majority,
)
_NO_PROGRESS = (
    threads.lock_over_call,
    threads.threads_ended,
    elections.leader_kept_without_majority,
    timers.early_elections,
    *_OLD_TERMS,
    repairs.lagging_follower,
    requests.missing_stage,
    elections.vote_refused,
    elections.split_votes,
)
_MISPLACED = (applying.index_returned_twice, applying.command_appended_twice, applying.own_command)
_WRONG_ENTRY = (logs.contradicted_entry, terms.old_term_accepted)
_TWO_LEADERS = (votes.leader_without_votes, votes.voted_twice)

BY_KIND: dict[str, tuple[Finder, ...]] = {
    "NoLeader": (threads.lock_over_call, *_NO_LEADER),
    "ElectionSafetyViolated": _TWO_LEADERS,
    "ElectedWithoutMajority": (*_TWO_LEADERS, threads.last_step),
    "VotedTwice": (votes.voted_twice, threads.last_step),
    "VotedForOutdatedLog": (logs.contradicted_step, threads.last_step),
    "VoteNotKept": (votes.vote_not_kept,),
    "VoteNotSaved": (votes.vote_not_kept,),
    "TermWentBack": (terms.term_went_back, threads.last_step),
    "TermNotSaved": (saving.term_not_saved,),
    "EarlyElection": (threads.last_step,),
    "AnsweredBeforeSaving": (saving.answered_before_saving, threads.last_step),
    "AcknowledgedEntryLost": (logs.contradicted_step,),
    "LogMatchingViolated": _WRONG_ENTRY,
    "ImpossibleLog": (logs.contradicted_entry,),
    "AcceptedOnAnotherLog": (logs.contradicted_entry,),
    "LeaderCompletenessViolated": _WRONG_ENTRY,
    "StateMachineSafetyViolated": (commits.follower_committed, *_WRONG_ENTRY, applying.other_command),
    "CommittedWithoutMajority": (commits.committed_without_majority,),
    "CommittedOldTerm": (commits.committed_old_term,),
    "AppliedUncommitted": (commits.follower_committed,),
    "AppliedOutOfOrder": (saving.wrong_index_after_restart, applying.out_of_order),
    "SnapshotMismatch": (applying.mixed_snapshot, applying.foreign_snapshot),
    "SnapshotCorrupt": (applying.foreign_snapshot,),
    "SnapshotWentBack": (applying.snapshot_went_back,),
    "CommandLost": _MISPLACED,
    "CheckFailed": (*_MISPLACED, timers.needless_term, elections.no_acceptor),
    "StaleRead": (reads.stale_read, threads.last_step),
    "ReadNotServed": (reads.index_of_entry, reads.no_entry_in_term),
    "ReadNeverEnds": (threads.lock_over_call, reads.no_entry_in_term),
    "RpcFlood": (repairs.flood,),
    "TestLimitExceeded": (threads.lock_over_call,),
    "Deadlock": (threads.deadlock,),
}
"""By the kind of failure, the finders in the order in which they are asked: the most precise one first."""

BY_TRAIT: dict[Trait, tuple[Finder, ...]] = {
    Trait.RAISED: (threads.exception,),
    Trait.PROGRESS: _NO_PROGRESS,
    Trait.MISPLACED: _MISPLACED,
    Trait.TRAFFIC: (repairs.busiest_sender,),
    Trait.OWN_STEP: (threads.last_step,),
}
"""Asked after those of the kind."""

_NO_MEMBERS_PROGRESS = (
    threads.lock_over_call,
    member_progress.non_voter_blocks_election,
    member_progress.leader_out_of_step,
    member_progress.majority_ignored,
    repairs.lagging_follower,
)
WHEN_MEMBERS_CHANGE: dict[str, tuple[Finder, ...]] = {
    "ElectionSafetyViolated": (votes.voted_twice,),
    "ElectedWithoutMajority": (members.miscounted_members,),
    "CommittedWithoutMajority": (members.miscounted_members,),
    "ChangeWhileOpen": (members.wrong_change,),
    "UnsafeChange": (members.wrong_change,),
    "ChangeBeforeCommit": (members.wrong_change,),
    "WrongMembers": (members.wrong_members,),
    "MembersDiffer": (member_progress.leader_out_of_step,),
    "CheckFailed": (member_progress.leader_out_of_step, member_progress.deposed_by_non_member),
    "NoAttemptSucceeded": _NO_MEMBERS_PROGRESS,
    "NoLeader": _NO_MEMBERS_PROGRESS,
}
"""These replace the finders that count all servers, or that expect each one to campaign and to get heartbeats."""


HARMS = {
    "TermNotSaved": Harm.SAVED_TERM,
    "VoteNotSaved": Harm.SAVED_VOTE | Harm.SAVED_TERM,
    "VoteNotKept": Harm.SAVED_VOTE,
    "EntriesNotSaved": Harm.SAVED_ENTRIES | Harm.LOGS,
    "AnsweredBeforeSaving": Harm.SAVED_VOTE | Harm.SAVED_TERM | Harm.SAVED_ENTRIES | Harm.LOGS,
    "Deadlock": Harm.THREADS,
    "BusyLoop": Harm.LOGS | Harm.APPLYING,
    "SavedStateTooLarge": Harm.COMPACTION,
    "SavedStateGrows": Harm.COMPACTION,
    "SnapshotCorrupt": Harm.COMPACTION | Harm.APPLYING,
    "EarlyElection": Harm.PROGRESS,
    "DataRace": Harm(0),
    # No rule knows reads, and a wrong log would have failed another check first.
    "StaleRead": Harm(0),
    "ReadNotServed": Harm(0),
    "ReadNeverEnds": Harm.THREADS,
}
"""Which violations of an instrumented run can lead to a kind of failure, where its traits do not tell."""


_CONVICTING = Trait.SAFETY | Trait.AT_EVENT | Trait.OWN_STEP | Trait.RAISED
_PLAIN_FACTS = (
    reads.index_of_entry,
    threads.lock_over_call,
    threads.deadlock,
)
"""These prove their causes even for a test that has only waited in vain, or counted too many requests."""


def harm_of(failure: Failure) -> Harm:
    """Return which sorts of violations can have led to a failure. A wrong vote, for one, cannot explain a flood."""
    kind, rule = failure.kind, rule_of(failure.kind)
    if kind in HARMS:
        return HARMS[kind]
    if has_trait(kind, Trait.TRAFFIC):
        return Harm.TRAFFIC | Harm.LOGS  # a wrong log makes a leader send again and again
    is_about_safety = has_trait(kind, Trait.SAFETY)
    if is_about_safety and rule in (paper.ONE_LEADER, paper.MAJORITY_OF_VOTES, paper.GROWING_TERM):
        return Harm.VOTES
    if rule in (paper.ORDER, paper.SNAPSHOT) or has_trait(kind, Trait.RAISED):
        return Harm.LOGS | Harm.APPLYING
    return Harm.LOGS if is_about_safety else SAFETY | Harm.PROGRESS


def find_cause(context: FailureContext) -> Cause:
    """Return the first cause whose events the trace has."""
    for finder in _finders_for(context):
        for cause in islice(finder(context), MOST_PROPOSALS):
            if cause.is_proved(context.history):
                return replace(cause, grounds=_grounds(context, finder, cause))
    return NO_CAUSE


def _grounds(context: FailureContext, finder: Finder, cause: Cause) -> Grounds:
    """If a check has convicted a step, the finders trace that very step. Otherwise they look for patterns."""
    kind = context.failure.kind
    if cause.is_bare or finder in _PLAIN_FACTS:
        return Grounds.FACT
    if finder in (*_MISPLACED, *_WRONG_ENTRY):
        # These search the whole trace, and may find a violation that has nothing to do with the failure.
        is_linked = any(_is_about_failed_entry(context, event) for event in cause.events)
    else:
        is_linked = has_trait(kind, _CONVICTING) and not has_trait(kind, Trait.TRAFFIC)
    return Grounds.VIOLATION if is_linked else Grounds.INFERENCE


def _is_about_failed_entry(context: FailureContext, event: Event) -> bool:
    """Whether an event names or carries the entry at the failure's index, or belongs to the call that has failed."""
    history, index = context.history, context.failure.index
    call = history.call_of(event)
    if call is None:
        return index is not None and getattr(event, "index", None) == index
    if call in map(history.call_of, context.ends):
        return True
    if index is None or call.last_index is None:
        return False
    # AppendEntries vouches for the whole log up to its end. RequestVote names only one entry.
    return call.last_index == index if call.is_vote_request else call.last_index >= index


def _finders_for(context: FailureContext) -> list[Finder]:
    """Return the finders for a failure: those of its kind, and then those of its traits.

    A command that no server accepted counts as a missing leader. Tests that change members have their own finders.
    """
    kind, has_no_leader = context.failure.kind, elections.is_refused_everywhere(context)
    if context.history.changes_members:
        if kind in WHEN_MEMBERS_CHANGE:
            return [*WHEN_MEMBERS_CHANGE[kind]]
        if has_trait(kind, Trait.PROGRESS) or has_no_leader:
            return [*_NO_MEMBERS_PROGRESS]
    finders = [*BY_KIND.get("NoLeader" if has_no_leader else kind, ())]
    for trait, of_trait in BY_TRAIT.items():
        if has_trait(kind, trait):
            finders += of_trait
    if context.history.is_app:  # raftkit itself applies its entries, and answers start()
        return [finder for finder in finders if finder.__module__ != applying.__name__]
    return finders
