"""Lists in requests that are the sender's own: the world knows which have grown since they were sent."""

from typing import Any

import pytest

from raftkit.worlds.messages import GrownList, RpcRequest

ARGS = """
from dataclasses import dataclass
import collections
@dataclass
class Plain:
    term: int
    entries: list
@dataclass(slots=True)
class Slots:
    term: int
    entries: list
Named = collections.namedtuple("Named", "term entries")
Record = lambda term, entries: {"term": term, "entries": entries}
"""
SENDS = """
def begin(self):
    self.log = ["a"]
def send(self, entries):
    self.peers[1].call("take", {kind}(1, entries))
def start(self, command):
    threading.Thread(target=self.send, args=({entries},)).start()
    self.log.append(command)
    return 1, 1, True
def take(self, args):
    return True
"""


@pytest.mark.parametrize("kind", ["Plain", "Slots", "Named", "Record"])
@pytest.mark.parametrize(
    ("entries", "grown"), [("self.log", [(2, 3)]), ("self.log[:]", [])], ids=["its-own", "a-copy"]
)
def test_a_list_that_has_grown_since_it_was_sent_is_known(
    hand: Any, kind: str, entries: str, grown: list[tuple[int, int]]
) -> None:
    """As soon as there is a reply: the sender may look at its request again."""
    world = hand(SENDS.replace("{kind}", kind).replace("{entries}", entries), before=ARGS)
    world.create(0)
    world.create(1)
    world.start("b")
    request = next(output for output in world.said if isinstance(output, RpcRequest))
    world.start("c")
    assert world.world.grown_lists() == []
    world.carry([request])
    assert [(each.sent, each.now) for each in world.world.grown_lists()][:1] == grown
    assert all(
        type(each) is GrownList and (each.server, each.target) == (0, 1) for each in world.world.grown_lists()
    )
