"""A drawn user runs, stops, edits and resumes, and follows printed commands. All outputs must agree with a model.

Two laws span several commands. A test with a seed has one verdict in any order, with any ``-j``, and with or without
``--isolate``. And ``--last-failed`` knows a failure or a finding until it has passed, and repeats no other run.

Three more hold for each command. ``foreign.py`` breaks a safety rule only in the run that learns its names, which must
fail the command. The app's tests are skipped by an inference, so its part must not pass without another test. And load
changes no verdict.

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
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from subprocess import CompletedProcess
from typing import Any
from xml.etree import ElementTree

import hypothesis
import pytest
from endings_lab import FOR_SECONDS, TESTS, ScriptedLab, command_line, strike_with, withhold_core
from endings_model import (
    HUNT_SEEDS,
    LOSSES,
    SIGNALS,
    TEST_LIMIT,
    TIMES,
    TOTAL_LIMIT,
    Exit,
    Model,
    OpenRuns,
    Outcome,
    Run,
    Script,
    Stop,
)
from endings_options import DRAWN
from endings_outputs import Advice, Comparison, Ending, advice_on, json_runs, junit_runs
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
    max_examples=5, stateful_step_count=4, suppress_health_check=list(hypothesis.HealthCheck)
)

IMPLS = {"test": "idle.py", "stress": "idle.py", "gotest": "raft", "chaos": "shaky.py"}
REPORTS = "--json report.json --junit junit.xml"
STOP_OPTIONS = {Stop.FIRST_FAILURE: " -x", Stop.NO_TIME: " --for 1ms", Stop.TIME_UP: f" --for {FOR_SECONDS}s"}
LAST_SEED = 2 + HUNT_SEEDS


@dataclass(frozen=True)
class Conditions:
    """What a resume may change. A stop strikes when ``after`` runs have begun."""

    jobs: int
    stop: Stop | None
    after: int


@dataclass(frozen=True)
class Command:
    name: str
    tests: tuple[str, ...] = TESTS
    first_seed: int = 1
    runs: int = 1
    test_limit: int = TEST_LIMIT
    total_limit: int = TOTAL_LIMIT
    has_own_folder: bool = False
    mode: str = ""
    other_impl: str = ""

    @property
    def impl(self) -> str:
        return self.other_impl or IMPLS[self.name]

    @property
    def repeated_by(self) -> str:
        return "gotest" if self.name == "gotest" else "test"


@dataclass(frozen=True)
class Resume:
    runs: int | None
    by_name: bool
    conditions: Conditions


def one_of(*values):
    return st.sampled_from(values)


# No sum of these times is close to a limit, so the milliseconds that a test needs to begin never matter.
# Most tests pass, because one failure decides the verdict, whatever else is counted wrongly.
SCRIPT = st.builds(
    Script,
    one_of(110, 7, 340),
    one_of(*["passes"] * 4, "flaky", "unsafe", "skipped", "late", "flaky", "fails", "vacuous"),
)
SCRIPTS = st.tuples(*[SCRIPT] * len(TESTS)).map(lambda scripts: dict(zip(TESTS, scripts, strict=True)))
CONDITIONS = st.builds(
    Conditions, jobs=one_of(1, 2), stop=one_of(None, None, None, *Stop), after=one_of(1, 0, 2, 4)
)
RESUME = st.builds(Resume, runs=one_of(1, None, 2, 3), by_name=st.booleans(), conditions=CONDITIONS)
ORACLES = ("", "", "--oracles lab", "--oracles all")
UNDISTURBED = Conditions(jobs=1, stop=None, after=0)


def commands(*names: str, **own):
    usual = {
        "tests": one_of(TESTS, TESTS, TESTS[1:], TESTS[:1]),
        "first_seed": one_of(1, 2, 3),
        "runs": one_of(3, 2, 1),
        "test_limit": one_of(400, 400, TEST_LIMIT),
        "total_limit": one_of(TOTAL_LIMIT, TOTAL_LIMIT, 200, 50),
        "has_own_folder": st.booleans(),
        "mode": one_of(*ORACLES),
    }
    return st.builds(Command, name=one_of(*names), **usual | own)


COMMAND = st.one_of(
    commands("test", "stress", other_impl=one_of("", "", "app", "foreign.py")),
    commands("stress", "chaos"),
    commands("gotest", mode=one_of(*ORACLES, "--harsh", "--harsh", "--harsh --oracles all")),
    commands("gotest", "gotest", "stress", runs=st.just(HUNT_SEEDS)),
    commands("gotest", runs=st.just(HUNT_SEEDS), mode=one_of("--fail-on-warnings", "--harsh")),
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
    slow: set[Run]
    typed: set[str] = field(default_factory=set)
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
        self.open = defaultdict[str, OpenRuns](OpenRuns)

    @initialize(scripts=SCRIPTS, command=COMMAND, conditions=CONDITIONS, resume=RESUME)
    def begin(self, scripts, command, conditions, resume):
        """Hypothesis switches some rules off in each example, so a short search would otherwise have few resumes."""
        self.write_lab(scripts)
        self._start(command, conditions)
        if self._batches():
            self.resume(0, resume)

    def write_lab(self, scripts: dict[str, Script]) -> None:
        self.history.append(f"the tests: {scripts}")
        self.lab = ScriptedLab(self.search.folder, scripts)

    def teardown(self):
        """For the same reason, each example ends with the oldest advice, and with all that is still open."""
        self.follow_advice(0, "")
        if self.open:
            self.history.append("an edit: all tests pass")
            self.lab.edit(dict.fromkeys(TESTS, Script(1, "passes")), compares_logs=True)
        for command, impls in (("test", {"idle.py", "app", "foreign.py"}), ("gotest", {"raft"})):
            if impls & self.open.keys():
                self._repeat_all(command, sorted(impls))
        self.search.typed |= {word for line in self.history for word in line.split()}

    def _repeat_all(self, command: str, impls: list[str]) -> None:
        repeated = defaultdict[str, set[Run]](set)
        for _ in self.history[:]:  # each earlier command may have had other options
            done = self._type(f"{command} --last-failed -j 1 --json report.json")
            if done.returncode != Exit.PASSED:
                break
            report = self._json()
            repeated[report["implementation"]] |= json_runs(report).keys()
        self._compare(done, [("the exit code when nothing is open", done.returncode, Exit.NOTHING)])
        for impl in impls:
            self.search.tried["open runs"] += len(self.open[impl].runs)
            invented = repeated[impl] - self.open[impl].ever
            self._compare(done, [("what was forgotten", self.open[impl].runs - repeated[impl], set())])
            self._compare(done, [("the runs that have never failed", invented, set())])

    @rule(jobs=one_of(1, 2))
    def repeat_last_failed(self, jobs):
        """Right after a failure, ``--last-failed`` has the options of that command."""
        last = self.newest
        if not (last and last.ending and last.version == self.lab.version) or last.command.name == "chaos":
            return
        if not (failed := {run for run, was in last.ending.outcomes.items() if was is Outcome.FAILED}):
            return
        self.newest = None
        done = self._type(f"{last.command.repeated_by} --last-failed -j {jobs} {REPORTS}")
        runs = json_runs(self._json()) if done.returncode < Exit.REFUSED else {}
        self._compare(done, [("the failures that were not repeated", failed - runs.keys(), set())])
        tests, seeds = sorted({test for test, _ in runs}), sorted({seed for _, seed in runs})
        never_failed = runs.keys() - self.open[last.command.impl].ever
        self._compare(done, [("the runs that have never failed", never_failed, set())])
        # The model knows neither the further seeds of a hunt, nor the test that repeats the learning run.
        if seeds and seeds[-1] <= LAST_SEED and set(tests) <= set(TESTS):
            command = replace(last.command, name=last.command.repeated_by, tests=tuple(tests))
            model = replace(self._model(command, seeds), only_runs=set(runs))
            self._check(StoredRun(command, model, self.lab.version, ""), done, None)

    @rule(name=one_of("test", "gotest", "stress"), jobs=one_of(1, 2))
    def compute_under_load(self, name, jobs):
        """That takes real seconds, so each command does it once in a search."""
        if self.search.tried[f"{name} under load"]:
            return
        self.search.tried[f"{name} under load"] += 1
        before = self.lab.written
        self._edit(dict.fromkeys(TESTS, Script(1, "computes")))
        command = Command(name, TESTS[:1])
        line = f"{command_line(name, command.impl, command.tests)} --seeds 1 -j {jobs} {REPORTS}"
        self.history.append(f"$ raftkit {line}  # under load")
        done, has_struck = self.lab.run_disturbed(line.split(), withhold_core, 0)
        assert has_struck, done.stdout + done.stderr
        self.newest = None
        self._check(StoredRun(command, self._model(command, [1]), self.lab.version, ""), done, None)
        self._edit(before)

    @rule(order=st.permutations(TESTS).map(tuple), jobs=one_of(2, 1), isolate=st.booleans())
    def rearrange(self, order, jobs, isolate):
        """Make runs of the last command in another way. That happens in another folder, which has its own records."""
        command = replace(self.stored[-1].command, tests=order)
        model = self._model(command, range(command.first_seed, command.first_seed + min(command.runs, 2)))
        (folder := self.search.folder / "elsewhere").mkdir(exist_ok=True)
        (folder / f"{command.impl}.yaml").write_text(self.lab.suite(command.impl, order))
        line = command_line(command.name, command.impl, TESTS).replace("--impl ", "--impl ../lab/")
        line += (
            f" --seeds {model.seeds[0]}..{model.seeds[-1]} --test-limit {command.test_limit}s {command.mode}"
        )
        line += "" if command.name == "chaos" else " --total-limit 1h"
        line += " --sequential" if command.name == "gotest" else ""  # Go decides the order within a seed
        self.history.append(f"a suite with the order {order}")
        done = self._type(f"{line} -j {jobs} {REPORTS}{' --isolate' * isolate}", "../elsewhere")
        shown = dict(junit_runs(ElementTree.parse(folder / "junit.xml").getroot(), model.seeds[0]))
        right = {(test, seed): model.alone(test, seed) for test in model.scripts for seed in model.seeds}
        self._compare(done, [("the verdicts in another arrangement", shown, right)])

    @rule(command=COMMAND, conditions=CONDITIONS)
    def run(self, command, conditions):
        self._start(command, conditions)

    @rule(scripts=SCRIPTS, conditions=CONDITIONS)
    def edit_and_run_again(self, scripts, conditions):
        self._edit(scripts)
        self._start(self.stored[-1].command, conditions)

    def _edit(self, scripts: dict[str, Script]) -> None:
        self.history.append(f"an edit: {scripts}")
        self.lab.edit(scripts)
        for each in self.open.values():
            each.by_mode.clear()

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
        line = f"{command_line(command.name, command.impl, command.tests)} {command.mode}".strip()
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
        self.newest = StoredRun(command, self._model(command, seeds), self.lab.version, name)
        self.stored.append(self.newest)
        self._run_and_check(self.newest, line, conditions)

    def _model(self, command: Command, seeds: Sequence[int]) -> Model:
        return Model(
            command=command.name,
            scripts=self.lab.scripts(command.impl, command.tests),
            unlucky=self.search.unlucky[IMPLS[command.name]],
            slow=self.search.slow,
            mode=command.mode,
            infers_skips=command.impl == "app",
            is_unsafe_in_learning=command.impl == "foreign.py",
            seeds=seeds,
            test_limit=command.test_limit,
            total_limit=command.total_limit,
        )

    def _json(self) -> dict[str, Any]:
        return json.loads((self.lab.folder / "report.json").read_text())

    def _run_and_check(self, run: StoredRun, line: str, conditions: Conditions) -> None:
        for name in ("report.json", "junit.xml"):
            (self.lab.folder / name).unlink(missing_ok=True)
        if run.command.other_impl and conditions.stop not in (Stop.FIRST_FAILURE, Stop.NO_TIME):
            conditions = replace(conditions, stop=None)
        self._check(run, *self._type_and_stop(f"{line} {REPORTS}", conditions))

    def _check(self, run: StoredRun, done: CompletedProcess[str], stop: Stop | None) -> None:
        report, junit = self.lab.folder / "report.json", self.lab.folder / "junit.xml"
        self.search.tried.update([run.command.name, f"stop: {stop}", f"exit code {done.returncode}"])
        if not (report.exists() and junit.exists()):
            self._note(done, "no reports", f"exit code {done.returncode}")
            run.ending = None
            return
        run.model.stops |= {stop} if stop else set()
        (suite,) = ElementTree.parse(junit).iter("testsuite")
        findings = self._json().get("findings", ())
        run.model.findings = [(each["test"], each["seed"]) for each in findings]
        run.model.violations = sum(each["confirmed"] for each in findings)
        run.ending = ending = self._legal_ending(run.model, done, suite)
        self.open[run.command.impl].add(run.model, ending.outcomes)
        self.search.tried.update(
            {run.command.impl, *map(str, ending.outcomes.values()), *["finding"] * ending.findings}
        )
        self._compare(done, ending.compare_annotations(done.stderr))
        self._compare(done, ending.compare_last_line(done.stdout))
        self._compare(done, ending.compare_json(self._json()))
        self._compare(done, ending.compare_junit(suite))
        if stop is Stop.TIME_UP:
            self._compare(done, [("whether --for waits for a run", bool(ending.made), True)])
        advice = [
            each for each in advice_on(done.stdout) if each.kind not in ("MachineFault", "HarnessFault")
        ]
        if ending.code is Exit.FAILED and ending.counts["failed"]:
            self._compare(done, [("whether a failure has a command", bool(advice), True)])
        if run.model.has_seen_broken_rule(ending.outcomes):
            self.search.tried["broken rule in learning"] += 1
            is_told = "side_failure" in self._json() and any("TestMessages" in each.repeat for each in advice)
            self._compare(done, [("whether the learning run has a report and a command", is_told, True)])
        self.search.tried["excused part"] += run.model.is_excused_by_inference(ending.outcomes)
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
        false = [test for test, _ in model.findings if not model.may_find(test, outcomes)]
        self._compare(done, [("the false findings", false, [])])
        self._compare(done, [("whether a finding is unconfirmed", model.lacks_confirmation, False)])
        return Ending(code, outcomes, len(model.findings))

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
        done, has_struck = self.lab.run_disturbed(line.split(), partial(strike_with, stop), after)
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


def find_failing_runs(folder: Path, command: str, end: str, options: str) -> set[Run]:
    """No model knows which way a seed tosses a coin, or which places it makes slow. So one command finds that out."""
    lab = ScriptedLab(folder, dict.fromkeys(TESTS, Script(1, end)))
    done = lab.run(f"{command_line(command, IMPLS[command], TESTS)} {options} -j 1 --junit junit.xml".split())
    assert done.returncode == Exit.FAILED, done.stdout + done.stderr
    outcomes = dict(junit_runs(ElementTree.parse(lab.folder / "junit.xml").getroot(), 1))
    assert set(outcomes.values()) == {Outcome.PASSED, Outcome.FAILED}
    return {run for run, outcome in outcomes.items() if outcome is Outcome.FAILED}


def tell_stories(search: Search) -> None:
    """Take the steps that a short search would seldom draw together."""
    user = User(search)
    user.write_lab(
        {"TestA": Script(7, "unsafe"), "TestB": Script(110, "late"), "TestC": Script(110, "passes")}
    )
    user.run(Command("gotest", TESTS[:1], runs=HUNT_SEEDS, mode="--fail-on-warnings"), UNDISTURBED)
    user.run(Command("gotest", TESTS[1:], runs=3, total_limit=200, mode="--harsh"), UNDISTURBED)
    user.repeat_last_failed(jobs=2)
    user.run(
        Command("gotest", runs=3, mode="--oracles all", has_own_folder=True), Conditions(1, Stop.NO_TIME, 0)
    )
    user.resume(0, Resume(runs=None, by_name=False, conditions=UNDISTURBED))
    user.rearrange(TESTS, jobs=2, isolate=False)
    user.teardown()

    user = User(search)
    user.write_lab({"TestA": Script(7, "flaky"), "TestB": Script(7, "fails"), "TestC": Script(7, "skipped")})
    user.run(Command("test", other_impl="app"), UNDISTURBED)
    user.rearrange(TESTS[::-1], jobs=1, isolate=True)
    user.run(Command("chaos", runs=2), Conditions(1, Stop.SIGTERM, 1))
    user.run(Command("stress", runs=3), Conditions(2, Stop.SIGINT, 4))
    user.run(Command("test", runs=2), Conditions(2, Stop.SIGINT, 1))
    user.run(Command("test", first_seed=3), Conditions(1, Stop.FIRST_FAILURE, 0))
    user.teardown()

    user = User(search)
    user.write_lab({"TestA": Script(7, "skipped"), "TestB": Script(7, "flaky"), "TestC": Script(7, "flaky")})
    user.run(Command("stress", TESTS[:1], other_impl="foreign.py"), UNDISTURBED)
    user.follow_advice(0, "")
    user.run(Command("stress", TESTS[:1], other_impl="app"), UNDISTURBED)
    user.run(Command("gotest", runs=5), UNDISTURBED)
    user.repeat_last_failed(jobs=2)
    user.compute_under_load("gotest", jobs=1)
    user.compute_under_load("test", jobs=1)
    user.teardown()
    assert {"broken rule in learning", "excused part"} <= (+search.tried).keys(), search.report()
    assert {"finding", "app", Outcome.EXCUSED, Outcome.NOT_APPLICABLE} <= search.tried.keys(), search.report()
    assert search.typed >= DRAWN


@needs_go
@pytest.mark.slow
@pytest.mark.sandbox
def test_all_outputs_show_the_ending_of_the_model(tmp_path, monkeypatch):
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    deadline, seeds = time.monotonic() + SECONDS, f"--seeds 1..{LAST_SEED}"
    unlucky = {
        IMPLS[command]: find_failing_runs(tmp_path, command, "flaky", options)
        for command, options in (
            ("stress", seeds),
            ("gotest", f"{seeds} --oracles lab"),
            ("chaos", "--seeds 1..5"),
        )
    }
    search = Search(
        tmp_path, unlucky, find_failing_runs(tmp_path, "gotest", "unsafe", f"{seeds} --harsh --oracles lab")
    )
    tell_stories(search)
    seed = SEED
    while seed == SEED or time.monotonic() < deadline:
        run_state_machine_as_test(hypothesis.seed(seed)(lambda: User(search)), settings=ROUND)
        seed += 1
    print(f"seeds {SEED}..{seed - 1} have tried", dict(sorted(search.tried.items())))
    if search.differences:
        pytest.fail(search.report(), pytrace=False)
