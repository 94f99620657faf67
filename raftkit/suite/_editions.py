"""The field ``editions`` of a suite: how its tests differ for the Go labs of some years."""

import re

from raftkit.suite._yaml_nodes import Mapping, Scalar, YamlNode, describe

_YEARS = re.compile(r"(\d{4})(?:\.\.(\d{4}))?", re.ASCII)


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
