"""``raftkit replay --when-decided`` as people use it, and the search that ``raftkit test`` starts by itself."""

import json
import os
import pty
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import pytest
from raftkit_command import run_raftkit
from runner_children import runner_children
from waiting import children, wait_until_ended

from raftkit.cli.commands import run
from raftkit.commands.when_decided.session import show_if_cheap
from raftkit.report.screen.terminal import PlainScreen
from raftkit.support.exit_codes import Exit

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[3]
RARE = ("TestConcurrentStarts2B", "--impl", "tells_the_last_index_it_sees.py", "--seed", "4")
"""A short run with a sharp moment."""
NO_CAUSE = ("TestImpossible.yaml", "--impl", "reference.py", "--seed", "1")
"""Every seed fails, and no server breaks a rule."""
IMPOSSIBLE = """\
part: mine
title: asks too much
tests:
  TestImpossible:
    title: asks too much
    servers: 3
    steps:
      - agree: {command: 1, servers: n, retry: true}
      - check: {that: n < 2, text: there are too many servers}
"""
COMMAND = (sys.executable, "-c", "from raftkit.cli import main; main()")


@pytest.fixture(scope="module")
def failed(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A folder in which both have failed, with the output in a pipe."""
    lab = tmp_path_factory.mktemp("lab")
    (lab / NO_CAUSE[0]).write_text(IMPOSSIBLE)
    for name in (RARE[2], NO_CAUSE[2]):
        shutil.copyfile(ROOT / "impls" / "mutants" / name, lab / name)
    for arguments in (NO_CAUSE, RARE):
        done = run_raftkit("test", *arguments, "-j", "1", cwd=lab)
        assert done.returncode == 1
        assert "decided" not in done.stdout
    return lab


@pytest.fixture
def copy(failed: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Callable[..., Path]:
    """``copy(RARE, change)``: a failure's folder to work on; ``change`` edits its result."""
    monkeypatch.chdir(tmp_path)

    def make(arguments: tuple[str, ...], change: Callable[[Any], object] = bool) -> Path:
        (folder,) = failed.glob(f".raftkit/runs/2*/{Path(arguments[0]).stem}-*")
        mine = Path(shutil.copytree(folder, tmp_path / folder.name))
        result = json.loads((mine / "result.json").read_text())
        change(result)
        (mine / "result.json").write_text(json.dumps(result))
        return mine

    return make


@pytest.mark.nightly
def test_the_moment_is_printed_kept_and_the_same_with_any_number_of_workers(
    copy: Callable[..., Path],
) -> None:
    folder = copy(RARE)
    result, trace = (folder / "result.json").read_bytes(), (folder / "trace.jsonl").read_bytes()
    assert "decided" not in run_raftkit("why", folder).stdout
    one, two = (run_raftkit("replay", folder, "--when-decided", "-j", jobs) for jobs in "12")

    assert (one.returncode, one.stderr, one.stdout) == (0, "", two.stdout)
    block = one.stdout[one.stdout.index("  decided    Between t=1.01") :]
    assert "), 1 of 20 runs fail\n" in block
    assert "), 20 of 20 runs fail\n" in block
    assert "not saved" not in block
    assert run_raftkit("why", folder).stdout.endswith(block)
    assert '"finding": "Between t=1.01' in (folder / "report.html").read_text()
    assert ((folder / "result.json").read_bytes(), (folder / "trace.jsonl").read_bytes()) == (result, trace)


@pytest.mark.nightly
def test_a_result_that_cannot_be_saved_is_printed(copy: Callable[..., Path]) -> None:
    folder = copy(NO_CAUSE)
    (folder / "decided.json").mkdir()  # permissions do not stop root
    done = run_raftkit("replay", folder, "--when-decided", "-j", "1")
    assert (done.returncode, done.stderr) == (0, "")
    assert "runs with other random numbers fail" in done.stdout
    assert done.stdout.endswith("note: the result was not saved: Is a directory\n")


def test_code_that_no_longer_fails_is_not_searched(copy: Callable[..., Path]) -> None:
    done = run_raftkit("replay", copy(RARE), "--when-decided", "--impl", "reference")
    assert done.returncode == 1
    assert done.stdout.splitlines()[-1].startswith("--when-decided needs a failure that repeats")


def isolated(result: Any) -> None:
    result["recipe"]["mode"]["isolate"] = True


@pytest.mark.parametrize(
    ("change", "more", "sentence"),
    [
        (isolated, [], "--when-decided must run the implementation without isolation"),
        (lambda result: result.update(verdict="vacuous"), [], "needs a test that failed"),
        (bool, ["--impl", str(ROOT / "impls/go/2022")], "the random numbers of a Go lab"),
        (bool, ["--break-at", "1s"], "does not work with a debugger"),
    ],
)
def test_what_cannot_be_searched_is_refused_before_any_code_runs(
    copy: Callable[..., Path], capsys: pytest.CaptureFixture[str], change: Any, more: list[str], sentence: str
) -> None:
    folder = copy(RARE, change)
    assert run(["replay", str(folder), "--when-decided", *more]) == Exit.USAGE
    assert sentence in " ".join(capsys.readouterr().err.split())
    assert not (folder / "replay.jsonl").exists()


def test_jobs_are_only_for_the_search(capsys: pytest.CaptureFixture[str]) -> None:
    assert run(["replay", "-j", "2"]) == Exit.USAGE
    assert "only with --when-decided" in capsys.readouterr().err


@pytest.mark.parametrize(("change", "is_named"), [(bool, True), (isolated, False)])
def test_why_names_the_search_where_no_cause_is_known(
    copy: Callable[..., Path], capsys: pytest.CaptureFixture[str], change: Any, is_named: bool
) -> None:
    """A damaged result of an earlier search is as none."""
    folder = copy(NO_CAUSE, change)
    (folder / "decided.json").write_text('{"before": 7')
    assert run(["why", str(folder)]) == 0
    assert capsys.readouterr().out.endswith(f"raftkit replay {folder.name} --when-decided\n") is is_named


@pytest.mark.parametrize(
    ("arguments", "change"),
    [(RARE, bool), (NO_CAUSE, isolated), (NO_CAUSE, lambda result: result.update(cpu_seconds=3.0))],
    ids=["cause", "isolated", "slow"],
)
def test_no_search_starts_by_itself_where_it_is_not_needed_or_not_cheap(
    copy: Callable[..., Path], capsys: pytest.CaptureFixture[str], arguments: tuple[str, ...], change: Any
) -> None:
    show_if_cheap(copy(arguments, change), PlainScreen(sys.stdout), 1)
    assert not capsys.readouterr().out


def test_a_search_that_started_by_itself_says_so_when_it_gives_up(
    copy: Callable[..., Path], capsys: pytest.CaptureFixture[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    def without_cause(result: Any) -> None:
        result["failure"]["explanation"]["broken_by"] = ""
        result["cpu_seconds"] = 0

    monkeypatch.setattr("raftkit.commands.when_decided.session.UNASKED_EVENTS", 8000)
    folder = copy(RARE, without_cause)
    show_if_cheap(folder, PlainScreen(sys.stdout), 1)
    assert re.search(r"to run it in full: raftkit replay \S+ --when-decided\n$", capsys.readouterr().out)
    assert not (folder / "decided.json").exists()


@pytest.mark.nightly
def test_a_single_failure_without_a_cause_is_searched_in_a_terminal(failed: Path, tmp_path: Path) -> None:
    """The recorded time is left out of it, so that a busy machine does not fail this test."""
    code = f"import raftkit.commands.when_decided.session as s; s.START_SECONDS = 999; {COMMAND[-1]}"
    ours, theirs = pty.openpty()
    arguments = [str(failed / NO_CAUSE[0]), "--impl", str(failed / NO_CAUSE[2]), "--seed", "1", "-j", "1"]
    environment = os.environ | {"TERM": "xterm"}
    process = subprocess.Popen(
        [*COMMAND[:2], code, "test", *arguments], stdout=theirs, cwd=tmp_path, env=environment
    )
    os.close(theirs)
    output = b""
    with suppress(OSError):
        while data := os.read(ours, 4096):
            output += data
    os.close(ours)
    assert process.wait() == 1
    assert b"  decided    This failure does not depend on chance: " in output
    assert list(tmp_path.glob(".raftkit/runs/last/*/decided.json"))


@pytest.mark.parametrize(
    ("number", "code"), [(signal.SIGINT, Exit.INTERRUPTED), (signal.SIGKILL, -signal.SIGKILL)]
)
def test_a_search_that_is_ended_leaves_nothing(
    copy: Callable[..., Path], tmp_path: Path, number: int, code: int
) -> None:
    folder, temporary = copy(RARE), tmp_path / "tmp"
    temporary.mkdir()
    files = {*os.listdir(folder), "replay.jsonl", "replay.states"}
    command = [*COMMAND, "replay", str(folder), "--when-decided", "-j", "2"]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, env=os.environ | {"TMPDIR": str(temporary)}
    ) as process:
        while len(runner_children(process.pid)) < 2:
            assert process.poll() is None
            time.sleep(0.01)
        started = children(process.pid)
        process.send_signal(number)
        assert process.wait(60) == code
    wait_until_ended(started)
    assert (set(os.listdir(folder)), os.listdir(temporary)) == (files, [])
