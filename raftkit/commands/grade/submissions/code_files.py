"""The files of a submission that its Raft and its key/value service consist of, found without running anything."""

import ast
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.contract import Location, app_files, has_own_service, locate, modules_imported_by, parse_python
from raftkit.course.editions import is_package
from raftkit.course.go.course_files import TESTER_PACKAGES, is_course_file, is_harness, with_imported
from raftkit.course.go.text import WITHOUT_GO, built_files, head_of, outlines, read_text, source_files
from raftkit.course.import_statements import read_imports
from raftkit.errors import ContractError

MOST_BYTES = 2 << 20
"""Files beyond this much code are not looked at, since parsing is slow. A Raft with a service has about 60 KB."""
_METHOD_OF_RAFT = re.compile(r"func\s*+\([\w\s*]{0,100}?\bRaft\s*+\)\s*+\w++\s*+\(")


def code_files(one: UnpackedSubmission, *, with_service: bool) -> list[Path]:
    """Return as many of :func:`all_code_files` as may be parsed."""
    return within_limit(all_code_files(one, with_service=with_service))


def all_code_files(one: UnpackedSubmission, *, with_service: bool) -> list[Path]:
    """Return the implementation's file, and those that it imports or is built with; not those of the course."""
    folder = one.folder.resolve()
    main = folder / one.implementation
    # Go files that were handed in without their module are no lab for `locate`, but the course's tests run them.
    beside = built_files(main.parent) if main.suffix == ".go" else []
    files = [main, *(file for file in beside if not _is_testers(file))]
    with suppress(ContractError):
        locations = [locate(str(main))]
        with suppress(ContractError):
            served = locate(str(main), service=True) if with_service else locations[0]
            locations += [served.service.code] if served.service and has_own_service(served) else []
        files += [file for location in locations for file in _files(location) if file.is_relative_to(folder)]
    return list(dict.fromkeys(files))


def _is_testers(file: Path) -> bool:
    """Whether a file beside a Raft is the course's, whatever the student calls the folder."""
    folder = file.parent.name if is_package(file.parent, "raft") else "raft"
    if is_course_file(f"{folder}/{file.name}"):
        return not _METHOD_OF_RAFT.search(read_text(file))  # a Raft also runs from persister.go
    return is_harness(WITHOUT_GO.file(file))


def lab_files(one: UnpackedSubmission, lab: str) -> list[Path]:
    """Return the Go files in and below a lab's folder, such as ``shardkv1``; not those of the course."""
    folder = one.folder.resolve()
    root = (folder / one.implementation).parent.parent
    if not root.is_relative_to(folder):  # the Raft was handed in alone
        return []
    packages = dict.fromkeys(file.parent for file in source_files(root / lab, "**/*.go"))
    files = [file for package in packages for file in built_files(package)]
    return [file for file in files if not is_course_file(file.relative_to(root).as_posix())]


def reachable_files(one: UnpackedSubmission, files: list[Path]) -> list[Path]:
    """Return its code files, and those that they name in other ways: by ``sys.path``, or as another Go module."""
    folder = one.folder.resolve()
    is_go = files[0].suffix == ".go"
    others = sorted(file for file in folder.rglob("*.go" if is_go else "*.py") if file.is_file())
    beside: dict[Path, list[Path]] = {}
    for file in others:
        beside.setdefault(file.parent, []).append(file)
    names: set[str] = set()
    new = [] if set(others) <= set(files) else files
    while new:
        names.update(name for file in new for name in _named_in(file))
        folders = {file.parent for file in files}
        further = names - {each.name for each in folders}
        near = [each for each in beside if each in folders or each.name in further]
        if is_go:
            named = [
                file for each in near if not is_package(each, *TESTER_PACKAGES) for file in built_files(each)
            ]
        else:
            named = [
                file
                for each in near
                for file in beside[each]
                if file.stem in names or file.stem == "__init__"
            ]
        new = [file for file in within_limit(files + named) if file not in files]
        files = files + new
    return files


def _named_in(file: Path) -> Iterator[str]:
    """Yield the names of files and folders in its imports, and for Python in strings that may be paths."""
    if file.suffix == ".go":
        (head,) = outlines({file: head_of(read_text(file))})
        yield from (path.rpartition("/")[2] for path in head.imported_paths)
        return
    for imported in read_imports(read_text(file)):
        yield from imported.parts
    for node in ast.walk(tree) if (tree := parse_python(file)) else ():
        match node:
            case ast.Constant(value=str(text)):
                yield from () if " " in text else re.split(r"[./]", text)


def within_limit(files: list[Path]) -> list[Path]:
    """Return the first file, and those of the others that fit into the limit."""
    kept, left = files[:1], MOST_BYTES
    for file in list(dict.fromkeys(files))[1:]:
        if (size := file.stat().st_size) <= left:
            kept.append(file)
            left -= size
    return kept


def _files(location: Location) -> Iterator[Path]:
    if location.language.is_package:
        root, package = location.roots[0], location.path.parent
        module = location.module.removesuffix(f"/{package.relative_to(root).as_posix()}")
        for read in with_imported(built_files(package), root, module, WITHOUT_GO, but=TESTER_PACKAGES):
            if read.is_built and not is_course_file(read.path.relative_to(root).as_posix()):
                yield read.path
        return
    files = [location.path, *(app_files(location.path.parent) if location.is_app else ())]
    for file in files:
        yield file
        for name in sorted(modules_imported_by(file)):
            for folder in (file.parent, *location.roots):
                found = (*folder.glob(f"{name}.py"), *sorted(folder.glob(f"{name}/**/*.py")))
                files += [path for path in found if path.is_file() and path not in files]
