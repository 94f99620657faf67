"""The files of a submission that its Raft and its key/value service consist of, found without running anything."""

from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.contract import Location, app_files, has_own_service, locate, modules_imported_by
from raftkit.course.go.course_files import TESTER_PACKAGES, is_course_file, with_imported
from raftkit.course.go.reader import WITHOUT_GO
from raftkit.course.go.text import built_files
from raftkit.errors import ContractError

MOST_BYTES = 2 << 20
"""Files beyond this much code are not looked at, since parsing is slow. A Raft with a service has about 60 KB."""


def code_files(one: UnpackedSubmission, *, with_service: bool) -> list[Path]:
    """Return the implementation's file, and those that it imports or is built with; not those of the course."""
    folder = one.folder.resolve()
    files, left = [folder / one.implementation], MOST_BYTES
    with suppress(ContractError):
        locations = [locate(str(files[0]))]
        with suppress(ContractError):
            served = locate(str(files[0]), service=True) if with_service else locations[0]
            locations += [served.service.code] if served.service and has_own_service(served) else []
        for file in (file for location in locations for file in _files(location)):
            if file not in files and file.is_relative_to(folder):
                if (left := left - file.stat().st_size) < 0:
                    break
                files.append(file)
    return files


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
