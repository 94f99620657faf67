"""How far one can be locked in: each level holds what it says, and what is missing is said."""

import time
from functools import partial
from pathlib import Path

import pytest

from raftkit.contract import locate
from raftkit.errors import ContractError, RunFailed
from raftkit.model import Limits, Verdict
from raftkit.runner.child.watchdog import Watchdog
from raftkit.worlds.messages import Answer, CreateServer, LogLine, Role
from raftkit.worlds.sandbox import (
    Isolation,
    Level,
    SandboxProcess,
    SandboxWorld,
    _locked_process,
    isolation_here,
    spawn_request_for,
)
from raftkit.worlds.sandbox._zygote_client import ZygoteClient

HOSTILE = Path(__file__).parent / "hostile"
REFERENCE = Path(__file__).parents[3] / "impls/reference/raft.py"
LIMITS = Limits(idle_seconds=2.0)
OURS = isolation_here()


@pytest.fixture(params=[Level.SEALED, Level.FILTERED, Level.LIMITED])
def level(request, monkeypatch):
    """Each level that this machine has."""
    zygote_client = ZygoteClient(request.param)
    if zygote_client.isolation().level is not request.param:
        pytest.skip(f"this machine is {zygote_client.isolation().level}")
    monkeypatch.setattr(_locked_process, "zygote_client", zygote_client)
    yield request.param
    zygote_client.close()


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
    if level is not Level.LIMITED:
        assert [line for line in lines if "ESCAPED" in line] == []


@pytest.mark.slow
def test_files(level):
    """A root of its own or Landlock; without either, files are open, and the warning says so."""
    lines = what_it_says("reads_suites.py")
    escaped = [line for line in lines if "ESCAPED" in line]
    if level is Level.LIMITED:
        assert escaped
    else:
        assert escaped == []


def test_nothing_is_said_where_all_of_it_holds():
    """A warning is for what is missing."""
    assert Isolation(Level.SEALED, True).warning == ""


@pytest.mark.parametrize("level_name", [Level.FILTERED, Level.LIMITED, Level.NONE])
def test_what_is_missing_is_said(level_name):
    """Loud, once a run, and with the reason."""
    warning = Isolation(level_name, False, ("unshare: Operation not permitted",)).warning
    assert warning.startswith(f"--isolate is weaker on this machine ({level_name.value}): ")
    assert "unshare: Operation not permitted" in warning


@pytest.mark.slow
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

    process = Mock(progress=0, _beaten=time.monotonic() - 1, _looked=time.monotonic() + 60)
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
