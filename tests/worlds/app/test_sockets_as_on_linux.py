"""Drawn programs of socket calls get the same data and errors on loopback and between two simulated servers."""

import json
import runpy
import shutil
import socket
import subprocess
import sys
import time
from itertools import product
from pathlib import Path

import pytest
from app_runs import printed, run_steps, write_adapter
from hypothesis import Phase, given, settings
from hypothesis import strategies as st

PROGRAM = Path(__file__).with_name("programs") / "socket_calls.py"
CODE = runpy.run_path(str(PROGRAM))
PROGRAMS = 300


def programs_of(opening, calls):
    return st.tuples(
        st.just(opening),
        st.lists(st.tuples(st.integers(0, 1), st.sampled_from(calls)), min_size=5, max_size=14),
    )


def drawn_programs():
    """They share one run of the simulator. Each is short enough to be read without shrinking."""
    programs, calls = [], [*CODE["CALLS"], "close", "send", "read all"]
    tcp = st.sampled_from(["tcp"] * 6 + ["not accepted", "closed port"]).flatmap(
        lambda each: programs_of(each, calls)
    )
    # The manual lists this difference: only a server that is down refuses a datagram.
    udp = programs_of("udp", [each for each in calls if each != "close"])

    @settings(max_examples=PROGRAMS, derandomize=True, database=None, phases=[Phase.generate])
    @given(st.integers(0, 3).flatmap(lambda each: udp if each == 3 else tcp))
    def draw(program):
        programs.append(program)

    draw()
    return programs


def on_loopback(program, pause):
    lines = list(CODE["run"](program, [0, 0], [0, 1], lambda: time.sleep(pause)))
    return [[line for number, line in lines if number == side] for side in (0, 1)]


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="the simulated sockets are those of Linux")
def test_data_and_errors_agree(child, tmp_path):
    programs = drawn_programs()
    shutil.copy(PROGRAM, tmp_path / "node.py")
    write_adapter(tmp_path)
    (tmp_path / "programs.json").write_text(json.dumps(programs))
    # A test that counts messages has none that are late or repeated.
    result = run_steps(
        child, tmp_path, "sleep: 100s", "check_rpcs: {at_most: 9999}", servers=2, clock_factor=40
    )
    differences = []
    for program, *sides in zip(programs, printed(result, 0), printed(result, 1), strict=True):
        simulated = [*map(json.loads, sides)]
        # Loopback delivers during the call that sends, unless the machine is very busy.
        if simulated != on_loopback(program, 0) and simulated != (real := on_loopback(program, 0.05)):
            differences.append(f"{program}\n  simulated {simulated}\n  real      {real}")
    assert not differences, "\n".join(differences[:5])


def with_killed_peer(before, after, pause):
    """Make the first calls on both sides, hand side 1 to a process, and kill that."""
    with socket.create_server(("127.0.0.1", 0), backlog=len(before)) as listener:
        ours, theirs = (
            CODE["connect_all"](len(before), me, listener, listener.getsockname()[1]) for me in (0, 1)
        )
    CODE["make_calls"]([*ours, *theirs], before * 2, lambda: time.sleep(pause))
    peer = subprocess.Popen(["sleep", "60"], pass_fds=[side.own.fileno() for side in theirs])
    for side in theirs:
        side.own.close()
    peer.kill()
    peer.wait()
    lines = CODE["make_calls"](ours, after, lambda: time.sleep(pause))
    for side in ours:
        side.own.close()
    return lines


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="the simulated sockets are those of Linux")
@pytest.mark.parametrize("mode", [{}, {"isolate": True, "apart": True}])
@pytest.mark.sandbox
def test_a_killed_peer_ends_its_connections_as_on_linux(child, tmp_path, mode):
    beginnings = [
        [(0, "select"), (1, "select")],
        [(0, "send"), (1, "select")],
        [(0, "send"), (1, "read some")],
        [(0, "send"), (1, "read all")],
        [(1, "send"), (0, "select")],
        [(1, "send"), (0, "send")],
        [(1, "finish"), (0, "send")],
        [(0, "finish"), (1, "select")],
    ]
    endings = [[(0, call) for call in calls] for calls in product(["read all", "send", "error"], repeat=3)]
    before, after = map(list, zip(*product(beginnings, endings), strict=True))
    shutil.copy(PROGRAM, tmp_path / "node.py")
    write_adapter(tmp_path, "saves = True")
    (tmp_path / "killed.json").write_text(json.dumps([before, after]))
    steps = "sleep: 1s", "crash: 1", "sleep: 1s", "check_rpcs: {at_most: 9999}"
    result = run_steps(child, tmp_path, *steps, servers=2, clock_factor=40, **mode)
    simulated = [*map(json.loads, printed(result, 0))]
    assert simulated[0] == ["read all: b''"] * 3
    if simulated != with_killed_peer(before, after, 0):  # the machine may be very busy
        assert simulated == with_killed_peer(before, after, 0.2)
