"""Finds methods of ``Raft`` and fields of ``ApplyMsg`` that differ from the lab's, so that raftkit cannot use them.

Students change these together with their copy of the tester. Their Raft may be correct, but not with raftkit's service.
"""

import re
from dataclasses import dataclass
from pathlib import Path

from raftkit.course.editions import folders_of
from raftkit.course.forks import fork_of
from raftkit.course.go.reader import GoReader
from raftkit.course.go.syntax import find, message_fields
from raftkit.course.testers import Tester

_METHODS = {
    "Kill": "",
    "Snapshot": "index int, snapshot []byte",
    "CondInstallSnapshot": "lastIncludedTerm int, lastIncludedIndex int, snapshot []byte",
}
"""The parameters of the methods that a lab may leave out. The compiler checks ``Start`` and ``GetState``."""
_OF_A_LAB = {"Start": "command interface{}", "GetState": ""}
_OF_AN_ADAPTER = {
    "Tick": "",
    "Step": "message Message",
    "Propose": "command []byte",
    "Flush": "",
    "State": "",
}
_SNAPSHOT_FIELDS = ("SnapshotValid", "Snapshot", "SnapshotTerm", "SnapshotIndex")


@dataclass(frozen=True, slots=True)
class Unusable:
    """One difference from the lab's interface.

    Attributes:
        found: A sentence that names the method or field.
        wanted: What the lab has in its place.
    """

    found: str
    wanted: str


def unusable_for_commands(reader: GoReader, package: Path) -> Unusable | None:
    """Find what keeps raftkit from reading the commands on ``applyCh``."""
    fields = _fields(reader, package)
    if "Index" in fields and "CommandValid" not in fields:
        return _missing(fields, ("Index", "Command"))  # until 2017
    return _missing(fields, ("CommandValid", "Command", "CommandIndex"))


def unusable_results(reader: GoReader, package: Path) -> Unusable | None:
    """Find a ``Start`` or ``GetState`` with another number of results. The compiler would blame our driver."""
    fork, files = fork_of(package), reader.package(package)
    wanted = {
        fork.start: ("command interface{}", "index int, term int, isLeader bool"),
        fork.get_state: ("", "me int, " * fork.state_has_number + "term int, isLeader bool"),
    }
    for name, (parameters, results) in wanted.items():
        method = find(files, f"Raft.{name}")
        if method is None or len(method.parameters) != bool(parameters):
            continue  # `unusable_methods` names it
        if len(method.results) != results.count(",") + 1:
            found = ", ".join(f"{each.name} {each.type}".strip() for each in method.results)
            return Unusable(
                f"raftkit cannot use a {name} that returns ({found})", f"{name}({parameters}) ({results})"
            )
    return None


def unusable_for_snapshots(reader: GoReader, package: Path, tester: Tester) -> Unusable | None:
    """Find what keeps raftkit's service from taking or installing snapshots."""
    return (
        unusable_method(reader, package, "Snapshot")
        or (
            unusable_method(reader, package, "CondInstallSnapshot") if tester.asks_before_installing else None
        )
        or _missing(_fields(reader, package), _SNAPSHOT_FIELDS)
    )


def unusable_methods(reader: GoReader, package: Path, *, compiler_said: str) -> list[Unusable | None]:
    """Check each method that a lab or an adapter needs, except those that the compiler has complained about."""
    files, names = reader.package(package), fork_of(package).names
    raft = find(files, "type Raft")
    embedded = [field.type.lstrip("*") for field in (raft.fields if raft else ()) if not field.name]
    # An embedded type may have the method. A mutex and raftkit's adapter have none of these.
    may_inherit = raft is None or any(not kind.startswith(("sync.", "adapter.")) for kind in embedded)
    is_adapter = any(used.name == "adapter.Adapter" for file in files for used in file.names)
    found: list[Unusable | None] = []
    for name, parameters in (_OF_AN_ADAPTER if is_adapter else _OF_A_LAB).items():
        own = names.get(name, name)
        if re.search(rf"method {own}\b|call to \w+\.{own}\b", compiler_said):
            continue
        if may_inherit or find(files, f"Raft.{own}"):
            found.append(unusable_method(reader, package, name))
        else:
            found.append(Unusable(f"Raft has no method {own}", f"{own}({parameters})"))
    return [*found, unusable_method(reader, package, "Kill"), unusable_method(reader, package, "Snapshot")]


def unusable_method(reader: GoReader, package: Path, name: str) -> Unusable | None:
    """Find a method of this name that takes more or fewer arguments than the lab's."""
    wanted, name = (_METHODS | _OF_A_LAB | _OF_AN_ADAPTER)[name], fork_of(package).names.get(name, name)
    method = find(reader.package(package), f"Raft.{name}")
    if method is None:
        return None
    if sum(not each.type.startswith("...") for each in method.parameters) == wanted.count(",") + bool(wanted):
        return None
    # In `a, b int` only the last name has the type after it.
    last = {each.type_at: each for each in method.parameters}.values()
    parameters = (f"{each.name} {each.type * (each in last)}".strip() for each in method.parameters)
    return Unusable(f"raftkit cannot call {name}({', '.join(parameters)})", f"{name}({wanted})")


def _fields(reader: GoReader, package: Path) -> frozenset[str]:
    folders = (package, *(package.parent / name for name in folders_of("raftapi")))
    name = fork_of(package).message
    return next(
        filter(None, (message_fields(reader.package(folder), name) for folder in folders)), frozenset()
    )


def _missing(fields: frozenset[str], wanted: tuple[str, ...]) -> Unusable | None:
    missing = [name for name in wanted if name not in fields]
    if not fields or not missing:
        return None
    return Unusable(
        f"ApplyMsg has no field {', '.join(missing)}", f"ApplyMsg with the fields {', '.join(wanted)}"
    )
