"""Check that isolation does not change a run.

    make isolation SEEDS=1..200         every test of 2A-2D, with each seed, in all four ways
    python bench/isolation.py --seeds 1..20 --minutes 5 --impl my_raft.py 2C

A run with ``--isolate`` must have the same trace as one without, byte for byte. The same holds with ``--apart``.
The exit code is 1 if two traces differ.
"""

import argparse
import sys
import time
from dataclasses import replace

from raftkit.model import USUAL_MODE, Limits
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.option_values import parse_seeds
from raftkit.worlds.sandbox import isolation_here


def difference(child: RunnerClient, spec: str, test: Test, seed: int, *, apart: bool) -> str | None:
    """Run a test without and with isolation, and describe the two runs if they differ."""
    request = RunRequest(suite=test.suite, test=test.id, implementation=spec, seed=seed, limits=Limits())
    info = RunInfo(part=test.part, title=test.title, servers=test.servers)
    plain, isolated = (
        child.run(replace(request, mode=replace(USUAL_MODE, isolate=isolate, apart=apart)), info)
        for isolate in (False, True)
    )
    if (plain.verdict, plain.trace_digest) == (isolated.verdict, isolated.trace_digest):
        return None
    return (
        f"{test.id} seed {seed}{' --apart' * apart}: {plain.verdict}, and {isolated.verdict} with --isolate"
    )


def main() -> int:
    """Compare until the seeds, or the minutes, are used up."""
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("names", nargs="*", help="parts, tests or files; 2A 2B 2C 2D by default")
    parser.add_argument("--impl", default=str(suites_dir().parent / "impls/reference"))
    parser.add_argument("--seeds", type=parse_seeds, default=parse_seeds("1..5"))
    parser.add_argument("--minutes", type=float, default=float("inf"), help="end after so long")
    parser.add_argument("--together", action="store_true", help="leave --apart out")
    asked = parser.parse_args()
    print(f"isolation: {isolation_here().level}; {asked.impl}", flush=True)
    ends, child = time.monotonic() + 60 * asked.minutes, RunnerClient()
    spec, tests = child.check(asked.impl, isolate=True), find_tests(asked.names, suites_dir=suites_dir())
    runs, different = 0, []
    try:
        for seed in asked.seeds:
            for test in tests:
                if time.monotonic() > ends:
                    break
                runs += 1
                for apart in (False,) if asked.together else (False, True):
                    if line := difference(child, spec, test, seed, apart=apart):
                        different.append(line)
                        print(f"DIFFERENT  {line}", flush=True)
    finally:
        child.close()
    print(f"{runs} runs in each way, seeds from {asked.seeds[0]}; {len(different)} pairs differ")
    return 1 if different else 0


if __name__ == "__main__":
    sys.exit(main())
