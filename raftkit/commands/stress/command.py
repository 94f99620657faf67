"""What ``raftkit stress`` and ``raftkit chaos`` give the session of a batch, and their JSON report.

The first failure of each kind gets an instrumented rerun while the batch goes on.
"""

from collections.abc import Callable, Generator, Sequence
from contextlib import ExitStack, closing
from dataclasses import replace
from pathlib import Path
from typing import Any

import typer

from raftkit.commands.fitting_chaos_tests import tests_beyond_the_lab
from raftkit.commands.stress.next_step import next_step
from raftkit.contract import SAVING, locate, with_tested_subclass
from raftkit.course.name_filter import NameFilter
from raftkit.model import CHAOS, RunMode
from raftkit.report.checks.finding_text import defects_json, findings_json
from raftkit.report.files.json_report import VERSIONS, refusal_json
from raftkit.report.screen.terminal import open_screen, print_text
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.explaining.rerun_limits import RERUN_SECONDS, expected_seconds
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.runner.setup.find_test import implementation_name, scope_for
from raftkit.runner.setup.go_lab import edition_for
from raftkit.runner.setup.unsupported_tests import impossible_faults, runnable_tests
from raftkit.sessions.batch.background_search import FailureSearch
from raftkit.sessions.batch.finding_search import FindingSearch
from raftkit.sessions.batch.plan.batch_tests import (
    lacking_part,
    load_implementation,
    name_of_raft,
    name_tests,
    offered_parts,
    selection_of,
)
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.batch.plan.second_runs import RERUNNING, FailureToExplain, choose_explained
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.sessions.batch.record.journal import Entry
from raftkit.sessions.batch.session import BatchCommand
from raftkit.sessions.batch.tally.counts import CONFIDENCE, Interval, Line, RunCount
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.reporters import BatchReporter, JsonSummary, ResultFile
from raftkit.sessions.batch.views.summary import group_report
from raftkit.sessions.batch.workers.pool import LocalPool
from raftkit.sessions.batch.workers.suite_worker import SuiteWorker
from raftkit.sessions.batch.workers.task import BatchTask, TaskWorker
from raftkit.sessions.build_progress import go_lines, make_first_build
from raftkit.sessions.chaos import NEED_A_PERSISTER, OPTIONAL_PARTS, TEST, ChaosOptions
from raftkit.sessions.profiles import tests_in_profile
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.instrumented_rerun import find_uninstrumented
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.text import pluralize, sanitize_line

USUAL_RUNS = 100
CHAOS_COST = 40.0
"""A drawn scenario takes about 0.6 seconds of processor time, an ordinary test of the lab 0.015."""


class SuiteFailureSearch(FailureSearch[RunnerClient, bool]):
    """Gives a failure its instrumented rerun, which stores what it finds in the failure's folder."""

    def _cost_of(self, entry: Entry) -> FailureToExplain[Entry]:
        return FailureToExplain(run=entry, symptom=None, seconds=expected_seconds(entry.cpu_seconds))

    def _search(self, worker: RunnerClient, entry: Entry) -> bool:
        failure = find_uninstrumented(SavedRun(self._progress.folder, entry.folder))
        if failure is None:
            return False
        cost = self._cost_of(entry)
        failure.make(worker, RERUN_SECONDS if cost.is_quick else cost.most_seconds)
        return True

    def _take(self, entry: Entry, found: bool) -> None:
        if found and self._folder_of(entry).is_dir():
            self._progress.explained.append(entry)


class StressCommand(BatchCommand):
    """Runs tests of suites. With ``chaos``, each seed draws a suite of its own by these options."""

    _search: FindingSearch[SuiteWorker]
    _early_search: SuiteFailureSearch

    def __init__(self, options: BatchOptions, chaos: ChaosOptions | None = None) -> None:
        self.name = "stress" if chaos is None else "chaos"
        self.chaos = chaos
        self._options = options

    def plan(self) -> BatchSpec:
        options = self._options
        if self.chaos is None:
            # The tests come first: the user may have given the implementation's name as a test.
            named_tests = matching_tests(options.names, options.fits)
            named_tests = tests_in_profile(named_tests, options.profile, options.names)
            version = load_implementation(
                implementation_name(options.implementation, named_tests), scope_for(options.mode, named_tests)
            )
            make_first_build(locate(version.spec), options.mode)
            if options.adds_extras:
                default_tests = find_tests(options.names, suites_dir=suites_dir())
                extras = tests_beyond_the_lab(version.spec, options.mode, default_tests)
                named_tests += [test for test in extras if _fits(test, options.fits)]
            tests = _planned_tests(named_tests, version, options)
        else:
            version = load_implementation(
                name_of_raft(options.implementation, "chaos"), scope_for(options.mode)
            )
            make_first_build(locate(version.spec), options.mode)
            tests = (tested_chaos(_possible(self.chaos, version, options.mode)),)
        return BatchSpec(
            versions=(version,),
            tests=tests,
            seeds=options.new_seeds(USUAL_RUNS),
            limits=options.limits,
            keep=options.keep or "few",
            in_turn=options.in_turn,
            mode=options.mode,
            selection=tuple(selection_of(tests)) if self.chaos is None else None,
        )

    def worker(self, spec: BatchSpec, stack: ExitStack) -> Callable[..., TaskWorker[BatchTask]]:
        return SuiteWorker

    def first_lines(self, progress: RunProgress, jobs: int) -> list[Line]:
        return first_lines(progress, jobs)

    def own_reporters(self, progress: RunProgress, stack: ExitStack) -> list[BatchReporter]:
        self._search = FindingSearch(
            progress.findings,
            self._options.local_jobs,
            SuiteWorker,
            SuiteWorker.explain_finding,
            progress.warn,
        )
        stack.callback(self._search.close)
        self._early_search = stack.enter_context(closing(SuiteFailureSearch(progress, RunnerClient)))
        return [self._search, self._early_search]

    def json_file(self, path: Path, progress: RunProgress) -> ResultFile:
        return JsonSummary(lambda: stress_report(progress))

    def explain(self, progress: RunProgress, jobs: int) -> Generator[Entry]:
        self._early_search.wait()
        with closing(open_screen()) as screen:
            screen.live(lambda: RERUNNING)
            rerun_folders(progress.folder, [entry.folder for entry in progress.first_failures], jobs)
        yield from progress.first_failures
        self._search.wait()
        from raftkit.commands.triggers.session import find_needs  # only failures need it

        find_needs(
            progress.folder,
            progress.find_defects().defects,
            jobs,
            progress.warn,
            runs=progress.done - progress.before,
            events=progress.session_events,
        )

    def after_pass(self, progress: RunProgress) -> str:
        if progress.findings.first_runs or self._options.quiet:
            return ""
        return next_step(progress.spec, progress.done)


def rerun_folders(batch: Path, folders: list[str], jobs: int) -> None:
    """Give the failures in these folders of a batch an instrumented rerun, on this machine."""
    saved = [failure for folder in folders if (failure := find_uninstrumented(SavedRun(batch, folder)))]
    failures = [
        FailureToExplain(run=failure, symptom=failure, seconds=expected_seconds(failure.result.cpu_seconds))
        for failure in saved  # the batch has grouped them already
    ]
    allowed = {failure: seconds for chosen, seconds in choose_explained(failures) for failure in chosen}
    with closing(LocalPool(jobs, RunnerClient)) as pool:
        # The others are too long for the usual time. They get their blame, and the note that `why` finds the line.
        for _ in pool.each(
            saved, lambda child, failure: failure.make(child, allowed.get(failure, RERUN_SECONDS))
        ):
            pass


def matching_tests(names: list[str], fits: NameFilter | None) -> list[Test]:
    """Return the named tests that the filter accepts."""
    tests = find_tests(names, suites_dir=suites_dir())
    return [test for test in tests if _fits(test, fits)]


def _fits(test: Test, fits: NameFilter | None) -> bool:
    return fits is None or fits(f"{test.id} {test.title}")


def _planned_tests(
    tests: list[Test], version: Implementation, options: BatchOptions
) -> tuple[PlannedTest, ...]:
    kept, left_out = runnable_tests(edition_for(locate(version.spec), options.mode), tests)
    if left_out:
        print_text(left_out)
    return name_tests(kept, runs_pinned_seeds=options.seed is None and not options.seeds)


def tested_chaos(options: ChaosOptions) -> PlannedTest:
    """The one test of a run in which each seed draws its own suite."""
    return PlannedTest(
        name=TEST,
        id=TEST,
        command="",
        suite="",
        part=CHAOS,
        title="a random scenario",
        servers=options.servers,
        cost=CHAOS_COST,
        chaos=options,
    )


def _possible(chaos: ChaosOptions, version: Implementation, mode: RunMode) -> ChaosOptions:
    """Leave out the faults and services that the implementation does not support, and add its optional parts."""
    location = locate(version.spec)
    edition = edition_for(location, mode)
    impossible = impossible_faults(location, mode) | (
        frozenset() if edition.has_persister else NEED_A_PERSISTER
    )
    if not edition.has_snapshots:
        if chaos.service not in ("", "plain"):
            raise typer.BadParameter("this implementation has no snapshots", param_hint="--service")
        chaos = replace(chaos, service="plain")
    if edition.cluster_size is not None:
        if chaos.servers and chaos.servers != edition.cluster_size:
            raise typer.BadParameter(
                f"the adapter's cluster_size is {edition.cluster_size}", param_hint="--servers"
            )
        chaos = replace(chaos, servers=edition.cluster_size)
    if edition.missing:
        print_text(f"not applicable: {' and '.join(sorted(edition.missing))}")
    if SAVING in edition.missing and (named := sorted(NEED_A_PERSISTER.intersection(chaos.nemeses))):
        raise typer.BadParameter(
            f"this implementation persists nothing, so these faults do not work: {', '.join(named)}",
            param_hint="--nemesis",
        )
    if named := sorted(impossible.intersection(chaos.nemeses)):
        raise typer.BadParameter(
            f"for this Go lab, these faults do not work: {', '.join(named)}; `raftkit docs go` says why",
            param_hint="--nemesis",
        )
    parts = offered_parts(version.spec, mode)
    if lacking := lacking_part(parts, (part for part in chaos.parts if part in OPTIONAL_PARTS)):
        raise typer.BadParameter(f"this works only for a Raft with {lacking}", param_hint="--parts")
    chaos = replace(
        chaos, parts=chaos.parts or tuple(part for part in OPTIONAL_PARTS if not lacking_part(parts, [part]))
    )
    return chaos if chaos.nemeses else replace(chaos, without=tuple(sorted(impossible.union(chaos.without))))


def first_lines(progress: RunProgress, jobs: int, names: Sequence[str] = ()) -> list[Line]:
    """Say what is tested, and with which seeds; ``names`` are those that people gave the versions."""
    spec = progress.spec
    titles = [
        with_tested_subclass(title, version.spec)
        for title, version in zip(names or spec.titles, spec.versions, strict=True)
    ]
    tested = " → ".join(sanitize_line(title) for title in titles)
    tests = f"{len(spec.tests)} tests" if len(spec.tests) > 1 else spec.tests[0].name
    done = f", {pluralize(progress.before, 'run')} done already" if progress.before else ""
    head = [(f"raftkit: {tested}   {tests}, {spec.seeds_text}, {jobs} at a time{done}", "bold")]
    roots = [locate(version.spec).roots[0] for version in spec.versions if version.go]
    head += dict.fromkeys(line for root in roots for line in go_lines(root))
    return head


def stress_report(progress: RunProgress) -> dict[str, Any]:
    """Return the report of a stress run."""
    return {
        **VERSIONS,
        "implementation": progress.spec.versions[0].named,
        "seeds": str(progress.spec.seeds),
        **progress.ending.as_json(),
        **refusal_json(progress.refusal, progress.spec.versions[0].spec),
        "confidence": CONFIDENCE,
        "wall_seconds": round(progress.seconds, 3),
        "folder": str(progress.folder),
        "tests_not_run": progress.tests_not_run,
        "all": _count(progress.tally.all),
        "tests": [{"test": name} | _count(count) for name, count in progress.tally.tests.items()],
        "groups": [group_report(progress, group) for group in progress.tally.groups],
        "not_judged": progress.tally.unjudged.as_json(),
        "remarks": progress.tally.behaviour_warnings.as_json(),
        "warnings": progress.run_warnings.texts,
        **defects_json(progress.find_defects().defects, progress.check_summary()),
        **findings_json(progress.check_summary()),
    }


def _count(count: RunCount) -> dict[str, Any]:
    return {
        "runs": count.made,
        "passed": count.passed,
        "failed": count.failed,
        "vacuous": count.vacuous,
        "not_applicable": count.not_applicable,
        "errors": count.errors,
        "mean_lab_seconds": round(count.mean_lab_seconds, 6),
        "slowest_lab_seconds": count.slowest_ns / 1e9,
        "slowest_seed": count.slowest_seed,
        "cpu_seconds": round(count.cpu_seconds, 3),
        "failure_rate": rate(count.rate),
    }


def rate(found: Interval) -> dict[str, Any]:
    """A rate and its interval."""
    return {"rate": found.rate, "low": found.low, "high": found.high, "failed": found.failed, "of": found.of}
