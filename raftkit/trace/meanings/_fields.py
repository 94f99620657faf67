"""The fields of messages of one kind, and the search for the one that says a certain thing."""

from collections.abc import Callable, Collection, Sequence
from types import NoneType
from typing import Any, Generic, TypeVar

from raftkit.trace.layouts import EnumResult, Layout, parts_of, shape_of, value_at
from raftkit.trace.messages import Place, key_of

DEEPEST = 3
WIDEST = 40
"""Fields of a record, or items of a list, that are looked at."""
MOST_RESULTS = 8
"""Different values of an enum in one run."""

About = TypeVar("About")
Truth = Callable[[About], Collection[Any] | None]
"""What a field must say in a message, as far as raftkit knows: any of these; None when it may say anything."""


class Fields(Generic[About]):
    """Messages of one kind, side by side, each with what it is about.

    Args:
        messages: What each is about, and what it says.
        known: The paper's fields that their names may tell.
    """

    def __init__(self, messages: Sequence[tuple[About, Any]], known: tuple[str, ...]) -> None:
        self._messages = messages
        self.places: dict[str, Place] = {}
        """Where each of the paper's fields is, known by its name or learned."""
        self._learned: dict[str, Place] = {}
        self._opposites: set[str] = set()
        self._result: EnumResult | None = None
        for name in known:
            keys = {key_of(message, name) for _, message in messages}
            if len(keys) == 1 and (key := keys.pop()) is not None:
                self.places[name] = (key,)
        self._known = known
        self._values = self._side_by_side()

    def _side_by_side(self) -> dict[Place, list[Any]]:
        """The values at each place that every message has, but for those whose meaning a name tells."""
        told = {(key_of(message, name),) for _, message in self._messages for name in self._known}
        rows = [dict(_places(message, ())) for _, message in self._messages]
        everywhere = [place for place in rows[0] if all(place in row for row in rows)] if rows else []
        return {place: [row[place] for row in rows] for place in everywhere if place[:1] not in told}

    @property
    def layout(self) -> Layout:
        """What was learned."""
        shapes = frozenset(shape_of(message) for _, message in self._messages)
        return Layout(self._learned, shapes, frozenset(self._opposites), self._result)

    def lists(self) -> list[Place]:
        """The places that hold a list of something in some messages, and never anything else."""
        rows = [dict(_places(message, ())) for _, message in self._messages]
        places = {
            place: None for row in rows for place, value in row.items() if type(value) is list and value
        }
        return [place for place in places if all(type(row.get(place)) in (list, NoneType) for row in rows)]

    def flags(self) -> list[Place]:
        """Return the places that are true or false in every message."""
        return [place for place, values in self._values.items() if set(map(type, values)) == {bool}]

    def say(self, name: str, message: Any) -> Any:
        """Return a message's value of one of the paper's fields; None if the field's place is unknown."""
        place = self.places.get(name)
        return None if place is None else value_at(message, place)

    def find(self, truth: Truth[About], kind: type = int) -> list[Place]:
        """The places that say nothing but the truth, and not always the same."""
        truths = [truth(about) for about, _ in self._messages]
        return [place for place, values in self._values.items() if _holds(values, truths, kind)]

    def learn(self, name: str, places: list[Place]) -> None:
        """Assign a place to a field, unless the field is known by its name or another place fits as well."""
        if name not in self.places and len(places) == 1:
            self.places[name] = self._learned[name] = places[0]

    def forget(self, name: str) -> None:
        """Take back the place of a field, because later evidence contradicts it."""
        self.places.pop(name, None)
        self._learned.pop(name, None)

    def learn_flag(self, name: str, truth: Truth[About]) -> None:
        """Learn where a flag is; a message's only flag may as well say the opposite, like ``reject``."""
        self.learn(name, self.find(truth, bool))
        if name in self.places:
            return

        def opposite(about: About) -> Collection[Any] | None:
            said = truth(about)
            return None if said is None else {not value for value in said}

        flags = self.flags()
        if len(flags) == 1 and self.find(opposite, bool) == flags:
            self.learn(name, flags)
            self._opposites.add(name)

    def learn_enum(
        self,
        name: str,
        truth: Truth[About],
        is_refused: Callable[[About], bool],
        servers: Callable[[About], tuple[int, int]],
    ) -> None:
        """Learn which values of an enum stand for a flag that a message lacks.

        Args:
            name: The paper's name of the flag.
            truth: What the flag would be.
            is_refused: Finds more values that mean no. It does not choose the field, since a wrong Raft may accept.
            servers: The sender and the receiver, whose numbers may fit by chance.
        """
        if name in self.places:
            return
        abouts = [about for about, _ in self._messages]
        truths, ends = [truth(about) for about in abouts], [servers(about) for about in abouts]
        excluded = [list(numbers) for numbers in zip(*ends, strict=True)]
        fitting = {
            place: meanings
            for place, values in self._values.items()
            if place not in self.places.values() and values not in excluded
            if (meanings := _meanings(values, truths))
        }
        if len(fitting) == 1:
            ((place, meanings),) = fitting.items()
            for about, value in zip(abouts, self._values[place], strict=True):
                if value not in meanings and is_refused(about):
                    meanings[value] = False
            self._result = EnumResult(name, place, meanings)
            self.places[name] = place


def _meanings(values: list[Any], truths: list[Collection[Any] | None]) -> dict[int | str, bool]:
    """Which values mean yes and which mean no; empty if the values are not those of an enum."""
    kinds = {type(value) for value in values}
    if kinds not in ({int}, {str}) or len(set(values)) > MOST_RESULTS:
        return {}
    yes = [value for value, truth in zip(values, truths, strict=True) if truth and True in truth]
    no = [value for value, truth in zip(values, truths, strict=True) if truth and False in truth]
    if not yes or not no or not set(yes).isdisjoint(no):
        return {}
    if kinds == {int} and (len(yes) < 2 or len(set(yes)) > 1):  # an index or a term may fit by chance
        return {}
    return dict.fromkeys(yes, True) | dict.fromkeys(no, False)


def _places(value: Any, here: Place) -> list[tuple[Place, Any]]:
    found = [(here, value)]
    if len(here) < DEEPEST and type(value) in (dict, list) and len(value) <= WIDEST:
        for key, part in parts_of(value):
            found += _places(part, (*here, key))
    return found


def _holds(values: list[Any], truths: list[Collection[Any] | None], kind: type) -> bool:
    seen = set()
    for value, truth in zip(values, truths, strict=True):
        if kind is bool and type(value) is int and value in (0, 1):
            value = value == 1
        if type(value) is not kind:
            return False
        if truth is not None:
            if value not in truth:
                return False
            seen.add(value)
    return len(seen) > 1
