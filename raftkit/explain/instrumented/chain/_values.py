"""The links of a chain: a part of Raft's state that one step spoils, and that another one reads."""

from collections import Counter
from collections.abc import Callable
from enum import Enum, auto
from typing import NamedTuple

from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.incarnation import END, Place, TraceMark
from raftkit.trace.calls import Call, PaperCall

ALL = range(-END, END)


class Part(Enum):
    """A part of a server's state. Terms number the first three, and indexes of the log the next six."""

    TERM = auto()
    """Its term, and its role in that term."""
    VOTE = auto()
    DISK = auto()
    """The term and the vote that it has saved."""
    LOG = auto()
    SNAPSHOT = auto()
    """Its snapshot, and where its log begins."""
    MATCH = auto()
    COMMIT = auto()
    APPLIED = auto()
    """What its service has got, and its count of that."""
    SAVED_LOG = auto()
    LOCK = auto()
    ANSWER = auto()
    """What it has told the tester."""
    MESSAGE = auto()
    """A request or its reply, by the number of the call."""


class Value(NamedTuple):
    """For example, the entries 5 to 7 in the log of S1. Without a server, it stands for those of any."""

    part: Part
    server: int | None = None
    numbers: range = ALL

    def overlaps(self, other: "Value") -> bool:
        """Whether both include one term or index of one server."""
        return (
            self.part is other.part
            and (self.server == other.server or None in (self.server, other.server))
            and max(self.numbers.start, other.numbers.start) < min(self.numbers.stop, other.numbers.stop)
        )


class StateUse(NamedTuple):
    """Something depends on a value as it is at a position of the recording.

    Attributes:
        is_certain: False if it may depend on it, as a standstill may on any entry.
    """

    value: Value
    position: int = END
    is_certain: bool = True


class Damage(NamedTuple):
    """A value is wrong.

    Attributes:
        lasts: Whether it still is at a position.
        is_direct: False for the entries that a step has harmed only by way of an election.
    """

    value: Value
    lasts: Callable[[int], bool] = lambda _: True
    is_direct: bool = True

    def reaches(self, read: StateUse) -> bool:
        """Whether the read gets this value while it is wrong."""
        return self.value.overlaps(read.value) and self.lasts(read.position)

    def is_about_same_value(self, read: StateUse) -> bool:
        """Whether a read that this damage reaches is certain to have used the very entry, term or variable."""
        own, used = self.value, read.value
        if not read.is_certain:
            return False
        if not self.is_direct and used.server is not None:
            return False  # a wrong election may harm an entry anywhere, but need not on this server
        if ALL not in (own.numbers, used.numbers):
            return True
        # Without numbers, it must be one variable of one server. A log is many values.
        return own.part is not Part.LOG and own.server is not None and own.server == used.server


def only(number: int | None) -> range:
    """Return the range of one term or index; of all, if it is not known."""
    return ALL if number is None else range(number, number + 1)


def decisive_servers(history: History, term: int, leaders: set[int]) -> set[int]:
    """Return these leaders of a term, and who has voted for two of them. Any other server's vote was free to give."""
    votes = Counter(voter for leader in leaders for voter in history.voters(leader, term, END))
    return leaders | {voter for voter, count in votes.items() if count > 1}


def call_at(place: Place) -> PaperCall | None:
    """Return the call that a server makes or answers at a place, or else the one that its thread is handling."""
    mark = place if isinstance(place, TraceMark) and place.call else place.message_at_hand()
    return mark.call if mark else None


def any_call_at(history: History, place: Place) -> Call | None:
    """The same, also if it lacks some of the paper's fields."""
    return call_at(place) or (history.trace.call_of(place.event) if isinstance(place, TraceMark) else None)


def message(call: Call) -> Value:
    """Return the value that a request and its reply share."""
    return Value(Part.MESSAGE, None, only(call.request.call))
