"""Which finders are asked for the cause of each kind of failure, and in which order."""

from itertools import islice

from raftkit.explain._cause import Cause, FailureContext, Finder
from raftkit.explain.from_trace import (
    _applying,
    _code,
    _commits,
    _elections,
    _logs,
    _members,
    _reads,
    _repetition,
    _replication,
    _saving,
    _terms,
    _timers,
    _votes,
)
from raftkit.model.failure_kinds import Trait, has_trait

MOST_PROPOSALS = 20
"""Of one finder. The check of a proposal may read the whole trace."""

NO_CAUSE = Cause("", (), "")

_OLD_TERMS = (_terms.obeyed_old_leader, _terms.hidden_term, _terms.ignored_term)
_NO_LEADER = (
    _timers.early_candidates,
    _timers.waiting_for_old_leader,
    _elections.leader_refuses,
    _elections.stuck_election,
    _elections.kept_leader,
)
_NO_PROGRESS = (
    _code.lock_over_call,
    _applying.applied_elsewhere,
    _code.ended_threads,
    _elections.kept_leader,
    _timers.early_candidates,
    *_OLD_TERMS,
    _repetition.lagging_follower,
    _replication.missing_stage,
    _timers.silent_leader,
    _elections.refused_votes,
    _elections.split_votes,
)
_MISPLACED = (_applying.numbered_twice, _applying.applied_again, _applying.applied_elsewhere)
_WRONG_ENTRY = (_logs.contradicted_entry, _terms.obeyed_old_leader)
_TWO_LEADERS = (_votes.leader_without_votes, _votes.second_vote)

BY_KIND: dict[str, tuple[Finder, ...]] = {
    "NoLeader": (_code.lock_over_call, *_NO_LEADER),
    "ElectionSafetyViolated": _TWO_LEADERS,
    "ElectedWithoutMajority": (*_TWO_LEADERS, _code.last_step),
    "VotedTwice": (_votes.second_vote, _code.last_step),
    "VotedForOutdatedLog": (_logs.contradicted_step, _code.last_step),
    "VoteNotKept": (_votes.vote_not_kept,),
    "VoteNotSaved": (_votes.vote_not_kept,),
    "TermWentBack": (_terms.term_went_back, _code.last_step),
    "TermNotSaved": (_saving.unsaved_term,),
    "EarlyElection": (_timers.early_candidate, _code.last_step),
    "AnsweredBeforeSaving": (_saving.unsaved_answer, _code.last_step),
    "AcknowledgedEntryLost": (_terms.hidden_term, _logs.contradicted_step),
    "LogMatchingViolated": _WRONG_ENTRY,
    "ImpossibleLog": (_logs.contradicted_entry,),
    "AcceptedOnAnotherLog": (_logs.contradicted_entry,),
    "LeaderCompletenessViolated": _WRONG_ENTRY,
    "StateMachineSafetyViolated": (_commits.applied_unannounced, *_WRONG_ENTRY, _applying.other_command),
    "CommittedWithoutMajority": (_commits.too_few_copies,),
    "CommittedOldTerm": (_commits.old_term,),
    "AppliedUncommitted": (_commits.applied_unannounced,),
    "AppliedOutOfOrder": (_saving.wrong_first_index, _applying.out_of_order),
    "SnapshotMismatch": (_applying.mixed_snapshot,),
    "SnapshotWentBack": (_applying.old_snapshot,),
    "CommandLost": (*_MISPLACED, _applying.never_applied),
    "CheckFailed": (*_MISPLACED, _timers.needless_term, _elections.no_acceptor),
    "StaleRead": (_reads.stale_read, _code.last_step),
    "ReadNotServed": (_reads.index_of_entry, _reads.no_entry_in_term),
    "ReadNeverEnds": (_code.lock_over_call, _reads.no_entry_in_term),
    "RpcFlood": (_terms.hidden_term, _repetition.flood),
    "TestLimitExceeded": (_code.lock_over_call,),
    "Deadlock": (_code.deadlock,),
}

BY_TRAIT: dict[Trait, tuple[Finder, ...]] = {
    Trait.RAISED: (_code.exception,),
    Trait.PROGRESS: _NO_PROGRESS,
    Trait.MISPLACED: _MISPLACED,
    Trait.TRAFFIC: (_repetition.busiest_sender,),
    Trait.OWN_STEP: (_code.last_step,),
}
"""Asked after those of the kind."""

_NO_MEMBERS_PROGRESS = (
    _code.lock_over_call,
    _members.non_voter_blocks_election,
    _members.leader_out_of_step,
    _members.majority_not_counted,
    _repetition.lagging_follower,
)
WHEN_MEMBERS_CHANGE: dict[str, tuple[Finder, ...]] = {
    "ElectionSafetyViolated": (_votes.second_vote,),
    "ElectedWithoutMajority": (_members.miscounted_members,),
    "CommittedWithoutMajority": (_members.miscounted_members,),
    "ChangeWhileOpen": (_members.wrong_change,),
    "UnsafeChange": (_members.wrong_change,),
    "ChangeBeforeCommit": (_members.wrong_change,),
    "CommittedTooEarly": (_members.changes_without_answers,),
    "WrongMembers": (_members.wrong_members,),
    "MembersDiffer": (_members.leader_out_of_step,),
    "CheckFailed": (_members.leader_out_of_step, _members.deposed_by_non_member),
    "NoAttemptSucceeded": _NO_MEMBERS_PROGRESS,
    "NoLeader": _NO_MEMBERS_PROGRESS,
}
"""These replace the finders that count all servers, or that expect each server to stand and to get heartbeats."""


def find_cause(context: FailureContext) -> Cause:
    """Return the first cause that the trace proves."""
    for finder in _finders_for(context):
        for cause in islice(finder(context), MOST_PROPOSALS):
            if cause.is_proved(context.history):
                return cause
    return NO_CAUSE


def _finders_for(context: FailureContext) -> list[Finder]:
    kind = context.failure.kind
    if context.history.changes_members:
        if kind in WHEN_MEMBERS_CHANGE:
            return [*WHEN_MEMBERS_CHANGE[kind]]
        if has_trait(kind, Trait.PROGRESS) or _elections.is_refused_everywhere(context):
            return [*_NO_MEMBERS_PROGRESS]
    finders = BY_KIND.get("NoLeader" if _elections.is_refused_everywhere(context) else kind, ())
    return [*finders, *(each for trait, more in BY_TRAIT.items() if has_trait(kind, trait) for each in more)]
