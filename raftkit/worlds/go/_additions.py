"""What a student has added to the packages that raftkit replaces: a helper beside ``Persister``, or a method of it.

A build begins without any of it, because nothing in the syntax tells it from the parts of an unknown tester. What the
compiler then misses is put back. If that does not compile with raftkit's files, it was a part of the tester after all.
"""

import re
from collections import defaultdict
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from raftkit.course.editions import EDITIONS, is_package
from raftkit.course.go.course_files import TESTER_PACKAGES, broken_files, is_for_tests, is_network
from raftkit.course.go.syntax import GoDeclaration, GoFile
from raftkit.course.go.text import source_files, without_strings
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._survey import Survey

# `type *Persister has no field or method SaveState`, `undefined: labrpc.Network`, `undefined: randstring`,
# `*Persister does not implement store (missing method SaveState)`.
_MISSED = re.compile(
    r"\b(\w+) (?:has no field or|does not implement \S+ \(missing) method (\w+)|undefined: (?:\w+\.)?(\w+)"
)


@dataclass
class NeededAdditions:
    """The additions that a lab has turned out to need.

    Attributes:
        files: The files that stay in the build, although their package is replaced.
        methods: The methods and fields that raftkit's Persister gets, as in ``Persister.SaveState``.
        is_given_up: Whether they have been tried, and do not compile.
    """

    files: set[Path] = field(default_factory=set)
    methods: set[str] = field(default_factory=set)
    is_given_up: bool = False

    def revise(self, said: str, seen: Replacements, survey: Survey) -> bool:
        """Learn from the errors of a build; return whether the next build will differ from it."""
        if self.is_given_up:
            return False
        before = len(self.files), len(self.methods)
        for name, file in missed_declarations(missed_in(said), seen, survey):
            is_method = name.startswith("Persister.")
            if is_for_tests(file) or (file.path.parent == survey.package and not is_method):
                continue
            self.files.update(with_companions(file.path, survey))
            if is_method:
                self.methods.add(name)
        if before != (len(self.files), len(self.methods)):
            return True
        replaced_packages = {path.parent for path in self.files} - {survey.package}
        broken = broken_files(said, survey.root)
        if any(path in self.files or path.parent in replaced_packages for path in broken):
            self.files, self.methods, self.is_given_up = set(), set(), True
        return self.is_given_up


def with_companions(file: Path, survey: Survey) -> list[Path]:
    """A package of the student's own stays whole: an ``init`` in another file may fill the variables of this one."""
    folder = file.parent
    if folder == survey.package or is_package(folder, *TESTER_PACKAGES) or is_network(folder):
        return [file]
    return [each.path for each in survey.reader.package(folder) if not is_for_tests(each)]


def missed_in(said: str) -> set[str]:
    """Return the names that the compiler has not found: ``Half``, or ``Persister.SaveState``."""
    return {name or f"{kind}.{member}" for kind, member, name in _MISSED.findall(said)}


def missed_declarations(names: set[str], seen: Replacements, survey: Survey) -> list[tuple[str, GoFile]]:
    """Return those of some names that the build has taken away, each with the file that declares it on the disk."""
    paths = seen.replaced(survey.root) if names else []
    pairs = zip(survey.reader.files(paths), survey.reader_of(seen).files(paths), strict=True)
    return [(name, own) for own, ours in pairs for name in sorted(names & (_names(own) - _names(ours)))]


def _names(file: GoFile) -> set[str]:
    fields = {f"{each.name}.{field.name}" for each in file.declarations for field in each.fields}
    return fields | {each.name for each in file.declarations}


# This part keeps the small helpers of the tester that a lab's own code uses, such as ``makeSeed`` in the course's
# config.go.
#
# A build sees neither the tester's files nor the package's tests. If the compiler misses a name that one of them
# declares, the build gets a copy of that file in which all else is blank. The helper is then the lab's own version, and
# its random numbers come from the seed, like all others.
#
# Nothing is kept that needs the tester to run: the package ``testing``, or a variable that the rest of the tester sets.

MOST_BUILDS = 10
"""The compiler names ten errors at a time, so a hostile lab could otherwise ask for thousands of builds."""
_OF_TESTER = {name.removeprefix("type ") for row in EDITIONS.values() for name in row.tester_declarations}


class _Block(NamedTuple):
    """One declaration at the top level of a file. A group such as ``const (...)`` stays whole, because of ``iota``."""

    path: Path
    start: int
    end: int


@dataclass
class TesterHelpers:
    """The helpers that a lab has turned out to need.

    Attributes:
        copies: The text of each file that is added to the build, by its path.
    """

    copies: dict[Path, str] = field(default_factory=dict)
    _names: set[str] = field(default_factory=set)
    _builds: int = 0

    def put(self, seen: Replacements) -> None:
        """Add the helpers to what a build sees."""
        for path, text in self.copies.items():
            seen.put(path, text)

    def revise(self, said: str, seen: Replacements, survey: Survey) -> bool:
        """Learn from the errors of a build; return whether the next build will differ from it."""
        if self._builds >= MOST_BUILDS:
            return False
        if not broken_files(said, survey.root).isdisjoint(self.copies):
            # They need more of the tester after all. The next build has the errors that the user should see.
            self.copies = {}
            self._builds = MOST_BUILDS
            return True
        new_names = missed_in(said) - self._names
        if not new_names:
            return False
        self._names |= new_names
        copies: dict[Path, str] = {}
        for files in _unseen_packages(seen, survey):
            copies |= _UnseenFiles(files).copies_with(self._names)
        if copies == self.copies:
            return False
        self.copies = copies
        self._builds += 1
        return True


def _unseen_packages(seen: Replacements, survey: Survey) -> list[list[GoFile]]:
    """Return the files that the build does not see, grouped by their packages."""
    paths = [path for path in seen.replaced(survey.root) if not seen.read(path)]
    for folder in (survey.package, *survey.other_packages):
        paths += source_files(folder, "*_test.go")
    # Go does not list these files for this build, but an edit of a helper must build the lab again.
    survey.inputs.add(paths)

    by_folder: dict[Path, list[GoFile]] = defaultdict(list)
    for file in survey.reader.files(dict.fromkeys(paths)):
        is_in_package = file.clause is not None and not file.clause.value.endswith("_test")
        if file.is_built and is_in_package:
            by_folder[file.path.parent].append(file)
    return list(by_folder.values())


class _UnseenFiles:
    """The files of one package that a build does not see.

    Names are compared without their scopes. A local variable that has the name of a declaration can so keep one too
    many, which does no harm, or make a helper look as if it needed the tester, which leaves the lab refused.
    """

    def __init__(self, files: list[GoFile]) -> None:
        self._files = files
        self._blocks_of: dict[str, set[_Block]] = defaultdict(set)
        self._words: dict[_Block, set[str]] = {}
        self._variables: set[str] = set()
        self._written: dict[_Block, set[str]] = {}
        for file in files:
            for declaration in file.declarations:
                self._add(file, declaration)

    def _add(self, file: GoFile, declaration: GoDeclaration) -> None:
        block = _Block(file.path, declaration.block_start, declaration.block_end)
        owner = declaration.name.partition(".")[0]  # a type is kept with its methods
        if owner != "_":
            self._blocks_of[owner].add(block)
        if declaration.kind == "var":
            self._variables.add(owner)
        if block not in self._words:
            self._words[block] = set(re.findall(r"\w+", _bare_code(file, block)))
            self._written[block] = _written_names(file, block)

    def copies_with(self, names: set[str]) -> dict[Path, str]:
        """Return copies of the files, with only those of the names that are helpers, and all that these use."""
        kept: set[_Block] = set()
        for name in names & self._blocks_of.keys():
            kept |= self._needed_by(name)
        kept = self._with_initializers(kept)
        if not kept or self._needs_tester(kept):
            return {}
        copies = {}
        for file in self._files:
            blocks = sorted(block for block in kept if block.path == file.path)
            if blocks:
                # The name must not end with _test.go.
                path = file.path.with_name(f"raftkit_{file.path.stem}_helpers.go")
                copies[path] = _only(file, blocks)
        return copies

    def _needed_by(self, name: str) -> set[_Block]:
        needed: set[_Block] = set()
        waiting = [name]
        while waiting:
            for block in self._blocks_of.get(waiting.pop(), set()) - needed:
                needed.add(block)
                waiting += self._words[block]
        return needed

    def _with_initializers(self, kept: set[_Block]) -> set[_Block]:
        """Add each ``init`` that uses a kept variable, as in ``logger.SetFlags(0)``: it runs without any test."""
        variables = {name for name in self._variables if not kept.isdisjoint(self._blocks_of.get(name, ()))}
        added = set(kept)
        for block in self._blocks_of.get("init", ()):
            if not variables.isdisjoint(self._words[block]):
                added.add(block)
                for name in self._words[block] - {"init"}:
                    added |= self._needed_by(name)
        return added

    def _needs_tester(self, kept: set[_Block]) -> bool:
        used = set[str]().union(*(self._words[block] for block in kept))
        if "testing" in used or not used.isdisjoint(_OF_TESTER & self._blocks_of.keys()):
            return True
        # If the tester sets a variable, the lab would find another value there than under `go test`.
        variables = (used & self._variables) - {"_"}
        return any(
            not variables.isdisjoint(names) for block, names in self._written.items() if block not in kept
        )


def _written_names(file: GoFile, block: _Block) -> set[str]:
    """Return the variables that a block assigns, changes, or takes the address of."""
    written = set(re.findall(r"(?<!&)&(\w+)", _bare_code(file, block)))
    for used in file.names_in(block.start, block.end):
        declares_local = file.text.startswith((":=", " :="), used.end)
        if used.role in ("set", "change") and not declares_local:
            written.add(used.name.partition(".")[0])
    return written


def _bare_code(file: GoFile, block: _Block) -> str:
    """Return the code of a block without comments, strings and selected names: ``rand`` stays of ``rand.Intn``."""
    code = without_strings(file.text[block.start : block.end])
    return re.sub(r"(?<!\.)\.\w+", ".", code)


def _only(file: GoFile, blocks: list[_Block]) -> str:
    """Return a file with these blocks on their old lines, and with the imports that they use."""
    assert file.clause is not None
    code = "\n".join(_bare_code(file, block) for block in blocks)
    qualifiers = set(re.findall(r"\b(\w+)\.", code))
    text = f"package {file.clause.value}"
    for name, imported in file.imports_by_name.items():
        if name in qualifiers:
            text += f"; import {name} {file.text[imported.start : imported.end]}"
    position = 0
    for block in blocks:
        text += "\n" * file.text.count("\n", position, block.start) or "; "
        text += file.text[block.start : block.end]
        position = block.end
    return text + "\n"
