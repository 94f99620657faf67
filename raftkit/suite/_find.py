"""From the names that people type to tests."""

import os
import re
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path

from raftkit.course.names import names_of, own_part, service_part
from raftkit.errors import SuiteError
from raftkit.model import KV, SAVES
from raftkit.suite._loader import load_suite
from raftkit.suite._model import Suite, Test
from raftkit.suite._search import suites_below, suites_with_test
from raftkit.suite._yaml_nodes import suggest
from raftkit.support.paths import (
    LEARNING,
    LEARNING_SUITE,
    SUITE_SUFFIXES,
    advice_on_code,
    is_code,
    split_test_name,
    suite_argument,
)

PARTS = ("2A", "2B", "2C", "2D")
"""The lab's parts, in the order in which they run."""


def part_named(name: str) -> str:
    """The lab's part that a name means, ``2C`` for ``3c``; empty for any other name."""
    return own_part(name)


def find_tests(names: Sequence[str], *, suites_dir: Path) -> list[Test]:
    """Find the tests that names mean.

    A name is a part (``2C``, its newer name ``3C``, or any suite or folder of suites below the suites' folder:
    ``chaos``), a test (``TestFigure82C``, also ``TestFigure83C``, ``figure82c`` or ``figure8``), a file
    (``my.yaml``, with any suffix), a folder, or a test in a file (``my.yaml::TestName``; its name is enough if the
    file lies in the current folder). Upper and lower case do not matter.
    No names at all mean the lab's four parts.

    Returns:
        Each test once: the lab's in their order, then those of other files in the order of the names.

    Raises:
        SuiteError: A name means nothing, or more than one test; or a suite is not well formed.
    """
    library = _Library(suites_dir)
    found: dict[tuple[str, str], Test] = {}
    for name in names or PARTS:
        for test in library.find(name):
            found[test.suite, test.id] = test
    return sorted(found.values(), key=library.place_of)


class _Library:
    """The suites that have been read so far; each is read at most once."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.read: dict[Path, Suite] = {}
        """By their real paths, so that a file with two names runs once."""

    def find(self, name: str) -> Iterable[Test]:
        """Find the tests that one name means."""
        file, test_name = split_test_name(name)
        if test_name is not None:
            return self.pick(test_name, self.suite_before_test(file).tests)
        if ending := service_part(name):
            return [test for test in self.part(KV).tests if test.id.endswith(ending)]
        if name.lower() == SAVES and (own := self.tests_below(name)):
            return own  # users may have had such a folder before raftkit had the suite
        if named := self.suite_named(name):
            return named.tests
        if tests := self.tests_below(name):
            return tests
        if is_code(name):
            raise SuiteError(f"`{name}` is not a test or suite", file="", advice=advice_on_code(name))
        if "/" in name and os.path.isdir(name):
            raise SuiteError(
                f"the folder {name} has no suite", file="", advice="add one, or leave the folder out"
            )
        if name.lower().endswith(SUITE_SUFFIXES) or "/" in name:
            return self.load(Path(name)).tests
        if (part := name[-2:]) in PARTS and (
            exact := [test for test in self.part(part).tests if test.id == name]
        ):
            return exact  # without reading the other parts
        lab = [test for part in PARTS for test in self.part(part).tests]
        tests = lab if _is_among(name, lab, _NAMES[:-1]) else self.tests_in(_bundled_below(self.folder))
        if not _is_among(name, tests, _NAMES[:-1]):  # a user's own test goes before another edition's name
            tests = self.tests_here(name) or tests
        if os.path.isfile(name) and not _is_among(name, tests, _NAMES):
            return self.load(Path(name)).tests  # last, so that a stray file `figure8` hides no test
        return self.pick(name, tests)

    def suite_before_test(self, name: str) -> Suite:
        """Read the suite that is named before ``::``."""
        if name == LEARNING and not os.path.isfile(name):
            return self.load(LEARNING_SUITE)
        return self.suite_named(name) or self.load(Path(name))

    def tests_here(self, name: str) -> list[Test]:
        """Read the suites in the current folder that mention a test: other YAML files are no business of ours."""
        return self.tests_in(suites_with_test(Path(), name))

    def tests_below(self, name: str) -> list[Test]:
        """Read the suites of a folder, by its name below the suites' folder or its path; none for what is no folder."""
        if not name.strip("./"):
            return []  # "." or "..": whoever types this means the implementation there
        is_explicit_path = name.startswith(("/", "./", "../"))
        if not is_explicit_path and os.path.isdir(self.folder / name.lower()):
            return self.tests_in(_bundled_below(self.folder / name.lower()))
        return self.tests_in(suites_below(Path(name))) if os.path.isdir(name) else []

    def tests_in(self, files: Iterable[Path]) -> list[Test]:
        """Read suites, and return all their tests."""
        return [test for file in files for test in self.load(file).tests]

    def suite_named(self, name: str) -> Suite | None:
        """Find a suite by its part, or by its path below the suites' folder without the ending."""
        if part := part_named(name):
            return self.part(part)
        wanted = name.lower()
        for path in _bundled_below(self.folder):
            if path.relative_to(self.folder).with_suffix("").as_posix().lower() == wanted:
                return self.load(path)
        return None

    def part(self, part: str) -> Suite:
        """Read one of the lab's parts."""
        return self.load(self.folder / f"{part}.yaml")

    def load(self, path: Path) -> Suite:
        """Read a suite once, named as people would type it."""
        file = _real_path(path)
        if file not in self.read:
            self.read[file] = load_suite(_shown(path))
        return self.read[file]

    def pick(self, wanted: str, tests: Sequence[Test]) -> list[Test]:
        """Find the one test that is meant, or all that its ``draw`` makes; an exact name goes before a short one."""
        for spell in _NAMES:
            matches = [test for test in tests if wanted.lower() in spell(test)]
            if len(matches) == 1:
                return matches
            if matches:
                is_same = len({test.id for test in matches}) < len(matches)
                ids = " or ".join(f"{test.suite}::{test.id}" if is_same else test.id for test in matches)
                raise SuiteError(f"`{wanted}` means more than one test", file="", advice=f"write {ids}")
        numbered = re.compile(rf"(test)?{re.escape(wanted)}\d+", re.IGNORECASE)
        if drawn := [test for test in tests if test.drawn and numbered.fullmatch(test.id)]:
            return drawn
        raise SuiteError(f"there is no test or suite `{wanted}`", file="", advice=self.advise(wanted, tests))

    def advise(self, wanted: str, tests: Sequence[Test]) -> str:
        """Suggest what looks like it: tests, short names, parts."""
        if re.fullmatch("[45][A-C]", wanted.upper()):
            return f"`raftkit test {KV}` tests a key/value service; `raftkit gotest` runs the other Go labs"
        short = {alias: test.id for test in tests for alias in (*_without_prefix(test), *_without_part(test))}
        known = [*PARTS, *(test.id for test in tests), *short]
        return suggest(wanted, known, short) or "`raftkit suites list` lists all suites and tests"

    def place_of(self, test: Test) -> tuple[int, int]:
        """Order tests by suite, the lab's first, then by their line."""
        order = [_real_path(self.folder / f"{part}.yaml") for part in PARTS]
        order += [file for file in self.read if file not in order]
        return order.index(_real_path(Path(test.suite))), test.line


def _bundled_below(folder: Path) -> list[Path]:
    """Return raftkit's own suites below a folder. Each YAML file there is one, so none is read to find that out."""
    return sorted(folder.rglob("*.yaml"))


def _is_among(
    name: str, tests: Sequence[Test], spellings: Sequence[Callable[[Test], tuple[str, ...]]]
) -> bool:
    return any(name.lower() in spell(test) for test in tests for spell in spellings)


def _exact(test: Test) -> tuple[str, ...]:
    return (test.id.lower(),)


def _without_prefix(test: Test) -> tuple[str, ...]:
    return (test.id.lower().removeprefix("test"),)


def _without_part(test: Test) -> tuple[str, ...]:
    name = test.id.lower().removesuffix(test.part.lower())
    return (name, name.removeprefix("test"))


def _in_other_editions(test: Test) -> tuple[str, ...]:
    names = [name.lower() for name in names_of(test.id)]
    return (*names, *(name.removeprefix("test") for name in names))


_NAMES = (_exact, _without_prefix, _without_part, _in_other_editions)
"""By what a test may be called; a longer name goes before a shorter one."""


def _shown(path: Path) -> str:
    """Name a file relative to where we are when it lies below."""
    file = _real_path(path)
    here = _real_path(Path())
    if file.is_relative_to(here):
        return suite_argument(str(file.relative_to(here)))
    # Callers make the name absolute by its text alone, which turns "link/../my.yaml" into another file.
    if ".." in path.parts and _real_path(Path(os.path.normpath(path))) != file:
        return str(file)
    return suite_argument(str(path))


def _real_path(path: Path) -> Path:
    """Resolve all links. A path that cannot be resolved stays as it is, and its reader says what is wrong."""
    try:
        return Path(os.path.realpath(path))
    except (ValueError, OSError):
        return path
