"""The options of ``raftkit gotest``, and the command that repeats one of its runs."""

import shlex
from dataclasses import dataclass
from pathlib import Path

from raftkit.gotest import ClockMode
from raftkit.model import USUAL_MODE, Limits
from raftkit.name_filter import NameFilter
from raftkit.report.reported_result import next_line
from raftkit.run_options import run_options


@dataclass(frozen=True, slots=True, kw_only=True)
class GoTestOptions:
    """The options, understood.

    Attributes:
        names: Parts and tests; empty for all.
        implementation: The lab, as the user named it.
        runs: How often each test runs; None for as long as it takes to fail.
        jobs: Tests at a time; None for one a core.
        seed: Of each test's first run; the next has the next.
        fits: Which tests, of those that are named; None for all.
        json: Where results are written, too.
        verbose: Whether what tests print is shown.
        has_processes: Whether the tests start servers as processes; in virtual time these become goroutines.
        other_labs: The labs beside Raft, if Raft runs because no package was chosen.
        filter_options: The options that give ``fits``.
    """

    names: list[str]
    implementation: str
    runs: int | None
    until_fail: bool
    jobs: int | None
    seed: int
    fits: NameFilter | None
    way: ClockMode
    limits: Limits
    json: Path | None
    verbose: bool
    has_processes: bool = False
    other_labs: tuple[str, ...] = ()
    filter_options: tuple[str, ...] = ()

    @property
    def words(self) -> str:
        """How the tests are run, for the first line."""
        if not self.has_processes:
            return self.way.words
        if self.way is ClockMode.VIRTUAL:
            return f"{self.way.words}; unlike with --real, the servers share one process and its variables"
        return f"{self.way.words}: they start their servers as processes"

    @property
    def labs_line(self) -> str:
        """The line that names the other labs; empty if there is nothing to say."""
        if not self.other_labs:
            return ""
        impl = [] if self.implementation == "." else ["--impl", self.implementation]
        example = shlex.join(["raftkit", "gotest", self.other_labs[0], *impl])
        return f"These are Raft's tests. Other labs here: {', '.join(self.other_labs)}. To run one: {example}"

    @property
    def seeds_text(self) -> str:
        """The runs, by their seeds where these mean something."""
        if self.way is not ClockMode.VIRTUAL:
            return "once" if self.runs == 1 else f"{self.runs or 'any number of'} times"
        if self.runs == 1:
            return f"seed {self.seed}"
        return f"seeds {self.seed}..{'' if self.runs is None else self.seed + self.runs - 1}"

    @property
    def next_step(self) -> str:
        """The line that follows a pass: raftkit's own checks, after all tests; else the same tests more often."""
        impl = ["--impl", self.implementation]
        if not self.names and self.fits is None:
            return next_line("more checks and faults", ["test", *impl])
        way = [] if self.way is ClockMode.VIRTUAL else [f"--{self.way}"]
        same = [*self.names, *self.filter_options, *impl, *way, *run_options(self.limits, USUAL_MODE)]
        return next_line("more runs", ["gotest", *same, "-n", str(10 * (self.runs or 1))])

    def repeat(self, test: str, seed: int) -> str:
        """The command that runs a test again."""
        words = ["raftkit", "gotest", test, "--impl", self.implementation]
        if self.way is ClockMode.VIRTUAL:
            words += ["--seed", str(seed)]
        else:
            words += [f"--{self.way}", "--until-fail"]  # nothing fixes what happens: it takes patience
        return shlex.join([*words, *run_options(self.limits, USUAL_MODE)])
