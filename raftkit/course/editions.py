"""The editions of MIT's course, one row each. A fork counts as the year that it was made from.

Labs mix editions and lack files. So a search for a folder or a file tries the names of all rows.

Until 2018, and at CMU, the handout lets goroutines run on after ``Kill`` or ``Stop``, so such labs get no warning for
that. ``testers.py`` says what the tester of each edition does.

A lab is of 2016 or 2017 if ``ApplyMsg`` has ``Index`` and no ``CommandValid``. It is of 2018 if its tester has no
snapshots (without a tester: if ``ApplyMsg`` and ``Raft`` have none), and of 2020 if it also has ``bytesTotal`` or
imports ``../labrpc``. It is of 2021 if its tester reads snapshots but has no ``ingestSnap`` (without a tester: if
``CondInstallSnapshot`` does more than return true). Any other lab is of 2022 if its tester calls
``CondInstallSnapshot`` (without a tester: if ``Raft`` has it, and the module is not 6.5840), and else of 2023 or later.
"""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from raftkit.course import testers
from raftkit.course.forks import fork_of
from raftkit.course.go.marks import Marks
from raftkit.course.go.text import WITHOUT_GO, GoReader
from raftkit.course.tinykv import HINT, is_tinykv, is_unwritten

LABS = ("raft", "kvsrv", "lock", "rsm", "kvraft", "shardmaster", "shardctrler", "shardkv")
"""The labs that use the simulated network, in the order of the course."""


def _parts(lab: int | None) -> dict[str, str]:
    return {f"2{letter}": f"{lab}{letter}" if lab else "" for letter in "ABCD"}


def _folders(*same: str, **renamed: str) -> dict[str, str]:
    return {name: name for name in same} | renamed


@dataclass(frozen=True, slots=True, kw_only=True)
class Edition:
    """What an implementation's own course asks for. The defaults hold for everything that is no Go lab.

    Attributes:
        year: The first year of MIT's course that has this shape.
        fits: Whether a lab has its marks. A lab belongs to the newest edition that fits.
        tester: How its tester calls a Raft, and what that accepts.
        folders: The folders of its labs and its own packages, by names that all editions share.
        tester_files: Files in the folders of its labs that belong to its tester, as patterns.
        tester_declarations: What only these files declare. Students rename files, and seldom these.
        renamed: Its own names for functions that ``tester_functions.py`` lists, by their usual names, as
            ``{"Network.Enable": "Network.SetLink"}``. A new name must mean nothing else in any edition.
        part_names: Its name for each of raftkit's parts: ``{"2A": "3A", ...}``. The names are empty in 2016.
        service_names: The same for the lab on a key/value service.
        total_seconds: Its limit for all tests of a lab, where that is not Go's; by a folder that only this lab has.
        has_snapshots: Whether the service calls ``Snapshot``, as in part 2D.
        has_lab_demands: Whether it limits the traffic, and the time to repair a log.
        allows_loops_after_kill: Whether its handout says that ``Kill`` need not do anything, as MIT's did until 2018.
        hint: A line for the user, if the course's names for parts mean something else in raftkit.
        missing: The parts that the implementation itself declares to be missing. ``has_persister`` and
            ``has_snapshots`` take them into account.
        is_app: Whether it is a program that was written for no tester.
        cluster_size: The only number of servers with which it runs.
        saves: What an app's adapter declares by that name.
    """

    year: int = 2022
    fits: Callable[[Marks], bool] = field(default=bool, compare=False, repr=False)
    tester: testers.Tester = field(default=testers.OWN_TESTER, repr=False)
    folders: Mapping[str, str] = field(default_factory=dict, compare=False, repr=False)
    tester_files: tuple[str, ...] = field(default=(r"[a-z]+/(?:config|persister)\.go",), repr=False)
    tester_declarations: tuple[str, ...] = field(default=("make_config", "config.start1"), repr=False)
    renamed: Mapping[str, str] = field(default_factory=dict, compare=False, repr=False)
    part_names: Mapping[str, str] = field(default_factory=lambda: _parts(2))
    service_names: Mapping[str, str] = field(default_factory=lambda: {"3A": "3A", "3B": "3B"})
    total_seconds: Mapping[str, int] = field(default_factory=dict)
    has_persister: bool = True
    has_snapshots: bool = True
    has_lab_demands: bool = True
    allows_loops_after_kill: bool = field(default=False, compare=False)
    hint: str = ""
    missing: frozenset[str] = frozenset()
    is_app: bool = False
    cluster_size: int | None = None
    saves: bool | None = None


# Each row says what has changed since the row before.
# fmt: off
_2016 = Edition(year=2016, tester=testers.TESTER_2016, part_names=_parts(None), allows_loops_after_kill=True,
                folders=_folders("raft", "kvraft", "shardmaster", "shardkv", "mapreduce", "labrpc", "main"))
_2017 = replace(_2016, year=2017, fits=lambda lab: bool(lab.part_names.get("2A")), part_names=_parts(2))
_2018 = replace(_2017, year=2018, tester=testers.TESTER_2018, fits=lambda lab: not lab.has_old_message)
_2020 = replace(_2018, year=2020, fits=lambda lab: _2018.fits(lab) and lab.has(") bytesTotal(", '"../labrpc"'),
                tester=testers.TESTER_2020, allows_loops_after_kill=False)
_2021 = replace(_2020, year=2021, tester=testers.TESTER_2021, fits=lambda lab: _2018.fits(lab) and lab.has_snapshots,
                folders=_folders("raft", "kvraft", "shardctrler", "shardkv", "mr", "mrapps", "labrpc", "labgob",
                                 "models", "porcupine", "main"))
_2022 = replace(_2021, year=2022, tester=testers.TESTER_2022,
                fits=lambda lab: lab.is_after_2021 and (lab.always_installs() or lab.has(") ingestSnap(")))
_2023 = replace(_2022, year=2023, tester=testers.TESTER_2023,
                fits=lambda lab: lab.is_after_2021 and not lab.asks_before_installing)
_2024 = replace(_2023, year=2024, fits=lambda lab: _2023.fits(lab) and lab.is_lab_3(), part_names=_parts(3),
                service_names={"3A": "4A", "3B": "4B"}, folders={**_2023.folders, "kvsrv": "kvsrv"})
_2025 = replace(_2024, year=2025, tester=testers.TESTER_2025, fits=lambda lab: lab.has("raftapi.ApplyMsg"),
                service_names={"3A": "4B", "3B": "4C"}, total_seconds={"shardgrp": 900},
                folders=_folders("mr", "mrapps", "labrpc", "labgob", "raftapi", "main", raft="raft1", kvsrv="kvsrv1",
                                 lock="kvsrv1/lock", rsm="kvraft1/rsm", kvraft="kvraft1", shardkv="shardkv1",
                                 rpc="kvsrv1/rpc", tester="tester1", kvtest="kvtest1", models="models1"),
                tester_files=(r"(?:raft1|kvraft1/rsm)/(?:server|proxy)\.go",),
                tester_declarations=("type Test", "type rfsrv", "type rsmSrv"))
_2026 = replace(_2025, year=2026, tester=testers.TESTER_2026,
                fits=lambda lab: _2025.fits(lab) and "type Rfproxy" in lab.declared,
                folders={**_2025.folders, "sockrpc": "tester1/sockrpc", "demux": "tester1/demux"},
                tester_declarations=("NewRfsrv", "type Rfproxy", "type TesterProxy", "type RSMproxy"))
# fmt: on
EDITIONS = {row.year: row for row in (_2016, _2017, _2018, _2020, _2021, _2022, _2023, _2024, _2025, _2026)}


def edition_of_lab(package: Path, reader: GoReader = WITHOUT_GO) -> Edition:
    """Return the edition of a lab's package raft, with what the lab itself has or calls differently."""
    if is_tinykv(package):
        has_snapshots = not is_unwritten(package, "handleSnapshot", reader)
        return Edition(has_snapshots=has_snapshots, has_lab_demands=False, hint=HINT)
    lab = Marks(package, reader)
    row = next(row for row in reversed(EDITIONS.values()) if row.fits(lab))
    # A course may have added a test during its year.
    tester = replace(row.tester, lacks_tests=row.tester.lacks_tests - lab.tests)
    return replace(
        row,
        tester=testers.OWN_TESTER if lab.is_adapter else tester,
        part_names={**row.part_names, **lab.part_names},
        has_persister=lab.has_persister,
        has_snapshots=lab.has_snapshots and lab.has_persister,
        allows_loops_after_kill=row.allows_loops_after_kill or fork_of(package).allows_loops_after_kill,
    )


def folders_of(*names: str) -> list[str]:
    """Return the folders with these names in all editions: ``raft`` and ``raft1`` for ``raft``."""
    found = (row.folders.get(name) for name in names for row in EDITIONS.values())
    return list(dict.fromkeys(filter(None, found)))


def shared_name(folder: str) -> str:
    """Return a folder's name in all editions: ``kvraft`` for ``kvraft1``, ``rsm`` for ``kvraft1/rsm``."""
    last = folder.rpartition("/")[2]
    pairs = (pair for row in EDITIONS.values() for pair in row.folders.items())
    return next((name for name, each in pairs if each.rpartition("/")[2] == last), last)


def is_package(folder: Path, *names: str) -> bool:
    """Whether a folder has one of these packages. Any number may follow its name: the course counts its rewrites."""
    return shared_name(folder.name).rstrip("0123456789") in names
