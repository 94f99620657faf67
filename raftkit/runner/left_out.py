"""Leaves out the tests that need something which the edition of a lab does not have."""

from collections import Counter
from collections.abc import Sequence

from raftkit.contract import Edition
from raftkit.errors import RunFailed
from raftkit.model import Verdict
from raftkit.suite import Test


def lacking(edition: Edition, test: Test) -> str:
    """Return what a test needs and an edition lacks; empty if the test can run."""
    if not edition.has_persister and (test.part in ("2C", "2D") or test.needs_persister):
        return "no persister"
    if not edition.has_snapshots and test.takes_snapshots:
        return "no snapshots"
    if not edition.counts_bytes and test.id == "TestRPCBytes2B":
        return "no limit on the bytes in RPCs"
    return ""


def tests_for(edition: Edition, tests: Sequence[Test]) -> tuple[list[Test], str]:
    """Return the tests that an edition can run, and a line about the others; the line is empty without others."""
    kept = [test for test in tests if not lacking(edition, test)]
    reasons = Counter(filter(None, (lacking(edition, test) for test in tests)))
    if not reasons:
        return kept, ""
    counted = [f"{reason} ({count} test{'s' * (count > 1)})" for reason, count in reasons.most_common()]
    return kept, f"left out: this lab's edition has {', '.join(counted)}"


def refuse_lacking(edition: Edition, test: Test) -> None:
    """End a test before it begins, if the edition lacks what it needs.

    Raises:
        RunFailed: The test is not applicable.
    """
    if reason := lacking(edition, test):
        raise RunFailed.of(
            "NotInEdition",
            f"this lab's edition has {reason}",
            expected="a test that this edition can run",
            observed="nothing has run; this says nothing about the implementation",
            advice="docs/go.md says how raftkit recognises an edition",
            verdict=Verdict.NOT_APPLICABLE,
        )
