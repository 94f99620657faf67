"""``pickle.dumps`` in a space: the bytes of pickle itself, whatever became of the log since the last save."""

import pickle
from collections import namedtuple
from dataclasses import dataclass
from random import Random
from typing import Any

import pytest

from raftkit.simulator.stdlib._pickle import PickleMemory, _Written

STEPS = 100
LONG = 3_000
"""Entries of which some pickles take more than one frame, and all lists more than one batch."""


@dataclass
class Entry:
    term: int
    command: Any


@dataclass(slots=True)
class Slotted:
    term: int
    command: Any


Pair = namedtuple("Pair", "term command")
KINDS = {
    "dataclass": Entry,
    "slots": Slotted,
    "namedtuple": Pair,
    "tuple": lambda term, command: (term, command),
    "dict": lambda term, command: {"term": term, "command": command},
}
SHAPES = {
    "tuple": lambda term, log: (term, None, log),
    "list": lambda term, log: [term, None, log],
    "log in a list": lambda term, log: [term, log, None],
    "longer tuple": lambda term, log: (term, 2, 3, True, log),
    "dict": lambda term, log: {"term": term, "voted_for": 1, "log": log},
    "log in a tuple": lambda term, log: (term, None, log, 0, term - 1),
    "log in a dict": lambda term, log: {"term": term, "log": log, "voted_for": 1, "base": 0},
    "log before a name of its entries": lambda term, log: {"log": log, "term": term},
}


@pytest.mark.parametrize("shape", SHAPES)
@pytest.mark.parametrize("kind", KINDS)
def test_the_bytes_are_pickles_own(kind, shape):
    """A log that grows, loses its tail, is compacted, copied, and changed in place; commands that come again."""
    random, memory = Random(f"{kind}/{shape}"), PickleMemory()
    again = ["x", "y", b"z", None, 2.5]
    term, log = 1, [KINDS[kind](1, index) for index in range(random.choice([20, LONG]))]
    for _ in range(STEPS):
        chance = random.random()
        if chance < 0.05:
            del log[-random.randrange(1, 5) :]
        elif chance < 0.1:
            term += random.choice([1, 300])
        elif chance < 0.13:
            log = log[len(log) // 3 :]
        elif chance < 0.16:
            log = list(log)
        elif chance < 0.2 and kind in ("dataclass", "slots"):
            random.choice(log).command = "changed"
        else:
            for _ in range(random.choice([1, 1, 30])):
                command = random.choice([random.randrange(1 << 40), random.choice(again), f"s{chance}"])
                log.append(KINDS[kind](term, command if random.random() < 0.9995 else [command]))
        state = SHAPES[shape](term, log)
        assert memory.dumps(state) == pickle.dumps(state)


@pytest.mark.parametrize("shape", [shape for shape in SHAPES if "before" not in shape])
@pytest.mark.parametrize("entry", [Entry, Slotted])
def test_a_log_that_grows_is_not_written_anew(entry, shape, monkeypatch):
    """Else the memory would be for nothing."""
    written = []
    once = _Written.__init__
    monkeypatch.setattr(_Written, "__init__", lambda self, *rest: (written.append(1), once(self, *rest))[1])
    memory, log = PickleMemory(), [entry(1, 0)]
    for index in range(900):
        log.append(entry(1, index))
        state = SHAPES[shape](1, log)
        assert memory.dumps(state) == pickle.dumps(state)
    assert len(written) == 1


class Own:
    """It has a say in how it is pickled."""

    def __init__(self, number: int) -> None:
        self.number = number

    def __getstate__(self) -> Any:
        return {"number": self.number + len(LOG)}


LOG: list[Own] = []


def test_a_class_that_pickles_itself_is_asked_each_time():
    """Its answer may depend on anything."""
    memory = PickleMemory()
    for number in range(50):
        LOG.append(Own(number))
        assert memory.dumps((1, LOG)) == pickle.dumps((1, LOG))


def test_options_and_protocols_are_those_of_pickle():
    """They are rare, and cost what they cost."""
    memory, log = PickleMemory(), [(1, index) for index in range(100)]
    for protocol in (None, 0, 2, 4, 5, -1, 5, 5, 4, 4):
        assert memory.dumps((1, log), protocol) == pickle.dumps((1, log), protocol)
    assert memory.dumps((1, log), fix_imports=False) == pickle.dumps((1, log), fix_imports=False)
    with pytest.raises(TypeError):
        memory.dumps((1, [*log, (1, open)], 2), 9, what=1)
