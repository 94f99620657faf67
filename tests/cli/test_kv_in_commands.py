"""The commands around a failure, and gradings, on a key/value service."""

import json
import re
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.suite import load_suite
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import impls_dir, suites_dir

pytestmark = pytest.mark.slow

TEST = "TestLostRepliesStormKV"
FIRST_LINE = "NotLinearizable in the service: C"
RAFT = (impls_dir() / "reference" / "raft.py").read_text()
SERVICE = (impls_dir() / "kv" / "kv.py").read_text()
WRONG = SERVICE.replace("if not self._is_repeated(request):", "if True:")


def write(folder: Path, **files: str) -> Path:
    folder.mkdir(parents=True, exist_ok=True)
    for name, text in files.items():
        (folder / f"{name}.py").write_text(text)
    return folder


@pytest.mark.nightly
def test_a_failure_of_stress_can_be_replayed_read_and_shrunk(tmp_path: Path) -> None:
    def raftkit(*arguments: str) -> str:
        return run_raftkit(*arguments, cwd=tmp_path).stdout

    write(tmp_path, raft=RAFT, kv=WRONG)
    stress = raftkit("stress", TEST, "--seeds", "1..3", "-j", "1", "--json", "out.json")
    assert stress.startswith("raftkit: kv.py ")
    assert FIRST_LINE in stress.partition("\n1 defect")[2]
    assert '"layer": "service"' in (tmp_path / "out.json").read_text()
    assert FIRST_LINE in raftkit("runs")
    assert FIRST_LINE in raftkit("replay")
    assert "took effect more than once" in raftkit("why")
    logs = raftkit("logs", "last")
    assert " C0 → S" in logs
    assert " S3 " not in logs
    raftkit("shrink", "--for", "2s", "-j", "1", "-o", "small.yaml")
    assert "NotLinearizable, shrunk" in (tmp_path / "small.yaml").read_text()


def test_bisect_says_which_layer_was_mended(tmp_path: Path) -> None:
    write(tmp_path / "old", raft=RAFT, kv=WRONG)
    write(tmp_path / "new", raft=RAFT, kv=SERVICE)
    options = ("--seeds", "1", "-j", "1", "--json", "out.json")
    assert FIRST_LINE in run_raftkit("bisect", "old", "new", TEST, *options, cwd=tmp_path).stdout
    assert json.loads((tmp_path / "out.json").read_text())["kinds"][0]["blame"]["layer"] == "service"


def test_live_logs_call_a_clerk_by_its_name(tmp_path: Path) -> None:
    write(tmp_path, kv=SERVICE.replace("self._number += 1", "self._number += 1; print('calls')"))
    printed = run_raftkit("test", TEST, "--seed", "1", "-v", cwd=tmp_path).stdout
    assert set(re.findall(r"s  (\w+) +PRNT +calls", printed)) == {"C0", "C1", "C2"}


@pytest.mark.sandbox
def test_an_isolated_service_is_blamed_too(tmp_path: Path) -> None:
    write(tmp_path, raft=RAFT, kv=WRONG)
    assert FIRST_LINE in run_raftkit("test", TEST, "--seed", "1", "--isolate", "-j", "1", cwd=tmp_path).stdout


@pytest.mark.parametrize("words", [("chaos",), ("chaos", "kv"), ("explore",), ("explore", TEST)])
def test_commands_for_a_raft_refuse_a_service(tmp_path: Path, words: tuple[str, ...]) -> None:
    done = run_raftkit(*words, cwd=write(tmp_path, kv=SERVICE))
    assert done.returncode == Exit.USAGE
    assert f"raftkit {words[0]} tests a Raft, not a key/value service" in done.stderr


@pytest.mark.nightly
@pytest.mark.sandbox
def test_a_grading_gives_points_only_for_the_layers_that_were_handed_in(tmp_path: Path) -> None:
    students = {
        "both": {"raft": RAFT, "kv": SERVICE},
        "raft": {"raft": RAFT},
        "service": {"kv": SERVICE},
        "unloadable": {"raft": RAFT, "kv": f"{SERVICE}\n1 / 0\n"},
        "wrong": {"raft": RAFT, "kv": WRONG},
    }
    for name, files in students.items():
        write(tmp_path / "class" / name, **files)
    tests = {test.id: int(test.id == TEST) * 2 for test in load_suite(suites_dir() / "kv.yaml").tests}
    election = {"TestReElection2A": 0, "TestManyElections2A": 0}
    parts = {"2A": {"points": 1, "tests": election}, "kv": {"points": 2, "tests": tests}}
    (tmp_path / "rubric.yaml").write_text(json.dumps({"title": "Both labs", "seeds": 1, "parts": parts}))
    run_raftkit("grade", "class", "--rubric", "rubric.yaml", "--out", "out", "-j", "1", cwd=tmp_path)
    book = json.loads((tmp_path / "out" / "grades.json").read_text())
    points = {student["key"]: student["points"] for student in book["students"]}
    assert points == {"both": 3, "raft": 1, "service": 2, "unloadable": 1, "wrong": 1}
    assert FIRST_LINE in (tmp_path / "out" / "students" / "wrong" / "report.html").read_text()
    assert "has no key/value service" in (tmp_path / "out" / "students" / "raft" / "report.html").read_text()


@pytest.mark.nightly
def test_the_failure_in_the_manual_is_what_raftkit_prints(tmp_path: Path) -> None:
    page = (Path(__file__).parents[2] / "docs/reference/kv.md").read_text()
    (example,) = re.findall(r"^```\n(NotLinearizable.*?)^```", page, re.DOTALL | re.MULTILINE)
    mutant = (impls_dir() / "kv" / "mutants" / "reads_without_the_log.py").read_text()
    write(tmp_path, raft=RAFT, kv=SERVICE, mine=mutant)
    command = ("test", "TestCutOffLeaderStormKV", "--impl", "mine.py", "--seed", "1", "-j", "1")
    assert example in run_raftkit(*command, cwd=tmp_path).stdout
