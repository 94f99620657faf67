"""The marks by which a lab shows its edition. A lab does not state its year.

The course's tester (``config.go``) decides where the lab has it; otherwise ``ApplyMsg`` and the methods of ``Raft``
decide. Test files decide only the names of the parts, because a Dask worker does not get them.
"""

import re
from pathlib import Path

from raftkit.course.forks import fork_of
from raftkit.course.go import text

_TEST_OF_PART = {"2A": "InitialElection", "2B": "BasicAgree", "2C": "Figure8", "2D": "SnapshotBasic"}
"""For each part, a test that every edition with this part has."""
_AGREES = re.compile(r"Raft\) CondInstallSnapshot\([^{]{0,500}\{\s*return true\s*\}")
"""From 2022 on, the handout says that CondInstallSnapshot should only return true."""


class Marks:
    """What the package raft shows.

    Attributes:
        part_names: What its own tests call the parts. A fork may have any names, such as 3, 4A and 4B.
        has_old_message: Whether ``ApplyMsg`` has ``Index``, as until 2017.
        is_after_2021: Whether it has snapshots, and its tester is not that of 2021, which lacks ``ingestSnap``.
    """

    def __init__(self, package: Path) -> None:
        self.package, self.code = package, text.package_code(package)
        self.declared = set(text.declarations(self.code))
        fork = fork_of(package)
        tests, fields = " ".join(text.declared_tests(package)), text.apply_msg_fields(self.code, fork.message)
        found = {
            part: re.search(rf"\bTest{test}(\d[A-Z]?|)\b", tests) for part, test in _TEST_OF_PART.items()
        }
        self.part_names = {part: name[1] for part, name in found.items() if name}
        self.has_persister = (make := text.find_make(self.code, fork.make)) is None or "Persister" in make[1]
        self.has_old_message = "Index" in fields and "CommandValid" not in fields
        if self.has(") start1("):  # the course's tester until 2024
            self.has_snapshots = self.has(") applierSnap(")
        else:
            methods = self.declared & {"Raft.Snapshot", "Raft.CondInstallSnapshot"}
            self.has_snapshots = not fields or "SnapshotValid" in fields or bool(methods)
        is_of_2021 = self.has(") applierSnap(") and not self.has(") ingestSnap(")
        self.is_after_2021 = self.has_snapshots and not self.has_old_message and not is_of_2021

    def has(self, *texts: str) -> bool:
        """Whether its code, without comments, has one of the texts."""
        return any(each in self.code for each in texts)

    def always_installs(self) -> bool:
        """Whether its ``CondInstallSnapshot`` only returns true."""
        return _AGREES.search(self.code) is not None

    def is_lab_3(self) -> bool:
        """Whether its tests say so, or else the skeleton's comment "Your code here (3A)"."""
        if "2A" in self.part_names:
            return self.part_names["2A"] == "3A"
        return any("(3A" in text.read_text(file) for file in text.built_files(self.package))
