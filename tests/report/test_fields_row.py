"""The row ``fields`` in each form of a report, and the other rows that say how much raftkit knows."""

from dataclasses import replace

import pytest

from raftkit.model import NO_STATEMENT, Basis, Blame, Explanation, Failure, FieldFact, Layer, Result, Verdict
from raftkit.model.evidence import Evidence
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.rows import fact_lines
from raftkit.report.failure.short_failure import Detail, cause_and_code, short_report
from raftkit.report.files.json_report import json_test
from raftkit.report.log_view import cells
from raftkit.report.reported_result import ReportedResult
from raftkit.stored.failure import read_failure

FACT = FieldFact(
    server=1,
    name="volatile.commit",
    text="2 → 3 at t=1.045678s",
    file="raft/raft.go",
    line=838,
    function="advance",
)
FAILURE = Failure(kind="AgreementFailed", summary="no agreement", fields=(FACT,))
RECORD = ReportedResult(
    result=Result(id="TestOne", part="2B", title="", verdict=Verdict.FAILED, seed=1, failure=FAILURE),
    repeat="raftkit test",
)


@pytest.mark.parametrize(
    "line",
    [
        "S1 volatile.commit  2 → 3 at t=1.045678s, raft.go:838 in advance",
        "S1 commit  2 → 3 at t=1.045678s, raft.go:838 in advance",
        "S1 commit  2 → 3 at t=1.045s, raft.go:838 in advance",
        "S1 commit  2 → 3 at t=1.045678s, raft.go:838",
        "S1 commit  2 → 3, raft.go:838",
        "S1 commit  2 → 3, raf…:838",
    ],
)
def test_a_narrow_line_keeps_the_values_and_the_place(line: str) -> None:
    assert fact_lines([FACT], width=len(line)) == [line]


def test_hostile_facts_take_one_printable_line_each() -> None:
    lines = fact_lines([replace(FACT, name="\x1b[2J\n", text="宽\r" * 500)] * 9, "  fields  ", 80)
    assert len(lines) == 9
    assert all(line.isprintable() and cells.width(line) <= 80 for line in lines)


def test_every_report_has_the_row_even_without_a_cause() -> None:
    for lines in (
        short_report(RECORD, 80),
        failure_text(RECORD).split("\n"),
        cause_and_code(FAILURE, "", 4, 80),
    ):
        assert ["fields", *fact_lines([FACT])] in [line.split(maxsplit=1) for line in lines]
    assert read_failure(json_test(RECORD)["failure"]) == FAILURE


def test_the_full_report_names_the_tests_of_the_course() -> None:
    assert "raftkit gotest -n 100" in failure_text(replace(RECORD, gotest="raftkit gotest -n 100"))
    assert "course" not in failure_text(RECORD)


def test_a_batch_says_that_a_long_run_has_not_been_searched_for_its_line() -> None:
    failure = replace(FAILURE, fields=(), explanation=Explanation(source="", rule=""))
    assert cause_and_code(failure, "", 4, 80) == []
    assert "`raftkit why`" in " ".join(cause_and_code(replace(failure, is_watch_deferred=True), "", 4, 80))


@pytest.mark.parametrize(
    ("label", "changes", "is_shown"),
    [
        ("fields", {}, True),
        ("fields", {"fields": (replace(FACT, is_background=True),)}, False),
        ("note", {"watch_note": "the recording reached its size limit"}, True),
        ("note", {"watch_note": NO_STATEMENT}, False),
        (
            "blame",
            {"blame": Blame(Layer.SERVICE, Basis.REFERENCE, "it fails there, too", is_final=True)},
            True,
        ),
        ("blame", {"blame": Blame(Layer.UNDECIDED, Basis.NONE, "too few seeds")}, True),
        ("blame", {"blame": Blame(Layer.UNDECIDED, Basis.NONE, "no broken rule", is_final=True)}, False),
    ],
)
def test_a_row_with_nothing_to_say_is_only_in_the_full_report(label, changes, is_shown):
    failure = replace(FAILURE, **changes)
    record = replace(RECORD, result=replace(RECORD.result, failure=failure))
    for lines in (short_report(record, 80), cause_and_code(failure, "", 2, 80)):
        assert any(line.startswith(f"  {label} ") for line in lines) == is_shown
    assert f"\n  {label} " in failure_text(record)


@pytest.mark.parametrize("cause", ["", "an append took effect twice"])
def test_on_a_full_screen_the_values_make_room_for_a_cause(cause):
    told = Explanation(source="", rule="", broken_by=cause)
    failure = replace(FAILURE, explanation=told, evidence=Evidence(difference="first differ at character 2"))
    assert cause_and_code(failure, "", 0, 80)[0].startswith("values")
    assert cause_and_code(failure, "", 0, 80, Detail(prose=4))[0].startswith("cause" if cause else "values")


def test_a_long_path_of_a_service_leaves_room_for_its_line():
    name = 'shards[0].contents.values["x"]'
    fact = FieldFact(server=5, name=name, text="1 → 2 at index 7 at t=1.000s", file="server.go", line=9)
    assert fact_lines([fact], width=46) == ['S5 shards[0]…values["x"]  1 → 2, server.go:9']


@pytest.mark.parametrize("note", ["this seed could not be recorded; the warning says why", ""])
def test_the_warning_that_a_note_points_to_is_on_the_last_screen(note):
    result = replace(RECORD.result, failure=replace(FAILURE, watch_note=note), warnings=("it is too long",))
    assert ("  warning it is too long" in short_report(replace(RECORD, result=result), 80)) == bool(note)
