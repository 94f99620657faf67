"""A failure is shrunk on behalf of the command line: progress, the file, the exit code."""

from __future__ import annotations

import math
import time
from collections.abc import Generator, Iterator
from contextlib import closing
from dataclasses import dataclass, replace
from pathlib import Path

from raftkit.batch.cores_and_signals import cores, interrupt_on_signals
from raftkit.contract import default_implementation, locate
from raftkit.errors import ContractError, RaftkitError
from raftkit.exit_codes import Exit
from raftkit.files import check_writable
from raftkit.model import SECOND, USUAL_MODE, Limits, Verdict
from raftkit.past_runs.lookup import find_run
from raftkit.past_runs.replay import plan_replay
from raftkit.paths import impls_dir
from raftkit.report.failure_layout import relative_path
from raftkit.report.server_names import short_headline
from raftkit.report.terminal import Screen, open_screen
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.request import RunRequest
from raftkit.shrink.candidate_check import CandidateChecker, ShrinkTarget, bound
from raftkit.shrink.output import page, repeat_line
from raftkit.shrink.passes import CUTS, is_smaller
from raftkit.shrink.search import Candidate, minimise
from raftkit.shrink.size import faults_of, measure, servers_of, size_change_text, steps_of
from raftkit.shrink.suite_tree import Tree, isolate_test
from raftkit.shrink.tree_runner import TreeRunner
from raftkit.text import pluralize, sanitize_line

# -- One failure is shrunk: from what failed to what is left, until nothing gets smaller or time is up


class NothingToShrink(RaftkitError):
    """The test does not fail, or says nothing of the implementation."""


class Shrinking:
    """Shrinks one failure; close it at the end.

    Args:
        subject: Whom it is run with.
        tree: A suite of one test.
        seed: Its seed.
        jobs: How many candidates run at a time.
        seconds: How long to look for smaller ones, in real time.

    Raises:
        NothingToShrink: It does not fail.
        ContractError: The implementation cannot be plugged in.
    """

    def __init__(self, subject: ShrinkTarget, tree: Tree, *, seed: int, jobs: int, seconds: float) -> None:
        self._seconds = seconds
        self._ends_at = math.inf
        self._runner = TreeRunner(jobs, lambda: time.monotonic() > self._ends_at)
        self._seed = seed
        self.is_done = False
        """Whether nothing gets smaller any more."""
        try:
            self.best = self._failing(subject, tree)
            self.subject = self._with_sound(subject)
            self.before = measure(self.best)
        except BaseException:
            self.close()
            raise

    @property
    def runs(self) -> int:
        """Runs so far."""
        return self._runner.runs

    def close(self) -> None:
        """End all that still runs."""
        self._runner.close()

    def run(self) -> Iterator[str]:
        """Yield what has become less, each time that something has, until nothing does or time is up.

        ``best`` is then the smallest so far.
        """
        sign = self.subject.sign_of(self.best.result)
        assert sign is not None
        self._ends_at = time.monotonic() + self._seconds
        trials = CandidateChecker(self._runner, self.subject, sign, self.best)
        try:
            if not (yield from self._minimise(trials)):
                trials.is_strict = True
                yield from self._minimise(trials)
            self.is_done = True
        except RunCancelled:
            return

    def _minimise(self, trials: CandidateChecker) -> Generator[str, None, bool]:
        """Go as far as it goes; the smallest that is fair is the best. Return whether the last one was."""
        found = self.best
        for name, failing in minimise(self.best, CUTS, trials.first, is_smaller=is_smaller):
            found = failing
            if found.is_fair:
                self.best = found
            yield name
        return found.is_fair

    def _failing(self, subject: ShrinkTarget, tree: Tree) -> Candidate:
        request = subject.request_for(self._seed)
        result = self._runner.submit(self._runner.run, tree, request).result()
        if subject.sign_of(result) is None:
            how = f": {result.reason}" if result.reason else ""
            raise NothingToShrink(
                f"{result.id} does not fail with {subject.named} and seed {self._seed}: it ends as "
                f"{result.verdict.value}{how}"
            )
        return Candidate(tree=tree, seed=self._seed, result=result)

    def _with_sound(self, subject: ShrinkTarget) -> ShrinkTarget:
        """Keep the sound one if it passes the test as it is, whether or not it shows what it should."""
        if not subject.sound:
            return subject
        request = subject.sound_request_for(self._seed)
        result = self._runner.submit(self._runner.run, self.best.tree, request).result()
        if result.verdict in (Verdict.PASSED, Verdict.NOT_APPLICABLE, Verdict.VACUOUS):
            return replace(subject, sound_events=bound(result))
        return replace(subject, sound="")


SOUND = "reference"
"""Passes every test that can be passed."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ShrinkOptions:
    """What the user asked for, understood."""

    run: str
    test: str
    implementation: str | None
    seed: int
    seconds: float
    jobs: int | None
    output: Path | None


def run_shrink(options: ShrinkOptions) -> int:
    """Shrink a failure, write what is left, and return the exit code.

    Raises:
        RaftkitError: There is nothing to shrink.
    """
    screen = open_screen()
    with interrupt_on_signals():
        subject = _named(options) if options.test else _kept(options, screen)
        path = options.output or _free(Path(f"{subject.request.test}-{subject.request.seed}.yaml"))
        check_writable("--output", path)
        tree = isolate_test(Path(subject.request.suite), subject.request.test, subject.request.mode.schedule)
        shrinking = Shrinking(
            subject,
            tree,
            seed=subject.request.seed,
            jobs=options.jobs or cores(),
            seconds=options.seconds,
        )
        with closing(shrinking):
            _first_lines(screen, shrinking)
            was_interrupted = _shrink(screen, shrinking)
            sizes = size_change_text(shrinking.before, measure(shrinking.best))
            origin = f"{subject.request.test} of {relative_path(subject.request.suite)}, seed {subject.request.seed}"
            text = page(shrinking.best, shrinking.subject, origin=origin, sizes=sizes, path=path)
            path.write_text(text, encoding="utf-8")
            _last_lines(screen, shrinking, sizes, path, was_interrupted)
    return Exit.INTERRUPTED if was_interrupted else Exit.PASSED


def _kept(options: ShrinkOptions, screen: Screen) -> ShrinkTarget:
    """A failure that a run has left; what has changed since is told."""
    named = options.implementation or ""
    spec = locate(named, impls=impls_dir()).spec if named else ""
    failure = plan_replay(find_run(options.run), named=named, spec=spec)
    for change in failure.changes:
        screen.line(f"note: {sanitize_line(change)}")
    return ShrinkTarget(request=failure.request, named=failure.named, sound=_sound())


def _named(options: ShrinkOptions) -> ShrinkTarget:
    """A test and its seed."""
    from raftkit.suite import find_tests, suites_dir

    named = options.implementation or default_implementation()
    tests = find_tests([options.test], suites_dir=suites_dir())
    if len(tests) != 1:
        raise NothingToShrink(
            f"`{options.test}` means {len(tests)} tests: name only one, such as {tests[0].id}"
        )
    request = RunRequest(
        suite=str(Path(tests[0].suite).resolve()),
        test=tests[0].id,
        implementation=locate(named, impls=impls_dir()).spec,
        seed=options.seed,
        limits=Limits(),
        mode=USUAL_MODE,
    )
    return ShrinkTarget(request=request, named=named, sound=_sound())


def _sound() -> str:
    try:
        return locate(SOUND, impls=impls_dir()).spec
    except ContractError:  # somebody has taken it away
        return ""


def _free(path: Path) -> Path:
    """A name beside it that is nobody's yet: what was kept before stays."""
    number = 1
    while path.exists():
        number += 1
        path = path.with_stem(f"{path.stem.rpartition('.')[0] or path.stem}.{number}")
    return path


def _shrink(screen: Screen, shrinking: Shrinking) -> bool:
    """Shrink until nothing gets smaller, and tell; return whether somebody wanted an end."""
    last = line = ""
    screen.live(lambda: _state(shrinking))
    try:
        for name in shrinking.run():
            if last and name != last:
                screen.line(line)
            last, line = name, f"{_state(shrinking)}   reduced: {name}"
        if line:
            screen.line(line)
    except KeyboardInterrupt:
        return True
    finally:
        screen.close()
    return False


def _first_lines(screen: Screen, shrinking: Shrinking) -> None:
    result, request = shrinking.best.result, shrinking.subject.request
    screen.line(f"raftkit: {sanitize_line(shrinking.subject.named)}   {request.test}, seed {request.seed}")
    screen.line(f"    {sanitize_line(short_headline(result.reason))}", "red")
    if not shrinking.subject.sound:
        screen.line(
            f"note: the {SOUND} does not pass this test either, so smaller tests may fail even with a correct Raft"
        )


def _state(shrinking: Shrinking) -> str:
    tree, result = shrinking.best.tree, shrinking.best.result
    faults = f"{pluralize(faults_of(tree), 'fault')}, " if faults_of(tree) else ""
    return (
        f"{shrinking.runs:>5} runs   {pluralize(steps_of(tree), 'step')}, {faults}"
        f"{pluralize(servers_of(tree), 'server')}, "
        f"{result.lab_ns / SECOND:.1f} s, {result.events:,} events"
    )


def _last_lines(screen: Screen, shrinking: Shrinking, sizes: str, path: Path, was_interrupted: bool) -> None:
    ending = (
        "no smaller test fails in this way"
        if shrinking.is_done
        else "interrupted: this is the smallest test so far"
        if was_interrupted
        else "the time is over; to search longer, add --for 10m"
    )
    screen.line("")
    screen.line(f"{sizes}   ({shrinking.runs:,} runs; {ending})", "bold")
    screen.line(f"written   {relative_path(str(path))}")
    screen.line(f"repeat    {repeat_line(shrinking.best, shrinking.subject, path)}")
    screen.line("keep this test with your own tests: it passes when the bug is fixed")
