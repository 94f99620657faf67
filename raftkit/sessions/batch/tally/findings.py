"""Counts the checked runs of a command, groups what they have found, and says whether that fails the command.

A finding is *confirmed*, and so a safety violation, if its run has evidence and a repeat with its seed has, too. Until
that repeat is made, the command can neither pass nor fail by it. A run with evidence always goes before one without,
so no unconfirmed finding can hide a violation.

Every change must keep these invariants:

- Only a confirmed finding fails a command, unless ``--fail-on-warnings`` is given. A confirmation is never taken back.
- A finding with evidence that awaits its repeat keeps the command from passing: it is among the ``errors``, unless
  another one is confirmed.
- The counts, and the run that is chosen for each kind, do not depend on the order in which runs end. That is why ties
  are broken by ``min`` and ``max``, and never by which came first.
"""

import re
from bisect import bisect_left
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from pathlib import Path

import msgspec

from raftkit.model import INVARIANT_VIOLATION, SECOND, DroppedViolation, Failure, Verdict
from raftkit.model.harshness import Harshness
from raftkit.report.checks.check_summary import NONE_CHOSEN, CheckExtent, CheckSummary, ReportedFinding
from raftkit.report.defects import find_defects
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.explaining.safety_violations import is_safety_violation
from raftkit.sessions.batch.plan.crash_tests import (
    CRASH_TESTS,
    REFUSED_VOTES,
    planned_crash_test,
    spec_of_run,
)
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.record.result_writer import case_folder
from raftkit.sessions.batch.tally.failure_groups import GROUPS_IN_SUMMARY, for_screen, reported_run
from raftkit.support.text import sanitize_line

LATENESS_NS = (5 * SECOND, 15 * SECOND, 45 * SECOND)
"""A mistake that comes early in its run is cheap to explain, and has a short story. Times are compared only by these
bounds, so that a finding is not explained again for each run in which it comes a little earlier."""


@dataclass(frozen=True, slots=True)
class FindingRun:
    """A checked run that has found something, as the failure of a batch with the options that repeat it.

    It is stored like one, too. So ``why``, ``timeline``, ``debug`` and ``replay`` need not know of findings.

    Attributes:
        place: Sorts the runs as one job would make them, and the findings of one run by their time.
    """

    spec: BatchSpec
    entry: Entry
    place: tuple[int, ...]

    @property
    def broke(self) -> FailureSignature:
        """What it has found."""
        assert self.entry.broke is not None
        return self.entry.broke

    @property
    def condition(self) -> Harshness | None:
        """The harsh condition, as the options that repeat the run name it."""
        return self.spec.mode.condition

    @property
    def lateness(self) -> int:
        """0 for a mistake that is as early as it needs to be."""
        return bisect_left(LATENESS_NS, self.broke.moment_ns)

    @property
    def rank(self) -> tuple[bool, int, tuple[int, ...]]:
        """Of several runs with one kind of finding, the one with the lowest rank is shown."""
        return not self.broke.has_evidence, self.lateness, self.place


class Findings:
    """What the checked runs of a batch have shown so far.

    Attributes:
        expects_checks: Whether the user would take silence for a clean check.
        skipped_checks: The names of the checks that some checked run has skipped.
        suspicions: Those of them that were skipped at an apparent violation.
        news: Findings that have their cause, and have not been shown yet.
    """

    def __init__(self, folder: Path, spec: BatchSpec) -> None:
        self.folder, self._spec = folder, spec
        self._best: dict[tuple[str, ...], FindingRun] = {}
        """For each kind, the run in which it comes earliest, which is the cheapest to explain."""
        self._repeated: set[str] = set()
        """The folders of the runs that were made again."""
        self._confirmed: dict[tuple[str, ...], FindingRun] = {}
        """The kinds that are safety violations, each with the last run that has confirmed it."""
        self._first_seen: dict[tuple[str, ...], tuple[int, ...]] = {}
        """Where each kind was first seen. A better run for one kind so changes the rank of no other."""
        self._counts = Counter[frozenset[tuple[str, ...]]]()
        """How many runs have had exactly these kinds."""
        self._extent = CheckExtent()
        self._reason = 0, ""
        """That of the run with the fewest rules, behind their number. So it is the same in any order of runs."""
        self.has_oracles = self.expects_checks = False
        self.news: list[ReportedFinding] = []
        self.skipped_checks: frozenset[str] = frozenset()
        self.suspicions: frozenset[DroppedViolation] = frozenset()
        self._not_started = ""

    def add(self, entry: Entry) -> None:
        """Count the checked runs of a seed."""
        for number, check in enumerate(entry.checks):
            self._count(check)
            self.skipped_checks = self.skipped_checks.union(check.skipped_checks)
            self.suspicions = self.suspicions.union(check.suspicions)
            if check.could_not_start:
                self._not_started = max(self._not_started, check.blind_spot)  # the same in any order of runs
            if check.crash_test and not check.broke:
                continue  # it is raftkit's own test, so it is no clean check of the user's
            self.has_oracles |= check.has_oracles and not check.crash_test
            found = [*filter(None, [check.broke]), *check.violations]
            self._counts[frozenset(broke.key for broke in found)] += 1
            for rank, broke in enumerate(found):
                run = self._as_failure(entry, check, broke, (number, rank))
                self._first_seen[broke.key] = min(self._first_seen.get(broke.key, run.place), run.place)
                self._best[broke.key] = min(self._best.get(broke.key, run), run, key=lambda each: each.rank)

    def note_repeat(self, run: FindingRun, failure: Failure | None) -> None:
        """Take the failure, if any, with which a finding's run has ended again. Any thread may call this."""
        if run.broke.has_evidence and is_safety_violation(failure):
            self._confirmed[run.broke.key] = run
        self._repeated.add(run.entry.folder)

    @property
    def fail_command(self) -> bool:
        """Whether one is confirmed, or the user has asked to fail on any."""
        return bool(self._confirmed) or (self._spec.mode.fail_on_remarks and bool(self._best))

    def _count(self, check: CheckedRun) -> None:
        old, rules = self._extent, check.rules
        if check.crash_test == REFUSED_VOTES:
            self._extent = replace(
                old,
                with_refused_votes=old.with_refused_votes + (not check.blind_spot),
                why_no_refused_votes=max(old.why_no_refused_votes, check.blind_spot),
            )
            return
        if check.crash_test:
            self._extent = replace(
                old,
                with_crashes=old.with_crashes + (not check.blind_spot),
                why_no_crashes=max(old.why_no_crashes, check.blind_spot),
            )
            return
        if check.blind_spot:
            reason = rules, check.blind_spot
            self._reason = min(self._reason, reason) if self._reason[1] else reason
        if not check.is_checked:
            self._extent = _with_unchecked(old, check)
            return
        self._extent = replace(
            old,
            runs=old.runs + 1,
            with_slow_places=old.with_slow_places + _has_injected_pauses(check),
            in_part=old.in_part + bool(check.blind_spot),
            with_fields=old.with_fields + bool(rules),
            only_messages=old.only_messages + (check.rules == 0),
            fewest_rules=min(filter(None, (old.fewest_rules, rules)), default=0),
            most_rules=max(old.most_rules, rules),
        )

    @property
    def errors(self) -> list[str]:
        """The sentences that keep a command from passing: each names a check that was due, and was not made."""
        errors = []
        if self._not_started and self._spec.mode.checks_rules:
            errors.append(sanitize_line(self._not_started))
        awaits_repeat = any(
            run.broke.has_evidence and run.entry.folder not in self._repeated for run in self.first_runs
        )
        if awaits_repeat and not self._confirmed:
            errors.append("a run shows a safety violation, but raftkit could not repeat it to confirm that")
        return errors

    @property
    def runs(self) -> int:
        """How many runs were really checked."""
        return self._extent.runs

    @property
    def extent(self) -> CheckExtent:
        """How much was checked."""
        if not (self._counts or self.expects_checks):
            return self._extent
        from raftkit.invariants.check import CHECKED_RULES  # slow to import

        reason = self._reason[1] if self._counts else NONE_CHOSEN
        return replace(self._extent, rules=len(CHECKED_RULES), reason=reason)

    @property
    def first_runs(self) -> list[FindingRun]:
        """Of each kind, the run in which it comes early; of several, the one that a batch with one job makes first."""
        runs = sorted(
            self._best.values(), key=lambda run: (not run.broke.has_evidence, self._first_seen[run.broke.key])
        )
        return runs[:GROUPS_IN_SUMMARY]

    def fall_back_on(self, explained: Sequence[FindingRun]) -> None:
        """After Ctrl-C, show each kind by its last run that has a cause, and not by a better one that has none yet."""
        # A violation must be shown by a run that has a folder, and no run without evidence may take its place.
        for kind, run in self._confirmed.items():
            if self._best[kind].entry.folder not in self._repeated:
                self._best[kind] = run
        for run in explained:
            if run.broke.has_evidence == self._best[run.broke.key].broke.has_evidence:
                self._best[run.broke.key] = run

    def summary(self, *, is_kept: bool) -> CheckSummary:
        """Return all of it for a report, which names folders only if they are kept."""
        return CheckSummary(findings=self._by_defect(is_kept), extent=self.extent)

    def _by_defect(self, is_kept: bool) -> list[ReportedFinding]:
        """Return the findings by what their folders say now, the confirmed ones first.

        Kinds with one line of code are one finding.
        """
        records = [
            (for_screen(reported_run(self.folder, run.spec, run.entry, is_kept)), run)
            for run in self.first_runs
        ]
        runs = {id(record): run for record, run in records}
        findings = []
        for defect in find_defects(record for record, _ in records):
            own = (defect.shown, *defect.records, *defect.likely)
            entries = [runs[id(record)].entry for record in own]
            kinds = {entry.broke.key for entry in entries if entry.broke}
            count = sum(count for found, count in self._counts.items() if found & kinds)
            confirmed = [record for record in own if runs[id(record)].broke.key in self._confirmed]
            record = confirmed[0] if confirmed else defect.shown
            shown = runs[id(record)]
            among = max(count, self._runs_able_to_show(entries))
            findings.append(
                ReportedFinding(
                    record,
                    shown.entry.folder,
                    shown.condition,
                    count,
                    self._spec.is_gotest,
                    among,
                    is_confirmed=bool(confirmed),
                    fails_command=bool(confirmed) or self._spec.mode.fail_on_remarks,
                )
            )
        return sorted(findings, key=lambda finding: not finding.is_confirmed)

    def _runs_able_to_show(self, entries: list[Entry]) -> int:
        extent = self._extent
        if self._spec.is_gotest and all(entry.test in CRASH_TESTS for entry in entries):
            return extent.with_crashes
        if self._spec.is_gotest and all(entry.test == REFUSED_VOTES for entry in entries):
            return extent.with_refused_votes
        needs_fields = all(entry.broke and entry.broke.kind == INVARIANT_VIOLATION for entry in entries)
        return extent.runs - extent.only_messages if needs_fields else extent.runs + extent.harsh_unchecked

    def _as_failure(
        self, entry: Entry, check: CheckedRun, broke: FailureSignature, place_in_seed: tuple[int, int]
    ) -> FindingRun:
        spec, seed = self._spec, entry.seed if check.seed is None else check.seed
        place = spec.seeds.index_of(entry.seed), spec.tests.index(spec.test(entry.test)), *place_in_seed
        if test := check.crash_test:
            failed = Entry(
                test=test, seed=seed, verdict=Verdict.FAILED, broke=broke, folder=case_folder(test, seed)
            )
            return FindingRun(spec_of_run(spec, planned_crash_test(test)), failed, place)
        step = broke.shape if broke.kind == INVARIANT_VIOLATION else ""
        condition = (check.condition or Harshness.INJECTED_PAUSES) if check.has_pauses else None
        mode = replace(
            spec.mode.under(condition),
            checks_rules=check.has_oracles,
            sought_step=step,
            fail_on_remarks=False,
        )
        # The step's name has come from another process, so it must not lead out of the folder.
        names = [
            case_folder(entry.test, seed),
            (check.condition or "harsh") if check.has_pauses else "checked",
            re.sub(r"\W", "_", step),
        ]
        failed = Entry(
            test=entry.test,
            seed=seed,
            verdict=Verdict.FAILED,
            broke=broke,
            folder="+".join(filter(None, names)),
        )
        return FindingRun(msgspec.structs.replace(spec, mode=mode), failed, place)


def _has_injected_pauses(check: CheckedRun) -> bool:
    return check.has_pauses and check.condition in (None, Harshness.CRASHES)


def _with_unchecked(extent: CheckExtent, check: CheckedRun) -> CheckExtent:
    """Count a run that only the tester has judged, by its harsh condition."""
    return replace(
        extent,
        only_tester=extent.only_tester + _has_injected_pauses(check),
        with_held_calls=extent.with_held_calls + (check.condition is Harshness.HELD_CALLS),
        with_slow_messages=extent.with_slow_messages + (check.condition is Harshness.SLOW_MESSAGES),
    )
