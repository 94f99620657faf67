"""``raftkit debug`` with pdb, with its commands in a pipe."""

import json
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from raftkit_command import run_raftkit
from waiting import PATIENCE_SECONDS

from raftkit.model import seconds

pytestmark = pytest.mark.slow

WRONG = Path(__file__).parents[3] / "impls/mutants/forgets_its_log.py"


@pytest.fixture(scope="module")
def failure(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("user")
    done = run_raftkit("test", "TestPersist12C", "--impl", WRONG, "--seed", "1", cwd=folder)
    assert "raftkit debug" in done.stdout
    return folder / ".raftkit/runs/last/TestPersist12C-1"


def session(failure: Path, typed: str, *options: str) -> list[str]:
    command = [sys.executable, "-m", "raftkit", "debug", str(failure), *options]
    done = subprocess.run(
        command, input=typed.replace("; ", "\n"), capture_output=True, text=True, check=True
    )
    return [each.strip() for each in re.split(r"\(raftkit t=\S+\) ", done.stdout)]


def test_it_stops_before_the_reported_statement_and_goes_back(failure):
    code = json.loads((failure / "result.json").read_text())["failure"]["code"]
    first, me, time, _, other, earlier, threads, last = session(
        failure, "p self._me; time; until 700ms S1; p self._me; time; threads S2; continue"
    )
    assert f"{code['file']}({code['line']})" in first
    assert (int(me), time) == (code["moment"]["server"], f"t={seconds(code['moment']['at_ns'])}")
    assert other == "1"
    assert "t=0.700s" <= earlier < time
    assert set(re.findall(r"^S\d", threads, re.MULTILINE)) == {"S2"}
    assert "\nREPEATED" in last
    assert "note:" not in first + last


def test_the_end_of_the_input_ends_the_session(failure):
    assert session(failure, "p self._me", "--server", "2")[1:] == ["2", ""]


@pytest.mark.nightly
def test_a_stop_after_the_end_is_reported(failure):
    assert "before it reached the breakpoint" in session(failure, "", "--break-at", "99s")[0]


@pytest.mark.parametrize(
    ("option", "said"),
    [
        ("--listen", "only for Go"),
        ("--port=1", "only with --listen"),
        ("--break-on=", "is not understood"),
        ("--break-on=VOTE server=x", "is not understood"),
    ],
)
def test_wrong_options_are_refused(failure, option, said):
    done = run_raftkit("debug", failure, option)
    assert done.returncode == 4
    assert said in done.stderr


@pytest.mark.nightly
def test_an_endless_loop_is_shown_without_running_it_again(tmp_path: Path) -> None:
    shutil.copy(Path(__file__).parents[3] / "impls/reference/raft.py", tmp_path / "reference.py")
    loop = "    def start(self, command):\n        while True: pass\n"
    (tmp_path / "mine.py").write_text(f"from reference import Raft as R\nclass Raft(R):\n{loop}")
    assert (
        run_raftkit("test", "TestBasicAgree2B", "--impl", "mine.py", "--seed", "1", cwd=tmp_path).returncode
        == 1
    )
    assert "mine.py:4" in run_raftkit("why", cwd=tmp_path, timeout=PATIENCE_SECONDS).stdout
    assert (
        "(raftkit t=" in run_raftkit("debug", cwd=tmp_path, input="exit\n", timeout=PATIENCE_SECONDS).stdout
    )


@pytest.mark.nightly
def test_it_does_not_stop_in_a_try_that_a_copy_excuses(tmp_path):
    impls = WRONG.parents[1]
    shutil.copy(impls / "reference/raft.py", tmp_path / "reference.py")
    shutil.copy(impls / "sound/saves_its_vote_ahead.py", tmp_path / "design.py")
    (tmp_path / "mine.py").write_text(
        """from design import Raft as Design
class Raft(Design):
    def start(self, command):
        return super().start(command + 0 // (command - 16))
"""
    )
    done = run_raftkit("test", "TestPersist12C", "--impl", "mine.py", "--seed", "4", cwd=tmp_path)
    assert "ZeroDivisionError" in done.stdout
    failure = tmp_path / ".raftkit/runs/last/TestPersist12C-4"
    screens = session(failure, "continue; " * 200, "--break-on", "request_vote")
    times = [float(time) for time in re.findall(r"-- t=(\S+)s: ", "".join(screens))]
    assert len(times) > 1
    assert times == sorted(times)


@pytest.mark.nightly
def test_a_failure_that_shows_only_after_the_test_is_repeated(tmp_path):
    wrong = WRONG.with_name("does_not_save_its_vote.py")
    done = run_raftkit("test", "TestPersist22C", "--impl", wrong, "--seed", "1", cwd=tmp_path)
    assert "VoteNotSaved" in done.stdout
    first, last = session(tmp_path / ".raftkit/runs/last/TestPersist22C-1", "continue")
    assert "differs" not in first
    assert "\nREPEATED" in last
