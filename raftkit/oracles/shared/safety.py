"""What no sound Raft does, whatever becomes of messages and servers: it breaks no rule, and its code goes on."""

from raftkit.model import Verdict

SAFETY_ORACLES = (
    "election_safety", "elected", "terms_never_go_back", "one_vote", "log_matching", "consistency_check",
    "promises_kept", "leader_completeness", "commit_safety", "saved_first", "saved_term", "up_to_date",
)  # fmt: skip
"""The others look at memory, pace and habits."""

FAILURES_IN_MESSAGES = frozenset({
    # told by these oracles
    "ElectionSafetyViolated", "ElectedWithoutMajority", "TermWentBack", "VotedTwice", "AskedAfterVoting",
    "LogMatchingViolated", "ImpossibleLog", "AcceptedOnAnotherLog", "AcknowledgedEntryLost",
    "LeaderCompletenessViolated", "CommittedWithoutMajority", "CommittedOldTerm", "AppliedUncommitted",
    "AnsweredBeforeSaving", "TermNotSaved", "VotedForOutdatedLog",
    # told by copies of servers that are started from what was saved
    "EntriesNotSaved", "VoteNotSaved", "VoteNotKept",
})  # fmt: skip
"""Failures that depend on what the fields of messages mean."""
SAFETY_FAILURES = FAILURES_IN_MESSAGES | {
    # told by the service, which sees what is applied
    "StateMachineSafetyViolated", "AppliedOutOfOrder", "UnknownCommand",
    "SnapshotCorrupt", "SnapshotDiffers", "SnapshotMismatch", "SnapshotWentBack",
}  # fmt: skip
BROKEN_CODE = frozenset({"ContractBroken", "OutsideWorld", "MemoryLimitExceeded"})
BROKEN_CODE_VERDICTS = frozenset({Verdict.CRASHED, Verdict.DEADLOCKED, Verdict.BUSY})


def is_unsafe(verdict: Verdict, kind: str) -> bool:
    """Whether a failure shows an unsound Raft in any case; others are a test's own, which one more fault may cause."""
    return verdict in BROKEN_CODE_VERDICTS or kind in SAFETY_FAILURES or kind in BROKEN_CODE
