"""Each timeout that a server draws after its first can be its shortest, middle or longest."""

import re
import shutil

import pytest

from raftkit.cli.commands import run
from raftkit.commands.explore.bounds import ALL, Bounds
from raftkit.commands.explore.fault_moments import find_other_timeouts
from raftkit.commands.explore.planned_run import Story
from raftkit.model import MS
from raftkit.support.paths import impls_dir
from raftkit.trace import RpcDelivered, RpcReplied, RpcSent, TestEnded, TimeoutDrawn

pytestmark = pytest.mark.slow

BOUNDS = Bounds(shortest_ms=300)
END = TestEnded(2_000 * MS, "passed", "")
YIELDS_AFTER_A_LEADER = """
from reference import CANDIDATE, Raft as Reference

class Raft(Reference):
    has_followed = False

    def append_entries(self, args):
        self.has_followed = True
        return super().append_entries(args)

    def request_vote(self, args):
        with self._lock:
            if self.has_followed and self.role == CANDIDATE and args.term == self.current_term:
                self.voted_for = None
        return super().request_vote(args)
"""


def heartbeat(at_ms, *, reply_term=1):
    call = (at_ms * MS, at_ms, 0, 1, "append_entries")
    return [RpcSent(*call, 9, {"term": 1}), RpcDelivered(*call), RpcReplied(*call, 9, {"term": reply_term})]


def found(*events, order=(0, 1, 2)):
    strikes = find_other_timeouts([*events, END], Story(order=order), BOUNDS)
    return [(strike.at_ns // MS, *strike.step.values()) for strike in strikes]


def test_the_timeout_after_the_last_heartbeat_gets_the_two_other_lengths():
    events = [*heartbeat(100), TimeoutDrawn(100 * MS, 1), *heartbeat(200), TimeoutDrawn(200 * MS, 1)]
    assert found(*events) == [(500, "1", "200ms", "shortest"), (500, "1", "200ms", "longest")]


def test_a_place_between_the_lengths_gets_all_three():
    assert len(found(TimeoutDrawn(200 * MS, 1), order=(0, 1, 2, 3))) == 3


def test_an_old_leaders_heartbeat_replaces_no_timeout():
    assert found(TimeoutDrawn(100 * MS, 1), *heartbeat(200, reply_term=2))


@pytest.mark.parametrize(
    "events",
    [
        pytest.param([TimeoutDrawn(0, 1)], id="first"),
        pytest.param([TimeoutDrawn(100 * MS, 0), *heartbeat(101)], id="leads"),
        pytest.param([TimeoutDrawn(1_800 * MS, 1)], id="run ends"),
    ],
)
def test_a_timeout_that_cannot_end_or_is_the_first_is_left_alone(events):
    assert found(*events) == []


def test_the_last_line_says_how_many_were_changed():
    assert "later" not in str(Bounds())
    assert str(Bounds(later_timeouts=2)).endswith("middle and longest values, at most 2 changed in each run")
    assert str(Bounds(later_timeouts=ALL)).endswith("middle and longest values, in all combinations")


@pytest.mark.nightly
@pytest.mark.sandbox
def test_two_followers_that_time_out_together_show_a_bug(tmp_path, monkeypatch, capsys):
    """No fixed order shows it. The suite that is written shows it again, and the reference passes that suite."""
    monkeypatch.chdir(tmp_path)
    shutil.copy(impls_dir() / "reference/raft.py", "reference.py")
    (tmp_path / "yields.py").write_text(YIELDS_AFTER_A_LEADER)
    command = ["explore", "2A", "--only", "cut", "--impl", "yields.py", "-j", "1"]
    assert run(command) == 0
    assert run([*command, "--later-timeouts", "1"]) == 1
    told = capsys.readouterr().out
    assert "S0 is cut off" in told
    assert re.search(r"At t=\S+, S\d picks its \w+ timeout\.", told)
    assert "no run with fewer changes fails" in told
    assert run(["test", "explored.yaml", "--seed", "1", "--impl", "yields.py"]) == 1
    assert run(["test", "explored.yaml", "--seed", "1", "--impl", "yields.py", "--isolate"]) == 1
    assert run(["test", "explored.yaml", "--seed", "1", "--impl", "reference.py"]) == 0


def test_a_number_of_timeouts_is_needed(capsys):
    assert run(["explore", "--later-timeouts", "many"]) == 4
    assert "from 0 to 20, or all" in capsys.readouterr().err
