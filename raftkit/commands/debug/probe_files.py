"""What raftkit and a Go program with probes tell each other. ``source/probes/plan.go`` is the other side."""

import struct
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

import msgspec

from raftkit.commands.debug.searches import StopSearch
from raftkit.runner.instruments.debugger import Condition
from raftkit.worlds.go import ProbeSite

ANY_SERVER = -1
MOST_SEARCHES = 8
_HEAD, _STOP = struct.Struct("=3q"), struct.Struct("=4q")


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbePlan:
    """What a program with probes is to do.

    Attributes:
        numbers: For each call of Make in a lab's own test, the server's number in the report. By default it is ``me``.
        first_clerk: Machines from this number on are clerks; 0 if there are none.
        dry_run: Under Delve, the process of the dry run that is repeated. Empty in the dry run.
        step: Under Delve, the number of the executed statement before which it stops.
    """

    searches: Sequence[StopSearch]
    conditions: Sequence[Condition]
    numbers: Sequence[int] = ()
    first_clerk: int = 0
    clock_factor: int = 1
    dry_run: str = ""
    step: int = 0

    def write(self, program: Path, sites: Sequence[ProbeSite]) -> None:
        """Put the plan where the program reads it."""
        assert len(self.searches) <= MOST_SEARCHES
        plan = msgspec.to_builtins(self) | {
            "searches": [_search(each, sites) for each in self.searches],
            "conditions": [_condition(each, sites) for each in self.conditions],
        }
        Path(f"{program}.plan").write_bytes(msgspec.msgpack.encode(plan))


def run_folder(program: Path) -> Path:
    """Make the folder for a program's temporary files. Under Delve, the program renews it at each start."""
    (folder := Path(f"{program}.run")).mkdir(exist_ok=True)
    return folder


def _search(search: StopSearch, sites: Sequence[ProbeSite]) -> dict[str, object]:
    if search.file:
        statement = statement_at(search.file, search.line, sites)
        wanted = bytes(site is statement for site in sites)
    else:
        wanted = _entries(search.function, sites) if search.function else b"\1" * len(sites)
    server = ANY_SERVER if search.server is None else search.server
    return {**msgspec.to_builtins(search), "sites": wanted, "server": server}


def statement_at(file: str, line: int, sites: Sequence[ProbeSite]) -> ProbeSite | None:
    """Return the statement that begins in a line, or else the innermost one around it, as for a field of a literal."""
    around = [
        each for each in sites if each.line <= line <= each.last_line and f"/{file}".endswith(f"/{each.file}")
    ]
    return max(around, key=lambda each: each.line, default=None)


def _condition(condition: Condition, sites: Sequence[ProbeSite]) -> dict[str, object]:
    fields, entries = dict(condition.fields), _entries(condition.name, sites)
    return {
        "sites": entries,
        "word": "" if any(entries) else _plain(condition.name),
        "server": int(fields.pop("server", ANY_SERVER)),
        "fields": [_plain(f"{name}={value}") for name, value in fields.items()],
    }


def _entries(function: str, sites: Sequence[ProbeSite]) -> bytes:
    """``append_entries`` means ``AppendEntries``, but that does not also mean a helper ``appendEntries``."""
    exact = bytes(site.is_entry and site.function == function for site in sites)
    similar = bytes(site.is_entry and _plain(site.function) == _plain(function) for site in sites)
    # VOTE is a topic, even beside a function vote.
    return exact if any(exact) or function.isupper() else similar


def _plain(name: str) -> str:
    return name.replace("_", "").lower()


class ProbeStop(NamedTuple):
    """One execution of a statement. ``step`` counts those of its process from 1, and is 0 if none was found."""

    step: int
    at_ns: int
    server: int
    site: int


@dataclass(frozen=True, slots=True)
class ProbeProgress:
    """How far a process has come.

    Attributes:
        process: Its name among the files beside the program.
        digest: Of all statements that it has executed, their times, and the numbers in requests.
        left_at_ns: Under Delve, when it was first seen to differ from the dry run; -1 if never.
        first_match: The first statement at which a condition held.
        found: The result of each search.
    """

    process: str
    steps: int
    digest: int
    left_at_ns: int
    first_match: ProbeStop
    found: list[ProbeStop]


def dry_run_progress(program: Path) -> list[ProbeProgress]:
    """Return the progress of each process of the dry run. In some tests, each server has its own."""
    return [_read(file) for file in sorted(program.parent.glob(f"{program.name}.*.progress"))]


def debugged_progress(program: Path) -> ProbeProgress | None:
    """Return the progress of the last process under Delve, if one has begun."""
    file = Path(f"{program}.debugged")
    return _read(file) if file.exists() else None


def _read(file: Path) -> ProbeProgress:
    size = _HEAD.size + (1 + MOST_SEARCHES) * _STOP.size
    with open(file, "rb") as opened:
        data = opened.read(size).ljust(size, b"\0")
    steps, digest, left_at_ns = _HEAD.unpack_from(data)
    first_match, *found = map(ProbeStop._make, _STOP.iter_unpack(data[_HEAD.size :]))
    return ProbeProgress(file.name.split(".")[1], steps, digest, left_at_ns, first_match, found)
