"""The recorded CPU time of each file with slow tests. It limits the gate, and divides the full suite into shards.

``make durations TESTS=tests/oracles`` runs this file, which runs those slow tests and rewrites their rows.
"""

import csv
import json
import subprocess
import sys
from collections import Counter
from collections.abc import Iterable, Mapping
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[1]
TABLE = ROOT / "tests/durations.tsv"

GATE_SECONDS = 1780
"""The budget for the slow tests of ``.ci/run``. See "Keep the gate short" in README.md."""
SHARD_SECONDS = 1280
"""The budget for one shard of ``make test-all``."""
UNRECORDED_TEST_SECONDS = 5
"""What a slow test counts until its file is recorded again: more than most of them take."""
QUICK_SECONDS = 0.16
"""What the quick tests of a file count in a shard."""
LOWEST_DEPENDENCIES_SECONDS = 180
"""The first shard also runs ``.ci/lowest-dependencies``."""


class Duration(NamedTuple):
    """The slow tests of one file: how many the gate has, their CPU time, and that of the nightly ones."""

    gate_tests: int = 0
    gate_seconds: float = 0.0
    nightly_seconds: float = 0.0


def read_durations(table: Path = TABLE) -> dict[str, Duration]:
    """Return the rows by their file, such as ``tests/cli/test_start.py``."""
    with table.open(encoding="utf-8", newline="") as file:
        return {
            row["file"]: Duration(
                int(row["gate_tests"]), float(row["gate_seconds"]), float(row["nightly_seconds"])
            )
            for row in csv.DictReader(file, delimiter="\t")
        }


def write_durations(durations: Mapping[str, Duration], table: Path = TABLE) -> None:
    with table.open("w", encoding="utf-8", newline="") as file:
        writer = csv.writer(file, delimiter="\t", lineterminator="\n")
        writer.writerow(["file", *Duration._fields])
        for name, row in sorted(durations.items()):
            writer.writerow([name, row.gate_tests, f"{row.gate_seconds:.1f}", f"{row.nightly_seconds:.1f}"])


def gate_seconds(durations: Mapping[str, Duration], gate_tests: Mapping[str, int]) -> float:
    """Estimate the time of the gate's slow tests, from the number that each file has today."""
    recorded = sum(row.gate_seconds for row in durations.values())
    unrecorded_tests = 0
    for file, count in gate_tests.items():
        unrecorded_tests += max(0, count - durations.get(file, Duration()).gate_tests)
    return recorded + unrecorded_tests * UNRECORDED_TEST_SECONDS


def file_seconds(file: str, durations: Mapping[str, Duration]) -> float:
    """Estimate the time of all tests of a file."""
    row = durations.get(file, Duration())
    return QUICK_SECONDS + row.gate_seconds + row.nightly_seconds


def files_of_tests(root: Path) -> list[str]:
    """Return the Python test files of a checkout, named as in the table."""
    return [file.relative_to(root).as_posix() for file in (root / "tests").rglob("test_*.py")]


class Shard(NamedTuple):
    files: list[str]
    seconds: float


def divide(files: Iterable[str], durations: Mapping[str, Duration], count: int) -> list[Shard]:
    """Divide files into shards of about the same time. The same files always give the same shards.

    A file is never split, as pytest-split would do: its tests share fixtures, and some look at what the others have left.
    """
    shards = [Shard([], LOWEST_DEPENDENCIES_SECONDS if number == 0 else 0) for number in range(count)]
    for file in sorted(set(files), key=lambda file: (-file_seconds(file, durations), file)):
        shortest = min(range(count), key=lambda number: shards[number].seconds)
        shard = shards[shortest]
        shards[shortest] = Shard([*shard.files, file], shard.seconds + file_seconds(file, durations))
    return shards


# --- recording ---


def updated(
    durations: Mapping[str, Duration],
    paths: list[str],
    gate: Mapping[str, float],
    nightly: Mapping[str, float],
) -> dict[str, Duration]:
    """Replace the rows of all files in ``paths``. ``gate`` and ``nightly`` have the new seconds, by node id."""

    def is_measured(file: str) -> bool:
        return any(Path(file).is_relative_to(path) for path in paths)

    rows = {file: row for file, row in durations.items() if not is_measured(file)}
    gate_tests = Counter(map(_file_of, gate))
    gate_by_file, nightly_by_file = _by_file(gate), _by_file(nightly)
    for file in gate_by_file.keys() | nightly_by_file.keys():
        rows[file] = Duration(gate_tests[file], gate_by_file[file], nightly_by_file[file])
    return rows


def _file_of(node_id: str) -> str:
    return node_id.partition("::")[0]


def _by_file(seconds_by_test: Mapping[str, float]) -> Counter[str]:
    seconds_by_file = Counter[str]()
    for test, seconds in seconds_by_test.items():
        # A process that leaves our tree, as a closed browser does, takes its time out of the test that ends it.
        seconds_by_file[_file_of(test)] += max(0.0, seconds)
    return seconds_by_file


def _measure(paths: list[str], marks: str) -> dict[str, float]:
    """Run the tests with these marks, and return the CPU seconds of each."""
    with TemporaryDirectory() as folder:
        times = Path(folder, "times.json")
        options = [
            "-n",
            "3",
            "--dist",
            "loadfile",
            "--no-loadscope-reorder",
            f"--cpu-times={times}",
        ]
        done = subprocess.run(
            [sys.executable, "-m", "pytest", *options, "-m", marks, *paths], cwd=ROOT, check=False
        )
        has_no_tests = done.returncode == 5
        if done.returncode != 0 and not has_no_tests:
            sys.exit(f"{TABLE.name} is unchanged, because the tests have not passed")
        seconds_by_test: dict[str, float] = json.loads(times.read_text(encoding="utf-8"))
        return seconds_by_test


def main(arguments: list[str]) -> None:
    paths = []
    for argument in arguments or [str(ROOT / "tests")]:
        path = Path(argument).resolve()
        if not path.exists() or not path.is_relative_to(ROOT / "tests"):
            sys.exit(f"{argument} is no file or folder in tests/; a row needs all slow tests of its file")
        paths.append(path.relative_to(ROOT).as_posix())
    # Two runs, so that the gate pays for every fixture that it needs.
    gate = _measure(paths, "slow and not nightly")
    nightly = _measure(paths, "nightly")
    durations = updated(read_durations(), paths, gate, nightly)
    write_durations(durations)
    print(f"The gate's slow tests take {gate_seconds(durations, {}):.0f} s, of a budget of {GATE_SECONDS} s.")


if __name__ == "__main__":
    main(sys.argv[1:])
