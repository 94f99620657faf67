"""The checked runs that a hunt makes after a seed has passed; ``raftkit/runs/batch/plan/second_runs`` chooses them.

They are made as ``--oracles all`` or ``--oracles all --harsh`` would make them. What fails there is a finding.

With slow places, a panic or a wrong answer is a finding of its own only if no wrong step came before it. The runs
with crashes after saves take snapshots only if the course's test calls ``Snapshot``.
"""

import time
from collections.abc import Iterator
from dataclasses import replace

import msgspec

from raftkit.model import WRONG_STEP, Result
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.runner.gotest.deciding_run import GoTestRun, SeedRunner
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runs.batch.plan.second_runs import CheckPlan
from raftkit.runs.batch.record.checked_run import CheckedRun

EVENTS_AN_RPC = 4
"""It is sent, delivered, replied to and answered."""
BYTES_AN_EVENT = 1_000
"""Reading a request with a long log is the work of many events."""
RPCS_A_SECOND = 200
"""Assumed if the tester prints no numbers, as before 2018. Figure 8 on the unreliable network has about that many."""


def check_seed(runner: SeedRunner, plan: CheckPlan, passed: Result) -> Iterator[CheckedRun]:
    """Make the further runs of a seed that has passed."""
    for check in plan.checks_after(passed.seed, estimate_events(passed)):
        is_same_run = (check.seed, check.has_pauses) == (passed.seed, runner.built_for.harsh)
        if is_same_run and not runner.program.tapped:
            yield CheckedRun(has_oracles=False, rules=0, blind_spot=runner.program.why_untapped)
            continue
        mode, began = replace(runner.built_for, checks_rules=True, harsh=check.has_pauses), time.monotonic()
        with runner.starting(passed.id, check.seed) as start:
            run = runner.decide(start, mode, has_passed=True, checks_fields=check.checks_fields)
        yield msgspec.structs.replace(
            checks_of(run, runner.program),
            seed=None if check.seed == passed.seed else check.seed,
            broke=other_finding(run),
            wrong_steps=tuple(map(FailureSignature.of, run.check.wrong_steps)) if run.check else (),
            wall_seconds=round(time.monotonic() - began, 6),
        )


def kill_while_busy(runner: SeedRunner, test: str, seed: int) -> CheckedRun:
    """Make a run with pauses only around crashes. What these bring out is a panic or a hang, so it has no taps."""
    began = time.monotonic()
    with runner.starting(test, seed) as start:
        run = runner.decide(start, replace(runner.built_for, harsh=True, checks_rules=False), has_passed=True)
    return CheckedRun(
        seed=seed,
        has_pauses=True,
        has_oracles=False,
        rules=0,
        broke=other_finding(run),
        wall_seconds=round(time.monotonic() - began, 6),
    )


def checks_of(run: GoTestRun, program: GoTestProgram) -> CheckedRun:
    """Return how much of a run was checked, without what was found."""
    check = run.check
    return CheckedRun(
        has_pauses=run.has_pauses,
        has_oracles=bool(program.tapped),
        rules=check.rules if check else 0,
        has_messages=bool(check and check.has_messages),
        blind_spot=check.blind_spot if check else program.why_untapped,
    )


def other_finding(run: GoTestRun) -> FailureSignature | None:
    """Return what a checked run has shown beside its wrong steps.

    After a wrong step, a complaint or a panic is most likely its harm: a follower has deleted an entry, and then
    rightly refuses the next ones. An oracle's objection stays, and joins the step's finding if it has the same line.
    """
    if run.ending is None or run.failure is None or run.failure.kind == WRONG_STEP:
        return None
    is_of_oracle = run.failure.any_evidence.rule_broken_ns is not None
    may_be_harm = run.check and run.check.wrong_steps and not is_of_oracle
    return None if may_be_harm else run.ending.signature(run.ended.lab_ns)


def estimate_events(result: Result) -> int:
    """A plain run has no trace, so this goes by the numbers that the tester has printed."""
    rpcs = result.rpcs or round(RPCS_A_SECOND * result.lab_seconds)
    return EVENTS_AN_RPC * rpcs + result.bytes // BYTES_AN_EVENT
