"""The option ``--resume``: finds a stored batch, and follows or refuses each other option."""

from contextlib import ExitStack
from dataclasses import asdict
from pathlib import Path

import msgspec
import typer

from raftkit.report.other_simulator import both_versions
from raftkit.report.screen.terminal import say
from raftkit.runner.repeating.recipe import use_recorded_go
from raftkit.runner.repeating.tested_source import text_digest
from raftkit.sessions.batch.plan.options import BatchOptions
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchError, BatchSpec, PlannedTest, load_spec
from raftkit.sessions.batch.record.batch_folder import lock_run
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Entry, read_journal
from raftkit.sessions.batch.record.result_writer import new_session_command
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.summary import resume_command
from raftkit.sessions.saved.history import STRESS_FILE
from raftkit.sessions.saved.lookup import all_runs
from raftkit.sessions.saved.store import LAST, list_as_last
from raftkit.support.paths import relative_path, suites_dir
from raftkit.support.run_names import (
    find_path,
    run_argument,
)
from raftkit.support.text import sanitize_line

FOLLOWED = (
    "--resume --runs --loop --for --until-fail --jobs --dask "
    "--output --keep --archive --json --junit --verbose --quiet --page"
)
"""The options that change no run. Any other one, also a future one, is refused unless the batch has it already."""


def reopen(command: str, options: BatchOptions, stack: ExitStack) -> tuple[Path, BatchSpec]:
    """Lock the batch that the options name. Return its folder, and its spec as the options change it.

    Raises:
        BatchError: There is no such batch, or its code or one of its suites has changed.
    """
    *tests, name = [*options.names, *([str(options.output)] if options.output else [])] or [""]
    folder = lock_run(_find_batch(name, command), stack)
    spec = load_spec(folder)
    allowed = {*FOLLOWED.split(), *_unchanged_options(options, spec)}
    if refused := [*tests, *(option for option in options.given if option not in allowed)]:
        raise typer.BadParameter(
            "a resumed session keeps its tests, seeds and options, so that its results stay comparable. Leave out "
            f"{' and '.join(refused)}, or start a new session. To continue, run: {resume_command(folder, spec)}",
            param_hint="--resume",
        )
    seeds = spec.seeds
    if options.runs or options.loop:
        if seeds.listed:
            option = "-n" if options.runs else "--loop"
            raise typer.BadParameter(
                f"that session has a list of seeds, so {option} has no effect", param_hint=option
            )
        seeds = Seeds(first=seeds.first, count=options.runs)
    for note in use_recorded_go(spec.versions[0]):
        raise BatchError(f"{note}\n  try: install that version, or start a new session, without --resume")
    spec = msgspec.structs.replace(spec, tests=tuple(map(_with_suite_digest, spec.tests)))
    _refuse_changed_files(spec)
    return folder, msgspec.structs.replace(
        spec, seeds=_with_recorded(seeds, folder, spec), keep=options.keep or spec.keep
    )


def _with_suite_digest(test: PlannedTest) -> PlannedTest:
    """Take a suite as it is now if an upgrade of raftkit may have added tests."""
    suite = Path(test.suite)
    if not suite.is_relative_to(suites_dir()):
        return test
    return msgspec.structs.replace(test, suite_digest=text_digest(suite))


def _with_recorded(seeds: Seeds, folder: Path, spec: BatchSpec) -> Seeds:
    """Extend the seeds to all that the journal has, because a smaller ``-n`` must not erase a failure."""
    if seeds.listed or seeds.count is None:
        return seeds
    entries = read_journal(folder / JOURNAL_FILE, Entry)
    recorded = (entry.seed for entry in entries if (entry.test, entry.seed) not in spec.pinned_runs)
    begun = max((seed - seeds.first + 1 for seed in recorded), default=0)
    if begun <= seeds.count:
        return seeds
    say([(f"note: this session has results for {begun:,} seeds already, and keeps all of them", "yellow")])
    return Seeds(first=seeds.first, count=begun)


def resume(spec: BatchSpec, folder: Path, jobs: int) -> RunProgress:
    """Count the earlier runs of a reopened batch. It becomes the last one, which ``raftkit why`` opens."""
    if spec != load_spec(folder):
        spec.save(folder)
    list_as_last(folder, spec.seeds.at(0))
    progress = RunProgress(folder, spec, jobs)
    progress.resume()
    return progress


def _unchanged_options(options: BatchOptions, spec: BatchSpec) -> list[str]:
    """Return the options whose values are those of the batch: a script may repeat its first command."""
    tested, named, fits = spec.versions[0], options.implementation or ".", options.fits
    place = Path(named).expanduser().resolve()
    is_above_package = spec.is_gotest and Path(tested.spec).is_relative_to(place)
    all_fit = fits is None or all(fits(f"{test.id} {test.title}") for test in spec.tests)
    mode = asdict(spec.mode)
    is_same = {
        f"--{name.replace('_', '-')}": value == mode[name] for name, value in asdict(options.mode).items()
    }
    is_same |= {
        "--impl": place == Path(tested.spec) or is_above_package or named == tested.named,
        "-k": all_fit,
        "-run": all_fit,
        "--seed": options.seed == spec.seeds.first and not spec.seeds.listed,
        "--seeds": options.seeds == spec.seeds.listed,
        "--sequential": spec.in_turn,
        "--harsh": is_same["--condition"],
        "--fail-on-warnings": is_same["--fail-on-remarks"],
        "--real": options.mode.clock is spec.mode.clock,
        "--oracles": is_same["--oracles"] and is_same["--checks-rules"],
        "--test-limit": options.limits.test_ns == spec.limits.test_ns,
        "--total-limit": options.limits.total_ns == spec.limits.total_ns,
        "--cpu-limit": options.limits.cpu_seconds == spec.limits.cpu_seconds,
        "--memory-limit": options.limits.memory_bytes == spec.limits.memory_bytes,
    }
    return [option for option in is_same if is_same[option]]


def _refuse_changed_files(spec: BatchSpec) -> None:
    changed = spec.versions[0].changed_files
    for suite, digest in {test.suite: test.suite_digest for test in spec.tests if test.suite}.items():
        if not digest or text_digest(Path(suite)) != digest:  # it has no digest if it is gone
            changed.append(relative_path(suite))
    if changed:
        raise BatchError(
            f"{', '.join(changed)} changed since that session began, so its results are of another version\n"
            "  try: undo the change, or start a new session, without --resume"
        )


def _find_batch(name: str, command: str) -> Path:
    """Find the folder of a batch: a path, a run's id or its beginning; the last one for no name.

    Raises:
        BatchError: There is none, or more than one, or it belongs to another command or simulator version.
    """
    is_gotest = command == "gotest"
    folder = _find_run("" if name == LAST else name, is_gotest)
    spec = load_spec(folder)
    if not spec.can_be_resumed:
        raise BatchError(f"{folder} holds a session of raftkit {spec.command}, which cannot be resumed")
    if spec.mode.is_of_other_simulator:
        raise BatchError(
            "that session cannot be resumed, because its seeds give different runs today:\n"
            f"  it ran with {both_versions(spec.mode.schedule)}\n"
            f"  `raftkit runs show {run_argument(folder)}` shows its results\n"
            f"  try: start a new session: {sanitize_line(new_session_command(spec))}"
        )
    if spec.command != command and not (spec.is_chaos and command == "stress"):
        raise BatchError(
            f"{folder.name} is a session of raftkit {spec.command}\n  try: {resume_command(folder, spec)}"
        )
    return folder


def _find_run(name: str, is_gotest: bool) -> Path:
    if name and (find_path(name) / STRESS_FILE).is_file():
        return find_path(name).resolve()
    known = [run for run in all_runs() if (run.path / STRESS_FILE).is_file()]
    own = [run for run in known if _is_to_continue(run.path, is_gotest)]
    fitting = [run for run in known if run.id.startswith(name)] if name else own
    if name and len(fitting) > 1:
        raise BatchError(f"several sessions begin with {name!r}: {', '.join(run.id for run in fitting[:5])}")
    if not fitting:
        advice = (
            "`raftkit gotest` starts one" if is_gotest else "`raftkit stress` or `raftkit chaos` starts one"
        )
        last = load_spec(known[0].path) if known else None
        if last and last.can_be_resumed and not last.mode.is_of_other_simulator:
            advice = f"to resume the last session: {resume_command(known[0].path.resolve(), last)}"
        kind = "gotest" if is_gotest else "stress"
        raise BatchError(f"there is no {kind} session {name!r}".replace(" ''", "") + f"\n  try: {advice}")
    return fitting[0].path.resolve()


def _is_to_continue(folder: Path, is_gotest: bool) -> bool:
    try:
        spec = load_spec(folder)
    except BatchError:  # the user hears of it if this run is the one to continue
        return not is_gotest
    return spec.can_be_resumed and spec.is_gotest == is_gotest
