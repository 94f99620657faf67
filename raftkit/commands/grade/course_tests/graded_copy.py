"""The module that is graded: the teacher's tests and tester, with a submission's own code."""

import shutil
from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

from raftkit.commands.gotest.build import Package, daemons_of
from raftkit.commands.grade.course_tests.handout import Handout, digest_of
from raftkit.commands.grade.course_tests.own_code import OwnCode
from raftkit.commands.grade.submissions.submission import MOST_NOTED, UnpackedSubmission
from raftkit.contract import go_module
from raftkit.course.go.course_files import with_imported
from raftkit.course.go.reader import GoReader
from raftkit.course.go.text import source_files
from raftkit.errors import ContractError
from raftkit.support.text import sanitize_line
from raftkit.worlds.go import go_line, go_reader, requirements

GRADED = "graded"
NO_GO_LAB = "the course's tests need a Go lab, and the submission is none"


@dataclass(frozen=True, slots=True)
class GradedCopy:
    """A module on disk.

    Attributes:
        notes: What was replaced or left out, for the student's report.
        not_used: The files among those that are no tests. If a lab does not compile, it may need one of them.
        reaches: The submission's graded code that could reach into the tester, with its lines.
    """

    root: Path
    digest: str
    notes: tuple[str, ...]
    not_used: tuple[str, ...]
    reaches: tuple[str, ...]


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
    own = OwnCode(handout, module, go_reader(target, isolate=isolate))
    if prepared.implementation.endswith(".go"):
        own.take(package, labs, is_module=is_module)
    own.complete()
    files = own.files | handout.files | own.with_fields | handout.vendor[1] | module_file
    write_files(files, target)
    notes = [
        _note("replaced by the course's", own.replaced),
        _note("not used in the course's tests", own.left_out),
    ]
    graded = _graded_folders(target, handout.module, labs, own.reader, isolate) if own.reaches else set()
    reaches = (each for folder, each in own.reaches if folder in graded or folder.startswith("vendor/"))
    not_used = (name for name in (*own.left_out, *own.replaced) if not name.endswith("_test.go"))
    return GradedCopy(target, digest_of(files), tuple(filter(None, notes)), tuple(not_used), tuple(reaches))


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


def _graded_folders(
    root: Path, module: str, labs: Collection[str], reader: GoReader, isolate: bool
) -> set[str]:
    """The packages of which the programs with the tests are made. An import of the root's is not followed."""
    files = []
    for lab in filter(None, labs):
        files += [
            *source_files(root / lab),
            *daemons_of(Package(root / lab, root, f"{module}/{lab}"), isolate=isolate),
        ]
    used = with_imported([*files, *source_files(root)], root, module, reader)
    return {file.path.parent.relative_to(root).as_posix() for file in used}


def _note(what: str, names: list[str]) -> str:
    more = f" and {len(names) - MOST_NOTED} more" if len(names) > MOST_NOTED else ""
    return f"{what}: {', '.join(names[:MOST_NOTED])}{more}" if names else ""
