"""A run without delays is like any other run in all else, and so are the extra runs that have none."""

import json
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.model import SIMULATOR_VERSION, Limits, RunMode, Verdict
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.plan.batch_tests import offered_parts
from raftkit.sessions.batch.plan.batch_tests import tests_of_parts as optional_tests
from raftkit.suite import load_suite
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.trace import read_trace

WRITES_A_LOG = """
    def __init__(self, *args, **options):
        with open("raft.log", "a") as file:
            file.write("starting\\n")
        super().__init__(*args, **options)
"""
NEEDS_PEER = """
    def __init__(self, peers, *args, **options):  # read_index is still to come
        self.neighbour = peers[{}]
        super().__init__(peers, *args, **options)
"""
CRASHES_WHILE_LEARNING = """
    def start(self, command):
        assert command != 700005
        return super().start(command)
"""


def write_raft(folder: Path, base: str, body: str = "    pass", method: str = "append_entries") -> str:
    source = (impls_dir() / base / "raft.py").read_text()
    (folder / "base.py").write_text(source.replace("append_entries", method))
    (folder / "raft.py").write_text(f"from base import Raft as Base\n\n\nclass Raft(Base):\n{body}")
    return str(folder / "raft.py")


def write_suite(folder: Path, keys: str) -> Path:
    steps = "[{agree: {command: 1, servers: all}}, {sleep: 2s}]"
    suite = folder / "own.yaml"
    suite.write_text(f"part: 2B\ntests:\n  TestOwn: {{servers: 3, {keys} steps: {steps}}}\n")
    return suite


def run(folder: Path, keys: str, raft: str = "", **mode):
    request = RunRequest(
        suite=str(write_suite(folder, keys)),
        test="TestOwn",
        implementation=raft or str(impls_dir() / "reference/raft.py"),
        seed=1,
        limits=Limits(),
        mode=RunMode(**mode),
        trace_file=str(folder / "trace.jsonl"),
    )
    return run_and_explain(request)


@pytest.mark.parametrize(
    ("keys", "delays", "schedule"),
    [
        ("", True, None),
        ("delays: false,", False, None),
        ("schedule: 1,", False, None),
        ("deviations: 3,", False, None),
        ("deviations: 3, delays: true,", True, None),
        ("deviations: 3, schedule: 9,", True, 9),
        ("schedule: 99, delays: false,", False, 99),
    ],
)
def test_the_keys_of_old_and_new_suites(tmp_path, keys, delays, schedule):
    (test,) = load_suite(write_suite(tmp_path, keys)).tests
    assert (test.delays, test.schedule) == (delays, schedule)


def test_the_key_the_mode_and_version_1_give_one_run(tmp_path):
    run(tmp_path, "")
    times_with_delays = [event.at_ns for event in read_trace(tmp_path / "trace.jsonl")]
    without = [
        run(tmp_path, "delays: false,"),
        run(tmp_path, "schedule: 1,"),
        run(tmp_path, "", delays=False),
    ]
    assert len({result.trace_digest for result in without}) == 1
    began, *rest = read_trace(tmp_path / "trace.jsonl")
    assert [event.at_ns for event in rest] != times_with_delays[1:]
    assert (began.delays, began.schedule) == (False, SIMULATOR_VERSION)


@pytest.mark.parametrize(
    ("version", "notes"), [(1, 0), (2, 1), (9, 1), (SIMULATOR_VERSION, 0), (SIMULATOR_VERSION + 1, 1)]
)
def test_a_suite_of_another_version_runs_with_a_note(tmp_path, version, notes):
    result = run(tmp_path, f"schedule: {version},")
    assert result.verdict is Verdict.PASSED
    assert [f"`schedule: {version}`" in warning for warning in result.warnings] == [True] * notes


def test_a_log_file_is_allowed_without_delays_and_names_are_learned(tmp_path):
    result = run(tmp_path, "delays: false,", write_raft(tmp_path, "reference", WRITES_A_LOG, method="tell"))
    assert (result.verdict, result.not_judged, result.warnings) == (Verdict.PASSED, (), ())


def test_a_learning_run_that_crashes_teaches_nothing(tmp_path):
    """It crashes after it has shown enough messages to explain the method."""
    result = run(tmp_path, "", write_raft(tmp_path, "reference", CRASHES_WHILE_LEARNING, method="tell"))
    assert result.verdict is Verdict.PASSED
    assert {method for each in result.not_judged for method in each.methods} == {"tell"}
    assert ["crashed" in warning and "AssertionError" in warning for warning in result.warnings] == [True]


@pytest.mark.slow
def test_a_log_file_hides_no_optional_part(tmp_path, capsys):
    parts = offered_parts(write_raft(tmp_path, "complete", WRITES_A_LOG), RunMode())
    assert parts == offered_parts(str(impls_dir() / "complete"), RunMode())
    assert not parts.lacks(["reads", "members"])
    assert capsys.readouterr().err == ""


@pytest.mark.slow
def test_a_crash_before_the_answer_is_named_and_hides_no_part(tmp_path, capsys):
    parts = offered_parts(write_raft(tmp_path, "complete", NEEDS_PEER.format(4)), RunMode())
    assert parts is None
    assert "IndexError" in capsys.readouterr().err
    every = [
        test for name in ("reads", "members") for test in load_suite(suites_dir() / f"{name}.yaml").tests
    ]
    assert {test.id for test in optional_tests(parts)} == {test.id for test in every}


@pytest.mark.slow
def test_a_raft_that_cannot_run_alone_gets_no_test_of_a_part_that_it_lacks(tmp_path, capsys):
    parts = offered_parts(write_raft(tmp_path, "reference", NEEDS_PEER.format(1)), RunMode())
    assert (optional_tests(parts), capsys.readouterr().err) == ([], "")


@pytest.mark.slow
def test_explore_passes_a_raft_with_a_log_file(tmp_path):
    write_raft(tmp_path, "reference", WRITES_A_LOG)
    done = run_raftkit(
        "explore", "TestInitialElection2A", "--impl", "raft.py", "--faults", "0", "-j", "1", cwd=tmp_path
    )
    assert done.returncode == 0, done.stdout


@pytest.mark.slow
def test_a_shrunk_test_names_todays_version_and_keeps_its_lack_of_delays(tmp_path):
    write_suite(tmp_path, "schedule: 1,")
    wrong = write_raft(tmp_path, "reference", "    def start(self, command): raise ValueError")
    shrink = ("shrink", "--test", "own.yaml::TestOwn", "--seed", "1", "-j", "1", "-o", "small.yaml")
    assert run_raftkit(*shrink, "--impl", wrong, cwd=tmp_path).returncode == 0
    (test,) = load_suite(tmp_path / "small.yaml").tests
    assert (test.delays, test.schedule) == (False, SIMULATOR_VERSION)
    done = run_raftkit("test", "small.yaml", "--impl", wrong, "--seed", "1", "--json", "-", cwd=tmp_path)
    assert json.loads(done.stdout)["tests"][0]["verdict"] == "crashed"
