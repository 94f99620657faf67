"""Answers "Will this cost me points?" where that takes no new run; ``commands/triggers/`` makes such runs."""

import shlex
from collections.abc import Iterable

from raftkit.course.names import LAB_TESTS, is_lab_test, name_among
from raftkit.errors import ContractError
from raftkit.model import KV, Result, comes_last

ONLY_IN_RAFTKIT = frozenset(
    """
    ElectedWithoutMajority VotedTwice AskedAfterVoting VotedForOutdatedLog TermWentBack ReplyTermIgnored
    ReplyTermTooLow OldTermAccepted CandidateWentOn LeaderChangedLog EarlyElection LogMatchingViolated ImpossibleLog
    AcceptedOnAnotherLog AcknowledgedEntryLost LeaderCompletenessViolated CommittedOldTerm AnsweredBeforeSaving
    TermNotSaved EntriesNotSaved VoteNotSaved VoteNotKept
    """.split()  # noqa: SIM905
)
"""Kinds of failures whose checks read the messages or the saved state. The course's tester only counts their bytes.

A kind is left out if the tester makes a similar check: it also looks for two leaders in one term, and for a command
that is committed without a majority.
"""
SEEDS = 100
"""One run says little: the tester notices such a bug only in those runs in which it does harm."""


def has_course_test(results: Iterable[Result]) -> bool:
    """Whether one of the results is from raftkit's version of a test of the course."""
    return any(
        each.part in LAB_TESTS or (each.part == KV and not comes_last(each.part, each.id)) for each in results
    )


def gotest_command(kind: str, test: str, spec: str, named: str) -> str:
    """Return the command that runs the course's test of this name, or all of them if the course has no such test.

    It is empty if the tester has a check for this kind of failure, or if the lab lacks the course's tests.

    Args:
        spec: The implementation's absolute spec.
        named: What the user calls it.
    """
    if kind not in ONLY_IN_RAFTKIT:
        return ""
    from raftkit.runner.setup.go_lab import own_tests  # slow to import

    try:
        tests = own_tests(spec)
    except (ContractError, OSError):
        return ""
    of_course = list(filter(is_lab_test, tests))
    if not of_course:
        return ""
    same = name_among(test, of_course)
    return shlex.join(
        ["raftkit", "gotest", *([same] if same in of_course else []), "--impl", named, "-n", str(SEEDS)]
    )
