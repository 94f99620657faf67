"""How far one can be locked in: each level holds what it says."""

import subprocess
import sys
import time
from contextlib import closing
from functools import partial
from pathlib import Path

import pytest
from container import at_level

from raftkit.contract import locate
from raftkit.errors import ContractError, NoIsolation, RunFailed
from raftkit.model import Limits, Verdict
from raftkit.runner.child.watchdog import Watchdog
from raftkit.worlds.messages import Answer, CreateServer, LogLine, Role
from raftkit.worlds.sandbox import (
    Isolation,
    Level,
    SandboxProcess,
    SandboxWorld,
    _zygote_client,
    spawn_request_for,
)
from raftkit.worlds.sandbox._zygote_client import ZygoteClient

HOSTILE = Path(__file__).parent / "hostile"
REFERENCE = Path(__file__).parents[3] / "impls/reference/raft.py"
LIMITS = Limits(idle_seconds=2.0)


@pytest.fixture(params=[Level.SEALED, Level.CHROOTED, Level.FILTERED])
def level(request):
    """Each level that this machine has."""
    with at_level(request.param):
        yield request.param


def what_it_says(name: str) -> list[str]:
    """All that server 0 of a hostile file logs while it is constructed."""
    order = spawn_request_for(locate(str(HOSTILE / name)), "1", LIMITS)
    world = SandboxWorld(SandboxProcess(order, LIMITS, partial(Watchdog, LIMITS)))
    try:
        world.send(CreateServer(1, 0, 1, 3, b"", b""))
        lines, now_ns = [], 0
        while now_ns < 1_000_000:
            idle = world.run_until(1_000_000)
            now_ns = idle.now_ns
            lines += [output.text for output in idle.outputs if isinstance(output, LogLine)]
        return lines
    finally:
        world.close()


@pytest.mark.slow
def test_sockets_and_processes(level):
    """Refused by the filter wherever there is one; processes by a limit of their own as well."""
    lines = what_it_says("opens_sockets.py")
    assert lines
    assert [line for line in lines if "ESCAPED" in line] == []


@pytest.mark.slow
def test_files(level):
    lines = what_it_says("reads_suites.py")
    assert lines
    assert [line for line in lines if "ESCAPED" in line] == []


@pytest.mark.slow
def test_no_process_is_made_where_isolation_does_not_hold(monkeypatch):
    """This is the last guard, for a caller that has not asked."""
    with closing(ZygoteClient(Level.LIMITED)) as zygote_client:
        monkeypatch.setattr(_zygote_client, "zygote_client", zygote_client)
        with pytest.raises(NoIsolation):
            what_it_says("reads_suites.py")


@pytest.mark.parametrize(
    ("level_name", "files", "holds"),
    [
        (Level.SEALED, True, True),
        (Level.FILTERED, True, True),
        (Level.FILTERED, False, False),
        (Level.LIMITED, False, False),
        (Level.NONE, False, False),
    ],
)
def test_isolation_holds_only_if_files_are_out_of_reach(level_name, files, holds):
    assert Isolation(level_name, files).holds is holds


@pytest.mark.slow
@pytest.mark.sandbox
def test_an_implementation_may_load_slowly(tmp_path, monkeypatch):
    """The process that waits for it makes progress, so that its own watchdog does not end it as hung."""
    from raftkit.runner.instruments import progress
    from raftkit.runner.setup import isolation

    seen, look = [], isolation.Watchdog.look
    monkeypatch.setattr(
        isolation.Watchdog, "look", lambda *args: seen.append(progress.progress()) or look(*args)
    )
    path = tmp_path / "raft.py"
    path.write_text("sum(range(20_000_000))\n" + REFERENCE.read_text())
    assert isolation.check_isolated(str(path)) == str(path)
    assert len({*seen, progress.progress()}) == len(seen) + 1 > 1
    assert progress.progress() == progress.progress()


def test_an_answer_is_progress_although_the_watch_has_just_looked():
    """Servers that each import a large package answer slowly, so that a look always comes just before the answer."""
    from unittest.mock import Mock

    from raftkit.worlds.sandbox._watched_process import WatchedProcess

    process = Mock(progress=0, _beaten=time.monotonic() - 1)
    WatchedProcess._begin(process)
    process._moved.assert_called_once()


@pytest.mark.parametrize("verdict", [Verdict.ERROR, Verdict.BUSY])
def test_only_a_fault_of_the_implementation_refuses_it(monkeypatch, verdict):
    """A machine without time for it says nothing about it."""
    from raftkit.runner.setup import isolation

    def fail(*_):
        raise RunFailed.of("Starved", "no processor time", verdict=verdict)

    monkeypatch.setattr(isolation, "check_in_process", fail)
    if verdict is Verdict.ERROR:
        assert isolation.check_isolated("raft.py") == "raft.py"
    else:
        with pytest.raises(ContractError, match="did not finish"):
            isolation.check_isolated("raft.py")


@pytest.mark.sandbox
def test_shape_is_looked_at_in_there(tmp_path):
    """Top-level code is code: what it does cannot reach us, and what is wrong with it arrives."""
    from raftkit.runner.setup.isolation import check_isolated

    path = tmp_path / "raft.py"
    path.write_text("import posix\nposix._exit(0)\n")
    with pytest.raises(ContractError) as caught:
        check_isolated(str(path))
    assert "did not finish" in caught.value.message
    path.write_text("class Raft: pass\n")
    with pytest.raises(ContractError) as caught:
        check_isolated(str(path))
    assert caught.value.wanted


@pytest.mark.slow
def test_both_halves_of_a_service_can_be_loaded(level, tmp_path):
    """The service lies in the user's folder, and the Raft below it in raftkit's."""
    (tmp_path / "kv.py").write_text((REFERENCE.parents[1] / "kv/kv.py").read_text())
    order = spawn_request_for(locate(str(tmp_path)), "1", LIMITS)
    world = SandboxWorld(SandboxProcess(order, LIMITS, partial(Watchdog, LIMITS)))
    try:
        world.send(CreateServer(1, 0, 1, 3, b"", b"", role=Role.KV_SERVER))
        assert [type(output) for output in world.run_until(100_000_000).outputs] == [Answer]
    finally:
        world.close()


@pytest.mark.slow
def test_the_zygote_begins_without_the_python_world():
    """Each process of a Go lab begins as a fork of it, which takes longer the more it has imported."""
    code = "import sys, raftkit.worlds.sandbox.zygote; sys.exit('raftkit.worlds.python' in sys.modules)"
    assert subprocess.run([sys.executable, "-c", code], check=False).returncode == 0


ASKS_TWICE = """
import psutil
from raftkit.worlds.sandbox import ZygoteClient
client = ZygoteClient()
own = client.isolation()
assert not psutil.Process().children()
assert client.isolation(starts=True) == own
client.close()
"""


@pytest.mark.slow
def test_a_process_without_threads_finds_the_zygotes_level_without_starting_it():
    subprocess.run([sys.executable, "-c", ASKS_TWICE], check=True)


IGNORES_ITS_CHILDREN = """
import signal
from raftkit.worlds.sandbox import isolation_here
usual = isolation_here()
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
assert isolation_here() == usual
"""


@pytest.mark.slow
def test_the_level_is_the_same_if_sigchld_is_ignored():
    """raftkit inherits that from the program that starts it."""
    subprocess.run([sys.executable, "-c", IGNORES_ITS_CHILDREN], check=True)
