"""What ``raftkit replay --when-decided`` finds for twenty failures of mutants, and what it costs.

    python bench/decided.py [JOBS [MUTANT ...]]

It takes five minutes on one core. *Cause* is the time that the failure's cause names, near the bug's own act.
*Shared* is the part of all events that only repeats the failed run: a fork of the process could save that part.
"""

import re
import sys
import tempfile
import time
from contextlib import closing
from dataclasses import replace
from pathlib import Path

from raftkit.commands.when_decided.search import Continuations, search
from raftkit.commands.when_decided.session import key_events
from raftkit.model import SECOND, USUAL_MODE, Limits, Result
from raftkit.report.failure.decided import Decided
from raftkit.runner import RunRequest
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.sessions.saved.replay import ReplayPlan
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.trace import read_trace

FAILURES = {
    "believes_a_saved_commit_index": ("TestCrashStorm", 14),
    "compares_lengths_alone": ("TestMinorityStorm", 3),
    "counts_votes_not_voters": ("TestMinorityStorm", 6),
    "does_not_save_an_installed_snapshot": ("TestOldSnapshotStorm", 5),
    "goes_back_to_what_it_had_applied": ("TestSnapshotBasic2D", 16),
    "hands_over_a_snapshot_beside_entries": ("TestSnapshotCrashStorm", 2),
    "is_free_again_without_a_quorum": ("TestSnapshotCrashStorm", 2),
    "keeps_its_matches_over_terms": ("TestMinorityStorm", 3),
    "looks_first_and_votes_later": ("TestManyElections2A", 16),
    "misses_its_wake_up": ("TestCount2B", 5),
    "obeys_old_leaders": ("TestLateRepliesStorm", 3),
    "reads_its_snapshot_when_it_sends": ("TestSnapshotCrashStorm", 7),
    "saves_in_two_steps": ("TestOldSnapshotStorm", 4),
    "takes_back_its_term": ("TestCrashStorm", 3),
    "takes_in_a_command_twice": ("TestLeaderFailure2B", 3),
    "tells_the_last_index_it_sees": ("TestConcurrentStarts2B", 5),
    "applies_twice": ("TestBasicAgree2B", 1),
    "never_compacts": ("TestSnapshotBasic2D", 1),
    "retries_at_once": ("TestUnheardFollowerChaos", 1),
    "saves_before_it_appends": ("TestCrashStorm", 2),
}
"""Sixteen that the first seed does not find, one that every seed finds, and three that have no cause line."""


def plan_of(mutant: str) -> ReplayPlan:
    """The run in which a mutant fails."""
    name, seed = FAILURES[mutant]
    (test,) = find_tests([name], suites_dir=suites_dir())
    code = str(impls_dir() / "mutants" / f"{mutant}.py")
    request = RunRequest(
        suite=test.suite, test=name, implementation=code, seed=seed, limits=Limits(), mode=USUAL_MODE
    )
    return ReplayPlan(
        kept=SavedFailure(id=name, verdict="failed", seed=seed), named=mutant, request=request, changes=[]
    )


def cause_of(result: Result) -> str:
    """The first time that the cause names."""
    explanation = result.failure and result.failure.explanation
    found = re.search(r"t=([\d.]+)s", explanation.broken_by) if explanation else None
    return found[1] if found else "-"


def measure(mutant: str, jobs: int, trace: Path) -> str:
    """A row of the table."""
    plan = plan_of(mutant)
    with closing(RunnerClient()) as child:
        result = child.run(replace(plan.request, trace_file=str(trace)), plan.about)
    events, shared, began = list(read_trace(trace)), 0, time.monotonic()
    with closing(Continuations(plan, jobs)) as continuations:

        def count_failures(line: int, numbers: range) -> int:
            nonlocal shared
            shared += line * len(numbers)
            return continuations.count_failures(line, numbers)

        before, after = search(len(events), count_failures)
    decided = Decided(before=before, after=after, events=key_events(events, before.line, after.line))
    first, last = (events[rate.line - 1].at_ns / SECOND for rate in (before, after))
    kind = "sharp" if decided.is_sharp else "always" if before.is_high else "gradual"
    return (
        f"| {mutant} | {kind} | {first:.6f}: {before} | {last:.6f}: {after} | {cause_of(result)} "
        f"| {result.lab_seconds:.6f} | {continuations.runs} | {continuations.events / len(events):.0f} "
        f"| {shared / continuations.events:.0%} | {time.monotonic() - began:.1f} |"
    )


def main() -> None:
    """Print the table."""
    jobs = int(sys.argv[1]) if sys.argv[1:] else 1
    print("| mutant | moment | before | after | cause | failure | runs | times the run | shared | real s |")
    print("| --- " * 10 + "|")
    with tempfile.TemporaryDirectory() as folder:
        for mutant in sys.argv[2:] or FAILURES:
            print(measure(mutant, jobs, Path(folder) / "trace.jsonl"), flush=True)


if __name__ == "__main__":
    main()
