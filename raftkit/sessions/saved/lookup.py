"""Finds the run that a command names: ``last``, a run's id, a test in it, a failure's id, or a path.

If the user names no failure, and the last run has none to show, it finds an earlier one that is still open.
"""

import shlex
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from raftkit.course.names import name_among
from raftkit.errors import NoSuchRun
from raftkit.runner.repeating.recipe import load_failure
from raftkit.sessions.open_failures import FailedRuns, open_entries
from raftkit.sessions.saved.history import RUN_FILE, SavedRun, TestReport, past_runs
from raftkit.sessions.saved.store import LAST
from raftkit.sessions.saved.test_names import lasting_name
from raftkit.support.paths import OUTPUT_FILE, RESULT_FILE, RUNS, TRACE_FILE, advice_on_code, is_code
from raftkit.support.run_names import FAILURE_ID, failure_id, find_path, runs_folders

_FILE_ENDINGS = (".jsonl", ".json", ".log", ".txt", ".out")


def find_run(name: str = LAST) -> SavedRun:
    """Return the run that people mean.

    Args:
        name: ``last``; a run's id, or a beginning that fits one alone; ``<run>/<test>-<seed>``, or
            ``<run>/<test>`` where that is enough, or ``<test>`` for the last run;
            a failure's id; the path of a run's or a test's folder.

    Raises:
        NoSuchRun: There is none, or the beginning fits several.
    """
    run, test = split_name(name)
    return SavedRun(run.path, _find_case(run, test)) if test else run


def split_name(name: str) -> tuple[SavedRun, str]:
    """Return the run of a name that :func:`find_run` takes, and the part of the name that is still to be found in it.

    Raises:
        NoSuchRun: There is no such run.
    """
    path = find_path(name)
    if path.is_dir() and (path / RUN_FILE).is_file():
        return SavedRun(path.resolve()), ""
    if path.is_dir() and any((path / file).is_file() for file in (RESULT_FILE, TRACE_FILE)):
        return SavedRun(path.resolve().parent, path.resolve().name), ""
    if path.suffix and path.is_file():  # no run's name has a dot
        advice = f"use its folder: {path.parent}"
        if path.suffix in (".yaml", ".yml"):
            advice = f"`raftkit test {shlex.quote(name)}` runs it"
        elif is_code(name):
            advice = advice_on_code(name)
        raise NoSuchRun(f"{name} is a file, not a run folder", advice=advice)
    if (path.parent / RUN_FILE).is_file() and path.name.startswith("Test"):  # by the name in another edition
        return SavedRun(path.resolve().parent), path.name
    if FAILURE_ID.fullmatch(name):
        return _find_by_id(name), ""
    is_test = name.startswith("Test") and "/" not in name
    run_name, _, case = (f"{LAST}/{name}" if is_test else name).strip("/").partition("/")
    return _find(run_name), case


def find_failure(name: str = LAST) -> SavedRun:
    """Return the run and the test in it that people mean.

    Raises:
        NoSuchRun: There is none, or the run has no failure to show.
    """
    run = find_run(name)
    return SavedRun(run.path, run.selected_test)


def find_trace(name: str = LAST, *, or_output: bool = False) -> Path:
    """Return the trace that people mean: a file, or what :func:`find_run` takes.

    With ``or_output``, the output of a Go package's own test will do, if it has no trace.

    Raises:
        NoSuchRun: There is none.
    """
    path = find_path(name)
    if path.exists() and not path.is_dir():
        return path
    if path.suffix in _FILE_ENDINGS:
        raise NoSuchRun(f"{name}: there is no such file")
    run = find_run(name)
    output = run.path / run.selected_test / OUTPUT_FILE
    if or_output and output.is_file() and not output.with_name(TRACE_FILE).is_file():
        return output
    return run.trace


def all_runs() -> list[SavedRun]:
    """Return the runs of this folder, and then those of the folders above it; each folder's newest first."""
    return [run for runs in runs_folders() for run in past_runs(runs)]


def _find_by_id(name: str) -> SavedRun:
    fitting = [
        SavedRun(run.path.resolve(), case)
        for run in all_runs()
        for case in run.cases
        if failure_id(run.id, case) == name
    ]
    if not fitting:
        raise NoSuchRun(
            f"no session in this folder or its parents has a failure {name}; it may have been removed",
            advice="`raftkit runs` lists the sessions",
        )
    if len(fitting) > 1:
        some = ", ".join(str(run.path / run.case) for run in fitting[:3])
        raise NoSuchRun(f"several failures have the id {name}; choose one: {some}")
    return fitting[0]


def _find(name: str) -> SavedRun:
    found = all_runs()
    if not found:
        raise NoSuchRun(f"there are no sessions in {RUNS}", advice="raftkit test")
    if name == LAST:
        target = found[0].path.with_name(LAST)
        return SavedRun((target if target.is_dir() else found[0].path).resolve())
    fitting = [run for run in found if run.id == name] or [run for run in found if run.id.startswith(name)]
    if not fitting or not name:
        raise NoSuchRun(
            f"there is no session or file named {name!r}", advice="`raftkit runs` lists the sessions"
        )
    if len(fitting) > 1:
        some = ", ".join(run.id for run in fitting[:3]) + (", ..." if len(fitting) > 3 else "")
        raise NoSuchRun(
            f"{len(fitting)} sessions begin with {name!r}: {some}",
            advice="type more characters of the session's id",
        )
    return SavedRun(fitting[0].path.resolve())


def fitting_cases(run: SavedRun, name: str) -> list[str]:
    """Return the folders in a run that fit the name of a test, with or without its seed."""
    cases = run.cases
    test, dash, seed = name.partition("-")
    wanted = name_among(test, {case.rpartition("-")[0] for case in cases}) + dash + seed
    fitting = [case for case in cases if case == wanted]
    return fitting or [case for case in cases if case.rpartition("-")[0] == wanted]


def _find_case(run: SavedRun, name: str) -> str:
    cases, fitting = run.cases, fitting_cases(run, name)
    if len(fitting) == 1:
        return fitting[0]
    if fitting:
        raise NoSuchRun(f"{name} has traces of several seeds; choose one: {', '.join(fitting[:5])}")
    left = f"it has traces of {', '.join(cases[:5])}" if cases else "it has no traces"
    raise NoSuchRun(
        f"session {run.id} has no trace of {name}: {left}",
        advice=f"for another session, write RUN/{name}; `raftkit runs` lists the sessions",
    )


def last_run_id() -> str:
    """Return the id of the last run, or nothing."""
    runs = all_runs()
    last = _find(LAST).path if runs else None
    return next((run.id for run in runs if run.path.resolve() == last), "")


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
