"""What the build of a key/value service sees besides that of its Raft: ``source/kv``, and calls of it in the lab."""

import json
import re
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
from raftkit.course.go.functions import find_function
from raftkit.course.go.text import bare_code, imports_of, package_files, package_name
from raftkit.errors import ContractError
from raftkit.model import Clock
from raftkit.worlds.go._lab_layout import LabLayout, read_shape
from raftkit.worlds.go._on_reference import put_reference
from raftkit.worlds.go._overlay import DRIVER, import_paths, module_of, our_source, put_package
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go.loop_turns import LOOPS, TIMING, in_own_file, own_files_variable, with_calls


def put_service(
    seen: Replacements, location: Location, clock: Clock, kept: Collection[Path] = ()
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
    raft_files = [file for file in package_files(raft) if seen.read(file)]
    shape = read_shape(location, {file: seen.read(file) for file in raft_files}, module)
    files, doubtful = _own_files(seen, service.code.path.parent, root, module, kept)
    service_files = [file for file in files if file.parent != raft]
    code = "\n".join(bare_code(seen.read(file)) for file in service_files)
    imports = {name: path for file in service_files for name, path in imports_of(seen.read(file)).items()}
    paths = import_paths(shape, location.module) | {
        "SERVICE": service.code.module,
        "RPC": imports.get("rpc", f"{module}/{folders_of('rpc')[-1]}"),
    }
    asks = _asks_before_installing(seen, raft_files, code)
    if service.on_reference:
        put_reference(seen, location, shape, raft_files, code)
    _observe(seen, location, raft_files, asks=asks)
    if service.model is DataModel.VERSIONS:
        _put_tester(seen, root, module, shape, imports.get("kvtest", ""), paths)
        _put_group(seen, service.code.path)
    for name in ("machine.go", "observed.go", f"{service.model}.go"):
        seen.put(root / DRIVER / name, our_source(f"kv/world/{name}", "main", paths))
    has_kill = service.model is DataModel.APPEND or ".IService" in code
    facts = f"const hasKill, asksBeforeInstalling = {json.dumps(has_kill)}, {json.dumps(asks)}"
    seen.put(root / DRIVER / "facts.go", f"package main\n\n{facts}\n")
    if clock is Clock.VIRTUAL:
        _let_loops_take_time(seen, root, module, files)
    return doubtful


def _own_files(
    seen: Replacements, package: Path, root: Path, module: str, kept: Collection[Path]
) -> tuple[list[Path], list[Path]]:
    """Hide the tester's files in a package and in those that it imports; return the others, and the doubtful ones."""
    files, doubtful = [], []
    for file in with_imported(package_files(package), root, module, seen.read, but=TESTER_PACKAGES):
        text = seen.read(file)
        if file not in kept and is_for_tests(text):
            seen.hide(file)
            if not (is_harness(text) or is_course_file(file.relative_to(root).as_posix())):
                doubtful.append(file)
        elif text:
            files.append(file)
    return files, doubtful


def _asks_before_installing(seen: Replacements, raft_files: list[Path], service_code: str) -> bool:
    asked = find_function(seen, raft_files, "CondInstallSnapshot", "Raft")
    return asked is not None and bool(asked.results) and ".CondInstallSnapshot(" in service_code


def _observe(seen: Replacements, location: Location, files: list[Path], *, asks: bool) -> None:
    """Let Make, Start, Snapshot and CondInstallSnapshot report their calls to the driver."""
    package = location.path.parent
    make = find_function(seen, files, "Make")
    if make is None or len(make.parameters) < 4 or len(make.results) != 1:
        raise _unobservable(package, "func Make(peers, me, persister, applyCh), which returns the Raft")
    made = make.results[0]
    state = f"func() (int64, bool) {{ return raftkitState({made}.GetState()) }}"
    make.begin_with(
        seen,
        f"RaftkitObserver.Makes({make.parameters[3]}); defer func() {{ RaftkitObserver.Made({made}, {state}) }}()",
    )
    start = find_function(seen, files, "Start", "Raft")
    if start is None or not start.parameters or len(start.results) != 3:
        raise _unobservable(package, "func (rf *Raft) Start(command interface{}) (int, int, bool)")
    start.begin_with(seen, f"defer raftkitStarted({start.parameters[0]}, &{', &'.join(start.results)})")
    snapshot = find_function(seen, files, "Snapshot", "Raft")
    if snapshot is not None and len(snapshot.parameters) == 2:
        snapshot.begin_with(seen, "raftkitSnapshots({}, []byte({}))".format(*snapshot.parameters))
    if asks and (asked := find_function(seen, files, "CondInstallSnapshot", "Raft")):
        asked.begin_with(seen, f"defer raftkitInstalls(&{asked.results[0]})")
    seen.put(package / "raftkit_observer.go", our_source("kv/lab/observer.go", package_name(package)))


def _unobservable(package: Path, wanted: str) -> ContractError:
    return ContractError(
        f"raftkit cannot see what passes between the service and {package.name}/",
        where=str(package),
        found="no such function",
        wanted=wanted,
        advice="keep the lab's interface, or run your own tests with `raftkit gotest kvraft`",
    )


def _put_tester(
    seen: Replacements, root: Path, module: str, shape: LabLayout, kvtest: str, paths: dict[str, str]
) -> None:
    tester = root / shape.persister.removeprefix(f"{module}/")
    seen.put(tester / "raftkit_tester.go", our_source("kv/lab/tester.go", package_name(tester), paths))
    if kvtest.startswith(f"{module}/"):
        folder = root / kvtest.removeprefix(f"{module}/")
        put_package(seen, folder)
        seen.put(folder / "raftkit_kvtest.go", our_source("kv/lab/kvtest.go", "kvtest", paths))


def _put_group(seen: Replacements, server: Path) -> None:
    """Declare the number of the service's group, if the course's hidden file did."""
    package = server.parent
    code = "\n".join(bare_code(seen.read(file)) for file in package_files(package))
    if not re.search(r"^(?:const|var)?\s*Gid\b[ \t\w.]*=", code, re.MULTILINE):  # const Gid = tester.GRP0
        seen.put(package / "raftkit_group.go", f"package {package_name(package)}\n\nconst Gid = 0\n")


def _let_loops_take_time(seen: Replacements, root: Path, module: str, files: list[Path]) -> None:
    """Many services poll without a pause. They pass in real time, so they must not stop the virtual clock."""
    for file in files:
        text = seen.read(file)
        code = bare_code(text)
        if calls := list(in_own_file(text, code, file.relative_to(root))):
            seen.put(file, with_calls(text, module, calls))
    timing = our_source("kv/timing.go", TIMING)
    seen.put(root / TIMING / "timing.go", f"{timing}\n{own_files_variable(files, root)}\n")
    seen.put(root / TIMING / LOOPS.name, LOOPS.read_text(encoding="utf-8"))
    seen.put(root / DRIVER / "timing.go", f'package main\n\nimport _ "{module}/{TIMING}"\n')
