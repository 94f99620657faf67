"""Gives a copy of ``impls/go/2022`` the tester and the Persister of one edition of the course.

Our tester does what the course's did in 2022. Each other shape changes it where that edition's ``config.go`` differs.
"""

import re
import shutil
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

from packages import LAB

AGREE = "TestBasicAgree2B"
RESTART = "TestPersist12C"
INSTALL = "TestSnapshotInstallCrash2D"
ALL_CRASH = "TestSnapshotAllCrash2D"
TESTS = {
    2020: (AGREE, RESTART),
    2021: (AGREE, RESTART, INSTALL),
    2022: (AGREE, RESTART, INSTALL, ALL_CRASH),
    2023: (AGREE, RESTART, INSTALL, ALL_CRASH),
}
"""The tests that are compared, as far as an edition has them."""


class Change(NamedTuple):
    """Replaces each occurrence of a text in a file of the package raft."""

    file: str
    old: str
    new: str


# raftkit reads a lab's edition from these names in config.go.
_MARKS = (
    Change("config.go", "func (cfg *config) start(", "func (cfg *config) start1("),
    *(
        Change(file, "cfg.start(", "cfg.start1(")
        for file in ("config.go", "churn_test.go", "persistence_test.go")
    ),
    Change("config.go", "cfg.net.Bytes()", "cfg.bytesTotal()"),
    Change(
        "config.go",
        "func random(",
        "func (cfg *config) bytesTotal() int64 { return cfg.net.Bytes() }\nfunc random(",
    ),
)
_INGESTS = (Change("config.go", "restore(", "ingestSnap("),)
_ASKS = "!s.rf.CondInstallSnapshot(message.SnapshotTerm, message.SnapshotIndex, message.Snapshot)"
_READS = "go above.read(applyCh)"

_SHAPES = {
    2020: (
        Change("config.go", "s.cfg.snapshots && message.SnapshotValid", "false"),
        Change("config.go", _ASKS, "false"),
        # It reads applyCh while Make runs.
        Change("config.go", _READS, ""),
        Change("config.go", "rf := Make(", f"{_READS}\nrf := Make("),
        # Its Persister copies nothing, and returns nil before the first save.
        Change("persister.go", "append([]byte{}, state...)", "state"),
        Change("persister.go", "append([]byte{}, snapshot...)", "snapshot"),
        Change("persister.go", "append([]byte{}, p.state...)", "p.state"),
        Change("persister.go", "append([]byte{}, p.snapshot...)", "p.snapshot"),
    ),
    2021: (
        # At a restart, it keeps what the server has applied, and does not read the saved snapshot.
        Change("config.go", "old != nil && !cfg.snapshots", "old != nil"),
        Change("config.go", "if len(snapshot) > 0 {", "if false {"),
        # With snapshots, it ignores a command that this instance has passed.
        Change("config.go", "type service struct {", "type service struct {\npassed int"),
        Change("config.go", " || s.cfg.snapshots {", " {"),
        Change(
            "config.go",
            "case message.CommandValid:",
            """case s.cfg.snapshots && message.CommandIndex <= s.passed:
            case message.CommandValid:
                s.passed = message.CommandIndex""",
        ),
        # A snapshot is only the last command.
        Change("config.go", "e.Encode(index)", "e.Encode(s.commands[index])"),
        Change("config.go", "err = e.Encode(s.commands)", ""),
        Change("config.go", "d.Decode(&commands) != nil || last != len(commands)-1", "false"),
        Change("config.go", "index >= 0 && index != last", "false"),
        Change(
            "config.go",
            "s.commands = commands",
            "s.commands, s.passed = append(append(commands, make([]interface{}, index)...), last), index",
        ),
        Change("snapshots_test.go", "5 + rand.Intn(10)", "11 + rand.Intn(1)"),
    ),
    2022: _INGESTS,
    2023: (
        *_INGESTS,
        Change("config.go", _ASKS, "false"),
        # Its Persister has only one way to save.
        Change("persister.go", "SaveRaftState(", "unused("),
        Change("persister.go", "SaveStateAndSnapshot(", "Save("),
        Change("persistence.go", "SaveStateAndSnapshot(", "Save("),
        Change("persistence.go", "SaveRaftState(state", "Save(state, rf.snapshot"),
    ),
}
_ANCHORS = (
    Change("raft.go", "applyCh <- message", "applyCh <- message // anchor"),
    Change(
        "persistence.go",
        "rf.persister.SaveRaftState(rf.encoded())",
        "state := rf.encoded()\nrf.persister.SaveRaftState(state)\n// saved",
    ),
)
"""Places for the edits, which are the same in all shapes and which no edit repeats."""


def make_lab(folder: Path, year: int, changes: Iterable[Change] = ()) -> Path:
    """Write the lab with a student's changes into a folder, and return the folder of its package raft."""
    shutil.copytree(LAB, folder, ignore=shutil.ignore_patterns("kvraft", ".raftkit"), dirs_exist_ok=True)
    package = folder / "src/raft"
    _join_tester(package)
    for change in (*_MARKS, *_ANCHORS, *changes, *_SHAPES[year]):
        file = package / change.file
        text = file.read_text()
        assert change.old in text, change
        file.write_text(text.replace(change.old, change.new))
    return package


def _join_tester(package: Path) -> None:
    """Move the tester into config.go, where the course has it."""
    imports: set[str] = set()
    bodies = []
    for name in ("config_test.go", "service_test.go", "checks_test.go"):
        file = package / name
        head, _, body = file.read_text().partition("\n)\n")
        imports.update(re.findall(r'(?m)^\t.*"$', head))
        bodies.append(body)
        file.unlink()
    (package / "config.go").write_text(
        "\n".join(["package raft", "import (", *sorted(imports), ")", *bodies])
    )
