"""The report of a data race: the shared object, and the thread, place and locks of both accesses."""

import linecache
from typing import TYPE_CHECKING

from raftkit.model import Verdict, seconds
from raftkit.simulator import BaseLock
from raftkit.simulator.race import Access, Race, Variables
from raftkit.worlds.inline._tracebacks import short_path, type_name
from raftkit.worlds.messages import ServerRaised

if TYPE_CHECKING:
    from raftkit.worlds.inline._server import Server

KIND = "DataRace"


def describe_race(server: "Server", race: Race) -> ServerRaised:
    """Describe a data race as an output for the harness."""
    what = _what(race)
    first = _access_text(server, race.earlier, race.wrote_earlier)
    second = _access_text(server, race.later, race.wrote_later)
    return ServerRaised(
        server.number,
        server.incarnation,
        Verdict.FAILED.value,
        KIND,
        f"server {server.number}: two threads use {what} at the same time, and nothing orders them",
        "",
        _details(server, race),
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


def _access_text(server: "Server", access: Access, is_write: bool) -> str:
    place = access.place
    did = "writes" if is_write else "reads"
    where = f"{short_path(place.filename)}:{place.line} in {place.function}"
    return f"thread {access.task.name!r} {did} it at {where}, {_held(server, access.held)}"


def _details(server: "Server", race: Race) -> str:
    """List both accesses with their source lines, in the order in which they happened in this run."""
    lines = []
    for access, is_write in ((race.earlier, race.wrote_earlier), (race.later, race.wrote_later)):
        place = access.place
        did = "write" if is_write else "read"
        lines.append(
            f"{did}, t={seconds(access.at_ns)}, thread {access.task.name!r}, {_held(server, access.held)}"
        )
        lines.append(f"    {short_path(place.filename)}:{place.line} in {place.function}")
        if source := linecache.getline(place.filename, place.line).strip():
            lines.append(f"        {source}")
    return "\n".join(lines)


def _advice(server: "Server", race: Race) -> str:
    locks = [_name(server, lock) for lock in (*race.earlier.held, *race.later.held)]
    guard = f"hold {locks[0]} at both places" if locks else "take the same lock at both places"
    copies = "" if race.attribute else ", or give a copy to the other thread"
    return f"{guard}{copies}; docs/race.md has other ways, and says what to do if a flag needs no lock"


def _held(server: "Server", held: tuple[BaseLock, ...]) -> str:
    return f"holding {' and '.join(_name(server, lock) for lock in held)}" if held else "holding no lock"


def _name(server: "Server", lock: BaseLock) -> str:
    """Name a lock by the implementation's attribute that holds it or its Condition; else by its kind."""
    for name, value in getattr(server.instance, "__dict__", {}).items():
        if value is lock:
            return f"self.{name}"
    return lock.name
