"""An exception of raftkit's own code in a server's thread gives no verdict. Any other is the server's."""

import asyncio
from contextlib import closing
from pathlib import Path

import pytest

from raftkit.model import Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.support.own_errors import observer, own_errors
from raftkit.worlds.app._words import find_word

SUITE = "part: own\ntests:\n  TestStart: {servers: 1, steps: [sleep: 10ms]}\n"
RAFT = """\
import contextlib, logging, threading

class Raft:
    def __init__(self, peers, me, persister, apply_ch):
        {code}
    def start(self, command): return -1, 0, False
    def get_state(self): return 0, False
    def kill(self): pass
"""
LOGS = "logging.warning('up', extra={'peers': [1]})"


def run(folder: Path, code: str) -> Result:
    (folder / "raft.py").write_text(RAFT.format(code=code))
    (folder / "suite.yaml").write_text(SUITE)
    request = RunRequest(
        suite=str(folder / "suite.yaml"),
        test="TestStart",
        implementation=str(folder / "raft.py"),
        seed=1,
        limits=Limits(),
    )
    return run_and_explain(request)


@pytest.fixture
def broken_observer(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let the code that reads a log line's fields raise a TypeError."""
    monkeypatch.setattr("raftkit.worlds.python._server_log._is_simple", None)


@pytest.mark.usefixtures("broken_observer")
@pytest.mark.parametrize("code", [LOGS, f"with contextlib.suppress(BaseException): {LOGS}"])
def test_an_exception_of_an_observer_is_an_error(tmp_path: Path, code: str) -> None:
    assert run(tmp_path, code).verdict is Verdict.ERROR
    assert run(tmp_path, "pass").verdict is Verdict.PASSED


@pytest.mark.parametrize(
    "code", ["threading.Lock().release()", "threading.Event().wait('soon')", f"{LOGS}; Raft(peers, 0, 0, 0)"]
)
def test_misuse_and_recursion_are_the_servers(tmp_path: Path, code: str) -> None:
    assert run(tmp_path, code).verdict is Verdict.CRASHED


def test_code_that_an_observer_calls_is_the_servers() -> None:
    with pytest.raises(ZeroDivisionError):
        observer(lambda: 1 / 0)()
    assert own_errors == []


def test_an_app_may_keep_an_object_without_a_dictionary() -> None:
    with closing(asyncio.new_event_loop()) as loop:
        assert find_word({"peer": loop.create_future()}) is None
