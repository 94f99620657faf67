"""Which statement the debugger looks for, and which of its executions it takes."""

from dataclasses import replace
from pathlib import Path
from random import Random

import msgspec
import pytest

from raftkit.commands.debug.dry_run import statement_at
from raftkit.commands.debug.python_session import choose_visit
from raftkit.commands.debug.searches import END_OF_RUN, DebugOptions, StopSearch, searches_for
from raftkit.model import (
    MS,
    SECOND,
    US,
    Code,
    CodeBasis,
    CodeMoment,
    Explanation,
    FailedCall,
    Failure,
    Limits,
    ThreadPlace,
    seconds,
)
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.instruments.debugger import Breakpoints, TimeDebugger, parse_time
from raftkit.runner.instruments.line_visits import LineStop, Visit
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.runner.request import ForDebugger, RunRequest
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.worlds.go import ProbeSite

CAUSE = Explanation(source="", rule="", servers=(2,), cause_ns=5)


def best_search(server: int | None = None, **fields) -> tuple:
    failure = msgspec.json.decode(msgspec.json.encode(Failure(kind="TestFailed", summary="", **fields)))
    kept = SavedFailure(id="Test", verdict="failed", seed=1, lab_seconds=1.0, stored_failure=failure)
    search = searches_for(kept, Path("no trace"), DebugOptions(server=server))[0]
    return search.function or search.line, search.server, search.at_ns


def test_the_moment_of_the_line_counts_and_not_that_of_the_cause():
    code = Code(file="raft.go", line=7, function="f", moment=CodeMoment(1, 3))
    assert best_search(code=code, explanation=CAUSE) == (7, 1, 3)
    assert best_search(0, code=code, explanation=CAUSE) == (0, 0, 3)


def test_a_line_of_an_earlier_release_has_the_moment_of_its_cause():
    assert best_search(code=Code(file="raft.go", line=7, function="f"), explanation=CAUSE) == (7, 2, 5)


def test_above_raft_it_stops_in_the_handler_of_the_failed_call():
    call = FailedCall(
        text="",
        operation=4,
        clerk=0,
        key="k",
        group="",
        server=1,
        method="Get",
        called_ns=2,
        at_ns=3,
        has_returned=False,
    )
    wait = ThreadPlace(
        machine=1,
        owner="S1",
        state="select",
        file="server.go",
        line=9,
        function="Get",
        operation=4,
        is_handler=True,
    )
    assert best_search(explanation=replace(CAUSE, call=call)) == ("Get", 1, 3)
    assert best_search(explanation=replace(CAUSE, call=call, waits=(wait,))) == (9, 1, 3)


def test_an_endless_loop_is_the_last_execution_of_its_line():
    code = Code(file="raft.go", line=7, function="f", basis=CodeBasis.CRASH)
    assert best_search(code=code) == (7, None, END_OF_RUN)


def test_without_a_line_it_stops_shortly_before_the_failure():
    assert best_search() == (0, None, 800 * MS)


@pytest.mark.parametrize(("at_ns", "visit", "index"), [(5, 0, 3), (5, 1, 2), (4, 1, 0), (0, 0, None)])
def test_a_statement_may_have_begun_before_its_moment(at_ns, visit, index):
    visits = [Visit(1, 0), Visit(5, 1), Visit(5, 0), Visit(5, 0), Visit(6, 0)]
    assert choose_visit(StopSearch(at_ns=at_ns, server=0, looks_back=True, visit=visit), visits) == index


def test_a_line_inside_a_statement_means_that_statement():
    function, literal = sites = [
        ProbeSite("raft/a.go", 1, 9, "f", True),
        ProbeSite("raft/a.go", 3, 6, "f", False),
    ]
    assert [statement_at("/lab/raft/a.go", line, sites) for line in (2, 4, 10)] == [function, literal, None]
    assert statement_at("kvraft/a.go", 4, sites) is None


def test_each_time_of_a_report_can_be_typed():
    for at_ns in Random(1).sample(range(0, 1000 * SECOND, US), 500):
        assert parse_time(f"t={seconds(at_ns)}") == at_ns


def test_the_visits_after_the_sought_one_change_no_choice():
    for seed in range(300):
        random = Random(seed)
        visits = [Visit(at_ns, random.randrange(3)) for at_ns in sorted(random.choices(range(9), k=12))]
        sought = Visit(random.randrange(9), random.choice([None, 0, 1]))
        end = next((count for count, visit in enumerate(visits, 1) if visit.follows(sought)), None)
        for looks_back in (False, True):
            search = StopSearch(at_ns=sought.at_ns, server=sought.server, looks_back=looks_back)
            assert choose_visit(search, visits[:end]) == choose_visit(search, visits), f"seed {seed}"


def test_a_dry_run_counts_visits_only_until_the_sought_one():
    raft = impls_dir() / "reference/raft.py"
    lines = raft.read_text().splitlines()
    line = next(number for number, text in enumerate(lines, 1) if "def append_entries(" in text)
    debugger = TimeDebugger(Breakpoints(line=LineStop(raft.name, line, sought=Visit(0, 1))), is_dry_run=True)
    request = RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test="TestInitialElection2A",
        implementation=str(raft),
        seed=1,
        limits=Limits(),
        purpose=ForDebugger(debugger),
    )
    debugger.run(lambda: run_and_explain(request))
    assert [visit.server for visit in debugger.visits].count(1) == 1
    assert debugger.steps[-1].at_ns > debugger.visits[-1].at_ns + SECOND
