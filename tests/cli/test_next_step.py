"""A pass names the one command that tests harder, and raftkit accepts that command."""

import shlex
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from typer.main import get_command

from raftkit.cli import app
from raftkit.cli.commands import run
from raftkit.commands.explore.session import ExploreOptions
from raftkit.commands.gotest.report import next_step as after_gotest
from raftkit.commands.stress.command import tested_chaos as chaos_test
from raftkit.commands.stress.next_step import next_step as after_stress
from raftkit.commands.test.options import Options
from raftkit.commands.test.session import next_step as after_test
from raftkit.model import SECOND, USUAL_MODE, Clock, Limits, RunMode
from raftkit.model.harshness import Harshness
from raftkit.report.screen.folding import fit
from raftkit.runner.gotest.build import Package
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.batch.plan.batch_tests import load_implementation, name_tests
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.chaos import ChaosOptions
from raftkit.sessions.gotest.preparation import planned_test
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir


def command_of(line: str) -> str:
    """Return the command's arguments, after the command line's parser has accepted them."""
    assert line.startswith("next, ")
    arguments = line.partition(": raftkit ")[2]
    name, *words = shlex.split(arguments)
    root: Any = get_command(app)
    root.commands[name].make_context(name, words)
    return arguments


@pytest.mark.parametrize(
    ("changes", "command"),
    [
        ({"wants_all_tests": True}, "stress --impl reference --for 5m"),
        (
            {"name_filter": bool, "filter_options": ("-k", "a or b")},
            "stress -k 'a or b' --impl reference --for 5m",
        ),
        (
            {"names": ["2A"], "mode": replace(USUAL_MODE, isolate=True), "limits": Limits(total_ns=SECOND)},
            "stress 2A --impl reference --total-limit 1s --isolate --for 5m",
        ),
        (
            {"names": ["2A"], "mode": replace(USUAL_MODE, clock=Clock.REAL)},
            "test 2A --impl reference --clock=real --seeds 1..10",
        ),
    ],
)
def test_after_test(changes: dict[str, Any], command: str) -> None:
    options = Options(names=[], implementation=None, seeds=[7], limits=Limits(), jobs=1, mode=USUAL_MODE)
    assert command_of(after_test(replace(options, **changes), "reference")) == command


def after_batch(tested: list[str] | ChaosOptions, mode: RunMode = USUAL_MODE, impl: str = "reference") -> str:
    """Return the command that follows 300 passed runs of `stress` with these names, or of `chaos`."""
    if isinstance(tested, ChaosOptions):
        tests = (chaos_test(tested),)
    else:
        tests = name_tests(find_tests(tested, suites_dir=suites_dir()))
    versions = (load_implementation(impl),)
    asked = BatchSpec(versions=versions, tests=tests, seeds=Seeds(), limits=Limits(), mode=mode)
    return command_of(after_stress(asked, 300))


def names_in(stress_command: str) -> list[str]:
    return stress_command.removeprefix("stress ").partition(" --impl")[0].split()


RACE = replace(USUAL_MODE, race=True)


@pytest.mark.parametrize(
    ("tested", "mode", "command"),
    [
        (["2A"], USUAL_MODE, "stress 2A --impl reference --race --for 5m"),
        (["2A"], RACE, "stress 2A --impl reference --race -n 1000"),
        (["TestOldVotesChaos"], RACE, "stress TestOldVotesChaos --impl reference --race -n 3000"),
        (["TestCrashWhileVotingChaos"], RACE, "chaos --service plain --impl reference --for 5m"),
        (["TestTwoSnapshotsChaos"], replace(RACE, isolate=True), "chaos --impl reference --isolate --for 5m"),
        (ChaosOptions(), USUAL_MODE, "explore --impl reference"),
        (ChaosOptions(), replace(USUAL_MODE, isolate=True), "chaos --impl reference --isolate -n 3000"),
        (ChaosOptions(without=("crash",)), USUAL_MODE, "chaos --without crash --impl reference -n 3000"),
    ],
)
def test_after_stress_and_chaos(tested: list[str] | ChaosOptions, mode: RunMode, command: str) -> None:
    """No command needs a part that was not tested, and none drops the isolation."""
    assert after_batch(tested, mode) == command


@pytest.mark.parametrize("tested", [["2C", "storm"], ["storm"]])
def test_the_named_scenarios_follow_the_storms(tested: list[str]) -> None:
    names = names_in(after_batch(tested))
    assert "TestOldRepliesChaos" in names
    assert [name for name in names if "Storm" in name] == []


@pytest.mark.nightly
def test_no_chaos_test_is_suggested_that_the_raft_cannot_run(tmp_path: Path) -> None:
    raft = tmp_path / "raft.py"
    raft.write_text((impls_dir() / "reference/raft.py").read_text() + "# raftkit:missing saving\n")
    names = names_in(after_batch(["TestUnreliableAgree2C"], impl=str(raft)))
    assert names == names_in(after_batch(["2B"]))


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("part", "last_step"), [("2B", "stress"), ("2C", "chaos --service plain --impl"), ("2D", "chaos --impl")]
)
def test_the_steps_after_stress_form_a_chain(part: str, last_step: str) -> None:
    chaos_tests = after_batch([part])
    races = after_batch(names_in(chaos_tests))
    assert set(races.split()) == {*chaos_tests.split(), "--race"}
    assert len(fit(f"next, look for data races: raftkit {races}", 80).splitlines()) <= 10

    last = after_batch(names_in(races), RACE)
    assert last.startswith(last_step)
    assert (" -n " in last) == (last_step == "stress")


@pytest.mark.parametrize(
    ("names", "folder", "runs", "mode", "command"),
    [
        ([], "raft", 1, USUAL_MODE, "gotest --impl lab -n 100"),
        ([], "raft", 20, USUAL_MODE, "gotest --impl lab -n 100; gotest --impl lab --race"),
        ([], "raft", 100, USUAL_MODE, "gotest --impl lab --race"),
        (["3A"], "raft", 100, USUAL_MODE, "gotest 3A --impl lab --race"),
        ([], "raft", 1, RunMode(race=True), "gotest --impl lab --harsh -n 100"),
        (["3A"], "raft", 1, RunMode(race=True), "gotest 3A --impl lab --harsh -n 100"),
        ([], "raft", 100, RunMode(condition=Harshness.INJECTED_PAUSES), "test --impl lab"),
        (["3A"], "raft", 100, RunMode(condition=Harshness.INJECTED_PAUSES), "test 3A --impl lab"),
        (
            ["raft", "Mine"],
            "raft",
            100,
            RunMode(condition=Harshness.INJECTED_PAUSES),
            "gotest Mine --impl lab --harsh -n 1000",
        ),
        (
            [],
            "labrpc",
            100,
            RunMode(condition=Harshness.INJECTED_PAUSES),
            "gotest --impl lab --harsh -n 1000",
        ),
    ],
)
def test_after_gotest(names: list[str], folder: str, runs: int, mode: RunMode, command: str) -> None:
    """raftkit's own tests are only for Raft."""
    root = Path(__file__).parents[2] / "impls" / "go" / "2022" / "src"
    package = Package(root / folder, root, folder)
    versions, seeds = (Implementation(named="lab", spec=""),), Seeds(count=runs)
    spec = BatchSpec(
        versions=versions,
        tests=tuple(planned_test(f"Test{name}", package) for name in names),
        seeds=seeds,
        limits=Limits(),
        mode=mode,
        is_gotest=True,
    )
    lines = after_gotest(BatchOptions(names=names), package, spec).splitlines()
    assert "; ".join(map(command_of, lines)) == command


@pytest.mark.parametrize(("faults", "wider"), [("1", "2A --only lost --faults 2"), ("4", "")])
def test_after_explore(faults: str, wider: str, monkeypatch: pytest.MonkeyPatch) -> None:
    given: list[ExploreOptions] = []
    monkeypatch.setattr("raftkit.commands.explore.session.run_explore", given.append)
    assert run(["explore", "2A", "--only", "lost", "--faults", faults]) == 0
    assert " ".join(given[0].wider) == wider


@pytest.mark.nightly
@pytest.mark.parametrize("command", ["test 2A.yaml", "stress 2A.yaml -n 1"])
def test_only_a_pass_has_a_next_step_and_the_verdict_stays_last(command: str, lab, raftkit) -> None:
    lab()
    *_, step, verdict = raftkit(*command.split(), "-j", "1").stdout.splitlines()
    assert command_of(step).startswith("stress 2A.yaml --impl raft.py ")
    assert verdict.startswith("PASS  ")
    lab("return {'verdict': Verdict.FAILED}")
    failed = raftkit(*command.split(), "-j", "1")
    assert failed.returncode == 1
    assert "next, " not in failed.stdout
