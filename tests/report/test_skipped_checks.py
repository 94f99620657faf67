"""Every form of a verdict says how many checks were skipped, and no skip changes the verdict."""

import json
import re
import subprocess
import sys
from dataclasses import replace
from xml.etree import ElementTree

import msgspec
import pytest
from raftkit_command import run_raftkit
from stress_fakes import asked, entry

from raftkit.model import NotJudged, Result, Verdict, suspicions_of
from raftkit.report.ending import CommandEnding
from raftkit.report.screen.console import last_line
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.record.journal import JOURNAL_FILE, Journal
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.summary import summary_lines
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.text import run_text
from raftkit.support.paths import impls_dir

UNREAD_RUN = ("--impl", "raft.py", "--seed", "1", "-j", "1", "-q")


def source() -> str:
    """Return the reference, with a method whose name raftkit can neither guess nor learn: that run crashes."""
    text = (impls_dir() / "reference/raft.py").read_text().replace("append_entries", "tell")
    return (
        text
        + """
    _start = start

    def start(self, command):
        assert command != 700001
        return self._start(command)
"""
    )


def unread(*oracles: str) -> NotJudged:
    return NotJudged(what="a vote", instead="methods named ask", oracles=oracles)


def result(*not_judged: NotJudged, verdict: Verdict = Verdict.PASSED) -> Result:
    return Result(id="Test0", part="2A", title="", verdict=verdict, seed=1, not_judged=not_judged)


def verdict_and_counts(line: str) -> str:
    return "  ".join(line.split("  ")[:2])


@pytest.mark.parametrize(
    ("results", "expected"),
    [
        ([result()], "PASS  1 passed"),
        ([result(unread("a")), result(unread("a"))], "PASS  2 passed, 1 check skipped"),
        ([result(unread("a", "b"), unread("b")), result(unread("c"))], "PASS  2 passed, 3 checks skipped"),
        ([result(unread("a"), verdict=Verdict.FAILED)], "FAIL  0 passed, 1 failed, 1 check skipped"),
    ],
)
def test_the_last_line_counts_each_check_once(results, expected):
    ending = CommandEnding.of(results)
    assert verdict_and_counts(last_line(ending, results, "raft.py", "seed 1", 0.0)) == expected
    fully_checked = CommandEnding.of([replace(run, not_judged=()) for run in results])
    assert (ending.exit_code, ending.counts) == (fully_checked.exit_code, fully_checked.counts)


def test_a_resumed_batch_counts_the_skips_of_its_runs_and_of_their_checked_runs(tmp_path):
    journal = Journal(tmp_path / JOURNAL_FILE)
    journal.append(entry(100, not_judged=(unread("a", "b"),)))
    journal.append(entry(101, checks=(CheckedRun(rules=0, skipped_checks=("b", "c")),)))
    journal.close()
    progress = RunProgress(tmp_path, asked(tests=1), jobs=1)
    progress.resume()
    *_, (line, _) = summary_lines(progress, width=60)
    assert ", 3 checks skipped" in line
    assert len(line) <= 60


def test_gotest_counts_the_skips_of_the_run_that_explains_a_failure(tmp_path):
    progress = RunProgress(tmp_path, asked(tests=1), jobs=1)
    failed = entry(100, Verdict.FAILED)
    progress.add(failed)
    progress.update(msgspec.structs.replace(failed, result=result(unread("a"), verdict=Verdict.FAILED)))
    assert progress.ending.skipped_checks == {"a"}


def test_a_run_of_an_earlier_release_gets_its_count_from_its_tests(tmp_path):
    test = {"verdict": "passed", "not_judged": [{"what": "a vote", "oracles": ["a", "b\x1b"]}]}
    (tmp_path / "run.json").write_text(json.dumps({"verdict": "passed", "passed": 1, "tests": [test]}))
    lines = list(run_text(SavedRun(tmp_path)))
    assert "verdict  PASS  1 of 1 passed, 2 checks skipped" in lines
    assert "\x1b" not in "".join(lines)


@pytest.mark.parametrize("to_find_out", ["turn it off", ""])
@pytest.mark.parametrize("is_in_checked_run", [True, False])
def test_a_skip_at_an_apparent_violation_replaces_the_next_tests(tmp_path, to_find_out, is_in_checked_run):
    skipped = (replace(unread("a"), to_find_out=to_find_out),)
    check = CheckedRun(skipped_checks=("a",), suspicions=tuple(suspicions_of(skipped)))
    progress = RunProgress(tmp_path, asked(tests=1), jobs=1)
    progress.add(entry(100, checks=(check,)) if is_in_checked_run else entry(100, not_judged=skipped))
    ending = progress.ending
    assert (ending.exit_code, ending.suggests_tests) == (0, not to_find_out)
    assert ending.as_json().get("skipped_at_violations") == (["a"] if to_find_out else None)
    assert any("turn it off" in text for text, _ in summary_lines(progress)) is bool(to_find_out)


# --- whole commands ---


@pytest.mark.slow
@pytest.mark.parametrize(
    "command",
    [("test", "TestBasicAgree2B"), ("stress", "TestBasicAgree2B", "-n", "2"), ("chaos", "-n", "1")],
    ids=lambda command: command[0],
)
def test_all_reports_of_a_command_have_the_same_count(tmp_path, command):
    (tmp_path / "raft.py").write_text(source())
    github = {"GITHUB_ACTIONS": "true", "GITHUB_STEP_SUMMARY": str(tmp_path / "summary.md")}
    files = "--json", "report.json", "--junit", "junit.xml"
    done = run_raftkit(*command, *UNREAD_RUN, *files, cwd=tmp_path, env=github)
    assert done.returncode == 0, done.stdout + done.stderr

    names = json.loads((tmp_path / "report.json").read_text())["skipped_checks"]
    assert "commit_safety" in names
    count = f"{len(names)} checks skipped"
    assert re.match(rf"PASS  \d+ \w+, {count}  ", done.stdout.splitlines()[-1])
    assert f", {count} · " in (tmp_path / "summary.md").read_text()
    junit_property = ElementTree.parse(tmp_path / "junit.xml").find(".//property[@name='skipped_checks']")
    assert junit_property.get("value") == str(len(names))
    shown = " ".join(run_raftkit("runs", "show", cwd=tmp_path).stdout.split())
    assert f"{count} skipped {', '.join(names)} " in shown
    assert count in run_raftkit("runs", cwd=tmp_path).stdout


@pytest.mark.slow
def test_plain_pytest_has_the_count(tmp_path):
    (tmp_path / "raft.py").write_text(source())
    suite = impls_dir().parent / "suites/2B.yaml"
    options = "-k", "TestBasicAgree2B", "--impl", "raft.py", "--seed", "1"
    command = [sys.executable, "-m", "pytest", "-p", "no:cacheprovider", "-c", "/dev/null", suite, *options]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert re.search(r"^PASS  1 passed, \d+ checks skipped  ", done.stdout, re.MULTILINE), done.stderr
