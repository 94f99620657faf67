"""What the build of a key/value service sees besides that of its Raft: ``source/kv``, and calls of it in the lab."""

import json
from collections.abc import Collection
from pathlib import Path

from raftkit.contract import DataModel, Location
from raftkit.course.editions import folders_of
from raftkit.course.go.course_files import (
    TESTER_PACKAGES,
    is_course_file,
    is_for_tests,
    is_harness,
    with_imported,
)
from raftkit.course.go.functions import begin_functions, find_function
from raftkit.course.go.reader import GoReader
from raftkit.course.go.syntax import GoFile, GoName, find
from raftkit.course.go.text import package_files
from raftkit.errors import ContractError
from raftkit.model import Clock
from raftkit.worlds.go._lab_layout import LabLayout, read_shape
from raftkit.worlds.go._on_reference import put_reference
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
