"""Plant drawn bugs of one line in a copy of a project, one at a time, and run a command on each.

    python bench/mutations.py impls/apps/with_grpc node.py -n 30 -o /tmp/app -- raftkit test --seed 1
    python bench/mutations.py impls/go/2022 src/raft/election.go -o /tmp/go -- raftkit gotest 2A --seed 1
    python bench/mutations.py . raftkit/report/ending.py:40-90 -o /tmp/own -- python -m pytest -xq tests/report

The command runs in the copy, which comes first on PYTHONPATH. MUTATED_FILE names the changed file, so that a script
can choose the nearest tests. The command must first pass without a bug; MUTATED_FILE is then empty.

The output folder gets a row in mutations.jsonl for each bug, and its screen in NUMBER.txt. The same command continues
an interrupted run. Without a command, the draw is only listed. line_mutations.py describes the kinds of bug.
"""

import argparse
import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Generator, Iterator, Sequence
from contextlib import closing, contextmanager
from dataclasses import asdict
from itertools import islice
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory
from typing import Any

from line_mutations import GO, Mutation, find_mutations

from raftkit.support.processes.group import GroupLeader, end_group, has_ended, wait_for_end

NOT_COPIED = shutil.ignore_patterns(".git", ".venv", ".raftkit", ".*_cache")
ROWS = "mutations.jsonl"
Row = dict[str, Any]
"""A mutation's fields, its ``number`` in the draw, ``cpu_seconds``, and ``exit``, which is None after a timeout."""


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


def _run(command: list[str], copy: Path, file: str, screen: Path, seconds: float) -> Row:
    path = os.pathsep.join(filter(None, [str(copy), os.environ.get("PYTHONPATH")]))
    environment = os.environ | {"PYTHONPATH": path, "MUTATED_FILE": file}
    # What an earlier bug has left there may change the screen.
    shutil.rmtree(copy / ".raftkit", ignore_errors=True)
    with screen.open("wb") as output:
        process = GroupLeader(
            command, cwd=copy, env=environment, stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
    try:
        wait_for_end(process.pid, seconds)
        is_in_time = has_ended(process.pid)
    finally:
        cpu_seconds = end_group(process)
    return {"exit": process.returncode if is_in_time else None, "cpu_seconds": round(cpu_seconds, 1)}


def read_rows(out: Path) -> list[Row]:
    """Return the rows that an output folder has so far."""
    return (
        [json.loads(line) for line in (out / ROWS).read_text().splitlines()] if (out / ROWS).exists() else []
    )


def run_each(
    project: Path, mutations: dict[int, Mutation], command: list[str], out: Path, seconds: float
) -> Generator[Row, None, None]:
    """Yield the row of each numbered mutation that compiles. Only those that ``out`` lacks are run, and stored."""
    stored = {row["number"]: row for row in read_rows(out)}
    if any(
        stored[number] | asdict(mutations[number]) != stored[number] for number in stored.keys() & mutations
    ):
        raise SystemExit(f"{out} has the rows of another draw; choose a new folder")
    with TemporaryDirectory(prefix="raftkit-mutations-") as folder:
        copy = Path(folder, project.resolve().name)
        shutil.copytree(project, copy, ignore=_left_out)
        out.mkdir(parents=True, exist_ok=True)
        if _run(command, copy, "", out / "sound.txt", seconds)["exit"] != 0:
            raise SystemExit(f"the command does not pass even without a bug; see {out / 'sound.txt'}")
        for number, mutation in mutations.items():
            if number in stored:
                yield stored[number]
            elif not _breaks_build(copy, mutation):
                with planted(copy, mutation):
                    ending = _run(command, copy, mutation.file, out / f"{number}.txt", seconds)
                row = {"number": number, **asdict(mutation), **ending}
                with (out / ROWS).open("a") as rows:
                    print(json.dumps(row), file=rows)
                yield row


def _describe(number: int, mutation: Mutation) -> str:
    new = mutation.new.strip() or "(nothing)"
    return f"{number:3}  {mutation.file}:{mutation.line}  {mutation.old.strip()}  →  {new}"


def main(words: list[str]) -> None:
    """Draw, run, and count the bugs that the command has noticed."""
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
    own = words.index("--") if "--" in words else len(words)
    options, command = parser.parse_args(words[:own]), words[own + 1 :]
    if command and options.out is None:
        parser.error("a command needs --out")
    drawn = draw(options.project, options.places, options.seed)
    mutations = {
        number: each for number, each in enumerate(drawn, 1) if not options.only or number in options.only
    }
    count = len(options.only) if options.only else max(0, options.count)
    print(f"These places have {len(drawn)} mutations.", flush=True)
    if not command:
        for number in list(mutations)[:count]:
            print(_describe(number, mutations[number]))
        return
    exits = []
    with closing(run_each(options.project, mutations, command, options.out, options.timeout)) as rows:
        for row in islice(rows, count):
            exits.append(row["exit"])
            ending = {0: "PASSES", None: "timeout"}.get(row["exit"], f"exit {row['exit']}")
            print(f"{ending:8}{_describe(row['number'], mutations[row['number']])}", flush=True)
    print(f"The command passes with {exits.count(0)} of {len(exits)} bugs.")


if __name__ == "__main__":
    main(sys.argv[1:])
