"""Finds methods of ``Raft`` and fields of ``ApplyMsg`` that differ from the lab's, so that raftkit cannot use them.

Students change these together with their copy of the tester. Their Raft may be correct, but not with raftkit's service.
"""

import re
from dataclasses import dataclass
from pathlib import Path

from raftkit.course.editions import folders_of
from raftkit.course.forks import fork_of
from raftkit.course.go.functions import heads
from raftkit.course.go.text import apply_msg_fields, package_code, structs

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


def unusable_for_commands(package: Path) -> Unusable | None:
    """Find what keeps raftkit from reading the commands on ``applyCh``."""
    fields = _fields(package)
    if "Index" in fields and "CommandValid" not in fields:
        return _missing(fields, ("Index", "Command"))  # until 2017
    return _missing(fields, ("CommandValid", "Command", "CommandIndex"))


def unusable_for_snapshots(package: Path) -> Unusable | None:
    """Find what keeps raftkit's service from taking or installing snapshots."""
    return (
        unusable_method(package, "Snapshot")
        or unusable_method(package, "CondInstallSnapshot")
        or _missing(_fields(package), _SNAPSHOT_FIELDS)
    )


def unusable_methods(package: Path, *, compiler_said: str) -> list[Unusable | None]:
    """Check each method that a lab or an adapter needs, except those that the compiler has complained about."""
    code, names = package_code(package), fork_of(package).names
    raft = structs(code).get("Raft")
    # An embedded type may have the method. A mutex and raftkit's adapter have none of these.
    may_inherit = raft is None or any(not re.match(r"\*?(sync|adapter)\.", kind) for kind in raft.embedded)
    found: list[Unusable | None] = []
    for name, parameters in (_OF_AN_ADAPTER if "adapter.Adapter[" in code else _OF_A_LAB).items():
        own = names.get(name, name)
        if re.search(rf"method {own}\b|call to \w+\.{own}\b", compiler_said):
            continue
        if may_inherit or re.search(rf"\)\s*{own}\(", code):
            found.append(unusable_method(package, name))
        else:
            found.append(Unusable(f"Raft has no method {own}", f"{own}({parameters})"))
    return [*found, unusable_method(package, "Kill"), unusable_method(package, "Snapshot")]


def unusable_method(package: Path, name: str) -> Unusable | None:
    """Find a method of this name that takes more or fewer arguments than the lab's."""
    methods = (head for head in heads(package_code(package)) if head["type"] == "Raft")
    wanted, name = (_METHODS | _OF_A_LAB | _OF_AN_ADAPTER)[name], fork_of(package).names.get(name, name)
    declared = next((head["parameters"] for head in methods if head["name"] == name), None)
    if declared is None or _needed(declared) == _needed(wanted):
        return None
    parameters = " ".join(declared.split())
    return Unusable(f"raftkit cannot call {name}({parameters})", f"{name}({wanted})")


def _needed(parameters: str) -> int:
    """Count the arguments that a call needs."""
    return sum(bool(each.strip()) and "..." not in each for each in parameters.split(","))


def _fields(package: Path) -> frozenset[str]:
    folders = (package, *(package.parent / name for name in folders_of("raftapi")))
    name = fork_of(package).message
    return next(filter(None, (apply_msg_fields(package_code(each), name) for each in folders)), frozenset())


def _missing(fields: frozenset[str], wanted: tuple[str, ...]) -> Unusable | None:
    missing = [name for name in wanted if name not in fields]
    if not fields or not missing:
        return None
    return Unusable(
        f"ApplyMsg has no field {', '.join(missing)}", f"ApplyMsg with the fields {', '.join(wanted)}"
    )
