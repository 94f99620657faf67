"""``raftkit explore TEST``: the steps of a test, and one fault more, judged by safety alone."""

import re
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.commands.explore.bounds import UNSUITABLE_STEPS, steps_of
from raftkit.commands.explore.fault_moments import find_strikes
from raftkit.commands.explore.planned_run import Story
from raftkit.commands.shrink.suite_tree import suite_text, the_test
from raftkit.contract import locate
from raftkit.explain.server_names import short_headline
from raftkit.model import USUAL_MODE, Limits, Result, Verdict
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.suite import suites_dir
from raftkit.suite._step import STEPS
from raftkit.suite.steps import FaultStep
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir
from raftkit.trace import read_trace

MINE = """
part: mine
tests:
  TestMine:
    servers: {servers}
    {fields}
    steps:
      - agree: {{command: 1, servers: all, retry: true}}
      {step}
"""


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Each has a folder of its own."""
    monkeypatch.chdir(tmp_path)


def write(step: str, *, servers: int = 2, fields: str = "title: mine") -> None:
    """Write a suite."""
    Path("mine.yaml").write_text(MINE.format(step=step, servers=servers, fields=fields))


def result_of(suite: str | Path, test: str, implementation: str) -> Result:
    """Run a test as ``raftkit test`` does with seed 1; leave its trace."""
    spec = locate(implementation, impls=impls_dir()).spec
    return run_and_explain(
        RunRequest(
            suite=str(suite), test=test, implementation=spec, seed=1, limits=Limits(), mode=USUAL_MODE,
            trace_file="x.jsonl",
        )
    )  # fmt: skip


@pytest.mark.nightly
def test_a_bug_that_needs_one_more_fault_is_found(capsys: pytest.CaptureFixture[str]) -> None:
    """The test alone passes. What is written fails in the same way, however it was found; a correct Raft passes it."""
    mutant, test = f"{impls_dir()}/mutants/truncates_always.py", "TestFailAgree2B"
    assert result_of(suites_dir() / "2B.yaml", test, mutant).verdict is Verdict.PASSED
    found = []
    for jobs in ("1", "2"):
        command = ["explore", test, "--only", "twice", "--impl", mutant, "-j", jobs]
        assert run(command) == Exit.FAILED
        told = capsys.readouterr().out
        assert f"The steps come from {test}, but its checks are ignored." in told
        assert "S0's heartbeat to S2 arrives again 1.1 s later." in told
        assert "AcknowledgedEntryLost: S2 has lost index 4" in told
        assert f"raftkit test explored.yaml --impl {mutant} --seed 1" in told
        found.append(Path("explored.yaml").read_text())
    assert found[0] == found[1]
    assert short_headline(result_of("explored.yaml", test, mutant).reason) in told
    assert result_of("explored.yaml", test, "reference").verdict is Verdict.PASSED


@pytest.mark.slow
def test_a_correct_raft_passes_though_steps_fail(capsys: pytest.CaptureFixture[str]) -> None:
    """A lost vote makes the election late, which the test does not allow. Going on makes no run again."""
    write("- {if: now > 700ms, steps: [{check: {that: 1 > 2}}]}")
    command = ["explore", "mine.yaml::TestMine", "--only", "lost,twice", "--impl", "reference", "-j", "1"]
    assert run(command) == Exit.PASSED
    told = capsys.readouterr().out
    assert re.search(
        r"none of these \d+ runs failed: TestMine, 2 servers, S0 times out first and any other server second, "
        r"at most 1 fault in each run \(lost messages, duplicate messages\)\n"
        r"[1-9]\d* more runs? could not be checked: a step of the test failed, or the fault came too late",
        told,
    )
    (journal,) = Path(".raftkit/explore").glob("*.jsonl")
    lines = journal.read_bytes()
    assert run([*command, "--resume"]) == Exit.PASSED
    assert capsys.readouterr().out == told
    assert journal.read_bytes() == lines


def test_each_server_is_second_once() -> None:
    """Of five, all orders would be 120."""
    bounds = steps_of("TestFailNoAgree2B", faults=0, kinds=None)
    assert bounds.orders == [(0, 1, 2, 3, 4), (0, 2, 1, 3, 4), (0, 3, 1, 2, 4), (0, 4, 1, 2, 3)]


def test_steps_go_on_where_the_test_would_end() -> None:
    """What comes after them is worth more than what they expect."""
    write(
        "- check_no_leader\n      - start: {server: 0, command: 2, expect: {index: 2}}\n"
        "      - agree: {command: 3, servers: all, index: 3}\n"
        "      - {if: n > 1, steps: [warn: {when: n > 1, text: two}]}\n      - let: {warn: 1}\n"
        "      - disconnect: [warn]"
    )
    tree = steps_of("mine.yaml", faults=0, kinds=None).suite
    assert the_test(tree)["steps"] == [
        {"agree": {"command": "1", "servers": "all", "retry": "true"}},
        {"start": {"server": "0", "command": "2"}},
        {"agree": {"command": "3", "servers": "all", "retry": "true"}},
        {"if": "n > 1", "steps": [{"warn": {"when": "n > 1", "text": "two"}}]},
        {"let": {"warn": "1"}},
        {"disconnect": ["warn"]},
    ]


@pytest.mark.slow
def test_a_test_that_fails_anyway_is_not_tried(capsys: pytest.CaptureFixture[str]) -> None:
    """Faults in a run that ends early would show next to nothing."""
    write("- {if: n > 1, steps: [{check: {that: 1 > 2}}]}")
    assert run(["explore", "mine.yaml", "--impl", "reference", "-j", "1"]) == Exit.USAGE
    assert "no run of TestMine reaches its end, even without added faults" in capsys.readouterr().err


def test_messages_over_a_cut_link_do_not_count() -> None:
    """A fault after a server was cut off strikes what it names; the sender learns of the cut after the end."""
    write(
        "- disconnect: 1\n      - sleep: 500ms\n      - connect: 1\n"
        "      - agree: {command: 2, servers: all, retry: true}",
        servers=3,
    )
    bounds, story = steps_of("mine.yaml", faults=1, kinds=("lost",)), Story(order=(0, 1, 2))
    Path("x.yaml").write_text(suite_text(story.tree(bounds)))
    assert result_of("x.yaml", "TestMine", "reference").verdict is Verdict.PASSED
    last = [each for each in find_strikes(read_trace("x.jsonl"), story, bounds) if each.target[:3] == "0>1"][
        -1
    ]
    Path("x.yaml").write_text(suite_text(Story(order=story.order, strikes=(last,)).tree(bounds)))
    # a fault without an effect would make it vacuous
    assert result_of("x.yaml", "TestMine", "reference").verdict is Verdict.PASSED


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["TestUnreliableAgree2C"], "its network loses messages at random"),
        (["TestReliableChurn2C"], "it has clients"),
        (["TestFigure82C"], "it makes random choices"),
        (["TestSnapshotBasic2D"], "it makes random choices"),
        (["TestManyElections2A"], "it has 7 servers, and the limit is 5"),
        (["TestSplitVotesChaos"], "it injects its own faults"),
        (["chaos"], "name only one"),
        (["TestRejoin2B", "--servers", "3"], "a test has its own servers and commands"),
        (["TestRejoin2B", "--commands", "1"], "a test has its own servers and commands"),
        (["TestRejoin2B", "--impl", f"{impls_dir()}/go/2022"], "only for Python"),
    ],
)
def test_what_cannot_be_tried_is_refused(
    arguments: list[str], says: str, capsys: pytest.CaptureFixture[str]
) -> None:
    """Each with a sentence."""
    assert run(["explore", *arguments]) == Exit.USAGE
    assert says in " ".join(capsys.readouterr().err.split())


def test_background_faults_are_refused(capsys: pytest.CaptureFixture[str]) -> None:
    """They come beside the steps."""
    write("", fields="background: [{delay: {by: 1ms}}]")
    assert run(["explore", "mine.yaml"]) == Exit.USAGE
    assert "it injects its own faults" in capsys.readouterr().err


def test_every_fault_of_a_test_is_known() -> None:
    """But for crashes, which are steps of the lab's own tests."""
    faults = {name for name, cls in STEPS.items() if issubclass(cls, FaultStep)}
    assert faults - {"crash"} <= UNSUITABLE_STEPS.keys() <= STEPS.keys(), (
        "add each new fault to UNSUITABLE_STEPS in raftkit/commands/explore/bounds.py"
    )
