"""Those who hear of the runs of a batch: the terminal, the page, and the files of ``--json`` and ``--junit``."""

from abc import ABC, abstractmethod
from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any

from raftkit.model import Verdict
from raftkit.report.files.junit import (
    NOT_RUN,
    JunitCase,
    JunitOutcome,
    command_junit_xml,
    finding_case,
    junit_outcome,
)
from raftkit.report.screen.terminal import say
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.live_page import LOOKS_SECONDS, LivePage, page_state
from raftkit.support.files import encode_json

MOST_SKIPPED = 10_000
"""Missing runs that a JUnit report lists one by one: ``-n 1000000 --for 1m`` must not fill a disk."""


class BatchReporter:
    """Follows a batch. A subclass overrides what it needs."""

    def add(self, entry: Entry, printed: str = "") -> None:
        """Take a run that is in the journal, and what its test has printed if that is to be shown."""

    def update(self, entry: Entry) -> None:
        """Take a failure again, which now has its cause."""
        self.add(entry)

    def tell_cause(self, progress: RunProgress, entry: Entry) -> None:
        """That cause was found while tests still run, so the last screen is far away."""

    def show(self, progress: RunProgress) -> None:
        """Show the current state; called a few times a second while tests run."""

    def begin_explaining(self, progress: RunProgress) -> None:
        """All runs have ended, and the search for their causes begins."""

    def finish(self, progress: RunProgress) -> None:
        """Take the final state."""

    def tell_verdict(self, progress: RunProgress) -> None:
        """The reports are written, so the verdict cannot change any more."""


def pass_on_causes(progress: RunProgress, reporters: Iterable[BatchReporter]) -> None:
    """Tell the reporters of the failures that a search has explained since the last call."""
    while progress.explained:
        entry = progress.explained.pop(0)
        progress.update(entry)
        for reporter in reporters:
            reporter.update(entry)
            if progress.is_under_way:
                reporter.tell_cause(progress, entry)


class View(BatchReporter, ABC):
    """Shows a batch on standard output."""

    @abstractmethod
    def close(self) -> None:
        """Remove the lines that are redrawn."""

    @abstractmethod
    def summary(self, progress: RunProgress, next_step: str) -> None:
        """Print the last screen."""


class PageReporter(BatchReporter):
    """Serves the page of ``--page``."""

    def __init__(self) -> None:
        self._page = LivePage()
        self._next_refresh = 0.0
        self.close = self._page.close
        say([(f"page: {self._page.address}", "")])

    def show(self, progress: RunProgress) -> None:
        if (
            progress.seconds >= self._next_refresh
        ):  # the state is read from the kept failures, which takes time
            self._next_refresh = progress.seconds + LOOKS_SECONDS
            self._page.show(page_state(progress))

    def begin_explaining(self, progress: RunProgress) -> None:
        self._page.show(page_state(progress, is_explaining=True))

    def finish(self, progress: RunProgress) -> None:
        self._page.show(page_state(progress))

    def tell_verdict(self, progress: RunProgress) -> None:
        self._page.show(page_state(progress, is_over=True))


class ResultFile(BatchReporter, ABC):
    """A file that the user has named for the results."""

    @abstractmethod
    def content(self) -> bytes:
        """Return the whole file."""


class JsonSummary(ResultFile):
    """A JSON report that counts the runs, and does not list them."""

    def __init__(self, report: Callable[[], dict[str, Any]]) -> None:
        self._report = report

    def content(self) -> bytes:
        return encode_json(self._report()) + b"\n"


class JunitFile(ResultFile):
    """The file of ``--junit``: a case for each run. With several seeds it is named ``TestBackup2B[7]``."""

    def __init__(self, progress: RunProgress) -> None:
        self._progress = progress
        self._entries: dict[tuple[int, int], Entry] = {}

    def add(self, entry: Entry, printed: str = "") -> None:
        self._entries[self._progress.planner.position(entry.test, entry.seed)] = entry

    def content(self) -> bytes:
        progress = self._progress
        entries = (self._entries[position] for position in sorted(self._entries))
        cases = [self._case(each.test, each.seed, self._outcome(each), each.wall_seconds) for each in entries]
        findings = []
        for finding in progress.list_findings():
            run = self._case(finding.record.result.id, finding.record.result.seed, None)
            findings.append(finding_case(run.classname, run.name, finding))
        title = Path(progress.spec.versions[0].spec).name
        return command_junit_xml(
            title, [*cases, *self._missing()], progress.ending, progress.seconds, findings
        )

    def _missing(self) -> Iterator[JunitCase]:
        """Yield a case for each missing run or, if there are too many, for each test that has no run at all."""
        progress, tests = self._progress, self._progress.spec.tests
        if progress.planner.size is not None and progress.missing <= MOST_SKIPPED:
            return (self._case(tests[run.test].name, run.seed, NOT_RUN) for run in progress.planner.missing())
        return (
            self._case(name, None, NOT_RUN) for name, count in progress.tally.tests.items() if not count.done
        )

    def _case(
        self, test: str, seed: int | None, outcome: JunitOutcome | None, seconds: float = 0
    ) -> JunitCase:
        spec = self._progress.spec
        has_seed_in_name = seed is not None and (spec.seeds.size != 1 or (test, seed) in spec.pinned_runs)
        name = f"{test}[{seed}]" if has_seed_in_name else test
        return JunitCase(classname=spec.test(test).part, name=name, seconds=seconds, outcome=outcome)

    def _outcome(self, entry: Entry) -> JunitOutcome | None:
        if entry.verdict is Verdict.PASSED:
            return None  # most runs pass, and need no look at their folder
        record = self._progress.reported(entry)
        if record.trace:  # only some timelines are drawn in advance
            picture = f"to view: raftkit timeline {record.argument}"
            record = replace(record, trace=f"{record.trace}   {picture}")
        return junit_outcome(record)
