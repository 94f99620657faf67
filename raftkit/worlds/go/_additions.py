"""What a student has added to the packages that raftkit replaces: a helper beside ``Persister``, or a method of it.

A build begins without any of it, because nothing in the syntax tells it from the parts of an unknown tester. What the
compiler then misses is put back. If that does not compile with raftkit's files, it was a part of the tester after all.
"""

import re
from dataclasses import dataclass, field
from pathlib import Path

from raftkit.course.editions import is_package
from raftkit.course.go.course_files import TESTER_PACKAGES, broken_files, is_for_tests, is_network
from raftkit.course.go.syntax import GoFile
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
