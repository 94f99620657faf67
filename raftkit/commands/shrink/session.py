"""The session of ``raftkit shrink``: its progress, the output file and the exit code.

The file has the smallest suite, below a comment on what failed. The screen ends with advice on how to keep it.
"""

from __future__ import annotations

import math
import shlex
import time
from collections.abc import Generator, Iterator
from contextlib import ExitStack, closing
from dataclasses import dataclass, replace
from pathlib import Path
from textwrap import wrap

from raftkit.commands.shrink.candidate_check import (
    CandidateChecker,
    SeedSurvey,
    ShrinkTarget,
    TreeRunner,
    bound,
    survey_seeds,
)
from raftkit.commands.shrink.passes import CUTS, is_smaller
from raftkit.commands.shrink.search import Candidate, minimise
from raftkit.commands.shrink.size import faults_of, servers_of, size_change_text, steps_of
from raftkit.commands.shrink.suite_tree import (
    Quoted,
    Tree,
    isolate_test,
    put,
    suite_text,
    test_path,
    the_test,
    with_seeds,
)
from raftkit.commands.suite_output import (
    check_suite_path,
    portable_message,
    portable_path,
    portable_repeat,
    write_suite,
)
from raftkit.contract import locate
from raftkit.course.names import rename_tests
from raftkit.errors import ContractError, RaftkitError
from raftkit.explain.server_names import short_headline
from raftkit.model import SECOND, USUAL_MODE, Limits, Verdict
from raftkit.report.reported_result import repeat_command
from raftkit.report.screen.terminal import Screen, open_screen
from raftkit.runner.child.client import RunCancelled
from raftkit.runner.repeating.one_version import SessionVersion, VersionGuard
from raftkit.runner.repeating.tested_source import implementation
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.find_test import implementation_name, scope_for
from raftkit.sessions.batch.workers.cores_and_signals import cores, interrupt_on_signals
from raftkit.sessions.options import run_options
from raftkit.sessions.saved.lookup import find_run
from raftkit.sessions.saved.replay import plan_replay
from raftkit.support.exit_codes import Exit
from raftkit.support.option_values import seeds_phrase
from raftkit.support.output_files import free_path
from raftkit.support.paths import impls_dir, relative_path
from raftkit.support.run_names import word_from_here
from raftkit.support.text import pluralize, sanitize_line

WIDTH = 108
"""The width of the comment, in characters."""
LONGEST_KIND = 60
"""The most characters of a failure's kind in a title."""

# -- Shrinking one failure


class NothingToShrink(RaftkitError):
    """The test does not fail, or its result is inconclusive."""


class Shrinking:
    """Shrinks one failure; close it at the end.

    Args:
        target: The failing implementation, and the sound one.
        tree: A suite of one test.
        seconds: How long to look for smaller ones, in real time.

    Raises:
        NothingToShrink: The test does not fail.
        ContractError: The implementation cannot be plugged in.
    """

    def __init__(self, target: ShrinkTarget, tree: Tree, *, seed: int, jobs: int, seconds: float) -> None:
        self._seconds = seconds
        self._ends_at = math.inf
        self._runner = TreeRunner(jobs, lambda: time.monotonic() > self._ends_at)
        self._seed = seed
        self.is_done = False
        """Whether the search has ended because no cut succeeds."""
        try:
            self.before = self.best = self._failing(target, tree)
            self.target = self._with_sound(target)
        except BaseException:
            self.close()
            raise

    @property
    def runs(self) -> int:
        return self._runner.runs

    def close(self) -> None:
        """Stop all runs."""
        self._runner.close()

    def run(self) -> Iterator[str]:
        """Yield the name of each successful cut, until no cut succeeds or time is up.

        ``best`` is then the smallest so far.
        """
        key = self.target.failure_key(self.best.result)
        assert key is not None
        self._ends_at = time.monotonic() + self._seconds
        checker = CandidateChecker(self._runner, self.target, key, self.best)
        try:
            if not (yield from self._minimise(checker)):
                checker.is_strict = True
                yield from self._minimise(checker)
            self.is_done = True
        except RunCancelled:
            return

    def _minimise(self, checker: CandidateChecker) -> Generator[str, None, bool]:
        """Shrink as far as possible, and return whether the last candidate was fair; only a fair one is ``best``."""
        found = self.best
        for name, failing in minimise(self.best, CUTS, checker.first, is_smaller=is_smaller):
            found = failing
            if found.is_fair:
                self.best = found
            yield name
        return found.is_fair

    def _failing(self, target: ShrinkTarget, tree: Tree) -> Candidate:
        request = target.request_for(self._seed)
        result = self._runner.submit(self._runner.run, tree, request).result()
        if target.failure_key(result) is None:
            how = f": {result.reason}" if result.reason else ""
            raise NothingToShrink(
                f"{result.id} does not fail with {target.named} and seed {self._seed}: it ends as "
                f"{result.verdict.value}{how}"
            )
        return Candidate(tree=tree, seed=self._seed, result=result)

    def _with_sound(self, target: ShrinkTarget) -> ShrinkTarget:
        """Keep the sound implementation only if it does not fail the original test; a vacuous run will do."""
        if not target.sound:
            return target
        request = target.sound_request_for(self._seed)
        result = self._runner.submit(self._runner.run, self.best.tree, request).result()
        if result.verdict in (Verdict.PASSED, Verdict.NOT_APPLICABLE, Verdict.VACUOUS):
            return replace(target, sound_events=bound(result))
        return replace(target, sound="")


SOUND = "reference"
"""The implementation that passes every test that can be passed."""
SOUND_BY_NEED = {"lease": "sound/reads_with_a_lease.py", "joint": "sound/changes_by_joint_consensus.py"}
"""For a test that needs a design which the complete Raft does not have."""


@dataclass(frozen=True, slots=True, kw_only=True)
class ShrinkOptions:
    """The parsed options of ``raftkit shrink``."""

    run: str
    test: str
    implementation: str | None
    seed: int
    seconds: float
    jobs: int | None
    output: Path | None


def run_shrink(options: ShrinkOptions) -> int:
    """Shrink a failure, write the smallest suite, and return the exit code.

    Raises:
        RaftkitError: There is nothing to shrink.
        SourceChanged: The implementation has changed. The smallest suite so far is written first.
    """
    from raftkit.runner.setup.find_test import find_test

    screen = open_screen()
    with interrupt_on_signals(), ExitStack() as stack:
        target = _named(options) if options.test else _kept(options, screen)
        name = rename_tests(target.request.test)
        path = options.output or free_path(Path(f"{name}-{target.request.seed}.yaml"))
        check_suite_path(path)
        request = target.request
        tested = implementation(target.named, request.implementation, scope_for(request.mode))
        guard = stack.enter_context(VersionGuard(SessionVersion.of([tested], {})))
        tree = isolate_test(find_test(request), request.seed)
        jobs = options.jobs or cores()
        shrinking = Shrinking(target, tree, seed=target.request.seed, jobs=jobs, seconds=options.seconds)
        with closing(shrinking):
            _first_lines(screen, shrinking)
            was_interrupted = _shrink(screen, shrinking)
            survey = SeedSurvey(
                tree=shrinking.best.tree, target=shrinking.target, failing_seeds=[shrinking.best.seed]
            )
            if not was_interrupted:
                survey = _try_other_seeds(screen, shrinking, jobs)
            sizes = size_change_text(shrinking.before, shrinking.best)
            write_suite(path, page(shrinking.best, shrinking.target, survey, sizes=sizes, path=path))
            change = None if shrinking.is_done else guard.find_change()
            _last_lines(screen, shrinking, sizes, path, is_cut_short=was_interrupted or change is not None)
            for line in keep_lines(survey, path):
                screen.line(line)
            if change is not None:
                raise change
    return Exit.INTERRUPTED if was_interrupted or survey.was_interrupted else Exit.PASSED


def _kept(options: ShrinkOptions, screen: Screen) -> ShrinkTarget:
    """Return the target for a saved failure, and print what has changed since it was saved."""
    failure = plan_replay(find_run(options.run), options.implementation)
    for change in failure.changes:
        screen.line(f"note: {sanitize_line(change)}")
    # The session may have begun in another folder of the project.
    named = options.implementation or word_from_here(
        failure.named, failure.kept.started_in, is_implementation=True
    )
    return ShrinkTarget(request=failure.request, named=named, sound=sound_for(failure.request))


def _named(options: ShrinkOptions) -> ShrinkTarget:
    """Return the target for a test and a seed given on the command line."""
    from raftkit.suite import find_tests, suites_dir

    tests = find_tests([options.test], suites_dir=suites_dir())
    named = implementation_name(options.implementation, tests)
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
    return ShrinkTarget(request=request, named=named, sound=sound_for(request))


def sound_for(request: RunRequest) -> str:
    """Return a correct Raft with the optional parts that the test needs."""
    from raftkit.runner.setup.find_test import find_test

    needs = find_test(request).needs
    name = next(
        (SOUND_BY_NEED[need] for need in needs if need in SOUND_BY_NEED), "complete" if needs else SOUND
    )
    try:
        return locate(str(impls_dir() / name)).spec
    except ContractError:  # the reference has been removed
        return ""


def _shrink(screen: Screen, shrinking: Shrinking) -> bool:
    """Shrink and print the progress; return whether the user interrupted it."""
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


def _try_other_seeds(screen: Screen, shrinking: Shrinking, jobs: int) -> SeedSurvey:
    screen.live(lambda: "trying other seeds")
    with closing(screen):
        return survey_seeds(shrinking.best, shrinking.target, jobs)


def _first_lines(screen: Screen, shrinking: Shrinking) -> None:
    result, request = shrinking.best.result, shrinking.target.request
    screen.line(f"raftkit: {sanitize_line(shrinking.target.named)}   {request.test}, seed {request.seed}")
    screen.line(f"    {sanitize_line(short_headline(result.reason))}", "red")
    if not shrinking.target.sound:
        screen.line(
            "note: raftkit's own Raft does not pass this test either, so a correct Raft may fail smaller tests"
        )


def _state(shrinking: Shrinking) -> str:
    tree, result = shrinking.best.tree, shrinking.best.result
    faults = f"{pluralize(faults_of(tree), 'fault')}, " if faults_of(tree) else ""
    return (
        f"{shrinking.runs:>5} runs   {pluralize(steps_of(tree), 'step')}, {faults}"
        f"{pluralize(servers_of(tree), 'server')}, "
        f"{result.lab_ns / SECOND:.1f} s, {result.counted_events:,} events"
    )


def _last_lines(screen: Screen, shrinking: Shrinking, sizes: str, path: Path, *, is_cut_short: bool) -> None:
    ending = (
        "no smaller test fails in this way"
        if shrinking.is_done
        else "interrupted: this is the smallest test so far"
        if is_cut_short
        else "out of time; to search longer, add --for 10m"
    )
    screen.line("")
    screen.line(f"{sizes}   ({shrinking.runs:,} runs; {ending})", "bold")
    screen.line(f"written   {relative_path(str(path))}")
    screen.line(f"repeat    {repeat_line(shrinking.best, shrinking.target, path)}")


def page(failing: Candidate, target: ShrinkTarget, survey: SeedSurvey, *, sizes: str, path: Path) -> str:
    """Return the file's text.

    Args:
        failing: The smallest failing candidate.
        survey: Its runs with other seeds.
        sizes: The sizes before and after shrinking.
    """
    result = failing.result
    failure = result.failure
    what = f"{failure.kind}: {failure.summary}" if failure else result.reason
    request = target.request
    origin = f"{rename_tests(request.test)} of {Path(request.suite).name}, seed {request.seed}"
    sound = " raftkit's own Raft passes it." if target.sound and not survey.unfair_seeds else ""
    options = run_options(request.limits, request.mode)
    lines = [
        *wrap(sanitize_line(portable_message(what)), WIDTH),
        "",
        *wrap(
            f"{sanitize_line(portable_path(target.named))} fails this test. The test was shrunk from "
            f"{sanitize_line(origin)}: {sizes}.{sound}",
            WIDTH,
        ),
        "To repeat the failure:",
        f"  {portable_repeat(path, target.named, failing.seed, options)}",
    ]
    if rename_tests(result.id) != result.id:
        lines.append("The test keeps its original name, because its random numbers depend on the name.")
    comment = "".join(f"# {line}".rstrip() + "\n" for line in lines)
    tree = with_seeds(_titled(replace(failing, tree=survey.tree)), survey.pinned_seeds)
    return f"{comment}\n{suite_text(tree)}"


def _titled(failing: Candidate) -> Tree:
    """Return the suite with a new title: the old one described steps that have been cut."""
    failure = failing.result.failure
    kind = sanitize_line(failure.kind if failure else failing.result.verdict)[:LONGEST_KIND]
    title = f"{kind}, shrunk" if kind.isalnum() else Quoted(f"{kind}, shrunk")
    body = {name: value for name, value in the_test(failing.tree).items() if name != "title"}
    return put(failing.tree, test_path(failing.tree), {"title": title, **body})


def repeat_line(failing: Candidate, target: ShrinkTarget, path: Path) -> str:
    """Return the command that repeats the failure."""
    options = run_options(target.request.limits, target.request.mode)
    return sanitize_line(repeat_command([relative_path(str(path))], target.named, failing.seed, options))


def keep_lines(survey: SeedSurvey, path: Path) -> list[str]:
    """Return the last lines of the screen: which seeds show the bug, and how to keep the test."""
    request = survey.target.request
    others = "no other seed was tried"
    if survey.others_tried:
        others = (
            f"the bug shows with {survey.others_failed} of {pluralize(survey.others_tried, 'other seed')}"
        )
    lines = [f"seeds     {others}; the file pins {pluralize(len(survey.pinned_seeds), 'seed')}"]

    if survey.unfair_seeds:
        seeds = seeds_phrase(sorted(survey.unfair_seeds))
        lines.append(f"warning   raftkit's own Raft does not pass it with {seeds},")
        lines.append("          so a random seed may not pass after your fix either")

    if request.mode.sought_step:
        lines.append("note      the bug shows as a finding, so the command below may pass with it")

    options = run_options(request.limits, request.mode)
    if options:
        # Settings cannot hold most options, so a plain command could pass with the bug.
        words = ["raftkit", "test", relative_path(str(path)), "--impl", survey.target.named, *options]
        lines.append("keep      commit the file, and always run it with the options of its seeds:")
        lines.append(f"          {sanitize_line(shlex.join(words))}")
    else:
        lines.append("keep      commit the file, and add it to `tests` in your project's settings;")
        lines.append("          see `raftkit docs settings`")
    return lines
