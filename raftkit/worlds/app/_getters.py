"""Reads an app's state, by the adapter's getters or from the variables that raftkit has found."""

from collections.abc import Callable
from contextlib import suppress
from itertools import islice
from typing import Any, NamedTuple

from raftkit.contract.app_adapter import AppAdapter
from raftkit.model import APP_PART_UNREAD
from raftkit.simulator import Kernel
from raftkit.worlds.app._variables import AppVariable, AppVariables

TITLES = {"term": "term", "is_leader": "role", "log": "log", "commit_index": "commit index"}
_SUREST_FIRST = ("commit_index", "term", "is_leader", "log")
"""Many things are called ``log`` or ``state``. Those of the Raft lie near its commit index."""


class StateReading(NamedTuple):
    """The state at one moment. ``log`` is the app's own object, so ``length`` and ``last_entry`` tell what it was."""

    term: int
    is_leader: bool
    log: Any
    commit_index: int
    length: int
    last_entry: Any
    snapshot_index: Any

    def differs_from(self, other: "StateReading") -> bool:
        """Whether something has changed. No entries are compared: that would run the app's code."""
        return (
            self.term != other.term
            or self.is_leader != other.is_leader
            or self.commit_index != other.commit_index
            or self.length != other.length
            or self.last_entry is not other.last_entry
            or self.snapshot_index != other.snapshot_index
        )

    def entries(self, start: int, end: int) -> list[Any]:
        """Return the entries between two positions, as far as the log has them."""
        if end <= start:
            return []
        return self.log[start:end] if type(self.log) is list else list(islice(self.log, start, end))


class Getters:
    """How each part of the state is read.

    Attributes:
        given: The getters that the adapter has.
        missing: The getters that the adapter would have to have.
        places: The variables that raftkit has chosen, by getter. Each is the first of those that are ``fitting``.
        has_own_numbering: Whether the adapter gives both log and commit index, so that it may leave out the no-ops.
        error: The getter that failed last, and why.
    """

    error: tuple[str, Exception]

    def __init__(self, adapter: AppAdapter, variables: AppVariables, *, needs_log: bool = True) -> None:
        self.places: dict[str, AppVariable] = {}
        self.fitting: dict[str, list[AppVariable]] = {}
        self._read: dict[str, Callable[[], Any]] = {}
        for name in _SUREST_FIRST:
            if callable(getattr(adapter, name, None)):
                self._read[name] = getattr(adapter, name)
            elif fitting := variables.find(name, next(iter(self.places.values()), None)):
                self.fitting[name], self.places[name], self._read[name] = (
                    fitting,
                    fitting[0],
                    fitting[0].reader(),
                )
        self._unread: tuple[str, ...] = ()
        if not needs_log and not self._read.keys() >= {"log", "commit_index"}:
            self._unread = ("log", "commit_index")  # neither means anything without the other
            self._read.update(log=list, commit_index=int)
            for name in self._unread:
                self.places.pop(name, None)
                self.fitting.pop(name, None)
        self.given = [
            name for name in TITLES if name in self._read and name not in (*self.places, *self._unread)
        ]
        self.has_own_numbering = not {"log", "commit_index"} & self.places.keys()
        self.missing = [name for name in TITLES if name not in self._read]
        role, snapshot = self.places.get("is_leader"), variables.find_snapshot_index()
        self._is_leader = variables.leader_test(role) if role else lambda value: _checked(value, bool)
        roles = self.fitting.get("is_leader", [])
        self._other_roles = [(place.reader(), variables.leader_test(place)) for place in roles[1:]]
        self._read_snapshot_index = snapshot.reader() if snapshot else int

    @property
    def text(self) -> str:
        """What raftkit takes for each part, for the user to check."""
        return ", ".join(f"{title} = {self.source_of(name)}" for name, title in TITLES.items())

    @property
    def node(self) -> Any:
        """The innermost object that holds all variables that were found, or else the one with the surest."""
        ways = [place.way[:-1] for place in self.places.values()]
        if not ways:
            return None
        shared = [place for place in ways[0] if all(place in way for way in ways)] or ways[0]
        objects = [place for place in shared if not isinstance(place.value, dict)]
        return objects[-1].value if objects else None

    def source_of(self, name: str) -> str:
        """Name the variable or the method from which a part is read."""
        if name in self._unread:
            return APP_PART_UNREAD
        return self.places[name].text if name in self.places else f"the adapter's {name}()"

    def try_read_role(self) -> bool | None:
        """Return only whether the server leads; None if that cannot be read."""
        try:
            return bool(self._is_leader(self._read["is_leader"]()))
        except Exception:
            return None

    def rival_of(self, name: str, shown: int | bool) -> AppVariable | None:
        """Return a variable that raftkit has passed over, and that has the term or the role which a request shows."""
        for position, place in enumerate(self.fitting.get(name, [])[1:]):
            with suppress(Exception):  # it may be gone
                if name == "term":
                    value = place.reader()()
                else:
                    read, is_leader = self._other_roles[position]
                    value = is_leader(read())
                if value == shown:
                    return place
        return None

    def read_within_step(self, kernel: Kernel) -> StateReading | None:
        """Read as if between two steps: a getter's reads are not the running thread's, so they race with nothing."""
        task = kernel.current
        kernel.current = None
        try:
            return self.try_read()
        finally:
            kernel.current = task

    def try_read(self) -> StateReading | None:
        """Return the state; None if it cannot be read, as may happen in the middle of a change."""
        read = self._read
        try:
            term = _checked(read[name := "term"](), int)
            is_leader = self._is_leader(read[name := "is_leader"]())
            commit_index = _checked(read[name := "commit_index"](), int)
            log = read[name := "log"]()
            last = log[length - 1] if (length := len(log)) else None
            return StateReading(term, is_leader, log, commit_index, length, last, self._read_snapshot_index())
        except Exception as error:
            self.error = name, error
            return None


def _checked(value: Any, kind: type) -> Any:
    if type(value) is not kind:
        raise TypeError(f"its type is {type(value).__name__}, and not {kind.__name__}")
    return value
