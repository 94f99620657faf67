"""A killed process loses no line of its trace."""

import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing

import pytest

from raftkit.trace import read_trace
from raftkit.trace.line_buffer import ChildLines

pytestmark = pytest.mark.slow

CHILD = """
import os, pathlib, signal, sys
from raftkit.trace import Trace, Warned
from raftkit.trace.line_buffer import share_with_parent

share_with_parent(int(sys.argv[1]))
path = pathlib.Path(sys.argv[2])
earlier = Trace(path.with_name("earlier"))
earlier.emit(Warned(-1, "a line of the test before" * 100))
earlier.close()
trace = Trace(path)
for number in range({events}):
    trace.emit(Warned(number, "x" * {length}))
os.kill(os.getpid(), signal.SIGKILL)
"""


def kill_child(descriptor, path, events, length=10):
    command = [
        sys.executable,
        "-c",
        CHILD.format(events=events, length=length),
        str(descriptor),
        str(path),
    ]
    assert subprocess.run(command, pass_fds=[descriptor], check=False).returncode == -signal.SIGKILL


def numbers(path):
    return [event.at_ns for event in read_trace(path)]


@pytest.mark.parametrize(("events", "length"), [(1, 10), (5_000, 10), (3, 40_000)])
def test_the_parent_writes_the_missing_lines_once(tmp_path, events, length):
    path = tmp_path / "trace"
    with closing(ChildLines()) as lines:
        kill_child(lines.descriptor, path, events, length)
        assert path.read_bytes().count(b"\n") < events
        lines.write_to(str(path))
        lines.write_to(str(path))
    assert numbers(path) == list(range(events))


def test_lines_are_not_written_after_a_gap(tmp_path):
    path = tmp_path / "trace"
    with closing(ChildLines()) as lines:
        kill_child(lines.descriptor, path, 5_000)
        path.write_bytes(b"")  # as if the disk had been full
        lines.write_to(str(path))
    assert path.read_bytes() == b""


def test_the_parent_may_write_while_the_child_runs(tmp_path):
    path = tmp_path / "trace"
    with closing(ChildLines()) as lines, ThreadPoolExecutor() as pool:
        child = pool.submit(kill_child, lines.descriptor, path, 200_000)
        while wait([child], timeout=0.001).not_done:
            lines.write_to(str(path))
        child.result()
        lines.write_to(str(path))
    assert numbers(path) == list(range(200_000))


def test_without_shared_memory_each_line_is_written_at_once(tmp_path):
    with (tmp_path / "too short").open("w+b") as memory:
        kill_child(memory.fileno(), tmp_path / "trace", 3)
    assert numbers(tmp_path / "trace") == [0, 1, 2]
