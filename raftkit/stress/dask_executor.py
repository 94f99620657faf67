"""The hands of a farm: chunks are run by the workers of a Dask cluster, and noted here."""

from collections import Counter
from contextlib import closing
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from raftkit.batch.dask import ClusterError
from raftkit.batch.dask.bundle import Bundle, pack
from raftkit.batch.dask.cluster import DaskCluster
from raftkit.batch.dask.results import EncodedRun, decode_message, decode_run, encode_run
from raftkit.batch.dask.worker_folder import WorkerFolder, is_cancelled, workshop
from raftkit.batch.failure_signature import failure_signature
from raftkit.batch.spec import BatchSpec, Chunk, Round
from raftkit.errors import ContractError
from raftkit.past_runs.history import TRACE_FILE
from raftkit.runner.child.client import RunCancelled
from raftkit.stress.executors import CompletedRun, RoundResult, SuiteRunner
from raftkit.stress.failure_groups import KEPT_OF_A_GROUP
from raftkit.stress.result_writer import ResultWriter, is_kept
from raftkit.stress.xdist_executor import StopFiles

# -- What a worker of a farm does with a chunk, and how it tells what came of it


class EncodedRunEntry(msgspec.Struct, frozen=True):
    """One run, and what the runner child held when it had ended, in MiB."""

    run: EncodedRun
    memory_mb: int


class EncodedChunk(msgspec.Struct, frozen=True):
    """What came of a chunk: its runs in their order, or why they could not be made."""

    runs: tuple[EncodedRunEntry, ...] = ()
    refused: str = ""


def bundle_for(asked: BatchSpec) -> Bundle:
    """Pack what these runs follow from.

    Raises:
        ContractError: There is no such implementation.
        ClusterError: It is too much, or cannot be read.
    """
    specs, suites = (
        [version.spec for version in asked.versions],
        [test.suite for test in asked.tests if test.suite],
    )
    return pack(specs, suites, msgspec.json.encode(asked))


def run_chunk(bundle: Bundle, chunk: Chunk) -> bytes:
    """Run a chunk on this worker, and tell what came of it: a :class:`EncodedChunk`."""
    try:
        told = _run(workshop(bundle), bundle, chunk)
    except (ClusterError, OSError) as error:
        told = EncodedChunk(refused=str(error))
    return msgspec.msgpack.encode(told)


def _run(shop: WorkerFolder, bundle: Bundle, chunk: Chunk) -> EncodedChunk:
    asked = _in_here(msgspec.json.decode(bundle.order, type=BatchSpec), shop)
    try:
        with shop.reuse(partial(SuiteRunner, asked, is_cancelled, cwd=shop.cwd)) as bench:
            return EncodedChunk(_Teller(asked, shop).runs(bench, chunk))
    except RunCancelled:
        return EncodedChunk()  # nobody listens
    except ContractError as error:
        return EncodedChunk(refused=shop.told(str(error)))


def _in_here(asked: BatchSpec, shop: WorkerFolder) -> BatchSpec:
    """What was asked for, with the paths that implementations and suites have here."""
    return msgspec.structs.replace(
        asked,
        versions=tuple(replace(version, spec=str(shop.path(version.spec))) for version in asked.versions),
        tests=tuple(
            msgspec.structs.replace(test, suite=str(shop.path(test.suite))) if test.suite else test
            for test in asked.tests
        ),
    )


class _Teller:
    """Makes the runs of one chunk, and tells of them."""

    def __init__(self, asked: BatchSpec, shop: WorkerFolder) -> None:
        self._asked = asked
        self._shop = shop
        self._traces: Counter[tuple[str, str, str]] = Counter()

    def runs(self, bench: SuiteRunner, chunk: Chunk) -> tuple[EncodedRunEntry, ...]:
        """Make them.

        Raises:
            ContractError: The implementation cannot be plugged in.
            Stopped: Nobody wants them any more.
        """
        told = []
        with self._shop.scratch() as folder:
            for seed, salt in chunk.cases:
                file = folder / TRACE_FILE
                made = bench.run(chunk.version, chunk.test, seed, salt, file)
                run = encode_run(self._shop, made.result, file if self._is_worth_sending(made) else None)
                told.append(EncodedRunEntry(run, made.memory_mb))
                file.unlink(missing_ok=True)
        return tuple(told)

    def _is_worth_sending(self, made: CompletedRun) -> bool:
        """Whether a run's trace may be kept: of a kind of failure there may be enough in this chunk alone."""
        if not is_kept(made.result.verdict, made.salt, self._asked.keep):
            return False
        broke = failure_signature(made.result, self._asked.versions[made.version].spec)
        if self._asked.keep != "few" or broke is None:
            return True
        self._traces[broke.key] += 1
        return self._traces[broke.key] <= KEPT_OF_A_GROUP


def heard_chunk(data: bytes, chunk: Chunk) -> EncodedChunk:
    """Read what a worker tells of a chunk.

    Raises:
        ClusterError: It is not about that chunk, or is nothing that a worker says.
    """
    told = decode_message(data, EncodedChunk)
    if not told.refused and len(told.runs) != len(chunk.cases):
        raise ClusterError(f"a worker reported {len(told.runs)} runs instead of {len(chunk.cases)}")
    return told


class DaskExecutor:
    """Hands the chunks of a round to a farm."""

    def __init__(self, farm: DaskCluster) -> None:
        self._farm = farm
        self._bundle: Bundle | None = None

    @property
    def jobs(self) -> int:
        """How many runs there are at a time, as of now."""
        return self._farm.jobs

    def close(self) -> None:
        """Let go of the cluster."""
        self._farm.close()

    def run(self, work: Round) -> RoundResult:
        """Run a round.

        Raises:
            ContractError: There is no such implementation.
        """
        notes = ResultWriter(Path(work.folder), work.asked)
        try:
            return self._run(work, notes)
        except ClusterError as error:
            return RoundResult(refused=str(error))
        finally:
            notes.close()

    def _run(self, work: Round, notes: ResultWriter) -> RoundResult:
        self._bundle = bundle = self._bundle or bundle_for(work.asked)
        signs, has_lost_workers = StopFiles(Path(work.folder)), False
        tasks = ((bundle, chunk) for chunk in work.chunks)
        with closing(self._farm.answers(run_chunk, tasks, lambda: signs.say_stop)) as answers:
            for answer in answers:
                if answer.data is None:
                    has_lost_workers = True
                elif refused := self._note(notes, answer.task, answer.data):
                    return RoundResult(refused=refused)
        last_words = f"the workers of {self._farm.address} ended before they ran a test"
        return RoundResult(has_lost_workers=has_lost_workers, last_words=last_words)

    def _note(self, notes: ResultWriter, chunk: Chunk, data: bytes) -> str:
        """Note what came of a chunk; return why it could not be run, if it could not."""
        told = heard_chunk(data, chunk)
        for (seed, salt), one in zip(chunk.cases, told.runs, strict=False):
            result, trace = decode_run(one.run, seed)
            folder = None
            if trace is not None:
                folder = notes.folder(chunk.version, chunk.test, seed, salt)
                folder.mkdir(exist_ok=True)
                (folder / TRACE_FILE).write_bytes(trace)
            result = replace(result, trace_file="" if folder is None else str(folder / TRACE_FILE))
            notes.note(
                CompletedRun(
                    version=chunk.version, test=chunk.test, salt=salt, result=result, memory_mb=one.memory_mb
                ),
                folder,
            )
        return told.refused
