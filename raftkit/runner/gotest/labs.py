"""Which package of the course is meant: the one in a folder, one that is named, or else Raft.

In a module with both ``raft`` and ``raft1``, a service is tested and explained with the one that it imports.
"""

import os
from pathlib import Path

from raftkit.contract import Location, go_labs, go_module, has_make, locate
from raftkit.course.editions import LABS, folders_of, shared_name
from raftkit.course.go.course_files import with_imported
from raftkit.course.go.text import WITHOUT_GO, built_files, files_of_tests, source_files
from raftkit.errors import ContractError
from raftkit.runner.gotest.build import Package
from raftkit.support.project import project_tops

MAPREDUCE = ("mr", "mrapps", "mapreduce")
WITHOUT_RAFT = ("kvsrv", "lock")


def find_package(spec: str, *, impls: Path, lab: str = "") -> Package:
    """Find the package whose tests are to run.

    Args:
        spec: A package's folder, a folder inside a lab, or a folder above the package raft, which then is meant.
        lab: The name of another lab of the same module, such as ``kvraft``; or a package's folder.

    Raises:
        ContractError: There is none, or it has no tests.
    """
    if is_path(lab):
        return find_package(os.path.join(spec, lab), impls=impls)
    found = _service_at(Path(os.path.expanduser(spec))) or _raft_at(spec, impls)
    if lab:
        found = _named(found, lab)
    if found.folder.name in MAPREDUCE:
        raise ContractError(
            "raftkit does not run MapReduce, whose workers are processes with real files and sockets",
            where=str(found.folder),
            found="the MapReduce lab",
            wanted=f"a lab that uses the simulated network: {', '.join(labs_beside(found))}",
        )
    if not files_of_tests(found.folder):
        is_raft = bool(go_labs(found.folder))
        raise ContractError(
            f"{found.folder.name}/ has no tests of its own",
            where=str(found.folder),
            found="no file that ends in _test.go",
            wanted=f"the lab's test_test.go, beside {'raft.go' if is_raft else 'its other files'}",
            advice="`raftkit test` tests this package with raftkit's own suites" if is_raft else "",
        )
    return found


def folder_with_lab() -> str:
    """Return the current folder, or the top of its project if only that has a Go lab."""
    here = Path.cwd()
    if any(here.glob("*.go")):
        return "."
    tops = list(project_tops(here))
    if not tops or here in tops or go_labs(here):
        return "."
    return next((os.path.relpath(top) for top in tops if go_labs(top)), ".")


def is_path(word: str) -> bool:
    """Whether an argument is the path of a package, as `go test` takes it."""
    return "/" in word or word in (".", "..")


def names_a_lab(word: str) -> bool:
    """Whether an argument stands for a package. A test or a part has no such name."""
    return is_path(word) or shared_name(word) in (*LABS, *MAPREDUCE)


def is_service(package: Package) -> bool:
    """Whether a package is another one than Raft."""
    return not go_labs(package.folder)


def uses_raft(package: Package) -> bool:
    """Whether a package is a Raft, or imports one."""
    return not is_service(package) or bool(_imported_rafts(package))


def raft_beside(package: Package) -> Location | None:
    """Return the Raft that is in a package, or else the one that it imports, or else one in its module.

    A student who has moved to a newer edition has both ``raft/`` and ``raft1/``.
    """
    usual = (package.root / name for name in folders_of("raft"))
    folders = (package.folder, *_imported_rafts(package), *usual, package.root)
    file = next((file for folder in folders if folder.is_dir() for file in go_labs(folder)), None)
    return Location(file, (package.root,), _in_module_of(package, file.parent).path) if file else None


def _imported_rafts(package: Package) -> list[Path]:
    """Return the Rafts that a package's own code imports, directly or not, and then those of its tests."""
    used = (
        file
        for paths in (built_files(package.folder), files_of_tests(package.folder))
        for file in with_imported(paths, package.root, package.module, WITHOUT_GO)
    )
    folders = dict.fromkeys(file.path.parent for file in used if "type Raft" in file.declared)
    return list(filter(has_make, folders))


def labs_beside(package: Package) -> dict[str, Package]:
    """Return the other labs with tests in a package's module, by their names.

    Of two editions of a lab, the one on the package's own Raft counts, or else the newer one.
    """
    labs: dict[str, Package] = {}
    for folder in (package.root / name for name in folders_of(*LABS)):
        if folder != package.folder and files_of_tests(folder):
            name, lab = shared_name(folder.name), _in_module_of(package, folder)
            older_fits_better = name in labs and raft_beside(labs[name]) == raft_beside(
                package
            ) != raft_beside(lab)
            if not older_fits_better:
                labs[name] = lab
    return labs


def _service_at(path: Path) -> Package | None:
    """The package in a folder without a Raft. If it has no tests, the lab that it is part of: ``shardkv1/shardgrp``."""
    folder = (path.parent if os.path.isfile(path) and path.suffix == ".go" else path).resolve()
    if not os.path.isdir(folder) or not (files := source_files(folder)) or go_labs(folder):
        return None
    try:
        package = Package(folder, *go_module(files[0]))
    except ContractError:
        return None
    labs = [package.root / name for name in folders_of(*LABS, *MAPREDUCE)]
    if files_of_tests(folder) or folder in labs:
        return package
    above = [each for each in folder.parents if each in labs]
    if above:
        return _in_module_of(package, above[0])
    return labs_beside(package).get("raft")  # as in the root: main/, models/


def _raft_at(spec: str, impls: Path) -> Package:
    location = locate(spec, impls=impls, only_go=True)
    if not location.is_go:
        raise ContractError(
            "raftkit gotest runs only the tests of Go packages",
            where=str(location.path),
            found="an implementation in Python",
            wanted="the folder of a Go lab, as in --impl 6.824/src/raft",
            advice="`raftkit test` tests implementations in Python",
        )
    return Package(location.path.parent, location.roots[0], location.module)


def _named(package: Package, lab: str) -> Package:
    if lab in MAPREDUCE:
        return _in_module_of(package, package.root / lab)
    labs = {**labs_beside(package), shared_name(package.folder.name): package}
    if shared_name(lab) not in labs:
        raise ContractError(
            f"there is no lab {lab} with tests here",
            where=str(package.root),
            found=", ".join(labs),
            wanted="the name of one of these labs, or the folder of a package",
        )
    return labs[shared_name(lab)]


def _in_module_of(package: Package, folder: Path) -> Package:
    return Package(folder, package.root, f"{package.module}/{folder.relative_to(package.root).as_posix()}")
