"""Measure whole raftkit commands, as users run them, and write the tables of docs/bench.md and the README's times.

    make bench                       all tables
    python bench/bench.py go growth  some of them

The page describes the method and the machine. If you measure on another machine, change that description.
"""

import argparse
import csv
import itertools
import json
import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import uuid
from collections.abc import Callable, Iterator
from pathlib import Path

from cost import Cost, cost_of, cpu_seconds_so_far, seconds_until

ROOT = Path(__file__).resolve().parents[1]
RAFTKIT = (sys.executable, "-m", "raftkit")
REFERENCE, ORDINARY, GO = "impls/reference/raft.py", "bench/ordinary_raft.py", "impls/go/2022"
ONE_TEST, LAB = "test TestBasicAgree2B", "test 2A 2B 2C 2D"
MUTANTS = ("votes_twice", "truncates_always", "does_not_save_its_vote")
"""One bug each of elections, of replication and of saving."""
ROUNDS = 3
"""How often a short command runs. The table has the median."""
CLASS_SIZE, CLASS_SEEDS, CLASS_CORES = 200, 5, 2
GROWING_SUITE = """
part: growth
tests:
  TestGrowth:
    servers: {servers}
    steps:
      - repeat: {entries}
        steps:
          - agree: {{command: random, servers: all, retry: true}}
      - sleep: {seconds}s
"""
Table = Iterator[list[str]]
"""The header, and then the rows."""


class Lab:
    """A user's folder with a copy of a Raft."""

    def __init__(self, scratch: Path, raft: str) -> None:
        self.root = Path(tempfile.mkdtemp(dir=scratch))
        self.folder = self.root / "class" / "student"
        if raft == GO:
            shutil.copytree(ROOT / raft, self.folder)
            self.source = self.folder / "src/raft/raft.go"
        else:
            self.folder.mkdir(parents=True)
            self.source = shutil.copyfile(ROOT / raft, self.folder / "raft.py")

    def edit(self) -> None:
        """Save a version of the code that no cache has seen."""
        keyword = "var " if self.source.suffix == ".go" else ""
        with self.source.open("a") as file:
            file.write(f"\n{keyword}edit{uuid.uuid4().hex} = 1\n")

    def run(self, command: str) -> Cost:
        """Run a raftkit command, which must succeed."""
        return cost_of([*RAFTKIT, *command.split()], self.folder)

    def after_edit(self, command: str) -> float:
        """Measure a short command, each time after an edit."""
        seconds = []
        for _ in range(ROUNDS):
            self.edit()
            seconds.append(self.run(f"{command} --seed 1").cpu_seconds)
        return statistics.median(seconds)

    def after_save(self, command: str) -> float:
        """Measure what a running ``--watch`` spends on one save."""
        words = [*RAFTKIT, *command.split(), "--seed", "1", "--watch"]
        totals = []
        with subprocess.Popen(words, cwd=self.folder, stdout=subprocess.PIPE, text=True) as process:
            assert process.stdout is not None
            has_passed = False
            for line in process.stdout:
                has_passed |= line.startswith("PASS")
                if line.startswith("watching:"):
                    totals.append(cpu_seconds_so_far())
                    if len(totals) > ROUNDS or not has_passed:
                        break
                    has_passed = False
                    self.edit()
            process.send_signal(signal.SIGINT)
            process.communicate()
        if len(totals) <= ROUNDS or not has_passed:
            raise SystemExit(f"raftkit {command} --watch did not pass")
        return statistics.median(after - before for before, after in itertools.pairwise(totals))

    def test_row(self, command: str) -> list[str]:
        """Measure a long command once, after an edit."""
        self.edit()
        cost = self.run(f"{command} --seed 1 --json {self.root / 'report.json'}")
        report = json.loads((self.root / "report.json").read_text())
        return [str(len(report["tests"])), f"{report['lab_seconds']:.0f}", f"{cost.cpu_seconds:.1f}"]

    def grade(self, parts: str, options: str = "") -> Cost:
        """Grade the Raft and the submissions beside it, with one seed. Each must get 100 points."""
        out = self.root / f"grades-{uuid.uuid4().hex}"
        (self.root / "rubric.yaml").write_text(f"title: Lab 2\nseeds: 1\nparts: {{{parts}}}\n")
        words = f"grade class --rubric rubric.yaml -o {out.name} {options}".split()
        cost = cost_of([*RAFTKIT, *words], self.root)
        points = [row["points"] for row in csv.DictReader((out / "grades.csv").read_text().splitlines())]
        if set(points) != {"100"}:
            raise SystemExit(f"the submissions got {points} points instead of 100")
        return cost


def warm_lab(scratch: Path, raft: str) -> Lab:
    """Make a lab, and fill the caches that a user fills once: Python's bytecode and Go's library."""
    lab = Lab(scratch, raft)
    lab.run(f"{ONE_TEST} --seed 1")
    return lab


def short_runs(scratch: Path) -> Table:
    labs = [warm_lab(scratch, raft) for raft in (REFERENCE, ORDINARY, GO)]
    yield ["CPU s after an edit", "reference", "ordinary Python", "ordinary Go"]
    for command in (ONE_TEST, "test 2A"):
        yield [f"`raftkit {command}`", *(f"{lab.after_edit(command):.2f}" for lab in labs)]
    yield [
        f"a save during `raftkit {ONE_TEST} --watch`",
        *(f"{lab.after_save(ONE_TEST):.2f}" for lab in labs),
    ]


def python_labs(scratch: Path) -> Table:
    yield ["command", "tests", "virtual s", "CPU s"]
    for name, raft in (("reference", REFERENCE), ("ordinary", ORDINARY)):
        lab = warm_lab(scratch, raft)
        for command in (LAB, "test"):
            yield [f"`raftkit {command}`, {name}", *lab.test_row(command)]


def go_labs(scratch: Path) -> Table:
    lab = warm_lab(scratch, GO)
    lab.run("gotest TestBasicAgree2B --seed 1")
    yield ["command", "tests", "virtual s", "CPU s"]
    for command in (LAB, "test", "gotest 2A 2B 2C 2D"):
        yield [f"`raftkit {command}`", *lab.test_row(command)]


def red_runs(scratch: Path) -> Table:
    folder = warm_lab(scratch, REFERENCE).folder
    yield ["wrong Raft", "real s to the first failure", "CPU s"]
    for mutant in MUTANTS:
        command = [*RAFTKIT, *LAB.split(), "--seed", "1", "--impl", f"{ROOT}/impls/mutants/{mutant}.py"]
        first = statistics.median(seconds_until("FAILED", command, folder) for _ in range(ROUNDS))
        yield [f"`{mutant}`", f"{first:.1f}", f"{cost_of(command, folder, exit_code=1).cpu_seconds:.1f}"]


def options(scratch: Path) -> Table:
    lab = warm_lab(scratch, ORDINARY)
    yield ["option", "CPU s", "ratio"]
    plain = lab.run("test 2B 2D --seed 1").cpu_seconds
    yield ["none", f"{plain:.1f}", "1.0"]
    for option in ("--preempt", "--race", "--apart", "--isolate", "--isolate --apart"):
        seconds = lab.run(f"test 2B 2D --seed 1 {option}").cpu_seconds
        yield [f"`{option}`", f"{seconds:.1f}", f"{seconds / plain:.1f}"]


def grading(scratch: Path, parts: str = "2A: 20, 2B: 30, 2C: 30, 2D: 20") -> Table:
    python, go = warm_lab(scratch, ORDINARY), Lab(scratch, GO)
    shutil.copyfile(ROOT / REFERENCE, python.folder.with_name("other.py"))
    go.grade("TestBasicAgree2B: 100")  # isolated builds have their own copy of Go's library
    go.edit()
    yield ["graded", "CPU s for each submission", "hours for a class (extrapolated)"]
    for name, seconds in (
        ("two Python submissions", python.grade(parts).cpu_seconds / 2),
        ("the same with `--audit 10%`", python.grade(parts, "--audit 10%").cpu_seconds / 2),
        ("the ordinary Go lab", go.grade(parts).cpu_seconds),
    ):
        yield [name, f"{seconds:.0f}", f"{seconds * CLASS_SIZE * CLASS_SEEDS / CLASS_CORES / 3600:.1f}"]


def growth(scratch: Path) -> Table:
    lab = warm_lab(scratch, REFERENCE)

    def stress(seeds: int) -> Cost:
        return lab.run(f"stress TestReElection2A --seeds 1..{seeds}")

    def test(servers: int = 3, entries: int = 1, seconds: int = 1) -> Cost:
        suite = GROWING_SUITE.format(servers=servers, entries=entries, seconds=seconds)
        (lab.folder / "growth.yaml").write_text(suite)
        return lab.run("test growth.yaml --seed 1 --test-limit 10000s --total-limit 10000s")

    yield ["size", "CPU s", "ratio", "MB"]
    for name, small, large in (
        ("30 → 300 seeds of `raftkit stress TestReElection2A`", stress(30), stress(300)),
        ("5 → 50 followers", test(6, 100, 20), test(51, 100, 20)),
        ("3 → 30 virtual minutes", test(seconds=180), test(seconds=1_800)),
        ("500 → 5,000 entries", test(entries=500), test(entries=5_000)),
    ):
        yield [
            name,
            f"{small.cpu_seconds:.1f} → {large.cpu_seconds:.1f}",
            f"{large.cpu_seconds / small.cpu_seconds:.1f}",
            f"{small.memory_bytes / 1e6:.0f} → {large.memory_bytes / 1e6:.0f}",
        ]


TABLES: dict[str, tuple[str, Callable[[Path], Table]]] = {
    "short": ("Short runs", short_runs),
    "python": ("Python labs", python_labs),
    "go": ("Go labs", go_labs),
    "red": ("Runs that fail", red_runs),
    "options": ("Options", options),
    "grading": ("Grading", grading),
    "growth": ("Growth", growth),
}
"""By name: the heading of a table's section on the page, and what measures the table."""
README_FIGURES = {
    "python-labs": rf"^\| `raftkit {LAB}`, ordinary \|.* ([\d.]+) \|$",
    "go-labs": rf"^\| `raftkit {LAB}` \|.* ([\d.]+) \|$",
    "grading": r"^\| two Python submissions \| (\d+) \|",
}
"""By the section that the README links to: the figure on the page."""


def with_table(page: str, heading: str, rows: list[list[str]]) -> str:
    """Replace the first table of a section. The text around it stays."""
    header, *body = rows
    rule = ["---", *["--:"] * (len(header) - 1)]
    table = "".join(f"| {' | '.join(cells)} |\n" for cells in (header, rule, *body))
    found = re.search(rf"^## {heading}\n(?:(?![|#]).*\n)*((?:\|.*\n)+)", page, re.MULTILINE)
    if found is None:
        raise SystemExit(f"the page has no table under the heading {heading}")
    return page[: found.start(1)] + table + page[found.end(1) :]


def with_figures(readme: str, page: str) -> str:
    """Copy figures from the page into the README's links to it."""
    for section, pattern in README_FIGURES.items():
        link = re.search(rf"\[[a-z ]*([\d.]+) [^]]*\]\(docs/bench.md#{section}\)", readme)
        figure = re.search(pattern, page, re.MULTILINE)
        if link is None or figure is None:
            raise SystemExit(f"the README or the page has no figure for the section {section}")
        readme = readme[: link.start(1)] + figure[1] + readme[link.end(1) :]
    return readme


def main() -> None:
    """Measure the tables, print their rows, and write them into the page and the README."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("tables", nargs="*", help=f"{', '.join(TABLES)}; default: all")
    names = parser.parse_args().tables or list(TABLES)
    if unknown := [name for name in names if name not in TABLES]:
        parser.error(f"no such table: {', '.join(unknown)}")
    os.environ.pop("PYTHONDONTWRITEBYTECODE", None)  # otherwise each start compiles raftkit
    # A shell's background job ignores SIGINT, and so would the --watch that SIGINT must end.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    page, readme = ROOT / "docs/bench.md", ROOT / "README.md"
    for heading, measure in (TABLES[name] for name in names):
        rows = []
        with tempfile.TemporaryDirectory() as scratch:
            for row in measure(Path(scratch)):
                print(" | ".join(row), flush=True)
                rows.append(row)
        page.write_text(with_table(page.read_text(), heading, rows))
        readme.write_text(with_figures(readme.read_text(), page.read_text()))


if __name__ == "__main__":
    main()
