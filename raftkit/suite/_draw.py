"""Tests with the field ``draw``: the seed chooses their dimensions, such as the number of servers or the faults.

Such a test stands for as many ordinary tests as its longest dimension has values. The seed shuffles the values of each
dimension, and deals them out. So every seed tries every value, and other seeds try other combinations; independent
draws would miss a value of eight in every third run. Some values switch a fault off, because one fault can keep another
from having an effect (Groce and others, "Swarm Testing", 2012).

This happens to the YAML nodes, so the rest of raftkit sees ordinary tests.
"""

import re
from random import Random

from raftkit.suite._suite_fields import with_switch_in_tests
from raftkit.suite._yaml_nodes import Mapping, Scalar, Sequence, YamlNode, describe, suggest

MAX_VALUES = 32
MAX_NODES = 200_000
"""Of all drawn tests of a file: a large value that is used many times must not fill the memory."""
_NAME = re.compile(r"[a-z][a-z0-9_]{0,39}", re.ASCII)
_LABEL = re.compile(r"[ -~]{1,40}")

_Value = tuple[str, YamlNode]
"""What a report calls a value, and the value."""


def draw_tests(document: YamlNode, seed: int) -> tuple[YamlNode, dict[str, str]]:
    """Return a suite's document with ordinary tests for those with ``draw``, and what was drawn for each of them.

    Raises:
        SuiteError: A ``draw`` is not well formed. Other mistakes are left to the loader.
    """
    if not isinstance(document, Mapping) or "tests" not in document.entries:
        return document, {}
    document = with_switch_in_tests(document)  # first, because it names a test as the file does
    heading, tests = document.entries["tests"]
    if not isinstance(tests, Mapping):
        return document, {}
    entries: dict[str, tuple[Scalar, YamlNode]] = {}
    drawn: dict[str, str] = {}
    filler = _Filler()
    for key, body in tests.entries.values():
        if not isinstance(body, Mapping) or "draw" not in body.entries:
            entries[key.text] = key, body
            continue
        rest = Mapping({name: entry for name, entry in body.entries.items() if name != "draw"}, body.place)
        for number, values in enumerate(_deal(body.entries["draw"][1], f"{seed}/{key.text}/draw"), 1):
            name = f"{key.text}{number}"
            if name in tests.entries or name in entries:
                raise key.place.error(f"`draw` makes a test `{name}`, but another test has that name")
            entries[name] = Scalar(name, False, key.place), filler.test(rest, values)
            drawn[name] = ", ".join(
                f"{each}: {label}" for each, (label, _) in values.items() if label != "none"
            )
    return Mapping(
        {**document.entries, "tests": (heading, Mapping(entries, tests.place))}, document.place
    ), drawn


def _deal(node: YamlNode, stream: str) -> list[dict[str, _Value]]:
    if not isinstance(node, Mapping) or not node.entries:
        raise node.place.error(
            f"expected settings, each with its choices, found {describe(node)}",
            advice="draw: {servers: [3, 5, 7]}",
        )
    dimensions = {name: _values(key, values) for name, (key, values) in node.entries.items()}
    hands: list[dict[str, _Value]] = [{} for _ in max(dimensions.values(), key=len)]
    for name, values in dimensions.items():
        random, deck = Random(f"{stream}/{name}"), list[_Value]()
        while len(deck) < len(hands):
            deck += random.sample(values, len(values))
        for hand, value in zip(hands, random.sample(deck[: len(hands)], len(hands)), strict=True):
            hand[name] = value
    return hands


def _values(key: Scalar, node: YamlNode) -> list[_Value]:
    if not _NAME.fullmatch(key.text):
        raise key.place.error(f"expected the name of a setting, such as `servers`, found {describe(key)}")
    if (
        isinstance(node, Scalar)
        or not 0 < len(node.items if isinstance(node, Sequence) else node.entries) <= MAX_VALUES
    ):
        raise node.place.error(f"expected 1 to {MAX_VALUES} values, in a list or each under its name")
    pairs = [(item, item) for item in node.items] if isinstance(node, Sequence) else node.entries.values()
    values = []
    for label, value in pairs:
        if not isinstance(label, Scalar) or not _LABEL.fullmatch(label.text):
            raise label.place.error(
                f"reports need a short name for this value, not {describe(label)}",
                advice="write each value under its name: {few: [0], many: [0, 1, 2]}",
            )
        values.append((label.text, value))
    return values


class _Filler:
    """Replaces each ``$name`` by the value of that dimension."""

    def __init__(self) -> None:
        self._left = MAX_NODES

    def test(self, body: Mapping, values: dict[str, _Value]) -> YamlNode:
        """Fill a test. A value may use the dimensions before its own whose values are single words."""
        known: dict[str, YamlNode] = {}
        for name, (_, value) in values.items():
            known[name] = self._fill(
                value, {each: word for each, word in known.items() if isinstance(word, Scalar)}
            )
        return self._fill(body, known)

    def _fill(self, node: YamlNode, known: dict[str, YamlNode]) -> YamlNode:
        self._left -= 1
        if self._left < 0:
            raise node.place.error(
                f"the tests that `draw` generates from this file have more than {MAX_NODES:,} values"
            )
        if isinstance(node, Mapping):
            filled = {name: (key, self._fill(item, known)) for name, (key, item) in node.entries.items()}
            if isinstance(faults := filled.get("background", (node, node))[1], Sequence) and not faults.items:
                del filled["background"]
            return Mapping(filled, node.place)
        if isinstance(node, Sequence):
            items: list[YamlNode] = []
            for (
                item
            ) in node.items:  # a drawn list in a list gives its items, so an empty one switches a fault off
                new = self._fill(item, known)
                items += new.items if isinstance(item, Scalar) and isinstance(new, Sequence) else [new]
            return Sequence(tuple(items), node.place)
        if node.quoted or not node.text.startswith("$"):
            return node
        if (value := known.get(node.text[1:])) is None:
            advice = suggest(node.text, (f"${name}" for name in known))
            raise node.place.error(
                f"`{node.text}` is not a `draw` setting that can be used here", advice=advice
            )
        return self._fill(value, {})
