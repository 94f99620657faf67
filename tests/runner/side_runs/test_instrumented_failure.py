"""When a failure is watched, and that nothing but its explanation can change by it."""

import json
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.commands.grade.execution.instrumented_reruns import keep_instrumented
from raftkit.explain.instrumented.field_changes import read_changes, read_states
from raftkit.model import NO_STATEMENT, USUAL_MODE, Clock, Explanation, Failure, Limits, Result, Verdict
from raftkit.report.files.json_report import encode_test
from raftkit.report.reported_result import ReportedResult
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.rerun_limits import can_be_instrumented, with_reason_for_no_line
from raftkit.runner.repeating.recipe import load_failure
from raftkit.runner.side_runs.collector import record
from raftkit.runner.side_runs.recording_parts import InvalidRecording
from raftkit.support.paths import impls_dir, states_file, suites_dir

TEST = "TestInitialElection2A"
RIGHT = "        self.current_term += 1\n"
RAISES = f"{RIGHT}        [][self.current_term]\n"
IF_WATCHED = "        if len(locals()) > 1:\n            {}\n"
"""A watched function has one variable more."""


def write_raft(folder: Path, text: str = RAISES) -> Path:
    file = folder / "mine" / "raft.py"
    file.parent.mkdir(exist_ok=True)
    file.write_text((impls_dir() / "reference" / "raft.py").read_text().replace(RIGHT, text))
    return file


def request_for(folder: Path, text: str = RAISES, *, isolate: bool = False) -> RunRequest:
    return RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test=TEST,
        implementation=str(write_raft(folder, text)),
        seed=1,
        limits=Limits(),
        mode=replace(USUAL_MODE, isolate=isolate),
        trace_file=str(folder / "trace.jsonl"),
    )


def failed(kind: str = "NoLeader", cpu_seconds: float = 0.1) -> Result:
    return Result(
        id=TEST,
        part="2A",
        title="",
        verdict=Verdict.FAILED,
        seed=1,
        cpu_seconds=cpu_seconds,
        trace_file="trace.jsonl",
        trace_digest="0",
        failure=Failure(kind=kind, summary=""),
    )


@pytest.fixture(scope="module")
def child() -> Iterator[RunnerClient]:
    with closing(RunnerClient()) as client:
        yield client


def run(child: RunnerClient, request: RunRequest) -> Result:
    return child.run(request, RunInfo(part="2A", title="", servers=3))


def only_note(watched: Result, first: Result) -> str:
    """Return the note of a watched result, which must be all that has changed."""
    assert watched.failure is not None
    assert replace(watched, failure=replace(watched.failure, watch_note="")) == first
    return watched.failure.watch_note


@pytest.mark.slow
@pytest.mark.parametrize("isolate", [False, True])
@pytest.mark.sandbox
def test_a_watched_failure_has_its_line_and_its_states(
    child: RunnerClient, tmp_path: Path, isolate: bool
) -> None:
    request = request_for(tmp_path, isolate=isolate)
    result = run(child, request)
    trace = Path(request.trace_file).read_bytes()
    watched = child.rerun_instrumented(request, result)

    assert watched.failure is not None
    assert watched.failure.code is not None
    assert watched.failure.code.file == "raft.py"
    assert replace(watched, failure=result.failure) == result
    assert Path(request.trace_file).read_bytes() == trace
    assert {state.server for state in read_states(request.trace_file)} == {0, 1, 2}
    changes = read_changes(request.trace_file)
    assert changes is not None
    assert {history.server for history in changes.histories} == {0, 1, 2}

    run(child, request)
    assert not states_file(request.trace_file).exists(), "they were those of the trace that was replaced"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("statement", "why"),
    [
        ("print('watched')", "behaved differently"),
        pytest.param("import ctypes; ctypes.string_at(0)", "did not finish", marks=pytest.mark.slow),
    ],
    ids=["another-trace", "dies"],
)
def test_a_watched_run_that_goes_wrong_only_says_so(
    child: RunnerClient, tmp_path: Path, statement: str, why: str
) -> None:
    request = request_for(tmp_path, IF_WATCHED.format(statement) + RAISES)
    result = run(child, request)
    assert why in only_note(child.rerun_instrumented(request, result), result)
    assert not states_file(request.trace_file).exists()


@pytest.mark.slow
def test_the_text_of_a_print_may_differ_in_the_watched_run(child: RunnerClient, tmp_path: Path) -> None:
    request = request_for(tmp_path, "        print('locals:', len(locals()))\n" + RAISES)
    result = run(child, request)
    assert record(replace(request, trace_file=str(tmp_path / "other")))[0].trace_digest != result.trace_digest
    watched = child.rerun_instrumented(request, result)
    assert watched.failure is not None
    assert watched.failure.code is not None
    assert watched.failure.watch_note == ""
    assert replace(watched, failure=result.failure) == result


@pytest.mark.nightly
@pytest.mark.parametrize("isolate", [False, True])
@pytest.mark.sandbox
def test_a_watched_run_is_given_up_at_its_limit(child: RunnerClient, tmp_path: Path, isolate: bool) -> None:
    request = request_for(tmp_path, IF_WATCHED.format("sum(range(1 << 60))") + RAISES, isolate=isolate)
    result = replace(run(child, request), cpu_seconds=0.0)
    assert result.failure is not None
    deferred = replace(result, failure=replace(result.failure, is_watch_deferred=True))
    assert child.rerun_instrumented(request, result, seconds=1.0) == deferred


@pytest.mark.slow
@pytest.mark.sandbox
def test_isolated_code_that_forges_a_record_changes_nothing(child: RunnerClient, tmp_path: Path) -> None:
    forges = IF_WATCHED.format("locals()['__raftkit_call__'].ran(10**6)")
    request = request_for(tmp_path, forges + RAISES, isolate=True)
    result = run(child, request)
    with pytest.raises(InvalidRecording, match="a statement that does not exist"):
        record(replace(request, trace_file=""))
    assert "cannot be read" in only_note(child.rerun_instrumented(request, result), result)


def test_a_long_run_is_not_watched_by_itself(tmp_path: Path) -> None:
    client = RunnerClient(should_stop=lambda: pytest.fail("a child was asked"))
    failure = client.rerun_instrumented(request_for(tmp_path), failed(cpu_seconds=3.0)).failure
    assert failure is not None
    assert failure.is_watch_deferred


def test_a_failure_that_cannot_be_watched_says_why(tmp_path: Path) -> None:
    def note(result: Result, **changes: object) -> str:
        return with_reason_for_no_line(replace(request_for(tmp_path), **changes), result).failure.watch_note

    assert note(failed()) == ""
    final = Explanation(source="", rule="", cause="adapter_sends_nothing", is_final=True)
    assert note(replace(failed(), failure=replace(failed().failure, explanation=final))) == NO_STATEMENT
    assert "from outside" in note(replace(failed(), trace_digest=""))
    assert "real time" in note(failed(), mode=replace(USUAL_MODE, clock=Clock.REAL))
    assert "only for Go and Python" in note(
        failed(), implementation=str(impls_dir() / "javascript" / "raft.js")
    )


@pytest.mark.parametrize(("at_ns", "is_kept"), [(1, True), (2, False)])
def test_grade_keeps_a_recording_if_only_the_text_of_a_print_differs(
    tmp_path: Path, at_ns: int, is_kept: bool
) -> None:
    line = '{"event":"logged","at_ns":%d,"server":0,"text":"%s"}\n'
    (scratch := tmp_path / "watched").mkdir()
    (tmp_path / "result.json").write_bytes(encode_test(ReportedResult(result=failed(), repeat="")))
    (tmp_path / "trace.jsonl").write_text(line % (1, "0xc000100"))
    (scratch / "trace.jsonl").write_text(line % (at_ns, "0xc000200"))
    (scratch / "trace.states").touch()
    assert keep_instrumented(scratch, replace(failed(), trace_digest="1")) is is_kept
    assert (tmp_path / "trace.states").exists() is is_kept
    assert load_failure(tmp_path).trace_digest == "0"


def test_only_failures_that_repeat_can_be_watched(tmp_path: Path) -> None:
    request = request_for(tmp_path)
    assert can_be_instrumented(request, failed())
    assert not can_be_instrumented(request, replace(failed(), verdict=Verdict.VACUOUS))
    assert not can_be_instrumented(request, replace(failed(), trace_digest=""))
    assert not can_be_instrumented(replace(request, mode=replace(USUAL_MODE, clock=Clock.REAL)), failed())
    assert not can_be_instrumented(
        replace(request, implementation=str(impls_dir() / "javascript" / "raft.js")), failed()
    )


@pytest.mark.nightly
def test_every_short_failure_is_watched_whichever_worker_has_run_it(tmp_path: Path) -> None:
    source = (impls_dir() / "reference" / "raft.py").read_text()
    (tmp_path / "raft.py").write_text(source.replace("have[(len(have) - 1) // 2]", "0"))
    found = []
    for jobs in "12":
        run_raftkit("test", "2B", "--seed", "1", "-j", jobs, "--json", "out.json", cwd=tmp_path)
        tests = json.loads((tmp_path / "out.json").read_text())["tests"]
        found.append({each["id"]: (each["trace_digest"], each["failure"]["code"]) for each in tests})
    assert found[0] == found[1]
    assert [code["function"] for _, code in found[0].values()] == ["_advance_commit_index"] * 10


PASSES = f"""
import sys
import raftkit.pytest_plugin.worker, raftkit.runner.child.main
from raftkit.model import Limits
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
request = RunRequest(suite=sys.argv[1], test="{TEST}", implementation=sys.argv[2], seed=1, limits=Limits())
print(run_and_explain(request).verdict.value, *sys.modules)
"""


@pytest.mark.slow
def test_a_pass_imports_nothing_of_the_watch() -> None:
    command = [sys.executable, "-c", PASSES, str(suites_dir() / "2A.yaml"), str(impls_dir() / "reference")]
    verdict, *modules = subprocess.run(command, capture_output=True, text=True, check=True).stdout.split()
    assert verdict == "passed"
    assert [
        name for name in modules if re.search(r"\.instrumented|\.examined|\.recorder|\.recording", name)
    ] == []


# -- The commands


def stored_failure(folder: Path) -> dict[str, object]:
    failure: dict[str, object] = json.loads((folder / "result.json").read_text())["failure"]
    return failure


@pytest.mark.nightly
def test_stress_watches_one_failure_of_a_group_and_why_the_others(tmp_path: Path) -> None:
    file = write_raft(tmp_path)
    done = run_raftkit(
        "stress", TEST, "--impl", file, "--seeds", "1..3", "-j", "1", "-o", "out", cwd=tmp_path
    )
    first, second, third = (tmp_path / "out" / f"{TEST}-{seed}" for seed in (1, 2, 3))
    assert "[][self.current_term]" in done.stdout
    assert [bool(stored_failure(each)["code"]) for each in (first, second, third)] == [True, False, False]

    moved = shutil.copytree(second, tmp_path / "from_another_person")
    assert run_raftkit("why", moved, cwd=tmp_path).returncode == 0
    assert not stored_failure(moved)["code"]

    run_raftkit("why", second, cwd=tmp_path)
    assert stored_failure(second)["code"]
    assert read_states(second / "trace.jsonl")

    file.write_text("\n" + file.read_text())
    run_raftkit("why", third, cwd=tmp_path)
    assert not stored_failure(third)["code"]


@pytest.mark.nightly
@pytest.mark.sandbox
def test_grade_watches_only_what_the_student_may_see(tmp_path: Path) -> None:
    (tmp_path / "class").mkdir()
    write_raft(tmp_path / "class")
    for sees, is_instrumented in (("all", True), ("verdict", False)):
        rubric = f"title: Lab\nseeds: 2\nstudents_see: {sees}\nparts: {{{TEST}: 1, TestReElection2A: 1}}\n"
        (tmp_path / "rubric.yaml").write_text(rubric)
        done = run_raftkit(
            "grade", "class", "--rubric", "rubric.yaml", "--out", sees, "-j", "1", cwd=tmp_path
        )
        assert len(list((tmp_path / sees).rglob("*.states"))) == is_instrumented, done.stdout + done.stderr
        [results] = (tmp_path / sees).rglob("results.json")
        assert ("! 280 " in results.read_text()) is is_instrumented  # the line of the crash
        assert not list((tmp_path / sees).rglob("examined"))
        for file in (tmp_path / sees).rglob("*.states"):
            assert "S0  first value " in run_raftkit("why", file.parent, "--field", "me", cwd=tmp_path).stdout
