"""Builds a Go lab for the debugger, and runs the failed seed once without Delve."""

import shutil
import struct
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass, replace
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple

import msgspec

from raftkit.commands.debug.searches import StopSearch
from raftkit.contract import has_make
from raftkit.model import SECOND, US, Clock, Limits, Verdict, seconds
from raftkit.report.trace_diff import describe_difference
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.gotest.build import BuiltProgram, Package, build_tests
from raftkit.runner.gotest.go_test_output import readable_output
from raftkit.runner.gotest.labs import raft_beside
from raftkit.runner.gotest.notes import SHARED_FILE
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.tracing.layout import RunLayout, title_of
from raftkit.runner.gotest.tracing.taps import read_taps
from raftkit.runner.gotest.tracing.tracer import COMPARED_BYTES, outline
from raftkit.runner.instruments.debugger import Condition
from raftkit.runner.request import ForDelve
from raftkit.runner.setup.find_test import find_test
from raftkit.sessions.gotest.replay import read_saved_output
from raftkit.sessions.saved.replay import ReplayPlan, first_difference
from raftkit.support.paths import OUTPUT_FILE, TRACE_FILE
from raftkit.trace import TestBegan, read_trace
from raftkit.worlds.go import (
    ProbeSite,
    Replacements,
    Survey,
    build_probed,
    forget_recorded_processes,
    put_probes,
    put_taps,
    runtime_settings,
    save_lab_files,
)
from raftkit.worlds.go.race_report import KIND as DATA_RACE

SLOWDOWN = 10
"""Code with probes and without optimization may take so many times as long."""

# What raftkit and a Go program with probes tell each other. ``source/probes/plan.go`` is the other side.

ANY_SERVER = -1
MOST_SEARCHES = 8
_HEAD, _STOP = struct.Struct("=3q"), struct.Struct("=4q")


@dataclass(frozen=True, slots=True, kw_only=True)
class ProbePlan:
    """What a program with probes is to do.

    Attributes:
        numbers: For each call of Make in a lab's own test, the server's number in the report. By default it is ``me``.
        first_clerk: Machines from this number on are clerks; 0 if there are none.
        dry_run: Under Delve, the process of the dry run that is repeated. Empty in the dry run.
        step: Under Delve, the number of the executed statement before which it stops.
    """

    searches: Sequence[StopSearch]
    conditions: Sequence[Condition]
    numbers: Sequence[int] = ()
    first_clerk: int = 0
    clock_factor: int = 1
    dry_run: str = ""
    step: int = 0

    def write(self, program: Path, sites: Sequence[ProbeSite]) -> None:
        """Put the plan where the program reads it."""
        assert len(self.searches) <= MOST_SEARCHES
        plan = msgspec.to_builtins(self) | {
            "searches": [_search(each, sites) for each in self.searches],
            "conditions": [_condition(each, sites) for each in self.conditions],
        }
        Path(f"{program}.plan").write_bytes(msgspec.msgpack.encode(plan))


def run_folder(program: Path) -> Path:
    """Make the folder for a program's temporary files. Under Delve, the program renews it at each start."""
    (folder := Path(f"{program}.run")).mkdir(exist_ok=True)
    return folder


def _search(search: StopSearch, sites: Sequence[ProbeSite]) -> dict[str, object]:
    if search.file:
        statement = statement_at(search.file, search.line, sites)
        wanted = bytes(site is statement for site in sites)
    else:
        wanted = _entries(search.function, sites) if search.function else b"\1" * len(sites)
    server = ANY_SERVER if search.server is None else search.server
    return {**msgspec.to_builtins(search), "sites": wanted, "server": server}


def statement_at(file: str, line: int, sites: Sequence[ProbeSite]) -> ProbeSite | None:
    """Return the statement that begins in a line, or else the innermost one around it, as for a field of a literal."""
    around = [
        each for each in sites if each.line <= line <= each.last_line and f"/{file}".endswith(f"/{each.file}")
    ]
    return max(around, key=lambda each: each.line, default=None)


def _condition(condition: Condition, sites: Sequence[ProbeSite]) -> dict[str, object]:
    fields, entries = dict(condition.fields), _entries(condition.name, sites)
    return {
        "sites": entries,
        "word": "" if any(entries) else _plain(condition.name),
        "server": int(fields.pop("server", ANY_SERVER)),
        "fields": [_plain(f"{name}={value}") for name, value in fields.items()],
    }


def _entries(function: str, sites: Sequence[ProbeSite]) -> bytes:
    """``append_entries`` means ``AppendEntries``, but that does not also mean a helper ``appendEntries``."""
    exact = bytes(site.is_entry and site.function == function for site in sites)
    similar = bytes(site.is_entry and _plain(site.function) == _plain(function) for site in sites)
    # VOTE is a topic, even beside a function vote.
    return exact if any(exact) or function.isupper() else similar


def _plain(name: str) -> str:
    return name.replace("_", "").lower()


class ProbeStop(NamedTuple):
    """One execution of a statement. ``step`` counts those of its process from 1, and is 0 if none was found."""

    step: int
    at_ns: int
    server: int
    site: int


@dataclass(frozen=True, slots=True)
class ProbeProgress:
    """How far a process has come.

    Attributes:
        process: Its name among the files beside the program.
        digest: Of all statements that it has executed, their times, and the numbers in requests.
        left_at_ns: Under Delve, when it was first seen to differ from the dry run; -1 if never.
        first_match: The first statement at which a condition held.
        found: The result of each search.
    """

    process: str
    steps: int
    digest: int
    left_at_ns: int
    first_match: ProbeStop
    found: list[ProbeStop]


def dry_run_progress(program: Path) -> list[ProbeProgress]:
    """Return the progress of each process of the dry run. In some tests, each server has its own."""
    return [_read(file) for file in sorted(program.parent.glob(f"{program.name}.*.progress"))]


def debugged_progress(program: Path) -> ProbeProgress | None:
    """Return the progress of the last process under Delve, if one has begun."""
    file = Path(f"{program}.debugged")
    return _read(file) if file.exists() else None


def _read(file: Path) -> ProbeProgress:
    size = _HEAD.size + (1 + MOST_SEARCHES) * _STOP.size
    with open(file, "rb") as opened:
        data = opened.read(size).ljust(size, b"\0")
    steps, digest, left_at_ns = _HEAD.unpack_from(data)
    first_match, *found = map(ProbeStop._make, _STOP.iter_unpack(data[_HEAD.size :]))
    return ProbeProgress(file.name.split(".")[1], steps, digest, left_at_ns, first_match, found)


@dataclass(frozen=True, slots=True, kw_only=True)
class DryRun:
    """A program with probes that has run once. The input and the arguments of each process lie beside it.

    Attributes:
        root: The lab's module.
        settings: The program's environment variables, besides the user's.
        difference: How this run differs from the recorded one; empty if it does not.
    """

    program: Path
    root: Path
    sites: Sequence[ProbeSite]
    plan: ProbePlan
    settings: dict[str, str]
    difference: str


def dry_run_of_suite(replay: ReplayPlan, plan: ProbePlan, stored: Path, scratch: Path) -> DryRun:
    """Run a test of raftkit's, whose failure is in the folder ``stored``."""
    test = find_test(replay.request)
    location = replay.request.fitted(has_clerks=test.clerks > 0).location
    built, sites = build_probed(location, replace_persister=replay.request.mode.replace_persister)
    program = Path(shutil.copy(built, scratch / "lab"))
    plan = replace(plan, first_clerk=test.servers, clock_factor=replay.request.mode.clock_factor)
    plan.write(program, sites)
    request = replace(
        replay.request,
        limits=_limits(replay),
        purpose=ForDelve(str(program)),
        trace_file=str(scratch / TRACE_FILE),
    )
    with closing(RunnerClient()) as child:
        child.start()
        result = child.run(request, replay.about)
    difference = ""
    if parting := first_difference(stored / TRACE_FILE, replay.kept.trace_digest, result):
        told = describe_difference(parting)
        if not (_is_race(replay) and told.at_ns + US >= replay.kept.lab_seconds * SECOND):
            difference = f"at {seconds(told.at_ns)} {told.sentence}"
    return DryRun(
        program=program,
        root=location.roots[0],
        sites=sites,
        plan=plan,
        settings=runtime_settings(Clock.VIRTUAL, request.limits),
        difference=difference,
    )


def dry_run_of_gotest(
    replay: ReplayPlan, package: Package, plan: ProbePlan, stored: Path, scratch: Path
) -> DryRun:
    """Run one of the lab's own tests, whose failure is in the folder ``stored``."""
    kept, seed = replay.kept, replay.request.seed
    built, sites = _build_tests(replay, package, scratch)
    path = built.path
    save_lab_files(path, built.files)
    program = GoTestProgram(built, Clock.VIRTUAL, _limits(replay)).under(replay.request.mode.condition)
    if titles := _group_titles(stored / TRACE_FILE):
        plan.write(path, sites)
        (tapped := scratch / "tapped").mkdir()
        replace(program, recorded_servers="").run_test(kept.id, seed, tapped)
        plan = replace(plan, numbers=_server_numbers(RunLayout(read_taps(tapped / SHARED_FILE)), titles))
        forget_recorded_processes(path)
    plan.write(path, sites)
    ended = program.run_test(kept.id, seed, run_folder(path))
    for each in dry_run_progress(path):
        Path(f"{path}.{each.process}.input").write_bytes(sha256(f"{seed}/{kept.id}".encode()).digest())
        Path(f"{path}.{each.process}.arguments").write_bytes(
            msgspec.json.encode(program.arguments_for(kept.id))
        )
    difference, recorded_ns = "", round(kept.lab_seconds * SECOND)
    if ended.strike:  # a limit of real time ends two runs at different points
        difference = f"it was stopped at a limit ({ended.strike})" * (kept.verdict == Verdict.FAILED)
    elif abs(ended.lab_ns - recorded_ns) > US:
        difference = f"it ends at {seconds(ended.lab_ns)} instead of {seconds(recorded_ns)}"
    elif not _is_race(replay) and outline(readable_output(ended.output, COMPARED_BYTES)) != outline(
        read_saved_output(stored / OUTPUT_FILE)
    ):
        difference = "it prints other lines"
    return DryRun(
        program=path,
        root=package.root,
        sites=sites,
        plan=plan,
        settings=program.virtual_settings(),
        difference=difference,
    )


def _build_tests(replay: ReplayPlan, package: Package, scratch: Path) -> tuple[BuiltProgram, list[ProbeSite]]:
    sites: list[ProbeSite] = []

    def instrument(seen: Replacements, survey: Survey, files: list[Path]) -> None:
        if (raft := raft_beside(package)) and has_make(raft.path.parent):
            put_taps(seen, survey, files, raft, records=False)  # they know for which server a goroutine works
        sites[:] = put_probes(seen, survey, survey.reader.files(files))

    (folder := scratch / "build").mkdir()
    return build_tests(package, replay.request.mode, folder, instrument, for_debugger=True), sites


def _is_race(replay: ReplayPlan) -> bool:
    """This build has no race detector, so it neither reports the race nor ends there."""
    return replay.kept.kind == DATA_RACE


def _limits(replay: ReplayPlan) -> Limits:
    """A run that has hung is ended after the same time again, so that nobody waits ten times as long."""
    limits = replay.request.limits
    if replay.kept.verdict in (Verdict.TIMED_OUT, Verdict.BUSY) and not replay.kept.trace_digest:
        return limits
    return replace(limits, cpu_seconds=SLOWDOWN * limits.cpu_seconds)


def _group_titles(trace: Path) -> list[str]:
    """The groups that a trace shows, if its test has more than one Raft group."""
    began = next(iter(read_trace(trace)), None) if trace.is_file() else None
    return [title for title, _ in began.groups] if isinstance(began, TestBegan) else []


def _server_numbers(layout: RunLayout, titles: list[str]) -> list[int]:
    """Number the servers as the trace does. If it shows only one group, the others follow that."""
    shown = [name for group in layout.groups if title_of(group) in titles for name in group]
    names = list(dict.fromkeys([*shown, *layout.servers]))
    return [names.index(each.name) for each in layout.instances.values()]
