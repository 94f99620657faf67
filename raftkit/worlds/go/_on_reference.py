"""Puts raftkit's correct Raft below a user's service.

The user's package stays in the build, with its types and helpers. But its ``Make`` starts raftkit's Raft, and the lab's
methods pass their calls on. Any other method works if it reads only the persister, the server's number and its peers,
as getters of sizes do. A service that needs more is refused: it would get wrong answers, and be blamed for them.
"""

import json
import re
from pathlib import Path

from raftkit.contract import Location
from raftkit.course.editions import EDITIONS
from raftkit.course.go.functions import Function, find_function, functions
from raftkit.course.go.text import (
    apply_msg_fields,
    bare_code,
    built_files,
    package_code,
    package_name,
    structs,
)
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir
from raftkit.worlds.go._lab_layout import LabLayout
from raftkit.worlds.go._overlay import DRIVER, module_of, our_source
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
_LAB_FIELDS = re.compile(
    r"Command(?:Valid|Index)?|Snapshot(?:Valid|Term|Index)?"
)  # those of the handout's ApplyMsg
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
    return [file for name in ("raft", "raftapi", "labgob") for file in built_files(source / _FOLDERS[name])]


def put_reference(
    seen: Replacements, location: Location, shape: LabLayout, files: list[Path], service: str
) -> None:
    """Change the files of the user's Raft, for a service with this bare code.

    Raises:
        ContractError: The service needs something that only its own Raft has.
    """
    root, package, module = location.roots[0], location.path.parent, module_of(location)
    text = seen.read(location.path)
    struct, make = structs(bare_code(text)).get("Raft"), find_function(seen, files, "Make")
    if struct is None or make is None or len(make.parameters) < 4:
        raise _needs(package, "a Raft that is made in another way than the lab's")
    fields = {name: kind for name, (kind, _) in struct.fields.items()}
    given = _given_fields(fields, make)
    methods = {each.head["name"]: each for each in functions(seen, files, "Raft")}
    passed_on = [name for name, each in methods.items() if _is_the_labs(each)]
    known = {
        *given,
        *passed_on,
        *(name for name, kind in fields.items() if re.fullmatch(r"sync\.\w*Mutex", kind)),
    }
    used = service + _used_methods(package, service, methods, fields, known)
    if re.search(r"\.ReadRaftState\(", used):
        raise _needs(package, "the format of its own Raft's saved state: it calls ReadRaftState")
    messages = package_code(root / shape.messages.removeprefix(f"{module}/"))
    own_code = "\n".join(bare_code(seen.read(file)) for file in files)
    facts = {
        "sendsSavedSnapshot": json.dumps(".ReadSnapshot(" not in used),
        "closesAtKill": json.dumps(_expects_closing(service, own_code)),
        "termFields": f"[]string{{{', '.join(map(json.dumps, _term_fields(package, messages, service)))}}}",
    }
    reference = f"{module}/{DRIVER}/reference"
    _put_copy(seen, root / DRIVER / "reference", reference, shape.peers, facts)
    seen.put(location.path, f"{text[: struct.start]} raftkit *raftkitReference; {text[struct.start :]}")
    values = "".join(f"{name}: {value}, " for name, value in given.items())
    below = f"raftkitMake({', '.join(make.parameters[:4])})"
    _replace(seen, find_function(seen, files, "Make"), f"return &Raft{{{values}raftkit: {below}}}")
    for name in passed_on:
        method = methods[name]
        instead = _PASSED_ON[name][2].format(rf=method.head["receiver"], given=", ".join(method.parameters))
        _replace(seen, find_function(seen, files, name, "Raft"), instead)
    paths = {"LABRPC": shape.peers, "REFERENCE": f"{reference}/{_FOLDERS['raft']}"}
    seen.put(package / "raftkit_shell.go", our_source("kv/reference/shell.go", package_name(package), paths))


def _replace(seen: Replacements, function: Function | None, statements: str) -> None:
    assert function is not None
    function.begin_with(seen, f"if true {{ {statements} }}")  # the old body keeps the file's imports in use


def _is_the_labs(method: Function) -> bool:
    counts = len(method.parameters), len(method.results)
    return counts == _PASSED_ON.get(method.head["name"], ())[:2]


def _given_fields(fields: dict[str, str], make: Function) -> dict[str, str]:
    """Return the fields of Raft that only keep an argument of Make, each with that argument."""
    peers, me, persister = make.parameters[:3]
    # `rf.me = me`, or `me: me,` in a literal.
    kept = re.findall(rf"(\w+)[ \t]*[:=][ \t]*({peers}|{me}|{persister})[ \t\r]*[,;}}\n]", make.body)
    by_argument = {argument: name for name, argument in reversed(kept) if name in fields}
    return {name: argument for argument, name in by_argument.items()}


def _used_methods(
    package: Path, service: str, methods: dict[str, Function], fields: dict[str, str], known: set[str]
) -> str:
    """Return the code of Raft's other methods that a service calls.

    Raises:
        ContractError: It, or one of these, reads a field that raftkit's Raft does not keep up to date.
    """
    names = [name for name in re.findall(r"\.([A-Z]\w*)\(", service) if name in methods]
    names += re.findall(r"\b(?:rf|[rR]aft(?:\(\))?)\.([A-Z]\w*)", service)
    waiting, code = [(name, name) for name in names], ""
    for asked, name in waiting:
        if name in known:
            continue
        known = known | {name}
        if name in fields:
            raise _needs(
                package, f"{asked} of its own Raft" + (f", which reads {name}" if name != asked else "")
            )
        if (method := methods.get(name)) is not None:
            code += method.body
            read = re.findall(rf"\b{method.head['receiver']}\.(\w+)\b(?![ \t]*=[^=])", method.body)
            waiting += [(asked, each) for each in read]
    return code


def _term_fields(package: Path, messages: str, service: str) -> list[str]:
    """Return the fields that the user has added to ApplyMsg for the term of an entry.

    Raises:
        ContractError: The service may read an added field with another meaning.
    """
    added = sorted(name for name in apply_msg_fields(messages) if not _LAB_FIELDS.fullmatch(name))
    terms = [name for name in added if name.endswith("Term")]
    for name in added:
        if name not in terms and re.search(rf"\.{name}\b", service):
            raise _needs(package, f"the field {name} of its own ApplyMsg")
    return terms


def _expects_closing(service: str, raft: str) -> bool:
    """Whether applyCh is closed after Kill: if the user's Raft does so, or if the service waits for it."""
    closes = re.compile(r"\bclose\([\w.]*[aA]pply\w*\)")
    # `range applyCh` and `msg, ok := <-kv.applyCh` end only if the channel is closed.
    waits = re.search(r"(?:\brange |, *\w+ *:?= *<-) *[\w.]*[aA]pply", service)
    return not closes.search(service) and bool(waits or closes.search(raft))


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
