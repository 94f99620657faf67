"""The names of every edition are understood, and the terminal answers in them. JSON and folders keep raftkit's."""

import json
import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.cli.options import read_filter
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.course.names import (
    LAB_TESTS,
    NO_PARTS,
    OWN_NAMING,
    PRESENT_NAMING,
    choose_naming,
    rename_tests,
)
from raftkit.errors import SuiteError
from raftkit.runner.gotest.select import select_tests
from raftkit.suite import find_tests, suites_dir

ROOT = Path(__file__).parents[2]


@pytest.fixture(autouse=True)
def _own_naming_afterwards() -> Iterator[None]:
    yield
    choose_naming(OWN_NAMING)


def ids(*names: str) -> list[str]:
    return [test.id for test in find_tests(names, suites_dir=suites_dir())]


def test_the_table_has_the_tests_of_the_suites() -> None:
    assert [f"Test{test}{part}" for part, tests in LAB_TESTS.items() for test in tests.split()] == ids()


@pytest.mark.parametrize("name", ["TestPersist13C", "persist13c", "TestPersist1", "3C::TestPersist13C"])
def test_a_test_is_found_by_any_of_its_names(name: str) -> None:
    assert ids(name) == ["TestPersist12C"]


def test_a_test_with_another_part_is_refused() -> None:
    with pytest.raises(SuiteError, match="there is no test or suite `TestBasicAgree3C`"):
        ids("TestBasicAgree3C")


@pytest.mark.slow
def test_a_users_own_test_keeps_its_name(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    Path("my.yaml").write_text(
        "part: my\ntests:\n  TestCount3B:\n    servers: 3\n    steps: [check_one_leader]\n"
    )
    assert ids("TestCount3B") == ["TestCount3B"]


@pytest.mark.parametrize(
    ("keyword", "go_run", "chosen"),
    [
        ("3a", "", ["InitialElection2A", "ReElection2A", "ManyElections2A"]),
        ("Persist3", "", ["Persist32C"]),
        ("3C and Figure8 and not Unreliable3C", "", ["Figure82C"]),
        ("", "3A", ["InitialElection2A", "ReElection2A", "ManyElections2A"]),
        ("", "^TestFigure83C$|Count2B", ["Count2B", "Figure82C"]),
        ("Many", "3A", ["ManyElections2A"]),
    ],
)
def test_filters_know_all_names(keyword: str, go_run: str, chosen: list[str]) -> None:
    fits = read_filter(keyword, go_run)
    assert [test.removeprefix("Test") for test in ids() if fits(test)] == chosen


def test_a_pattern_that_is_no_regular_expression_is_refused(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["test", "-run", "3A("]) == 4
    assert "'3A(' is not a regular expression" in capsys.readouterr().err


def test_gotest_finds_a_test_under_the_name_of_the_labs_edition() -> None:
    assert select_tests(["TestCount3B", "TestBackup3B"], ["TestBackup2B"]) == ["TestBackup3B"]
    assert select_tests(["TestCount", "TestBackup"], ["TestBackup3B"]) == ["TestBackup"]


def test_a_rubric_may_use_any_name_but_only_one(tmp_path: Path) -> None:
    file = tmp_path / "rubric.yaml"
    file.write_text(
        "title: t\nseeds: 1\nparts:\n  3A:\n    points: 10\n    tests:\n      TestReElection3A: 6\n"
    )
    assert [test.points for test in load_rubric(file).tests] == [2, 6, 2]
    file.write_text(f"{file.read_text()}      TestReElection2A: 1\n")
    with pytest.raises(SuiteError, match="TestReElection2A is listed twice"):
        load_rubric(file)


def test_paths_and_other_suites_are_not_renamed_and_columns_stay() -> None:
    choose_naming(PRESENT_NAMING)
    kept = "last/TestCount2B TestCount2B-7 TestCount2B.yaml my.yaml::TestCount2B TestMine2B suites/2B.yaml"
    assert rename_tests(f"TestCount2B, {kept}") == f"TestCount3B, {kept}"
    choose_naming(NO_PARTS)
    assert rename_tests("TestCount2B  3 runs of TestCount2B.") == "TestCount    3 runs of TestCount."


@pytest.mark.parametrize(
    ("suffix", "asked", "shown"),
    [("3A", "initialelection", "3A"), ("3A", "2A", "2A"), ("", "initialelection", ""), ("4A", "4A", "4A")],
    ids=["edition", "asked", "2016", "fork"],
)
def test_without_a_name_the_labs_edition_decides(
    suffix: str,
    asked: str,
    shown: str,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
    capsys: pytest.CaptureFixture[str],
) -> None:
    shutil.copytree(ROOT / "impls/go/2025", tmp_path, dirs_exist_ok=True)
    (tmp_path / "src/raft1/raft_test.go").write_text(
        f"package raft\n\nfunc TestInitialElection{suffix}(t *testing.T) {{}}\n"
    )
    monkeypatch.chdir(tmp_path)
    assert run(["suites", "show", asked]) == 0
    assert capsys.readouterr().out.startswith(f"TestInitialElection{shown}: ")


@pytest.mark.slow
def test_a_failure_is_run_and_read_under_its_present_name(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> None:
    monkeypatch.chdir(tmp_path)
    done = run_raftkit(
        "test", "-run", "InitialElection3A", "--impl", "skeleton", "--seed", "1", "--json", "r.json"
    )
    assert done.returncode == 1, done.stderr
    assert "Test (3A): initial election ...\n" in done.stdout
    assert "raftkit test TestInitialElection3A --impl skeleton --seed 1\n" in done.stdout
    page = Path(".raftkit/runs/last/TestInitialElection2A-1/report.html").read_text()
    assert "raftkit test TestInitialElection3A " in page
    assert "TestInitialElection2A" not in page
    assert "3A" not in Path("r.json").read_text()
    assert (
        json.loads(Path(".raftkit/runs/last/TestInitialElection2A-1/result.json").read_text())["part"] == "2A"
    )

    for command in ("why", "logs"):
        assert run([command, "TestInitialElection3A"]) == 0
        assert "TestInitialElection3A" in capsys.readouterr().out
    assert run(["replay", "last/TestInitialElection3A-1"]) == 0
    assert "REPEATED" in capsys.readouterr().out

    assert run_raftkit("shrink", "TestInitialElection3A", "--for", "100ms", "-j", "1").returncode == 0
    assert "shrunk from TestInitialElection3A" in Path("TestInitialElection3A-1.yaml").read_text()

    done = run_raftkit("stress", "-k", "Election3A", "--impl", "skeleton", "--seeds", "1", "-j", "1")
    assert "\nTestInitialElection3A " in done.stdout
