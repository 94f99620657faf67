"""A drawn user runs, stops, edits and resumes, and follows printed commands. All outputs must agree with a model.

``ENDINGS_SECONDS=600 ENDINGS_SEED=7 pytest tests/end_to_end/endings -rP`` goes on for ten minutes with other draws, and
says what it has tried. To test another checkout, run the ``pytest`` of that checkout's environment here.

Shrinking would take hours with real commands. So a difference does not end the search: in the end, each kind of
difference is reported with the shortest history that has shown it.
"""

import json
import os
import re
import shlex
import time
from collections import Counter, defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from subprocess import CompletedProcess
from xml.etree import ElementTree

import hypothesis
import pytest
from endings_lab import FOR_SECONDS, TESTS, ScriptedLab
from endings_model import (
    LOSSES,
    SIGNALS,
    TEST_LIMIT,
    TIMES,
    TOTAL_LIMIT,
    Exit,
    Model,
    Outcome,
    Run,
    Script,
    Stop,
)
from endings_outputs import Advice, Comparison, Ending, advice_on, junit_runs
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    precondition,
    rule,
    run_state_machine_as_test,
)
from packages import needs_go

SECONDS = float(os.environ.get("ENDINGS_SECONDS", "0"))
SEED = int(os.environ.get("ENDINGS_SEED", "1"))
ROUND = hypothesis.settings(
    max_examples=10, stateful_step_count=4, suppress_health_check=list(hypothesis.HealthCheck)
)

COMMANDS = ("test", "stress", "gotest", "chaos")
STOP_OPTIONS = {Stop.FIRST_FAILURE: " -x", Stop.NO_TIME: " --for 1ms", Stop.TIME_UP: f" --for {FOR_SECONDS}s"}
LAST_SEED = 5


@dataclass(frozen=True)
class Conditions:
    """What a resume may change. A stop strikes when ``after`` runs have begun."""

    jobs: int
    stop: Stop | None
    after: int


@dataclass(frozen=True)
class Command:
    name: str
    tests: tuple[str, ...]
    first_seed: int
    runs: int
    test_limit: int
    total_limit: int
    has_own_folder: bool


@dataclass(frozen=True)
class Resume:
    runs: int | None
    by_name: bool
    conditions: Conditions


def one_of(*values):
    return st.sampled_from(values)


# No sum of these times is close to a limit, so the milliseconds that a test needs to begin never matter.
# Most tests pass, because one failure decides the verdict, whatever else is counted wrongly.
SCRIPT = st.builds(Script, one_of(110, 7, 340), one_of(*["passes"] * 5, "flaky", "flaky", "fails", "vacuous"))
SCRIPTS = st.tuples(*[SCRIPT] * len(TESTS)).map(lambda scripts: dict(zip(TESTS, scripts, strict=True)))
CONDITIONS = st.builds(
    Conditions, jobs=one_of(1, 2), stop=one_of(None, None, None, *Stop), after=one_of(1, 0, 2, 4)
)
RESUME = st.builds(Resume, runs=one_of(1, None, 2, 3), by_name=st.booleans(), conditions=CONDITIONS)
COMMAND = st.builds(
    Command,
    name=one_of(*COMMANDS, "stress", "gotest"),
    tests=one_of(TESTS, TESTS, TESTS[1:], TESTS[:1]),
    first_seed=one_of(1, 2, 3),
    runs=one_of(3, 2, 1),
    test_limit=one_of(400, 400, TEST_LIMIT),
    total_limit=one_of(TOTAL_LIMIT, TOTAL_LIMIT, 200, 50),
    has_own_folder=st.booleans(),
)


@dataclass
class StoredRun:
    """``name`` is that in ``raftkit runs``, and ``version`` that of the lab when it was made."""

    command: Command
    model: Model
    version: int
    name: str
    ending: Ending | None = None


@dataclass
class Search:
    """What all examples share."""

    folder: Path
    unlucky: dict[str, set[Run]]
    tried: Counter[str] = field(default_factory=Counter)
    differences: dict[str, list[str]] = field(default_factory=dict)
    """By its kind: the history, the end of the screen, and what differs."""

    def report(self) -> str:
        by_history = defaultdict(list)
        for kind, (*history, details) in self.differences.items():
            by_history["\n".join(history)].append(f"## {kind}\n{details}")
        return "\n\n".join("\n".join([history, *found]) for history, found in by_history.items())


class User(RuleBasedStateMachine):
    """No draw and no precondition depends on an output, so a seed gives the same steps on every machine."""

    def __init__(self, search: Search) -> None:
        super().__init__()
        self.search = search
        self.history: list[str] = []
        self.stored: list[StoredRun] = []
        self.newest: StoredRun | None = None
        self.advice: list[tuple[StoredRun, Advice]] = []

    @initialize(scripts=SCRIPTS, command=COMMAND, conditions=CONDITIONS, resume=RESUME)
    def begin(self, scripts, command, conditions, resume):
        """Hypothesis switches some rules off in each example, so a short search would otherwise have few resumes."""
        self.history.append(f"the tests: {scripts}")
        self.lab = ScriptedLab(self.search.folder, scripts)
        self._start(command, conditions)
        if self._batches():
            self.resume(0, resume)

    def teardown(self):
        """For the same reason, each example ends with the oldest advice."""
        self.follow_advice(0, "")

    @rule(command=COMMAND, conditions=CONDITIONS)
    def run(self, command, conditions):
        self._start(command, conditions)

    @rule(scripts=SCRIPTS, conditions=CONDITIONS)
    def edit_and_run_again(self, scripts, conditions):
        self.history.append(f"an edit: {scripts}")
        self.lab.edit(scripts)
        self._start(self.stored[-1].command, conditions)

    @precondition(lambda self: self._batches())
    @rule(back=one_of(0, 0, 1), resume=RESUME)
    def resume(self, back, resume):
        runs = resume.runs
        batch = self._batches()[::-1][back % len(self._batches())]
        line = f"{batch.command.name} --resume"
        line += f" {batch.name}" if resume.by_name or batch is not self.newest else ""
        line += f" -n {runs}" if runs else ""
        self.newest = batch if batch is self.newest else None  # the manual does not say which is last now
        if batch.version != self.lab.version:
            self.search.tried["resume after an edit"] += 1
            done = self._type(line)
            self._compare(done, [("the exit code of a resume after an edit", done.returncode, Exit.REFUSED)])
            self._check_listing()
        elif batch.ending:
            has_fewer = runs and runs < len(batch.model.seeds)
            self.search.tried["resume with fewer seeds" if has_fewer else "resume"] += 1
            batch.model.resume(batch.ending.outcomes, runs)
            self._run_and_check(batch, line, resume.conditions)

    @rule(which=one_of(*range(6)), subfolder=one_of("", "raft"))
    def follow_advice(self, which, subfolder):
        if not self.advice:
            return
        run, advice = self.advice.pop(which % len(self.advice))
        if advice.why:
            self.search.tried["why"] += 1
            done = self._type(advice.why, subfolder)
            self._compare(done, advice.compare_why(done.stdout))
        if run.version == self.lab.version:
            self.search.tried["repeat"] += 1
            self.newest = None
            done = self._type(advice.repeat)
            self._compare(done, advice.compare_repeat(done.stdout))
        self._check_listing()

    def _batches(self) -> list[StoredRun]:
        return [run for run in self.stored if run.command.name != "test"]

    def _start(self, command: Command, conditions: Conditions) -> None:
        line, scripts = self.lab.choose(command.name, command.tests)
        seeds, name = range(command.first_seed, command.first_seed + command.runs), ""
        if command.name == "test":
            line += f" --seeds {seeds[0]}..{seeds[-1]}"
        else:
            line += f" --seed {seeds[0]} -n {len(seeds)}"
            if command.has_own_folder:
                name = f"out{len(self.stored)}"
                line += f" -o {name}"
        if command.test_limit != TEST_LIMIT:
            line += f" --test-limit {command.test_limit}s"
        if command.total_limit != TOTAL_LIMIT and command.name != "chaos":
            line += f" --total-limit {command.total_limit}s"
        model = Model(
            command=command.name,
            scripts=scripts,
            unlucky=self.search.unlucky[command.name],
            seeds=seeds,
            test_limit=command.test_limit,
            total_limit=command.total_limit,
        )
        self.newest = StoredRun(command, model, self.lab.version, name)
        self.stored.append(self.newest)
        self._run_and_check(self.newest, line, conditions)

    def _run_and_check(self, run: StoredRun, line: str, conditions: Conditions) -> None:
        report, junit = self.lab.folder / "report.json", self.lab.folder / "junit.xml"
        for file in (report, junit):
            file.unlink(missing_ok=True)
        done, stop = self._type_and_stop(f"{line} --json {report.name} --junit {junit.name}", conditions)
        self.search.tried.update([run.command.name, f"stop: {stop}", f"exit code {done.returncode}"])
        if not (report.exists() and junit.exists()):
            self._note(done, "no reports", f"exit code {done.returncode}")
            run.ending = None
            return
        run.model.stops |= {stop} if stop else set()
        (suite,) = ElementTree.parse(junit).iter("testsuite")
        run.ending = ending = self._legal_ending(run.model, done, suite)
        self._compare(done, ending.compare_last_line(done.stdout))
        self._compare(done, ending.compare_json(json.loads(report.read_text())))
        self._compare(done, ending.compare_junit(suite))
        if stop is Stop.TIME_UP:
            self._compare(done, [("whether --for waits for a run", bool(ending.made), True)])
        advice = [
            each for each in advice_on(done.stdout) if each.kind not in ("MachineFault", "HarnessFault")
        ]
        if ending.code is Exit.FAILED:
            self._compare(done, [("whether a failure has a command", bool(advice), True)])
        self.advice += [(run, each) for each in advice]
        self._check_listing()

    def _legal_ending(self, model: Model, done: CompletedProcess[str], suite: ElementTree.Element) -> Ending:
        """Return the model's ending. Where it allows several, JUnit and the exit code choose among them."""
        reported, outcomes = dict(junit_runs(suite, model.seeds[0])), {}
        for run, legal in model.legal_outcomes(reported):
            outcomes[run] = reported.get(run, Outcome.NOT_RUN)
            if outcomes[run] not in legal:
                self._note(done, f"JUnit has a run as {outcomes[run]}", f"{run} may be {', '.join(legal)}")
                outcomes[run] = model.undisturbed(*run)
        codes = model.legal_exits(outcomes)
        code = Exit(done.returncode) if done.returncode in codes else min(codes)
        self._compare(done, [(f"the exit code for {code.name}", done.returncode, code)])
        return Ending(code, outcomes)

    def _check_listing(self) -> None:
        """Every run so far must still be listed as it has ended."""
        done = self.lab.run(["runs"])
        if self.newest and not self.newest.name:
            self.newest.name = "".join(re.findall(r"^(\S+) \*", done.stdout, re.MULTILINE))
        for run in self.stored:
            if run.ending:
                self._compare(done, run.ending.compare_listing(done.stdout, run.name))

    def _type(self, line: str, subfolder: str = "") -> CompletedProcess[str]:
        self.history.append(f"{subfolder}$ raftkit {line}")
        return self.lab.run(shlex.split(line), subfolder)

    def _type_and_stop(self, line: str, conditions: Conditions) -> tuple[CompletedProcess[str], Stop | None]:
        """Also return the stop that the command has met. It may end before it is struck."""
        stop = conditions.stop
        if stop in TIMES and line.startswith("test"):  # it has no --for
            stop = Stop.FIRST_FAILURE
        line += f" -j {conditions.jobs}{STOP_OPTIONS.get(stop, '')}"
        if stop not in {Stop.TIME_UP, *SIGNALS, *LOSSES}:
            return self._type(line), stop
        after = 0 if stop is Stop.TIME_UP else conditions.after
        done, has_struck = self.lab.run_disturbed(line.split(), stop, after)
        self.history.append(f"$ raftkit {line}" + (f"  # {stop} in run {after + 1}" if has_struck else ""))
        if has_struck:
            return done, stop
        return done, Stop.NO_TIME if stop is Stop.TIME_UP else None

    def _compare(self, done: CompletedProcess[str], comparisons: Iterable[Comparison]) -> None:
        for what, shown, right in comparisons:
            if shown != right:
                self._note(done, what, f"shown: {shown}\nright: {right}")

    def _note(self, done: CompletedProcess[str], what: str, details: str) -> None:
        kind = f"{done.args[1]}{' --resume' if '--resume' in done.args else ''}: {what}"
        story = [*self.history, "\n".join((done.stdout + done.stderr).splitlines()[-12:]), details]
        self.search.differences[kind] = min(self.search.differences.get(kind, story), story, key=len)


def find_unlucky_runs(folder: Path, command: str) -> set[Run]:
    """No model knows which way a seed tosses a flaky test's coin, so one plain command finds that out."""
    lab = ScriptedLab(folder, dict.fromkeys(TESTS, Script(1, "flaky")))
    line, _ = lab.choose(command, TESTS)
    done = lab.run(f"{line} --seeds 1..{LAST_SEED} -j 1 --junit junit.xml".split())
    assert done.returncode == Exit.FAILED, done.stdout + done.stderr
    outcomes = dict(junit_runs(ElementTree.parse(lab.folder / "junit.xml").getroot(), 1))
    assert set(outcomes.values()) == {Outcome.PASSED, Outcome.FAILED}
    return {run for run, outcome in outcomes.items() if outcome is Outcome.FAILED}


@needs_go
@pytest.mark.slow
def test_all_outputs_show_the_ending_of_the_model(tmp_path):
    deadline = time.monotonic() + SECONDS
    search = Search(tmp_path, {command: find_unlucky_runs(tmp_path, command) for command in COMMANDS})
    seed = SEED
    while seed == SEED or time.monotonic() < deadline:
        run_state_machine_as_test(hypothesis.seed(seed)(lambda: User(search)), settings=ROUND)
        seed += 1
    print(f"seeds {SEED}..{seed - 1} have tried", dict(sorted(search.tried.items())))
    if search.differences:
        pytest.fail(search.report(), pytrace=False)
