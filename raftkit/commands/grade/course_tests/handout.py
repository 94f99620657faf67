"""The teacher's copy of the course's repository: its tests, and the files that take the place of a submission's."""

import hashlib
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property, partial
from pathlib import Path

from raftkit.contract import go_module
from raftkit.course.editions import LABS, folders_of, shared_name
from raftkit.course.go.course_files import TESTER_PACKAGES, is_course_file, is_for_tests, is_network
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import (
    GoReader,
    data_files,
    files_of_tests,
    imported_folders,
    package_files,
    source_files,
)
from raftkit.course.tester_functions import daemon_starters
from raftkit.errors import ContractError
from raftkit.runner.gotest.build import total_limit_ns
from raftkit.runner.gotest.select import part_of
from raftkit.runner.repeating.tested_source import text_digest
from raftkit.sessions.batch.plan.spec import PlannedTest
from raftkit.worlds.go import go_line, go_reader, godebug_lines, modules_at_hand

DEPTH = 3
"""How far below the named folder the module may lie: ``6.5840/src`` is two."""
EDITABLE = ("raftapi", "rpc")
"""The course's packages to which students add fields. The teacher's count only if a submission lacks them."""


@dataclass(frozen=True)
class Handout:
    """The module with the tests. It may have the teacher's solution, of which no file is ever used.

    Attributes:
        named: Its folder as the rubric names it.
    """

    named: str
    root: Path

    @cached_property
    def labs(self) -> dict[str, str]:
        """The folders of the labs with tests, by the names that all editions share."""
        return _labs(self.root)

    @cached_property
    def module(self) -> str:
        """The name with which its imports begin."""
        folder = next(iter(self.labs.values()))
        return go_module(files_of_tests(self.root / folder)[0])[1].removesuffix(f"/{folder}")

    def tests(self, name: str, lab: str) -> list[PlannedTest]:
        """Return the tests of a lab that a part's name means: ``3A``, a test, or the lab itself."""
        folder = self.labs[lab]
        planned = partial(PlannedTest, suite="", part=name, servers=0, cost=1.0, lab=folder)
        return [
            planned(name=test, id=test, command=test, title=_title(test))
            for test in self._reader.tests(self.root / folder)
            if name in (part_of(test), test) or shared_name(name) == lab
        ]

    @cached_property
    def files(self) -> dict[str, bytes]:
        """The tests, and all that they use except the labs' own code, by their paths in the module."""
        read = [
            file
            for file in self._reader.files(source_files(self.root, "**/*.go"))
            if self._is_for_tests(file)
        ]
        found = [file.path for file in read]
        for file in read:
            for folder in imported_folders(file, self.root, self.module):
                is_editable = shared_name(folder.name) in EDITABLE and not is_network(folder)
                if not (self._is_in_lab(folder) or is_editable):
                    more = [each for each in package_files(folder) if each not in found]
                    found += more
                    read += self._reader.files(more)
        data = [
            file for folder in dict.fromkeys(file.parent for file in found) for file in data_files(folder)
        ]
        return self._read([*found, *data, *(each for file in read for each in _embedded(file))])

    @cached_property
    def persisters(self) -> list[GoFile]:
        """The files that declare a Persister, by their paths in the module. An old ``raft`` may have a second one."""
        texts = {
            Path(name): data.decode("utf-8", "replace")
            for name, data in self.files.items()
            if name.endswith(".go")
        }
        return [file for file in self._reader.parse(texts) if "type Persister" in file.declared]

    @cached_property
    def whole_packages(self) -> set[str]:
        """The folders in which no file of a submission counts."""
        folders = {Path(name).parent for name in self.files}
        return {folder.as_posix() for folder in folders if not self._is_in_lab(self.root / folder)}

    @cached_property
    def spare_files(self) -> dict[str, bytes]:
        """The course's files that a submission may change or leave out."""
        editable = [file for name in folders_of(*EDITABLE) for file in package_files(self.root / name)]
        utils = [file for name in self.labs.values() for file in source_files(self.root / name, "util.go")]
        return self._read([*editable, *utils])

    @cached_property
    def vendor(self) -> tuple[list[str], dict[str, bytes]]:
        """The other modules that the tests need, and their files as ``vendor/`` would have them.

        Raises:
            ContractError: There is no Go, or a module is not on this machine.
        """
        modules, files = modules_at_hand(self.root), {}
        for module in modules:
            for file in module.folder.rglob("*"):
                name = file.relative_to(module.folder)
                if file.is_file() and not re.search(r"(^|/)(\.|test_?data/)|_test\.go$", name.as_posix()):
                    files[f"vendor/{module.path}/{name.as_posix()}"] = file.read_bytes()
        return [module.path for module in modules], files

    def module_file(self, go: str = "", requires: tuple[str, ...] = ()) -> dict[str, bytes]:
        """Return a go.mod with the newer of two go lines; nothing for the editions until 2020, which have none."""
        if not (self.root / "go.mod").is_file():
            return {}
        newer = max(go_line(self.root), go or "1", key=lambda line: [*map(int, re.findall(r"\d+", line))])
        own = [f"{path} v0.0.0" for path in self.vendor[0]]
        others = [line for line in requires if line.split()[0] not in self.vendor[0]]
        lines = [f"module {self.module}", f"go {newer}", *(f"require {line}" for line in [*own, *others])]
        lines += godebug_lines(
            self.root / "go.mod"
        )  # never the submission's: they would change the tester, too
        return {"go.mod": "".join(f"{line}\n" for line in lines).encode()}

    @cached_property
    def digest(self) -> str:
        """SHA-256 of all that a run takes from here."""
        return digest_of(self.files | self.spare_files)

    @cached_property
    def total_limits_ns(self) -> dict[str, int]:
        """The time that the course allows for all tests of each lab, by its folder."""
        return {folder: total_limit_ns(self.root / folder) for folder in self.labs.values()}

    def file_digests(self) -> dict[str, str]:
        """Return the SHA-256 of each file that a run takes from here, by its absolute path."""
        files = self.files | self.spare_files
        digests = {str(self.root / name): hashlib.sha256(data).hexdigest() for name, data in files.items()}
        return digests | {str(self.root / "go.mod"): text_digest(self.root / "go.mod")}

    @cached_property
    def _reader(self) -> GoReader:
        return go_reader(self.root, isolate=False)  # the teacher's files are trusted

    def _is_for_tests(self, read: GoFile) -> bool:
        file = read.path
        name = file.relative_to(self.root).as_posix()
        if file.parent.name == "main":  # only the servers of the 2026 tester; the rest is for MapReduce
            return any(f"{name}(" in read.code for name in daemon_starters())
        if self._is_in_lab(file.parent):
            return is_course_file(name) or is_for_tests(read)
        return name.partition("/")[0] in folders_of(*TESTER_PACKAGES) and not name.endswith("_test.go")

    def _is_in_lab(self, folder: Path) -> bool:
        return any(folder.is_relative_to(self.root / lab) for lab in folders_of(*LABS))

    def _read(self, files: list[Path]) -> dict[str, bytes]:
        return {file.relative_to(self.root).as_posix(): file.read_bytes() for file in files}


def digest_of(files: dict[str, bytes]) -> str:
    """Return the SHA-256 of names and contents."""
    return hashlib.sha256(ascii(sorted(files.items())).encode()).hexdigest()


def find_handout(named: str, folder: Path) -> Handout:
    """Find the module in a folder, or below it.

    Raises:
        ContractError: No lab there has tests.
    """
    for depth in range(DEPTH + 1):
        for root in sorted(folder.glob("/".join("*" * depth))) if depth else [folder]:
            if _labs(root):
                return Handout(named, root.resolve())
    raise ContractError(f"{named} has no Go lab with tests, such as src/raft1/raft_test.go")


def _embedded(file: GoFile) -> Iterator[Path]:
    """The files that match a pattern of ``go:embed``. A Go file among them could be the teacher's solution."""
    for line in (
        each.value[len("//go:embed") :] for each in file.comments if each.value.split()[0] == "//go:embed"
    ):
        patterns = (
            word.strip('"`').removeprefix("all:") for word in re.findall(r'"[^"]+"|`[^`]+`|\S+', line)
        )
        # Go refuses the others, and says why.
        for pattern in (each for each in patterns if {"", ".", ".."}.isdisjoint(each.split("/"))):
            for path in file.path.parent.glob(re.sub(r"\*+", "*", pattern)):
                yield from (
                    each for each in (path, *path.rglob("*")) if each.is_file() and each.suffix != ".go"
                )


def _title(test: str) -> str:
    """``RPC bytes`` for ``TestRPCBytes3B``. The course's own title is known only once the test has run."""
    words = re.findall(
        r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|\d+", test.removeprefix("Test").removesuffix(part_of(test))
    )
    return " ".join(word if word.isupper() else word.lower() for word in words) or test


def _labs(root: Path) -> dict[str, str]:
    return {shared_name(folder): folder for folder in folders_of(*LABS) if files_of_tests(root / folder)}
