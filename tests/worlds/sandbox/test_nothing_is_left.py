"""Nothing is left behind, whoever dies first, and whatever a child has started."""

import os
import signal
import subprocess
import sys
import time
from functools import partial
from pathlib import Path

import pytest
from waiting import children, is_alive, wait_for, wait_until_ended

from raftkit.contract import locate
from raftkit.model import Limits
from raftkit.runner.child.watchdog import Watchdog
from raftkit.worlds.sandbox import SandboxProcess, spawn_request_for
from raftkit.worlds.sandbox._zygote_client import ZygoteClient

pytestmark = pytest.mark.slow

HOSTILE = Path(__file__).parent / "hostile"
SCRIPT = """
import sys, time
from functools import partial
from raftkit.contract import locate
from raftkit.model import Limits
from raftkit.runner.child.watchdog import Watchdog
from raftkit.worlds.messages import CreateServer
from raftkit.worlds.sandbox import SandboxWorld, SandboxProcess, _zygote_client, spawn_request_for

limits = Limits(idle_seconds=600.0, cpu_seconds=600.0)
order = spawn_request_for(locate(sys.argv[1]), "1", limits)
world = SandboxWorld(SandboxProcess(order, limits, partial(Watchdog, limits)))
print(_zygote_client.zygote_client._zygote.pid, world._process._pid, flush=True)
world.send(CreateServer(1, 0, 1, 3, b"", b""))
world.run_until(10)
"""


@pytest.mark.parametrize("victim", ["judge", "zygote", "world"])
@pytest.mark.sandbox
def test_whoever_dies_takes_the_world_along(victim: str) -> None:
    """A world that ignores every signal and hangs in C, while the judge, the zygote or the world is killed."""
    judge = subprocess.Popen(
        [sys.executable, "-c", SCRIPT, str(HOSTILE / "ignores_signals.py")],
        stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True,
    )  # fmt: skip
    assert judge.stdout is not None
    zygote, world = map(int, judge.stdout.readline().split())
    time.sleep(0.3)
    assert is_alive(world)
    os.kill({"judge": judge.pid, "zygote": zygote, "world": world}[victim], signal.SIGKILL)
    try:
        wait_until_ended([world])
        judge.wait(timeout=120)
        wait_until_ended([zygote])
    finally:
        judge.kill()
        judge.wait()
        judge.stdout.close()


LOCKED_IN_LATE = """
import os, sys
from raftkit.worlds.sandbox._supervisor import LIFELINE, _die_with_keeper

lifeline, keepers_end = os.pipe()
os.set_blocking(lifeline, False)
os.dup2(lifeline, LIFELINE)
if sys.argv[1] == "dead":
    os.close(keepers_end)
_die_with_keeper()
print("runs")
"""


@pytest.mark.parametrize(("keeper", "printed"), [("alive", b"runs\n"), ("dead", b"")])
def test_a_world_whose_keeper_died_during_the_lock_down_runs_no_code(keeper, printed):
    assert subprocess.check_output([sys.executable, "-c", LOCKED_IN_LATE, keeper]) == printed


# Another thread takes SIGCHLD, so it interrupts no system call of the main thread. The same happens by chance
# when the signal arrives just before the call.
UNINTERRUPTED_ZYGOTE = """
import signal, threading, warnings
from raftkit.worlds.sandbox import zygote

warnings.simplefilter("ignore", DeprecationWarning)  # about a fork in a process with threads
threading.Thread(target=threading.Event().wait, daemon=True).start()
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
zygote.main()
"""


@pytest.mark.sandbox
def test_a_keeper_is_reaped_although_its_signal_does_not_interrupt_the_zygote(tmp_path, monkeypatch):
    (tmp_path / "uninterrupted_zygote.py").write_text(UNINTERRUPTED_ZYGOTE)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    limits = Limits()
    order = spawn_request_for(locate(str(HOSTILE / "base.py")), "1", limits)
    zygote = ZygoteClient(module="uninterrupted_zygote")
    try:
        process = SandboxProcess(order, limits, partial(Watchdog, limits), zygote)
        wait_for(lambda: len(children(zygote._zygote.pid)) == 1)  # only the keeper
        process.end()
        wait_for(lambda: not children(zygote._zygote.pid))
    finally:
        zygote.close()
