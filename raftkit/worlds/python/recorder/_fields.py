"""Finds the changes in the small fields that can be reached from a server's object.

Objects are read through their dictionaries and slots. No property, comparison or hash of the implementation runs.
"""

from collections import deque
from collections.abc import Callable, Collection, Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from enum import Enum
from functools import cache, lru_cache
from itertools import islice
from operator import attrgetter, is_, itemgetter
from types import MemberDescriptorType, SimpleNamespace
from typing import Any, NamedTuple

from raftkit.invariants.recording.records import Changed, EntriesChanged, TimeKind, TimeValue
from raftkit.model import SECOND
from raftkit.support.own_errors import observer
from raftkit.worlds.python._handles import LocalPeer
from raftkit.worlds.python._tracebacks import presentable

DEEPEST = 4
"""The most names in a path."""
MOST_ELEMENTS = 32
"""The length up to which a list or map of numbers is recorded, and beyond which a log counts as long."""
MOST_FIELDS = 200
"""Of one object, or of one dictionary with strings as keys."""
MOST_PATHS = 1_000
LONGEST_STRING = 60
TUPLE_COLUMNS = 3
"""How many positions of a tuple may hold an entry's term."""
LARGEST = 1 << 63

UNRECORDED: Any = object()
"""Stands for a value that is no scalar."""
_NUMBERS = frozenset({int, bool})
_INERT = frozenset({int, bool, float, str, type(None), LocalPeer})
"""Objects of these types have no recorded fields, and no code of the implementation notices when they are freed."""


def scalar(value: Any) -> Any:
    """Return a value as it is recorded, or ``UNRECORDED``. An enumeration and a class are their names."""
    kind = type(value)
    if kind is int:
        return value if -LARGEST <= value < LARGEST else UNRECORDED
    if kind is bool or value is None:
        return value
    if kind is str:
        return presentable(value, LONGEST_STRING)
    if issubclass(kind, Enum):
        return scalar(vars(value).get("_name_"))
    return scalar(value.__name__) if kind is type else UNRECORDED


def _time(kind: TimeKind, seconds: Any) -> Any:
    is_in_range = type(seconds) in (int, float) and abs(seconds) * SECOND < LARGEST
    return TimeValue(kind, round(seconds * SECOND)) if is_in_range else UNRECORDED


def _field_value(value: Any, layout: "ClassLayout") -> Any:
    """Like ``scalar``, and also for what only fields record: floats, times and timers."""
    kind = type(value)
    if kind is float:
        return value
    if kind is timedelta:
        return _time(TimeKind.DURATION, value.total_seconds())
    if kind is datetime:
        return value.time().isoformat()  # without its zone, which may be the implementation's code
    # Each server has its own copy of `threading`, so the class is known by its name.
    if layout.name == "Timer":
        return _time(TimeKind.RUNNING_TIMER, layout.fields(value).get("interval"))
    if layout.name == "TimerHandle":  # of `loop.call_later`; it is due at this value of `loop.time()`
        return when if type(when := layout.fields(value).get("_when")) is float else UNRECORDED
    return scalar(value)


def is_entry_field(name: str) -> bool:
    """Whether this may be the name of an entry's term or index."""
    return name.strip("_").lower() in ("term", "index", "idx")


@lru_cache(maxsize=1024)
def _find_key(keys: tuple[str, ...], *words: str) -> str | None:
    """Return the key that is one of the words, or else the only one that contains the first word."""
    exact = [key for key in keys if key.strip("_").lower() in words]
    similar = [key for key in keys if words[0] in key.lower()]
    return exact[0] if exact else similar[0] if len(similar) == 1 else None


class ClassLayout:
    """How the objects of one class are read.

    Attributes:
        container: The builtin container that the class is, or is derived from; None for a named tuple.
        has_fields: Whether the objects' fields are recorded.
        protobuf_names: The fields of a message of protobuf, which many apps keep as the entries of their log.
    """

    def __init__(self, kind: type, *, is_own: bool, unrecorded: Collection[str] = ()) -> None:
        self._unrecorded = unrecorded
        attributes = {name: each for base in reversed(kind.__mro__) for name, each in vars(base).items()}
        self.has_fields = (is_own or kind is SimpleNamespace) and not issubclass(kind, Enum | type)
        self.name = kind.__name__
        is_protobuf = any(base.__module__ == "google.protobuf.message" for base in kind.__mro__[1:])
        self.protobuf_names = list(attributes["DESCRIPTOR"].fields_by_name) if is_protobuf else []
        self._attributes = attributes
        self._names = attributes.get("_fields", ()) if issubclass(kind, tuple) else ()
        self._has_dict = kind.__dictoffset__ != 0
        public = {name: each for name, each in attributes.items() if not name.startswith("__")}
        self._slots = {name: each for name, each in public.items() if type(each) is MemberDescriptorType}
        self._defaults = {
            name: each
            for name, each in public.items()
            if not name.isupper() and scalar(each) is not UNRECORDED
        }
        bases = () if self._names else (list, tuple, deque, dict, set, frozenset)
        self.container: Any = next((base for base in bases if issubclass(kind, base)), None)

    def fields(self, value: Any) -> dict[Any, Any]:
        """Return an object's fields by name, without those that code which is not recorded may change."""
        found = self.all_fields(value)
        if self._unrecorded:
            return {name: each for name, each in found.items() if name not in self._unrecorded}
        return found

    def all_fields(self, value: Any) -> dict[Any, Any]:
        """Return an object's fields by name."""
        if self._names:
            return dict(zip(self._names, tuple.__iter__(value), strict=False))
        found = self._defaults.copy()
        if self._has_dict:
            found.update(object.__getattribute__(value, "__dict__"))
        for name, slot in self._slots.items():
            try:
                found[name] = slot.__get__(value)
            except AttributeError:  # it has no value yet
                continue
        return found

    def getter(self, key: Any) -> Callable[[Any], Any] | None:
        """Return a fast way to read one field, if there is one that runs no code of the implementation."""
        if not self.has_fields:
            is_plain = self.container in (dict, list, tuple) and "__missing__" not in self._attributes
            return itemgetter(key) if is_plain else None
        if key in self._slots:
            return self._slots[key].__get__
        has_code = callable(self._attributes.get("__getattr__")) or hasattr(
            self._attributes["__getattribute__"], "__code__"
        )
        is_plain = key in self._names or key in self._defaults or key not in self._attributes
        return attrgetter(key) if type(key) is str and is_plain and not has_code else None


class _Field:
    """What was last seen at a path.

    Attributes:
        settled: The value, if it cannot change without being replaced.
        terms: If it is a log.
        container: The value, if one of the next two is known. Most of a scan would go into reading it again.
        outline: Of a long log: its length and last element. While they stay, most statements cannot have changed it.
        elements: Of a short container that is a log, or whose elements are inert.
    """

    def __init__(self, path: str, name: str) -> None:
        self.path = path
        self.name = name
        self.settled: Any = UNRECORDED
        self.recorded: Any = UNRECORDED
        self.children: dict[str, _Field] = {}
        self.terms: list[int] | None = None
        self.first_index: int | None = None
        self.outline: tuple[int, ...] = ()
        self.container: Any = UNRECORDED
        self.elements: list[Any] = []


class FieldScanner:
    """Compares a server's fields with what they were at the last scan.

    Args:
        layout_of: Says how a class is read. Only the implementation's own classes have recorded fields.
    """

    def __init__(self, layout_of: Callable[[type], ClassLayout]) -> None:
        self.types_in_logs: set[type] = set()
        """Those of all logs so far, and of their entries."""
        self._layout: Callable[[type], ClassLayout] = cache(layout_of)
        self._root = _Field("", "")
        self._paths = 0
        self._open: list[int] = []
        """The addresses of the objects on the way to the present field."""
        self._written: tuple[str, ...] = ()
        self._may_change_terms = self._may_change_indexes = True
        self._changes: list[tuple[Any, ...]] = []

    @observer
    def scan(self, server: Any, written: tuple[str, ...] | None) -> list[tuple[Any, ...]]:
        """Return each change as the type of its record, followed by the record's fields without the stack.

        ``written`` names the fields that a statement may have changed in place; None stands for any.
        """
        self._written, self._changes, self._open = written or (), [], [id(server)]
        self._may_change_terms, self._may_change_indexes = _may_be_of_entries(written)
        self._visit_children(self._root, self._layout(type(server)).all_fields(server))
        return self._changes

    def _visit_children(self, parent: _Field, values: dict[Any, Any]) -> None:
        children = parent.children
        for name, value in values.items():
            child = children.get(name) if type(name) is str else None
            if child is None:
                if (child := self._add_child(parent, name)) is None:
                    continue
            elif child.settled is value or (child.container is value and self._is_unchanged(child)):
                continue
            self._visit(child, value)
        if not children.keys() <= values.keys():
            for name in [name for name in children if name not in values]:
                self._visit(children.pop(name), UNRECORDED)
                self._paths -= 1

    def _is_unchanged(self, field: _Field) -> bool:
        """Whether a container has the very objects of the last scan, and the statement cannot have changed those."""
        if field.outline:
            is_written = self._may_change_terms or field.name in self._written
            return not is_written and self._outline(field.container) == field.outline
        if field.terms is not None and (self._may_change_terms or self._may_change_indexes):
            return False
        now = _elements(field.container)
        return len(now) == len(field.elements) and all(map(is_, now, field.elements))

    def _outline(self, log: Any) -> tuple[int, ...]:
        """Return the length of a log and the address of its last entry; nothing if it is short."""
        base = self._layout(type(log)).container
        if (size := base.__len__(log)) <= MOST_ELEMENTS:
            return ()
        last = next(reversed(dict.values(log))) if base is dict else base.__getitem__(log, -1)
        return size, id(last)

    def _remember_elements(self, field: _Field, container: Any) -> None:
        elements = [*_elements(container)]
        # Other objects must not be kept alive: asyncio reports the exception of a task only when the task is freed.
        if field.terms is not None or _INERT.issuperset(map(type, elements)):
            field.container, field.elements = container, elements

    def _add_child(self, parent: _Field, name: Any) -> _Field | None:
        if type(name) is not str or len(name) > LONGEST_STRING or self._paths >= MOST_PATHS:
            return None
        self._paths += 1
        separator = "." if parent.path and not name.startswith("[") else ""
        child = parent.children[name] = _Field(f"{parent.path}{separator}{presentable(name)}", name)
        return child

    def _visit(self, field: _Field, value: Any) -> None:
        kind = type(value)
        field.container, field.elements, field.outline = UNRECORDED, [], ()
        if kind is _Column:
            self._note_terms(field, *value)
            return
        layout = self._layout(kind)
        children: dict[Any, Any] = {}
        if not layout.has_fields and layout.container is None:
            field.settled, shown = value, _field_value(value, layout)
        elif id(value) in self._open or len(self._open) > DEEPEST:
            field.settled = shown = UNRECORDED
        else:
            field.settled = UNRECORDED
            shown = kind.__name__ if layout.container is None else self._read(field, value, layout, children)
            if layout.has_fields:
                children.update(layout.fields(value))
        if shown is not _IS_LOG:
            self._note(field, shown)
        elif not layout.has_fields and (outline := self._outline(value)):
            field.container, field.outline = value, outline
        if kind is layout.container and len(value) <= MOST_ELEMENTS:
            self._remember_elements(field, value)
        if children or field.children:
            self._open.append(id(value))
            self._visit_children(field, children if len(children) <= MOST_FIELDS else {})
            self._open.pop()

    def _note(self, field: _Field, shown: Any) -> None:
        if field.terms is not None:
            self._note_terms(field, [], None)
            field.terms = None
        if shown is UNRECORDED:
            if field.recorded is UNRECORDED:
                return
            shown = None  # the old value must not seem to last
        # A new timer is a change, even with the same interval.
        is_new_timer = type(shown) is TimeValue and shown.kind is TimeKind.RUNNING_TIMER
        if is_new_timer or type(shown) is not type(field.recorded) or shown != field.recorded:
            field.recorded = shown
            self._changes.append((Changed, field.path, shown))

    def _read(self, field: _Field, value: Any, layout: ClassLayout, children: dict[Any, Any]) -> Any:
        """Return what is recorded of a container, and put the fields below it into ``children``."""
        base = layout.container
        size = base.__len__(value)
        if size == 0:
            if field.terms is None and not any(child.terms is not None for child in field.children.values()):
                return {}
            return self._read_log(field, [], None, children)
        if base in (set, frozenset):
            is_small = size <= MOST_ELEMENTS and set(map(type, base.__iter__(value))) == {int}
            return _numbers(sorted(base.__iter__(value)), [True] * size) if is_small else UNRECORDED
        if base is dict:
            key_kinds = set(map(type, dict.keys(value)))
            if key_kinds == {str} and size <= MOST_FIELDS:
                children.update(dict.items(value))
            if key_kinds != {int}:
                return UNRECORDED
            keys: Sequence[int] = sorted(dict.keys(value))
            elements: Sequence[Any] = [dict.__getitem__(value, key) for key in keys]
        else:
            keys = range(size)
            elements = value if type(value) is list else list(base.__iter__(value))
        last = elements[-1]
        if type(last) in _NUMBERS and "term" not in field.name.lower():
            return _numbers(keys, elements) if size <= MOST_ELEMENTS else UNRECORDED
        has_no_gap, first_index = keys[-1] - keys[0] == size - 1, keys[0] if base is dict else None
        if has_no_gap and self._read_log(field, elements, first_index, children) is _IS_LOG:
            self.types_in_logs.add(type(value))
            return _IS_LOG
        if size > MOST_ELEMENTS:
            return UNRECORDED
        return self._read_by_peer(keys, elements, children)

    def _read_by_peer(self, keys: Sequence[int], elements: Sequence[Any], children: dict[Any, Any]) -> Any:
        """Read a short list or map. Each field of the objects in it becomes a map of its own."""
        for key, element in zip(keys, elements, strict=True):
            for name, each in self._fields_of(element).items():
                if type(name) is str and type(each) in _NUMBERS:
                    children.setdefault(f"[].{name}", {})[key] = each
        is_of_numbers = all(each is None or type(each) in _NUMBERS for each in elements)
        return _numbers(keys, elements) if is_of_numbers else UNRECORDED

    def _read_log(
        self, field: _Field, entries: Sequence[Any], first_index: int | None, children: dict[Any, Any]
    ) -> Any:
        """Note the terms of the entries, and return ``_IS_LOG``; or return ``UNRECORDED``, if they have no terms."""
        if not entries:
            if field.terms is not None:
                self._note_terms(field, [], None)
            children.update(
                {name: _Column([], None) for name, each in field.children.items() if each.terms is not None}
            )
            return _IS_LOG
        last = self._fields_of(entries[-1])
        if 0 in last:
            return self._read_tuples(entries, last, first_index, children)
        names = tuple(name for name in last if type(name) is str)
        if type(entries[-1]) is int:
            terms = _integers(list(entries))
        else:
            terms = None if (key := _find_key(names, "term")) is None else self._column(entries, key)
        if terms is None:
            return UNRECORDED
        if first_index is None and (key := _find_key(names, "index", "idx")) is not None:
            first_index = self._fields_of(entries[0]).get(key)
        self._note_terms(field, terms, first_index if type(first_index) is int else None)
        return _IS_LOG

    def _read_tuples(
        self, entries: Sequence[Any], last: dict[Any, Any], first_index: int | None, children: dict[Any, Any]
    ) -> Any:
        """No name says which number of a tuple is its term. So each position with numbers is recorded as a log."""
        columns = {key: terms for key in last if (terms := self._column(entries, key)) is not None}
        for key, terms in columns.items():
            indexes = [
                other[0]
                for position, other in columns.items()
                if position != key and len(last) > 2 and other[-1] - other[0] == len(other) - 1
            ]
            children[f"[{key}]"] = _Column(
                terms, indexes[0] if indexes and first_index is None else first_index
            )
        return _IS_LOG if columns else UNRECORDED

    def _fields_of(self, element: Any) -> dict[Any, Any]:
        layout = self._layout(type(element))
        if layout.container is dict:
            return {key: each for key, each in dict.items(element) if type(key) is str}
        if layout.container in (tuple, list):
            return dict(zip(range(TUPLE_COLUMNS), layout.container.__iter__(element), strict=False))
        if layout.protobuf_names:
            return {name: getattr(element, name) for name in layout.protobuf_names}
        return layout.fields(element) if layout.has_fields else {}

    def _column(self, entries: Sequence[Any], key: Any) -> list[int] | None:
        """Return one field of all entries, if it holds numbers. The first entry is often a placeholder."""
        first = self._fields_of(entries[0]).get(key)
        kinds = set(map(type, islice(entries, 1, None)))
        self.types_in_logs.update(kinds, [type(entries[0])])
        if len(kinds) == 1 and (getter := self._layout(*kinds).getter(key)) is not None:
            with suppress(AttributeError, LookupError):
                return _integers([first, *map(getter, islice(entries, 1, None))])
        return _integers([first, *(self._fields_of(each).get(key) for each in entries[1:])])

    def _note_terms(self, field: _Field, terms: list[int], first_index: int | None) -> None:
        old = field.terms
        first_index = first_index if first_index is None or -LARGEST <= first_index < LARGEST else None
        if terms == old and first_index == field.first_index:
            return
        kept = 0
        if old and first_index == field.first_index:
            kept = min(len(old), len(terms))
            if old[:kept] != terms[:kept]:
                kept = next(position for position in range(kept) if old[position] != terms[position])
        field.terms, field.first_index, field.recorded = terms, first_index, UNRECORDED
        self._changes.append((EntriesChanged, field.path, kept, tuple(terms[kept:]), first_index))


_IS_LOG: Any = object()
"""Stands for a container whose changes have been noted as those of entries."""


class _Column(NamedTuple):
    """The numbers at one position of a list of tuples, and the index of the first tuple."""

    terms: list[int]
    first_index: int | None


def _elements(container: Any) -> Collection[Any]:
    return [*container, *container.values()] if type(container) is dict else container


@lru_cache(maxsize=1024)
def _may_be_of_entries(written: tuple[str, ...] | None) -> tuple[bool, bool]:
    """Whether a statement may write the term of an entry, as ``entry.log_term = 3`` does; and whether its index."""
    names = "term index" if written is None else " ".join(written).lower()
    return "term" in names, "index" in names


def _numbers(keys: Sequence[int], elements: Sequence[Any]) -> dict[int, int]:
    return {
        key: each
        for key, each in zip(keys, elements, strict=True)
        if type(each) in _NUMBERS and -LARGEST <= min(key, each) <= max(key, each) < LARGEST
    }


def _integers(values: list[Any]) -> list[int] | None:
    """Return the values if all are integers. A first one that is None counts as 0."""
    if values[0] is None:
        values[0] = 0
    if set(map(type, values)) != {int}:
        return None
    distinct = set(values)  # a long log has few terms
    return values if -LARGEST <= min(distinct) <= max(distinct) < LARGEST else None
