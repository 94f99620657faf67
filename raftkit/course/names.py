"""The names that the course's editions give to the lab's parts and tests.

raftkit's own names are those of 2022: ``2B``, ``TestBasicAgree2B``. Suites, JSON and folders use only these. People
may also write ``3B`` and ``TestBasicAgree3B`` (since 2024), or ``TestBasicAgree`` (2016), and the terminal answers in
the naming that the command has chosen.

The lab on a key/value service is 3A and 3B in raftkit's names. It is 4A and 4B in 2024, and 4B and 4C since 2025. These
names overlap with each other and with Raft's, so only those of the implementation's edition are accepted.
"""

import re
from collections.abc import Collection, Mapping

from raftkit.course.editions import EDITIONS

Naming = Mapping[str, str]
"""An edition's name for each of raftkit's parts. Its tests end in these names, which are empty in 2016."""

LAB_TESTS = {
    "2A": "InitialElection ReElection ManyElections",
    "2B": "BasicAgree RPCBytes FollowerFailure LeaderFailure FailAgree FailNoAgree ConcurrentStarts "
    "Rejoin Backup Count",
    "2C": "Persist1 Persist2 Persist3 Figure8 UnreliableAgree Figure8Unreliable ReliableChurn UnreliableChurn",
    "2D": "SnapshotBasic SnapshotInstall SnapshotInstallUnreliable SnapshotInstallCrash SnapshotInstallUnCrash "
    "SnapshotAllCrash SnapshotInit",
}
"""Only these tests have several names. A test in another suite has the one name that its author gave it."""
_PART_OF = {f"Test{test}": part for part, tests in LAB_TESTS.items() for test in tests.split()}
_NUMBERED_PART = re.compile(r"\d[A-E]")

OWN_NAMING, PRESENT_NAMING, NO_PARTS = (EDITIONS[year].part_names for year in (2022, max(EDITIONS), 2016))

_OWN_NAME = re.compile(r"(?<![\w/:])(?P<stem>Test\w+)(?P<part>2[A-D])(?![\w/]|-\d|\.\w)(?P<gap> {2})?")
"""A test's name in a text, unless it is part of a path or belongs to a suite's file."""

SERVICE_NAMINGS = {year: row.service_names for year, row in EDITIONS.items()}
_SERVICE_NAME = re.compile(
    r"(?<![\w/:])(?P<stem>Test(?:Basic|Speed|Concurrent|Unreliable(?:OneKey)?|OnePartition|ManyPartitions\w+"
    r"|Persist[OCP]\w+|Snapshot(?:RPC|Size|Recover|Unreliable)\w*))(?P<part>3[AB])(?![\w/]|-\d|\.\w)"
)

_chosen = OWN_NAMING
_service_naming = SERVICE_NAMINGS[2022]
_service_parts: Naming = {}


def choose_naming(naming: Naming) -> None:
    """Set the naming in which this process answers. It is also accepted as input, even if it is a fork's."""
    global _chosen
    _chosen = naming


def choose_service_naming(naming: Naming, *, is_in_service: bool) -> None:
    """Set the names of a service's parts and tests. 3A and 3B stay Raft's parts unless a service itself is tested."""
    global _service_naming, _service_parts
    _service_naming = naming
    _service_parts = {name: part for part, name in naming.items() if is_in_service or name != part}


# -- What people write


def service_part(name: str) -> str:
    """Return the ending of the tests that a part of the service's lab has, ``3B`` for ``4c``; empty for other names."""
    return _service_parts.get(name.upper(), "")


def own_part(name: str) -> str:
    """Return raftkit's name of a part, ``2C`` for ``3c``; empty for any other name."""
    found = (part for naming in _namings() for part, other in naming.items() if other == name.upper() != "")
    return next(found, "")


def names_of(test: str) -> list[str]:
    """Return all names of a test, raftkit's own first. Case does not matter, and ``Test`` may be left out."""
    wanted = (test.lower(), f"test{test.lower()}")
    for stem, part in _PART_OF.items():
        names = list(dict.fromkeys(stem + naming[part] for naming in _namings()))
        if any(name.lower() in wanted for name in names):
            return names
    return list(dict.fromkeys([test, _rename_service_tests(test)]))


def is_lab_test(test: str) -> bool:
    """Whether one of the course's tests of Raft has this name, in any edition."""
    return re.sub(r"\d[A-Z]$", "", test) in _PART_OF


def part_in_course(test: str, part: str) -> str:
    """Return a name by which the course's parts sort, such as ``3B``; empty for a test outside them.

    ``part`` may also be a rubric's own name or a package's, and the tests of 2016 have no part in their names.
    """
    if _NUMBERED_PART.fullmatch(part):
        return part
    if _NUMBERED_PART.fullmatch(test[-2:]):
        return test[-2:]
    return _PART_OF.get(test, "")


def name_among(test: str, known: Collection[str]) -> str:
    """Return the name that a test has among ``known``; ``test`` itself if it has none there."""
    return next((name for name in (test, *names_of(test)) if name in known), test)


def naming_in(text: str) -> Naming | None:
    """Return the naming of the first part or test that some arguments name; None if they name none."""
    for word in re.findall(r"[\w./-]+", text):
        if word in _PART_OF:
            return NO_PARTS
        if found := re.fullmatch(r"\w*([23])[A-D]", word, re.IGNORECASE):
            return OWN_NAMING if found[1] == "2" else PRESENT_NAMING
    return None


def _namings() -> tuple[Naming, ...]:
    return OWN_NAMING, PRESENT_NAMING, NO_PARTS, _chosen


# -- What people read


def shown_part(part: str) -> str:
    """Return a part's name in the chosen naming; raftkit's own where that naming has no parts."""
    return _chosen.get(part) or part


def rename_tests(text: str) -> str:
    """Return a text with the lab's tests in the chosen naming. Paths stay, and so do the columns of a table."""
    text = _rename_service_tests(text)
    return text if _chosen == OWN_NAMING else _OWN_NAME.sub(_renamed, text)


def _rename_service_tests(text: str) -> str:
    if _service_naming == SERVICE_NAMINGS[2022]:
        return text
    return _SERVICE_NAME.sub(lambda found: found["stem"] + _service_naming[found["part"]], text)


def _renamed(found: re.Match[str]) -> str:
    if _PART_OF.get(found["stem"]) != found["part"]:
        return found[0]
    name = found["stem"] + _chosen[found["part"]]
    return name.ljust(len(found[0])) if found["gap"] else name
