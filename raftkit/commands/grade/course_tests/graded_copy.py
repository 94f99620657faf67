"""The module that is graded: the teacher's tests and tester, with a submission's own code."""

import os
import shutil
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import msgspec

from raftkit.commands.grade.course_tests.handout import Handout, digest_of
from raftkit.commands.grade.course_tests.inspection import inspect
from raftkit.commands.grade.course_tests.own_code import OwnCode
from raftkit.commands.grade.gradebook import Suspicion
from raftkit.commands.grade.submissions.submission import MOST_NOTED, UnpackedSubmission
from raftkit.commands.grade.submissions.unpack import PLACEHOLDER
from raftkit.contract import go_module, locate
from raftkit.course.go.course_files import with_imported
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import GoReader, imported_folders, source_files
from raftkit.errors import ContractError
from raftkit.runner.gotest.build import Package, daemons_of
from raftkit.support.text import shorten
from raftkit.worlds.go import (
    OWN_SOURCES,
    SUBMITTED,
    go_line,
    go_reader,
    is_lab_data,
    read_shape,
    requirements,
)

GRADED = "graded"
NO_GO_LAB = "the course's tests need a Go lab, and the submission is not one"
MOST_SUSPICIONS = 20
LONGEST_TEXT = 160


@dataclass(frozen=True, slots=True)
class GradedCopy:
    """A module on disk.

    Attributes:
        key: That of its submission.
        raft: The submission's Raft in it, for raftkit's tests; None if these must run it as it was handed in.
        notes: What was replaced or left out, for the student's report.
        not_used: The files among those that are no tests. If a lab does not compile, it may need one of them.
        suspicions: The lines by which the submission's graded code could pass without earning it.
        apply_line: The line in which it makes the ``ApplyMsg`` for a command, if it has only one.
    """

    key: str
    root: Path
    digest: str
    raft: Path | None
    notes: tuple[str, ...]
    not_used: tuple[str, ...]
    suspicions: tuple[Suspicion, ...]
    apply_line: Suspicion | None


def lay_out(
    handout: Handout, labs: Collection[str], prepared: UnpackedSubmission, *, isolate: bool = False
) -> GradedCopy:
    """Write the module beside the submission. One that is no Go lab adds nothing to it.

    Args:
        labs: The folders whose tests are graded.

    Raises:
        OSError: It cannot be written.
        ContractError: The tests need a module that is not on this machine.
    """
    package = (prepared.folder / prepared.implementation).parent.resolve()
    root, module = package.parent, handout.module
    with suppress(ContractError):
        if (found := go_module(package / Path(prepared.implementation).name))[0] == root:
            module = found[1].rpartition("/")[0]
    is_module = root.is_relative_to(prepared.folder.resolve())
    target = prepared.folder.resolve().with_name(GRADED)
    module_file = (
        handout.module_file(go_line(root), requirements(root)) if is_module else handout.module_file()
    )
    write_files(module_file, target)  # it decides which Go reads and builds
    own = OwnCode(handout, module, package.name, go_reader(target, isolate=isolate))
    is_go = prepared.implementation.endswith(".go")
    if is_go:
        own.take(package, labs, is_module=is_module)
    own.complete()
    files = own.files | handout.files | own.with_fields | handout.vendor[1] | module_file
    graded_folder = handout.labs.get("raft", package.name)
    data = _own_data(package, graded_folder, is_module=is_module)
    own_sources = sorted(own.files.keys() - handout.files.keys())
    data[OWN_SOURCES] = b"\0".join(map(os.fsencode, own_sources))
    write_files(files | data, target)
    notes = [
        _note("replaced by the course's files", own.replaced),
        _note("not used in the course's tests", own.left_out),
        _note("kept from your versions of those files", own.for_persister),
        _note("a crash resets these added fields of the Persister", own.reset_fields),
        _note("go:embed has no effect in the course's tests", own.embedding),
    ]
    suspicions = _suspicions(own, target, labs, isolate) if is_go else ()
    apply_line = _with_code(own.applies[0], own) if len(own.applies) == 1 else None
    not_used = (name for name in (*own.left_out, *own.replaced) if not name.endswith("_test.go"))
    raft = target / graded_folder / Path(prepared.implementation).name
    # A lab that embeds files would lose them here, and so fail tests that it can pass in its own folder.
    fits_handout = is_go and not own.embedding and _takes_handouts_persister(raft, own)
    return GradedCopy(
        key=prepared.submission.key,
        root=target,
        digest=digest_of(files),
        raft=raft if fits_handout else None,
        notes=tuple(filter(None, notes)),
        not_used=tuple(not_used),
        suspicions=suspicions,
        apply_line=apply_line,
    )


def _takes_handouts_persister(raft: Path, own: OwnCode) -> bool:
    """A lab of another edition may take its Persister from a package that the handout does not replace."""
    module = own.handout.module
    try:
        layout = read_shape(locate(str(raft)), own.reader.package(raft.parent), module)
    except ContractError:
        return False  # its build says what is wrong
    return any(layout.persister == f"{module}/{file.path.parent}" for file in own.handout.persisters)


def _own_data(package: Path, raft: str, *, is_module: bool) -> dict[str, bytes]:
    """Return the submission's files that are no code. They lie apart, where neither the build nor a test takes them."""
    data = {f"{SUBMITTED}/{raft}/{PLACEHOLDER}": b""}
    for file in (package.parent if is_module else package).rglob("*"):
        first, *rest = file.relative_to(package.parent).parts
        name = Path(raft if first == package.name else first, *rest)
        is_other_raft = first == raft != package.name
        if not is_other_raft and is_lab_data(name) and file.is_file():
            data[f"{SUBMITTED}/{name.as_posix()}"] = file.read_bytes()
    return data


def write_files(files: dict[str, bytes], root: Path) -> None:
    """Let a folder have these files, and no others."""
    shutil.rmtree(root, ignore_errors=True)
    for name in sorted(files, key=lambda name: -name.count("/")):
        # A submission may have a folder with the name of one of the teacher's files.
        shutil.rmtree(root / name, ignore_errors=True)
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(files[name])


def _suspicions(own: OwnCode, root: Path, labs: Collection[str], isolate: bool) -> tuple[Suspicion, ...]:
    """Search the code that is graded. A lab that is not, or a program beside the labs, may do what it likes."""
    files = _graded_files(root, own.handout.module, labs, own.reader, isolate)
    folders = {file.path.parent for file in files}
    found = [each for each in own.reaches if (root / each.file).parent in folders or _is_vendored(each.file)]
    # Another module has its own package variables, and is of interest only if it imports the course's packages.
    vendored = own.reader.files(
        root / name for name in own.files if _is_vendored(name) and name.endswith(".go")
    )
    files += [file for file in vendored if imported_folders(file, root, own.handout.module)]
    found += inspect(files, root, own.handout, own.files, isolate=isolate)
    return tuple(_with_code(each, own) for each in list(dict.fromkeys(found))[:MOST_SUSPICIONS])


def _is_vendored(name: str) -> bool:
    return name.startswith("vendor/")


def _with_code(suspicion: Suspicion, own: OwnCode) -> Suspicion:
    lines = own.texts.get(Path(suspicion.file), "").split("\n")
    code = "".join(lines[suspicion.line - 1 : suspicion.line]).strip()
    return msgspec.structs.replace(
        suspicion, what=shorten(suspicion.what, LONGEST_TEXT), code=shorten(code, LONGEST_TEXT)
    )


def _graded_files(
    root: Path, module: str, labs: Collection[str], reader: GoReader, isolate: bool
) -> list[GoFile]:
    """The files of which the programs with the tests are made. An import of the root's is not followed."""
    files = []
    for lab in filter(None, labs):
        files += [
            *source_files(root / lab),
            *daemons_of(Package(root / lab, root, f"{module}/{lab}"), isolate=isolate),
        ]
    return list(with_imported(list(dict.fromkeys([*files, *source_files(root)])), root, module, reader))


def _note(what: str, names: list[str]) -> str:
    more = f" and {len(names) - MOST_NOTED} more" if len(names) > MOST_NOTED else ""
    return f"{what}: {', '.join(names[:MOST_NOTED])}{more}" if names else ""
