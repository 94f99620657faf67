"""Does an event cost more in a larger run? Writes the table "Growth" of docs/bench.md.

python bench/growth.py
"""

import argparse
import statistics
import tempfile
from contextlib import closing
from pathlib import Path
from typing import NamedTuple

from page import write_section

from raftkit.model import SECOND, USUAL_MODE, Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient

ROOT = Path(__file__).parents[1]
SUITE = """
part: growth
tests:
  TestGrowth:
    servers: {servers}
    steps:
      - agree: {{command: random, servers: all, retry: true}}
      - repeat: {entries}
        steps:
          - agree: {{command: random, servers: all, retry: true}}
      - sleep: {seconds}s
"""


class Size(NamedTuple):
    """A run: commands one after another, and then only heartbeats."""

    servers: int = 3
    entries: int = 1
    seconds: int = 1


PAIRS = {
    "3 to 51 servers": (Size(3, 100, 20), Size(51, 100, 20)),
    "1 to 100 virtual minutes": (Size(seconds=60), Size(seconds=6_000)),
    "250 to 10,000 entries": (Size(entries=250), Size(entries=10_000)),
}


def run(child: RunnerClient, size: Size) -> Result:
    """Run the reference, with its trace on disk."""
    with tempfile.TemporaryDirectory() as folder:
        suite = Path(folder, "growth.yaml")
        suite.write_text(SUITE.format(**size._asdict()))
        request = RunRequest(
            suite=str(suite),
            test="TestGrowth",
            implementation=str(ROOT / "impls/reference"),
            seed=1,
            limits=Limits(test_ns=10_000 * SECOND, cpu_seconds=600),
            trace_file=f"{folder}/trace.jsonl",
            mode=USUAL_MODE,
        )
        result = child.run(request, RunInfo(part="growth", title="", servers=size.servers))
    if result.verdict is not Verdict.PASSED:
        raise SystemExit(f"{size}: {result.reason}")
    return result


def row(child: RunnerClient, name: str, rounds: int) -> str:
    """Measure both sizes in turns."""
    runs = []
    for _ in range(rounds):
        run(child, Size())  # a large run may have ended the child, and the first run of a new one costs more
        runs.append([run(child, size) for size in PAIRS[name]])
    cells = []
    for unit in ("rpcs", "events"):
        small, large = (
            statistics.median(1e6 * result.cpu_seconds / getattr(result, unit) for result in results)
            for results in zip(*runs, strict=True)
        )
        cells.append(f"{small:.0f} to {large:.0f} ({large / small:.2f})")
    return f"| {name} | {' | '.join(cells)} |"


def main() -> None:
    """Measure, print, and write the page."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--out", type=Path, default=ROOT / "docs/bench.md")
    options = parser.parse_args()
    with closing(RunnerClient()) as child:
        rows = [row(child, name, options.rounds) for name in PAIRS]
    lines = [
        "`python bench/growth.py` writes this table. It shows the CPU time of runs with the reference Raft.",
        f"Each number is the median of {options.rounds} rounds.",
        "",
        "| a run grows from | µs for each RPC (ratio) | µs for each event (ratio) |",
        "| --- | --: | --: |",
    ]
    print(write_section("## Growth", [*lines, *rows], options.out))


if __name__ == "__main__":
    main()
