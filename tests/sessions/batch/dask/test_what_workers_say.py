"""What comes from other machines is checked before it is noted."""

import zlib
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest

from raftkit.model import Result, Verdict
from raftkit.sessions.batch.dask import ClusterError, pool
from raftkit.sessions.batch.dask.bundle import Bundle, WorkerFolder
from raftkit.sessions.batch.dask.pool import EncodedChunk, EncodedOutcome, encode_outcome, receive_outcomes
from raftkit.sessions.batch.dask.version_check import engine
from raftkit.sessions.batch.plan import spec
from raftkit.sessions.batch.workers.task import RunTask, TaskOutcome

RESULT = Result(id="TestX", part="2A", title="x", verdict=Verdict.FAILED, seed=7, trace_digest="0" * 64)
TEST = spec.PlannedTest(
    name="TestX", id="TestX", command="TestX", suite="/2A.yaml", part="2A", title="x", servers=3, cost=1.0
)
NO_RESULT = EncodedOutcome(result=b'{"verdict": "fine"}')


def told(
    result: Result, trace: bytes | None = None, refused: str = "", name: str = "trace.jsonl"
) -> EncodedOutcome:
    return EncodedOutcome(
        result=msgspec.json.encode(result), files={name: trace} if trace else {}, refused=refused
    )


def chunk_of(*outcomes: EncodedOutcome, trouble: str = "") -> bytes:
    return msgspec.msgpack.encode(EncodedChunk(outcomes, trouble))


@pytest.fixture
def task(tmp_path: Path) -> RunTask:
    return RunTask(implementation="/raft.py", test=TEST, seed=7, folder=str(tmp_path / "run"))


@pytest.mark.parametrize(
    ("data", "says"),
    [
        pytest.param(b"\x80\x04.", "a worker sent an answer that is not valid", id="pickle"),
        pytest.param(chunk_of(), "reported 0 runs instead of 1", id="too-few"),
        pytest.param(chunk_of(told(RESULT), told(RESULT)), "reported 2 runs", id="too-many"),
        pytest.param(chunk_of(NO_RESULT), "a worker sent an answer that is not valid", id="no-result"),
        pytest.param(chunk_of(told(replace(RESULT, seed=8))), "seed 8 instead of seed 7", id="another-seed"),
        pytest.param(chunk_of(told(RESULT, b"junk")), "cannot be unpacked", id="junk"),
        pytest.param(
            chunk_of(told(RESULT, b"x", name="repeat.sh")), "does not belong to a run", id="another-file"
        ),
        pytest.param(chunk_of(told(RESULT, zlib.compress(b"{}"))), "does not have the checksum", id="trace"),
        pytest.param(chunk_of(EncodedOutcome()), "does not match the request", id="no-run"),
        pytest.param(
            chunk_of(told(RESULT, refused="no")), "does not match the request", id="run-and-refused"
        ),
        pytest.param(chunk_of(trouble="no room"), "no room", id="trouble"),
    ],
)
def test_nothing_is_noted_that_is_not_an_answer(task, data, says):
    with pytest.raises(ClusterError, match=says):
        list(receive_outcomes(data, [task]))
    assert not Path(task.folder).exists()


def test_a_trace_that_grows_out_of_all_proportion_is_refused(task, monkeypatch):
    monkeypatch.setattr(pool, "MOST_TRACE_BYTES", 1000)
    with pytest.raises(ClusterError, match="a trace of more than"):
        list(receive_outcomes(chunk_of(told(RESULT, zlib.compress(b"0" * 2000))), [task]))


def test_an_outcome_arrives_as_if_it_had_been_made_here(task, tmp_path: Path):
    folder = WorkerFolder(
        Bundle(name="b", engine=engine(), cwd="/", files={"/lab/raft.py": b""}), tmp_path / "there"
    )
    trace = tmp_path / "trace.jsonl"
    trace.write_text(f'{{"text": "in {folder.path("/lab/raft.py")}"}}\n')
    made = TaskOutcome(task=task, result=replace(RESULT, reason=f"at {folder.path('/lab/raft.py')}:3"))
    [outcome] = receive_outcomes(chunk_of(encode_outcome(folder, made, tmp_path)), [task])
    assert outcome.result.reason == "at /lab/raft.py:3"
    assert Path(outcome.result.trace_file).read_bytes() == b'{"text": "in /lab/raft.py"}\n'


def test_the_states_of_a_watched_run_arrive_with_its_trace(task, tmp_path: Path):
    folder = WorkerFolder(Bundle(name="b", engine=engine(), cwd="/", files={}), tmp_path / "there")
    (tmp_path / "trace.jsonl").write_text("{}\n")
    (tmp_path / "trace.states").write_text('{"server": 0}\n')
    encoded = encode_outcome(folder, TaskOutcome(task=task, result=RESULT), tmp_path)
    list(receive_outcomes(chunk_of(encoded), [task]))
    assert Path(task.folder, "trace.states").read_text() == '{"server": 0}\n'
