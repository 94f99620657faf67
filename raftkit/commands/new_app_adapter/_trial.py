"""Runs the drafts of an adapter until one elects a leader, and learns from each what it can."""

import re
from collections import deque
from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from enum import IntEnum, auto
from math import gcd
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.commands.new_app_adapter._draft import AdapterDraft, counted
from raftkit.commands.new_app_adapter._project import NewAdapter
from raftkit.errors import ContractError
from raftkit.explain.slow_timers import FACTORS, FITTING_NS
from raftkit.model import Limits, OracleSet, RunMode, Verdict
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.request import RunRequest
from raftkit.trace import Event, RpcDelivered, RpcSent, ServerCreated, read_trace
from raftkit.trace.messages import names_a_vote

MOST_ELECTIONS = 16
FEWEST_SERVERS, MOST_SERVERS = 3, 7
FAST = 10
"""The clock factor for a second try, which so waits 50 s for a leader."""
TIMEOUT_SPREAD = 1.5
"""The first election shows the shortest of a few timeouts. Most Rafts draw them between T and 2T."""
_ELECTION, _COMMAND = "check_one_leader", "agree: {command: 101, servers: 1, retry: true}"


class TrialStage(IntEnum):
    """How far a draft has come."""

    NOTHING = auto()
    LISTENS = auto()
    STARTS = auto()
    TALKS = auto()
    PASSES = auto()


@dataclass(frozen=True, slots=True)
class TrialOutcome:
    """A draft, and what it has shown. ``problem`` says why it has not come further."""

    draft: AdapterDraft
    stage: TrialStage
    problem: str = ""
    clock_factor: int = 1


class AdapterTrial:
    """Tries drafts in the adapter's own file, and leaves the best one there, also after Ctrl-C."""

    def __init__(
        self, file: Path, made: NewAdapter, *, isolate: bool, on_draft: Callable[[int], None]
    ) -> None:
        self._on_draft, self._child = on_draft, RunnerClient()
        self._file, self._made, self._isolate = file, made, isolate
        self._best = TrialOutcome(made.drafts[0], TrialStage.NOTHING)

    def run(self) -> TrialOutcome:
        """Return the best draft."""
        try:
            self._find_start()
            if self._best.stage >= TrialStage.TALKS:
                self._find_size()
            if self._best.stage is TrialStage.PASSES:
                self._find_submit()
            return self._best
        finally:
            self._file.write_text(self._best.draft.text, encoding="utf-8")
            self._child.close()

    def _change(self, **parts: object) -> None:
        self._best = replace(self._best, draft=replace(self._best.draft, **parts))  # type: ignore[arg-type]

    def _find_start(self) -> None:
        waiting, tried = deque(self._made.drafts), set[AdapterDraft]()
        while waiting and len(tried) < MOST_ELECTIONS and self._best.stage < TrialStage.TALKS:
            if (draft := waiting.popleft()) in tried:
                continue
            tried.add(draft)
            self._on_draft(len(tried))
            outcome = self._try(draft, _ELECTION, 1)
            if outcome.stage in (TrialStage.STARTS, TrialStage.TALKS):
                faster = self._try(draft, _ELECTION, FAST)
                outcome = (
                    faster if outcome.stage is TrialStage.STARTS or faster.stage > outcome.stage else outcome
                )
            if outcome.stage > self._best.stage or len(tried) == 1 or _is_correction(outcome, self._best):
                self._best = outcome
            waiting.extendleft(reversed([*_corrections(outcome)]))
        asked = f"The app asks for {', '.join(self._made.asked)}. " if self._made.asked else ""
        # Only an election confirms the guess: a README's line may start its server as the leader, and so all of them.
        is_confirmed = self._best.stage is TrialStage.PASSES
        self._change(start_note="" if is_confirmed else f"{asked}In a trial, {self._best.problem}")

    def _find_size(self) -> None:
        best = self._best
        if best.draft.cluster_size is None and not (
            best.draft.names_the_servers
            and self._try(replace(best.draft, cluster_size=MOST_SERVERS), _ELECTION, best.clock_factor).stage
            >= TrialStage.TALKS
        ):
            self._change(cluster_size=FEWEST_SERVERS)

    def _find_submit(self) -> None:
        for submit in self._made.submits:
            draft = replace(self._best.draft, submit=submit)
            if self._try(draft, _COMMAND, self._best.clock_factor).stage is TrialStage.PASSES:
                self._change(submit=submit, submit_note="")
                return

    def _try(self, draft: AdapterDraft, step: str, factor: int) -> TrialOutcome:
        self._file.write_text(draft.text, encoding="utf-8")
        servers = draft.cluster_size or FEWEST_SERVERS
        with TemporaryDirectory(prefix="raftkit-") as folder:
            suite, trace = Path(folder, "trial.yaml"), Path(folder, "trace.jsonl")
            suite.write_text(
                f"part: trial\ntests:\n  TestTrial:\n    servers: {servers}\n    steps:\n      - {step}\n"
            )
            request = RunRequest(
                suite=str(suite),
                test="TestTrial",
                implementation=str(self._file),
                seed=1,
                limits=Limits(),
                mode=RunMode(isolate=self._isolate, clock_factor=factor, oracles=OracleSet.LAB),
                trace_file=str(trace),
            )
            try:
                result = self._child.run(request, RunInfo(part="trial", title="", servers=servers))
            except ContractError as mistake:
                has_listened = mistake.message.startswith(
                    ("raftkit does not find", "the app calls", "the app listens")
                )
                stage = TrialStage.LISTENS if has_listened else TrialStage.NOTHING
                return TrialOutcome(draft, stage, f"{mistake.message}\n{mistake.found}".strip())
            events = list(read_trace(trace)) if trace.exists() else []
        problem = result.failure.summary if result.failure else "not all servers have exchanged messages"
        talking = {end for each in events if type(each) is RpcDelivered for end in (each.source, each.target)}
        if len(talking) < servers:
            has_started = sum(type(each) is ServerCreated for each in events) == servers
            return TrialOutcome(draft, TrialStage.STARTS if has_started else TrialStage.NOTHING, problem)
        stage = TrialStage.PASSES if result.verdict is Verdict.PASSED else TrialStage.TALKS
        return TrialOutcome(draft, stage, problem, _fitting_factor(events, factor))


def _is_correction(outcome: TrialOutcome, earlier: TrialOutcome) -> bool:
    return outcome.stage is earlier.stage and outcome.draft in _corrections(earlier)


def _fitting_factor(events: list[Event], factor: int) -> int:
    sent = [each for each in events if type(each) is RpcSent]
    first = next((each for each in sent if names_a_vote(each.method)), sent[0])
    starts = (each.at_ns for each in events if type(each) is ServerCreated and each.server == first.source)
    timeout_ns = (first.at_ns - next(starts, 0)) * factor * TIMEOUT_SPREAD
    fitting = next((each for each in (1, *FACTORS) if timeout_ns <= each * FITTING_NS), FACTORS[-1])
    return factor if fitting == 1 else fitting


def _corrections(outcome: TrialOutcome) -> Iterator[AdapterDraft]:
    """Yield the draft with the addresses that the app has really used, which a mistake in the set-up names."""
    draft, size = outcome.draft, outcome.draft.cluster_size or FEWEST_SERVERS
    if match := re.match(r"the app listens at port (\d+).* has the port (\d+)", outcome.problem):
        port, expected = map(int, match.groups())
        if expected == draft.first_port:
            yield replace(draft, first_port=port)
        elif port == draft.first_port:  # each has a host of its own, whose name its first call will show
            yield replace(draft, host="host{i}", port_step=0)
        else:
            yield replace(draft, port_step=port - draft.first_port)
    elif match := re.match(r"the app calls ([\w.-]+):(\d+),", outcome.problem):
        host, port = match[1], int(match[2])
        stem = "" if host in ("localhost", "127.0.0.1", "0.0.0.0") else host.rstrip("0123456789")
        if stem and not draft.host.startswith(stem):
            yield from (replace(draft, host=f"{stem}{{{counted(first, 'i')}}}") for first in (1, 0))
        elif draft.port_step > 1 and (port - draft.first_port) % draft.port_step:
            yield replace(draft, port_step=gcd(port - draft.first_port, draft.port_step))
        elif size < MOST_SERVERS and (stem or 0 < port - draft.first_port < MOST_SERVERS * draft.port_step):
            yield replace(draft, cluster_size=size + 1)
        elif (
            not stem and draft.port_step == 1
        ):  # the table of its ports begins elsewhere, or this is its second one
            if port > draft.first_port:  # its ports may lie far apart, as 7000, 8000 and 9000 do
                yield replace(draft, port_step=port - draft.first_port)
            for first in (port - 1, port):
                old, new = (f"{each} + " for each in (draft.first_port, first))
                argv = (
                    tuple(word.replace(old, new) for word in draft.argv)
                    if str(first) not in str(draft.argv)
                    else draft.argv
                )
                yield replace(draft, first_port=first, argv=argv)
