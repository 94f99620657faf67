"""Which edition of the course a Go lab belongs to, and what that edition's own tester asks for.

A lab does not state its year, so the year is read from its shape. The course's tester (``config.go``) decides where
the lab has it; otherwise ``ApplyMsg`` and the methods of ``Raft`` decide. A fork counts as the year that it was made
from. Test files decide only the names of the parts, because a Dask worker does not get them.
"""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from raftkit.contract._go_text import apply_msg_fields, built_files, find_make, package_code, read_text
from raftkit.contract._locate import Location
from raftkit.contract._missing_parts import SAVING, missing_parts

_TEST_OF_PART = {"2A": "InitialElection", "2B": "BasicAgree", "2C": "Figure8", "2D": "SnapshotBasic"}
"""For each part, a test that every edition with this part has."""
_COND_INSTALL = re.compile(r"\*?Raft\) CondInstallSnapshot\([^{]{0,500}\{(\s*return true\s*\})?")


def _numbered(lab: int | None) -> dict[str, str]:
    return {part: "" if lab is None else f"{lab}{part[1]}" for part in _TEST_OF_PART}


@dataclass(frozen=True, slots=True, kw_only=True)
class Edition:
    """What an implementation's own course asks for. The defaults hold for everything that is no Go lab.

    Attributes:
        year: The first year of MIT's course that has this shape.
        part_names: The edition's name for each of raftkit's parts: ``{"2A": "3A", ...}``. The names are empty in 2016.
        has_snapshots: Whether the service calls ``Snapshot``, as in part 2D.
        missing: The parts that the implementation itself declares to be missing. The two above take them into account.
    """

    year: int = 2022
    part_names: Mapping[str, str] = field(default_factory=lambda: _numbered(2))
    has_persister: bool = True
    has_snapshots: bool = True
    missing: frozenset[str] = frozenset()

    @property
    def counts_bytes(self) -> bool:
        """Whether its tests limit the bytes in RPCs."""
        return self.year >= 2020

    @property
    def allows_term_zero(self) -> bool:
        """Whether its tests accept a first leader in term 0."""
        return self.year < 2020

    @property
    def always_retries(self) -> bool:
        """Whether its tester offers every command again that is not committed within two seconds."""
        return self.year < 2018

    @property
    def allows_loose_applies(self) -> bool:
        """Whether its tester accepts a command twice, and a restarted server that does not apply its log again."""
        return self.year <= 2021


def edition_of(location: Location) -> Edition:
    """Return the edition of an implementation.

    Raises:
        ContractError: Its declaration of missing parts is not understood.
    """
    location = location.raft
    edition = _of_go_lab(location.path.parent) if location.is_go else Edition()
    missing = missing_parts(location)
    return replace(
        edition,
        has_persister=edition.has_persister and SAVING not in missing,
        has_snapshots=edition.has_snapshots and not missing,  # snapshots are saved, too
        missing=missing,
    )


def _of_go_lab(package: Path) -> Edition:
    code = package_code(package)
    make = find_make(code)
    has_persister = make is None or "Persister" in make[1]
    has_snapshots = _has_snapshots(code)
    year = _year(code, has_snapshots=has_snapshots)
    names = _names_in_tests(package)
    if year == 2016 and names.get("2A"):
        year = 2017
    if year == 2023 and (names["2A"] == "3A" if "2A" in names else _mentions_3a(package)):
        year = 2024
    usual = _numbered(None if year == 2016 else 2 if year < 2024 else 3)
    return Edition(
        year=year,
        part_names=usual | names,
        has_persister=has_persister,
        has_snapshots=has_snapshots and has_persister,
    )


def _has_snapshots(code: str) -> bool:
    if ") start1(" in code:  # the course's tester until 2024
        return ") applierSnap(" in code
    fields = apply_msg_fields(code)
    if not fields or "SnapshotValid" in fields:
        return True
    return re.search(r"\*?Raft\) (?:CondInstall)?Snapshot\(", code) is not None


def _year(code: str, *, has_snapshots: bool) -> int:
    """Tell the year by the code; 2017 looks like 2016, and 2024 like 2023."""
    if "raftapi.ApplyMsg" in code:
        return 2026 if "type Rfproxy struct" in code else 2025
    fields = apply_msg_fields(code)
    if "Index" in fields and "CommandValid" not in fields:
        return 2016
    if not has_snapshots:
        return 2020 if ") bytesTotal(" in code or '"../labrpc"' in code else 2018
    if ") applierSnap(" in code and ") ingestSnap(" not in code:
        return 2021
    asks = _COND_INSTALL.search(code)
    if asks is None:
        return 2023
    # From 2022 on, the handout says that CondInstallSnapshot should only return true.
    return 2022 if asks[1] or ") ingestSnap(" in code else 2021


def _mentions_3a(package: Path) -> bool:
    """Whether the skeleton's comment "Your code here (3A)" is left."""
    return any("(3A" in read_text(file) for file in built_files(package))


def _names_in_tests(package: Path) -> dict[str, str]:
    """Read the names of the parts from the lab's own tests: a fork may have any, such as 3, 4A and 4B."""
    tests = "\n".join(map(read_text, sorted(package.glob("*_test.go"))))
    found = {
        part: re.search(rf"^func Test{test}((?:[0-9][A-Z]?)?)\(", tests, re.MULTILINE)
        for part, test in _TEST_OF_PART.items()
    }
    return {part: name[1] for part, name in found.items() if name is not None}
