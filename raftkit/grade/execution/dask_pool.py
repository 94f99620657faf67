"""Runs of a grading that the workers of a Dask cluster make: both sides, and what one tells the other."""

import subprocess
import sys
from collections import deque
from collections.abc import Iterable, Iterator
from contextlib import closing
from dataclasses import replace
from functools import cache, partial
from pathlib import Path

import msgspec

from raftkit.batch.dask import ClusterError
from raftkit.batch.dask.bundle import Bundle, pack
from raftkit.batch.dask.cluster import DaskCluster
from raftkit.batch.dask.results import EncodedRun, decode_message, decode_run, encode_run
from raftkit.batch.dask.worker_folder import WorkerFolder, is_cancelled, workshop
from raftkit.errors import ContractError
from raftkit.grade.execution.worker import GradingOutcome, GradingTask, GradingWorker, not_judged
from raftkit.past_runs.history import TRACE_FILE
from raftkit.runner.child.client import RunCancelled

_ASK = "from raftkit.worlds.sandbox import isolation_here; print(isolation_here().level)"


class EncodedOutcome(msgspec.Struct, frozen=True):
    """What came of a task: the fields of an Outcome.

    Attributes:
        run: The run; None for a look, and for what was refused.
        refused: Why the submission cannot be plugged in.
        unjudged: Why this says nothing about the submission.
        tries: How often it was made.
        trouble: Why this worker cannot take part.
    """

    run: EncodedRun | None = None
    refused: str = ""
    unjudged: str = ""
    tries: int = 1
    trouble: str = ""


def bundle_for(task: GradingTask, suites: Iterable[str], isolation: str) -> Bundle:
    """Pack a submission with all its files, and the suites of its tests.

    Raises:
        ContractError: It is no Python file.
        ClusterError: It is too much, or cannot be read.
    """
    return pack([task.implementation], suites, isolation.encode(), whole_folders=True)


def make_task(bundle: Bundle, task: GradingTask) -> bytes:
    """Make a task on this worker, and tell what came of it: a :class:`EncodedOutcome`."""
    try:
        shop = workshop(bundle)
        if task.mode.isolate:
            _require_same_isolation(bundle.order.decode(), isolation_level())
        told = _make(shop, task)
    except (ClusterError, OSError) as error:
        told = EncodedOutcome(trouble=str(error))
    except RunCancelled:
        told = EncodedOutcome()  # nobody listens
    return msgspec.msgpack.encode(told)


def _require_same_isolation(wanted: str, found: str) -> None:
    if found != wanted:
        raise ClusterError(
            "a worker's machine isolates submissions in another way than this machine\n"
            f"  expected   {wanted}\n"
            f"  observed   {found}\n"
            "  try        run `raftkit doctor` there: it shows what is missing"
        )


@cache
def isolation_level() -> str:
    """How far this machine locks in; asked in a process of its own, of which nothing stays."""
    answer = subprocess.run([sys.executable, "-P", "-c", _ASK], capture_output=True, text=True, check=False)
    return answer.stdout.strip() or "none"


def _make(shop: WorkerFolder, task: GradingTask) -> EncodedOutcome:
    with shop.scratch() as scratch, shop.reuse(partial(GradingWorker, is_cancelled, cwd=shop.cwd)) as worker:
        folder = scratch / "run"
        outcome = worker.make(_in_here(task, shop, folder))
        run = None if outcome.result is None else encode_run(shop, outcome.result, folder / TRACE_FILE)
    return EncodedOutcome(run, shop.told(outcome.refused), shop.told(outcome.unjudged), outcome.tries)


def _in_here(task: GradingTask, shop: WorkerFolder, folder: Path) -> GradingTask:
    """The task, with the paths that its files have here."""
    test = task.test and msgspec.structs.replace(task.test, suite=str(shop.path(task.test.suite)))
    implementation = str(shop.path(task.implementation))
    return msgspec.structs.replace(task, implementation=implementation, test=test, folder=str(folder))


def outcome_of(data: bytes, task: GradingTask) -> tuple[GradingOutcome, bytes | None]:
    """Read what a worker tells of a task: the outcome, and its trace if there is one worth keeping.

    Raises:
        ClusterError: The worker cannot take part, or says what no worker says.
    """
    told = decode_message(data, EncodedOutcome)
    if told.trouble:
        raise ClusterError(told.trouble)
    if (told.run is None) != (task.test is None or bool(told.refused)):
        raise ClusterError(f"a worker's answer about {task.student} does not fit the request")
    result, trace = (None, None) if told.run is None else decode_run(told.run, task.seed)
    if result is not None:
        result = replace(result, trace_file=str(Path(task.folder) / TRACE_FILE))
    outcome = GradingOutcome(
        task=task, result=result, refused=told.refused, unjudged=told.unjudged, tries=told.tries
    )
    return outcome, trace


# -- A pool on other machines: the workers of a Dask cluster make the runs


LOST = "each machine that tried this run stopped working, because of this run or for another reason"


class DaskPool:
    """Sends each submission as a bundle, to whoever makes its runs.

    Args:
        farm: The cluster.
        suites: Those of all tests.
        isolation: How submissions are locked in here; workers must do the same.
    """

    def __init__(self, farm: DaskCluster, suites: Iterable[str], isolation: str) -> None:
        self._farm = farm
        self._suites = tuple(suites)
        self._isolation = isolation
        self._packed: tuple[str, Bundle] | None = None
        self._refused: deque[GradingOutcome] = deque()

    @property
    def jobs(self) -> int:
        """How many runs there are at a time, as of now."""
        return self._farm.jobs

    def close(self) -> None:
        """Let go of the cluster; workers end what is under way."""
        self._farm.close()

    def outcomes(self, tasks: Iterable[GradingTask]) -> Iterator[GradingOutcome]:
        """Yield what came of each task, as it comes; traces are where the tasks say.

        Raises:
            ClusterError: The cluster is gone, or a worker cannot take part.
            OSError: There is no room for a trace.
        """
        with closing(self._farm.answers(make_task, self._sent(tasks), lambda: False)) as answers:
            for answer in answers:
                yield self._outcome(answer.task, answer.data)
        yield from self._refused
        self._refused.clear()

    def _sent(self, tasks: Iterable[GradingTask]) -> Iterator[tuple[Bundle, GradingTask]]:
        """What is sent: tasks of one student come one after another, and share a bundle."""
        for task in tasks:
            try:
                if self._packed is None or self._packed[0] != task.implementation:
                    self._packed = task.implementation, bundle_for(task, self._suites, self._isolation)
                yield self._packed[1], task
            except ContractError as error:
                self._refused.append(GradingOutcome(task=task, refused=str(error)))

    def _outcome(self, task: GradingTask, data: bytes | None) -> GradingOutcome:
        if data is None:
            if task.test is None:
                return GradingOutcome(
                    task=task
                )  # a look that could not be had says nothing; the first run will
            result = not_judged(task.test, task.seed, "HarnessFault", LOST)
            return GradingOutcome(task=task, result=result, unjudged=LOST)
        outcome, trace = outcome_of(data, task)
        if trace is not None:
            folder = Path(task.folder)
            folder.mkdir(parents=True, exist_ok=True)
            (folder / TRACE_FILE).write_bytes(trace)
        return outcome
