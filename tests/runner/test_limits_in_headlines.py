"""The headline of an exceeded count, size or deadline names the limit, since it is on even the smallest screen."""

from dataclasses import replace
from pathlib import Path

import pytest

from raftkit.model import Code, Explanation, UnrelatedStep
from raftkit.report.failure.short_failure import Detail, short_report
from raftkit.report.reported_result import ReportedResult

REFERENCE = (Path(__file__).parents[2] / "impls/reference/raft.py").read_text()
TIGHT = Detail(cause=1, prose=1, source=1, has_extras=False)


def rows(result):
    return [
        " ".join(line.split()) for line in short_report(ReportedResult(result=result, repeat=""), 80, TIGHT)
    ]


@pytest.mark.parametrize(
    ("steps", "kind", "ending"),
    [
        ("- check_rpcs: {at_most: 1}", "TooManyRPCs", "but the limit is 1"),
        ("- check_bytes: {at_least: 9000000}", "TooFewBytes", "but the minimum is 9,000,000"),
        ("- check_saved_state: {bytes_below: 2}", "SavedStateTooLarge", "but must stay below 2"),
        ("- disconnect: all\n- check_one_leader", "NoLeader", "within about 5 s"),
        ("- disconnect: all\n- agree: {command: 1, servers: 1}", "AgreementFailed", "within 10 s"),
    ],
)
def test_the_headline_names_the_limit(run, steps, kind, ending):
    result = run(f"- sleep: 2s\n{steps}\n", REFERENCE)
    assert result.failure.kind == kind
    assert ending in " ".join(rows(result)[:2])


def test_a_count_keeps_its_period_and_its_advice_beside_a_finding(run):
    result = run(
        "- sleep: 2s\n- let: {old: rpcs}\n- sleep: 1s\n- check_rpcs: {since: old, at_most: 1}\n", REFERENCE
    )
    finding = UnrelatedStep(
        cause="entry_deleted",
        text="S1 cut its log",
        advice="keep it",
        code=Code(file="raft.py", line=7, function="f", lines=()),
    )
    explanation = Explanation(source="", rule="").with_findings([finding])
    shown = rows(
        replace(result, failure=replace(result.failure, explanation=explanation, advice="send less"))
    )
    assert shown[0].endswith("RPCs were sent in 1.000s, but the limit is 1")
    assert "try send less" in shown
