"""The checked runs that a hunt makes after a seed has passed; ``raftkit/runs/batch/second_runs`` chooses them.

They are made as ``--oracles all`` or ``--oracles all --harsh`` would make them. What fails there is a finding.
"""

import time
from collections.abc import Iterator
from dataclasses import replace

from raftkit.commands.gotest.deciding_run import SeedRunner
from raftkit.model import WRONG_STEP, Result
from raftkit.runs.batch.checked_run import CheckedRun
from raftkit.runs.batch.failure_signature import FailureSignature
from raftkit.runs.batch.second_runs import CheckPlan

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
            continue
        mode, began = replace(runner.built_for, checks_rules=True, harsh=check.has_pauses), time.monotonic()
        with runner.starting(passed.id, check.seed) as start:
            run = runner.decide(start, mode, has_passed=True, checks_fields=check.checks_fields)
        has_other_failure = run.failure is not None and run.failure.kind != WRONG_STEP
        yield CheckedRun(
            seed=None if check.seed == passed.seed else check.seed,
            has_pauses=check.has_pauses,
            has_oracles=bool(runner.program.tapped),
            broke=run.ending.signature(run.ended.lab_ns) if run.ending and has_other_failure else None,
            wrong_steps=tuple(map(FailureSignature.of, run.check.wrong_steps)) if run.check else (),
            blind_spot=run.check.blind_spot if run.check else "",
            wall_seconds=round(time.monotonic() - began, 6),
        )


def estimate_events(result: Result) -> int:
    """A plain run has no trace, so this goes by the numbers that the tester has printed."""
    rpcs = result.rpcs or round(RPCS_A_SECOND * result.lab_seconds)
    return EVENTS_AN_RPC * rpcs + result.bytes // BYTES_AN_EVENT
