"""How a Dask worker sends outcomes: as bytes, which the client checks before it uses them."""

import hashlib
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from raftkit.model import Result
from raftkit.runs.batch.dask.version_check import ClusterError
from raftkit.runs.batch.dask.worker_folder import WorkerFolder
from raftkit.runs.batch.task import OutcomeNotes, RunTask, TaskOutcome, TaskT
from raftkit.runs.past.history import OUTPUT_FILE, TRACE_FILE
from raftkit.support.paths import FOLDERS_FILE, states_file

MOST_TRACE_BYTES = 256 << 20
"""A longer trace is not sent."""

_Struct = TypeVar("_Struct")


class EncodedOutcome(OutcomeNotes, frozen=True, kw_only=True):
    """A :class:`~raftkit.runs.batch.task.TaskOutcome` without its task, and with its trace.

    Attributes:
        result: JSON.
        trace: Compressed with zlib; None if there is none, or it is not needed.
        states: The servers' states beside the trace, compressed too; None if the run was not watched.
        output: What a Go package's own test has printed, compressed too.
        folders: The archive with a server's folder before and after a crash.
    """

    result: bytes | None = None
    trace: bytes | None = None
    states: bytes | None = None
    output: bytes | None = None
    folders: bytes | None = None


class EncodedChunk(msgspec.Struct, frozen=True):
    """The outcomes of a chunk in the order of its tasks, or why this Dask worker cannot be used."""

    outcomes: tuple[EncodedOutcome, ...] = ()
    trouble: str = ""


def encode_outcome(
    folder: WorkerFolder, outcome: TaskOutcome[TaskT], trace_file: Path | None
) -> EncodedOutcome:
    """Encode an outcome with the client's paths, as if the client had made the run."""
    result, trace, states = outcome.result, None, None
    if result and trace_file and trace_file.exists() and trace_file.stat().st_size <= MOST_TRACE_BYTES:
        trace = folder.client_json(trace_file.read_bytes())
        if result.trace_digest:
            result = replace(result, trace_digest=hashlib.sha256(trace).hexdigest())
        if states_file(trace_file).exists():
            states = zlib.compress(states_file(trace_file).read_bytes(), 1)
    output = trace_file and trace_file.with_name(OUTPUT_FILE)
    folders = trace_file and trace_file.with_name(FOLDERS_FILE)
    notes = outcome.notes()
    notes |= {name: folder.client_text(text) for name, text in notes.items() if type(text) is str}
    return EncodedOutcome(
        result=None if result is None else folder.client_json(msgspec.json.encode(result)),
        trace=None if trace is None else zlib.compress(trace, 1),
        states=states,
        output=zlib.compress(folder.client_json(output.read_bytes()), 1)
        if output and output.exists()
        else None,
        folders=folders.read_bytes() if folders and folders.exists() else None,
        **notes,
    )


def receive_outcomes(data: bytes, tasks: Sequence[TaskT]) -> Iterator[TaskOutcome[TaskT]]:
    """Yield the outcomes in a worker's answer, and write each trace into its task's folder.

    Raises:
        ClusterError: The worker cannot be used, or its answer does not fit the tasks.
        OSError: A trace cannot be written.
    """
    chunk = _decoded(msgspec.msgpack, data, EncodedChunk)
    if chunk.trouble:
        raise ClusterError(chunk.trouble)
    if len(chunk.outcomes) != len(tasks):
        raise ClusterError(f"a worker reported {len(chunk.outcomes)} runs instead of {len(tasks)}")
    for task, encoded in zip(tasks, chunk.outcomes, strict=True):
        if (encoded.result is None) != (task.test is None or bool(encoded.refused)):
            raise ClusterError(f"a worker's answer about {task.implementation} does not fit the request")
        yield TaskOutcome(
            task=task,
            result=None if encoded.result is None else _receive_run(task, encoded.result, encoded),
            **encoded.notes(),
        )


def _receive_run(task: RunTask, encoded: bytes, files: EncodedOutcome) -> Result:
    result, trace_file = _decoded(msgspec.json, encoded, Result), Path(task.folder, TRACE_FILE)
    if result.seed != task.seed:
        raise ClusterError(f"a worker reported seed {result.seed} instead of seed {task.seed}")
    if files.trace is not None:
        trace = _unpacked(files.trace)
        if result.trace_digest and hashlib.sha256(trace).hexdigest() != result.trace_digest:
            raise ClusterError(
                f"the trace of {result.id} with seed {task.seed} does not have the checksum that its worker reported"
            )
        trace_file.parent.mkdir(parents=True, exist_ok=True)
        trace_file.write_bytes(trace)
        if files.states is not None:
            states_file(trace_file).write_bytes(_unpacked(files.states))
        if files.folders is not None:
            trace_file.with_name(FOLDERS_FILE).write_bytes(files.folders)
    if files.output is not None:
        trace_file.parent.mkdir(parents=True, exist_ok=True)
        trace_file.with_name(OUTPUT_FILE).write_bytes(_unpacked(files.output))
    return result if task.test and task.test.lab else replace(result, trace_file=str(trace_file))


def _decoded(codec: Any, data: bytes, type_: type[_Struct]) -> _Struct:
    try:
        found: _Struct = codec.decode(data, type=type_)
    except (msgspec.DecodeError, UnicodeDecodeError) as error:
        raise ClusterError(f"a worker sent an answer that is not valid: {error}") from None
    return found


def _unpacked(data: bytes) -> bytes:
    unpacker = zlib.decompressobj()
    try:
        trace = unpacker.decompress(data, MOST_TRACE_BYTES)
    except zlib.error as error:
        raise ClusterError(f"a worker sent a trace that cannot be unpacked: {error}") from None
    if unpacker.unconsumed_tail:
        raise ClusterError(f"a worker sent a trace of more than {MOST_TRACE_BYTES >> 20} MiB")
    return trace
