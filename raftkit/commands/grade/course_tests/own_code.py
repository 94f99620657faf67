"""Which files of a submission go into the module that is graded, and in what form."""

import os
import re
from collections.abc import Collection, Iterator
from dataclasses import dataclass, field
from pathlib import Path, PurePosixPath

from raftkit.commands.grade.course_tests.handout import Handout
from raftkit.commands.grade.course_tests.inspection import ADDED
from raftkit.commands.grade.course_tests.persister_additions import (
    additions,
    is_ever_copied,
    needed_additions,
    persister_fields,
    with_fields_reset,
    with_own_maker,
)
from raftkit.commands.grade.course_tests.reaches import reaches_in
from raftkit.commands.grade.gradebook import Suspicion
from raftkit.course.editions import LABS, folders_of
from raftkit.course.go.course_files import is_course_file, is_harness
from raftkit.course.go.persister import OWN_MAKER
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import TEST_DATA, GoReader, source_files

_OTHER_INCLUDE = re.compile(r'include(?! "textflag\.h")')  # the assembler would read any file


@dataclass
class OwnCode:
    """A submission's part of the module. All names are paths in that module.

    Attributes:
        module: What the submission calls its module.
        raft_folder: What it calls the folder of its Raft.
        texts: Its files as it has handed them in.
        files: Its own, and those of the course's that it lacks.
        with_fields: The teacher's files to whose structs it has added fields.
        replaced: Its changed copies of the teacher's files.
        for_persister: The names of its additions to the Persister that are kept.
        reset_fields: Those among them that are fields.
        embedding: Its files whose ``go:embed`` has no effect.
        reaches: What could reach into the tester.
        applies: Where its Raft makes an ``ApplyMsg`` for a command.
    """

    handout: Handout
    module: str
    raft_folder: str
    reader: GoReader
    texts: dict[Path, str] = field(default_factory=dict)
    files: dict[str, bytes] = field(default_factory=dict)
    with_fields: dict[str, bytes] = field(default_factory=dict)
    replaced: list[str] = field(default_factory=list)
    left_out: list[str] = field(default_factory=list)
    for_persister: list[str] = field(default_factory=list)
    reset_fields: list[str] = field(default_factory=list)
    embedding: list[str] = field(default_factory=list)
    reaches: list[Suspicion] = field(default_factory=list)
    applies: list[Suspicion] = field(default_factory=list)

    def take(self, package: Path, labs: Collection[str], *, is_module: bool) -> None:
        """Take the files around a submission's Raft, which may have been handed in alone."""
        others = tuple(f"vendor/{path}/" for path in self.handout.vendor[0])
        self.texts = texts = {
            Path(name): file.read_bytes().decode("utf-8", "replace")
            for name, file in self._sources(package, is_module)
            if not name.startswith(others)
            and (not name.endswith("_test.go") or os.path.dirname(name) in labs)
        }
        read = {
            file.path: file
            for file in self.reader.parse({path: texts[path] for path in texts if path.suffix == ".go"})
        }
        for path, text in texts.items():
            self._take(read.get(path) or GoFile(path, text))
        for persister in self.handout.persisters:
            self._take_for_persister(read.values(), persister)

    def complete(self) -> None:
        """Add what the files need besides the tests."""
        texts = {Path(name): data.decode() for name, data in self.files.items() if name.endswith(".go")}
        files = [file for file in self.reader.parse(texts) if file.is_built or file.is_built_in_virtual_time]
        for name, data in self.handout.spare_files.items():
            own = [file for file in files if file.path.parent == Path(name).parent]
            # util.go only if the code needs DPrintf from there.
            is_called = any(each.is_called and each.name == "DPrintf" for file in own for each in file.names)
            lacks = is_called and not any(
                each.name == "DPrintf" for file in own for each in file.declarations
            )
            if lacks if os.path.dirname(name) in folders_of(*LABS) else not own:
                self.files.setdefault(name, data)
        # Each package starts after testing, which closes the file for the verdict.
        for file in files:
            if file.clause:
                text = f'package {file.clause.value}\n\nimport _ "testing"\n'
                self.files[file.path.with_name("raftkit_order.go").as_posix()] = text.encode()

    def _sources(self, package: Path, is_module: bool) -> Iterator[tuple[str, Path]]:
        raft = PurePosixPath(self.handout.labs.get("raft", package.name))
        skipped = folders_of("main", "mr", "mrapps", "mapreduce", "raft")
        top = package.parent if is_module else package
        for file in [*source_files(top, "**/*.go"), *source_files(top, "**/*.s")]:
            if TEST_DATA in file.relative_to(top).parts:
                continue
            if file.is_relative_to(package):
                yield (raft / file.relative_to(package)).as_posix(), file
            elif (name := file.relative_to(package.parent).as_posix()).partition("/")[0] not in skipped:
                yield name, file

    def _take(self, file: GoFile) -> None:
        name, folder = file.path.as_posix(), file.path.parent.as_posix()
        is_testers = folder in self.handout.whole_packages or is_harness(file)
        if name in self.handout.files:
            teachers = self.handout.files[name].decode("utf-8", "replace")
            if file.text.split() != teachers.split():
                self.replaced.append(name)
                if not (is_testers or is_course_file(name)):
                    self._take_additions(file, teachers)
        elif is_testers or name.endswith("_test.go"):
            self.left_out.append(name)
        elif name.endswith(".s"):
            self.reaches.append(Suspicion(what="assembly", file=name))
            if _OTHER_INCLUDE.search(file.text):
                self.left_out.append(name)
            else:
                self.files[name] = file.text.encode()
        else:
            # It embeds no file: the tests lie beside it.
            self.files[name] = file.with_imports(self._in_handout).replace("go:embed", "go-embed").encode()
            if any(each.value.startswith("//go:embed") for each in file.comments):
                self.embedding.append(name)
            self._note_reaches(name, file)
            if folder == self.handout.labs.get("raft"):
                self._note_applies(name, file)

    def _take_for_persister(self, files: Collection[GoFile], teachers: GoFile) -> None:
        """Keep what the submission has added to the Persister, in that file or in a new one beside it."""
        new = {Path(name) for name in self.left_out if not name.endswith("_test.go")}
        beside = (file for file in files if file.path.parent == teachers.path.parent and file.is_built)
        not_used = [file for file in beside if file.path == teachers.path or file.path in new]
        needed = needed_additions(
            not_used, teachers, (file for file in files if file.path.as_posix() in self.files)
        )
        for file in not_used if needed else ():
            if file.path != teachers.path:
                self._take_additions(file, teachers.text, needed)
                continue
            (renamed,) = self.reader.parse({file.path: with_own_maker(file)})
            self._take_additions(renamed, teachers.text, needed)
            self._reset_added_fields(file, teachers, needed)
        self.for_persister += sorted(needed - {OWN_MAKER})

    def _reset_added_fields(self, own: GoFile, teachers: GoFile, needed: Collection[str]) -> None:
        name = teachers.path.as_posix()
        fields = [each for each in persister_fields(own, teachers) if f"Persister.{each.selector}" in needed]
        if not fields or name not in self.with_fields:
            return
        (extended,) = self.reader.parse({teachers.path: self.with_fields[name].decode()})
        self.with_fields[name] = with_fields_reset(extended, fields, needed).encode()
        if is_ever_copied(teachers, self.handout.files.values()):
            self.reset_fields += [each.selector for each in fields]
        else:
            what = "a new field of the Persister, which your tester does not replace at a crash,"
            self.reaches.append(Suspicion(what=what, file=name, line=own.line_at(fields[0].start)))

    def _take_additions(self, file: GoFile, teachers: str, only: Collection[str] | None = None) -> None:
        def read(text: str) -> GoFile:
            return self.reader.parse({file.path: text})[0]

        name, folder = file.path.as_posix(), file.path.parent.as_posix()
        added = additions(read(file.with_imports(self._in_handout)), read(teachers), only)
        if added.beside:
            self.files[f"{folder}/{ADDED}{file.path.name}"] = added.beside.encode()
        if added.teachers:
            self.with_fields[name] = added.teachers.encode()
        self._note_reaches(name, read(added.to_search))

    def _note_reaches(self, name: str, file: GoFile) -> None:
        has_data = any(f"/{TEST_DATA}/" in path for path in self.handout.files)
        self.reaches += reaches_in(name, file, has_test_data=has_data)

    def _note_applies(self, name: str, file: GoFile) -> None:
        found = [each for each in file.assignments if each.target.rpartition(".")[2] == "CommandIndex"]
        self.applies += [
            Suspicion(what="the lab makes its ApplyMsg", file=name, line=file.line_at(each.start))
            for each in found[:2]  # that tells one from several
        ]

    def _in_handout(self, path: str) -> str:
        if path == f"{self.module}/{self.raft_folder}":
            return f"{self.handout.module}/{self.handout.labs.get('raft', self.raft_folder)}"
        return (
            self.handout.module + path.removeprefix(self.module)
            if path.startswith(f"{self.module}/")
            else path
        )
