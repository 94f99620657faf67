"""How a Dask worker sends outcomes: as bytes, which the client checks before it uses them."""

import re
import zlib
from collections.abc import Iterator, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any, TypeVar

import msgspec

from raftkit.model import Result
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.dask.version_check import ClusterError
from raftkit.sessions.batch.dask.worker_folder import WorkerFolder
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.workers.task import OutcomeNotes, RunTask, TaskOutcome, TaskT
from raftkit.support.paths import FOLDERS_FILE, OUTPUT_FILE, TRACE_FILE, states_file
from raftkit.trace.prose import digest_of_lines

MOST_TRACE_BYTES = 256 << 20
"""A longer trace is not sent."""
_NAMES = (TRACE_FILE, states_file(TRACE_FILE).name, OUTPUT_FILE, FOLDERS_FILE)
_RUN_FILE = re.compile("|".join([*map(re.escape, _NAMES), r"history(-\d\d?)?\.html"]))
"""The names of the files that a run can leave in its folder."""

_Struct = TypeVar("_Struct")


class EncodedOutcome(OutcomeNotes, frozen=True, kw_only=True):
    """A :class:`~raftkit.sessions.batch.workers.task.TaskOutcome` without its task, and with its files.

    Attributes:
        result: JSON, like ``broke``.
        files: Those of the run's folder that are needed, by name, and compressed with zlib.
    """

    result: bytes | None = None
    broke: bytes | None = None
    printed: str = ""
    checks: tuple[CheckedRun, ...] = ()
    files: dict[str, bytes] = msgspec.field(default_factory=dict)


class EncodedChunk(msgspec.Struct, frozen=True):
    """The outcomes of a chunk in the order of its tasks, or why this Dask worker cannot be used."""

    outcomes: tuple[EncodedOutcome, ...] = ()
    trouble: str = ""


def encode_outcome(
    folder: WorkerFolder, outcome: TaskOutcome[TaskT], run_folder: Path | None
) -> EncodedOutcome:
    """Encode an outcome with the client's paths, as if the client had made the run."""
    files = {
        file.name: file.read_bytes()
        for file in (run_folder.glob("*") if run_folder else ())
        if _RUN_FILE.fullmatch(file.name) and file.stat().st_size <= MOST_TRACE_BYTES
    }
    files |= {name: folder.client_json(files[name]) for name in (TRACE_FILE, OUTPUT_FILE) if name in files}
    result = outcome.result
    if result and result.trace_digest and TRACE_FILE in files:
        result = replace(result, trace_digest=digest_of_lines(files[TRACE_FILE]))
    notes = outcome.notes()
    notes |= {name: folder.client_text(text) for name, text in notes.items() if type(text) is str}
    return EncodedOutcome(
        result=folder.client_json(msgspec.json.encode(result)) if result else None,
        broke=folder.client_json(msgspec.json.encode(outcome.broke)) if outcome.broke else None,
        files={name: zlib.compress(data, 1) for name, data in files.items()},
        printed=outcome.printed,
        checks=outcome.checks,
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
            raise ClusterError(f"a worker's answer about {task.implementation} does not match the request")
        yield TaskOutcome(
            task=task,
            result=None if encoded.result is None else _receive_run(task, encoded.result, encoded.files),
            broke=_decoded(msgspec.json, encoded.broke, FailureSignature) if encoded.broke else None,
            printed=encoded.printed,
            checks=encoded.checks,
            **encoded.notes(),
        )


def _receive_run(task: RunTask, encoded: bytes, packed: dict[str, bytes]) -> Result:
    result, trace_file = _decoded(msgspec.json, encoded, Result), Path(task.folder, TRACE_FILE)
    if result.seed != task.seed:
        raise ClusterError(f"a worker reported seed {result.seed} instead of seed {task.seed}")
    if not all(map(_RUN_FILE.fullmatch, packed)):
        raise ClusterError("a worker sent a file that does not belong to a run")
    files = {name: _unpacked(data) for name, data in packed.items()}
    if TRACE_FILE in files and result.trace_digest not in ("", digest_of_lines(files[TRACE_FILE])):
        raise ClusterError(
            f"the trace of {result.id} with seed {task.seed} does not have the checksum that its worker reported"
        )
    for name, data in files.items():
        trace_file.parent.mkdir(parents=True, exist_ok=True)
        trace_file.with_name(name).write_bytes(data)
    has_suite = task.test and (task.test.suite or task.test.chaos)  # a Go package's own test is traced later
    return replace(result, trace_file=str(trace_file)) if has_suite else result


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
