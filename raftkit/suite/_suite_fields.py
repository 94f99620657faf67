"""Reads the fields of a suite that change its tests: ``other_sizes``, ``editions`` and ``slow_places``.

``other_sizes`` says how the tests run on an app that has a fixed number of servers, and ``editions`` how they differ
for the Go labs of some years. A suite's ``slow_places`` stands for that field in its tests.
"""

import re
from collections.abc import Callable
from dataclasses import replace

import msgspec

from raftkit.suite._field_types import words
from raftkit.suite._model import Test
from raftkit.suite._step import Step, check_steps
from raftkit.suite._yaml_nodes import (
    Mapping,
    Scalar,
    Sequence,
    SourceLocation,
    YamlNode,
    describe,
    is_true,
    items_of,
    read_each,
    split_mapping,
)
from raftkit.suite.expressions import Budget, Scope

_YEARS = re.compile(r"(\d{4})(?:\.\.(\d{4}))?", re.ASCII)
FIELD = "slow_places"


class OtherSizes(msgspec.Struct, frozen=True):
    """One entry of ``other_sizes``. Without steps, it uses those of its test."""

    sizes: frozenset[int]
    steps: tuple[Step, ...]
    place: SourceLocation


def read_other_sizes(
    test: str,
    node: YamlNode,
    read_size: Callable[[YamlNode], int],
    read_steps: Callable[[YamlNode], tuple[Step, ...]],
) -> OtherSizes:
    """Read the entry of a test, which may have mistakes itself."""
    fields = split_mapping(node, ("servers", "steps"), f"the other sizes of `{test}`", required=("servers",))
    listed = items_of(fields["servers"], "a list of numbers", "servers: [5, 7]")
    sizes = frozenset(read_each(listed, read_size))
    return OtherSizes(sizes, read_steps(fields["steps"]) if "steps" in fields else (), node.place)


def with_other_sizes(test: Test, entry: OtherSizes, budget: Budget) -> Test:
    """Add its entry to a test, and check the steps for each size."""
    if test.drawn or test.voters or test.timeouts or test.clerks:
        raise entry.place.error(
            "a test with `draw`, `voters`, `timeouts` or `clerks` cannot have other sizes"
        )
    sizes, steps = tuple(sorted(entry.sizes - {test.servers})), entry.steps or test.steps
    for size in sizes:
        check_steps(steps, Scope(size, budget=budget))
        for fault in test.background:
            fault.check(Scope(size, budget=budget))
    return replace(test, other_sizes=sizes, other_steps=steps)


def read_years(key: Scalar) -> range:
    """Read ``2021`` or ``2025..2026``."""
    found = _YEARS.fullmatch(key.text)
    years = range(int(found[1]), int(found[2] or found[1]) + 1) if found else range(0)
    if not years:
        raise key.place.error(f"expected a year or a range such as 2025..2026, found {describe(key)}")
    return years


def with_changes(test: YamlNode, changes: YamlNode) -> Mapping:
    """Return a test in which an edition's fields replace its own."""
    assert isinstance(test, Mapping)  # it has been read
    if not isinstance(changes, Mapping):
        raise changes.place.error(f"expected the fields of a test that differ, found {describe(changes)}")
    if "seeds" in changes.entries:
        # A session plans its runs from the test itself. Only the runner child looks at editions.
        key, _ = changes.entries["seeds"]
        raise key.place.error("`seeds` is the same in all editions", advice="move it to the test")
    return Mapping(test.entries | changes.entries, changes.place)


def with_switch_in_tests(document: Mapping) -> Mapping:
    """Move the field from a suite into the tests that it names, unless they have their own.

    Raises:
        SuiteError: It is neither ``true``, ``false`` nor a list of the suite's tests.
    """
    entries = dict(document.entries)
    heading, tests = entries["tests"]
    if FIELD not in entries or not isinstance(tests, Mapping):
        return document
    key, value = entries.pop(FIELD)
    if isinstance(value, Sequence):
        names = words(value, tuple(tests.entries))
    else:
        names = tuple(tests.entries) if is_true(value) else ()
    switched = dict(tests.entries)
    for name in names:
        title, body = switched[name]
        if isinstance(body, Mapping):
            fields = {FIELD: (key, Scalar("true", False, value.place)), **body.entries}
            switched[name] = title, Mapping(fields, body.place)
    return Mapping(entries | {"tests": (heading, Mapping(switched, tests.place))}, document.place)
