"""``pickle`` for those who write their whole log at each save: what has not changed since the last time is copied.

An ordinary first Raft pickles a tuple, a list or a dict of a few numbers and its log. One entry is new, a thousand are
written. Here ``dumps`` remembers the bytes of that list. While its items are the same objects, and hold what they held,
only those behind them are pickled, by a pickler that knows what the others have brought. To look costs a tenth of
pickling objects, and half of pickling tuples.

The result is pickle's own, byte for byte; but who changes an entry in place from 1 to True still finds a 1. Whatever is
not plainly such a log is pickled as ever.
"""

import copyreg
import io
import pickle
from itertools import chain
from operator import attrgetter, is_
from typing import Any

SHORTEST = 32
"""Items from which on a list is worth it."""
_PROTOCOLS = (4, 5)
_HEAD = 2
"""Bytes by which a pickle says its protocol. Then come frames: a byte, the length in eight bytes, and the content."""
_FRAME = 0x95
_FRAME_HEAD = 9
_LONGEST_FRAME = 1 << 16
"""A frame that has more is closed before the next object."""
_BATCH = 1000
"""So many items of a list are written as one batch."""
_PLACEHOLDER = -1.5e300
_PLACEHOLDER_BYTES = pickle.dumps(_PLACEHOLDER, 4)[_HEAD + _FRAME_HEAD : -1] + b"a"
_BARE = frozenset({int, bool, type(None)})
"""Values that a pickle never refers back to."""
_FIXED = _BARE | {float, str, bytes}
"""Values that cannot change."""
_SPECIAL = (
    "__getattribute__", "__getnewargs__", "__getnewargs_ex__", "__getstate__", "__new__", "__reduce__", "__reduce_ex__",
)  # fmt: skip
"""By which a class has a say in how its objects are pickled; that of ``int`` and others is their own ``__new__``."""


class _Unfit(Exception):
    """Nothing can be remembered of this value, or nothing that is remembered helps."""


class PickleMemory:
    """What the last call of ``dumps`` has written."""

    def __init__(self) -> None:
        self._first: Any = None  # of the last long list: who comes twice may come again
        self._written: _Written | None = None

    def dumps(self, obj: Any, protocol: int | None = None, **options: Any) -> bytes:
        """What ``pickle.dumps`` returns."""
        log = _log_of(obj)
        protocol = pickle.DEFAULT_PROTOCOL if protocol is None else protocol
        if log is None or options or protocol not in _PROTOCOLS:
            return pickle.dumps(obj, protocol, **options)
        if self._written is not None:
            try:
                return self._written.grown(obj, log, protocol)
            except _Unfit:
                self._written = None
        if log[0] is not self._first:
            self._first = log[0]
            return pickle.dumps(obj, protocol)
        buffer = io.BytesIO()
        pickler = pickle.Pickler(buffer, protocol)
        pickler.dump(obj)
        data = buffer.getvalue()
        try:
            self._written = _Written(obj, log, protocol, pickler, buffer, data)
        except _Unfit:
            self._first = None
        return data


def _log_of(obj: Any) -> list[Any] | None:
    """The long list in a value that has nothing but numbers beside it."""
    if type(obj) in (tuple, list) and len(obj) < SHORTEST:
        values = obj
    elif type(obj) is dict and all(type(key) is str for key in obj):
        values = tuple(obj.values())
    else:
        return None
    others = [value for value in values if type(value) not in _BARE]
    if len(others) != 1 or type(others[0]) is not list or len(others[0]) < SHORTEST:
        return None
    return others[0]


def _around(obj: Any, log: list[Any], protocol: int) -> tuple[bytes, bytes]:
    """What a pickle of the value has before the items of its log and behind them."""
    small: Any
    if type(obj) is not dict:
        small = type(obj)([_PLACEHOLDER] if value is log else value for value in obj)
    else:
        small = {key: [_PLACEHOLDER] if value is log else value for key, value in obj.items()}
    before, _, behind = pickle.dumps(small, protocol)[_HEAD + _FRAME_HEAD :].rpartition(_PLACEHOLDER_BYTES)
    return before, behind


class _Written:
    """A log that was pickled.

    Args:
        obj: The value that has it.
        pickler: Has just written that to ``buffer``, as ``data``.
    """

    def __init__(
        self,
        obj: Any,
        log: list[Any],
        protocol: int,
        pickler: pickle.Pickler,
        buffer: io.BytesIO,
        data: bytes,
    ) -> None:
        self._protocol = protocol
        self._container = type(obj)
        self._keys = tuple(obj) if type(obj) is dict else ()
        keys = iter(self._keys)
        self._later_keys = frozenset(keys if any(obj[key] is log for key in keys) else ())
        """Those behind the log. Where its items have brought one, a pickle would refer back to that."""
        self._kind = type(log[0])
        if not _is_plain(self._kind):
            raise _Unfit
        self._items: list[Any] = []
        self._records: list[dict[str, Any]] = []  # what the items hold, by name
        self._copies: list[dict[str, Any]] = []  # the same, as it was
        self._slots: dict[str, list[Any]] = {name: [] for name in _slots_of(self._kind)}
        """What the items held in each of their slots."""
        self._note(log)
        frames = _frames(data)
        before, behind = _around(obj, log, protocol)
        content = b"".join(frames)
        if (
            not content.startswith(before + b"(")
            or not content.endswith(b"e" + behind)
            or len(frames[-1]) <= len(behind)
        ):
            raise _Unfit
        self._before = len(before)
        self._frames = [bytearray(frame) for frame in frames]
        """The last one is open: it lacks what comes behind the items."""
        del self._frames[-1][-len(behind) - 1 :]
        self._buffer = buffer
        self._pickler = pickler
        memo = pickler.memo.copy()
        for later in (obj,) if type(obj) is tuple else self._later_keys:  # the next ones come behind again
            del memo[id(later)]
        pickler.memo = memo

    def grown(self, obj: Any, log: list[Any], protocol: int) -> bytes:
        """The pickle of a value that has this log, and what has been added to it.

        Raises:
            _Unfit: It is another log, or there is more to it than new items.
        """
        known = len(self._items)
        keys = tuple(obj) if type(obj) is dict else ()
        before, behind = _around(obj, log, protocol)
        if (
            protocol != self._protocol
            or type(obj) is not self._container
            or len(keys) != len(self._keys)
            or not all(map(is_, keys, self._keys))
            or len(log) < known
            or (len(log) - 1) // _BATCH != (known - 1) // _BATCH
            or (len(self._frames) > 1 and len(before) != self._before)  # then frames end elsewhere
            or not self._is_unchanged(log)
        ):
            raise _Unfit
        self._frames[0][: self._before] = before
        self._before = len(before)
        self._note(log[known:])
        open_frame = self._frames[-1]
        for item in log[known:]:
            open_frame += self._pickled(item)
        last = open_frame + b"e" + behind
        if len(last) > _LONGEST_FRAME:
            raise _Unfit
        data = bytearray((0x80, protocol))
        for frame in (*self._frames[:-1], last):
            data.append(_FRAME)
            data += len(frame).to_bytes(8, "little")
            data += frame
        return bytes(data)

    def _pickled(self, item: Any) -> bytes:
        self._buffer.seek(0)
        self._buffer.truncate()
        self._pickler.dump(item)
        data = self._buffer.getvalue()
        return data[_HEAD + _FRAME_HEAD : -1] if data[_HEAD] == _FRAME else data[_HEAD:-1]

    def _note(self, items: list[Any]) -> None:
        """Remember what items hold, if all of it is fixed."""
        if not {self._kind}.issuperset(map(type, items)):
            raise _Unfit
        records: list[dict[str, Any]] = []
        if issubclass(self._kind, tuple):  # it stays as it is
            held = list(chain.from_iterable(items))
        elif self._slots:
            held = [*self._slots]
            for name, values in self._slots.items():
                new = [getattr(item, name, ...) for item in items]  # an empty slot is not fixed
                values += new
                held += new
        else:
            records = items if self._kind is dict else list(map(vars, items))
            held = list(chain.from_iterable(map(dict.values, records)))
            if self._later_keys and not self._later_keys.isdisjoint(chain.from_iterable(records)):
                raise _Unfit
        if not _FIXED.issuperset(map(type, held)) or not self._later_keys.isdisjoint(held):
            raise _Unfit
        self._items += items
        self._records += records
        self._copies += map(dict.copy, records)

    def _is_unchanged(self, log: list[Any]) -> bool:
        try:
            for name, values in self._slots.items():
                if list(map(attrgetter(name), self._items)) != values:
                    return False
        except AttributeError:
            return False
        return all(map(is_, self._items, log)) and self._records == self._copies


def _is_plain(kind: type) -> bool:
    """Whether what is pickled of such an item is what it holds."""
    is_named_tuple = kind.__bases__ == (tuple,) and hasattr(kind, "_fields")
    if kind in (tuple, dict) or is_named_tuple:
        return True
    has_one_place = bool(kind.__dictoffset__) != bool(_slots_of(kind))
    is_usual = all(getattr(kind, name, None) is getattr(object, name, None) for name in _SPECIAL)
    return has_one_place and is_usual and kind not in copyreg.dispatch_table


def _slots_of(kind: type) -> list[str]:
    """The names of a class's slots: pickle has noted them there when it wrote the first object."""
    return vars(kind).get("__slotnames__") or []


def _frames(data: bytes) -> list[bytes]:
    """What a pickle consists of."""
    frames = []
    at = _HEAD
    while at < len(data):
        if data[at] != _FRAME:  # something so long that it stands between frames
            raise _Unfit
        begin = at + _FRAME_HEAD
        at = begin + int.from_bytes(data[at + 1 : begin], "little")
        frames.append(data[begin:at])
    return frames
