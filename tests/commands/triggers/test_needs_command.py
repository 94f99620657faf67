"""The row ``needs`` in the reports of ``test``, ``stress`` and ``why``."""

import json
import os
import signal
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
from raftkit_command import run_raftkit

from raftkit.commands.triggers.repeats import START_EVENTS, Repeats
from raftkit.commands.triggers.session import BOUND_VARIABLE, SHARE_OF_WORK, USUAL_EVENTS, find_needs
from raftkit.model import Failure, Result, Verdict
from raftkit.report.defects import find_defects
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.needs import NEEDS_FILE, OPEN_SEARCH_FILE, Needs, SeedComparison, load_needs
from raftkit.report.failure.short_failure import short_report
from raftkit.report.reported_result import ReportedResult
from raftkit.sessions.course_tests import has_course_test
from raftkit.support.paths import impls_dir

HALF = str(impls_dir() / "mutants/half_is_enough.py")
SUITE = """\
part: {part}
title: one drawn test
tests:
  TestDrawn:
    title: an election
    draw: {{servers: [4]}}
    servers: $servers
    must_bite: any
    background: [{{duplicate: {{chance: 10%, after: 1ms..20ms}}}}]
    steps: [{{sleep: 1200ms}}]
"""
EVEN = "an even number of servers, but the course's tests have 3, 5 or 7."
LAST = Path(".raftkit/runs/last")


@pytest.fixture(autouse=True)
def _lab(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv(BOUND_VARIABLE, str(USUAL_EVENTS))
    Path("drawn.yaml").write_text(SUITE.format(part="swarm"))


def said(*arguments, **options):
    done = run_raftkit(*arguments, **options)
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def failing(command, *more, **options):
    seed = ("--seed", "1") if command == "test" else ("--seeds", "1..1")
    return said(command, "drawn.yaml", "--impl", HALF, *seed, *more, **options)


def stored():
    return [load_needs(file.parent) for file in LAST.glob(f"*/{NEEDS_FILE}")]


@pytest.mark.nightly
def test_test_stress_and_why_say_the_same_with_any_number_of_jobs():
    code, text = failing("test", "-j", "1", "--json", "r.json")
    assert (code, f"trigger {EVEN}" in text, " setup " in text) == (1, True, False), text
    (defect,) = json.loads(Path("r.json").read_text())["defects"]
    assert defect["needs"] == {"text": EVEN, "can_cost_points": False}
    assert json.loads((LAST / "run.json").read_text())["defects"] == [defect]
    (needs,) = stored()
    assert needs.enough == ("an even number of servers",)
    assert f"trigger {needs.text_with_evidence} setup servers: 4" in said("why")[1]

    code, text = failing("stress", "-j", "2")
    assert (code, f"trigger {EVEN}" in text, stored()) == (1, True, [needs]), text


@pytest.mark.parametrize(("part", "bound"), [("2A", ""), ("swarm", "0"), ("swarm", "many")])
@pytest.mark.nightly
def test_without_a_search_the_settings_are_listed(monkeypatch, part, bound):
    monkeypatch.setenv(BOUND_VARIABLE, bound)
    Path("drawn.yaml").write_text(SUITE.format(part=part))
    code, text = failing("test")
    assert (code, "setup servers: 4" in text, stored()) == (1, True, []), text
    assert ("must be a whole number" in text) == (bound == "many")


def stored_defects(monkeypatch):
    """Return the defect of a run without a search, as a list."""
    with monkeypatch.context() as patch:
        patch.setenv(BOUND_VARIABLE, "0")
        failing("test")
    return find_defects([replace(record("TestDrawn1", "ElectedWithoutMajority"), folder="TestDrawn1-1")])


@pytest.mark.nightly
def test_ctrl_c_ends_only_the_search(monkeypatch):
    defects, warnings = stored_defects(monkeypatch), []
    monkeypatch.setattr(
        "raftkit.commands.triggers.repeats.Repeats._outcome", lambda *_: os.kill(os.getpid(), signal.SIGINT)
    )
    find_needs(LAST, defects, 1, warnings.append, runs=1, events=0)
    assert warnings == ["the search for a defect's trigger was interrupted; the tests' results are kept"]
    assert stored() == []


@pytest.mark.slow
def test_a_search_that_is_too_slow_or_cannot_tell_two_defects_apart_gives_no_row(monkeypatch):
    defects, warnings = stored_defects(monkeypatch), []
    twin = find_defects([record("TestOther", "ElectedWithoutMajority")])
    find_needs(LAST, [*defects, *twin], 1, warnings.append, runs=1, events=0)
    monkeypatch.setattr("raftkit.commands.triggers.session.SECONDS_AN_EVENT", 0)
    find_needs(LAST, defects, 1, warnings.append, runs=1, events=0)
    assert (stored(), warnings) == ([], [])


@pytest.mark.nightly
def test_a_single_run_leaves_the_search_to_why_which_makes_it_once(monkeypatch):
    monkeypatch.delenv(BOUND_VARIABLE)
    code, text = failing("test")
    assert (code, "setup servers: 4" in text, stored()) == (1, True, []), text
    text = said("why")[1]
    (needs,) = stored()
    assert (needs.text, text.endswith(f"trigger {needs.text_with_evidence}")) == (EVEN, True)
    assert list(LAST.glob(f"*/{OPEN_SEARCH_FILE}")) == []


@pytest.mark.nightly
def test_a_command_searches_with_a_fifth_of_its_work(monkeypatch):
    defects, costs = stored_defects(monkeypatch), []
    run = Repeats._run

    def counted(*arguments):
        outcome, candidate, events = run(*arguments)
        costs.append(events)
        return outcome, candidate, events

    monkeypatch.setattr(Repeats, "_run", counted)
    monkeypatch.delenv(BOUND_VARIABLE)
    find_needs(LAST, defects, 1, pytest.fail, runs=10, events=65_000)
    assert 0 < sum(costs) <= (10 * START_EVENTS + 65_000) / SHARE_OF_WORK
    assert stored() == [None]  # nothing is known yet
    assert len(list(LAST.glob(f"*/{OPEN_SEARCH_FILE}"))) == 1


# -- The report

CLEAR = SeedComparison(ingredients=("disk errors",), runs=6, failed=5, passed_without=20)
BEYOND = Needs(enough=("disk errors",), comparison=CLEAR)
WITHIN = Needs(enough=("crashes",))


def record(test, kind, part="swarm", needs=None):
    failure = Failure(kind=kind, summary="it broke")
    result = Result(id=test, part=part, title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    return ReportedResult(result=result, repeat="raftkit test", gotest="raftkit gotest -n 100", needs=needs)


def test_defects_that_can_cost_points_come_first():
    records = [
        record("TestBeyond", "A", needs=BEYOND),
        record("TestUnknown", "B"),
        record("TestWithin", "C", needs=WITHIN),
        record("TestFigure82C", "D", part="2C"),
    ]
    assert [defect.shown for defect in find_defects(records)] == records[::-1]


@pytest.mark.parametrize(("needs", "is_advised"), [(BEYOND, False), (WITHIN, True), (None, True)])
def test_the_courses_tests_are_not_advised_for_a_defect_beyond_them(needs, is_advised):
    one = record("TestSwarm1", "VotedTwice", needs=needs)
    for text in ("\n".join(short_report(one, 80)), failure_text(one)):
        assert ("raftkit gotest" in text) == is_advised


@pytest.mark.parametrize(
    ("part", "test", "is_of_course"),
    [
        ("2C", "TestFigure82C", True),
        ("kv", "TestBasic3A", True),
        ("kv", "TestSwarmKV1", False),
        ("storm", "TestCrashStorm", False),
    ],
)
def test_which_tests_are_the_courses(part, test, is_of_course):
    assert has_course_test([record(test, "A", part).result]) == is_of_course


@pytest.mark.parametrize("text", ["", "[]", '{"enough": [], "comparison": {"ingredients": []}}'])
def test_a_damaged_file_gives_no_row(text):
    Path(NEEDS_FILE).write_text(text)
    assert load_needs(Path()) is None


@pytest.mark.parametrize(("failed", "is_shown"), [(5, True), (4, False)])
def test_a_comparison_that_is_not_clear_gives_no_row(failed, is_shown):
    needs = Needs(enough=("disk errors",), comparison=msgspec.structs.replace(CLEAR, failed=failed))
    Path(NEEDS_FILE).write_bytes(msgspec.json.encode(needs))
    assert (load_needs(Path()) == needs) is is_shown
