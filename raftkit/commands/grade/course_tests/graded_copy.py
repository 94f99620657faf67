"""The module that is graded: the teacher's tests and tester, with a submission's own code."""

import os
import re
import shutil
from collections.abc import Collection, Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path, PurePosixPath

from raftkit.commands.grade.course_tests.handout import Handout, digest_of
from raftkit.commands.grade.course_tests.reaches import reaches_in
from raftkit.commands.grade.submissions.submission import MOST_NOTED, UnpackedSubmission
from raftkit.contract import go_module
from raftkit.course.editions import LABS, folders_of
from raftkit.course.go.course_files import is_course_file, is_harness
from raftkit.course.go.text import (
    NEXT_DECLARATION,
    TEST_DATA,
    bare_code,
    declarations,
    declared_names,
    imports_of,
    map_imports,
    package_clause,
    source_files,
    without_comments,
)
from raftkit.errors import ContractError
from raftkit.support.text import sanitize_line
from raftkit.worlds.go import go_line, requirements

GRADED = "graded"
NO_GO_LAB = "the course's tests need a Go lab, and the submission is none"
_OTHER_INCLUDE = re.compile(r'include(?! "textflag\.h")')  # the assembler would read any file


@dataclass(frozen=True, slots=True)
class GradedCopy:
    """A module on disk.

    Attributes:
        notes: What was replaced or left out, for the student's report.
        reaches: The submission's code that could reach into the tester.
    """

    root: Path
    digest: str
    notes: tuple[str, ...]
    reaches: tuple[str, ...]


def lay_out(handout: Handout, labs: Collection[str], prepared: UnpackedSubmission) -> GradedCopy:
    """Write the module beside the submission. One that is no Go lab adds nothing to it.

    Args:
        labs: The folders whose tests are graded.

    Raises:
        OSError: It cannot be written.
        ContractError: The tests need a module that is not on this machine.
    """
    files, replaced, left_out, reaches = dict[str, bytes](), list[str](), list[str](), list[str]()
    package = (prepared.folder / prepared.implementation).parent.resolve()
    root, module = package.parent, handout.module
    with suppress(ContractError):
        if (found := go_module(package / Path(prepared.implementation).name))[0] == root:
            module = found[1].rpartition("/")[0]
    is_module = root.is_relative_to(prepared.folder.resolve())
    modules, vendor = handout.vendor
    others = tuple(f"vendor/{path}/" for path in modules)
    for name, file in _code(handout, package, is_module) if prepared.implementation.endswith(".go") else ():
        data = file.read_bytes()
        text, folder = data.decode("utf-8", "replace"), PurePosixPath(name).parent.as_posix()
        if name.startswith(others) or (name.endswith("_test.go") and folder not in labs):
            continue
        if name in handout.files:
            replaced += [name] if data.split() != handout.files[name].split() else []
            is_open = not (is_course_file(name) or folder in handout.whole_packages or is_harness(text))
            if is_open and (added := _additions(text, handout.files[name].decode("utf-8", "replace"))):
                files[f"{folder}/raftkit_added_{file.name}"] = _confined(
                    added, module, handout.module
                ).encode()
                reaches += [f"{what} in {name}" for what in reaches_in(name, added)]
        elif folder in handout.whole_packages or name.endswith("_test.go") or is_harness(text):
            left_out.append(name)
        elif name.endswith(".s") and _OTHER_INCLUDE.search(text):
            left_out.append(name)
            reaches.append(f"assembly in {name}")
        else:
            files[name] = _confined(text, module, handout.module).encode()
            reaches += [f"{what} in {name}" for what in reaches_in(name, text)]
    files |= _spares(handout, files) | _after_testing(files) | handout.files | vendor
    files |= handout.module_file(go_line(root), requirements(root)) if is_module else handout.module_file()
    target = prepared.folder.resolve().with_name(GRADED)
    write_files(files, target)
    notes = [_note("replaced by the course's", replaced), _note("not used in the course's tests", left_out)]
    return GradedCopy(target, digest_of(files), tuple(filter(None, notes)), tuple(reaches))


def reach_warning(student: str, copy: GradedCopy) -> str:
    """Return what the staff is told. It changes no points."""
    return sanitize_line(
        _note(f"read the code of {student}, which could reach into the tester", list(copy.reaches))
    )


def write_files(files: dict[str, bytes], root: Path) -> None:
    """Let a folder have these files, and no others."""
    shutil.rmtree(root, ignore_errors=True)
    for name in sorted(files, key=lambda name: -name.count("/")):
        # A submission may have a folder with the name of one of the teacher's files.
        shutil.rmtree(root / name, ignore_errors=True)
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(files[name])


def _code(handout: Handout, package: Path, is_module: bool) -> Iterator[tuple[str, Path]]:
    """The submission's source files by their paths in the module. Its Raft may have been handed in alone."""
    raft = PurePosixPath(handout.labs.get("raft", package.name))
    skipped = folders_of("main", "mr", "mrapps", "mapreduce", "raft")
    top = package.parent if is_module else package
    for file in [*source_files(top, "**/*.go"), *source_files(top, "**/*.s")]:
        if TEST_DATA in file.relative_to(top).parts:
            continue
        if file.is_relative_to(package):
            yield (raft / file.relative_to(package)).as_posix(), file
        elif (name := file.relative_to(package.parent).as_posix()).partition("/")[0] not in skipped:
            yield name, file


def _additions(text: str, teachers: str) -> str:
    """A file with the declarations that a submission has added to one of the teacher's; empty if there are none.

    The course lets students edit ``shardcfg.go``, and some add a method. The tests rely on the rest of that file:
    with ``NShards = 1``, hardly a shard would move.
    """
    code = without_comments(text)
    known = {
        name
        for part in NEXT_DECLARATION.split(without_comments(teachers))[1:]
        for name in declared_names(part)
    }
    added = "".join(
        part for part in NEXT_DECLARATION.split(code)[1:] if known.isdisjoint(declared_names(part))
    )
    if not added or not (clause := package_clause(code)):
        return ""
    used = set(re.findall(r"(?<![.\w])(\w+)\.", bare_code(added)))
    imports = [f'import {name} "{path}"' for name, path in imports_of(code).items() if name in used]
    return "\n".join([f"package {clause[1]}", *imports, added])


def _confined(text: str, module: str, handout_module: str) -> str:
    """Code that imports the handout's module, and embeds no file: the tests lie beside it."""
    text = map_imports(
        text, lambda path: re.sub(f"^{re.escape(module)}/", lambda _: f"{handout_module}/", path)
    )
    return text.replace("go:embed", "go-embed")


def _spares(handout: Handout, files: dict[str, bytes]) -> dict[str, bytes]:
    """The course's files that the submission lacks; ``util.go`` only if its code needs ``DPrintf`` from there."""
    spares = {}
    for name, data in handout.spare_files.items():
        folder = os.path.dirname(name)
        code = "\n".join(each.decode() for path, each in files.items() if os.path.dirname(path) == folder)
        code = without_comments(code)
        is_called = re.search(r"(?<![.\w])DPrintf\(", code) and "DPrintf" not in declarations(code)
        if name not in files and (is_called if folder in folders_of(*LABS) else not code):
            spares[name] = data
    return spares


def _after_testing(files: dict[str, bytes]) -> dict[str, bytes]:
    """Let each of the submission's packages start after ``testing``, which closes the file for the verdict."""
    texts = {name: data.decode() for name, data in files.items() if name.endswith(".go")}
    names = sorted(
        texts, key=lambda name: "go:build" not in texts[name]
    )  # an ignored file may name another package
    clauses = {os.path.dirname(name): clause for name in names if (clause := package_clause(texts[name]))}
    return {
        os.path.join(folder, "raftkit_order.go"): f'package {clause[1]}\n\nimport _ "testing"\n'.encode()
        for folder, clause in clauses.items()
    }


def _note(what: str, names: list[str]) -> str:
    more = f" and {len(names) - MOST_NOTED} more" if len(names) > MOST_NOTED else ""
    return f"{what}: {', '.join(names[:MOST_NOTED])}{more}" if names else ""
