"""Adapters with threads and with asyncio offer the optional parts that their subclass has written."""

import re

import msgspec
import pytest

from raftkit.contract import check_interface
from raftkit.errors import ContractError
from raftkit.model import ChangeRule, OptionalParts
from raftkit.worlds.messages import Answer, CreateServer, Declared, Invoke

SECOND_NS = 1_000_000_000
ADAPTER = """
from raftkit.contract import Members
from raftkit.contract.adapter import Adapter

class Raft(Adapter):
    changes = "joint"
    transport_keeps_order = False
    def open(self): self.tokens, self.members, self.leader = [], Members(self.first_voters), 0
    def step(self, sender, kind, message): pass
    def propose(self, command): return None
    def state(self): return 1, self.me == self.leader
    def tick(self):
        if self.me == 0 and self.tokens:
            self.read_done(self.tokens[-1], self.tokens[-1])
    def begin_read(self, token): self.tokens.append(token)
    def begin_change(self, voters, learners):
        self.members = Members(voters, learners)
        return True
    def current_members(self): return self.members
    def begin_transfer(self, to): self.leader = to
"""


def with_asyncio(text):
    text = text.replace("adapter import Adapter", "async_adapter import AsyncAdapter as Adapter")
    return re.sub("def (open|tick|step|propose|begin_)", r"async def \1", text)


@pytest.fixture(params=[str, with_asyncio], ids=["threads", "asyncio"])
def world_of(request, tmp_path, hand_for):
    def make(text=ADAPTER):
        (tmp_path / "raft.py").write_text(request.param(text))
        return hand_for(tmp_path / "raft.py")

    return make


def invoke(world, server, method, *args):
    return world.ask(Invoke(world.call(), server, method, msgspec.msgpack.encode(args)), 2 * SECOND_NS)


def test_the_methods_declare_the_parts(world_of):
    parts = OptionalParts(reads=True, changes=ChangeRule.JOINT, transfers=True)
    assert world_of().create()[0] == Declared(0, 1, parts)


def test_methods_with_other_parameters_declare_nothing(world_of):
    text = re.sub(r"(def begin_\w+\(self)", r"\1, own", ADAPTER).replace("self.first_voters", "[]")
    assert [type(output) for output in world_of(text).create()] == [Answer]


def test_a_read_ends_with_read_done_and_no_token_recurs_after_a_restart(world_of):
    """This adapter answers with the token, at each tick."""
    world, tokens = world_of(), []
    for _ in range(2):
        world.create()
        tokens += [invoke(world, 0, "read_index"), invoke(world, 0, "read_index")]
        world.kill()
    assert len(set(tokens) - {None}) == 4


def test_a_read_that_the_library_drops_is_refused(world_of):
    world = world_of()
    world.create(1)
    assert invoke(world, 1, "read_index") is None


def test_only_a_leader_is_asked_to_change_members(world_of):
    world = world_of()
    world.world.send(CreateServer(1, 0, 1, 3, b"", b"", voters=(0, 1)))
    world.run()
    assert invoke(world, 0, "get_members") == [[0, 1], [], []]
    assert invoke(world, 0, "change_members", [0, 1], [2]) is True
    invoke(world, 0, "transfer_leadership", 1)
    assert invoke(world, 0, "change_members", [0], []) is False
    assert invoke(world, 0, "get_members") == [[0, 1], [2], []]


def test_a_leader_may_refuse_a_command(world_of):
    world = world_of()
    world.create()
    assert world.start() == [-1, 1, False]


@pytest.mark.parametrize(
    ("old", "new", "phrase"),
    [
        ("current_members", "members_now", "no method current_members"),
        ("def begin_read", "async def begin_read", "is async"),
    ],
)
def test_an_incomplete_part_is_refused(old, new, phrase):
    module = {"__name__": "raft"}
    exec(ADAPTER.replace(old, new), module)
    with pytest.raises(ContractError, match=phrase):
        check_interface(module["Raft"], file="raft.py")
