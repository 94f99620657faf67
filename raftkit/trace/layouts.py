"""Where messages say what, by place rather than by name: for implementations whose names say nothing."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

import msgspec

from raftkit.trace.entry_cache import EntryCache
from raftkit.trace.messages import MessageKind, Place, key_of


class EnumResult(msgspec.Struct, frozen=True):
    """A number or a word by which a reply says yes or no.

    Attributes:
        name: The paper's flag that it stands for.
        place: Where replies have it.
        meanings: The flag by each known value. Another value could be a second kind of success, and is not read.
    """

    name: str
    place: Place
    meanings: Mapping[int | str, bool]

    def flag(self, reply: Any) -> bool | None:
        """What a reply says; None for an unknown value."""
        value = value_at(reply, self.place)
        return self.meanings.get(value) if type(value) in (int, str) else None


def with_result(reply: dict[Any, Any], key: Any, name: str, flag: bool) -> dict[Any, Any]:
    """A reply with the paper's flag. Its enum moves to a record ``result``, where no check takes it for an index."""
    rest = {other: value for other, value in reply.items() if other != key}
    return rest | {name: flag, "result": {key: reply[key]}}


@dataclass(frozen=True, slots=True)
class Layout:
    """Where messages of one sort say what.

    Attributes:
        places: By the paper's names.
        shapes: What such messages look like; one of another shape may be anything.
        opposites: Names whose flag is true there when the paper's is false, such as ``reject`` for ``success``.
        result: The enum that stands for a flag.
    """

    places: Mapping[str, Place] = field(default_factory=dict)
    shapes: frozenset[Any] = frozenset()
    opposites: frozenset[str] = frozenset()
    result: EnumResult | None = None

    @property
    def meanings(self) -> list[str]:
        """The learned meanings, for display: ``epoch is term``."""
        said = [
            f"{_path(place)} is {'not ' if name in self.opposites else ''}{name}"
            for name, place in self.places.items()
        ]
        if (result := self.result) is not None:
            values = " or ".join(repr(value) for value, flag in result.meanings.items() if flag)
            said.append(f"{_path(result.place)} == {values} is {result.name}")
        return said

    def explain(self, message: Any) -> Any:
        """A message as a record that has the paper's fields, and beside them all else that it says."""
        if not (self.places or self.result) or shape_of(message) not in self.shapes:
            return message
        names = {place: name for name, place in self.places.items()}
        if self.result is not None and (flag := self.result.flag(message)) is not None:
            key = _path(self.result.place)
            return with_result(
                self._moved(message, names | {self.result.place: key}), key, self.result.name, flag
            )
        return self._moved(message, names) if names else message

    def _moved(self, message: Any, names: Mapping[Place, str]) -> dict[str, Any]:
        found: dict[str, Any] = {}
        if () in names:
            left, found = {}, {names[()]: message}
        else:
            left = _move(message, (), names, found)
        if "entries" in found and "entries" in left:
            # The entries were inside a record of that name. Its other fields may matter, such as a snapshot.
            left["beside_entries"] = left.pop("entries")
        return left | found | {name: not found[name] for name in self.opposites if name in found}


@dataclass(frozen=True, slots=True)
class Layouts:
    """How the messages of one method are laid out.

    Attributes:
        entry: Each entry that it carries.
    """

    kind: MessageKind
    request: Layout
    reply: Layout
    entry: Layout = field(default_factory=Layout)

    @property
    def meanings(self) -> list[str]:
        """The learned meanings, for display: a phrase for the request, the reply and the entries."""
        name = self.kind.value
        parts = {name: self.request, f"the reply to {name}": self.reply, "log entries": self.entry}
        return [
            f"in {part}, {', '.join(layout.meanings)}" for part, layout in parts.items() if layout.meanings
        ]

    def explain_request(self, args: Any, cache: EntryCache | None = None) -> Any:
        """Arguments with the paper's fields, in entries too."""
        shown = self.request.explain(args)
        key = key_of(shown, "entries")
        if not self.entry.places or key is None or type(shown[key]) is not list:
            return shown
        return shown | {key: (cache or EntryCache()).map(self.entry.explain, shown[key])}


class Mark(msgspec.Struct, frozen=True):
    """What tells one kind of message from the others that the same method carries.

    Attributes:
        place: Where every message names its kind; None where they differ in shape only.
        value: What this kind has there, or its shape.
    """

    place: Place | None
    value: Any

    def fits(self, message: Any) -> bool:
        """Whether a message is of this kind."""
        found = shape_of(message) if self.place is None else value_at(message, self.place)
        return type(found) is type(self.value) and found == self.value

    def removed(self, message: Any) -> Any:
        """A message of this kind without the field that says so: left there, it could as well mark a PreVote."""
        if self.place is None or type(message) is not dict:
            return message
        return {key: value for key, value in message.items() if (key,) != self.place}


class MethodLayouts(msgspec.Struct, frozen=True):
    """How the messages of a method are laid out: mostly all in one way.

    Attributes:
        kinds: Each of Raft's messages that it carries, and its mark; None where the method carries no other.
    """

    kinds: tuple[tuple[Mark | None, Layouts], ...]

    @property
    def is_mixed(self) -> bool:
        """Whether the method carries other messages, too."""
        return any(mark is not None for mark, _ in self.kinds)

    def joined(self, other: "MethodLayouts") -> "MethodLayouts":
        """This and what else is known of the method."""
        return MethodLayouts(self.kinds + other.kinds)

    def of_snapshots(self, wanted: bool) -> "MethodLayouts":
        """Those of snapshots alone, or all but those."""
        kinds = [each for each in self.kinds if (each[1].kind is MessageKind.INSTALL_SNAPSHOT) is wanted]
        return MethodLayouts(tuple(kinds))

    def explain_request(self, args: Any, cache: EntryCache | None = None) -> tuple[MessageKind, Any] | None:
        """Which of Raft's messages a request is, and its arguments with the paper's fields; None for any other."""
        for mark, layouts in self.kinds:
            if mark is None or mark.fits(args):
                shown = layouts.explain_request(args, cache)
                if mark is not None and shape_of(args) in layouts.request.shapes:
                    shown = mark.removed(shown)
                return layouts.kind, shown
        return None

    def of_reply(self, kind: MessageKind | None) -> Layouts | None:
        """The layouts for an answer to a request that was taken for one of Raft's messages."""
        return next((found for mark, found in self.kinds if mark is None or found.kind is kind), None)


def moved_up(message: Any, names: Mapping[Place, str]) -> Any:
    """Return a record in which the values at some inner places have become fields with these names."""
    if type(message) is not dict:
        return message
    present = {name: place for place, name in names.items() if type(value_at(message, place[:-1])) is dict}
    return Layout(present, frozenset({shape_of(message)})).explain(message)


def shape_of(message: Any) -> Any:
    """What can be told apart without looking at values: a record's keys, a list's length, or that it is neither."""
    if type(message) is dict:
        return tuple(message)
    return len(message) if type(message) is list else None


def value_at(message: Any, place: Place) -> Any:
    """What a message has at a place; None when it has no such place."""
    for key in place:
        try:
            message = message[key]
        except (KeyError, IndexError, TypeError):
            return None
    return message


def parts_of(value: Any) -> Iterator[tuple[Any, Any]]:
    """What a record or a list holds, by keys or positions."""
    if type(value) is dict:
        yield from value.items()
    elif type(value) is list:
        yield from enumerate(value)


def _path(place: Place) -> str:
    return ".".join(f"{key!s:.40}" for key in place) or "the value"


def _move(value: Any, here: Place, names: Mapping[Place, str], found: dict[str, Any]) -> dict[str, Any]:
    """Move what has a name to ``found``; return the rest."""
    left = {}
    for key, part in parts_of(value):
        place = (*here, key)
        if place in names:
            found[names[place]] = part
        elif any(other[: len(place)] == place for other in names):
            if rest := _move(part, place, names, found):
                left[str(key)] = rest
        else:
            left[str(key)] = part
    return left
