"""Tries the teacher's own tests on correct Rafts of several designs, before they grade anybody.

A test is written with one Raft in mind. "A leader that hears nothing commits nothing" holds for the reference, but
not for a Raft whose leader steps down and lets its successor commit. The staff's solution cannot show that.
"""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from hashlib import sha256
from pathlib import Path

import msgspec

from raftkit.commands.grade.execution.fingerprint import resume_fingerprint
from raftkit.commands.grade.execution.journal import key_of
from raftkit.commands.grade.execution.run_conditions import run_conditions
from raftkit.commands.grade.execution.worker import LOST, GradingOutcome, GradingTask
from raftkit.commands.grade.rubric import GradedTest, Rubric
from raftkit.contract import locate
from raftkit.model import CHECKS, SIMULATOR_VERSION, Limits
from raftkit.report.reported_result import repeat_command
from raftkit.runner.repeating.one_version import with_one_version
from raftkit.sessions.batch.record.result_writer import case_folder, remove_run_folder
from raftkit.sessions.batch.workers.pool import Pool
from raftkit.sessions.batch.workers.task import TaskFiles
from raftkit.sessions.options import run_options
from raftkit.support.files import AtomicFile
from raftkit.support.paths import impls_dir, relative_path

TRIALS_FILE, SCRATCH = "trials.json", "trials"
RAFT_DESIGNS = {
    "reference": "the paper's Raft",
    "complete": "a Raft whose leader steps down without a quorum",
    "sound/stands_only_if_it_can_win.py": "a Raft with PreVote",
    "sound/has_a_thread_for_each_follower.py": "a Raft with a thread for each follower",
    "sound/sends_without_waiting.py": "a Raft that sends entries without waiting for replies",
    "sound/takes_commands_in_batches.py": "a Raft that persists and sends commands in batches",
}
"""Below impls/. They differ in what a test can see: who leads, how many messages there are, and when they are sent."""
SERVICE_DESIGNS = {
    "kv": "raftkit's service on the paper's Raft",
    "kv/sound/waits_by_index.py": "a service whose handlers wait for their index, and whose clerk never pauses",
    "complete": f"raftkit's service on {RAFT_DESIGNS['complete']}",
}


class Trial(msgspec.Struct, frozen=True, omit_defaults=True):
    """How the trial of one test has ended. If no design has failed it, all fields are empty.

    Attributes:
        design: The first one that has failed, with its first such seed and the reason.
        obstacle: Why the trial has no result. Then the next session makes it again.
    """

    design: str = ""
    seed: int = 0
    reason: str = ""
    obstacle: str = ""


UNFINISHED = Trial(obstacle="grading stopped too early")


def designs_for(test: GradedTest) -> dict[str, str]:
    """Return the designs on which a test is tried, each with its description."""
    return SERVICE_DESIGNS if test.test.has_clerks else RAFT_DESIGNS


def own_tests(rubric: Rubric) -> list[GradedTest]:
    """Return the tests of the teacher's own suites."""
    return [test for test in rubric.suite_tests if not test.is_raftkits]


class SuiteTrials:
    """The trials of one grading, kept in its folder. Each version of a test is tried once, with the rubric's seeds.

    ``simulator`` and ``checks`` differ from today's only for a finished grading, whose trials are read but not made.
    """

    def __init__(
        self, rubric: Rubric, folder: Path, simulator: int = SIMULATOR_VERSION, checks: int = CHECKS
    ) -> None:
        self._checks = checks
        self._folder = folder
        self._mode = replace(rubric.usual_mode(), schedule=simulator)  # raftkit's own code needs no isolation
        self._limits = Limits(test_ns=rubric.limits.test_ns)  # the other limits may be meant for Go
        self._tests = own_tests(rubric)
        terms = run_conditions(self._limits, self._mode)
        own_rubric = replace(rubric, tests=tuple(self._tests))
        self._digests = with_one_version(lambda: resume_fingerprint(own_rubric, terms)).tests
        self._trials: dict[str, Trial] = {}
        with suppress(OSError, msgspec.DecodeError, UnicodeDecodeError):
            self._trials = msgspec.json.decode((folder / TRIALS_FILE).read_bytes(), type=dict[str, Trial])

    def version(self, test: GradedTest) -> str:
        """Return a digest of what a test does. Titles and comments do not change it."""
        return self._digests[key_of(test.test)]

    def results(self) -> list[tuple[GradedTest, Trial]]:
        """Return each of the teacher's own tests with its trial."""
        return [(test, self._trials.get(self._key(test), UNFINISHED)) for test in self._tests]

    def missing(self) -> list[GradedTest]:
        """Return the tests that are still to be tried."""
        return [test for test, trial in self.results() if trial.obstacle]

    def forget_missing(self) -> None:
        """Leave out the tests that have not been tried."""
        self._tests = [test for test, trial in self.results() if not trial.obstacle]

    def run(self, pool: Pool[GradingTask]) -> None:
        """Make the missing trials, and store each as it ends.

        Raises:
            OSError: They cannot be stored.
        """
        try:
            for test in self.missing():
                self._trials[self._key(test)] = self._try(test, pool)
                AtomicFile(self._folder / TRIALS_FILE).write_value(msgspec.to_builtins(self._trials))
        finally:
            remove_run_folder(self._folder / SCRATCH)

    def command(self, test: GradedTest, trial: Trial) -> str:
        """Return the command that shows a design's failure, for the current folder."""
        name = f"{relative_path(test.test.suite)}::{test.test.id}"
        is_shadowed = Path(trial.design).exists()  # the staff's own solution may be called `reference`
        design = str(impls_dir() / trial.design) if is_shadowed else trial.design
        return repeat_command([name], design, trial.seed, run_options(self._limits, self._mode))

    def _key(self, test: GradedTest) -> str:
        conditions = test.seeds, self._limits.test_ns, self._mode.schedule, self._checks, [*designs_for(test)]
        return sha256(repr((test.test.id, self.version(test), conditions)).encode()).hexdigest()

    def _try(self, test: GradedTest, pool: Pool[GradingTask]) -> Trial:
        """The result follows from the order of the designs and seeds, and not from which run has ended first."""
        tasks = list(self._tasks(test))
        ended = {(each.task.student, each.task.seed): _trial_of(each) for each in pool.outcomes(tasks)}
        trials = [ended.get((task.student, task.seed), UNFINISHED) for task in tasks]
        return max(trials, key=lambda trial: (bool(trial.design), bool(trial.obstacle)))

    def _tasks(self, test: GradedTest) -> Iterator[GradingTask]:
        for number, design in enumerate(designs_for(test)):
            spec = locate(str(impls_dir() / design), service=test.test.has_clerks).spec
            for seed in test.seeds:
                yield GradingTask(
                    student=design,
                    implementation=spec,
                    test=test.test,
                    seed=seed,
                    folder=str(self._folder / SCRATCH / str(number) / case_folder(test.test.name, seed)),
                    sources=TaskFiles((spec,), (test.test.suite,)),
                    limits=self._limits,
                    mode=self._mode,
                    is_trial=True,
                )


def _trial_of(outcome: GradingOutcome) -> Trial:
    """A run that is vacuous or not applicable is no failure: for a student, it leads to a question of its own."""
    if (result := outcome.result) is None:
        return Trial(obstacle=outcome.refused or LOST)
    is_suite_error = result.failure is not None and result.failure.kind == "SuiteError"
    if is_suite_error or (result.verdict.is_failure and not outcome.unjudged):
        return Trial(outcome.task.student, outcome.task.seed, result.reason)
    return Trial(obstacle=outcome.unjudged)
