"""A lab's edition is read from its shape."""

from pathlib import Path

import pytest

from raftkit.contract import Edition, Location, edition_of, locate
from raftkit.course.testers import OWN_TESTER
from raftkit.support.paths import impls_dir

MAKE = (
    "func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {\n}\n"
)
OLD_MESSAGE = "type ApplyMsg struct {\n\tIndex int // no CommandValid yet\n\tUseSnapshot bool\n}\n"
MESSAGE = "type ApplyMsg struct {\n\tCommandValid bool\n}\n"
SNAPSHOTS = "type ApplyMsg struct {\n\tCommandValid bool\n\tSnapshotValid bool\n}\n"
ASKS = "func (rf *Raft) CondInstallSnapshot(t int, i int, s []byte) bool {\n\treturn i > rf.commit\n}\n"
AGREES = "func (rf *Raft) CondInstallSnapshot(t int, i int, s []byte) bool {\n\t// unused\n\treturn true\n}\n"
TESTER = "func (cfg *config) start1(i int) {}\n"
TESTER_2020 = TESTER + "func (cfg *config) bytesTotal() int64 {}\n"
TESTER_2021 = TESTER_2020 + "func (cfg *config) applierSnap(i int) {}\n"
IGNORES_SNAPSHOTS = "func (cfg *config) serve(m ApplyMsg) {\n\tif m.SnapshotValid {\n\t}\n}\n"
OWN_APPLIER = IGNORES_SNAPSHOTS + "func (cfg *config) trim(rf *Raft) {\n\trf.Snapshot(1, nil)\n}\n"
TESTER_2023 = TESTER_2021 + "func (cfg *config) ingestSnap(i int) {}\n"
TESTER_2022 = TESTER_2023 + "func (cfg *config) ask(rf *Raft) {\n\trf.CondInstallSnapshot(0, 0, nil)\n}\n"


def edition(folder: Path, code: str, *tests: str, make: str = MAKE) -> Edition:
    (folder / "raft.go").write_text(f"package raft\n{code}{make}")
    (folder / "test_test.go").write_text("".join(f"func Test{name}(t *testing.T) {{}}\n" for name in tests))
    return edition_of(Location(folder / "raft.go", (folder.parent,), "lab/raft"))


@pytest.mark.parametrize(
    ("code", "test", "year", "name", "has_snapshots"),
    [
        (OLD_MESSAGE + TESTER, "InitialElection", 2016, "", False),
        (OLD_MESSAGE + TESTER, "InitialElection2A", 2017, "2A", False),
        (MESSAGE + TESTER, "InitialElection2A", 2018, "2A", False),
        (SNAPSHOTS + TESTER_2020, "InitialElection2A", 2020, "2A", False),
        ('import "../labrpc"\n' + MESSAGE, "Mine", 2020, "2A", False),
        (SNAPSHOTS + AGREES + TESTER_2021, "InitialElection2A", 2021, "2A", True),
        (SNAPSHOTS + TESTER_2020 + IGNORES_SNAPSHOTS, "InitialElection2A", 2020, "2A", False),
        (SNAPSHOTS + TESTER_2020 + OWN_APPLIER, "InitialElection2A", 2021, "2A", True),
        (SNAPSHOTS + ASKS, "Mine", 2021, "2A", True),
        (SNAPSHOTS + ASKS + TESTER_2022, "InitialElection2A", 2022, "2A", True),
        (SNAPSHOTS + AGREES, "Mine", 2022, "2A", True),
        ('import "6.5840/labrpc"\n' + SNAPSHOTS + ASKS, "Mine", 2023, "2A", True),
        (MESSAGE + TESTER_2023, "InitialElection2A", 2023, "2A", True),
        (SNAPSHOTS + ASKS + TESTER_2023, "InitialElection2A", 2023, "2A", True),
        (SNAPSHOTS + TESTER_2023, "InitialElection3A", 2024, "3A", True),
        (SNAPSHOTS + "// Your code here (3A).\n", "Mine", 2024, "3A", True),
        ("var m raftapi.ApplyMsg\n", "Mine", 2025, "3A", True),
        ("var m raftapi.ApplyMsg\ntype Rfproxy struct{}\n", "Mine", 2026, "3A", True),
    ],
    ids=lambda value: str(value) if isinstance(value, int) else "",
)
def test_the_shape_tells_the_edition(
    code: str, test: str, year: int, name: str, has_snapshots: bool, tmp_path: Path
) -> None:
    """The course's tester counts for more than what a student has added or removed."""
    found = edition(tmp_path, code, test)
    assert (found.year, found.part_names["2A"], found.has_snapshots) == (year, name, has_snapshots)


def test_a_fork_names_its_parts_in_its_tests(tmp_path: Path) -> None:
    """The 8 of Figure8 is no part of the name."""
    found = edition(tmp_path, MESSAGE, "InitialElection3", "BasicAgree4A", "Figure84B")
    assert [found.part_names[part] for part in ("2A", "2B", "2C")] == ["3", "4A", "4B"]


def test_without_a_persister_there_are_no_snapshots(tmp_path: Path) -> None:
    """A snapshot has to be saved."""
    found = edition(tmp_path, SNAPSHOTS, make=MAKE.replace("persister *Persister, ", ""))
    assert (found.has_persister, found.has_snapshots) == (False, False)


def test_python_is_judged_by_all_rules() -> None:
    """Only Go labs have editions."""
    found = edition_of(locate("reference", impls=impls_dir()))
    assert (found.part_names["2D"], found.has_snapshots, found.tester) == ("2D", True, OWN_TESTER)


def test_an_adapter_has_no_tester_of_the_course() -> None:
    found = edition_of(locate(str(impls_dir() / "skeleton_adapter_go")))
    assert found.tester == OWN_TESTER


def test_a_test_that_a_lab_has_is_not_lacking(tmp_path: Path) -> None:
    found = edition(tmp_path, SNAPSHOTS + TESTER_2022, "SnapshotInit2D")
    assert found.tester.lacks_tests == {"TestFollowerFailure2B", "TestLeaderFailure2B"}
