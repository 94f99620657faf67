"""``raftkit explore``: each run is a suite that names its faults, and the shortest story that breaks a Raft is found."""

import re
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest

from raftkit.cli.commands import run
from raftkit.commands.explore.bounds import Bounds, SnapshotBounds, pace_for
from raftkit.commands.explore.fault_moments import find_strikes
from raftkit.commands.explore.planned_run import Story
from raftkit.commands.shrink.suite_tree import suite_text
from raftkit.contract import locate
from raftkit.errors import RunFailed
from raftkit.model import MS, Limits, RunMode
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.unsupported_tests import impossible_faults, refuse_faults
from raftkit.suite import load_suite
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir
from raftkit.trace import (
    Event,
    FaultBit,
    Persisted,
    RpcDropped,
    RpcSent,
    ServerCrashed,
    SnapshotApplied,
    read_trace,
)  # fmt: skip

pytestmark = pytest.mark.slow

REQUEST = RunRequest(
    suite="", test="TestExplored", implementation=locate("reference", impls=impls_dir()).spec, seed=1,
    limits=Limits(),
)  # fmt: skip


def events_of(story: Story, bounds: Bounds, folder: Path) -> list[Event]:
    """Make a run of the reference; return its trace."""
    suite, trace = folder / "x.yaml", folder / "x.jsonl"
    suite.write_text(suite_text(story.tree(bounds)))
    result = run_and_explain(replace(REQUEST, suite=str(suite), trace_file=str(trace)))
    assert result.verdict.is_fine, result.reason
    return list(read_trace(trace))


def test_a_strike_hits_what_it_names(tmp_path: Path) -> None:
    """What the first run shows at a moment is struck at that moment in the next; before it nothing has changed."""
    bounds = Bounds(commands=1, pace_ms=1_100)
    story = Story(order=(1, 2, 0))
    before = events_of(story, bounds, tmp_path)
    assert next(event.source for event in before if isinstance(event, RpcSent)) == 1
    strikes = find_strikes(before, story, bounds)
    kinds = {"lost", "late", "twice", "cut", "crash before_save", "crash after_save"}
    assert {strike.kind for strike in strikes} == kinds
    for kind in ("lost", "crash after_save", "cut"):
        strike = [each for each in strikes if each.kind == kind][-1]
        after = events_of(Story(order=story.order, strikes=(strike,)), bounds, tmp_path)
        bite = next(event for event in after if isinstance(event, FaultBit))
        assert 0 <= bite.at_ns - strike.at_ns <= MS
        told = (RpcSent, Persisted)
        assert [event for event in before if isinstance(event, told) and event.at_ns < strike.at_ns - MS] == [
            event for event in after if isinstance(event, told) and event.at_ns < strike.at_ns - MS
        ]
        struck = {"lost": RpcDropped, "crash after_save": ServerCrashed, "cut": RpcDropped}[kind]
        assert any(isinstance(event, struck) for event in after)


def test_with_snapshots_a_lost_message_makes_the_leader_send_one(tmp_path: Path) -> None:
    """The follower misses entries that the leader has cut off meanwhile; a sound Raft passes."""
    bounds, story = SnapshotBounds(commands=1), Story(order=(0, 1, 2))
    before = events_of(story, bounds, tmp_path)
    assert not any(isinstance(event, SnapshotApplied) for event in before)
    lost = next(
        each
        for each in find_strikes(before, story, bounds)
        if each.kind == "lost" and each.text.startswith("S0's message with entries to S1")
    )
    after = events_of(Story(order=story.order, strikes=(lost,)), bounds, tmp_path)
    assert [event.server for event in after if isinstance(event, SnapshotApplied)] == [1]


@pytest.mark.nightly
def test_a_bug_in_taking_a_snapshot_is_found(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """It needs a lost message and a snapshot, and the story names both."""
    monkeypatch.chdir(tmp_path)
    mutant = f"{impls_dir()}/mutants/does_not_go_on_from_a_snapshot.py"
    assert run(["explore", "2D", "--commands", "1", "--only", "lost", "--impl", mutant, "-j", "1"]) == 1
    told = capsys.readouterr().out
    assert "Each server takes a snapshot after entry 9, and then after every ten entries." in told
    assert "S0's message with entries to S1 is lost." in told
    assert "service: snapshotting" in Path("explored.yaml").read_text()


@pytest.mark.nightly
def test_two_candidates_at_the_same_moment_need_no_fault(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """A server that votes for both is found, and the suite that is written shows it again."""
    monkeypatch.chdir(tmp_path)
    mutant = f"{impls_dir()}/mutants/votes_twice.py"
    assert run(["explore", "2A", "--faults", "0", "--impl", mutant, "-j", "1"]) == 1
    told = capsys.readouterr().out
    assert "start with these election timeouts: S0 its shortest, S1 its shortest, S2 " in " ".join(
        told.split()
    )
    assert "VotedTwice: " in told
    assert run(["test", "explored.yaml", "--impl", mutant]) == 1
    assert load_suite("explored.yaml").tests[0].seeds == (1,)
    assert " /" not in Path("explored.yaml").read_text()


def test_each_set_of_faults_is_tried_once() -> None:
    """A second fault comes after the first, and strikes something else."""
    from raftkit.commands.explore.planned_run import Strike

    strikes = [
        Strike(at_ns=at_ns, kind=kind, target=target, text="", step={})
        for at_ns, kind, target in ((1, "lost", "a"), (1, "late", "a"), (1, "lost", "b"), (2, "cut", "c"))
    ]
    strikes.sort(key=lambda strike: strike.rank)
    ones = Story(order=(0, 1)).followed_by(strikes)
    twos = [two for one in ones for two in one.followed_by(strikes)]
    sets = [frozenset((each.kind, each.target) for each in two.strikes) for two in twos]
    assert len(sets) == len(set(sets)) == 5


def test_the_pace_leaves_time_for_an_election() -> None:
    """A quarter more than the longest timeout; never next to nothing."""
    assert (pace_for(800 * MS), pace_for(300 * MS), pace_for(1)) == (1_000, 400, 200)


def test_nothing_breaks_the_reference(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """The last line counts the runs and names the bounds; going on makes none of them again."""
    monkeypatch.chdir(tmp_path)
    command = ["explore", "2A", "--servers", "2", "--only", "lost", "--impl", "reference", "-j", "1"]
    assert run(command) == 0
    told = re.search(r"none of these (\d+) runs failed: (.*)", capsys.readouterr().out)
    assert told
    assert int(told[1]) > 2
    assert (
        told[2] == "2 servers, 0 commands, servers time out in any fixed order, "
        "at most 1 fault in each run (lost messages); without faults, also all 9 combinations of shortest, "
        "middle and longest first timeouts"
    )
    (journal,) = tmp_path.glob(".raftkit/explore/*.jsonl")
    lines = journal.read_bytes()
    assert run([*command, "--resume"]) == 0
    assert told[0] in capsys.readouterr().out
    assert journal.read_bytes() == lines


@pytest.mark.nightly
def test_faults_can_be_added_to_all_first_timeouts(tmp_path, monkeypatch, capsys) -> None:
    """Each combination brings runs of its own, and the last line says that they were made."""
    monkeypatch.chdir(tmp_path)
    command = ["explore", "2A", "--servers", "2", "--only", "cut", "--impl", "reference", "-j", "1"]
    runs = []
    for more in ([], ["--all-timeouts"]):
        assert run([*command, *more]) == 0
        told = re.search(r"none of these (\d+) runs failed: (.*)", capsys.readouterr().out)
        assert ("with and without faults" in told[2]) is bool(more)
        runs.append(int(told[1]))
    assert runs[1] >= runs[0] + 9
    assert run(["explore", "TestRejoin2B", "--all-timeouts"]) == 4
    assert "only with the parts" in capsys.readouterr().err


def test_code_that_cannot_be_loaded_is_no_story(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """It is refused as ``raftkit test`` refuses it, and no suite is written."""
    monkeypatch.chdir(tmp_path)
    Path("my_raft.py").write_text("class Raft\n")
    assert run(["explore", "--impl", "my_raft.py", "-j", "1"]) == Exit.USAGE
    assert "my_raft.py does not compile" in capsys.readouterr().err
    assert not Path("explored.yaml").exists()


def test_without_a_folder_for_its_journal_a_search_runs_all_the_same(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A file stands in its place. Nothing is written elsewhere."""
    monkeypatch.chdir(tmp_path)
    Path(".raftkit").touch()
    assert run(["explore", "2A", "--servers", "2", "--faults", "0", "--impl", "reference", "-j", "1"]) == 0
    assert [path.name for path in tmp_path.iterdir()] == [".raftkit"]


def test_the_shortest_story_is_a_suite_that_fails_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    """It is told in sentences, and the command below it repeats it. Who is faster makes no difference."""
    monkeypatch.chdir(tmp_path)
    explore = ["explore", "--impl", f"{impls_dir()}/mutants/commits_alone.py", "-j"]
    assert run([*explore, "2"]) == 1
    told = capsys.readouterr().out
    assert "Election timeouts, shortest first: S0, S1, S2." in told
    assert "CommittedWithoutMajority" in told
    assert "runs      1\n" in told
    suite = Path("explored.yaml").read_bytes()
    assert run([*explore, "1"]) == 1
    assert (capsys.readouterr().out, Path("explored.yaml").read_bytes()) == (told, suite)
    repeat = next(line for line in told.splitlines() if line.startswith("  repeat"))
    assert run(repeat.split()[2:]) == 1
    assert "CommittedWithoutMajority" in capsys.readouterr().out


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["2E"], "there is no test or suite `2E`"),
        (["--servers", "1"], "from 2 to 5"),
        (["--only", "lost,rain"], "choose from lost"),
        (["--impl", f"{impls_dir()}/go/2022"], "only for Python"),
        (["--resume", "--impl", "reference"], "nothing to continue"),
    ],
)
def test_what_cannot_be_explored_is_refused(
    arguments: list[str],
    says: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    """Each with a sentence."""
    monkeypatch.chdir(tmp_path)
    assert run(["explore", *arguments]) == Exit.USAGE
    assert says in " ".join(capsys.readouterr().err.split())


def test_a_search_ends_at_the_first_in_order() -> None:
    """Whoever is faster: a story that stands behind one that breaks the Raft is not begun."""
    from raftkit.commands.explore.search import _until

    stories = [Story(order=(number,)) for number in range(4)]
    broken: dict[int, object] = {}
    seen = []
    for number, _ in _until(broken, stories):  # type: ignore[arg-type]
        seen.append(number)
        if number == 1:
            broken[1] = object()
    assert seen == [0, 1]


@pytest.mark.parametrize("other", [{"is_program": True}, {"module": "go"}])
def test_who_times_out_first_is_for_python_alone(other: dict[str, Any], tmp_path: Path) -> None:
    """A test that says so is refused for other languages, before anything runs; others are not."""
    suite = tmp_path / "x.yaml"
    suite.write_text(suite_text(Story(order=(0, 1)).tree(Bounds(servers=2))))
    (test,) = load_suite(suite).tests
    python = locate("reference", impls=impls_dir())
    refuse_faults(python, RunMode(), test)
    location = locate(f"{impls_dir()}/go/2022") if "module" in other else replace(python, **other)
    with pytest.raises(RunFailed) as refused:
        refuse_faults(location, RunMode(), test)
    assert refused.value.failure.kind == "OnlyForPython"
    refuse_faults(location, RunMode(), replace(test, timeouts=None))
    assert "timeouts" not in impossible_faults(location, RunMode())


def test_the_live_line_says_how_far_it_is(monkeypatch: pytest.MonkeyPatch) -> None:
    """The time that is left is that of runs with as many faults; the next ones are counted only then."""
    from raftkit.commands.explore.session import _Progress

    clock = SimpleNamespace(monotonic=iter((0.0, 10.0)).__next__)
    monkeypatch.setattr("raftkit.commands.explore.session.time", clock)
    search = SimpleNamespace(runs=0, strikes=1, in_level=94, of_level=294, bounds=Bounds(faults=2))
    progress = _Progress(search)  # type: ignore[arg-type]
    assert progress.text() == "starting"
    search.runs = 100
    assert progress.text() == "94 of 294 runs with 1 fault, 20 s left, then runs with 2 faults"
