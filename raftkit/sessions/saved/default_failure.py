"""Finds the failure that a command opens if the user names none, and the last run has none to show."""

from contextlib import suppress
from dataclasses import dataclass

from raftkit.errors import NoSuchRun
from raftkit.runner.repeating.recipe import load_failure
from raftkit.sessions.open_failures import FailedRuns, open_entries
from raftkit.sessions.saved.history import SavedRun, TestReport
from raftkit.sessions.saved.lookup import all_runs, find_failure, find_run
from raftkit.sessions.saved.store import LAST
from raftkit.sessions.saved.test_names import lasting_name


@dataclass(frozen=True, slots=True)
class OpenFailure:
    """A failure of an earlier run, whose test has not passed with that seed since."""

    run: SavedRun
    test: str


def earlier_open_failure() -> OpenFailure | None:
    """Return the newest failure that ``--last-failed`` would repeat, or else the newest such finding.

    Return None if the last run has a failure of its own, or if nothing is open.
    """
    with suppress(NoSuchRun):
        if find_run(LAST).is_unsaved:
            return None  # its failures may be lost
        last = find_failure()
        # With --archive, a run that has passed keeps its folder, too.
        if last.load_test(TestReport(folder=last.selected_test)).has_failed:
            return None
    entries = [*open_entries("test"), *open_entries("gotest")]
    failures = [entry for entry in entries if not entry.is_finding]
    return _newest_among(failures) or _newest_among(entries)


def _newest_among(entries: list[FailedRuns]) -> OpenFailure | None:
    open_runs = {(entry.spec, test, seed) for entry in entries for test, seed in entry.runs}
    if not open_runs:
        return None
    for run in all_runs():
        for case in dict.fromkeys([*run.cases_to_mend, *run.cases]):
            try:
                saved = load_failure(run.path / case)
            except NoSuchRun:
                continue  # a damaged folder must not hide the others
            if saved.recipe is None:
                continue
            suite = saved.recipe.suite
            name = lasting_name(suite, saved.id) if suite else saved.id
            if (saved.recipe.implementation.spec, name, saved.seed) in open_runs:
                return OpenFailure(SavedRun(run.path.resolve(), case), saved.id)
    return None
