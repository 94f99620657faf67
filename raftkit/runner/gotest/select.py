"""Which of a package's tests are meant: ``2A``, ``TestFigure82C``."""

import re
import shlex
from collections.abc import Sequence
from dataclasses import replace
from difflib import get_close_matches
from pathlib import Path

from raftkit.course.go.text import WITHOUT_GO, package_code
from raftkit.course.names import name_among
from raftkit.errors import ContractError, MachineFault, SuiteError
from raftkit.model import SECOND, Limits
from raftkit.runner.gotest.build import Package
from raftkit.runner.gotest.go_test_output import readable_output
from raftkit.runner.gotest.labs import is_service, labs_beside
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.judging.machine_check import refused_memory
from raftkit.support.machine_faults import FREE_MEMORY
from raftkit.support.processes.abnormal_exit import killed
from raftkit.support.text import describe_exit_code

LISTING = Limits(test_ns=30 * SECOND, cpu_seconds=30.0)
LISTED_BYTES = 1 << 21
LAST_WORDS = 2_000
_ALL = "-test.list=^(Test|Fuzz|Example)"
"""What `go test` runs. Of a fuzz test, that is only its given inputs."""
_PART = re.compile(r"\d[A-Z]$")
_OTHER_EDITION = {"raft": {"2": "3", "3": "2"}, "kvraft": {"3": "4", "4": "3"}}
"""The number of a lab before 2024, and since then. The parts of kvraft1 have other letters, too, and no second name."""


def list_tests(program: GoTestProgram) -> list[str]:
    """Ask the program for its tests, in the order of its files.

    Raises:
        ContractError: It does not come to the point of telling.
        MachineFault: The machine has stopped it.
    """
    with program.scratch_folder() as folder:
        told = replace(program, limits=LISTING).run([_ALL], "list", Path(folder))
        text = readable_output(told.output, LISTED_BYTES)
    if killed(told.code) and not told.strike:
        cause = f"the program that lists the tests was killed: {describe_exit_code(told.code)}"
        raise MachineFault(cause, advice=FREE_MEMORY)
    if told.code and (fault := refused_memory(text, program.limits)):
        raise fault
    if told.code or told.strike:
        raise ContractError(
            "`go test -list` does not list the package's tests",
            where="go test -list",
            found=text[-LAST_WORDS:].strip() or "nothing",
            wanted="every init function must end, and so must TestMain",
        )
    return told.notes.get(Note.TEST, [])


def part_of(test: str) -> str:
    """The lab's part that a test's name ends in: ``2A``; or nothing."""
    found = _PART.search(test)
    return found[0] if found else ""


def select_tests(tests: Sequence[str], names: Sequence[str], package: Package | None = None) -> list[str]:
    """Return the tests that names mean, in their own order; all when there are no names.

    A name is a test's, with or without ``Test``, or a part's. If the package has no such test or part, the name that
    another edition has for it will do.

    Args:
        package: Whose tests they are; without it, Raft's.

    Raises:
        SuiteError: One means nothing.
    """
    wanted = {test for name in names for test in _meant(tests, name, package)}
    return [test for test in tests if test in wanted or not names]


def lab_with_tests(names: Sequence[str], raft: Package) -> Package | None:
    """Return the one other lab that has all these names, if Raft has none of them, and the student has begun that lab.

    In 2023, 3A is a part of kvraft, and also the later name of Raft's 2A. It means Raft's while kvraft is the handout,
    which never calls Raft's ``Start``, and in ``3A 3B 3C``, since kvraft has no 3C.

    Raises:
        SuiteError: The names belong to several labs, as ``2A 3A`` does.
    """
    foreign = [name for name in names if not _has_name(raft, name)]
    owners = {
        lab: package
        for lab, package in (labs_beside(raft) if foreign else {}).items()
        if all(_has_name(package, name) for name in foreign) and ".Start(" in package_code(package.folder)
    }
    if not owners or (len(owners) == 1 and len(foreign) == len(names)):
        return next(iter(owners.values()), None)
    commands = [shlex.join(["raftkit", "gotest", lab, *foreign]) for lab in owners]
    advice = f"name one lab first, as in {' or '.join(commands)}"
    raise SuiteError(f"`{' '.join(names)}` does not name the tests of one lab", file="", advice=advice)


def _has_name(package: Package, name: str) -> bool:
    return bool(_called(WITHOUT_GO.tests(package.folder), name))


def _meant(tests: Sequence[str], name: str, package: Package | None) -> list[str]:
    folder = package.folder.name if package and is_service(package) else "raft"
    numbers = _OTHER_EDITION.get(folder, {})
    renumbered = re.sub(r"\d(?=[A-Za-z]$)", lambda number: numbers.get(number[0], number[0]), name)
    for meant in (name, name_among(name, tests), renumbered):
        if found := _called(tests, meant):
            return found
    beside = labs_beside(package) if package else {}
    is_elsewhere = package is not None and not Path.cwd().is_relative_to(package.root.parent)
    commands = [
        shlex.join(
            ["raftkit", "gotest", lab, name, *(["--impl", str(beside[lab].folder)] if is_elsewhere else [])]
        )
        for lab in beside
        if _has_name(beside[lab], name)
    ]
    close = get_close_matches(name, tests, n=3, cutoff=0.4)
    advice = " or ".join(commands or close) or ", ".join(tests[:8])
    raise SuiteError(f"the package has no test `{name}`", file="", advice=advice)


def _called(tests: Sequence[str], name: str) -> list[str]:
    """The test of a name, or else the tests of the part of that name."""
    same = [test for test in tests if test in (name, f"Test{name}")]
    return same or [test for test in tests if part_of(test) == name.upper() != ""]
