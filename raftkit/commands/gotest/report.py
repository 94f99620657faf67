"""What only ``gotest`` reports: one seed as the lab's tester prints it, JSON with every run, and a harder command."""

from collections import Counter
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from raftkit.course.names import own_part
from raftkit.model import Clock, Result, RunMode
from raftkit.model.harshness import Harshness
from raftkit.report.checks.finding_text import defects_json, findings_json
from raftkit.report.files.json_report import encode_test, json_report
from raftkit.report.reported_result import ReportedResult, next_line
from raftkit.report.screen.console import Console, ProgressLine
from raftkit.report.screen.terminal import open_screen
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.labs import is_service, names_a_lab
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.batch.plan.planner import has_extra_runs
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.tally.failure_groups import for_screen
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.live_view import output_lines
from raftkit.sessions.batch.views.reporters import ResultFile, View
from raftkit.sessions.batch.views.summary import group_report, left_lines
from raftkit.sessions.options import gotest_options
from raftkit.support.output_files import JSON_REPORT, OutputFile
from raftkit.support.processes.stats import command_seconds

WRITE_SECONDS = 1.0
"""How often the JSON file is written anew."""
MANY_RUNS = 100
"""What ``next`` suggests for each test, as the guides do. So many passes rule out a failure rate above 3 %."""


class OneSeedView(View):
    """Prints two lines for each test, as the lab's tester does. ``line`` is the live line below them."""

    def __init__(self, progress: RunProgress, line: ProgressLine) -> None:
        spec = progress.spec
        self._progress = progress
        self._screen = open_screen()
        self._console = Console(
            self._screen,
            implementation=spec.titles[0],
            seeds=[spec.seeds.at(0)],
            quiet=progress.is_quiet,
            in_full=progress.is_verbose,
            planned=Counter(test.part for test in spec.tests),
        )
        self._line = line
        self._screen.live(line.text)

    def add(self, entry: Entry, printed: str = "") -> None:
        self._line.start(entry.test)  # one of an earlier session, or of a cluster, has not begun here
        self._line.finish(entry.test, passed=entry.verdict.is_fine)
        for text in output_lines(printed):
            self._screen.line(text, "dim")
        record = self._record(entry)
        # Without a trace, the test's output is all that there is.
        self._console.result(record, in_full=not record.trace, is_explained_later=entry.lacks_cause)

    def update(self, entry: Entry) -> None:
        """Do nothing: the summary prints the causes, in the order of the tests."""

    def close(self) -> None:
        self._screen.close()

    def summary(self, progress: RunProgress, next_step: str) -> None:
        records = list(map(self._record, progress.single_runs.values()))
        defects = progress.find_defects().defects
        # A failure that repeats another one has no trace either, because nobody has asked for it.
        reported = {defect.shown.result.id for defect in defects}
        for record in records:
            self._console.explained(record, in_full=record.result.id in reported and not record.trace)
        steps = [text for text, _ in left_lines(progress)]
        steps += [next_step] if next_step else []
        self._console.summary(
            progress.ending,
            [record.result for record in records],
            progress.spec.seeds_text,
            command_seconds(),
            "\n".join(steps),
            progress.session_cpu_seconds,
            defects=defects,
            checks=progress.check_summary(),
        )

    def _record(self, entry: Entry) -> ReportedResult:
        return for_screen(self._progress.reported(entry))


class JsonFile(ResultFile):
    """The file of ``--json``: every run, as ``raftkit test`` reports it. It is also written while tests run."""

    def __init__(self, path: Path, progress: RunProgress) -> None:
        self._path = path
        self._progress = progress
        self._runs: dict[tuple[int, int], tuple[Result, bytes]] = {}
        self._written = progress.seconds

    def add(self, entry: Entry, printed: str = "") -> None:
        progress = self._progress
        record = progress.reported(entry)
        self._runs[progress.planner.position(entry.test, entry.seed)] = record.result, encode_test(record)
        if (
            progress.is_under_way
            and progress.seconds - self._written > WRITE_SECONDS
            and not (file := OutputFile(self._path, JSON_REPORT)).is_stream
        ):
            with suppress(OSError):  # the last write reports it
                file.write(self.content())
            self._written = progress.seconds

    def content(self) -> bytes:
        progress, runs = self._progress, [self._runs[key] for key in sorted(self._runs)]
        checks = progress.check_summary()
        behaviour_warnings = progress.tally.behaviour_warnings.as_json()
        return json_report(
            implementation=progress.spec.versions[0].named,
            seeds=sorted({seed for seed, _ in self._runs}) or [progress.spec.seeds.at(0)],
            ending=progress.ending,
            wall_seconds=progress.seconds,
            results=[result for result, _ in runs],
            tests=[encoded for _, encoded in runs],
            more={
                "tests_not_run": progress.tests_not_run,
                "folder": str(progress.folder),
                **({"remarks": behaviour_warnings} if behaviour_warnings else {}),
                "groups": [group_report(progress, each) for each in progress.tally.groups],
                **({} if progress.is_under_way else defects_json(progress.find_defects().defects, checks)),
                **findings_json(checks),
            },
        )


def next_step(options: BatchOptions, package: Package, spec: BatchSpec) -> str:
    """Return the lines that follow a pass. They lead one step up: more seeds, --race, --harsh, ``raftkit test``."""
    if options.resume:
        return ""
    mode, runs, impl = spec.mode, spec.seeds.size or MANY_RUNS, ["--impl", spec.versions[0].named]
    chosen = [*(name for name in options.names if not names_a_lab(name)), *options.filter_options]

    def again(why: str, mode: RunMode, runs: int) -> str:
        same = [*chosen, *impl]
        return next_line(
            why, ["gotest", *same, *gotest_options(options.limits, mode), *["-n", str(runs)] * (runs > 1)]
        )

    if not (mode.race or mode.condition):
        # No run of a gotest batch has the race detector, and one run with it shows what many seeds miss.
        races = [] if mode.isolate else [again("look for data races", replace(mode, race=True), 1)]
        if runs < MANY_RUNS and mode.clock is Clock.VIRTUAL:
            more_seeds = again("try more seeds", mode, MANY_RUNS)
            return "\n".join([more_seeds, *races]) if has_extra_runs(spec) else more_seeds
        if races:
            return races[0]
    if not mode.condition:
        harsh = replace(
            mode, condition=Harshness.INJECTED_PAUSES, race=False, calm=False, clock=Clock.VIRTUAL
        )
        return again("inject pauses", harsh, MANY_RUNS)
    # Who has chosen some tests may not have written the other parts yet.
    parts = list(dict.fromkeys(test.part for test in spec.tests)) if chosen else []
    if not is_service(package) and all(map(own_part, parts)):
        return next_line("try more checks and faults", ["test", *parts, *impl, *["--isolate"] * mode.isolate])
    return again("try more seeds", mode, 10 * runs)
