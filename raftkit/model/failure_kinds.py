"""One row for each kind of failure and warning: the rule that it breaks, and how raftkit treats it."""

from dataclasses import dataclass
from enum import Flag, auto

from raftkit.model import Verdict
from raftkit.model import paper_rules as rules


class Trait(Flag):
    """A property of a kind of failure. A kind needs none of them."""

    NONE = 0

    # What the failure proves.
    SAFETY = auto()
    """A safety rule is broken: no faults excuse it, and it counts under ``judged_by: safety``."""
    BROKEN_CODE = auto()
    """The code breaks its contract or a limit in any run. It counts under ``judged_by: safety``, too."""
    AT_ANY_PACE = auto()
    """It is none of these two, but injected pauses do not excuse it either."""
    IN_MESSAGES = auto()
    """It depends on what the fields of messages mean, so it lists the meanings that raftkit has learned."""
    BY_STEP = auto()
    """A step of the test finds it. Such failures are grouped by their step, and a correct Raft may have them."""
    SERVICE = auto()
    """A check of a key/value service finds it. It does not prove that the Raft below is wrong."""
    BUDGET = auto()
    """The servers send or keep too much, or too little. No data is wrong, so other defects are listed first."""
    ONLY_IN_LONG_RUNS = auto()
    """It shows only if the test happens to go on for long after the mistake. A repeat without it proves nothing."""

    # Where the explanation starts.
    AT_EVENT = auto()
    """The last event of the run shows it."""
    OWN_STEP = auto()
    """Like ``AT_EVENT``, and the server of that event has caused it alone."""
    RAISED = auto()
    """The code of the failure's first server raised it."""
    TERM = auto()
    """The explanation follows the election of the failure's ``term``."""
    INDEX = auto()
    """The explanation follows the entry at the failure's ``index``."""

    # Which causes the explanation looks for.
    PROGRESS = auto()
    """A command was not committed or applied in time."""
    FOLLOWERS = auto()
    """The explanation shows what the leader and its followers have exchanged."""
    TRAFFIC = auto()
    """Servers send too much."""
    SNAPSHOTS = auto()
    """The explanation lists the snapshots of the first server."""
    UNSAVED = auto()
    """A server promised what it had not saved; its last crash is part of the explanation."""
    LOST_ENTRY = auto()
    """A later leader lacked a committed entry; its election is part of the explanation."""
    MISPLACED = auto()
    """A command at two indexes can cause it."""

    # What the short form of a failure need not add to ``observed``.
    DATED = auto()
    """``observed`` says when it happened."""
    NAMES_STEP = auto()
    """``observed`` says when it happened, and names the server that is to blame."""


@dataclass(frozen=True, slots=True)
class FailureKind:
    """A row of :data:`KINDS`."""

    rule: rules.PaperRule
    traits: Trait = Trait.NONE


_T = Trait
_EXCEPTION = FailureKind(rules.CODE, _T.RAISED)
_WRONG_CHANGE = _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.NAMES_STEP

KINDS = {
    # Elections and terms
    "NoLeader": FailureKind(rules.ELECTION, _T.BY_STEP),
    "TermsDiffer": FailureKind(rules.ELECTION, _T.BY_STEP),
    "TermTooLow": FailureKind(rules.ELECTION, _T.BY_STEP),
    "LeaderInTermZero": FailureKind(rules.ELECTION),
    "UnexpectedLeader": FailureKind(rules.ONE_LEADER, _T.BY_STEP | _T.TERM),
    "ElectionSafetyViolated": FailureKind(
        rules.ONE_LEADER, _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.TERM | _T.NAMES_STEP
    ),
    "ElectedWithoutMajority": FailureKind(
        rules.MAJORITY_OF_VOTES, _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.TERM | _T.NAMES_STEP
    ),
    "WrongTermReturned": FailureKind(
        rules.CONTRACT, _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.NAMES_STEP
    ),
    "VotedTwice": FailureKind(
        rules.ONE_LEADER, _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.TERM | _T.NAMES_STEP
    ),
    "AskedAfterVoting": FailureKind(
        rules.ONE_LEADER, _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.TERM | _T.NAMES_STEP
    ),
    "VotedForOutdatedLog": FailureKind(
        rules.UP_TO_DATE, _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.INDEX | _T.NAMES_STEP
    ),
    "TermWentBack": FailureKind(rules.GROWING_TERM, _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.NAMES_STEP),
    "ReplyTermIgnored": FailureKind(rules.TERMS, _T.AT_EVENT | _T.NAMES_STEP),
    "ReplyTermTooLow": FailureKind(rules.TERMS, _T.AT_EVENT | _T.NAMES_STEP),
    "OldTermAccepted": FailureKind(rules.TERMS, _T.AT_EVENT | _T.NAMES_STEP),
    "CandidateWentOn": FailureKind(rules.ELECTION, _T.AT_EVENT | _T.NAMES_STEP),
    "LeaderChangedLog": FailureKind(rules.LOG_MATCHING, _T.AT_EVENT | _T.NAMES_STEP),
    "EarlyElection": FailureKind(rules.ELECTION, _T.AT_EVENT | _T.NAMES_STEP),
    # Progress
    "AgreementFailed": FailureKind(rules.REPLICATION, _T.BY_STEP | _T.INDEX | _T.PROGRESS),
    "NotCommitted": FailureKind(rules.REPLICATION, _T.BY_STEP | _T.INDEX | _T.PROGRESS),
    "NothingCommits": FailureKind(
        rules.REPLICATION, _T.BY_STEP | _T.INDEX | _T.PROGRESS | _T.FOLLOWERS | _T.DATED
    ),
    "NotCaughtUp": FailureKind(rules.CATCH_UP, _T.BY_STEP | _T.INDEX | _T.PROGRESS | _T.FOLLOWERS),
    "MajorityStandsStill": FailureKind(rules.STEP_DOWN, _T.BY_STEP | _T.PROGRESS | _T.DATED),
    "WrongIndex": FailureKind(rules.REPLICATION, _T.BY_STEP | _T.MISPLACED),
    "StartRefused": FailureKind(rules.REPLICATION, _T.BY_STEP),
    "StartAccepted": FailureKind(rules.CODE, _T.BY_STEP | _T.RAISED),
    "NoAttemptSucceeded": FailureKind(rules.REPLICATION, _T.BY_STEP),
    # Logs, commits and applied commands
    "LogMatchingViolated": FailureKind(
        rules.LOG_MATCHING,
        _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.INDEX | _T.NAMES_STEP,
    ),
    "ImpossibleLog": FailureKind(
        rules.LOG_MATCHING,
        _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.INDEX | _T.NAMES_STEP,
    ),
    "AcceptedOnAnotherLog": FailureKind(
        rules.LOG_MATCHING, _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.INDEX | _T.DATED
    ),
    "AcknowledgedEntryLost": FailureKind(
        rules.KEPT_ENTRIES, _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.INDEX | _T.NAMES_STEP
    ),
    "CommittedEntryLost": FailureKind(rules.KEPT_ENTRIES, _T.SAFETY),
    "LeaderCompletenessViolated": FailureKind(
        rules.STATE_MACHINE_SAFETY,
        _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.INDEX | _T.LOST_ENTRY | _T.NAMES_STEP,
    ),
    "CommittedTooEarly": FailureKind(rules.COMMIT, _T.INDEX | _T.MISPLACED),
    "CommittedWithoutMajority": FailureKind(
        rules.COMMIT, _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.INDEX | _T.NAMES_STEP
    ),
    "CommittedOldTerm": FailureKind(
        rules.COMMIT_OWN_TERM, _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.INDEX | _T.NAMES_STEP
    ),
    "AppliedUncommitted": FailureKind(
        rules.FOLLOWER_COMMIT, _T.SAFETY | _T.IN_MESSAGES | _T.OWN_STEP | _T.INDEX | _T.NAMES_STEP
    ),
    "StateMachineSafetyViolated": FailureKind(
        rules.STATE_MACHINE_SAFETY, _T.SAFETY | _T.AT_EVENT | _T.INDEX | _T.LOST_ENTRY
    ),
    "CommandLost": FailureKind(rules.STATE_MACHINE_SAFETY, _T.BY_STEP | _T.MISPLACED),
    "WrongCommand": FailureKind(rules.STATE_MACHINE_SAFETY, _T.BY_STEP | _T.INDEX | _T.MISPLACED),
    "AppliedOutOfOrder": FailureKind(rules.ORDER, _T.SAFETY | _T.OWN_STEP | _T.INDEX),
    "OldCommandApplied": FailureKind(rules.ORDER),
    "LogNotAppliedAgain": FailureKind(rules.ORDER),
    "OwnCommandApplied": FailureKind(rules.ORDER),
    "UnknownCommand": FailureKind(rules.ORDER, _T.SAFETY | _T.BY_STEP | _T.OWN_STEP),
    # Persistence
    "AnsweredBeforeSaving": FailureKind(
        rules.PERSISTENCE, _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.INDEX | _T.UNSAVED | _T.DATED
    ),
    "TermNotSaved": FailureKind(
        rules.SAVED_TERM, _T.SAFETY | _T.IN_MESSAGES | _T.AT_EVENT | _T.TERM | _T.UNSAVED | _T.NAMES_STEP
    ),
    "EntriesNotSaved": FailureKind(rules.PERSISTENCE, _T.SAFETY | _T.IN_MESSAGES | _T.INDEX | _T.NAMES_STEP),
    "VoteNotSaved": FailureKind(rules.PERSISTENCE, _T.SAFETY | _T.IN_MESSAGES | _T.TERM | _T.NAMES_STEP),
    "VoteNotKept": FailureKind(rules.ONE_VOTE, _T.SAFETY | _T.IN_MESSAGES | _T.TERM | _T.NAMES_STEP),
    # Snapshots
    "SnapshotMismatch": FailureKind(rules.SNAPSHOT, _T.SAFETY | _T.OWN_STEP | _T.SNAPSHOTS),
    "SnapshotWentBack": FailureKind(rules.SNAPSHOT, _T.SAFETY | _T.OWN_STEP | _T.SNAPSHOTS),
    "OldSnapshotApplied": FailureKind(rules.SNAPSHOT),
    "ChangedSnapshotApplied": FailureKind(rules.SNAPSHOT),
    "OlderSnapshotSaved": FailureKind(rules.SNAPSHOT),
    "SnapshotCorrupt": FailureKind(rules.SNAPSHOT, _T.SAFETY | _T.OWN_STEP | _T.SNAPSHOTS),
    "SnapshotDiffers": FailureKind(rules.SNAPSHOT, _T.SAFETY | _T.OWN_STEP | _T.SNAPSHOTS),
    "SnapshotSavedInOwnForm": _EXCEPTION,
    "SavedStateTooLarge": FailureKind(rules.SNAPSHOT, _T.BY_STEP | _T.BUDGET | _T.DATED),
    "SavedStateGrows": FailureKind(rules.SNAPSHOT, _T.OWN_STEP | _T.SNAPSHOTS | _T.DATED | _T.BUDGET),
    "EntriesKept": FailureKind(rules.FREED_ENTRIES, _T.SNAPSHOTS | _T.DATED | _T.BUDGET),
    # An invariant; its cause names the rule
    "WrongStep": FailureKind(rules.FIGURES, _T.SAFETY | _T.NAMES_STEP),
    # Changes of members
    "ChangeWhileOpen": FailureKind(rules.ONE_CHANGE, _WRONG_CHANGE),
    "UnsafeChange": FailureKind(rules.ONE_CHANGE, _WRONG_CHANGE),
    "ChangeBeforeCommit": FailureKind(rules.COMMIT_BEFORE_CHANGE, _WRONG_CHANGE),
    "WrongMembers": FailureKind(rules.MEMBERS_FROM_LOG, _WRONG_CHANGE),
    "WrongMembersInSnapshot": FailureKind(rules.MEMBERS_FROM_LOG, _WRONG_CHANGE | _T.SNAPSHOTS),
    "MembersDiffer": FailureKind(rules.MEMBERS_FROM_LOG, _T.BY_STEP),
    "ChangeNotFinished": FailureKind(rules.AVAILABLE_MEMBERS, _T.BY_STEP | _T.PROGRESS),
    # Reads that bypass the log
    "StaleRead": FailureKind(rules.READ_INDEX, _T.SAFETY | _T.AT_EVENT | _T.DATED),
    "ReadNotServed": FailureKind(rules.READ_INDEX, _T.BY_STEP | _T.DATED),
    "ReadNeverEnds": FailureKind(rules.READ_INDEX, _T.BY_STEP | _T.DATED),
    # Clients, and the checks of a suite
    "NotLinearizable": FailureKind(rules.LINEARIZABILITY, _T.SERVICE | _T.AT_ANY_PACE),
    "CallNeverReturned": FailureKind(rules.ANSWERS, _T.SERVICE),
    "CallOutlivesKill": FailureKind(rules.ANSWERS, _T.SERVICE | _T.ONLY_IN_LONG_RUNS),
    "ServiceStateTooLarge": FailureKind(rules.SERVICE_SNAPSHOT, _T.SERVICE | _T.BUDGET),
    "SnapshotTooLarge": FailureKind(rules.SERVICE_SNAPSHOT, _T.SERVICE | _T.BUDGET),
    "SnapshotAhead": FailureKind(rules.SERVICE_SNAPSHOT, _T.SERVICE | _T.AT_ANY_PACE),
    "UnwantedSnapshot": FailureKind(rules.SERVICE_SNAPSHOT, _T.SERVICE),
    "NothingAnswered": FailureKind(rules.ANSWERS, _T.BY_STEP),
    "LinearizabilityUnknown": FailureKind(rules.BOUNDED_SEARCH),
    "CheckFailed": FailureKind(rules.SUITE_CHECK, _T.BY_STEP | _T.MISPLACED),
    "Vacuous": FailureKind(rules.MUST_HAPPEN),
    # Traffic and limits
    "RpcFlood": FailureKind(rules.PACE, _T.OWN_STEP | _T.TRAFFIC | _T.DATED | _T.BUDGET),
    "TooManyHeartbeats": FailureKind(rules.PACE, _T.OWN_STEP | _T.TRAFFIC | _T.DATED | _T.BUDGET),
    "TooManyRPCs": FailureKind(rules.PACE, _T.BY_STEP | _T.TRAFFIC | _T.BUDGET | _T.DATED),
    "TooFewRPCs": FailureKind(rules.ELECTION, _T.BUDGET | _T.DATED),
    "TooManyBytes": FailureKind(rules.PACE, _T.BY_STEP | _T.TRAFFIC | _T.BUDGET | _T.DATED),
    "TooFewBytes": FailureKind(rules.PACE, _T.BUDGET | _T.DATED),
    "TestLimitExceeded": FailureKind(rules.LIMITS, _T.BY_STEP),
    "TotalLimit": FailureKind(rules.LIMITS),
    "CpuLimit": FailureKind(rules.LIMITS),
    "MemoryLimitExceeded": FailureKind(rules.LIMITS, _T.BROKEN_CODE),
    "TooManyFiles": FailureKind(rules.LIMITS),
    # The implementation's code
    "ContractBroken": FailureKind(rules.CONTRACT, _T.BROKEN_CODE),
    "OutsideWorld": FailureKind(rules.PEERS_AND_PERSISTER, _T.BROKEN_CODE | _T.RAISED),
    "DataRace": FailureKind(rules.SHARED_VARIABLES, _T.AT_ANY_PACE),
    "Deadlock": FailureKind(rules.LOCKS),
    "LockedAfterKill": FailureKind(rules.LOCKS, _T.AT_ANY_PACE),
    "KillNeverReturned": FailureKind(rules.CONTRACT, _T.AT_ANY_PACE),
    "RaisesAfterKill": FailureKind(rules.CONTRACT),
    "BusyLoop": FailureKind(rules.PACE),
    "Hung": FailureKind(rules.PACE),
    "Panic": FailureKind(rules.GO_CODE, _T.RAISED),
    "FatalError": FailureKind(rules.GO_CODE, _T.RAISED),
    "ProcessExit": FailureKind(rules.GO_EXIT, _T.RAISED),
    "KeyboardInterrupt": _EXCEPTION,
    "DiskError": _EXCEPTION,
    "ProcessDied": FailureKind(rules.RUNNING_PROCESS),
    "ProtocolBroken": FailureKind(rules.OUTSIDE),
    "ProcessDisturbed": FailureKind(rules.OUTSIDE),
    # Programs that break the protocol
    "StrayLine": FailureKind(rules.PROTOCOL),
    "WrongMessage": FailureKind(rules.PROTOCOL),
    "NoAnswer": FailureKind(rules.PROTOCOL),
    "SpokeUnasked": FailureKind(rules.PROTOCOL),
    "TooManyLines": FailureKind(rules.PROTOCOL),
    "LineTooLong": FailureKind(rules.PROTOCOL),
    "NeverDone": FailureKind(rules.PROTOCOL),
    "ProgramEnded": FailureKind(rules.PROTOCOL),
    # Tests that do not apply, the lab's own tests under gotest, and errors that are not the implementation's
    "NotApplicable": _EXCEPTION,
    "OrderAssumed": _EXCEPTION,
    "NoSnapshots": _EXCEPTION,
    "NoSaving": _EXCEPTION,
    "OtherSize": _EXCEPTION,
    "NotOffered": _EXCEPTION,
    "NotInEdition": _EXCEPTION,
    "NotForGo": _EXCEPTION,
    "OnlyForPython": _EXCEPTION,
    "OtherInterface": _EXCEPTION,
    "TestFailed": _EXCEPTION,
    "UnfinishedSearch": _EXCEPTION,
    "VetFinding": _EXCEPTION,
    "GoTestRefuses": _EXCEPTION,
    "PollingLoop": _EXCEPTION,
    "Inconclusive": _EXCEPTION,
    "Skipped": _EXCEPTION,
    "OutputLimitExceeded": _EXCEPTION,
    "TooManyEvents": _EXCEPTION,
    "TooManySteps": _EXCEPTION,
    "NotRepeatable": _EXCEPTION,
    "SuiteError": _EXCEPTION,
    "HarnessFault": _EXCEPTION,
    "HarnessLimit": _EXCEPTION,
    "MachineFault": _EXCEPTION,
    "Starved": _EXCEPTION,
}
"""Every kind that raftkit names itself. Any other kind is the name of an exception."""

_OF_OTHER_ORACLES = ("RpcFlood", "SavedStateGrows", "EntriesKept", "StaleRead", "WrongStep")
_BROKEN_CODE_VERDICTS = (Verdict.CRASHED, Verdict.DEADLOCKED, Verdict.BUSY)


def rule_of(kind: str) -> rules.PaperRule:
    """Return the rule that a failure of this kind breaks."""
    return KINDS.get(kind, _EXCEPTION).rule


def has_trait(kind: str, traits: Trait) -> bool:
    """Whether a kind has at least one of these traits."""
    return bool(KINDS.get(kind, _EXCEPTION).traits & traits)


def is_unsafe(verdict: Verdict, kind: str) -> bool:
    """Whether a failure proves a bug whatever the faults were. Other failures may come from one fault too many."""
    return verdict in _BROKEN_CODE_VERDICTS or has_trait(kind, Trait.SAFETY | Trait.BROKEN_CODE)


def is_crash(kind: str) -> bool:
    """Whether the implementation has raised, panicked, or ended its process."""
    return kind == "ProcessDied" or (has_trait(kind, Trait.RAISED) and kind != "TestFailed")


def is_beyond_course(kind: str) -> bool:
    """Whether only raftkit's oracles find such a failure. The course's tester also looks for two leaders."""
    if kind == "ElectionSafetyViolated":
        return False
    return has_trait(kind, Trait.IN_MESSAGES) or kind in _OF_OTHER_ORACLES


def is_overdue(kind: str) -> bool:
    """Whether a leader or an agreement did not come in time."""
    return kind == "NoLeader" or has_trait(kind, Trait.PROGRESS)
