"""The session of ``raftkit explore``: its progress, the summary, the suite and the exit code."""

import hashlib
import os
import shlex
import time
from contextlib import ExitStack, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from textwrap import wrap

from raftkit.commands.explore.bounds import Bounds
from raftkit.commands.explore.search import BrokenRun, Exploration
from raftkit.commands.shrink.suite_tree import suite_text, with_seeds
from raftkit.commands.suite_output import check_suite_path, portable_message, portable_repeat, write_suite
from raftkit.contract import locate, title_of, with_tested_subclass
from raftkit.contract.languages import Ability
from raftkit.errors import ContractError, RaftkitError
from raftkit.explain.server_names import short_headline
from raftkit.model import SIMULATOR_VERSION, Limits, Result
from raftkit.report.failure.short_failure import short_report
from raftkit.report.reported_result import A_WHILE, ReportedResult, next_line, repeat_command
from raftkit.report.screen.terminal import Screen, open_screen
from raftkit.runner.repeating.one_version import SessionVersion, VersionGuard
from raftkit.runner.repeating.tested_source import (
    Implementation,
    implementation,
)
from raftkit.runner.request import RunRequest
from raftkit.sessions.batch.plan.batch_tests import name_of_raft
from raftkit.sessions.batch.record.batch_folder import FolderInUse, lock_folder
from raftkit.sessions.batch.workers.cores_and_signals import cores, interrupt_on_signals
from raftkit.sessions.saved.store import hide_from_git
from raftkit.support.exit_codes import Exit
from raftkit.support.output_files import SUITE, free_path, may_replace
from raftkit.support.paths import impls_dir, relative_path
from raftkit.support.text import format_duration, pluralize, sanitize_line

SEED = 1
"""The seed of the few random choices that remain."""
JOURNALS = Path(".raftkit") / "explore"
JOURNAL_PREFIX = f"v{SIMULATOR_VERSION}-"
"""Begins a journal's name. The runs that another simulator version has made say nothing about today's."""
NO_JOURNAL = Path(os.devnull)
SOUND = "reference"
WIDTH = 108
"""The width of the comment, in characters."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ExploreOptions:
    """The parsed options of ``raftkit explore``."""

    implementation: str | None
    bounds: Bounds
    jobs: int | None
    resume: bool
    output: Path | None
    arguments: tuple[str, ...] = ()
    """Those that set the bounds."""
    wider: tuple[str, ...] = ()
    """The arguments of the same search with one more fault; empty if no more faults are allowed."""


def run_explore(options: ExploreOptions) -> int:
    """Make every run within the bounds, print the outcome, and return the exit code.

    Raises:
        RaftkitError: The implementation is not in Python, there is nothing to resume, or a file cannot
            be written.
    """
    named = name_of_raft(options.implementation, "explore")
    location = locate(named, impls=impls_dir())
    if Ability.INLINE not in location.language.can:
        raise RaftkitError(
            "raftkit explore works only for Python, because it must choose which server times out first. "
            "For a Go lab or another language, use `raftkit chaos`."
        )
    path = options.output or free_path(Path("explored.yaml"), lambda path: may_replace(path, SUITE))
    check_suite_path(path)
    request = RunRequest(suite="", test="", implementation=location.spec, seed=SEED, limits=Limits())
    screen = open_screen()
    with interrupt_on_signals(), ExitStack() as stack:
        tested = implementation(named, location.spec)
        stack.enter_context(VersionGuard(SessionVersion.of([tested], {})))
        journal = _journal(tested, options, stack)
        search = Exploration(request, _sound(request), options.bounds, options.jobs or cores(), journal)
        stack.callback(search.close)
        screen.line(f"raftkit: {sanitize_line(with_tested_subclass(title_of(named), location.spec))}")
        progress = _Progress(search)
        screen.live(progress.text)
        try:
            broken = search.run()
        except KeyboardInterrupt:
            screen.close()
            screen.line(_interrupted(search.runs, can_resume=journal != NO_JOURNAL))
            return Exit.INTERRUPTED
        finally:
            screen.close()
    if broken is None:
        _print_pass(screen, search)
        screen.line(_next_step(options, named))
        return Exit.PASSED
    _print_failure(screen, search, broken, named, path)
    return Exit.FAILED


def _next_step(options: ExploreOptions, named: str) -> str:
    if not options.wider:
        return next_line("try random faults", ["chaos", "--impl", named, *A_WHILE])
    return next_line("add one more fault (many more runs)", ["explore", *options.wider, "--impl", named])


def _interrupted(runs: int, *, can_resume: bool) -> str:
    so_far = f"interrupted after {pluralize(runs, 'run')}"
    return f"{so_far}. To continue, add --resume" if can_resume else so_far


def _sound(request: RunRequest) -> RunRequest | None:
    try:
        return replace(request, implementation=locate(SOUND, impls=impls_dir()).spec)
    except ContractError:  # the reference has been removed
        return None


def _journal_file(digest: str, options: ExploreOptions) -> Path:
    name = hashlib.sha256(f"{digest} {options.bounds!r}".encode()).hexdigest()[:16]
    return JOURNALS / f"{JOURNAL_PREFIX}{name}.jsonl"


def _journal(tested: Implementation, options: ExploreOptions, stack: ExitStack) -> Path:
    """Return the journal for this code and these bounds; a new one unless the search is resumed."""
    journal = _journal_file(tested.digest, options)
    if options.resume:
        if not journal.is_file():
            raise _nothing_to_continue(tested, options)
        with suppress(OSError):  # opening the journal says that it cannot be written
            lock_folder(JOURNALS, stack, "search")
        return journal
    try:
        lock_folder(JOURNALS, stack, "search")
        hide_from_git(JOURNALS.parent)
        for old in JOURNALS.glob("*.jsonl"):
            old.unlink()
        journal.touch()
    except (OSError, FolderInUse):  # this search then runs without a journal, and cannot be resumed
        return NO_JOURNAL
    return journal


def _nothing_to_continue(tested: Implementation, options: ExploreOptions) -> RaftkitError:
    why = "the last search here had other options, or the code has changed"
    if any(not journal.name.startswith(JOURNAL_PREFIX) for journal in JOURNALS.glob("*.jsonl")):
        why = "the last search here ran with another simulator version"
    command = shlex.join(["raftkit", "explore", *options.arguments, "--impl", tested.named])
    return RaftkitError(
        f"there is nothing to continue: {why}\n  try: start a new search: {sanitize_line(command)}"
    )


class _Progress:
    def __init__(self, search: Exploration) -> None:
        self._search = search
        self._began = time.monotonic()

    def text(self) -> str:
        """Describe the progress: ``45 of 570 runs with 1 fault, 14 s left, then runs with 2 faults``."""
        search = self._search
        if not search.runs:
            return "starting"
        left = (search.of_level - search.in_level) * (time.monotonic() - self._began) / search.runs
        most, what = search.bounds.faults + search.bounds.later_timeouts, _counted(search.bounds)
        more = f", then runs with {search.strikes + 1} {what}s" if 0 < search.strikes < most else ""
        runs = f"{search.in_level:,} of {pluralize(search.of_level, 'run')}"
        return f"{runs} with {pluralize(search.strikes, what)}, {format_duration(left)} left{more}"


def _counted(bounds: Bounds) -> str:
    """Name the unit by which the search orders its runs."""
    return "change" if bounds.later_timeouts else "fault"


def _print_pass(screen: Screen, search: Exploration) -> None:
    judged = search.runs - search.unjudged
    summary = f"none of these {judged:,} runs failed: {search.bounds}"
    screen.line(summary, "bold green")
    if search.unjudged:
        why = ": a step of the test failed, or the fault came too late" if search.bounds.only_safety else ""
        screen.line(f"{pluralize(search.unjudged, 'more run')} could not be checked{why}")


def _print_failure(screen: Screen, search: Exploration, broken: BrokenRun, named: str, path: Path) -> None:
    """Write the suite; print the story, and what failed as ``raftkit test`` does."""
    story = [sanitize_line(line) for line in broken.story.lines(search.bounds)]
    repeat = repeat_command([relative_path(str(path))], named, SEED, [])
    record = ReportedResult(result=broken.result, repeat=repeat, argument=None)
    headline, *rest = short_report(record, screen.width)
    comment = [
        *story,
        portable_message(_headline(broken.result)),
        "",
        "To repeat the failure:",
        f"  {portable_repeat(path, named, SEED, [])}",
    ]
    text = "".join(f"# {part}".rstrip() + "\n" for line in comment for part in wrap(line, WIDTH) or [""])
    tree = with_seeds(broken.story.tree(search.bounds), [SEED])
    write_suite(path, f"{text}\n{suite_text(tree)}")
    faults = broken.story.faults
    screen.line("")
    screen.line(
        f"This run fails with {pluralize(faults, 'fault')}:" if faults else "This run fails without a fault:"
    )
    for line in story:
        screen.line(f"    {line}")
    screen.line("")
    screen.line(headline, "bold red")
    for line in rest:
        screen.line(line)
    screen.line("")
    fewer = f"; no run with fewer {_counted(search.bounds)}s fails" if broken.story.strikes else ""
    screen.line(f"runs      {search.runs:,}{fewer}")
    screen.line(f"bounds    {search.bounds}")
    screen.line(f"written   {relative_path(str(path))}")


def _headline(result: Result) -> str:
    failure = result.failure
    return sanitize_line(f"{failure.kind}: {short_headline(failure.summary)}" if failure else result.reason)
