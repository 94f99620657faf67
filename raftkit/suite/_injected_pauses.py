"""The field ``slow_places`` of a whole suite, which stands for that field in its tests."""

from raftkit.suite._booleans import is_true
from raftkit.suite._field_types import words
from raftkit.suite._yaml_nodes import Mapping, Scalar, Sequence

FIELD = "slow_places"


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
