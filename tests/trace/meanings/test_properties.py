"""What is learned is true: whatever is renamed, and whatever else a message says."""

from collections.abc import Iterable
from pathlib import Path
from random import Random
from typing import Any

import msgspec
import pytest

from raftkit.model import Limits
from raftkit.runner import RunRequest
from raftkit.runner.side_runs.learn_fields import observe, script
from raftkit.trace import Event, RpcReplied, RpcSent
from raftkit.trace.layouts import Layouts
from raftkit.trace.meanings import learn
from raftkit.trace.messages import ENTRY_FIELDS, REPLY_FIELDS, REQUEST_FIELDS, MessageKind, kind_of

pytestmark = pytest.mark.slow

SEEDS = range(60)
REFERENCE = Path(__file__).parents[3] / "impls/reference/raft.py"


@pytest.fixture(scope="module")
def events() -> list[Event]:
    """What the reference says, which calls everything as the paper does."""
    request = RunRequest(suite="", test="", implementation=str(REFERENCE), seed=0, limits=Limits())
    return observe(request, script()[0])[0]


class Disguise:
    """Other names for some fields of each message; some are there twice, and say the same.

    Args:
        random: Decides which.
        strange: The share of fields that get other names.
        twice: The share of these that are there twice.

    Attributes:
        names: The new name of each field that has one, by message and field.
        twins: Fields that are there twice.
    """

    def __init__(self, random: Random, *, strange: float, twice: float) -> None:
        self._random, self._strange, self._twice = random, strange, twice
        self.names: dict[tuple[Any, str], str] = {}
        self.twins: set[tuple[Any, str]] = set()

    def record(self, sort: Any, record: dict[str, Any]) -> dict[str, Any]:
        shown = {}
        for name, value in record.items():
            if (sort, name) not in self.names:
                is_strange = self._random.random() < self._strange
                self.names[sort, name] = f"zz{len(self.names)}" if is_strange else name
                if is_strange and self._random.random() < self._twice:
                    self.twins.add((sort, name))
            if name == "entries":
                value = [self.record("entry", entry) for entry in value]
            shown[self.names[sort, name]] = value
            if (sort, name) in self.twins:
                shown[self.names[sort, name] + "twin"] = value
        return shown

    def event(self, event: Event) -> Event:
        match event:
            case RpcSent():
                args = self.record((kind_of(event.method), "request"), event.args)
                return msgspec.structs.replace(event, args=args)
            case RpcReplied():
                reply = self.record((kind_of(event.method), "reply"), event.reply)
                return msgspec.structs.replace(event, reply=reply)
        return event


def wrong(disguise: Disguise, sort: Any, learned: Iterable[tuple[str, tuple[Any, ...]]]) -> list[str]:
    return [
        f"{sort} {name} at {place}"
        for name, place in learned
        if place != (disguise.names[sort, name],) or (sort, name) in disguise.twins or place == (name,)
    ]


def understood(events: list[Event]) -> dict[str, Layouts]:
    """What was learned of each method; none carries several messages."""
    return {name: found.kinds[0][1] for name, found in learn(events).items()}


def test_no_field_is_taken_for_another(events: list[Event]) -> None:
    """A name that is known is never contradicted, and of two fields that say the same neither is used."""
    for seed in SEEDS:
        disguise = Disguise(Random(f"{seed}/disguise"), strange=0.5, twice=0.2)
        for layouts in understood([disguise.event(event) for event in events]).values():
            mistakes = wrong(disguise, (layouts.kind, "request"), layouts.request.places.items())
            mistakes += wrong(disguise, (layouts.kind, "reply"), layouts.reply.places.items())
            mistakes += wrong(disguise, "entry", layouts.entry.places.items())
            assert (seed, mistakes) == (seed, [])


def test_everything_is_learned_where_nothing_is_said_twice(events: list[Event]) -> None:
    """Else the test above would be content with nothing."""
    disguise = Disguise(Random(1), strange=1, twice=0)
    learned = understood([disguise.event(event) for event in events])
    assert {name: sorted(layouts.request.places) for name, layouts in learned.items()} == {
        "request_vote": sorted(REQUEST_FIELDS[MessageKind.REQUEST_VOTE]),
        "append_entries": sorted(REQUEST_FIELDS[MessageKind.APPEND_ENTRIES]),
    }
    assert sorted(learned["append_entries"].entry.places) == sorted(ENTRY_FIELDS)
    assert sorted(learned["append_entries"].reply.places) == sorted(REPLY_FIELDS[MessageKind.APPEND_ENTRIES])
    assert sorted(learned["request_vote"].reply.places) == sorted(REPLY_FIELDS[MessageKind.REQUEST_VOTE])
