"""``--log-level`` shows and hides records, and changes no run. Without it, hidden lines are reported."""

import json
import shlex
import shutil
from dataclasses import replace
from pathlib import Path
from subprocess import CompletedProcess

import pytest
from harmless_edits import ROOT
from msgspec import UNSET
from raftkit_command import run_raftkit

from raftkit.model import Limits, Result, RunMode, Verdict
from raftkit.model.log_topics import LogLevel
from raftkit.report.trace_diff import compare
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.trace import Logged, read_trace

RAFT = (ROOT / "bench/ordinary_raft.py").read_text()
SUITE = """part: logs
title: logs
tests:
  TestPasses: {title: passes, servers: 3, steps: [check_one_leader]}
  TestFails: {title: fails, servers: 3, steps: [check_one_leader, check_no_leader]}
"""
THREE_LINES = "log.debug('debug'); log.info('info'); log.warning('warning')"


def write_lab(folder: Path, code: str, raft: str = RAFT) -> None:
    """Write the suite, and a Raft with code that runs at the start of each server."""
    (folder / "raft.py").write_text(f"{raft}\nimport logging\nlog = logging.getLogger('a.b')\n{code}\n")
    (folder / "short.yaml").write_text(SUITE)


def run_lab(folder: Path, mode: RunMode, trace: str = "trace.jsonl") -> Result:
    request = RunRequest(
        suite=str(folder / "short.yaml"),
        test="TestPasses",
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=Limits(),
        trace_file=str(folder / trace),
        mode=mode,
    )
    result = run_and_explain(request)
    assert result.verdict is Verdict.PASSED, result.failure
    return result


def logged_texts(result: Result) -> list[str]:
    events = read_trace(Path(result.trace_file))
    return [event.text for event in events if type(event) is Logged and event.server == 0]


@pytest.mark.parametrize(
    ("code", "level", "expected"),
    [
        (THREE_LINES, 10, ["debug", "info", "warning"]),
        (THREE_LINES, 0, ["debug", "info", "warning"]),
        (THREE_LINES, 20, ["info", "warning"]),
        (f"logging.basicConfig(level='INFO'); {THREE_LINES}", 10, ["debug", "info", "warning"]),
        (f"logging.basicConfig(level='DEBUG'); {THREE_LINES}", 30, ["warning"]),
        (f"logging.getLogger('a').setLevel('INFO'); {THREE_LINES}", 10, ["info", "warning"]),
        ("log.propagate = False; log.info('info')", 20, ["info"]),
        ("log.isEnabledFor(10) and log.debug('debug')", 10, ["debug"]),
        ("log.log(25, 'own level'); log.info('info')", 25, ["own level"]),
        ("import structlog; structlog.get_logger().info('info'); print('text')", 40, ["text"]),
        ("""print('{"level": "info", "msg": "info"}'); log.error('error')""", 40, ["error"]),
    ],
)
def test_the_level_chooses_the_records(code: str, level: int, expected: list[str], tmp_path: Path) -> None:
    write_lab(tmp_path, code)

    result = run_lab(tmp_path, RunMode(log_level=level))

    assert logged_texts(result) == expected
    assert result.hidden_log_level is UNSET
    assert not result.warnings


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        (THREE_LINES, 10),
        ("logging.info('info')", 20),
        ("logging.basicConfig(); logging.LoggerAdapter(log).info('info')", 20),
        ("log.setLevel('DEBUG'); log.info('no handler, so the last resort drops it')", 20),
        ("log.warning('warning')", UNSET),
        (f"logging.basicConfig(level='WARNING'); {THREE_LINES}", UNSET),
        (f"logging.basicConfig(level='INFO'); {THREE_LINES}", UNSET),
        (f"logging.getLogger('a').setLevel('WARNING'); {THREE_LINES}", UNSET),
        (f"logging.disable(logging.INFO); {THREE_LINES}", UNSET),
        (f"log.disabled = True; {THREE_LINES}", UNSET),
        ("log.isEnabledFor(logging.DEBUG)", UNSET),
        ("exec('log.info(1)', {'__name__': 'an_installed_package', 'log': log})", UNSET),
    ],
)
def test_only_lines_that_the_default_level_hides_are_reported(
    code: str, expected: LogLevel, tmp_path: Path
) -> None:
    write_lab(tmp_path, code)

    assert run_lab(tmp_path, RunMode()).hidden_log_level == expected


def test_hidden_lines_leave_the_digest_alone(tmp_path: Path) -> None:
    write_lab(tmp_path, "")
    without_lines = run_lab(tmp_path, RunMode())
    write_lab(tmp_path, "log.info('info')")

    assert run_lab(tmp_path, RunMode()).trace_digest == without_lines.trace_digest


@pytest.mark.slow
@pytest.mark.parametrize(
    "mode",
    [RunMode(), RunMode(race=True), RunMode(apart=True), RunMode(isolate=True)],
    ids=["plain", "race", "apart", "isolate"],
)
@pytest.mark.sandbox
def test_the_level_changes_no_run(mode: RunMode, tmp_path: Path) -> None:
    raft = RAFT.replace("        votes = 1\n", "        votes = 1\n        log.info('stands')\n")
    sleeping_handler = (
        "class Slow(logging.Handler):\n    def emit(self, record): time.sleep(1)\nlog.addHandler(Slow())"
    )
    write_lab(tmp_path, sleeping_handler, raft)

    usual = run_lab(tmp_path, mode, "usual.jsonl")
    verbose = run_lab(tmp_path, replace(mode, log_level=10), "verbose.jsonl")

    difference = compare(usual.trace_file, verbose.trace_file)
    assert difference is not None
    assert difference.is_in_logs
    assert usual.hidden_log_level == 20


# -- The commands


def run_suite(folder: Path, *options: str, command: str = "test") -> CompletedProcess[str]:
    return run_raftkit(command, "short.yaml", "--seed", "1", "-j", "1", *options, cwd=folder)


def show_logs(folder: Path, *arguments: str) -> tuple[list[str], str]:
    """Return the texts of server 0's records, and the notes."""
    done = run_raftkit("logs", *arguments, "--json", "--server", "0", cwd=folder)
    assert done.returncode == 0, done.stderr
    lines = [json.loads(line) for line in done.stdout.splitlines()]
    return [line["text"] for line in lines if line["level"]], done.stderr


def advised_arguments(output: str) -> list[str]:
    """Return the words behind ``raftkit`` in the command below the note on hidden lines."""
    command = output.partition("To see them:\n")[2].splitlines()[0]
    return shlex.split(command)[1:]


@pytest.mark.nightly
def test_the_commands_in_the_notes_show_the_hidden_lines(tmp_path: Path) -> None:
    write_lab(tmp_path, THREE_LINES)
    verbose = run_suite(tmp_path, "-v")

    for test in ("TestPasses", "TestFails"):
        texts, notes = show_logs(tmp_path, test)
        assert texts == ["warning"]
        assert show_logs(tmp_path, *advised_arguments(notes)[1:]) == (["debug", "info", "warning"], "")
        assert show_logs(tmp_path, test, "--log-level", "error") == ([], "")
    for stored in (tmp_path / ".raftkit/runs/last").rglob("*.json"):
        assert '"log_level"' not in stored.read_text()

    advised = run_raftkit(*advised_arguments(verbose.stdout), cwd=tmp_path)
    assert "TRCE" in advised.stdout
    assert "To see them" not in advised.stdout


@pytest.mark.slow
def test_a_batch_stores_its_level_and_logs_can_go_below_it(tmp_path: Path) -> None:
    write_lab(tmp_path, THREE_LINES)

    done = run_suite(tmp_path, "-n", "1", "--log-level", "info", command="stress")

    assert "--seed 1 --log-level=INFO" in done.stdout
    assert show_logs(tmp_path, "last") == (["info", "warning"], "")
    assert show_logs(tmp_path, "last", "--log-level", "10") == (["debug", "info", "warning"], "")
    assert "REPEATED" in run_raftkit("replay", cwd=tmp_path).stdout


@pytest.mark.slow
def test_logs_shows_the_stored_trace_if_it_cannot_repeat_the_run(tmp_path: Path) -> None:
    write_lab(tmp_path, THREE_LINES)
    assert "To see them" not in run_suite(tmp_path).stdout

    shutil.copytree(tmp_path / ".raftkit/runs/last/TestFails-1", tmp_path / "moved")
    texts, notes = show_logs(tmp_path, "moved", "--log-level", "info")
    assert texts == ["warning"]
    assert "was moved" in notes

    write_lab(tmp_path, f"{THREE_LINES}; log.info('new')")
    texts, notes = show_logs(tmp_path, "last", "--log-level", "info")
    assert texts == ["info", "warning", "new"]
    assert "the run is the same" in notes

    write_lab(tmp_path, THREE_LINES, RAFT.replace("        votes = 1\n", "        votes = 0\n"))
    texts, notes = show_logs(tmp_path, "last", "--log-level", "info")
    assert texts == ["warning"]
    assert "now gives a different run" in notes


@pytest.mark.slow
def test_a_pass_without_the_level_settles_a_failure_with_it(tmp_path: Path) -> None:
    write_lab(tmp_path, "", RAFT.replace("        votes = 1\n", "        votes = 1 / 0\n"))
    assert run_suite(tmp_path, "-k", "Passes", "--log-level", "info").returncode == 1
    write_lab(tmp_path, "")
    assert run_suite(tmp_path, "-k", "Passes").returncode == 0

    assert "no failed test is left" in run_raftkit("test", "--last-failed", cwd=tmp_path).stderr


@pytest.mark.slow
def test_a_pass_without_the_level_settles_nothing_without_an_edit(tmp_path: Path) -> None:
    """Some code runs only at the lower level, so the failure may be in that."""
    write_lab(tmp_path, "", RAFT.replace("votes = 1\n", "votes = 1 / (not log.isEnabledFor(10))\n"))
    assert run_suite(tmp_path, "-k", "Passes", "--log-level", "debug").returncode == 1
    assert run_suite(tmp_path, "-k", "Passes").returncode == 0

    assert run_raftkit("test", "--last-failed", cwd=tmp_path).returncode == 1
