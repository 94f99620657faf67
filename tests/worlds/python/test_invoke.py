"""The Python world declares the optional parts of a Raft, calls their methods, and checks the answers."""

import msgspec
import pytest

from raftkit.model import ChangeRule, OptionalParts
from raftkit.worlds.messages import Answer, CreateServer, Declared, Invoke
from raftkit.worlds.sandbox._messages import Advanced
from raftkit.worlds.sandbox._output_validation import InvalidOutput, OutputValidator

pack = msgspec.msgpack.encode
CHANGES = """
    def __init__(self, peers, me, persister, apply_ch, voters): self.members = Members(voters)
    def change_members(self, voters, learners):
        self.members = Members(set(voters), learners)
        return True
    def get_members(self): return self.members
"""


def invoke(world, method, *args):
    return world.ask(Invoke(world.call(), 0, method, pack(args)))


def test_a_raft_of_the_lab_declares_nothing(hand):
    assert [type(output) for output in hand().create()] == [Answer]


@pytest.mark.parametrize(
    "method",
    [
        "def read_index(self): return time.sleep(0.5) or 7",
        "async def read_index(self): return await sleep(0.5, 7)",
    ],
)
def test_a_read_may_wait(hand, method):
    world = hand(method, before="from asyncio import sleep")
    assert world.create()[0] == Declared(0, 1, OptionalParts(reads=True))
    assert invoke(world, "read_index") == 7


def test_a_raft_that_changes_members_gets_its_first_voters(hand):
    world = hand(CHANGES)
    world.world.send(CreateServer(1, 0, 1, 3, b"", b"", voters=(0, 1)))
    assert world.run()[0].parts.changes is ChangeRule.SINGLE
    assert invoke(world, "get_members") == [[0, 1], [], []]
    assert invoke(world, "change_members", [1, 0], [2]) is True
    assert invoke(world, "get_members") == [[0, 1], [2], []]


@pytest.mark.parametrize(
    ("method", "value"),
    [
        ("read_index", "-1"),
        ("read_index", "False"),
        ("get_members", "[0, 1, 2]"),
        ("get_members", "([3], [], [])"),
    ],
)
def test_a_wrong_answer_breaks_the_contract(hand, method, value):
    world = hand(f"def {method}(self): return {value}")
    world.create()
    (raised,) = invoke(world, method)
    assert (raised.kind, raised.summary) == ("ContractBroken", f"server 0: {method}() returned {value}")


@pytest.mark.parametrize(
    ("method", "good", "bad"),
    [
        ("read_index", Answer(2, 0, pack(None)), Answer(2, 0, pack(-1))),
        ("get_members", Answer(2, 0, pack([[2], [], []])), Answer(2, 0, pack([[3], [], []]))),
        ("read_index", *(Declared(0, 1, OptionalParts(lease_drift_ppm=ppm)) for ppm in (0, 1_000_000))),
    ],
)
def test_the_outputs_of_an_isolated_world_are_checked(method, good, bad):
    def check(output):
        validator = OutputValidator()
        validator.sent(CreateServer(1, 0, 1, 3, b"", b""))
        validator.sent(Invoke(2, 0, method, pack([])))
        validator.check(Advanced(now_ns=0, next_ns=0, outputs=[output]), 0, 0)

    check(good)
    with pytest.raises(InvalidOutput):
        check(bad)
