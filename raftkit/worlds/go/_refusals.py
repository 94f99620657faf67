"""What a user is told if a lab cannot be built."""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from raftkit.contract import GO_ADAPTER, all_mismatches, go_module
from raftkit.course.editions import folders_of
from raftkit.course.forks import fork_of
from raftkit.course.go.command import go_command
from raftkit.course.go.syntax import GoFile, find, message_fields
from raftkit.course.go.text import GoReader, read_text
from raftkit.course.testers import Tester
from raftkit.errors import ContractError, Refusal
from raftkit.worlds.go._additions import missed_declarations, missed_in
from raftkit.worlds.go._lab_layout import OWN_TESTS
from raftkit.worlds.go._overlay import DRIVER
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._survey import Survey
from raftkit.worlds.go._toolchain import way_to_known_go

MOST_NAMED = 3
_AS_IN_THE_LAB = "write {Make}, {Start}, {GetState} and {ApplyMsg} exactly as in the lab's raft.go"
_AS_IN_THE_SERVICE = "write StartKVServer, MakeClerk and the clerk's methods exactly as in the lab's files"
# `# 6.824/raft [6.824/raft.test]`, or a place in raftkit's driver, which the user cannot open.
_NOT_SHOWN = re.compile(rf"^# \S+(?: \[\S+\])?$\n?|^{DRIVER}/\w+\.go:\d+:\d+: ", re.MULTILINE)
_NOT_HERE = re.compile(r"(?:providing|provides) package ([^\s:;]+)|package (\S+) is not in std")
"""``cannot find module providing package a.org/b``; Go takes a path without a dot for its own."""
_MISCALLED = re.compile(
    r"in (?:call|argument) to \S+\.(\w+)"
)  # too many arguments in call to rf.persister.Save


def lacks_module(said: str) -> bool:
    """Whether Go has stopped before it compiled anything, because an imported package is not on this machine."""
    return _NOT_HERE.search(said) is not None


def missed_names(said: str, seen: Replacements, survey: Survey) -> dict[str, Path]:
    """Return the names that the compiler has complained about and that the build took away, each with its file."""
    missed = missed_in(said) | {f"Persister.{name}" for name in _MISCALLED.findall(said)}
    return {name: file.path for name, file in missed_declarations(missed, seen, survey)}


def needs_own_tester(package: Path, said: str, missed: dict[str, Path]) -> ContractError:
    """Return the refusal of a lab that uses what it has changed in the course's files."""
    files = ", ".join(dict.fromkeys(f"{file.parent.name}/{file.name}" for file in missed.values()))
    needs = f"needs {', '.join(missed)} of its own {files}, which raftkit replaces"
    general = "compiles only with its own labrpc, Persister and tester, which raftkit replaces"
    return ContractError(
        f"{package.name}/ {needs if missed else general}",
        where=str(package),
        found=compiler_errors(said),
        wanted="code that uses Persister and labrpc only as the course hands them out, and does not use the tester",
        advice=f"move what you need to your own files, and use the course's methods. {OWN_TESTS}",
    )


def with_mismatches(reader: GoReader, package: Path, *errors: ContractError) -> ContractError:
    """Add the differences from the interface that a build has not come to: it stops at the first."""
    said = "".join(error.found for error in errors)
    more = [
        ContractError(each.found, where=str(package), wanted=each.wanted)
        for each in (
            unusable_for_commands(reader, package),
            unusable_results(reader, package),
            *unusable_methods(reader, package, compiler_said=said),
        )
        if each is not None
    ]
    advice = errors[0].advice if errors else "keep the lab's names; you may add other fields and methods"
    if "adapter.Library" in said:
        advice = "see `raftkit docs go-adapters`; `raftkit new --adapter --go DIR` creates a working adapter"
    else:
        advice += f". If your Raft has another interface, {GO_ADAPTER}"
    return all_mismatches(f"{package.name}/", [*errors, *more], where=str(package), advice=advice)


def _needs_packages(package: Path, said: str) -> ContractError | None:
    """Return the refusal of a lab that lacks other people's packages; None if an import is only misspelt."""
    root, own = go_module(package / "raft.go")
    names = list(dict.fromkeys(other or standard for other, standard in _NOT_HERE.findall(said)))
    module = own.removesuffix(package.relative_to(root).as_posix())
    if not names or any(name.startswith(module) or "." not in name.partition("/")[0] for name in names):
        return None
    return ContractError(
        f"{package.name}/ needs {', '.join(names[:MOST_NAMED])}, which raftkit does not find on this machine",
        where=str(package),
        found=re.sub(
            r"^go: finding .*\n|: module lookup disabled by GOPROXY=off", "", said, flags=re.MULTILINE
        ),
        wanted="their source code on this machine: raftkit downloads nothing",
        advice=_how_to_get(names[0], root),
        refusal=Refusal.MISSING_MODULE if (root / "go.mod").is_file() else Refusal.OTHER,
    )


def _how_to_get(name: str, root: Path) -> str:
    if not (root / "go.mod").is_file():
        return (
            "this lab has no go.mod, so put the source of each missing package beside the lab's packages, "
            f"as in a GOPATH ({root.name}/github.com/OWNER/NAME)"
        )
    work = next((folder for folder in root.parents if (folder / "go.work").is_file()), root)
    used = [
        work / word for word in read_text(work / "go.work").split()
    ]  # `use lib`; other words name no module
    # `module a.org/b`, `require a.org/b v1.0.0` and the lines of go.sum all name the module of a.org/b/c.
    texts = [read_text(folder / file) for folder in (root, *used) for file in ("go.mod", "go.sum")]
    modules = {name, *map(str, PurePosixPath(name).parents)}
    if any(f"module {module}\n" in text for module in modules for text in texts):
        return "copy them into the lab's module: raftkit follows go.work only if Go accepts it, and not in isolation"
    if modules.isdisjoint(" ".join(texts).split()):
        return f"go.mod does not require {name}: run {go_command('mod tidy')} in its folder"
    is_vendored = (root / "vendor" / "modules.txt").is_file()
    return (
        f"run {go_command('mod vendor' if is_vendored else 'mod download')} in the folder with go.mod first"
    )


def refusal(package: Path, said: str, advice: str = "") -> ContractError:
    """What is said of a package, a folder, that cannot be built."""
    if lacks_module(said) and (needs := _needs_packages(package, said)):
        return needs
    if needed := re.search(r"requires go >= ([\d.]{1,12})", said):
        advice = way_to_known_go(f"go{needed[1]}")
    return ContractError(
        f"{package.name}/ does not compile",
        where=str(package),
        found=compiler_errors(said) or "the compiler was stopped",
        advice=advice,
        refusal=Refusal.COMPILE_ERROR,
    )


def syntax_refusal(files: Iterable[GoFile], root: Path) -> ContractError | None:
    """Return the refusal of the first file that Go cannot parse, if there is one."""
    for file in files:
        if file.is_built and file.syntax_error:
            return refusal(file.path.parent, f"{file.path.relative_to(root)}:{file.syntax_error}")
    return None


def compiler_errors(said: str) -> str:
    """Return what Go said, without its headings and the places in raftkit's driver."""
    return _NOT_SHOWN.sub("", said)


def other_interface(package: Path, said: str, *, is_service: bool, compiles: bool) -> ContractError:
    """Return the refusal of a lab that raftkit's driver cannot call."""
    advice = _AS_IN_THE_SERVICE if is_service else _AS_IN_THE_LAB.format_map(fork_of(package).names)
    return ContractError(
        f"{package.name}/ {'compiles, but ' * compiles}differs from the lab's interface",
        where=str(package),
        found=compiler_errors(said),
        wanted="the functions and types of the course's handout",
        advice=f"{advice}. {OWN_TESTS}",
    )


# This part finds methods of ``Raft`` and fields of ``ApplyMsg`` that differ from the lab's, so that raftkit cannot use
# them.
#
# Students change these together with their copy of the tester. Their Raft may be correct, but not with raftkit's
# service.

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
