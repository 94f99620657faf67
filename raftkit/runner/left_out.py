"""Leaves out the tests that need a part which the lab's edition lacks, or which the implementation declares missing."""

from collections import Counter
from collections.abc import Sequence

from raftkit.contract import SAVING, SNAPSHOTS, Edition
from raftkit.errors import RunFailed
from raftkit.model import NO_SAVING, NO_SNAPSHOTS, NOT_OFFERED, OptionalParts, Verdict
from raftkit.suite import Test


def lacking(edition: Edition, test: Test) -> str:
    """Return what a test needs and an edition lacks; empty if the test can run."""
    if part := declared_missing(edition, test):
        return f"no {part}"
    if not edition.has_persister and _needs_saving(test):
        return "no persister"
    if not edition.has_snapshots and test.takes_snapshots:
        return "no snapshots"
    if not edition.counts_bytes and test.id == "TestRPCBytes2B":
        return "no limit on the bytes in RPCs"
    return ""


def declared_missing(edition: Edition, test: Test) -> str:
    """Return a part that a test needs and the implementation declares to be missing; mostly empty."""
    if SNAPSHOTS in edition.missing and test.takes_snapshots:
        return SNAPSHOTS
    return SAVING if SAVING in edition.missing and (_needs_saving(test) or test.takes_snapshots) else ""


def _needs_saving(test: Test) -> bool:
    return test.part in ("2C", "2D") or test.needs_persister


def _owner(edition: Edition) -> str:
    return "this implementation" if edition.missing else "this lab's edition"


def tests_for(edition: Edition, tests: Sequence[Test]) -> tuple[list[Test], str]:
    """Return the tests that an edition can run, and a line about the others; the line is empty without others."""
    kept = [test for test in tests if not lacking(edition, test)]
    reasons = Counter(filter(None, (lacking(edition, test) for test in tests)))
    if not reasons:
        return kept, ""
    counted = [f"{reason} ({count} test{'s' * (count > 1)})" for reason, count in reasons.most_common()]
    return kept, f"left out: {_owner(edition)} has {', '.join(counted)}"


def refuse_lacking(edition: Edition, test: Test) -> None:
    """End a test before it begins, if the edition lacks what it needs.

    Raises:
        RunFailed: The test is not applicable.
    """
    if part := declared_missing(edition, test):
        raise RunFailed.of(
            NO_SNAPSHOTS if part == SNAPSHOTS else NO_SAVING,
            f"this test needs {part}, which the implementation declares to be missing",
            advice=f"to run this test, remove the word {part} from the comment raftkit:missing",
            verdict=Verdict.NOT_APPLICABLE,
        )
    if reason := lacking(edition, test):
        raise RunFailed.of(
            "NotInEdition",
            f"this lab's edition has {reason}",
            expected="a test that this edition can run",
            observed="nothing has run; this says nothing about the implementation",
            advice="docs/go.md says how raftkit recognises an edition",
            verdict=Verdict.NOT_APPLICABLE,
        )


def refuse_unless_offered(parts: OptionalParts, test: Test) -> None:
    """End a test before its first step, if the Raft lacks an optional part that it needs.

    Raises:
        RunFailed: The test is not applicable.
    """
    if part := parts.lacks(test.needs):
        raise RunFailed.of(
            NOT_OFFERED,
            f"this test is only for a Raft with {part}",
            advice="docs/contract.md describes the optional parts of the contract",
            verdict=Verdict.NOT_APPLICABLE,
        )
