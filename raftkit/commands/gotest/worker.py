"""How one run of a lab's own test is made, and what it leaves in its folder."""

import contextlib
import re
import shutil
from collections.abc import Callable
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.commands.gotest.build import Package
from raftkit.commands.gotest.go_test_output import read_output, readable_output
from raftkit.commands.gotest.harsh import judged_harshly
from raftkit.commands.gotest.process import GoTestProgram
from raftkit.commands.gotest.remarks import remarks_on
from raftkit.commands.gotest.traceable import can_be_traced
from raftkit.commands.gotest.verdict import Ending, judge
from raftkit.model import Failure, Result, Verdict
from raftkit.runner.child.client import never_cancel
from raftkit.runner.machine_check import as_error, checked_run
from raftkit.runs.batch.failure_signature import FailureSignature
from raftkit.runs.batch.run_folder import remove_run_folder
from raftkit.runs.batch.task import BatchTask, TaskOutcome
from raftkit.runs.past.history import OUTPUT_FILE
from raftkit.support.machine_faults import full_disk

SAVED_BYTES = 1 << 26
"""Of a longer output, a folder keeps the two ends."""
SHOWN_BYTES = 1 << 21
MOST_HISTORIES = 10
NOT_KEPT = " (not kept with --isolate)"
_ISOLATED_PAGE = re.compile(r"(?<!\S)([^\s/]*)/\S*/run-\w+/src/package/[\w.-]+\.html")
"""A word that ends with the path of such a page. Sought from each slash, a long word would take quadratic time."""


@dataclass(frozen=True, slots=True)
class GoTestWorker:
    """A :class:`~raftkit.runs.batch.task.TaskWorker` that starts the test program once for each run.

    Attributes:
        is_verbose: Whether outcomes have what their tests printed.
        defers_causes: Whether to mark the failures that a second run can explain.
        on_begin: Called with the name of each test as it begins.
        built_in: The module's folder on the machine that has built the program, if that is another one.
    """

    package: Package
    program: GoTestProgram
    should_stop: Callable[[], bool] = never_cancel
    is_verbose: bool = False
    defers_causes: bool = False
    on_begin: Callable[[str], None] | None = None
    built_in: Path | None = None

    def close(self) -> None:
        """Do nothing: no process outlives its run."""

    def make(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        """Make one run. Its folder is made if it failed, if all are kept, or if the tester has drawn a history."""
        assert task.test is not None
        if self.on_begin:
            self.on_begin(task.test.name)
        outcomes: list[TaskOutcome[BatchTask]] = []

        def run() -> Result:
            outcomes.append(self._run(task))
            assert outcomes[-1].result is not None
            return outcomes[-1].result

        result, outcome = checked_run(run, task.limits), outcomes[-1]
        if result.verdict.is_failure and (fault := full_disk(self.program.path.parent)):
            result = as_error(result, fault)  # testers write files, too
        if result.failure is not None and result.verdict is Verdict.ERROR:
            return TaskOutcome(task=task, result=result, broke=FailureSignature.of(result.failure))
        return outcome

    def _run(self, task: BatchTask) -> TaskOutcome[BatchTask]:
        assert task.test is not None
        test = task.test.id
        with TemporaryDirectory(
            prefix="run-", dir=self.program.path.parent, ignore_cleanup_errors=True
        ) as scratch:
            ended = self.program.run_test(test, task.seed, Path(scratch), self.should_stop)
            output = read_output(ended.output, has_stacks=ended.has_stacks, has_races=task.mode.race)
            histories = _histories(Path(scratch))
            output = replace(output, lines=_renamed(output.lines, histories))
            if self.built_in:  # stacks name the files there, and the judge reads those here
                paths = f"{self.built_in}/", f"{self.package.root}/"
                output = replace(output, dump=_moved(output.dump, *paths), race=_moved(output.race, *paths))
            ending = judge(
                test,
                ended,
                output,
                task.limits,
                self.package.root,
                self.package.folder,
                isolate=task.mode.isolate,
            )
            if ending is not None and task.mode.harsh:
                ending = judged_harshly(ending, output, self.package.root)
            remarks = remarks_on(ended, output, self.program.remarks)
            if ending is None and remarks and task.mode.fail_on_remarks:
                remark = remarks[0]
                failure = Failure(
                    kind=remark.kind,
                    summary=remark.summary,
                    expected=remark.expected,
                    observed=remark.observed,
                    advice=remark.advice,
                )
                ending, remarks = Ending(Verdict.FAILED, failure), ()
            verdict = ending.verdict if ending else Verdict.PASSED
            remove_run_folder(task.folder)  # of an earlier try
            if task.keeps_trace(verdict) or histories:
                _save(Path(task.folder), readable_output(ended.output, SAVED_BYTES), histories)
            printed = (
                _renamed(readable_output(ended.output, SHOWN_BYTES), histories) if self.is_verbose else ""
            )
        result = Result(
            id=test,
            part=task.test.part,
            title=output.title or test,
            seed=task.seed,
            verdict=verdict,
            reason=ending.failure.summary if ending else "",
            failure=ending.failure if ending else None,
            remarks=remarks,
            clock=task.mode.clock,
            lab_ns=ended.lab_ns,
            slow_ns=ended.lab_ns if task.mode.harsh else 0,
            wall_seconds=ended.wall_seconds,
            cpu_seconds=ended.cpu_seconds,
            servers=output.numbers.servers,
            rpcs=output.numbers.rpcs,
            bytes=output.numbers.bytes,
            commits=output.numbers.commits,
        )
        if self.defers_causes and result.failure and can_be_traced(result):
            result = replace(result, failure=replace(result.failure, is_watch_deferred=True))
        broke = ending.signature(ended.lab_ns) if ending else None
        return TaskOutcome(task=task, result=result, broke=broke, printed=printed)


def _moved(stacks: str, old: str, new: str) -> str:
    """Only at the start of a line: a lab in ``/src`` must not move ``/usr/local/go/src/sync``."""
    return re.sub(rf"(?m)^([ \t]+){re.escape(old)}", lambda found: found[1] + new, stacks)


def _histories(scratch: Path) -> dict[Path, str]:
    """The pages that the tester has written to its temporary folder, each with its name in a run's folder."""
    pages = [page for page in scratch.rglob("*.html") if page.is_file() and not page.is_symlink()]
    pages.sort(key=lambda page: (page.stat().st_mtime_ns, page.name))
    return {
        page: "history.html" if number == 1 else f"history-{number}.html"
        for number, page in enumerate(pages[:MOST_HISTORIES], 1)
    }


def _renamed(text: str, histories: dict[Path, str]) -> str:
    """The tester prints where it has written a history, but that path is gone after the run."""
    for page, name in histories.items():
        text = text.replace(str(page), name)
    return _ISOLATED_PAGE.sub(rf"\1history.html{NOT_KEPT}", text) if "/src/package/" in text else text


def _save(folder: Path, output: str, histories: dict[Path, str]) -> None:
    with contextlib.suppress(OSError):  # on a full disk, the journal reports the error
        folder.mkdir(parents=True, exist_ok=True)
        (folder / OUTPUT_FILE).write_text(_renamed(output, histories), "utf-8")
        for page, name in histories.items():
            shutil.copyfile(page, folder / name)
