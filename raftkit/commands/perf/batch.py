"""Measures one version: a batch of ``stress`` whose workers read each trace before they remove it."""

from collections import defaultdict
from collections.abc import Callable
from contextlib import ExitStack
from functools import partial

from raftkit.commands.perf.compare import Measurements
from raftkit.commands.perf.samples import read_samples
from raftkit.commands.stress.command import StressCommand, first_lines
from raftkit.errors import MachineFault
from raftkit.model import Result, Verdict
from raftkit.model.metrics import METRICS
from raftkit.report.ending import CommandEnding
from raftkit.report.screen.terminal import say
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.tally.counts import Line
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.reporters import View
from raftkit.sessions.batch.views.summary import left_lines
from raftkit.sessions.batch.workers.suite_worker import SuiteWorker
from raftkit.sessions.batch.workers.task import BatchTask, TaskWorker
from raftkit.suite import Test
from raftkit.support.text import listed, sanitize_line
from raftkit.trace import TraceError, read_trace


class PerfBatch(StressCommand):
    """Runs the workloads on one version.

    Attributes:
        label: The version as the user has named it.
        servers: The size of the cluster in each workload that was measured.
    """

    progress: RunProgress

    def __init__(self, label: str, spec: BatchSpec, workloads: list[Test], options: BatchOptions) -> None:
        super().__init__(options)
        self.label = sanitize_line(label)
        # raftkit's own Raft must not pass for the user's, and a revision is known only by its label.
        self._title = sanitize_line(spec.titles[0]) if label == spec.versions[0].named else self.label
        self.spec = spec
        self.measurements = Measurements()
        self.servers: dict[str, int] = {}
        self._reasons: dict[str, str] = {}  # by workload, why a run was vacuous or not applicable
        self._sampled: set[tuple[str, str]] = set()  # each workload with its metrics
        self._metrics = {
            planned.name: test.measures for planned, test in zip(spec.tests, workloads, strict=True)
        }

    @property
    def ending(self) -> CommandEnding:
        return self.progress.ending

    @property
    def has_figures(self) -> bool:
        """Whether all runs were made, and none broke a rule. Else the samples would be those of the lucky seeds."""
        ending = self.ending
        is_cut_short = (
            ending.counts.missing or ending.troubles or ending.refusal or self.progress.tally.all.errors
        )
        return not (ending.has_failure or is_cut_short)

    @property
    def misfits(self) -> dict[str, str]:
        """By workload, why it does not fit this Raft."""
        misfits = {}
        for name, count in self.progress.tally.tests.items():
            named = self._metrics[name] if self._metrics[name] != tuple(METRICS) else ()
            if name in self._reasons:
                unfit = count.vacuous + count.not_applicable
                share = f" ({unfit} of {count.made} runs)" if unfit < count.made else ""
                misfits[name] = self._reasons[name] + share
            elif lacking := [metric for metric in named if (name, metric) not in self._sampled]:
                misfits[name] = f"no run has a sample of {listed(lacking)}"
        return misfits

    def misfit_lines(self) -> list[str]:
        """Name the workloads that do not fit this Raft, with one line for each reason."""
        by_reason = defaultdict(list)
        for name, reason in self.misfits.items():
            by_reason[reason].append(name)
        lines = []
        for reason, names in by_reason.items():
            verb = "do" if names[1:] else "does"
            lines.append(sanitize_line(f"{listed(names)} {verb} not fit {self.label}: {reason}"))
        if self.spec.mode.latency and self.progress.tally.all.vacuous:
            lines.append("an RPC takes twice the --latency, so timeouts must be longer than that")
        return lines

    def plan(self) -> BatchSpec:
        return self.spec

    def worker(self, spec: BatchSpec, stack: ExitStack) -> Callable[..., TaskWorker[BatchTask]]:
        return partial(_MeasuringWorker, measure=self._measure)

    def first_lines(self, progress: RunProgress, jobs: int) -> list[Line]:
        self.progress = progress
        return first_lines(progress, jobs, [self._title])

    def show_summary(self, view: View, progress: RunProgress) -> None:
        if not self.has_figures:
            view.summary(progress, "")
            return
        # The figures follow, and must fit on the screen. `raftkit test` has the details of each warning.
        tally = progress.tally
        notes = [
            *tally.unjudged.lines()[:1],
            *tally.behaviour_warnings.headlines(),
            *self.ending.notes,
            *self.misfit_lines(),
        ]
        say((text, "yellow") for text in notes)
        counts = ", ".join(self.ending.count_texts())
        say([*left_lines(progress), (f"{self.ending.word}  {counts}  {self._title}", self.ending.style)])

    def _measure(self, task: BatchTask, request: RunRequest, result: Result) -> None:
        assert task.test is not None
        if result.verdict in (Verdict.NOT_APPLICABLE, Verdict.VACUOUS) and result.failure:
            self._reasons.setdefault(task.test.name, result.failure.summary)
        # A vacuous run counts, because it is the one whose commands have never finished.
        if result.verdict not in (Verdict.PASSED, Verdict.VACUOUS):
            return
        try:
            run = read_samples(read_trace(request.trace_file), self._metrics[task.test.name])
        except TraceError:
            run = None
        if run is None:
            raise MachineFault(
                f"the trace of {task.test.name} was not written completely, so it cannot be measured"
            )
        self.servers[task.test.name] = result.servers
        self._sampled.update((task.test.name, metric) for metric in run.by_metric)
        self.measurements.add(task.test.name, task.seed, run)


class _MeasuringWorker(SuiteWorker):
    def __init__(
        self, should_stop: Callable[[], bool], *, measure: Callable[[BatchTask, RunRequest, Result], None]
    ) -> None:
        super().__init__(should_stop)
        self._measure = measure

    def _run(self, task: BatchTask, request: RunRequest) -> Result:
        result = super()._run(task, request)
        self._measure(task, request, result)
        return result
