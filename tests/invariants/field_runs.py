"""Runs a test of the default run with a recording of fields, in this process."""

from dataclasses import dataclass
from functools import cache
from pathlib import Path

from raftkit.commands.default_scenarios import DEFAULT_SCENARIOS, DEFAULT_STORMS
from raftkit.contract import locate
from raftkit.invariants.check import FieldCheck, check_fields
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.records import Recording
from raftkit.model import Limits, Result, RunMode
from raftkit.runner import RunRequest
from raftkit.runner.request import ForCheck, ForExplanation
from raftkit.runner.side_runs.collector import RecordCollector, record
from raftkit.runner.side_runs.saved_disks import SavedDisks
from raftkit.suite import find_tests
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.trace import Event
from raftkit.trace.history import RunHistory


@cache
def default_tests():
    names = ["2A", "2B", "2C", "2D", *DEFAULT_STORMS, *DEFAULT_SCENARIOS]
    return {test.id: test for test in find_tests(names, suites_dir=suites_dir())}


@dataclass
class FieldRun:
    result: Result
    recording: Recording
    events: list[Event]
    clones: SavedDisks

    def check(self) -> FieldCheck:
        return check_fields(self.recording, self.events, self.clones)

    def mistakes(self) -> list[str]:
        return [step.name for step in self.check().steps]

    def history(self) -> History:
        return History(self.recording, RunHistory(self.events))


def run_with_fields(
    implementation: Path, test: str, seed: int = 1, fields_only: bool = True, **mode
) -> FieldRun:
    request = RunRequest(
        suite=default_tests()[test].suite,
        test=test,
        implementation=locate(str(implementation)).spec,
        seed=seed,
        limits=Limits(),
        mode=RunMode(**mode),
    )
    collector = RecordCollector(ForCheck() if fields_only else ForExplanation(), keeps_events=True)
    disks = SavedDisks()
    return FieldRun(*record(request, collector, disks), collector.events, disks)


def raft_of(source: str | dict[str, str], folder: Path) -> Path:
    """Return the mutant of a name, or the reference with these replacements."""
    if isinstance(source, str):
        return impls_dir() / "mutants" / f"{source}.py"
    text = (impls_dir() / "reference" / "raft.py").read_text()
    for old, new in source.items():
        assert old in text, f"the reference no longer has {old!r}"
        text = text.replace(old, new)
    (folder / "raft.py").write_text(text)
    return folder / "raft.py"
