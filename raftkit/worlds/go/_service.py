"""What the build of a key/value service sees besides that of its Raft: ``source/kv``, and calls of it in the lab."""

import json
from collections.abc import Collection
from itertools import pairwise
from pathlib import Path

from raftkit.contract import DataModel, Location
from raftkit.course.editions import EDITIONS, folders_of
from raftkit.course.go.course_files import (
    TESTER_PACKAGES,
    is_course_file,
    is_for_tests,
    is_harness,
    with_imported,
)
from raftkit.course.go.persister import Function, begin_functions, find_function
from raftkit.course.go.syntax import GoFile, GoName, find, message_fields
from raftkit.course.go.text import GoReader, package_files
from raftkit.errors import ContractError
from raftkit.model import Clock
from raftkit.support.paths import impls_dir
from raftkit.worlds.go._lab_layout import LabLayout, read_shape
from raftkit.worlds.go._our_source import our_source
from raftkit.worlds.go._overlay import DRIVER, import_paths, module_of, put_package
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go.loop_turns import TIMING, own_files_variable


def put_service(
    seen: Replacements, reader: GoReader, location: Location, clock: Clock, kept: Collection[Path] = ()
) -> list[Path]:
    """Add a service to what the build of its Raft sees.

    Files that import ``testing`` are hidden, unless they are ``kept``. Return those that may be needed all the same,
    because they are not known to be the tester's: the course's ``shardcfg.go`` has types beside a check for tests.

    Raises:
        ContractError: Its Raft cannot be observed, or cannot be replaced by raftkit's.
    """
    service = location.service
    assert service is not None
    root, module, raft = location.roots[0], module_of(location), location.path.parent
    raft_files = reader.package(raft)
    shape = read_shape(location, raft_files, module)
    files, doubtful = _own_files(seen, reader, service.code.path.parent, root, module, kept)
    service_files = [file for file in files if file.path.parent != raft and file.is_built]
    used = [name for file in service_files for name in file.names]
    imports = {name: each.value for file in service_files for name, each in file.imports_by_name.items()}
    paths = import_paths(shape, location.module) | {
        "SERVICE": service.code.module,
        "RPC": imports.get("rpc", f"{module}/{folders_of('rpc')[-1]}"),
    }
    asks = _asks_before_installing(raft_files, used)
    if service.on_reference:
        put_reference(seen, reader, location, shape, used)
    _observe(seen, reader, location.path.parent, asks=asks)
    if service.model is DataModel.VERSIONS:
        _put_tester(seen, reader, root, module, shape, imports.get("kvtest", ""), paths)
        _put_group(seen, reader, service.code.path.parent)
    for name in ("service.go", f"{service.model}.go"):
        seen.put(root / DRIVER / name, our_source(f"kv/world/{name}", "main", paths))
    has_kill = service.model is DataModel.APPEND or any(each.name.endswith(".IService") for each in used)
    facts = f"const hasKill, asksBeforeInstalling = {json.dumps(has_kill)}, {json.dumps(asks)}"
    seen.put(root / DRIVER / "facts.go", f"package main\n\n{facts}\n")
    if clock is Clock.VIRTUAL:
        _put_timing(seen, root, module, files)
    return doubtful


def _own_files(
    seen: Replacements, reader: GoReader, package: Path, root: Path, module: str, kept: Collection[Path]
) -> tuple[list[GoFile], list[Path]]:
    """Hide the tester's files in a package and in those that it imports; return the others, and the doubtful ones."""
    files, doubtful = [], []
    for file in with_imported(package_files(package), root, module, reader, but=TESTER_PACKAGES):
        if file.path not in kept and is_for_tests(file):
            seen.hide(file.path)
            if not (is_harness(file) or is_course_file(file.path.relative_to(root).as_posix())):
                doubtful.append(file.path)
        elif file.text:
            files.append(file)
    return files, doubtful


def _asks_before_installing(raft_files: list[GoFile], used: list[GoName]) -> bool:
    asked = find(raft_files, "Raft.CondInstallSnapshot")
    return bool(asked and asked.results) and any(
        each.is_called and each.last == "CondInstallSnapshot" for each in used
    )


def _observe(seen: Replacements, reader: GoReader, package: Path, *, asks: bool) -> None:
    """Let Make, Start, Snapshot and CondInstallSnapshot report their calls to the driver."""
    files = reader.package(package)
    make = find_function(files, "Make")
    if make is None or len(make.parameters) < 4 or len(make.results) != 1:
        raise _unobservable(package, "func Make(peers, me, persister, applyCh), which returns the Raft")
    made = make.results[0]
    state = f"func() (int64, bool) {{ return raftkitState({made}.GetState()) }}"
    added = [
        (
            make,
            f"RaftkitObserver.Makes({make.parameters[3]}); defer func() {{ RaftkitObserver.Made({made}, {state}) }}()",
        ),
    ]
    start = find_function(files, "Raft.Start")
    if start is None or not start.parameters or len(start.results) != 3:
        raise _unobservable(package, "func (rf *Raft) Start(command interface{}) (int, int, bool)")
    added.append((start, f"defer raftkitStarted({start.parameters[0]}, &{', &'.join(start.results)})"))
    snapshot = find_function(files, "Raft.Snapshot")
    if snapshot is not None and len(snapshot.parameters) == 2:
        added.append((snapshot, "raftkitSnapshots({}, []byte({}))".format(*snapshot.parameters)))
    if asks and (asked := find_function(files, "Raft.CondInstallSnapshot")):
        added.append((asked, f"defer raftkitInstalls(&{asked.results[0]})"))
    for path, text in begin_functions(added).items():
        seen.put(path, text)
    seen.put(package / "raftkit_observer.go", our_source("kv/lab/observer.go", reader.package_name(package)))


def _unobservable(package: Path, wanted: str) -> ContractError:
    return ContractError(
        f"raftkit cannot observe the calls between the service and {package.name}/",
        where=str(package),
        found="no such function",
        wanted=wanted,
        advice="keep the lab's interface, or run your own tests with `raftkit gotest kvraft`",
    )


def _put_tester(
    seen: Replacements,
    reader: GoReader,
    root: Path,
    module: str,
    shape: LabLayout,
    kvtest: str,
    paths: dict[str, str],
) -> None:
    tester = root / shape.persister.removeprefix(f"{module}/")
    seen.put(tester / "raftkit_tester.go", our_source("kv/lab/tester.go", reader.package_name(tester), paths))
    if kvtest.startswith(f"{module}/"):
        folder = root / kvtest.removeprefix(f"{module}/")
        put_package(seen, reader, folder)
        seen.put(folder / "raftkit_kvtest.go", our_source("kv/lab/kvtest.go", "kvtest", paths))


def _put_group(seen: Replacements, reader: GoReader, package: Path) -> None:
    """Declare the number of the service's group, if the course's hidden file did."""
    if not any(each.name == "Gid" for file in reader.package(package) for each in file.declarations):
        seen.put(package / "raftkit_group.go", f"package {reader.package_name(package)}\n\nconst Gid = 0\n")


def _put_timing(seen: Replacements, root: Path, module: str, files: list[GoFile]) -> None:
    """Let the goroutines and locks of all these files be late, and not only those of the Raft."""
    timing = our_source("kv/timing.go", TIMING)
    seen.put(
        root / TIMING / "timing.go", f"{timing}\n{own_files_variable([file.path for file in files], root)}\n"
    )
    seen.put(root / DRIVER / "timing.go", f'package main\n\nimport _ "{module}/{TIMING}"\n')


# This part puts raftkit's correct Raft below a user's service.
#
# The user's package stays in the build, with its types and helpers. But its ``Make`` starts raftkit's Raft, and the
# lab's methods pass their calls on. Any other method works if it reads only the persister, the server's number and
# its peers, as getters of sizes do. A service that needs more is refused: it would get wrong answers, and be blamed
# for them.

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
