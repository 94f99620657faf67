"""Decides how ``test``, ``stress``, ``chaos`` or ``gotest`` has ended.

A command only gathers facts in a :class:`CommandEnding`. The last line, the exit code, JSON, JUnit and
``raftkit runs`` all take their verdict and their counts from it, so they cannot disagree.

Exit code 0 means that a test has passed, and that nothing was proved against the implementation. So a command fails
with a confirmed finding, even if every run has passed. ``raftkit/sessions/batch/tally/findings.py`` decides that.

Every change must keep these invariants:

- The verdict follows from the fields of ``CommandEnding`` alone, so a command can ask for it at any time.
- Each planned run is in exactly one of the ``Counts``.
- No trouble, such as an error of raftkit or a lost report, turns a failure into a doubt. It only prevents a pass.
- Once a command has made runs and has ended, only a closed output, or a signal that has cost runs, goes before a
  failure: the command is then interrupted.
- The exit code follows from the verdict, except that an implementation that cannot be loaded is always a usage error.

No part passes if an inference has excused all of its tests, except for the few storms and scenarios that ``raftkit
test`` adds by itself. A safety rule that breaks in the run that learns names fails the command. In ``gotest``, only
two leaders in a term and two commands at an index count there, since a lab's tester may have its own rules for gaps
and snapshots.
"""

from collections import Counter
from collections.abc import Collection, Sequence
from dataclasses import dataclass
from enum import StrEnum
from typing import Any, Self

from raftkit.course.names import shown_part
from raftkit.model import (
    NO_SAVING,
    NO_SNAPSHOTS,
    BehaviourWarning,
    DroppedViolation,
    Result,
    Verdict,
    skipped_checks_of,
    suspicions_of,
)
from raftkit.report.checks.unchecked import suspicion_lines
from raftkit.report.checks.warning_summary import warning_lines
from raftkit.report.failure.side_failure import ReportedSideFailure
from raftkit.support.exit_codes import Exit
from raftkit.support.text import pluralize, sanitize_line

GO_TEST_REFUSES = "go test would refuse the lab"


class RunVerdict(StrEnum):
    """How a command ended."""

    PASSED = "passed"
    FAILED = "failed"
    INCONCLUSIVE = "inconclusive"
    """Nothing failed, but something could not be judged."""
    INTERRUPTED = "interrupted"
    INCOMPLETE = "incomplete"
    """It still runs, or its process was killed."""
    EMPTY = "empty"
    """There was nothing to run, or no test was applicable."""


EXITS = {
    RunVerdict.PASSED: Exit.PASSED,
    RunVerdict.FAILED: Exit.FAILED,
    RunVerdict.INCONCLUSIVE: Exit.FAULT,
    RunVerdict.INTERRUPTED: Exit.INTERRUPTED,
    RunVerdict.INCOMPLETE: Exit.FAULT,
    RunVerdict.EMPTY: Exit.NOTHING,
}
_WORDS: dict[str, str] = {
    RunVerdict.PASSED: "PASS",
    RunVerdict.FAILED: "FAIL",
    RunVerdict.EMPTY: "NOTHING RUN",
}


def verdict_word(verdict: str) -> str:
    """Return the word with which a last line begins."""
    return _WORDS.get(verdict, verdict.upper())


@dataclass(frozen=True, slots=True, kw_only=True)
class Counts:
    """What has become of the planned runs. Each of them is in exactly one count.

    Attributes:
        inconclusive: Vacuous runs, and errors of raftkit or of the machine.
        excused: Failures that the injected pauses of ``gotest --harsh`` can excuse.
        over_limit: Runs behind the one in which their seed reached the total limit.
        missing: Runs without a result, because the command has ended early.
    """

    passed: int = 0
    failed: int = 0
    inconclusive: int = 0
    excused: int = 0
    not_applicable: int = 0
    over_limit: int = 0
    missing: int = 0

    @classmethod
    def of(cls, verdicts: Counter[Verdict], *, excused: int, missing: int) -> Self:
        """Count runs by their verdicts. The ``excused`` ones are among those that are not applicable."""
        # NOT_RUN is among the failing verdicts, because its seed has exceeded the total limit. It has its own count.
        over_limit = verdicts[Verdict.NOT_RUN]
        return cls(
            passed=verdicts[Verdict.PASSED],
            failed=sum(count for verdict, count in verdicts.items() if verdict.is_failure) - over_limit,
            inconclusive=sum(count for verdict, count in verdicts.items() if verdict.is_inconclusive),
            excused=excused,
            not_applicable=verdicts[Verdict.NOT_APPLICABLE] - excused,
            over_limit=over_limit,
            missing=missing,
        )

    @property
    def made(self) -> int:
        return self.passed + self.failed + self.inconclusive + self.excused + self.not_applicable

    @property
    def not_run(self) -> int:
        return self.over_limit + self.missing

    @property
    def shown(self) -> dict[str, int]:
        """The five counts that every report has, by their names in JSON."""
        return {
            "passed": self.passed,
            "failed": self.failed,
            "inconclusive": self.inconclusive + self.excused,
            "not_run": self.not_run,
            "not_applicable": self.not_applicable,
        }


def count_texts(shown: dict[str, int], verdict: str = "") -> list[str]:
    """Word the counts, as in ``["0 passed", "2 not run"]``.

    A count of 0 is named only for the passes, and for the failures of a command that has failed for another reason.
    """
    always = ("passed", "failed") if verdict == RunVerdict.FAILED else ("passed",)
    return [f"{count:,} {name.replace('_', ' ')}" for name, count in shown.items() if count or name in always]


def skipped_texts(skipped_checks: Collection[str]) -> list[str]:
    """Return ``["2 checks skipped"]`` for a verdict line, or an empty list if all checks ran."""
    if not skipped_checks:
        return []
    return [f"{pluralize(len(skipped_checks), 'check')} skipped"]


@dataclass(frozen=True, slots=True, kw_only=True)
class CommandEnding:
    """The facts from which a command's verdict follows.

    Attributes:
        skipped_checks: The names of the checks that some run has skipped. They never change the verdict.
        suspicions: Those of them that were skipped at an apparent violation. The user should look into that before
            running other tests, so a pass with one suggests none.
        lacks_tests: Whether a run is missing that a pass needs. A batch needs only one seed of each test.
        fails_on_finding: Whether a finding is confirmed, or there is any and ``--fail-on-warnings`` is given.
        go_test_refusal: Why plain ``go test`` would run no test of the lab. Only ``gotest`` fails for that.
        side_failure: A safety rule that was broken outside the tests.
        excused_parts: A sentence on each part of which an inference has excused every test.
        troubles: What has ended the command early, or puts its results in doubt, such as a lost report.
        changed_files: The files that have changed during the session. No result is of the changed ones. If that has
            ended the runs early, it is among the troubles, too.
        refusal: Why the implementation could not be loaded.
        was_signalled: Whether Ctrl-C or another signal has come.
        has_lost_output: Whether the terminal or the output pipe was closed.
        is_endless: Whether the seeds have no end.
        is_under_way: Whether the command is still making runs.
    """

    counts: Counts
    skipped_checks: frozenset[str] = frozenset()
    suspicions: frozenset[DroppedViolation] = frozenset()
    lacks_tests: bool = False
    fails_on_finding: bool = False
    go_test_refusal: BehaviourWarning | None = None
    side_failure: ReportedSideFailure | None = None
    excused_parts: tuple[str, ...] = ()
    troubles: tuple[str, ...] = ()
    changed_files: tuple[str, ...] = ()
    refusal: str = ""
    was_signalled: bool = False
    has_lost_output: bool = False
    is_endless: bool = False
    is_under_way: bool = False

    @classmethod
    def of(cls, results: Collection[Result], planned: int = 0) -> Self:
        """Return the ending of so many ``planned`` runs, all of which a pass needs."""
        counts = Counts.of(
            Counter(result.verdict for result in results),
            excused=sum(result.is_excused for result in results),
            missing=max(0, planned - len(results)),
        )
        skipped_checks: frozenset[str] = frozenset()
        for result in results:
            skipped_checks |= skipped_checks_of(result.not_judged, result.remarks, result.warnings)
        return cls(
            counts=counts,
            skipped_checks=skipped_checks,
            suspicions=suspicions_of(each for result in results for each in result.not_judged),
            lacks_tests=bool(counts.missing),
        )

    @property
    def verdict(self) -> RunVerdict:
        """The first that applies: an interruption goes before a failure, and that before any doubt."""
        counts = self.counts
        if self.is_under_way:
            return RunVerdict.INCOMPLETE
        if self.refusal and not counts.made:
            return RunVerdict.EMPTY  # after a refusal in mid-session, the earlier runs still count
        # Once every run has its verdict, a signal only cuts the search for causes short.
        has_runs_left = counts.missing or self.is_endless or not counts.made
        if self.has_lost_output or (self.was_signalled and has_runs_left):
            return RunVerdict.INTERRUPTED
        if self.has_failure:
            return RunVerdict.FAILED  # no later trouble takes a failure back
        if counts.inconclusive or self.lacks_tests or self.excused_parts or self.troubles or self.refusal:
            return RunVerdict.INCONCLUSIVE
        return RunVerdict.PASSED if counts.passed else RunVerdict.EMPTY

    @property
    def has_failure(self) -> bool:
        """Whether something was proved against the implementation, in a run or outside the runs."""
        fails_outside_runs = self.fails_on_finding or self.side_failure or self.go_test_refusal
        return bool(self.counts.failed or self.counts.over_limit or fails_outside_runs)

    @property
    def reasons(self) -> list[str]:
        """The lines that say why a command has not passed, where no single test shows that."""
        reasons = self.side_failure.lines() if self.side_failure else []
        if self.go_test_refusal:
            reasons += warning_lines(self.go_test_refusal, "error: ")
        return [*reasons, *self.excused_parts]

    @property
    def notes(self) -> list[str]:
        """What a last screen must say beside the failures: the suspicions, and the ``reasons``."""
        return [*suspicion_lines(self.suspicions), *self.reasons]

    def count_texts(self, findings: Sequence[str] = ()) -> list[str]:
        """Return the counts of a last line, the passes first. ``findings`` are the texts that count those."""
        refused = [GO_TEST_REFUSES] if self.go_test_refusal else []
        counts = count_texts(self.counts.shown, self.verdict)
        return [*counts, *findings, *refused, *skipped_texts(self.skipped_checks)]

    @property
    def exit_code(self) -> Exit:
        return Exit.USAGE if self.refusal else EXITS[self.verdict]

    @property
    def has_passed(self) -> bool:
        """Whether something was tested, and all is well."""
        return self.verdict is RunVerdict.PASSED

    @property
    def suggests_tests(self) -> bool:
        """Whether the last screen may say what to test next."""
        return self.has_passed and not self.suspicions

    @property
    def word(self) -> str:
        """What the last line begins with."""
        return verdict_word(self.verdict)

    @property
    def style(self) -> str:
        """The colour of the last line."""
        if self.has_passed:
            return "bold green"
        return "bold red" if self.verdict is RunVerdict.FAILED else "bold yellow"

    def as_json(self) -> dict[str, Any]:
        """Return the fields that all JSON reports share."""
        suspected = sorted({each.check for each in self.suspicions})
        return {
            "verdict": self.verdict.value,
            "counts": self.counts.shown,
            "not_run": self.counts.not_run,
            **({"skipped_checks": sorted(self.skipped_checks)} if self.skipped_checks else {}),
            **({"skipped_at_violations": suspected} if suspected else {}),
            **({"go_test_refusal": self.go_test_refusal.summary} if self.go_test_refusal else {}),
            **({"side_failure": self.side_failure.as_json()} if self.side_failure else {}),
            **({"excused_parts": self.excused_parts} if self.excused_parts else {}),
            **({"changed_files": self.changed_files} if self.changed_files else {}),
        }


# A part does not pass if an inference has excused all of its tests, because the inference may be wrong.
#
# A follower that overwrites its log with each request looks like one that compacts, and so ends every test of 2B early.

_REASONS = {
    NO_SNAPSHOTS: "the app compacts its log. Add `compacts = True` or `compacts = False` to the adapter",
    NO_SAVING: "the app loads no state at startup. Make it load its state first, or add `saves = False` to the adapter",
}
_OTHER_DESIGN = "the tests do not apply to the design of this Raft. Run more tests of that part"


class ExcusedParts:
    """Finds the parts of which an inference has excused every test. It takes the runs of a command in any order."""

    def __init__(self) -> None:
        self._judged: set[str] = set()
        self._inferences: set[tuple[str, str]] = set()

    def add(self, part: str, verdict: Verdict, inference: str) -> None:
        """Take one run. ``inference`` is as in ``Result``."""
        if inference:
            self._inferences.add((part, inference))
        elif verdict is not Verdict.NOT_APPLICABLE:
            self._judged.add(part)

    def sentences(self) -> tuple[str, ...]:
        """Say for each such part what was inferred, and what the user can do."""
        return tuple(
            f"part {sanitize_line(shown_part(part))} did not pass: raftkit counted none of its tests, because "
            f"it inferred that {_REASONS.get(inference, _OTHER_DESIGN)}"
            for part, inference in sorted(self._inferences)
            if part not in self._judged
        )
