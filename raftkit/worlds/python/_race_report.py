"""The report of a data race: the shared object, and the thread, place and locks of both accesses."""

from textwrap import indent

from raftkit.model import Verdict
from raftkit.simulator import BaseLock
from raftkit.simulator.race import Access, Race, Variables
from raftkit.worlds.messages import RaceAccess, ServerRaised
from raftkit.worlds.python._incarnation import Incarnation
from raftkit.worlds.python._tracebacks import frame_text, short_path, type_name

KIND = "DataRace"


def describe_race(server: Incarnation, race: Race) -> ServerRaised:
    """Describe a data race as an output for the harness."""
    what = _what(race)
    first = _access_text(server, race.earlier, race.wrote_earlier)
    second = _access_text(server, race.later, race.wrote_later)
    return ServerRaised(
        server.number,
        server.incarnation,
        Verdict.FAILED.value,
        KIND,
        f"{server.name}: two threads use {what} at the same time, and nothing orders them",
        "",
        "",
        accesses=(
            _race_access(server, race.earlier, race.wrote_earlier),
            _race_access(server, race.later, race.wrote_later),
        ),
        expected="both threads take the same lock; or, between the two uses, one thread starts, joins, wakes up or "
        "signals the other one",
        observed=f"{first}; {second}",
        advice=_advice(server, race),
    )


def _what(race: Race) -> str:
    """Name the shared object: ``Raft.role``, or ``the list self.log``."""
    if isinstance(race.obj, Variables):
        return f"the variable {race.attribute.rpartition(':')[2]}"
    if race.attribute:
        return f"{type_name(race.obj)}.{race.attribute}"
    names = dict.fromkeys(access.place.text for access in (race.earlier, race.later) if access.place.text)
    return f"the {type_name(race.obj)} {' = '.join(names)}".rstrip()


def _access_text(server: Incarnation, access: Access, is_write: bool) -> str:
    place = access.place
    did = "writes" if is_write else "reads"
    where = f"{short_path(place.filename)}:{place.line} in {place.function}"
    return f"thread {access.task.name!r} {did} it at {where}, {_held(server, access.held)}"


def _race_access(server: Incarnation, access: Access, is_write: bool) -> RaceAccess:
    place = access.place
    frame = indent(frame_text(place.filename, place.line, place.function), "    ")
    return RaceAccess(
        is_write, access.at_ns, f"thread {access.task.name!r}, {_held(server, access.held)}\n{frame}"
    )


def _advice(server: Incarnation, race: Race) -> str:
    locks = [_name(server, lock) for lock in (*race.earlier.held, *race.later.held)]
    guard = f"hold {locks[0]} at both places" if locks else "take the same lock at both places"
    copies = "" if race.attribute else ", or give a copy to the other thread"
    return (
        f"{guard}{copies}; `raftkit docs race` lists other fixes, and says what to do if a flag needs no lock"
    )


def _held(server: Incarnation, held: tuple[BaseLock, ...]) -> str:
    return f"holding {' and '.join(_name(server, lock) for lock in held)}" if held else "holding no lock"


def _name(server: Incarnation, lock: BaseLock) -> str:
    """Name a lock by the implementation's attribute that holds it or its Condition; else by its kind."""
    for instance in (server.instance, getattr(server, "kv", None)):
        for name, value in getattr(instance, "__dict__", {}).items():
            if value is lock:
                return f"self.{name}"
    return lock.name
