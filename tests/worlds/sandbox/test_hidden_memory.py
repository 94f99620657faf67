"""What runs beside a submission cannot look into it, also where the kernel has neither namespaces nor Landlock for us."""

import ctypes
import os
from pathlib import Path

import pytest

from raftkit.worlds.sandbox import Isolation, Level
from raftkit.worlds.sandbox import _linux as linux
from raftkit.worlds.sandbox._lockdown import lock_down
from raftkit.worlds.sandbox._spawn_request import SpawnRequest

PR_GET_DUMPABLE = 3


@pytest.mark.skipif(not linux.IS_KNOWN, reason="this is no Linux that we know")
@pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning")  # by xdist
def test_a_worlds_process_shows_its_memory_to_nobody(tmp_path: Path) -> None:
    """Processes of one user may otherwise read each other."""
    order = SpawnRequest(
        str(tmp_path / "raft.py"), [str(tmp_path)], "raft", "", "", os.getcwd(), [], 1 << 30, 60
    )
    child = os.fork()
    if child == 0:
        code = 99
        try:
            lock_down(order, Isolation(Level.LIMITED, False, ()))
            code = ctypes.CDLL(None).prctl(PR_GET_DUMPABLE)
        finally:
            os._exit(code)
    _, status = os.waitpid(child, 0)
    assert os.waitstatus_to_exitcode(status) == 0
