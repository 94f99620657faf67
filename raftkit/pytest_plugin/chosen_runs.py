"""The runs that ``raftkit test`` has chosen. It knows them before pytest starts, so that none can go uncounted."""

from __future__ import annotations

import os
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from raftkit.report.checks.check_summary import ReportedFinding
    from raftkit.report.ending import CommandEnding
    from raftkit.report.reported_result import ReportedResult
    from raftkit.suite import Test


@dataclass(frozen=True, slots=True, kw_only=True)
class ChosenRuns:
    """The tests, each with its seeds.

    Attributes:
        is_repeat: Whether each test has only the seeds with which it has failed.
    """

    tests: list[tuple[Test, list[int]]]
    is_repeat: bool = False

    @property
    def own_seeds(self) -> dict[str, list[int]]:
        """The seeds of the tests of a repeat, by ``/path/suite.yaml::TestX``."""
        tests = self.tests if self.is_repeat else []
        return {f"{Path(test.suite).resolve()}::{test.id}": seeds for test, seeds in tests}

    @property
    def root(self) -> str:
        """The folder from which reports name tests: the current one, or one above suites that lie elsewhere."""
        here = os.getcwd()
        folders = [Path(test.suite).resolve().parent for test, _ in self.tests]
        if all(folder.is_relative_to(here) for folder in folders):
            return here
        return os.path.dirname(os.path.commonpath(folders))

    @property
    def by_part(self) -> Counter[str]:
        """How many runs each part has."""
        return Counter(test.part for test, seeds in self.tests for _ in seeds)

    def junit_xml(
        self,
        records: Iterable[tuple[str, ReportedResult]],
        ending: CommandEnding,
        seconds: float,
        findings: Sequence[ReportedFinding],
    ) -> bytes:
        """Return a report with a case for each run, named as pytest names it. Each record comes with its suite."""
        from raftkit.report.files.junit import (
            NOT_RUN,
            JunitCase,
            command_junit_xml,
            finding_case,
            junit_outcome,
        )

        known = {(Path(suite), record.result.id, record.result.seed): record for suite, record in records}
        cases: dict[tuple[str, str, int], JunitCase] = {}
        repeated_seeds = {seed for seeds in self.own_seeds.values() for seed in seeds}
        root = self.root
        for test, seeds in self.tests:
            suite = Path(test.suite).resolve()
            for seed in seeds:
                record = known.get((suite, test.id, seed))
                outcome = junit_outcome(record) if record else NOT_RUN
                # As in pytest's own report, the message has all the text. Some CI systems show nothing else.
                if outcome and outcome.text:
                    outcome = replace(outcome, message=outcome.text)
                cases[test.suite, test.id, seed] = JunitCase(
                    classname=".".join(suite.relative_to(root).parts),
                    name=test.id if len(repeated_seeds or seeds) == 1 else f"{test.id}[{seed}]",
                    seconds=record.result.wall_seconds if record else 0,
                    outcome=outcome,
                )
        found = []
        for test, finding in with_tests(findings, [test for test, _ in self.tests]):
            run = cases[test.suite, test.id, finding.record.result.seed]
            found.append(finding_case(run.classname, run.name, finding))
        return command_junit_xml("pytest", list(cases.values()), ending, seconds, found)


def with_tests(
    findings: Sequence[ReportedFinding], tests: Sequence[Test]
) -> list[tuple[Test, ReportedFinding]]:
    """Return each finding with its test. A finding names it as a batch would, since two suites may share an id."""
    if not findings:
        return []
    from raftkit.runs.batch.plan.subjects import name_tests  # slow to import

    by_name = {planned.name: test for planned, test in zip(name_tests(tests), tests, strict=True)}
    return [(by_name[finding.record.result.id], finding) for finding in findings]
