"""What runs beside a submission cannot look into it, also where the kernel has no namespaces for us."""

import ctypes
import os
from pathlib import Path

import pytest
from container import has_level

from raftkit.worlds.sandbox import Level
from raftkit.worlds.sandbox._lockdown import lock_down
from raftkit.worlds.sandbox._spawn_request import SpawnRequest

PR_GET_DUMPABLE = 3


@pytest.mark.skipif(not has_level(Level.FILTERED), reason="this machine has no Landlock")
@pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning")  # by xdist
def test_a_worlds_process_shows_its_memory_to_nobody(tmp_path: Path) -> None:
    """Processes of one user may otherwise read each other."""
    order = SpawnRequest(
        path=str(tmp_path / "raft.py"),
        roots=[str(tmp_path)],
        module="raft",
        cwd=os.getcwd(),
        hidden=[],
        memory_bytes=1 << 30,
        cpu_seconds=60,
    )
    child = os.fork()
    if child == 0:
        code = 99
        try:
            lock_down(order, Level.FILTERED)
            code = ctypes.CDLL(None).prctl(PR_GET_DUMPABLE)
        finally:
            os._exit(code)
    _, status = os.waitpid(child, 0)
    assert os.waitstatus_to_exitcode(status) == 0
