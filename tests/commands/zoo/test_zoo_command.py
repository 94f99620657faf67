"""``raftkit zoo`` as its users meet it: what it says and writes, how it goes on, and its exit codes."""

import json
import shutil
import signal
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest
from waiting import wait_for

from raftkit.cli.commands import run
from raftkit.commands.zoo.columns import COLUMNS, Column
from raftkit.model import RunMode
from raftkit.support.paths import impls_dir

RECORD = Path(".raftkit/zoo/zoo.jsonl")
HEAD = '"""Nothing, really.\n\nWritten by me.\n"""\n# breaks: liveness | Raft §5.2\n'
SOUND = "from reference import Raft as Reference\n\n\nclass Raft(Reference):\n    pass\n"


@pytest.fixture(autouse=True)
def two_small_columns(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """In an empty folder, with columns of one test."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("raftkit.commands.zoo.columns.USUAL", ("lab", "oracles"))
    for name, test in (("lab", "TestInitialElection2A"), ("oracles", "TestBasicAgree2B")):
        monkeypatch.setitem(COLUMNS, name, Column(name=name, title=test, suites=(test,), mode=RunMode()))


def zoo(header: str = "", text: str = SOUND) -> Path:
    """A folder with a mutant of our own, which is none."""
    folder = Path("mine")
    folder.mkdir(exist_ok=True)
    shutil.copyfile(impls_dir() / "reference" / "raft.py", folder / "reference.py")
    (folder / "it.py").write_text(HEAD + header + text)
    return folder


def lines_of(record: Path) -> list[str]:
    """A line a run."""
    return [line for line in record.read_text().split("\n") if line]


@pytest.mark.slow
def test_it_says_who_is_caught_by_what_and_who_is_not(capsys: pytest.CaptureFixture[str]) -> None:
    """By columns; the same for programs, and as a page."""
    options = ["-n", "2", "-j", "1", "--json", "zoo.json", "--out", "zoo.md"]
    for name in ("applies_twice", "never_elects"):
        text = (impls_dir() / "mutants" / f"{name}.py").read_text()
        (zoo() / f"{name}.py").write_text(text.replace("# caught: ", "# it was caught: "))
    assert run(["zoo", "applies_twice", "never_elects", "--mutants", "mine", *options]) == 0
    told = capsys.readouterr().out
    assert (
        "lab finds 1 of 2 bugs\noracles finds 2 of 2 bugs, including 1 that no earlier column finds: applies_twice"
        in told
    )
    assert "bugs not found: none" in told
    written = json.loads(Path("zoo.json").read_text())
    assert written["is_complete"]
    assert [row["cells"]["lab"].get("kind") for row in written["mutants"]] == [None, "NoLeader"]
    assert "1 seed: TestInitialElection2A, NoLeader" in Path("zoo.md").read_text()


@pytest.mark.slow
def test_a_header_that_is_not_kept_ends_it_with_1(capsys: pytest.CaptureFixture[str]) -> None:
    """And says where; a header that expects nothing is content."""
    options = ["--mutants", "mine", "--columns", "lab", "-n", "1", "it"]
    zoo("# caught: lab 1 TestInitialElection2A\n")
    assert run(["zoo", *options]) == 1
    assert "it.py: expected `lab 1 TestInitialElection2A`, found: - (1)" in capsys.readouterr().out
    zoo("# caught: lab -\n")
    assert run(["zoo", *options]) == 0


@pytest.mark.slow
def test_what_was_found_is_written_into_the_files() -> None:
    """Only of the columns that were asked for; a hunt for it again finds the same."""
    broken = SOUND.replace("pass", "def _run_ticker(self) -> None: ...")
    file = zoo(text=broken) / "it.py"
    assert run(["zoo", "--mutants", "mine", "--columns", "lab", "-n", "1", "--headers", "it"]) == 0
    assert "# caught: lab 1 TestInitialElection2A\n" in file.read_text()
    assert run(["zoo", "--mutants", "mine", "-n", "1", "--headers", "it"]) == 0
    assert "# caught: lab 1 TestInitialElection2A | oracles 1 TestBasicAgree2B\n" in file.read_text()


@pytest.mark.slow
def test_who_cannot_be_imported_is_not_caught(capsys: pytest.CaptureFixture[str]) -> None:
    """What broke is the import: no test has noticed anything, and no header says so."""
    folder = zoo()
    (folder / "reference.py").unlink()
    before = (folder / "it.py").read_text()
    assert run(["zoo", "it", "--mutants", "mine", "--columns", "lab", "-n", "1", "--headers"]) == 4
    assert "it.py cannot be imported: No module named 'reference'" in capsys.readouterr().err
    assert (folder / "it.py").read_text() == before


@pytest.mark.slow
def test_a_matrix_grows_by_what_is_hunted(capsys: pytest.CaptureFixture[str]) -> None:
    """What is known of others stays, on the page too, as long as they are what they were."""
    zoo()
    (Path("mine") / "lazy.py").write_text(HEAD + SOUND.replace("pass", "def _run_ticker(self) -> None: ..."))
    options = ["--mutants", "mine", "-n", "1", "-j", "1", "--update", "zoo.json", "--out", "zoo.md"]
    assert run(["zoo", "lazy", "--columns", "lab", *options]) == 0
    assert "no results for mutants that are new or have changed: it\n" in capsys.readouterr().out
    assert run(["zoo", "it", "--columns", "oracles", *options]) == 0
    assert "no results for" not in capsys.readouterr().out
    rows = {row["name"]: row["cells"] for row in json.loads(Path("zoo.json").read_text())["mutants"]}
    assert rows == {
        "reference": {},
        "it": {"oracles": rows["it"]["oracles"]},
        "lazy": {"lab": rows["lazy"]["lab"]},
    }
    assert rows["lazy"]["lab"]["kind"] == "NoLeader"
    assert "1 seed: TestInitialElection2A, NoLeader" in Path("zoo.md").read_text()
    zoo(text=SOUND + "    more = 1\n")
    before = Path("mine/it.py").read_text()
    assert run(["zoo", "lazy", "--columns", "oracles", "--headers", *options]) == 0
    assert "# caught: lab 1 " in Path("mine/lazy.py").read_text()
    assert Path("mine/it.py").read_text() == before
    rows = {row["name"]: row["cells"] for row in json.loads(Path("zoo.json").read_text())["mutants"]}
    assert (list(rows["it"]), list(rows["lazy"])) == ([], ["lab", "oracles"])
    printed = capsys.readouterr().out
    assert "no results for mutants that are new or have changed: it\n" in printed
    table = printed.rpartition("\nmutant ")[2]
    assert "\nlazy " in table
    assert "\nit " not in table


@pytest.mark.parametrize("text", ["{", '{"schema_version": 1, "mutants": []}', "\xff"])
def test_what_is_no_matrix_is_not_written_over(capsys: pytest.CaptureFixture[str], text: str) -> None:
    """It may be somebody's."""
    zoo()
    Path("other.json").write_text(text)
    assert run(["zoo", "it", "--mutants", "mine", "--update", "other.json"]) == 4
    assert "other.json" in capsys.readouterr().err
    assert Path("other.json").read_text() == text


@pytest.mark.slow
def test_the_control_goes_the_same_way(capsys: pytest.CaptureFixture[str]) -> None:
    """Where all are hunted."""
    zoo()
    assert run(["zoo", "--mutants", "mine", "-n", "1", "-j", "2"]) == 0
    lines = capsys.readouterr().out.splitlines()
    assert sum(line.startswith("reference ") and "no test failed with 1 seed" in line for line in lines) == 2
    assert "bugs not found: it" in lines


@pytest.mark.slow
def test_it_goes_on_where_it_was(capsys: pytest.CaptureFixture[str]) -> None:
    """What is known is not run again, and more seeds are just more runs."""
    zoo()
    options = ["--mutants", "mine", "--columns", "lab", "it"]
    assert run(["zoo", *options, "-n", "2"]) == 0
    known = RECORD.read_bytes()
    assert run(["zoo", *options, "-n", "2", "--resume"]) == 0
    assert RECORD.read_bytes() == known
    assert run(["zoo", *options, "-n", "3", "--resume"]) == 0
    assert RECORD.read_bytes().startswith(known)
    assert [json.loads(line)["seed"] for line in lines_of(RECORD)] == [1, 2, 3]
    assert run(["zoo", *options, "-n", "1"]) == 0
    assert len(lines_of(RECORD)) == 1
    capsys.readouterr()


@pytest.mark.slow
def test_what_passed_under_stricter_eyes_is_not_run_again(
    capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    """A column with fewer judges takes it over; what a stricter judge convicts, it looks at itself."""
    zoo()
    same = replace(COLUMNS["oracles"], name="lab", follows="oracles")
    monkeypatch.setitem(COLUMNS, "lab", same)
    assert run(["zoo", "it", "--mutants", "mine", "-n", "2", "-j", "1"]) == 0
    assert [json.loads(line)["column"] for line in lines_of(RECORD)] == ["oracles"] * 2
    assert run(["zoo", "applies_twice", "-n", "2", "-j", "1"]) == 0
    assert [json.loads(line)["column"] for line in lines_of(RECORD)] == ["oracles", "lab"]
    capsys.readouterr()


@pytest.mark.nightly
def test_ctrl_c_keeps_what_is_known_and_leaves_nobody_behind(tmp_path: Path) -> None:
    """Exit code 2, a record of whole lines, and neither page nor headers from half a hunt."""
    zoo()
    before = Path("mine/it.py").read_text()
    command = [sys.executable, "-P", "-m", "raftkit", "zoo", "it", "--mutants", "mine", "-n", "1000"]
    options = ["-j", "2", "--out", "zoo.md", "--headers"]
    hunt = subprocess.Popen([*command, *options], cwd=tmp_path, stdout=subprocess.PIPE, text=True)
    try:
        wait_for(lambda: RECORD.exists() and RECORD.stat().st_size > 1000)
        hunt.send_signal(signal.SIGINT)
        told, _ = hunt.communicate(timeout=60)
    finally:
        hunt.kill()
    assert hunt.returncode == 2
    assert "interrupted; to continue, use the same command with --resume" in told
    assert "bugs not found" not in told
    assert [json.loads(line)["mutant"] for line in lines_of(RECORD)]
    assert not Path("zoo.md").exists()
    assert Path("mine/it.py").read_text() == before


@pytest.mark.slow
@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["nobody"], "has no mutant 'nobody'"),
        (["--columns", "luck"], "there is no column 'luck'"),
        (["-n", "0"], "is not a number of seeds"),
        (["--mutants", "nowhere"], "has no Python files"),
        (["--out", "nowhere/zoo.md"], "cannot be written"),
    ],
)
def test_a_slip_ends_it_before_it_begins(
    capsys: pytest.CaptureFixture[str], options: list[str], message: str
) -> None:
    """With exit code 4 and a sentence."""
    assert run(["zoo", *options]) == 4
    assert message in capsys.readouterr().err.replace("\n", " ").replace("│", "")
    assert not RECORD.exists()
