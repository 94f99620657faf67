"""Runs an app to learn its addresses, its variables and its speed, and then tries the adapter that says so."""

import errno
import os
import re
import shlex
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from enum import IntEnum, auto
from itertools import chain
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.commands.new_app_adapter._adapter_text import AdapterDraft, is_replaceable
from raftkit.commands.new_app_adapter._examples import for_any_size
from raftkit.commands.new_app_adapter._procfile import FEWEST_SERVERS, MOST_SERVERS, PROCFILE, Procfile
from raftkit.commands.new_app_adapter._project import AppProject, ProcfileMaker
from raftkit.commands.new_app_adapter._submit import submit_for
from raftkit.commands.new_app_adapter._variables import UNCOMMITTED, choose_getters, has_got_command
from raftkit.commands.new_app_adapter._watched_run import (
    AppError,
    WatchedRun,
    addresses_in,
    called_ends,
    client_ports_in,
)
from raftkit.contract import APP_ADAPTER_FILE, WATCHING_ADAPTER_FILE
from raftkit.contract.app_adapter import FIRST_PORT
from raftkit.errors import ContractError
from raftkit.model import Failure, Limits, OracleSet, RunMode, Verdict
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.request import Conditions, RunRequest
from raftkit.support.exit_codes import Exit
from raftkit.support.output_files import APP_ADAPTER, OutputFile
from raftkit.support.text import sanitize_lines
from raftkit.trace import Event, TraceError, read_trace

MOST_EVENTS = 40_000
"""Of one run; a watched run also limits its scheduling steps. What a run has shown by then still counts."""
CPU_SECONDS = 60
"""Of one run. The counts above come first, unless the app computes for long in single steps."""
FAST = 10
"""The clock factor for a second try, which so waits 50 s for a leader."""
LARGE_CLUSTER = 7
"""The most servers in a test of the lab."""
_TOO_SLOW = ("TooManyEvents", "TooManySteps", "CpuLimit")
"""Kinds of failures. None depends on real time, so a busy machine causes none."""
_NOT_THE_APPS_FAULT = ("Starved", "HarnessLimit", "HarnessFault", "MachineFault")
_NO_RESULT = ("Hung", "MemoryLimitExceeded", *_NOT_THE_APPS_FAULT)
_ELECTION = ["check_one_leader: {save: old}"]
_TWO_ELECTIONS = [*_ELECTION, "disconnect: old", "check_one_leader", "connect: old", "sleep: 1s"]
_FIRST_COMMAND = [*_ELECTION, "start: {server: old, command: 1}", "sleep: 300ms"]
_TWO_ELECTIONS_WITH_COMMANDS = [
    *_ELECTION,
    *(f"start: {{server: old, command: {command}}}" for command in range(1, UNCOMMITTED)),
    "sleep: 1s",
    "disconnect: old",
    f"start: {{server: old, command: {UNCOMMITTED}}}",
    "sleep: 1s",
    "check_one_leader: {save: new}",
    f"start: {{server: new, command: {UNCOMMITTED + 1}}}",
    "connect: old",
    "sleep: 1s",
]
_NO_MAJORITY = [
    *_ELECTION,
    "{repeat: n - majority + 1, as: i, steps: [disconnect: old + i]}",
    "sleep: 2 * election_timeout",
    "check_no_leader",
]
"""An app that says ``majority = 2`` is correct for its own three servers, and here shows that it is not for seven."""
_COMMAND = ["agree: {command: 101, servers: 1, retry: true}"]


class TrialStage(IntEnum):
    """How far an app has come."""

    NOTHING = auto()
    LISTENS = auto()
    TALKS = auto()
    ELECTS = auto()
    COMMITS = auto()


@dataclass(frozen=True, slots=True)
class TrialOutcome:
    """What is known of an app. It has not come further because of a ``mistake`` in the set-up, or of a ``failure``.

    Attributes:
        errors: The app's exceptions in all runs, without those that may be harmless. There is one for each place.
    """

    draft: AdapterDraft
    stage: TrialStage = TrialStage.NOTHING
    mistake: ContractError | None = None
    failure: Failure | None = None
    run: WatchedRun | None = None
    errors: tuple[AppError, ...] = ()

    @property
    def is_too_slow(self) -> bool:
        """Whether a run has reached its limit of work."""
        return self.failure is not None and self.failure.kind in _TOO_SLOW

    @property
    def is_cut_short(self) -> bool:
        """Whether a limit, a hang or a fault of the machine has ended a run."""
        return self.is_too_slow or (self.failure is not None and self.failure.kind in _NO_RESULT)

    @property
    def exit_code(self) -> Exit:
        """The command's exit code. It is 0 only if the tests of the adapter have passed."""
        if self.mistake is not None:
            return Exit.USAGE
        if self.failure is not None:
            # A wrong adapter and a bug in the app can fail in the same way, so neither is a verdict on the Raft.
            return Exit.FAULT if self.failure.kind in _NOT_THE_APPS_FAULT else Exit.USAGE
        return Exit.PASSED if self.stage >= TrialStage.ELECTS else Exit.USAGE

    def with_errors(self, errors: Iterable[AppError], occasion: str = "") -> "TrialOutcome":
        """Add the exceptions at new places. ``occasion`` begins their summaries, if raftkit's guess led to them."""
        by_place = {error.place: error for error in self.errors}
        for error in errors:
            if not error.may_be_harmless:
                by_place.setdefault(error.place, error._replace(summary=occasion + error.summary))
        return replace(self, errors=tuple(by_place.values()))

    @property
    def has_talked(self) -> bool:
        """Whether each server has its address, and has sent or got a message."""
        addresses = self.draft.addresses
        return self.run is not None and len(self.run.talking) == len(addresses) > 0


class FileNotWritten(OSError):
    """One of the trial's files in the project cannot be written. ``filename`` is its name, without the folder."""


class AdapterTrial:
    """Leaves the best adapter in the project, also after Ctrl-C. Without a Procfile, it leaves the best draft, too."""

    def __init__(
        self, folder: Path, project: AppProject, *, isolate: bool, say: Callable[[str], None]
    ) -> None:
        self._folder, self._project, self._isolate, self._say = folder, project, isolate, say
        self._child = RunnerClient()
        self._ports = [*range(FIRST_PORT, FIRST_PORT + FEWEST_SERVERS)]
        self._best = TrialOutcome(AdapterDraft(project.makers[0](self._ports)))

    def run(self) -> TrialOutcome:
        """Return what has been learned.

        Raises:
            FileNotWritten: The adapter, the Procfile or the adapter of a watched run cannot be written.
        """
        try:
            self._find_start()
            if self._best.stage is TrialStage.TALKS:
                self._find_client()
                self._confirm()
                self._try_other_size()
            elif self._best.has_talked:
                # It only calls some other address, which the user may declare unreachable.
                self._find_client()
            return self._best
        finally:
            self._child.close()
            if is_replaceable(watching := self._folder / WATCHING_ADAPTER_FILE):
                with suppress(OSError):
                    watching.unlink()
            self._save()

    def _save(self) -> None:
        draft = self._best.draft
        if not self._best.has_talked:
            draft = replace(
                draft,
                doubt="in a trial run, these servers sent no messages. `raftkit new --adapter` says more.",
            )
        _write(self._folder / APP_ADAPTER_FILE, draft.text)
        if draft.procfile.source and not os.path.lexists(self._folder / PROCFILE):
            _write(self._folder / PROCFILE, draft.procfile.draft_text)

    # -- how the servers start ---------------------------------------------------------

    def _find_start(self) -> None:
        tried: set[object] = set()
        outcomes: list[TrialOutcome] = []
        for outcome in chain.from_iterable(self._outcomes_of(maker, tried) for maker in self._project.makers):
            if not outcomes or outcome.stage > self._best.stage:
                self._best = outcome
            outcomes.append(outcome)
            if outcome.stage is TrialStage.TALKS:
                return
            if outcome.is_too_slow:
                break
        for number, outcome in enumerate(outcomes, start=1):
            # If the servers of a guessed draft do not even start, its arguments are the likely reason.
            if outcome.stage > TrialStage.NOTHING:
                self._best = self._best.with_errors(outcome.errors, f"with draft {number}, ")

    def _outcomes_of(self, maker: ProcfileMaker, tried: set[object]) -> Iterator[TrialOutcome]:
        """Try a draft, and then the same with the servers that the app has called."""
        ports = self._ports
        while (procfile := maker(ports)).servers not in tried:
            tried.add(procfile.servers)
            if procfile.source:
                self._say(f"trying draft {len(tried)}, from {procfile.source}")
            outcome = self._survey(procfile)
            yield outcome
            if outcome.run is not None and outcome.stage is TrialStage.LISTENS:
                ports = _wanted_ports(outcome.run, outcome.draft.addresses) or ports

    def _survey(self, procfile: Procfile) -> TrialOutcome:
        """Watch elections, with faster clocks if need be."""
        outcome = self._watch_until_addressed(AdapterDraft(procfile))
        run = outcome.run
        may_need_longer = outcome.stage > TrialStage.NOTHING and not outcome.is_cut_short
        if run is not None and may_need_longer and len(run.leaders) < 2:
            self._say(f"watching again, with clocks {FAST} times as fast")
            faster = self._watch_until_addressed(replace(outcome.draft, clock_factor=FAST))
            if faster.run is not None and _extent(faster.run) > _extent(run):
                outcome = replace(faster, errors=outcome.errors)
            elif faster.is_cut_short:
                outcome = replace(outcome, failure=faster.failure)
            elif outcome.stage < TrialStage.TALKS:
                outcome = replace(outcome, mistake=outcome.mistake or faster.mistake)
            outcome = outcome.with_errors(faster.errors)
        if outcome.run is None or not outcome.has_talked:
            return replace(outcome, draft=replace(outcome.draft, clock_factor=1))
        draft = replace(
            outcome.draft, clock_factor=outcome.run.fitting_factor, getters=self._getters(outcome.run)
        )
        return replace(outcome, draft=draft)

    def _getters(self, run: WatchedRun) -> dict[str, str]:
        """Leave out a getter that has a secret as a string, as in ``groups["secret"].term``."""
        getters = {}
        for name, expression in choose_getters(run).items():
            strings = re.findall(r'"([^"]*)"', expression)
            if not any(map(self._project.env_values.is_secret, strings)):
                getters[name] = expression
        return getters

    def _with_addresses(self, draft: AdapterDraft, addresses: tuple[str, ...]) -> AdapterDraft:
        hosts = {}
        for address in addresses:
            host = address.rpartition(":")[0]
            if expression := self._project.env_values.host_expression(host):
                hosts[host] = expression
        return replace(draft, addresses=addresses, hosts=hosts)

    def _watch_until_addressed(self, draft: AdapterDraft) -> TrialOutcome:
        """If the servers need their hosts to reach each other, the first run shows only these."""
        names = [line.name for line in draft.procfile.servers]
        self._say("watching the servers start and elect leaders")
        run, mistake, failure = self._watch(draft, _TWO_ELECTIONS)
        addresses = addresses_in(run, names)
        is_new = addresses != draft.addresses and len(set(addresses)) == len(names)
        has_worked = run.leaders and len(run.talking) == len(names)
        if is_new and not has_worked and called_ends(run) and mistake is None:
            run, mistake, failure = self._watch(self._with_addresses(draft, addresses), _TWO_ELECTIONS)
            addresses = addresses_in(run, names) or addresses
        errors = run.errors.values()
        if not addresses:
            return TrialOutcome(draft, TrialStage.NOTHING, mistake, failure, run).with_errors(errors)
        mistake = mistake or _mistake_in_addresses(run, addresses)
        if len(set(addresses)) == len(names):
            draft = self._with_addresses(draft, addresses)
        talks = len(run.talking) == len(names) and mistake is None
        stage = TrialStage.TALKS if talks else TrialStage.LISTENS
        return TrialOutcome(draft, stage, mistake, failure, run).with_errors(errors)

    # -- how a command gets in ---------------------------------------------------------

    def _find_client(self) -> None:
        draft, first_run = self._best.draft, self._best.run
        assert first_run is not None
        earlier = self._best
        client, submits = draft.procfile.client, self._project.submits
        if client is not None:
            ports = client_ports_in(first_run, draft.addresses)
            submits = [*dict.fromkeys([submit_for(client, ports), submit_for(client)])]
            self._best = replace(self._best, draft=replace(draft, submit=submits[0]))
        for submit in submits if first_run.leaders else ():
            self._say(
                "watching the client's commands" if client else "watching a guessed request of a client"
            )
            run, mistake, _ = self._watch(replace(draft, submit=submit), _FIRST_COMMAND)
            if has_got_command(run):
                errors = [*run.errors.values()]
                run, _, _ = self._watch(replace(draft, submit=submit), _TWO_ELECTIONS_WITH_COMMANDS)
                draft = replace(draft, submit=submit, getters={**draft.getters, **self._getters(run)})
                self._best = replace(self._best, draft=draft, mistake=earlier.mistake, errors=earlier.errors)
                self._best = self._best.with_errors([*errors, *run.errors.values()])
                return
            self._best = self._best.with_errors(
                run.errors.values(), "" if client else "after a guessed request, "
            )
            if mistake is None and not run.answer:
                # A bug has ended the run before its command, so only a test can tell whether this request fits.
                self._best = replace(self._best, draft=replace(draft, submit=submit))
                return
            if client is not None and self._best.mistake is None:
                self._best = replace(self._best, mistake=mistake or _lost_word(run, client.number))
        if client is None and not first_run.leaders:  # the messages are unknown, so only a test can tell
            self._best = replace(self._best, draft=replace(draft, submit=next(iter(submits), "")))

    def _confirm(self) -> None:
        """Test the adapter as the user will."""
        self._say("trying the adapter")
        file, draft, client_mistake = self._folder / APP_ADAPTER_FILE, self._best.draft, self._best.mistake
        _, mistake, failure = self._run(file, draft, _ELECTION)
        if mistake or failure:
            self._end_with(mistake, failure)
            return
        self._best = replace(self._best, stage=TrialStage.ELECTS, failure=None)
        if draft.submit:
            _, mistake, failure = self._run(file, draft, _COMMAND)
            if mistake or failure:
                self._end_with(client_mistake or mistake, failure)
            else:
                self._best = replace(self._best, stage=TrialStage.COMMITS, mistake=None)

    def _end_with(self, mistake: ContractError | None, failure: Failure | None) -> None:
        """Note why a test of the adapter has failed. Unlike a watched run, a test ends at the first exception."""
        self._best = replace(self._best, mistake=mistake, failure=failure).with_errors(_raised(failure))

    def _try_other_size(self) -> None:
        """A person's Procfile says how many servers there are. In a draft, that number is only a guess."""
        draft = self._best.draft
        has_client_ports = "[self.me]" in draft.submit
        if has_client_ports or draft.hosts or not (draft.procfile.source or draft.procfile.was_drafted):
            return
        draft = replace(draft, any_size=for_any_size(draft.procfile.servers, draft.addresses))
        if draft.any_size is None:
            return
        size = LARGE_CLUSTER if len(draft.procfile.servers) < LARGE_CLUSTER else FEWEST_SERVERS
        self._say(f"trying {size} servers")
        events, mistake, failure = self._run(self._folder / APP_ADAPTER_FILE, draft, _NO_MAJORITY, size)
        if mistake or failure:
            self._best = self._best.with_errors(_raised(failure), f"with {size} servers, ")
            return
        if len(WatchedRun(events, draft.clock_factor).talking) == size:
            self._best = replace(self._best, draft=draft)

    # -- one run -------------------------------------------------------------------------

    def _watch(
        self, draft: AdapterDraft, steps: list[str]
    ) -> tuple[WatchedRun, ContractError | None, Failure | None]:
        servers = draft.procfile.servers
        # No server listens at these, so each is found by its real port.
        placeholders = tuple(f"127.0.0.1:{1 + server}" for server in range(len(servers)))
        draft = replace(draft, addresses=draft.addresses or placeholders)
        events, mistake, failure = self._run(self._folder / WATCHING_ADAPTER_FILE, draft, steps)
        run = WatchedRun(events, draft.clock_factor)
        for error in _raised(failure):
            run.errors.setdefault(error.place, error)
        if mistake is not None and len(run.started_ns) < len(servers):
            line = servers[len(run.started_ns)]  # they start one after the other
            place = f"{PROCFILE}:{line.number}" if line.number else line.name
            has_variables = any("${" in word for word in line.argv)
            if has_variables or mistake.where in ("", shlex.join(line.argv)):
                mistake.where = sanitize_lines(f"{place}: {line.command}")
        return run, mistake, failure

    def _run(
        self, file: Path, draft: AdapterDraft, steps: list[str], servers: int = 0
    ) -> tuple[list[Event], ContractError | None, Failure | None]:
        """Return the events, and what has ended the run early."""
        _write(file, draft.text)
        servers = servers or len(draft.procfile.servers)
        mistake = None
        failure = None
        with TemporaryDirectory(prefix="raftkit-") as folder:
            suite, trace = Path(folder, "trial.yaml"), Path(folder, "trace.jsonl")
            listed = "".join(f"      - {step}\n" for step in steps)
            suite.write_text(
                f"part: trial\ntests:\n  TestTrial:\n    servers: {servers}\n    steps:\n{listed}"
            )
            request = RunRequest(
                suite=str(suite),
                test="TestTrial",
                implementation=str(file),
                seed=1,
                limits=Limits(cpu_seconds=CPU_SECONDS),
                mode=RunMode(isolate=self._isolate, clock_factor=draft.clock_factor, oracles=OracleSet.LAB),
                conditions=Conditions(is_trial=True, most_events=MOST_EVENTS),
                trace_file=str(trace),
            )
            try:
                result = self._child.run(request, RunInfo(part="trial", title="", servers=servers))
                failure = result.failure
                if (
                    failure
                    and result.verdict is Verdict.ERROR
                    and failure.kind not in (*_NO_RESULT, *_TOO_SLOW)
                ):
                    # Without isolation, raftkit's own error has the name of its exception.
                    failure = replace(failure, kind="HarnessFault")
            except ContractError as error:
                mistake = error
            events: list[Event] = []
            with suppress(
                TraceError, OSError
            ):  # a run that was ended leaves the beginning of a trace, or none
                events.extend(read_trace(trace))
        return events, mistake, failure


def _write(file: Path, text: str) -> None:
    # The user may have saved a file of this name since the trial began.
    if not is_replaceable(file):
        raise FileNotWritten(errno.EEXIST, "raftkit does not overwrite the file that is there now", file.name)
    try:
        OutputFile(file, APP_ADAPTER).write(text.encode())
    except OSError as error:
        raise FileNotWritten(error.errno, error.strerror, file.name) from None


def _raised(failure: Failure | None) -> list[AppError]:
    """Return the exception that has failed a run, if one has."""
    if failure is None or failure.any_evidence.exception is None:
        return []
    return [AppError(failure.summary, failure.details)]


def _extent(run: WatchedRun) -> tuple[int, int, int]:
    return len(run.leaders), len(run.talking), len(called_ends(run))


def _unanswered(run: WatchedRun, addresses: Sequence[str]) -> list[tuple[str, int]]:
    """Return what the servers have called in vain. Servers that share a port are told apart by their hosts."""
    owners = [port for ports in run.ports.values() for port in ports]
    hosts = {address.rpartition(":")[0] for address in addresses} | {"localhost"}
    return [
        (host, port)
        for host, port in called_ends(run)
        if port not in owners or (owners.count(port) > 1 and host not in hosts)
    ]


def _wanted_ports(run: WatchedRun, addresses: Sequence[str]) -> list[int]:
    """Return the ports for a draft whose app has a table of its servers."""
    unanswered = _unanswered(run, addresses)
    if len(unanswered) == len(called_ends(run)):
        ports = sorted({port for _, port in unanswered})
    else:
        ports = [*range(FIRST_PORT, FIRST_PORT + len(addresses) + len(unanswered))]
    return ports if unanswered and FEWEST_SERVERS <= len(ports) <= MOST_SERVERS else []


def _mistake_in_addresses(run: WatchedRun, addresses: Sequence[str]) -> ContractError | None:
    found = sanitize_lines(f"the servers listen at {', '.join(addresses)}")
    if len(set(addresses)) < len(addresses):
        advice = "give each line of the Procfile a port of its own"
        return ContractError("two servers have the same address", found=found, advice=advice)
    if unanswered := [f"{host}:{port}" for host, port in _unanswered(run, addresses)]:
        return ContractError(
            sanitize_lines(f"the app calls {', '.join(unanswered[:MOST_SERVERS])}, where no server listens"),
            found=found,
            advice="correct the ports in the Procfile, or add the line of each missing server. "
            f"If the app needs no answer from there, add to the adapter:\nunreachable = {unanswered[:MOST_SERVERS]!r}",
        )
    return None


def _lost_word(run: WatchedRun, line: int) -> ContractError:
    return ContractError(
        "the client's token, $WORD, did not appear in any of the leader's lists",
        where=f"{PROCFILE}:{line}",
        found=sanitize_lines(run.answer),
        advice="make this line submit one command that contains $WORD. If the client reads commands from "
        "stdin, pipe them in, as in `echo set k $WORD | python client.py`. If the log is not a "
        "list, add a method log() to the adapter",
    )
