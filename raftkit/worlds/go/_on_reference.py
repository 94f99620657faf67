"""Puts raftkit's correct Raft below a user's service.

The user's package stays in the build, with its types and helpers. But its ``Make`` starts raftkit's Raft, and the lab's
methods pass their calls on. Any other method works if it reads only the persister, the server's number and its peers,
as getters of sizes do. A service that needs more is refused: it would get wrong answers, and be blamed for them.
"""

import json
from itertools import pairwise
from pathlib import Path

from raftkit.contract import Location
from raftkit.course.editions import EDITIONS
from raftkit.course.go.functions import Function, begin_functions, find_function
from raftkit.course.go.reader import GoReader
from raftkit.course.go.syntax import GoFile, GoName, find, message_fields
from raftkit.course.go.text import package_files
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir
from raftkit.worlds.go._lab_layout import LabLayout
from raftkit.worlds.go._our_source import our_source
from raftkit.worlds.go._overlay import DRIVER, module_of
from raftkit.worlds.go._replacements import Replacements

_PASSED_ON = {
    "Start": (1, 3, "return {rf}.raftkit.Start({given})"),
    "GetState": (0, 2, "return {rf}.raftkit.GetState()"),
    "Snapshot": (2, 0, "{rf}.raftkit.Snapshot({given}); return"),
    "CondInstallSnapshot": (3, 1, "return true"),
    "PersistBytes": (0, 1, "return {rf}.raftkit.PersistBytes()"),
    "Kill": (0, 0, "{rf}.raftkit.Kill(); return"),
}
"""The lab's methods: their numbers of parameters and results, and what they do instead."""
_LAB_FIELDS = {
    "Command",
    "CommandValid",
    "CommandIndex",
    "Snapshot",
    "SnapshotValid",
    "SnapshotTerm",
    "SnapshotIndex",
}
"""Those of the handout's ApplyMsg."""
_FOLDERS = EDITIONS[2025].folders
"""The layout of raftkit's Raft."""
_CHANGES = {
    f'\ttester "6.5840/{_FOLDERS["tester"]}"\n': "",
    "*tester.Persister": "Persister",
    "\tCommandIndex int\n": "\tCommandIndex int\n\tCommandTerm  int\n",
    "CommandIndex: index}": "CommandIndex: index, CommandTerm: rf.log.term(index)}",
}
"""To raftkit's Raft."""


def reference_files() -> list[Path]:
    """The files of raftkit's Raft."""
    source = impls_dir() / "go" / "2025" / "src"
    return [file for name in ("raft", "raftapi", "labgob") for file in package_files(source / _FOLDERS[name])]


def put_reference(
    seen: Replacements, reader: GoReader, location: Location, shape: LabLayout, service: list[GoName]
) -> None:
    """Change the files of the user's Raft, for a service that uses these names.

    Raises:
        ContractError: The service needs something that only its own Raft has.
    """
    root, package, module = location.roots[0], location.path.parent, module_of(location)
    files = reader.package(package)
    struct, make = find(files, "type Raft"), find_function(files, "Make")
    if struct is None or make is None or len(make.parameters) < 4:
        raise _needs(package, "a Raft that is constructed differently from the lab's")
    fields = {field.name: field.type for field in struct.fields if field.name}
    given = _given_fields(fields, make)
    methods = {
        name.removeprefix("Raft."): Function(file, each)
        for file in files
        for name, each in file.declared.items()
        if name.startswith("Raft.")
    }
    passed_on = [
        name
        for name, each in methods.items()
        if (len(each.parameters), len(each.results)) == _PASSED_ON.get(name, ())[:2]
    ]
    known = {
        *given,
        *passed_on,
        *(name for name, kind in fields.items() if kind in ("sync.Mutex", "sync.RWMutex")),
    }
    used = service + _used_methods(package, service, methods, fields, known)
    called = {each.last for each in used if each.is_called}
    if "ReadRaftState" in called:
        raise _needs(package, "the format of its own Raft's saved state: it calls ReadRaftState")
    messages = reader.package(root / shape.messages.removeprefix(f"{module}/"))
    own_names = [name for file in files for name in file.names]
    facts = {
        "sendsSavedSnapshot": json.dumps("ReadSnapshot" not in called),
        "closesAtKill": json.dumps(_expects_closing(service, own_names)),
        "termFields": f"[]string{{{', '.join(map(json.dumps, _term_fields(package, messages, service)))}}}",
    }
    reference = f"{module}/{DRIVER}/reference"
    _put_copy(seen, root / DRIVER / "reference", reference, shape.peers, facts)
    values = "".join(f"{name}: {value}, " for name, value in given.items())
    below = f"raftkitMake({', '.join(make.parameters[:4])})"
    added = [(make, f"return &Raft{{{values}raftkit: {below}}}")]
    for name in passed_on:
        method = methods[name]
        added.append(
            (method, _PASSED_ON[name][2].format(rf=method.receiver, given=", ".join(method.parameters)))
        )
    # The old body keeps the file's imports in use.
    for path, text in begin_functions(
        [(each, f"if true {{ {instead} }}") for each, instead in added]
    ).items():
        seen.put(path, text)
    for file in reader.package(package):
        if raft := file.declared.get("type Raft"):
            seen.put(file.path, file.edited([(raft.body, raft.body, " raftkit *raftkitReference; ")]))
    paths = {"LABRPC": shape.peers, "REFERENCE": f"{reference}/{_FOLDERS['raft']}"}
    seen.put(
        package / "raftkit_shell.go", our_source("kv/reference/shell.go", reader.package_name(package), paths)
    )


def _given_fields(fields: dict[str, str], make: Function) -> dict[str, str]:
    """Return the fields of Raft that only keep an argument of Make, each with that argument."""
    inside = (each for each in make.file.assignments if make.declared.body <= each.start < make.declared.end)
    # `rf.me = me`, or `me: me,` in a literal.
    kept = [
        (each.target.rpartition(".")[2], each.value) for each in inside if each.value in make.parameters[:3]
    ]
    by_argument = {argument: name for name, argument in reversed(kept) if name in fields}
    return {name: argument for argument, name in by_argument.items()}


def _used_methods(
    package: Path,
    service: list[GoName],
    methods: dict[str, Function],
    fields: dict[str, str],
    known: set[str],
) -> list[GoName]:
    """Return the names in Raft's other methods that a service calls.

    Raises:
        ContractError: It, or one of these, reads a field that raftkit's Raft does not keep up to date.
    """
    names = [each.last for each in service if each.is_called and "." in each.name and each.last in methods]
    names += [
        name
        for each in service
        for of, name in pairwise(each.name.split("."))
        if of in ("rf", "raft", "Raft")
    ]
    # `kv.Raft().Term` is two names.
    names += [
        after.name.split(".")[1]
        for of, after in pairwise(service)
        if of.last in ("raft", "Raft") and of.is_called and after.start == of.end + 2
    ]
    waiting, used = [(name, name) for name in names if name[0].isupper()], list[GoName]()
    for asked, name in waiting:
        if name in known:
            continue
        known = known | {name}
        if name in fields:
            raise _needs(
                package, f"{asked} of its own Raft" + (f", which reads {name}" if name != asked else "")
            )
        if (method := methods.get(name)) is not None:
            used += method.used
            for each in method.used:
                of, *selected = each.name.split(".")
                if of == method.receiver and selected and (each.role != "set" or selected[1:]):
                    waiting.append((asked, selected[0]))
    return used


def _term_fields(package: Path, messages: list[GoFile], service: list[GoName]) -> list[str]:
    """Return the fields that the user has added to ApplyMsg for the term of an entry.

    Raises:
        ContractError: The service may read an added field with another meaning.
    """
    added = sorted(message_fields(messages) - _LAB_FIELDS)
    terms = [name for name in added if name.endswith("Term")]
    for name in added:
        if name not in terms and any(name in each.name.split(".")[1:] for each in service):
            raise _needs(package, f"the field {name} of its own ApplyMsg")
    return terms


def _expects_closing(service: list[GoName], raft: list[GoName]) -> bool:
    """Whether applyCh is closed after Kill: if the user's Raft does so, or if the service waits for it."""
    own, below = ([each for each in names if "apply" in each.name.lower()] for names in (service, raft))
    # `range applyCh` and `msg, ok := <-kv.applyCh` end only if the channel is closed.
    is_awaited = any(each.role == "drain" for each in own) or any(each.passed_to == "close" for each in below)
    return is_awaited and not any(each.passed_to == "close" for each in own)


def _put_copy(seen: Replacements, folder: Path, path: str, labrpc: str, facts: dict[str, str]) -> None:
    declared = "".join(f"\nvar {name} = {value}\n" for name, value in facts.items())
    texts = {
        Path(file.parent.name, file.name): file.read_text(encoding="utf-8") for file in reference_files()
    }
    texts[Path(_FOLDERS["raft"], "below.go")] = our_source("kv/reference/below.go", "raft") + declared
    for name, text in texts.items():
        for old, new in (_CHANGES | {'"6.5840/labrpc"': '"LABRPC"', '"6.5840/': f'"{path}/'}).items():
            text = text.replace(old, new)
        seen.put(folder / name, text.replace('"LABRPC"', json.dumps(labrpc)))


def _needs(package: Path, what: str) -> ContractError:
    return ContractError(
        f"the service needs {what}",
        where=str(package),
        wanted="a service that uses only the lab's interface of Raft",
    )
