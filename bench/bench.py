"""Measure raftkit on its own reference implementation, and write the table of docs/bench.md.

    make bench                          everything, one seed
    python bench/bench.py --seed 3 2C   some parts or tests

Two measurements. The first runs every test in this process, one after another, and samples
whose code is running; the second runs the command itself, start-up included, as a user does.
Machines differ and are busy: compare ratios within one table, not tables. Between tables only one figure can be
compared: how long all tests take beside a fixed piece of work. It is held against that of the page.
"""

import argparse
import gc
import os
import platform
import re
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from types import FrameType

from page import write_section

import raftkit
from raftkit.cli.doctor import python_build
from raftkit.model import Limits, Result
from raftkit.runner import RunRequest
from raftkit.runner.run_test import run_test
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.trace.line_buffer import ChildLines, share_with_parent

ROOT = Path(raftkit.__file__).parent
SAMPLE_SECONDS = 0.001
FEWEST_SAMPLES = 20
"""Below this a share would be noise, and is left out."""
SHARES = ("implementation", "kernel", "harness")


@dataclass(frozen=True, slots=True)
class Row:
    """One test's figures."""

    result: Result
    cpu_seconds: float
    events: int
    shares: Counter[str]


class Sampler:
    """Whose code runs: the implementation's, the kernel's (raftkit/simulator), or the rest of the harness.

    What a C library does (encoding, hashing, writing) counts for whoever called it.
    """

    def __init__(self, implementation: Path) -> None:
        self._implementation = str(implementation.resolve().parent)
        self.samples: Counter[str] = Counter()

    def __enter__(self) -> "Sampler":
        signal.signal(signal.SIGPROF, self._sample)
        signal.setitimer(signal.ITIMER_PROF, SAMPLE_SECONDS, SAMPLE_SECONDS)
        return self

    def __exit__(self, *_: object) -> None:
        signal.setitimer(signal.ITIMER_PROF, 0)

    def _sample(self, _: int, frame: FrameType | None) -> None:
        kernel = str(ROOT / "simulator")
        while frame is not None:
            file = frame.f_code.co_filename
            if file.startswith(self._implementation):
                self.samples["implementation"] += 1
                return
            if file.startswith(kernel):
                self.samples["kernel"] += 1
                return
            if file.startswith(str(ROOT)):
                self.samples["harness"] += 1
                return
            frame = frame.f_back


def calibration() -> float:
    """CPU seconds of a fixed piece of work, of calls and small objects like a run: the least of a few times."""

    def step(table: dict[int, tuple[int, str]], number: int) -> None:
        table[number & 1023] = (number, str(number))

    def work() -> float:
        began = time.process_time()
        table: dict[int, tuple[int, str]] = {}
        for number in range(300_000):
            step(table, number)
        return time.process_time() - began

    return min(work() for _ in range(9))


def beside_calibration(cpu_seconds: float, page: Path) -> str:
    """A sentence with that figure, which the next time reads what it was."""
    ratio = cpu_seconds / calibration()
    before = re.search(
        r"(\d+) times as long as a fixed piece of work", page.read_text() if page.exists() else ""
    )
    if before:
        print(f"beside a fixed piece of work: {ratio:.0f} times as long; the page says {before.group(1)}")
    return (
        f"All tests together take {ratio:.0f} times as long as a fixed piece of work in Python "
        "(`calibration` in `bench/bench.py`)."
    )


def measure(test: Test, implementation: Path, seed: int, folder: Path) -> Row:
    """Run one test with its trace on disk, as raftkit does."""
    trace = folder / "trace.jsonl"
    request = RunRequest(
        suite=str(suites_dir() / Path(test.suite).name),
        test=test.id,
        implementation=str(implementation),
        seed=seed,
        limits=Limits(),
        trace_file=str(trace),
    )
    gc.collect()
    gc.disable()
    sampler = Sampler(implementation)
    began = time.process_time()
    with sampler:
        result = run_test(request)
    cpu = time.process_time() - began
    gc.enable()
    with trace.open("rb") as lines:
        events = sum(1 for _ in lines)
    return Row(result, cpu, events, sampler.samples)


def tracing_costs(tests: list[Test], implementation: Path, seed: int, folder: Path) -> str:
    """Compare the CPU time of all tests with traces off, of failures only, and always: the better of two rounds.

    Off, nothing is written. Of failures only, every trace is written as the test runs and removed when it
    passes, so that a run that is killed leaves its trace. Always, it stays.
    """
    costs = {"off": [0.0, 0.0], "failures only": [0.0, 0.0], "always": [0.0, 0.0]}
    for round_ in range(2):
        for test in tests:
            for name, seconds in costs.items():
                seconds[round_] += _cpu(test, implementation, seed, folder, name)
    failures, always = (min(costs[name]) / min(costs["off"]) - 1 for name in ("failures only", "always"))
    return (
        f"Keeping the traces of all tests takes {100 * always:.0f} % more CPU time. Keeping only those of failures "
        f"takes {100 * failures:.0f} % more."
    )


def _cpu(test: Test, implementation: Path, seed: int, folder: Path, traces: str) -> float:
    trace = folder / f"{test.id}.jsonl"
    request = RunRequest(
        suite=str(suites_dir() / Path(test.suite).name),
        test=test.id,
        implementation=str(implementation),
        seed=seed,
        limits=Limits(),
        trace_file="" if traces == "off" else str(trace),
    )
    gc.collect()
    gc.disable()
    began = time.process_time()
    run_test(request)
    if traces == "failures only":
        trace.unlink()
    cpu = time.process_time() - began
    gc.enable()
    return cpu


def _line(name: str, rows: list[Row]) -> str:
    cpu = sum(row.cpu_seconds for row in rows)
    lab = sum(row.result.lab_seconds for row in rows)
    events = sum(row.events for row in rows)
    shares: Counter[str] = sum((row.shares for row in rows), Counter())
    total = shares.total()
    enough = total >= FEWEST_SAMPLES
    percents = " | ".join(f"{100 * shares[share] / total:.0f} %" if enough else "" for share in SHARES)
    return (
        f"| {name} | {lab:.1f} | {cpu:.2f} | {lab / cpu:.0f} | {events} | {events / cpu:,.0f} | {percents} |"
    )


HEADER = [
    "| part | virtual s | CPU s | virtual s/CPU s | events | events/s | implementation | kernel | harness |",
    "| --- | --: | --: | --: | --: | --: | --: | --: | --: |",
]


def end_to_end(names: list[str], implementation: Path, seed: int) -> tuple[float, float]:
    """Wall and CPU seconds of the command itself, children included."""
    options = ["--impl", str(implementation), "--seed", str(seed)]
    command = [sys.executable, str(ROOT.parent / "cli.py"), "test", *names, *options]
    before, began = os.times(), time.perf_counter()
    done = subprocess.run([*command, "--quiet"], capture_output=True, text=True, check=False)
    wall, after = time.perf_counter() - began, os.times()
    if done.returncode != 0:
        raise SystemExit(f"the measured run failed:\n{done.stdout}{done.stderr}")
    cpu = after.children_user - before.children_user + after.children_system - before.children_system
    return wall, cpu


def main() -> None:
    """Measure, print, and write the page."""
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0] if __doc__ else "")
    parser.add_argument("names", nargs="*", default=["2A", "2B", "2C", "2D"], help="parts or tests")
    parser.add_argument("--impl", type=Path, default=ROOT.parent / "impls" / "reference" / "raft.py")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--out", type=Path, default=ROOT.parent / "docs" / "bench.md")
    options = parser.parse_args()
    tests = find_tests(options.names, suites_dir=suites_dir())
    with tempfile.TemporaryDirectory() as folder, closing(ChildLines()) as buffer:
        share_with_parent(os.dup(buffer.descriptor))  # as in the processes that run tests
        rows = [measure(test, options.impl, options.seed, Path(folder)) for test in tests]
        tracing = tracing_costs(tests, options.impl, options.seed, Path(folder))
    lines = [
        f"Written by `make bench` with Python {platform.python_version()} ({python_build()}), "
        f"seed {options.seed}, {options.impl.parent.name}/{options.impl.name}, {os.cpu_count()} shared cores.",
        "`make bench` also prints these figures for each test. The last three columns show where the CPU",
        "time goes: to the code under test, to `raftkit/simulator`, or to the rest of raftkit.",
        "",
        *HEADER,
    ]
    print("\n".join([*HEADER, *(_line(row.result.id, [row]) for row in rows), ""]))
    parts = dict.fromkeys(row.result.part for row in rows)
    lines += [_line(part, [row for row in rows if row.result.part == part]) for part in parts]
    lines += [_line("all", rows), "", tracing]
    wall, cpu = end_to_end(options.names, options.impl, options.seed)
    lines.append(beside_calibration(sum(row.cpu_seconds for row in rows), options.out))
    what = "raftkit test " + " ".join(options.names)
    lines.append(
        f"`{what}` takes {wall:.1f} s of real time and {cpu:.1f} s of CPU time, including its start."
    )
    print(write_section("# How fast it is", lines, options.out))
    failed = [row.result for row in rows if row.result.verdict != "passed"]
    if failed:
        raise SystemExit(
            "not all tests passed: " + ", ".join(f"{result.id} {result.reason}" for result in failed)
        )


if __name__ == "__main__":
    main()
