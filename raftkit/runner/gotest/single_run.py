"""Makes one run of a lab's own test: set up, run, judge, and give the result. ``deciding_run.py`` may need several."""

import re
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, replace
from pathlib import Path

from raftkit.model import Failure
from raftkit.model.harshness import Harshness
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.go_test_output import GoTestOutput, read_output
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.process import GoTestProgram, ProcessResult
from raftkit.runner.gotest.rule_findings import RuleCheck
from raftkit.runner.gotest.verdict import Ending, judge

MOST_HISTORIES = 10
NOT_KEPT = " (not kept with --isolate)"
_ISOLATED_PAGE = re.compile(r"(?<!\S)([^\s/]*)/\S*/run-\w+/src/package/[\w.-]+\.html")
"""A word that ends with the path of such a page. Sought from each slash, a long word would take quadratic time."""


@dataclass(frozen=True, slots=True, kw_only=True)
class GoTestRun:
    """One process of a test.

    Attributes:
        program: The program that ran, with its settings.
        ending: None for a pass.
        histories: The pages that the tester has drawn, each with its name in a run's folder.
        check: What the oracles say, if they were asked.
        unpaused_ns: As in ``Result``.
    """

    program: GoTestProgram
    ended: ProcessResult
    output: GoTestOutput
    ending: Ending | None
    histories: dict[Path, str]
    check: RuleCheck | None = None
    unpaused_ns: int = 0

    @property
    def failure(self) -> Failure | None:
        """The failure that counts against the lab, if there is one."""
        if self.ending is not None and self.ending.verdict.is_failure:
            return self.ending.failure
        return None

    @property
    def is_harsh(self) -> bool:
        return self.program.harsh is not None

    @property
    def condition(self) -> Harshness | None:
        return self.program.harsh.kind if self.program.harsh else None

    @property
    def was_cut_short(self) -> bool:
        """Whether raftkit has ended it before its time limit. Its failure then says nothing."""
        return self.program.stop_ns is not None and self.ended.note(Note.END) == "TIMEOUT"


RunProgram = Callable[[GoTestProgram], GoTestRun]
"""Runs a certain test with a certain seed, in the program that it is given."""


@dataclass(frozen=True, slots=True)
class GoTestRunner:
    """Runs the tests of one package.

    Attributes:
        has_race_detector: Whether the output may have reports of data races.
        built_in: The module's folder on the machine that has built the program, if that is another one.
    """

    package: Package
    should_stop: Callable[[], bool]
    has_race_detector: bool = False
    built_in: Path | None = None

    @contextmanager
    def runs_of(self, test: str, seed: int) -> Iterator[RunProgram]:
        """Yield the function that makes runs of a test. The files of these runs last until the block ends."""
        with ExitStack() as folders:

            def run_program(program: GoTestProgram) -> GoTestRun:
                folder = folders.enter_context(program.scratch_folder())
                return self._run(program, test, seed, Path(folder))

            yield run_program

    def _run(self, program: GoTestProgram, test: str, seed: int, folder: Path) -> GoTestRun:
        package = self.package
        ended = program.run_test(test, seed, folder, self.should_stop)
        histories = find_histories(folder)
        output = self._read_output(ended, histories)
        ending = judge(
            test, ended, output, program.limits, package.root, package.folder, isolate=program.isolate
        )
        return GoTestRun(program=program, ended=ended, output=output, ending=ending, histories=histories)

    def _read_output(self, ended: ProcessResult, histories: dict[Path, str]) -> GoTestOutput:
        output = read_output(ended.output, has_stacks=ended.has_stacks, has_races=self.has_race_detector)
        output = replace(output, lines=with_kept_names(output.lines, histories))
        if self.built_in is None:
            return output
        # The stacks name the files on the other machine, and the judge reads their copies here.
        there = f"{self.built_in}/"
        here = f"{self.package.root}/"
        return replace(output, dump=_moved(output.dump, there, here), race=_moved(output.race, there, here))


def _moved(stacks: str, old: str, new: str) -> str:
    """Replace a path only at the start of a line: a lab in ``/src`` must not move ``/usr/local/go/src/sync``."""
    return re.sub(rf"(?m)^([ \t]+){re.escape(old)}", lambda found: found[1] + new, stacks)


def find_histories(scratch: Path) -> dict[Path, str]:
    """Return the pages on which the tester has drawn a history that is not linearizable, each with its kept name."""
    pages = [page for page in scratch.rglob("*.html") if page.is_file() and not page.is_symlink()]
    pages.sort(key=lambda page: (page.stat().st_mtime_ns, page.name))
    return {
        page: "history.html" if number == 1 else f"history-{number}.html"
        for number, page in enumerate(pages[:MOST_HISTORIES], 1)
    }


def with_kept_names(text: str, histories: dict[Path, str]) -> str:
    """The tester prints where it has written a history, but that path is gone after the run."""
    for page, name in histories.items():
        text = text.replace(str(page), name)
    return _ISOLATED_PAGE.sub(rf"\1history.html{NOT_KEPT}", text) if "/src/package/" in text else text
