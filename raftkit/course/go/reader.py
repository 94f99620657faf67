"""Reads the files of a lab, from the disk or as a build sees them."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from pathlib import Path

from raftkit.course.go.syntax import GoFile, Parse
from raftkit.course.go.text import outlines, package_files, read_text, source_files


@dataclass(frozen=True, slots=True)
class GoReader:
    """``raftkit.worlds.go.go_reader`` makes one that asks Go's parser."""

    parse: Parse
    read: Callable[[Path], str] = read_text

    def files(self, paths: Iterable[Path]) -> list[GoFile]:
        """Read files, whether Go builds them or not."""
        return self.parse({path: self.read(path) for path in paths})

    def file(self, path: Path) -> GoFile:
        """Read one."""
        return self.files([path])[0]

    def package(self, folder: Path) -> list[GoFile]:
        """Read the files of a package that Go builds, without its tests."""
        return [file for file in self.files(package_files(folder)) if file.is_built and file.text]

    def test_files(self, folder: Path) -> list[GoFile]:
        """Read the files with its tests that Go builds."""
        return [file for file in self.files(source_files(folder, "*_test.go")) if file.is_built]

    def tests(self, folder: Path) -> list[str]:
        """Return the names of its tests."""
        return [name for file in self.test_files(folder) for name in file.tests]

    def package_name(self, folder: Path) -> str:
        """The name that its files give it; without files, that of the course's rule: ``tester`` in ``tester1``."""
        clauses = (file.clause for file in reversed(GoReader(self.parse).package(folder)))
        return next((clause.value for clause in clauses if clause), folder.name.rstrip("0123456789"))


WITHOUT_GO = GoReader(outlines)
"""Knows only what it takes to find a lab, and to name its parts."""
