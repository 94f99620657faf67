"""``raftkit gotest --last-failed``: what a batch leaves for it, and the batch that it makes."""

from dataclasses import replace

from raftkit.report.reported_result import A_WHILE
from raftkit.runs.batch.journal import Entry
from raftkit.runs.batch.options import BatchOptions
from raftkit.runs.batch.progress import RunProgress
from raftkit.runs.batch.reporters import BatchReporter
from raftkit.runs.options import gotest_options
from raftkit.runs.past.last_failed import LastFailed, Outcomes, remember, whole_command, with_changes


def with_settings_of(last: LastFailed, options: BatchOptions) -> BatchOptions:
    """Return the options of the last batch, with what the user has set now. Only its program knows the tests."""
    return replace(
        options,
        implementation=options.implementation if "--impl" in options.given else last.implementation,
        seeds=tuple(last.seeds_of(last.failed)),
        limits=with_changes(last.limits, options.limits),
        mode=with_changes(last.mode, options.mode),
        given=(*options.given, "--total-limit"),
    )


class FailedTests(BatchReporter):
    """Stores which tests of a batch have not passed.

    Attributes:
        left: All that is left to repeat, once the batch has ended.
    """

    left: LastFailed

    def __init__(self, *, is_repeat: bool) -> None:
        self._is_repeat = is_repeat
        self._outcomes = Outcomes()

    def add(self, entry: Entry, printed: str = "") -> None:
        self._outcomes.add(
            entry.test, entry.seed, entry.verdict, is_over_total_limit=entry.is_over_total_limit
        )

    def finish(self, progress: RunProgress) -> None:
        spec = progress.spec
        version, size = spec.versions[0], spec.seeds.size
        arguments = [
            *(spec.selection or ()),
            *("--impl", version.named),
            *(A_WHILE if size is None else ["-n", str(size)] if size > 1 else []),
            *gotest_options(spec.limits, spec.mode),
        ]
        run = LastFailed(
            named=version.named,
            spec=version.spec,
            limits=spec.limits,
            mode=spec.mode,
            whole=whole_command("gotest", arguments),
            tests=[test.name for test in spec.tests],
            started_in=spec.started_in,
        )
        is_whole = progress.planner.is_complete
        self.left = remember("gotest", run, self._outcomes, is_repeat=self._is_repeat, is_whole=is_whole)
