"""Which finders are asked for the cause of each kind of failure, and in which order."""

from itertools import islice

from raftkit.failure_kinds import Trait, has_trait
from raftkit.report.explain._cause import Cause, FailureContext, Finder
from raftkit.report.explain.causes import (
    _applying,
    _code,
    _commits,
    _elections,
    _logs,
    _reads,
    _repetition,
    _replication,
    _saving,
    _terms,
    _timers,
    _votes,
)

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
    "ReadNotServed": (_reads.no_entry_in_term,),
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


def find_cause(context: FailureContext) -> Cause:
    """Return the first cause that the trace proves."""
    for finder in _finders_for(context):
        for cause in islice(finder(context), MOST_PROPOSALS):
            if cause.is_proved(context.history):
                return cause
    return NO_CAUSE


def _finders_for(context: FailureContext) -> list[Finder]:
    kind = context.failure.kind
    finders = BY_KIND.get("NoLeader" if _elections.is_refused_everywhere(context) else kind, ())
    return [*finders, *(each for trait, more in BY_TRAIT.items() if has_trait(kind, trait) for each in more)]
