"""The marks by which a lab shows its edition. A lab does not state its year.

The course's tester (``config.go``) decides where the lab has it; otherwise ``ApplyMsg`` and the methods of ``Raft``
decide. Test files decide no verdict, because a Dask worker does not get them.
"""

import re
from pathlib import Path

from raftkit.course.forks import fork_of
from raftkit.course.go.syntax import find, message_fields
from raftkit.course.go.text import GoReader

_TEST_OF_PART = {"2A": "InitialElection", "2B": "BasicAgree", "2C": "Figure8", "2D": "SnapshotBasic"}
"""For each part, a test that every edition with this part has."""


class Marks:
    """What the package raft shows.

    Attributes:
        part_names: What its own tests call the parts. A fork may have any names, such as 3, 4A and 4B.
        tests: The names of its own tests.
        has_old_message: Whether ``ApplyMsg`` has ``Index``, as until 2017.
        is_after_2021: Whether it has snapshots, and its tester is not that of 2021, which lacks ``ingestSnap``.
        asks_before_installing: Whether its tester calls ``CondInstallSnapshot``; without one, whether it has that.
        is_adapter: Whether it is no lab, but raftkit's adapter around a library.
    """

    def __init__(self, package: Path, reader: GoReader) -> None:
        self._reader, self._files = reader, reader.package(package)
        self.declared = {name for file in self._files for name in file.declared}
        methods = {name.rpartition(".")[2] for name in self.declared if "." in name}
        fork = fork_of(package)
        self.tests = set(reader.tests(package))
        tests, fields = " ".join(sorted(self.tests)), message_fields(self._files, fork.message)
        found = {
            part: re.search(rf"\bTest{test}(\d[A-Z]?|)\b", tests) for part, test in _TEST_OF_PART.items()
        }
        self.part_names = {part: name[1] for part, name in found.items() if name}
        make = find(self._files, fork.make)
        self.has_persister = (
            make is None or not make.parameters or any("Persister" in each.type for each in make.parameters)
        )
        # Only an adapter gets its peers and its messages from one package: []*adapter.ClientEnd, chan adapter.ApplyMsg.
        types = " ".join(each.type for each in make.parameters) if make else ""
        self.is_adapter = re.search(r"\b(\w+)\.ClientEnd\b.*\b\1\.ApplyMsg\b", types) is not None
        self.has_old_message = "Index" in fields and "CommandValid" not in fields
        # The course's tester until 2024. Whatever its applier is called, it has snapshots if it takes them.
        testers = [file for file in self._files if any(name.endswith(".start1") for name in file.declared)]
        tests_snapshots = "applierSnap" in methods or any(
            ".SnapshotValid" in file.code and ".Snapshot(" in file.code for file in testers
        )
        if testers:
            self.has_snapshots = tests_snapshots
            self.asks_before_installing = any(".CondInstallSnapshot(" in file.code for file in testers)
        else:
            own = self.declared & {"Raft.Snapshot", "Raft.CondInstallSnapshot"}
            self.has_snapshots = not fields or "SnapshotValid" in fields or bool(own)
            # The course has had the number 6.5840 since 2023. A lab may have kept the method from an earlier year.
            self.asks_before_installing = "Raft.CondInstallSnapshot" in own and not self.has('"6.5840/')
        is_of_2021 = tests_snapshots and "ingestSnap" not in methods
        self.is_after_2021 = self.has_snapshots and not self.has_old_message and not is_of_2021

    def has(self, *texts: str) -> bool:
        """Whether its code, without comments, has one of the texts."""
        return any(each in file.code for file in self._files for each in texts)

    def always_installs(self) -> bool:
        """Whether its ``CondInstallSnapshot`` only returns true, as the handout says from 2022 on."""
        found = ((file, file.declared.get("Raft.CondInstallSnapshot")) for file in self._files)
        bodies = (file.code[each.start : each.end].partition("{")[2] for file, each in found if each)
        return any("".join(body.split()) == "returntrue}" for body in bodies)

    def is_lab_3(self) -> bool:
        """Whether its tests say so, or else the skeleton's comment "Your code here (3A)"."""
        if "2A" in self.part_names:
            return self.part_names["2A"] == "3A"
        return any("(3A" in self._reader.read(file.path) for file in self._files)
