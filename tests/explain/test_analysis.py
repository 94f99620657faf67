"""Finders only add to a failure, and only a fact or a violation that leads to it is its cause."""

from dataclasses import fields, replace
from random import Random

import pytest
from stories import Story

from raftkit.explain.analysis import add_cause, analysis_of, with_analysis
from raftkit.explain.cause import Cause, Grounds, Hint
from raftkit.model import Code, CodeBasis, Failure, Result, Verdict
from raftkit.report.failure.short_failure import cause_of, headline, short_report
from raftkit.report.reported_result import ReportedResult
from raftkit.trace.history import RunHistory

BROKEN_RULE = Failure(
    kind="StateMachineSafetyViolated",
    summary="index 7 has two commands",
    expected="one command",
    observed="5 and 6",
    advice="advice of the check",
    servers=(1,),
    index=7,
)
CRASH = Failure(kind="IndexError", summary="server 1 raised IndexError", details="a stack", servers=(1,))
CRASH_LINE = Cause("", (), "", code=Code(file="raft.py", line=9, function="apply", basis=CodeBasis.CRASH))
ADDED = {"explanation", "advice", "code", "fields", "witness"}


def found(name, grounds, basis=CodeBasis.RULE, **more):
    code = Code(file="raft.py", line=40, function="store", basis=basis, headline=f"headline of {name}")
    return Cause(name, (1,), f"text of {name}", f"advice for {name}", code=code, grounds=grounds, **more)


def explained(failure, *causes):
    history, analysis = RunHistory(Story().events), analysis_of(failure)
    for cause in causes:
        analysis = add_cause(analysis, cause, failure, history)
    return with_analysis(failure, analysis)


def record(failure):
    result = Result(id="Test", part="", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    return ReportedResult(result=result, repeat="")


@pytest.mark.parametrize(
    ("grounds", "label"), [(Grounds.FACT, "cause"), (Grounds.VIOLATION, "cause"), (Grounds.INFERENCE, "hint")]
)
def test_only_a_cause_is_the_headline(grounds, label):
    failure = explained(BROKEN_RULE, found("one", grounds))
    assert cause_of(failure) == (label, "text of one")
    assert headline(record(failure)) == ("headline of one" if label == "cause" else BROKEN_RULE.summary)
    assert failure.code.is_hint == (label == "hint")


def test_what_the_check_saw_stands_before_a_hint():
    rows = short_report(record(explained(BROKEN_RULE, found("one", Grounds.INFERENCE))), 80)
    assert [row.split()[0] for row in rows[1:3]] == ["seen", "hint"]
    assert BROKEN_RULE.observed in rows[1]


def test_a_hint_does_not_replace_a_cause():
    failure = explained(BROKEN_RULE, found("one", Grounds.VIOLATION), found("two", Grounds.INFERENCE))
    told = failure.explanation
    assert (told.cause, told.is_proved, told.added_hint) == ("one", True, "text of two")
    assert failure.advice.index("advice for one") < failure.advice.index("advice for two")


def test_a_cause_that_rests_on_a_wrong_message_is_withdrawn():
    wrong_message = found("two", Grounds.INFERENCE, doubts_messages=True)
    failure = explained(BROKEN_RULE, found("one", Grounds.VIOLATION), wrong_message)
    assert cause_of(failure) == ("hint", "text of two")
    assert "advice for one" not in failure.advice


def test_a_hint_repeats_neither_the_sentences_nor_the_advice_of_the_cause():
    cause = replace(found("one", Grounds.VIOLATION), text="It applied. It skipped", advice="call Start()")
    hint = replace(found("two", Grounds.INFERENCE), text="It counted. It skipped", advice="call start()")
    failure = explained(BROKEN_RULE, cause, hint)
    assert (failure.explanation.added_hint, failure.advice) == ("It counted", cause.advice)


def test_a_cause_replaces_a_hint_and_its_advice():
    failure = explained(BROKEN_RULE, found("one", Grounds.INFERENCE), found("two", Grounds.VIOLATION))
    assert (failure.explanation.cause, failure.explanation.added_hint, failure.advice) == (
        "two",
        "",
        "advice for two",
    )


def test_a_second_search_keeps_the_advice_of_the_check_and_drops_that_of_its_earlier_hint():
    first = explained(BROKEN_RULE, found("one", Grounds.INFERENCE))
    advice = explained(first, found("two", Grounds.INFERENCE)).advice
    assert advice.startswith(BROKEN_RULE.advice)
    assert ("advice for one" in advice, "advice for two" in advice) == (False, True)


def test_a_second_search_does_not_repeat_a_headline_or_a_stack():
    cause = found("one", Grounds.FACT, headline="a lock was held", thread="its stack")
    once = explained(CRASH, cause)
    assert (once.summary, once.details) == (f"a lock was held; {CRASH.summary}", "its stack\na stack")
    assert explained(once, cause) == once


@pytest.mark.parametrize(
    ("cause", "line"),
    [
        pytest.param(found("one", Grounds.INFERENCE), 9, id="hint"),
        pytest.param(found("one", Grounds.FACT, CodeBasis.UNWRITTEN), 9, id="unwritten-function"),
        pytest.param(replace(found("one", Grounds.VIOLATION), code=None), 9, id="violation-without-a-line"),
        pytest.param(found("one", Grounds.VIOLATION), 40, id="violation"),
    ],
)
def test_only_the_line_of_a_proved_cause_replaces_that_of_a_crash(cause, line):
    assert explained(CRASH, CRASH_LINE, cause).code.line == line


def test_a_hint_beside_a_crash_names_its_own_line():
    assert cause_of(explained(CRASH, CRASH_LINE, found("one", Grounds.INFERENCE)))[1].endswith("(raft.py:40)")


@pytest.mark.parametrize("failure", [BROKEN_RULE, CRASH], ids=["rule", "crash"])
def test_no_sequence_of_finders_changes_a_fact(failure):
    random = Random(1)
    for _ in range(300):
        causes = [
            found(
                random.choice(["", "one", "two"]),
                random.choice(list(Grounds)),
                random.choice(list(CodeBasis)),
                headline=random.choice(["", "a headline"]),
                thread=random.choice(["", "a thread"]),
                wrong_field=random.choice(["", "a field"]),
                hint=random.choice([None, Hint("a hint")]),
            )
            for _ in range(random.randint(1, 4))
        ]
        result = explained(failure, *causes)
        assert result.summary.endswith(failure.summary)
        assert result.details.endswith(failure.details)
        for name in {field.name for field in fields(Failure)} - ADDED - {"summary", "details"}:
            assert getattr(result, name) == getattr(failure, name)
        if all(cause.grounds is Grounds.INFERENCE for cause in causes):
            assert (result.summary, result.explanation.is_proved is True) == (failure.summary, False)
