"""The pool whose runs are made on a Dask cluster: what the client does, and what a Dask worker does for it.

A worker sends outcomes as bytes, which the client checks before it uses them.
"""

import re
import zlib
from collections import defaultdict, deque
from collections.abc import Callable, Generator, Iterable, Iterator, Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from functools import partial
from itertools import islice, takewhile
from pathlib import Path
from typing import Any, Generic, TypeVar

import msgspec

from raftkit.errors import ContractError
from raftkit.model import Result
from raftkit.runner.child.client import RunCancelled, never_cancel
from raftkit.runner.explaining.failure_signature import FailureSignature, failure_signature
from raftkit.runner.repeating.one_version import count_saves, with_one_version
from raftkit.sessions.batch.dask.bundle import Bundle, WorkerFolder, is_cancelled, open_worker_folder, pack
from raftkit.sessions.batch.dask.cluster import DaskCluster
from raftkit.sessions.batch.dask.version_check import ClusterError
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.workers.task import (
    KEPT_OF_A_GROUP,
    OutcomeNotes,
    RunTask,
    TaskFiles,
    TaskOutcome,
    TaskT,
    TaskWorker,
)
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


@dataclass(frozen=True, slots=True)
class TaskChunk(Generic[TaskT]):
    """Tasks that one Dask worker makes in turn, and the class of the worker that makes them there."""

    make_worker: Callable[..., TaskWorker[TaskT]]
    tasks: tuple[TaskT, ...]


class DaskPool(Generic[TaskT]):
    """A ``Pool`` that sends tasks in chunks, with a bundle of their sources."""

    def __init__(self, address: str, make_worker: Callable[..., TaskWorker[TaskT]]) -> None:
        """Connect to the scheduler.

        Raises:
            ClusterError: There is no such cluster, or it cannot be used.
        """
        self._cluster = DaskCluster(address)
        self._make_worker = make_worker
        self._packed: tuple[TaskFiles, Bundle] | None = None

    @property
    def jobs(self) -> int:
        return self._cluster.jobs

    def close(self) -> None:
        """Disconnect. The Dask workers then end their runs."""
        self._cluster.close()

    def outcomes(
        self, tasks: Iterable[TaskT], should_stop: Callable[[], bool] = never_cancel
    ) -> Generator[TaskOutcome[TaskT]]:
        """Yield outcomes as their chunks end. After ``should_stop``, the chunks that were sent are finished."""
        waiting, lost = takewhile(lambda _: not should_stop(), tasks), deque[TaskT]()
        while True:
            refused: list[TaskOutcome[TaskT]] = []
            chunks = self._chunks(waiting, lost, refused)
            with closing(self._cluster.answers(run_chunk, chunks, should_stop)) as answers:
                for answer in answers:
                    if answer.task.tasks[0].sources.implementations:
                        count_saves()  # a worker may import a library from a folder that it shares with us
                    if answer.data is not None:
                        yield from receive_outcomes(answer.data, answer.task.tasks)
                    elif len(answer.task.tasks) > 1:
                        lost += answer.task.tasks
                    else:
                        yield TaskOutcome(task=answer.task.tasks[0], is_lost=True)
            yield from refused
            if not (refused or lost):
                return

    def _chunks(
        self, waiting: Iterator[TaskT], lost: deque[TaskT], refused: list[TaskOutcome[TaskT]]
    ) -> Iterator[tuple[Bundle, TaskChunk[TaskT]]]:
        """Yield chunks until there are no tasks, or until one is added to ``refused`` because it cannot be packed.

        The tasks of a lost chunk are sent again one by one, to find the task that kills its worker.
        """
        while True:
            if lost:
                tasks: tuple[TaskT, ...] = (lost.popleft(),)
            elif (first := next(waiting, None)) is not None:
                tasks = (first, *islice(waiting, first.chunk_size - 1))
            else:
                return
            try:
                bundle = self._bundle(tasks[0].sources)
            except ContractError as error:
                refused += [TaskOutcome(task=task, refused=str(error)) for task in tasks]
                return
            yield bundle, TaskChunk(self._make_worker, tasks)

    def _bundle(self, sources: TaskFiles) -> Bundle:
        if self._packed is None or self._packed[0] != sources:
            read = partial(pack, sources.implementations, sources.suites, whole_folders=sources.whole_folders)
            self._packed = sources, with_one_version(read)
        return self._packed[1]


def run_chunk(bundle: Bundle, chunk: TaskChunk[TaskT]) -> bytes:
    """Make a chunk's tasks on this Dask worker, and return an :class:`EncodedChunk` as bytes."""
    try:
        folder = open_worker_folder(bundle)
        with folder.reuse(partial(chunk.make_worker, is_cancelled, cwd=folder.cwd)) as worker:
            answer = EncodedChunk(tuple(_make(worker, chunk.tasks, folder)))
    except (ClusterError, OSError) as error:
        answer = EncodedChunk(trouble=str(error))
    except RunCancelled:
        answer = EncodedChunk()  # the client no longer waits for it
    return msgspec.msgpack.encode(answer)


def _make(
    worker: TaskWorker[TaskT], tasks: Iterable[TaskT], folder: WorkerFolder
) -> Iterator[EncodedOutcome]:
    failed_seeds = defaultdict[tuple[str, str, str], list[int]](list)
    for task in tasks:
        with folder.scratch() as scratch:
            outcome = worker.make(_relocated(task, folder, scratch / "run"))
            run_folder: Path | None = scratch / "run"
            signature = outcome.result and failure_signature(outcome.result, outcome.task.implementation)
            if signature and task.keep == "few":
                failed_seeds[signature.key].append(task.seed)
                if sum(seed < task.seed for seed in failed_seeds[signature.key]) >= KEPT_OF_A_GROUP:
                    run_folder = None  # the client would delete it
            yield encode_outcome(folder, outcome, run_folder)


def _relocated(task: TaskT, folder: WorkerFolder, run_folder: Path) -> TaskT:
    """Return the task with the paths that its files have on this machine."""
    test = task.test
    if test is not None and test.suite:
        test = msgspec.structs.replace(test, suite=str(folder.path(test.suite)))
    implementation = str(folder.path(task.implementation))
    return msgspec.structs.replace(task, implementation=implementation, test=test, folder=str(run_folder))
