"""An entry of the record: the runs of one command that are still open, and all that is needed to repeat them."""

import os
import shlex
from collections.abc import Collection, Iterable, Iterator
from typing import Literal, Self

import msgspec

from raftkit.model import Limits, RunMode
from raftkit.support.run_names import command_from_here, current_folder

Command = Literal["test", "gotest"]
"""The command that repeats an entry. Those of ``stress`` are repeated by ``test``."""
Run = tuple[str, int]
"""A test and a seed."""


class FailedRuns(msgspec.Struct, frozen=True, kw_only=True):
    """The runs of one command that have not passed since.

    Attributes:
        named: The implementation as the user has named it, in the folder ``started_in``.
        spec: The same, absolute.
        files: The hashes of its files at that time.
        whole: The command that runs all of the ``tests`` again, with new seeds.
        tests: The names of all its tests, in their order. They mean the same in every folder.
        failed: For each test that has not passed, its seeds.
        tried: For each such test, how many seeds it took to find those.
        over_limit: The seeds that have crossed the total limit. All tests have such a seed in ``failed``.
        is_finding: Whether the runs have passed, and only the further checks of ``mode`` have objected.
    """

    named: str
    spec: str
    files: dict[str, str] = {}
    limits: Limits
    mode: RunMode
    check_determinism: bool = False
    whole: str
    tests: list[str]
    failed: dict[str, list[int]] = {}
    tried: dict[str, int] = {}
    over_limit: frozenset[int] = frozenset()
    is_finding: bool = False
    started_in: str = msgspec.field(default_factory=current_folder)

    @property
    def implementation(self) -> str:
        """How to name the implementation here."""
        return self.named if self.started_in == current_folder() else self.spec

    @property
    def has_implementation(self) -> bool:
        """Whether the file or folder still exists. A spec may end with a class, as in ``raft.py:Raft``."""
        return os.path.exists(self.spec) or os.path.exists(self.spec.rpartition(":")[0])

    @property
    def whole_from_here(self) -> str:
        return command_from_here(self.whole, self.started_in)

    @property
    def failed_tests(self) -> list[str]:
        """A gotest batch's finding may be in a test that the user has not named."""
        return [test for test in dict.fromkeys((*self.tests, *self.failed)) if test in self.failed]

    @property
    def runs(self) -> set[Run]:
        return {(test, seed) for test, seeds in self.failed.items() for seed in seeds}

    @property
    def seeds(self) -> list[int]:
        return sorted({seed for _, seed in self.runs})

    def with_runs(self, runs: Iterable[Run]) -> Self:
        """Return the entry with these runs in the place of its own."""
        failed: dict[str, list[int]] = {}
        for test, seed in sorted(runs):
            failed.setdefault(test, []).append(seed)
        return msgspec.structs.replace(self, failed=failed)

    def among(self, tests: Collection[str]) -> Self:
        """Return the entry with only the runs of these tests."""
        return self.with_runs((test, seed) for test, seed in self.runs if test in tests)

    def by_seed(self) -> Iterator[tuple[int, set[Run]]]:
        """Yield each seed with its runs."""
        runs: dict[int, set[Run]] = {}
        for test, seed in self.runs:
            runs.setdefault(seed, set()).add((test, seed))
        yield from sorted(runs.items())


def whole_command(command: str, arguments: Iterable[str]) -> str:
    """Return a command as ``FailedRuns.whole`` has it."""
    return shlex.join(["raftkit", command, *arguments])
