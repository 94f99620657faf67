"""Drawn programs of socket calls get the same data and errors on loopback and between two simulated servers."""

import json
import runpy
import shutil
import sys
import time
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


@pytest.mark.slow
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
