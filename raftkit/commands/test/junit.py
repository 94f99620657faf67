"""The JUnit report of ``raftkit test``.

pytest's own report would lack all that is decided after a test has ended, such as the total limit and findings.
This one names its cases as pytest would, so that a CI system sees the same tests either way.
"""

import os
from dataclasses import replace
from pathlib import Path

from raftkit.commands.test.selection import suite_path, tests_of_findings
from raftkit.report.files.junit import NOT_RUN, JunitCase, command_junit_xml, finding_case, junit_outcome
from raftkit.sessions.test_session.plan import SessionPlan
from raftkit.sessions.test_session.results import SessionResults
from raftkit.suite import Test


def junit_report(results: SessionResults, tests: list[Test]) -> bytes:
    """Return a report with a case for each run, also for those that were not made, and one for each finding."""
    cases = _cases_of_runs(results)

    finding_cases = []
    findings = results.outcome.check_summary().findings
    for finding, test in zip(findings, tests_of_findings(findings, tests), strict=True):
        case = cases[suite_path(test), test.id][finding.record.result.seed]
        finding_cases.append(finding_case(case.classname, case.name, finding))

    # The plan goes seed by seed, but the report lists all runs of a test together.
    run_cases: list[JunitCase] = []
    for cases_of_test in cases.values():
        run_cases += cases_of_test.values()
    outcome = results.outcome
    return command_junit_xml("pytest", run_cases, outcome.ending, outcome.wall_seconds, finding_cases)


def _cases_of_runs(results: SessionResults) -> dict[tuple[str, str], dict[int, JunitCase]]:
    """Return the case of each run, by its suite and test, and then by its seed."""
    plan = results.ledger.plan
    known_results = results.ledger.known
    root_folder = _root_folder(plan)
    cases: dict[tuple[str, str], dict[int, JunitCase]] = {}
    for position, run in enumerate(plan.runs):
        classname = ".".join(Path(run.suite).relative_to(root_folder).parts)
        result = known_results.get(position)
        outcome = NOT_RUN if result is None else junit_outcome(results.records.record(position, result))
        if outcome and outcome.text:
            # As in pytest's own report, the message has all of the text. Some CI systems show nothing else.
            outcome = replace(outcome, message=outcome.text)
        seconds = 0 if result is None else result.wall_seconds
        case = JunitCase(classname=classname, name=run.name, seconds=seconds, outcome=outcome)
        cases.setdefault((run.suite, run.test), {})[run.seed] = case
    return cases


def _root_folder(plan: SessionPlan) -> str:
    """Return the folder from which suites are named: the current one, or one above suites that are elsewhere."""
    current_folder = os.getcwd()
    suite_folders = {Path(run.suite).parent for run in plan.runs}
    if all(folder.is_relative_to(current_folder) for folder in suite_folders):
        return current_folder
    # One level up, so that the included suites are called "suites.2A.yaml" wherever raftkit is installed.
    return os.path.dirname(os.path.commonpath(list(suite_folders)))
