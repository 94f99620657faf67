"""No last line says PASS if nothing ran, or if the exit code is an error."""

import json
import shutil
from pathlib import Path
from xml.etree import ElementTree

import pytest
from raftkit_command import run_raftkit

from raftkit.model import Result, Verdict
from raftkit.report.screen.console import table
from raftkit.support.paths import impls_dir

SUITE = """
part: mine
tests:
  TestShort: {servers: 1, steps: [sleep: 1ms]}
  TestReads: {servers: 1, needs: [reads], steps: [sleep: 1ms]}
"""


@pytest.fixture
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    (tmp_path / "my.yaml").write_text(SUITE)
    shutil.copy(impls_dir() / "reference/raft.py", tmp_path)
    (tmp_path / "other.txt").write_text((tmp_path / "raft.py").read_text() + "# another version\n")
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.mark.slow
def test_tests_that_are_not_applicable_have_not_passed(folder: Path) -> None:
    """They have not failed either, so the exit code is 5."""
    for test, code, word in (("TestReads", 5, "NOTHING RUN"), ("TestShort", 0, "PASS")):
        done = run_raftkit("stress", f"my.yaml::{test}", "-n", "1", "-j", "1")
        assert (done.returncode, done.stdout.splitlines()[-1].split("  ")[0]) == (code, word)
        assert ("\nnext" in done.stdout) is (word == "PASS")
        assert f"  {word}  " in run_raftkit("runs").stdout.splitlines()[1]


@pytest.mark.slow
def test_a_comparison_whose_report_is_lost_has_not_passed(folder: Path) -> None:
    (folder / "other.txt").rename("other.py")
    done = run_raftkit(
        "bisect", "raft.py", "other.py", "my.yaml::TestShort", "-n1", "-j1", "--json", "/dev/full"
    )
    assert done.returncode == 3, done.stdout + done.stderr
    assert "/dev/full could not be written: No space left on device\n" in done.stdout
    assert done.stdout.splitlines()[-1].startswith("INCONCLUSIVE  ")


THREE = """
part: mine
tests:
  TestFirst: {servers: 1, steps: [sleep: 1ms]}
  TestLong: {servers: 1, steps: [sleep: 3s]}
  TestLast: {servers: 1, steps: [sleep: 1ms]}
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "code", "words", "not_run"),
    [
        ("test", 0, "PASS  3 passed  ", 0),
        ("test -x --test-limit 2s", 1, "FAIL  1 passed, 1 failed, 1 not run  ", 1),
        ("test --total-limit 2s", 1, "FAIL  1 passed, 1 failed, 1 not run  ", 1),
        ("stress -n 2 --total-limit 2s", 1, "FAIL  4 runs, 2 failed, 2 not run  ", 2),
        ("stress -n 1 --for 1h", 0, "PASS  3 runs  ", 0),
        ("stress --sequential --for 1ms", 3, ", 2 not run  ", 2),
    ],
)
def test_the_last_line_and_the_report_count_what_did_not_run(folder, command, code, words, not_run):
    (folder / "my.yaml").write_text(THREE)
    done = run_raftkit(*command.split(), "my.yaml", "-j", "1", "--json", "r.json", "--junit", "r.xml")
    [suite] = ElementTree.parse("r.xml").getroot()
    assert suite.get("skipped") == str(not_run)
    assert (suite.get("failures") != "0", suite.get("errors") != "0") == (code == 1, code == 3)
    assert words in done.stdout.splitlines()[-1]
    assert (done.returncode, json.loads((folder / "r.json").read_text())["not_run"]) == (code, not_run)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["test", "stress", "chaos", "gotest", "bisect raft.py", "zoo"])
def test_a_refused_command_leaves_no_earlier_report(folder, command):
    second_field = '"is_complete": true' if command == "zoo" else '"raftkit": "1.7.0"'
    (folder / "r.json").write_text(f'{{"schema_version": 1, {second_field}}}')
    (folder / "link.json").symlink_to("r.json")
    assert run_raftkit(*command.split(), "nonsense", "--json", "link.json").returncode == 4
    assert (folder / "link.json").is_symlink()
    assert not (folder / "r.json").exists()


def test_the_table_does_not_say_pass_for_a_part_that_was_cut_short():
    results = [
        Result(id="Test", part=part, title="", seed=1, servers=1, verdict=Verdict.PASSED) for part in "ab"
    ]
    rows = [row.split() for row in table(results, {"a": 1, "b": 2, "c": 1})[1:]]
    assert [(row[1], row[-1]) for row in rows] == [
        ("1/1", "PASS"),
        ("1/2", "INCONCLUSIVE"),
        ("2/4", "INCONCLUSIVE"),
    ]
