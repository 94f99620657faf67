"""A journal of many runs: one line of JSON for each, appended as soon as it and its extra runs have ended.

It is the only record, and a command that was killed resumes from it. The reader skips a line that the kill has cut
off, so that run is made again.
"""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import TypeVar

import msgspec

from raftkit.model import (
    SECOND,
    TOTAL_LIMIT,
    BehaviourWarning,
    NotJudged,
    Result,
    SideFailure,
    Verdict,
    skipped_checks_of,
)
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.plan.extra_runs import FirstRun
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.checked_run import CheckedRun
from raftkit.sessions.batch.tally.slowest_agreement import SlowAgreement

JOURNAL_FILE = "journal.jsonl"
CAUSES_FILE = "causes.jsonl"
"""Has each line with a whole result once more, when that result has got its cause."""
Line = TypeVar("Line", bound=msgspec.Struct)


class Entry(msgspec.Struct, frozen=True, kw_only=True, omit_defaults=True):
    """One run of one test, in a batch's journal.

    Attributes:
        test: The test's name in this batch.
        version: Which implementation, where there are several.
        salt: Which neighbour of the seed; 0 for the seed itself.
        slow_ns: As in ``Result``.
        events: As in ``Result``.
        memory_mb: The size of the runner child after the run, in MiB.
        folder: The folder with its trace, below the run's; empty when none was kept.
        not_judged: What its oracles could not see.
        behaviour_warnings: What they noticed that does not fail the test.
        is_excused: As in ``Result``, like ``inference``, ``side_failure``, ``app_variables`` and ``warnings``.
        checks: The extra runs that a gotest batch has made of its seed.
        first_run: In a gotest batch, what its later rounds are planned by.
        result: The whole result of a Go package's own test, because ``--json`` lists these, also after ``--resume``.
    """

    test: str
    seed: int
    verdict: Verdict
    version: int = 0
    salt: int = 0
    lab_ns: int = 0
    slow_ns: int = 0
    events: int = 0
    wall_seconds: float = 0.0
    cpu_seconds: float = 0.0
    memory_mb: int = 0
    broke: FailureSignature | None = None
    folder: str = ""
    not_judged: tuple[NotJudged, ...] = ()
    behaviour_warnings: tuple[BehaviourWarning, ...] = msgspec.field(default=(), name="remarks")
    is_excused: bool = False
    inference: str = ""
    side_failure: SideFailure | None = None
    app_variables: str = ""
    warnings: tuple[str, ...] = ()
    checks: tuple[CheckedRun, ...] = ()
    first_run: FirstRun | None = None
    slow_agreement: SlowAgreement | None = None
    result: Result | None = None

    @property
    def lab_seconds(self) -> float:
        return self.lab_ns / SECOND

    @property
    def is_final(self) -> bool:
        """Whether a later session keeps it. An error of the machine or of raftkit is made again."""
        return self.verdict is not Verdict.ERROR

    @property
    def has_failed(self) -> bool:
        """Whether the implementation broke something."""
        return self.verdict.is_failure and self.verdict is not Verdict.NOT_RUN

    @property
    def is_over_total_limit(self) -> bool:
        """Whether its verdict comes from the limit on all tests together, and not from the test itself."""
        return self.verdict is Verdict.NOT_RUN or (self.broke is not None and self.broke.kind == TOTAL_LIMIT)

    @property
    def skipped_checks(self) -> frozenset[str]:
        """The checks that were skipped in this run, or in one of its extra runs."""
        names = skipped_checks_of(self.not_judged, self.behaviour_warnings, self.warnings)
        if self.result is not None:
            # In gotest, the oracles first see a failure in the run that explains it, which updates only the result.
            names |= skipped_checks_of(self.result.not_judged)
        return names.union(*(check.skipped_checks for check in self.checks))

    @property
    def has_line(self) -> bool:
        """Whether its result is a failure whose line of code is known."""
        return bool(self.result and self.result.failure and self.result.failure.code)

    @property
    def lacks_cause(self) -> bool:
        """Whether its result is a failure that a second run can still explain."""
        return bool(self.result and self.result.failure and self.result.failure.is_watch_deferred)


class Journal:
    """Appends to a journal; several processes may have it open."""

    def __init__(self, path: Path) -> None:
        """Open the file.

        Raises:
            OSError: It cannot be written.
        """
        self._file = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_APPEND, 0o644)
        self._encode = msgspec.json.Encoder().encode

    def append(self, entry: msgspec.Struct) -> None:
        """Write a line; one system call, so that lines of several processes never mix.

        Raises:
            OSError: The line cannot be written.
        """
        data = b"\n" + self._encode(entry)  # a line that was cut off stays alone
        if (written := os.write(self._file, data)) < len(data):
            os.write(self._file, data[written:])  # raises the error that cut the first write short

    def close(self) -> None:
        """Close the file."""
        os.close(self._file)


def read_journal(path: Path, kind: type[Line]) -> Iterator[Line]:
    """Yield the whole lines of a journal, as values of the type ``kind``. A missing journal has none."""
    decode = msgspec.json.Decoder(kind).decode
    with suppress(FileNotFoundError), open(path, "rb") as file:
        for line in file:
            try:
                entry = decode(line)
            except (msgspec.DecodeError, UnicodeDecodeError):
                continue  # the first line is empty, and a kill may have cut off any other
            yield entry


def earlier_runs(folder: Path, spec: BatchSpec) -> Iterator[Entry]:
    """Yield the runs in a batch's folder that need not be made again, with the causes that were found for them."""
    causes = read_journal(folder / CAUSES_FILE, Entry)
    explained = {(entry.test, entry.seed): entry for entry in causes}
    tests = {test.name for test in spec.tests}
    for entry in read_journal(folder / JOURNAL_FILE, Entry):
        has_planned_seed = (
            spec.seeds.index_of(entry.seed) >= 0 or (entry.test, entry.seed) in spec.pinned_runs
        )
        if entry.is_final and entry.test in tests and has_planned_seed:
            yield explained.get((entry.test, entry.seed), entry)
