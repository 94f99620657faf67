"""Compare the hunts of several raftkit commands on a folder of Go labs, at equal CPU time.

    python bench/hunts.py LABS -o RESULTS --cpu 40 --run Figure8 old=/old/bin/raftkit new=raftkit

Each folder in LABS is a lab. A file LABS/tests.txt may give labs their own tests. Each of its lines has the lab's name,
a pattern for `-run`, and for a service the folder of its package, as in `mine Snapshot.*3B src/kvraft`.

RESULTS/NAME/LAB keeps the screen, the JSON report and the run folder of a hunt. A hunt that is there is not made again,
so a NAME needs its command only once. Delete its folder to measure it anew.
"""

import argparse
import json
import math
import re
import shlex
import shutil
import statistics
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

import msgspec
from hunt_outcome import Outcome, outcome_of
from hunt_recording import Recording, record

HUNT = ("-n", "500", "--seed", "1", "-j", "1")
WARMING_CPU_SECONDS = 4
"""Builds do not count, so this is enough to reach the last of them."""
LONGEST_LINE = 200


@dataclass(frozen=True, slots=True)
class Lab:
    """A lab's folder, the pattern for its tests, and the folder below it in which the commands run."""

    folder: Path
    tests: str
    package: str = "."


class Measurement(msgspec.Struct, frozen=True):
    """What was asked of a hunt, and how it went."""

    command: list[str]
    tests: str
    cpu_limit: float
    recording: Recording


def labs_in(folder: Path, default_tests: str | None) -> list[Lab]:
    """Return the labs of a folder, each with its line of tests.txt, or else with the default."""
    listed: dict[str, Lab] = {}
    if (folder / "tests.txt").exists():
        for line in (folder / "tests.txt").read_text(encoding="utf-8").splitlines():
            words = line.split()
            if not words:
                continue
            if len(words) not in (2, 3) or not (folder / words[0]).is_dir():
                raise SystemExit(
                    f"tests.txt: expected a lab's folder, its tests and perhaps a package: {line}"
                )
            listed[words[0]] = Lab(folder / words[0], *words[1:])
    labs = []
    for path in sorted(folder.iterdir()):
        if not path.is_dir() or path.name.startswith("."):
            continue
        if path.name in listed:
            labs.append(listed[path.name])
        elif default_tests:
            labs.append(Lab(path, default_tests))
        else:
            raise SystemExit(f"{path.name} has no tests: add --run, or a line to tests.txt")
    return labs


def measure(raftkit: list[str], lab: Lab, cpu_limit: float, results: Path) -> None:
    """Warm the builds, hunt, and store all of it in ``results``. The hunt runs in a copy, because labs write files."""
    shutil.rmtree(results, ignore_errors=True)  # of a measurement that was interrupted
    shutil.copytree(lab.folder, results / "lab", ignore=shutil.ignore_patterns(".git", ".raftkit"))
    package = results / "lab" / lab.package
    journal = results / "run/journal.jsonl"
    # The first command builds the plain, tapped and instrumented programs, and the second that for crashes after saves.
    warming = {
        "gotest": ["-run", lab.tests, "--oracles", "all"],
        "test": ["TestInitialElection2A"],
    }
    for name, arguments in warming.items():
        command = [*raftkit, name, *arguments, "--seed", "1", "-j", "1"]
        record(command, package, WARMING_CPU_SECONDS, results / f"warming-{name}.txt", journal)
    outputs = ["-o", str(journal.parent), "--json", str(results / "report.json")]
    command = [*raftkit, "gotest", "-run", lab.tests, *HUNT, *outputs]
    recording = record(command, package, cpu_limit, results / "screen.txt", journal)
    measurement = Measurement(command, lab.tests, cpu_limit, recording)
    (results / "measurement.json").write_bytes(msgspec.json.encode(measurement))


def stored_measurement(results: Path) -> Measurement | None:
    """Return the measurement in a folder, if it is complete."""
    file = results / "measurement.json"
    if not file.exists():
        return None
    return msgspec.json.decode(file.read_bytes(), type=Measurement)


def stored_outcome(results: Path, recording: Recording) -> Outcome | None:
    """Return what the hunt in a folder has shown, or None if it has made no run, as after a compiler's error."""
    report = results / "report.json"
    journal = results / "run/journal.jsonl"
    if not report.exists() or not journal.exists():
        return None
    screen = (results / "screen.txt").read_bytes()
    return outcome_of(json.loads(report.read_bytes()), journal.read_bytes(), screen, recording.moments)


def lines_on_hunt(name: str, recording: Recording, outcome: Outcome) -> Iterator[str]:
    spent = f"{recording.cpu_seconds:.1f} s"
    if recording.interrupted_at is not None:
        spent += f" ({recording.cpu_seconds - recording.interrupted_at:.1f} s of them after Ctrl-C)"
    yield f"  {name}: {outcome.seeds} seeds, {outcome.runs} runs in {spent}, builds {recording.build_seconds:.1f} s"
    if outcome.first_mistake is not None:
        yield f"    first mistake: stored {_time(outcome.first_stored)}, shown {_time(outcome.first_shown)}"
    rows = {
        "failure": outcome.failures,
        "cause": outcome.causes,
        "finding": outcome.findings,
        "finding in a failed run": outcome.findings_in_failed_runs,
    }
    for label, symptoms in rows.items():
        for symptom in symptoms:
            line = f"    {label}: {symptom.count} x {symptom.kind} at {symptom.place or 'no line'}: {symptom.text}"
            # These are a lab's words, so they must not steer the terminal.
            yield "".join(letter if letter.isprintable() else "?" for letter in line[:LONGEST_LINE])


def line_of_totals(name: str, outcomes: list[Outcome]) -> str:
    """Sum up a command's hunts. A lab without a mistake counts as the slowest, so a miss never lowers the median."""
    times = [math.inf if outcome.first_mistake is None else outcome.first_mistake for outcome in outcomes]
    median_time = statistics.median(times)
    return (
        f"{name}: labs {len(outcomes)}, with a mistake {sum(map(math.isfinite, times))}, "
        f"kinds of failure {sum(len(outcome.failures) for outcome in outcomes)}, "
        f"findings {sum(len(outcome.findings) for outcome in outcomes)}, "
        f"median seeds {statistics.median(outcome.seeds for outcome in outcomes):g}, "
        f"median first mistake {_time(median_time if math.isfinite(median_time) else None)}"
    )


def _time(seconds: float | None) -> str:
    return "never" if seconds is None else f"at {seconds:.1f} s"


def hunt_once(name: str, command: list[str], lab: Lab, cpu_limit: float, results: Path) -> Outcome | None:
    """Measure a hunt unless it is stored or there is no command, and print what it has shown."""
    if command and stored_measurement(results) is None:
        measure(command, lab, cpu_limit, results)
    measurement = stored_measurement(results)
    if measurement is None:
        print(f"  {name}: not measured")
        return None
    if (measurement.tests, measurement.cpu_limit) != (lab.tests, cpu_limit):
        stored = f"{measurement.tests} for {measurement.cpu_limit:g} s"
        raise SystemExit(f"{results} has a hunt of {stored}, which is not comparable; choose another -o")
    outcome = stored_outcome(results, measurement.recording)
    if outcome is None:
        print(f"  {name}: no report; see {results / 'screen.txt'}")
        return None
    print(*lines_on_hunt(name, measurement.recording, outcome), sep="\n", flush=True)
    return outcome


def named_command(text: str) -> tuple[str, list[str]]:
    """Parse NAME or NAME=COMMAND. The program's path becomes absolute, because it will run in a lab's folder."""
    name, _, command = text.partition("=")
    if not re.fullmatch(r"\w[\w.-]*", name):
        raise argparse.ArgumentTypeError(f"{name!r} cannot name a folder; write NAME=COMMAND")
    words = shlex.split(command)
    if not words:
        return name, []
    program = shutil.which(words[0])
    if program is None:
        raise argparse.ArgumentTypeError(f"there is no program {words[0]}")
    return name, [str(Path(program).absolute()), *words[1:]]


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("labs", type=Path, metavar="LABS")
    parser.add_argument("commands", type=named_command, nargs="+", metavar="NAME[=COMMAND]")
    parser.add_argument("-o", "--output", type=Path, required=True, metavar="RESULTS")
    parser.add_argument("--cpu", type=float, default=45, metavar="SECONDS", help="for each hunt; default: 45")
    parser.add_argument("--run", metavar="REGEX", help="the tests of the labs that tests.txt does not list")
    parser.add_argument("--lab", action="append", metavar="LAB", help="take only this lab; may be repeated")
    options = parser.parse_args()

    labs = labs_in(options.labs, options.run)
    if options.lab:
        if unknown := set(options.lab) - {lab.folder.name for lab in labs}:
            parser.error(f"{options.labs} has no lab {min(unknown)}")
        labs = [lab for lab in labs if lab.folder.name in options.lab]
    commands = dict(options.commands)
    compared: list[dict[str, Outcome]] = []
    for lab in labs:
        print(f"{lab.folder.name}  {lab.tests}", flush=True)
        outcomes = {}
        for name, command in commands.items():
            results = options.output.absolute() / name / lab.folder.name
            if outcome := hunt_once(name, command, lab, options.cpu, results):
                outcomes[name] = outcome
        if len(outcomes) == len(commands):  # totals over different labs would mislead
            compared.append(outcomes)
    if compared:
        print("\nAll times are CPU times. These totals are of the labs that have a report of each command.")
        for name in commands:
            print(line_of_totals(name, [outcomes[name] for outcomes in compared]))


if __name__ == "__main__":
    main()
