"""The report of an exceeded limit states the limit and the measured value, whatever the finders have added."""

from dataclasses import replace

import pytest

from raftkit.model import (
    Code,
    Explanation,
    ExplanationStep,
    Failure,
    Result,
    SourceLine,
    UnrelatedStep,
    Verdict,
)
from raftkit.model.failure_kinds import KINDS, Trait, has_trait, is_overdue
from raftkit.report.failure.short_failure import Detail, cause_and_code, short_report
from raftkit.report.reported_result import ReportedResult

CODE = Code(
    file="raft.py", line=7, function="f", lines=(SourceLine(file="raft.py", line=7, function="f", text="x"),)
)
BLANK = Explanation(source="", rule="")
FINDING = UnrelatedStep(cause="entry_deleted", text="S1 cut its log", advice="keep it", code=CODE)
ADDITIONS = {
    "nothing": None,
    "story": replace(BLANK, moments=(ExplanationStep(text="S0 sent the most"),)),
    "hint": replace(BLANK, broken_by="S0 sent the most", is_proved=False),
    "cause": replace(BLANK, broken_by="S0 did it", is_proved=True),
    "finding": BLANK.with_findings([FINDING]),
}
TIGHT = Detail(cause=1, prose=1, source=1, has_extras=False)


def limit(kind: str, explanation: Explanation | None, code: Code | None = None) -> Failure:
    return Failure(
        kind=kind,
        summary="too much",
        expected="at most 60",
        observed="80 in 1s",
        advice="send less",
        explanation=explanation,
        code=code,
    )


def report(failure: Failure, detail: Detail = TIGHT) -> list[str]:
    result = Result(id="T", part="2B", title="t", verdict=Verdict.FAILED, seed=1, failure=failure)
    return short_report(ReportedResult(result=result, repeat=""), 80, detail)


@pytest.mark.parametrize("addition", ADDITIONS)
def test_each_limit_has_its_facts_once_and_first_and_its_advice(addition: str) -> None:
    for kind in KINDS:
        if has_trait(kind, Trait.BUDGET) or is_overdue(kind):
            failure = limit(kind, ADDITIONS[addition])
            for lines in (report(failure)[1:], cause_and_code(failure, "", 2, 80, TIGHT)):
                rows = [" ".join(line.split()) for line in lines]
                assert rows[:2] == ["limit at most 60", "seen 80 in 1s"], kind
                assert (sum("80 in 1s" in row for row in rows), rows.count("try send less")) == (1, 1), kind


def test_a_deadline_keeps_only_its_limit_if_the_source_needs_the_room() -> None:
    failure = limit("AgreementFailed", ADDITIONS["cause"], CODE)
    assert report(failure)[1:3] == ["  limit   at most 60", "  cause   S0 did it"]
    assert "  seen    80 in 1s" in report(failure, Detail())


def test_a_count_keeps_both_numbers_if_the_source_needs_the_room() -> None:
    failure = replace(limit("RpcFlood", ADDITIONS["hint"], CODE), observed="80 in 1s; the last went to S0")
    assert report(failure)[1:3] == ["  limit   at most 60", "  seen    80 in 1s"]


def test_a_broken_rule_has_no_limit() -> None:
    assert not any(line.startswith("  limit") for line in report(limit("VotedTwice", BLANK)))
