"""Plant drawn bugs of one line in a copy of a project, one at a time, and run a command on each.

    python bench/mutations.py impls/apps/with_grpc node.py -n 30 -o /tmp/app -- raftkit test --seed 1
    python bench/mutations.py impls/go/2022 src/raft/election.go -o /tmp/go -- raftkit gotest 2A --seed 1
    python bench/mutations.py . raftkit/report/ending.py:40-90 -o /tmp/own -- python -m pytest -xq tests/report

The command runs in the copy, which comes first on PYTHONPATH. MUTATED_FILE names the changed file, so that a script
can choose the nearest tests. The command must first pass without a bug; MUTATED_FILE is then empty.

The output folder gets a row in mutations.jsonl for each bug, and its screen in NUMBER.txt. The same command continues
an interrupted run. Without a command, the draw is only listed. line_mutations.py describes the kinds of bug.

With --reports, the command is raftkit's test or gotest with a seed, and its reports are judged as planted_reports.py
describes. Only bugs that fail a test then count. Later runs can take their bugs from that folder, each with only the
test that it has failed: --again after a change to raftkit, and --pairs to add a second bug to each.

    python bench/mutations.py LAB src/raft/raft.go --reports -n 30 -o /tmp/one -- raftkit gotest --seed 1 -n 1 -x
    python bench/mutations.py LAB src/raft/raft.go --again /tmp/one -n 30 -o /tmp/new -- raftkit gotest --seed 1
    python bench/mutations.py LAB src/raft/raft.go --pairs /tmp/one -n 15 -o /tmp/two -- raftkit gotest --seed 1
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from line_mutations import GO, Mutation, find_mutations
from planted_reports import (
    Result,
    causes_text,
    find_blamed,
    find_failed_test,
    judge_cause,
    judge_screen,
    screens_text,
)

from raftkit.support.processes.group import GroupLeader, end_group, has_ended, wait_for_end

NOT_COPIED = shutil.ignore_patterns(".git", ".venv", ".raftkit", ".*_cache")
ROWS = "mutations.jsonl"
Row = dict[str, Any]
"""A mutation's fields, its ``number`` in the draw, ``cpu_seconds``, and ``exit``, which is None after a timeout.

A judged report adds the failed ``test`` and the judgement. A pair adds the number of its ``second`` bug.
"""


def draw(project: Path, places: Sequence[str], seed: int) -> list[Mutation]:
    """Return all mutations of places such as ``node.py`` or ``node.py:40-90``, in the order of a seed."""
    found = set()
    for place in places:
        lines = re.fullmatch(r"(.+):(\d+)-(\d+)", place)
        file, first, last = (lines[1], int(lines[2]), int(lines[3])) if lines else (place, 1, sys.maxsize)
        if Path(file).is_absolute() or ".." in Path(file).parts:
            raise SystemExit(f"{file}: give a path inside the project, relative to it")
        try:
            found |= {each for each in find_mutations(project, file) if first <= each.line <= last}
        except (OSError, SyntaxError, ValueError) as error:
            raise SystemExit(f"{file}: {error}") from None
    return Random(seed).sample(sorted(found), len(found))


@contextmanager
def planted(copy: Path, mutation: Mutation) -> Iterator[None]:
    """Let the copy have a bug during this block."""
    file = copy / mutation.file
    sound = file.read_bytes()
    _rewrite(file, mutation.apply(sound))
    try:
        yield
    finally:
        _rewrite(file, sound)


def _rewrite(file: Path, source: bytes) -> None:
    file.unlink()  # it may be read-only
    file.write_bytes(source)
    # Python takes a file of the same size and the same second for unchanged.
    for compiled in file.parent.glob(f"__pycache__/{file.stem}.*.pyc"):
        compiled.unlink()


def _left_out(folder: str, names: list[str]) -> set[str]:
    """A link that leads nowhere, as in raftkit's stored test data, cannot be copied."""
    return NOT_COPIED(folder, names) | {name for name in names if not Path(folder, name).exists()}


def _go_builds(file: Path) -> bool:
    command = [GO, "build", "-o", os.devnull, "."]
    return subprocess.run(command, cwd=file.parent, capture_output=True, check=False).returncode == 0


def _breaks_build(copy: Path, mutation: Mutation) -> bool:
    """Whether Go refuses the mutation. If plain Go cannot build the sound lab either, only the command can tell."""
    if not mutation.file.endswith(".go") or not _go_builds(copy / mutation.file):
        return False
    with planted(copy, mutation):
        return not _go_builds(copy / mutation.file)


@dataclass(frozen=True, slots=True)
class Experiment:
    """A copy of the project, the command to run in it, and the folder for its screens."""

    copy: Path
    command: list[str]
    out: Path
    seconds: float

    def run(self, name: str, file: str = "", arguments: Sequence[str] = ()) -> Row:
        """Run the command on the copy as it is now, and keep its screen under a name."""
        path = os.pathsep.join(filter(None, [str(self.copy), os.environ.get("PYTHONPATH")]))
        environment = os.environ | {"PYTHONPATH": path, "MUTATED_FILE": file}
        # What an earlier bug has left there may change the screen.
        shutil.rmtree(self.copy / ".raftkit", ignore_errors=True)
        with (self.out / f"{name}.txt").open("wb") as output:
            process = GroupLeader(
                [*self.command, *arguments],
                cwd=self.copy,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
            )
        try:
            wait_for_end(process.pid, self.seconds)
            is_in_time = has_ended(process.pid)
        finally:
            cpu_seconds = end_group(process)
        return {"exit": process.returncode if is_in_time else None, "cpu_seconds": round(cpu_seconds, 1)}

    def run_raftkit(self, name: str, test: str | None) -> tuple[Row, Result | None]:
        """The same for a command of raftkit, perhaps with only one test. Also return the test that has failed."""
        results = (self.out / f"{name}.json").resolve()
        results.unlink(missing_ok=True)
        ending = self.run(name, arguments=[*filter(None, [test]), "--json", str(results)])
        failed = find_failed_test(results) if ending["exit"] == 1 else None
        return ending | {"test": failed and failed["id"]}, failed


Trial = Callable[[Experiment, int, Mutation], Row | None]
"""Runs a numbered bug, and returns what its row says of that; None if the bug does not compile."""


def _try_command(experiment: Experiment, number: int, bug: Mutation) -> Row | None:
    if _breaks_build(experiment.copy, bug):
        return None
    with planted(experiment.copy, bug):
        return experiment.run(str(number), bug.file)


def _try_report(tests: dict[int, str], experiment: Experiment, number: int, bug: Mutation) -> Row:
    with planted(experiment.copy, bug):
        row, failed = experiment.run_raftkit(str(number), tests.get(number))
    screen = (experiment.out / f"{number}.txt").read_text(encoding="utf-8", errors="replace")
    return row | judge_screen(screen, bug) if failed else row


def _try_pair(
    tests: dict[int, str], others: dict[int, Mutation], experiment: Experiment, number: int, bug: Mutation
) -> Row | None:
    """Plant one of the other bugs, too. It lies in another function, so that a report can point to only one."""
    candidates = [each for each, other in others.items() if other.function != bug.function]
    if not candidates:
        return None
    second = Random(number).choice(candidates)
    with planted(experiment.copy, bug), planted(experiment.copy, others[second]):
        row, failed = experiment.run_raftkit(str(number), tests[number])
    row |= {"second": second, "cause": "neither"}
    if failed is None or (blamed := find_blamed(failed, [bug, others[second]])) is None:
        return row
    with planted(experiment.copy, others[second] if blamed is bug else bug):
        ending, still_failed = experiment.run_raftkit(f"{number}-without-blamed", tests[number])
    cause = judge_cause(failed, still_failed) if ending["exit"] in (0, 1) else "doubtful"
    return row | {"blamed": number if blamed is bug else second, "cause": cause}


def read_rows(out: Path) -> list[Row]:
    """Return the rows that an output folder has so far."""
    return (
        [json.loads(line) for line in (out / ROWS).read_text().splitlines()] if (out / ROWS).exists() else []
    )


def _rows_of_draw(out: Path, mutations: dict[int, Mutation]) -> dict[int, Row]:
    """Return a folder's rows of these mutations, by their numbers."""
    rows = {row["number"]: row for row in read_rows(out) if row["number"] in mutations}
    if any(row | asdict(mutations[number]) != row for number, row in rows.items()):
        raise SystemExit(f"{out} has the rows of another draw; choose a new folder")
    return rows


def run_each(experiment: Experiment, mutations: dict[int, Mutation], trial: Trial) -> Iterator[Row]:
    """Yield the row of each numbered mutation. Only those that the output folder lacks are run, and stored."""
    stored = _rows_of_draw(experiment.out, mutations)
    for number, mutation in mutations.items():
        if number in stored:
            yield stored[number]
        elif ending := trial(experiment, number, mutation):
            row = {"number": number, **asdict(mutation), **ending}
            with (experiment.out / ROWS).open("a") as rows:
                print(json.dumps(row), file=rows)
            yield row


def _describe(number: int, mutation: Mutation) -> str:
    new = mutation.new.strip() or "(nothing)"
    return f"{number:3}  {mutation.file}:{mutation.line}  {mutation.old.strip()}  →  {new}"


def _outcome(row: Row) -> str:
    if not row.get("test"):
        return {0: "PASSES", None: "timeout"}.get(row["exit"], f"exit {row['exit']}")
    if "cause" in row:
        return str(row["cause"])
    mark = " >" if row["is_mark_right"] else " FAR >" if row["has_mark"] else ""
    return ("shown" if row["is_shown"] else "HIDDEN") + mark


def _parse(words: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("project", type=Path, help="the folder to copy")
    parser.add_argument("places", nargs="+", help="files in it, each perhaps with lines, as in node.py:40-90")
    parser.add_argument("-n", "--count", type=int, default=20, help="how many bugs; default 20")
    parser.add_argument("--seed", type=int, default=1, help="of the draw; default 1")
    parser.add_argument(
        "--only", type=int, nargs="+", help="only the bugs with these numbers, such as the survivors"
    )
    parser.add_argument("--timeout", type=float, default=300, help="seconds for each command; default 300")
    parser.add_argument("-o", "--out", type=Path, help="the folder for rows and screens")
    judged = parser.add_mutually_exclusive_group()
    judged.add_argument(
        "--reports", action="store_true", help="judge raftkit's report on each bug that fails"
    )
    judged.add_argument("--again", type=Path, metavar="DIR", help="the same for the failing bugs in DIR")
    judged.add_argument(
        "--pairs", type=Path, metavar="DIR", help="add another bug of DIR, and judge the cause"
    )
    own = words.index("--") if "--" in words else len(words)
    options = parser.parse_args(words[:own])
    options.command, options.earlier = words[own + 1 :], options.again or options.pairs
    options.count = len(options.only) if options.only else max(0, options.count)
    if options.command and options.out is None:
        parser.error("a command needs --out")
    return options


def _choose_trial(options: argparse.Namespace, drawn: dict[int, Mutation]) -> tuple[Trial, list[int]]:
    """Return what the options ask to do with a bug, and the numbers of the bugs for which that can be done."""
    if options.earlier is None:
        return partial(_try_report, {}) if options.reports else _try_command, list(drawn)
    rows = _rows_of_draw(options.earlier, drawn)
    tests = {number: row["test"] for number, row in rows.items() if row.get("test")}
    if not tests:
        raise SystemExit(f"{options.earlier} has no bug that fails a test; fill it with --reports")
    # A bug that passes alone is a good second one: it may break a rule, and so attract the blame.
    others = {number: drawn[number] for number, row in rows.items() if number in tests or row["exit"] == 0}
    return partial(_try_pair, tests, others) if options.pairs else partial(_try_report, tests), list(tests)


def _count_rows(options: argparse.Namespace, mutations: dict[int, Mutation], trial: Trial) -> list[Row]:
    """Run and print bugs until enough of them count, and return the rows of those."""
    counted: list[Row] = []
    with TemporaryDirectory(prefix="raftkit-mutations-") as folder:
        copy = Path(folder, options.project.resolve().name)
        shutil.copytree(options.project, copy, ignore=_left_out)
        options.out.mkdir(parents=True, exist_ok=True)
        experiment = Experiment(copy, options.command, options.out, options.timeout)
        if options.earlier is None and experiment.run("sound")["exit"] != 0:
            raise SystemExit(f"the command does not pass even without a bug; see {options.out / 'sound.txt'}")
        rows = run_each(experiment, mutations, trial)
        while len(counted) < options.count and (row := next(rows, None)):
            print(f"{_outcome(row):13}{_describe(row['number'], mutations[row['number']])}", flush=True)
            if trial is _try_command or row.get("test"):
                counted.append(row)
    return counted


def main(words: list[str]) -> None:
    """Draw bugs, run the command on each, and sum up."""
    options = _parse(words)
    drawn = dict(enumerate(draw(options.project, options.places, options.seed), 1))
    trial, numbers = _choose_trial(options, drawn)
    mutations = {number: drawn[number] for number in numbers if not options.only or number in options.only}
    print(f"These places have {len(drawn)} mutations.", flush=True)
    if not options.command:
        for number in list(mutations)[: options.count]:
            print(_describe(number, mutations[number]))
        return
    rows = _count_rows(options, mutations, trial)
    if trial is _try_command:
        print(f"The command passes with {sum(row['exit'] == 0 for row in rows)} of {len(rows)} bugs.")
    else:
        print(causes_text(rows) if options.pairs else screens_text(rows))


if __name__ == "__main__":
    main(sys.argv[1:])
