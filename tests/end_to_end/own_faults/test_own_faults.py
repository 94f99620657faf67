"""raftkit gets the treatment that it gives a Raft: one fault at each stage of a command, drawn by a seed.

A run without a fault shows the truth, and the points that the command passes. Then the command runs once for each
kind of point. Whatever strikes there, its result is the true one or an honest "no verdict", and a resume reaches the
true one. ``OWN_FAULTS_SEED=7 pytest tests/end_to_end/own_faults -rP`` draws other faults, and lists them.
"""

import json
import os
import shutil
from collections import Counter
from contextlib import suppress
from dataclasses import dataclass
from itertools import cycle
from pathlib import Path
from random import Random

import psutil
import pytest
from faulty_command import AFTER_VERDICT
from raftkit_command import run_raftkit
from waiting import wait_for

from raftkit.errors import ContractError
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir
from raftkit.worlds.go import find_toolchain

pytestmark = [pytest.mark.slow, pytest.mark.same_path]

SEED = os.environ.get("OWN_FAULTS_SEED", "1")
LAUNCHER = Path(__file__).with_name("faulty_command.py")
FAULTS = ("SIGINT", "SIGTERM", "killed child", "failing write", "full disk")
PASSES, FAILS = "TestBasicAgree2B", "TestRejoin2B"
"""The second test fails on the failing lab, which keeps an entry that conflicts with the leader's."""
RUBRIC = f"""title: Lab
tests_from: handout
seeds: 1
students_see: all
parts: {{{PASSES}: 50, {FAILS}: 50}}
"""
JSON = "-j 1 --json report.json"
COMMANDS = {
    "test": f"test {PASSES} {FAILS} --impl raft.py --seed 1 {JSON}",
    "stress": f"stress {PASSES} {FAILS} --impl raft.py --seeds 1 --for 1h -o out {JSON}",
    "gotest": f"gotest {PASSES} {FAILS} --impl class/lab --seed 1 -n 1 --for 1h -o out {JSON}",
    "grade": "grade class --rubric rubric.yaml -o out -j 1 --trust-go",
}


@dataclass(frozen=True)
class Ending:
    """``verdicts`` has those of the tests that the command's report calls passed or failed."""

    code: int
    verdicts: dict[str, bool]
    points: list[str]
    has_struck: bool
    output: str


def make_labs(folder, *, is_correct):
    python = (impls_dir() / "reference/raft.py").read_text()
    shutil.copytree(impls_dir() / "go/2022", folder / "handout")
    go = shutil.copytree(impls_dir() / "go/2022", folder / "class/lab") / "src/raft/replication.go"
    if not is_correct:
        go.write_text(replaced(go.read_text(), "rf.log.term(index) == entry.Term {", "entry.Term > 0 {"))
        python = replaced(python, " or self.log.term_at(index) != entry.term:", ":")
    (folder / "raft.py").write_text(python)
    (folder / "rubric.yaml").write_text(RUBRIC)


def need_go():
    try:
        find_toolchain()
    except ContractError:
        pytest.skip("no Go toolchain here")


def replaced(text, old, new):
    assert text.count(old) == 1
    return text.replace(old, new)


def run(folder, arguments, fault="", point="", nth=0):
    shutil.rmtree(notes := folder / "notes", ignore_errors=True)
    notes.mkdir()
    (notes / "points").touch()
    (folder / "report.json").unlink(missing_ok=True)

    def kill_when_due(pid):
        if fault == "killed child":
            wait_for(lambda: not psutil.pid_exists(pid) or ((notes / "struck").exists() and kill_child(pid)))

    words = [*arguments.split(), notes, fault, point, str(nth)]
    done = run_raftkit(*words, cwd=folder, meanwhile=kill_when_due, launcher=LAUNCHER)
    points = (notes / "points").read_text().splitlines()
    verdicts = read_verdicts(folder, arguments.split()[0])
    return Ending(done.returncode, verdicts, points, (notes / "struck").exists(), done.stdout + done.stderr)


def kill_child(pid):
    """Kill the newest process below a command, as the kernel does when memory runs out; say whether there was one."""
    with suppress(psutil.Error):
        children = psutil.Process(pid).children(recursive=True)
        working = [
            child for child in children if child.name() not in ("sh", "rm") and child.status() != "zombie"
        ]
        if working:
            max(working, key=lambda child: (child.create_time(), child.pid)).kill()
            return True
    return False


def read_verdicts(folder, command):
    try:
        report = json.loads(
            (folder / ("out/grades.json" if command == "grade" else "report.json")).read_text()
        )
    except FileNotFoundError:
        return {}
    if command == "grade":
        tests = report["students"][0]["tests"]
        return {test["name"]: test["points"] > 0 for test in tests if test["points"] is not None}
    if command == "stress":
        return {
            test["test"]: not test["failed"] for test in report["tests"] if test["passed"] or test["failed"]
        }
    return {test["id"]: test["verdict"] == "passed" for test in report["tests"] if test["verdict"] != "error"}


def resumed(folder, command):
    """Continue a command. One that has not come to store anything begins again, as its user would."""
    if not (folder / "out/journal.jsonl").exists():
        shutil.rmtree(folder / "out", ignore_errors=True)
        return run(folder, COMMANDS[command])
    if command == "grade":
        return run(folder, f"{COMMANDS[command]} --resume")
    return run(folder, f"{command} --resume out {JSON}")


def objections(ended, truth, fault, point):
    """Yield what is wrong with how a command has ended."""
    if "Traceback" in ended.output or "raftkit itself has failed" in ended.output:
        yield "it blames raftkit"
    if ended.verdicts.items() - truth.verdicts.items():
        yield f"it has a wrong verdict: {ended.verdicts}"
    says_no_verdict = ended.code in (Exit.INTERRUPTED, Exit.FAULT)
    if not (ended.code == truth.code or says_no_verdict):
        yield f"its exit code is {ended.code}"
    has_no_report = fault == "full disk" or (fault, point) == ("failing write", "write report.json")
    ends_as_usual = ended.code == truth.code
    if ends_as_usual and ended.verdicts != truth.verdicts and not has_no_report:
        yield f"it ends as usual, but its report has only {ended.verdicts}"
    # The failing test is the last one, so work on its failure begins only when all verdicts are known.
    if point in AFTER_VERDICT and fault != "full disk" and ended.verdicts != truth.verdicts:
        yield f"it has lost a verdict: {ended.verdicts}"
    if point in ("run again", "draw") and fault != "full disk" and ended.code != truth.code:
        yield f"work after the verdicts has changed the exit code to {ended.code}"


@pytest.mark.parametrize(
    ("command", "is_correct"),
    [
        *(pytest.param(command, False, id=f"{command}-failing") for command in COMMANDS),
        *(pytest.param(command, True, id=f"{command}-correct") for command in ("test", "gotest")),
    ],
)
@pytest.mark.sweep(by=["is_correct"])
@pytest.mark.sandbox
def test_no_fault_gives_a_wrong_result(command, is_correct, tmp_path):
    """The failing lab also passes a test, so the correct one adds only the exit code of a pass.

    ``stress`` ends by the same code as ``gotest``, and the exit code of ``grade`` does not depend on the lab.
    """
    if command in ("gotest", "grade"):
        need_go()
    make_labs(tmp_path, is_correct=is_correct)
    truth = run(tmp_path, COMMANDS[command])
    assert truth.verdicts == {PASSES: True, FAILS: is_correct}, truth.output
    assert truth.code == (Exit.PASSED if is_correct or command == "grade" else Exit.FAILED), truth.output
    assert is_correct or "run again" in truth.points

    random = Random(f"{SEED}/{command}/{is_correct}")
    faults = [*FAULTS, *(["end of --for"] if "--for" in COMMANDS[command] else [])]
    random.shuffle(faults)
    counts, wrong = Counter(truth.points), []
    for point, fault in zip(sorted(counts), cycle(faults)):
        nth = random.randint(1, counts[point])
        shutil.rmtree(tmp_path / "out", ignore_errors=True)
        ended = run(tmp_path, COMMANDS[command], fault, point, nth)
        found = list(objections(ended, truth, fault, point))
        if command != "test" and (ended.code, ended.verdicts) != (truth.code, truth.verdicts):
            again = resumed(tmp_path, command)
            if (again.code, again.verdicts) != (truth.code, truth.verdicts):
                found.append(f"a resume ends with {again.code} and {again.verdicts}:\n{again.output[-800:]}")
        case = f"{fault} at '{point}' ({nth} of {counts[point]})"
        print(
            case, "gives", ended.code if ended.has_struck else "no fault: this run has not come to that point"
        )
        wrong += [f"{case}: {'; '.join(found)}\n{ended.output[-1200:]}"] if found else []
    assert not wrong, "\n\n".join(wrong)


def test_a_failure_stays_if_the_time_ends_while_a_long_test_is_explained(tmp_path):
    """The second run of a short test is over before anything can cancel it."""
    need_go()
    make_labs(tmp_path, is_correct=False)
    command = COMMANDS["gotest"].replace(FAILS, "TestFigure8Unreliable2C")
    ended = run(tmp_path, command, "end of --for", "run again", 1)
    assert ended.has_struck
    assert (ended.code, ended.verdicts) == (Exit.FAILED, {PASSES: True, "TestFigure8Unreliable2C": False})
