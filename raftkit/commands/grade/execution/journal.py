"""What is known of each student's runs: read from the journal, written to it as each run ends."""

import contextlib
import os
from collections import Counter
from collections.abc import Collection, Iterator
from enum import StrEnum
from pathlib import Path
from typing import Any

import msgspec

from raftkit.commands.grade.execution.run_conditions import RunConditions
from raftkit.commands.grade.execution.worker import CANNOT_RUN, GradingOutcome, Placement
from raftkit.commands.grade.gradebook import STARVED
from raftkit.errors import Refusal
from raftkit.model import (
    CHECKS,
    MACHINE_FAULT,
    SECOND,
    SIMULATOR_VERSION,
    NotJudged,
    Result,
    Verdict,
)
from raftkit.runner.explaining.failure_signature import FailureSignature, failure_signature
from raftkit.sessions.batch.plan.spec import PlannedTest
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Journal
from raftkit.stored.grading import upgrade_journal_entry

_Key = tuple[str, str, str, int, Placement | None]


class ClaimState(StrEnum):
    """How far the audit of a claim is."""

    OPEN = "open"  # the sample is not drawn yet
    DRAWN = "drawn"  # it counts as not run, until the run in the usual way replaces it
    ACCEPTED = "accepted"


class Claim(msgspec.Struct, frozen=True):
    """What the journal keeps of a pass that the submission could have forged.

    Attributes:
        share: The size of the sample that has left it out; 0 before there is one.
    """

    trace_digest: str
    state: ClaimState = ClaimState.OPEN
    share: float = 0.0


class JournalEntry(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One line of the journal: a run, or the check that a submission can be loaded.

    Attributes:
        student: The student's key.
        submission: SHA-256 of what was handed in, so that what is handed in anew is run anew.
        test: The suite's path and the test's name in it; empty for the check.
        refused: Why the submission cannot be plugged in.
        refusal: The same for programs.
        found: The first line of what the refusal has found.
        unjudged: Why this says nothing about the submission.
        slow_ns: The part of ``lab_ns`` that injected pauses took, which counts for no limit.
        schedule: The simulator version that has made it.
        checks: By which checks it was judged.
        terms: Under which it was made.
        not_judged: What checks could not see in this run.
        claim: None if the run was made in the usual way.
        difference: How the run differs from its claim; empty if it does not, or had none.
        comparison: None unless it is an extra run for the comparison with and without ``apart``.
    """

    student: str
    submission: str
    test: str = ""
    seed: int = 0
    verdict: Verdict = Verdict.PASSED
    refused: str = ""
    refusal: Refusal | None = None
    found: str = ""
    unjudged: str = ""
    broke: FailureSignature | None = None
    lab_ns: int = 0
    slow_ns: int = 0
    cpu_seconds: float = 0.0
    tries: int = 1
    schedule: int
    checks: int
    terms: RunConditions
    not_judged: tuple[NotJudged, ...] = ()
    claim: Claim | None = None
    difference: str = ""
    comparison: Placement | None = None

    def change(self, now: RunConditions) -> str:
        """Say why this may end otherwise under today's terms; empty when it may not."""
        if self.schedule != SIMULATOR_VERSION:
            return f"with simulator version {self.schedule}"
        # raftkit's checks do not judge the course's tests. But a lab that did not build may build now.
        is_verdict_of_course = (
            is_course_test(self.test) and self._kind != "ContractBroken" and not self.unjudged
        )
        if self.checks != CHECKS and not is_verdict_of_course:
            return "by an older raftkit" if self.test else ""
        return self.changed_terms(now)

    def changed_terms(self, now: RunConditions) -> str:
        """The same, if it was made by the same raftkit."""
        return self.terms.change(now, self.verdict, self._kind, self.lab_ns, self.cpu_seconds)

    def is_repeated(self, *, again: bool) -> bool:
        """Whether ``--resume`` makes it again, with or without ``--again``."""
        if again:
            return bool(self.unjudged or self.refused) or self._kind == CANNOT_RUN
        is_raftkits_own = self.verdict is Verdict.ERROR and self._kind not in (MACHINE_FAULT, STARVED)
        return bool(self.unjudged) and not is_raftkits_own

    @property
    def lab_seconds(self) -> float:
        return self.lab_ns / SECOND

    @property
    def _kind(self) -> str:
        return self.broke.kind if self.broke else ""


def read_journal(folder: Path) -> Iterator[JournalEntry]:
    """Yield the entries of a grading's journal, if it has one. A line that a kill has cut off is skipped."""
    with contextlib.suppress(FileNotFoundError), open(folder / JOURNAL_FILE, "rb") as file:
        for line in file:
            try:
                stored = msgspec.json.decode(line, type=dict[str, Any])
                entry = msgspec.convert(upgrade_journal_entry(stored), JournalEntry)
            except (msgspec.DecodeError, UnicodeDecodeError):
                continue
            yield entry


def key_of(test: PlannedTest) -> str:
    """Return a test's unique name in the journal."""
    return f"{test.lab or test.suite}::{test.id}"


def is_course_test(key: str) -> bool:
    """Whether such a name is that of a test of the course. A suite has an absolute path there, and a lab has not."""
    return bool(key) and not os.path.isabs(key)


class KnownRuns:
    """The entries that count. ``audit`` is the share of claims that is repeated."""

    def __init__(self, audit: float) -> None:
        self._audit = audit
        self._lines: dict[_Key, JournalEntry] = {}
        self._differences: dict[tuple[str, str], str] = {}
        self.changes = Counter[str]()
        """By student, a number that grows whenever the entries change."""

    def add(self, line: JournalEntry) -> None:
        """Let a stored entry count, in place of an earlier one for the same run."""
        self._note(line)
        if not (line.claim and self._is_judged(line)):  # a joined grading may have both
            self._lines[_key(line)] = line

    def find(
        self,
        student: str,
        submission: str,
        test: str = "",
        seed: int = 0,
        comparison: Placement | None = None,
    ) -> JournalEntry | None:
        """Return the entry of a run, or without a test that of the check."""
        line = self._lines.get((student, submission, test, seed, comparison))
        if line and line.claim and not self.may_claim(student, submission, test, seed):
            return None
        return line

    def may_claim(self, student: str, submission: str, test: str, seed: int) -> bool:
        """Whether a claim counts for this run: it is not in the sample, and no claim of the submission has differed."""
        line = self._lines.get((student, submission, test, seed, None))
        is_drawn = line and line.claim and line.claim.state is ClaimState.DRAWN
        return not (is_drawn or self.difference(student, submission))

    def difference(self, student: str, submission: str) -> str:
        """Return the first difference that the audit has found in a submission; empty if there is none."""
        return self._differences.get((student, submission), "")

    def awaits_sample(self, line: JournalEntry) -> bool:
        """Whether this is a claim, and no sample of today's size was drawn from it."""
        return line.claim is not None and line.claim.share < self._audit

    def knows(self, student: str, submission: str) -> bool:
        """Whether anything was ever run of what this student has handed in."""
        return any(line.student == student and line.submission == submission for line in self._lines.values())

    def _note(self, line: JournalEntry) -> None:
        self.changes[line.student] += 1
        if line.difference:
            self._differences.setdefault((line.student, line.submission), line.difference)

    def _is_judged(self, line: JournalEntry) -> bool:
        """Whether the same run has been judged in the usual way."""
        known = self._lines.get(_key(line))
        return known is not None and not (known.claim or known.unjudged)


class GradingJournal(KnownRuns):
    """The journal of a grading, and its entries.

    Attributes:
        older: How many runs were made in a way that is no longer today's, by that way: all points must be earned
            alike, so that these count as not run. They stay in the journal, and count again where their way does.
    """

    def __init__(
        self,
        folder: Path,
        terms: RunConditions,
        *,
        again: bool,
        trusted: Collection[str] = (),
        audit: float = 0.0,
    ) -> None:
        """Open it.

        Args:
            terms: Under which runs are made now.
            again: Whether all that could not be judged, loaded or built counts as not run. What the machine has
                kept from being judged always does.
            trusted: Students whose submissions are not isolated, whatever the terms say.
            audit: The share of claims that is repeated; without one, claims count as not run.

        Raises:
            OSError: It cannot be written.
        """
        super().__init__(audit)
        self._terms = terms
        older: dict[_Key, str] = {}
        for line in read_journal(folder):
            if line.refusal is Refusal.MISSING_MODULE and not line.test:
                continue  # this machine may have the package by now
            self._note(line)
            own_terms = _without_isolation(terms) if line.student in trusted else terms
            if change := line.change(own_terms):
                if not line.comparison:
                    older[_key(line)] = change
            elif line.claim and not audit:
                older[_key(line)] = "with --audit"
            else:
                self.add(line)
        self.older = Counter(change for key, change in older.items() if key not in self._lines and key[2])
        self._lines = {key: line for key, line in self._lines.items() if not line.is_repeated(again=again)}
        self._journal = Journal(folder / JOURNAL_FILE)

    def repeat(self, line: JournalEntry) -> None:
        """Let a run count as not made. Its line stays in the file."""
        del self._lines[_key(line)]
        self.changes[line.student] += 1

    def note_sample(self, claims: list[JournalEntry], sample: list[JournalEntry]) -> None:
        """Append which claims are repeated and, only then, which are accepted: a kill between them accepts none.

        Raises:
            OSError: The lines cannot be written.
        """
        drawn = set(map(_key, sample))
        for line in sorted(claims, key=lambda line: _key(line) not in drawn):
            assert line.claim is not None
            state = ClaimState.DRAWN if _key(line) in drawn else ClaimState.ACCEPTED
            self._append(
                msgspec.structs.replace(line, claim=Claim(line.claim.trace_digest, state, self._audit))
            )

    def note(self, outcome: GradingOutcome, submission: str, test: str) -> JournalEntry:
        """Append the outcome of a task.

        Raises:
            OSError: The line cannot be written.
        """
        task, result = outcome.task, outcome.result
        earlier = self._lines.get((task.student, submission, test, task.seed, task.comparison))
        line = JournalEntry(
            student=task.student,
            submission=submission,
            test=test,
            seed=task.seed,
            verdict=result.verdict if result else Verdict.PASSED,
            refused=outcome.refused,
            refusal=outcome.refusal,
            found=outcome.found if outcome.refused else "",
            unjudged=outcome.unjudged,
            broke=_signature(result, task.implementation) if result else None,
            lab_ns=result.lab_ns if result else 0,
            slow_ns=result.slow_ns if result else 0,
            cpu_seconds=round(result.cpu_seconds, 3) if result else 0.0,
            tries=outcome.tries,
            not_judged=result.not_judged if result else (),
            schedule=SIMULATOR_VERSION,
            checks=CHECKS,
            terms=self._terms if task.mode.isolate else _without_isolation(self._terms),
            claim=Claim(result.trace_digest) if result and outcome.is_claim else None,
            difference=_difference(earlier, result) if earlier and result else "",
            comparison=task.comparison,
        )
        self._append(line)
        return line

    def _append(self, line: JournalEntry) -> None:
        self._journal.append(line)
        self._lines[_key(line)] = line
        self._note(line)

    def close(self) -> None:
        """Close the file."""
        self._journal.close()


def _difference(earlier: JournalEntry, result: Result) -> str:
    """Say how a run differs from the earlier entry, if that is a claim."""
    if earlier.claim is None:
        return ""
    run = f"{result.id} with seed {result.seed} was reported as passed by the submission"
    if result.verdict is not Verdict.PASSED:
        return f"{run}, but the audit's verdict is {result.verdict.value}"
    claimed = earlier.claim.trace_digest, earlier.lab_ns, earlier.slow_ns, _skipped_checks(earlier)
    if claimed != (result.trace_digest, result.lab_ns, result.slow_ns, _skipped_checks(result)):
        return f"{run}; it passed in the audit too, but the two runs differ"
    return ""


def _skipped_checks(run: JournalEntry | Result) -> list[tuple[str, ...]]:
    """The names, without the sentences: another release may word those differently."""
    return [each.oracles for each in run.not_judged]


def _without_isolation(terms: RunConditions) -> RunConditions:
    return msgspec.structs.replace(terms, isolate=False)


def _signature(result: Result, implementation: str) -> FailureSignature | None:
    """A run that is not applicable is no failure in other commands, but here the staff needs to know its reason."""
    if result.failure is not None and result.verdict is Verdict.NOT_APPLICABLE:
        return FailureSignature.of(result.failure)
    return failure_signature(result, implementation)


def _key(line: JournalEntry) -> _Key:
    return line.student, line.submission, line.test, line.seed, line.comparison
