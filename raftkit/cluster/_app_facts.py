"""What the servers of an app have told about it during a run, and whom each of them can reach."""

from collections.abc import Callable
from enum import Enum, auto
from pathlib import Path
from typing import Any, NamedTuple

from raftkit.cluster._server_state import ServerRecord
from raftkit.cluster.network import Network
from raftkit.errors import ContractError, RunFailed
from raftkit.model import INFERRED, NO_SAVING, NO_SNAPSHOTS, NOT_OFFERED, Failure, Verdict
from raftkit.model.failure_kinds import Trait, has_trait, is_unsafe
from raftkit.support.text import sanitize_line, sanitize_lines
from raftkit.trace import Event, Started, Trace
from raftkit.worlds import World
from raftkit.worlds.messages import (
    AppCommandTooLarge,
    AppCompacted,
    AppEntryLost,
    AppLogCut,
    AppStarted,
    AppWarning,
    Reach,
    SetReach,
    SetUpMistake,
)
from raftkit.worlds.missing_modules import advice_on_import

MOST_WARNINGS = 10
_ONLY_WRITES = (
    "the app writes files, but comes up empty after a restart, so the tests with restarts are left out. "
    "If it should keep its state, add `saves = True` to the adapter; if not, add `saves = False`"
)


class Saving(Enum):
    """Whether an app keeps its state over a restart."""

    YES = auto()
    LOADS_LATE = auto()
    """It does, but it listens and waits before it loads. A restart waits for that, or term 0 would be a false alarm."""
    NO = auto()
    ONLY_WRITES = auto()
    """It does not, although it writes files. They may be a log for people, or a state that it forgets to load."""
    UNCLEAR = auto()


class CutLog(NamedTuple):
    """Since when a log lacks its beginning, and how many entries it has now, without a placeholder."""

    at_ns: int
    entries: int


class AppFacts:
    """Takes the outputs that only an app has.

    Attributes:
        first: What the first server has said when it was up. It holds for all.
        started: The servers that have been up.
        saving: What is declared, or what a side run has shown; None if nobody has asked.
        cut_logs: By server, the logs of which it is not yet known whether they were compacted or damaged.
        judges_logs: Whether a compaction or a lost entry ends the run.
    """

    def __init__(self, trace: Trace, now_ns: Callable[[], int], project: Path | None = None) -> None:
        self.first: AppStarted | None = None
        self.started: set[int] = set()
        self.saving: Saving | None = None
        self.cut_logs: dict[int, CutLog] = {}
        self.judges_logs = True
        self.warnings: list[str] = []
        self._now_ns = now_ns
        self._project = project
        self._restarts: list[AppStarted] = []
        self._doubt: ContractError | None = None
        self._has_accepted = False
        self.takers: dict[type, Callable[[Any], None]] = {
            AppStarted: self._on_up,
            AppCompacted: self._on_compacted,
            AppLogCut: self._on_cut,
            AppEntryLost: self._on_entry_lost,
            AppCommandTooLarge: self._on_too_large,
            AppWarning: self._on_warning,
            SetUpMistake: self._on_mistake,
        }
        trace.subscribe(self._on_offer, Started)

    @property
    def saves(self) -> bool:
        """Whether it may keep its state on a disk."""
        if self.saving is not None:
            return self.saving not in (Saving.NO, Saving.ONLY_WRITES)
        return self.first is None or self.first.seeks_saved_state

    @property
    def shown_saving(self) -> Saving:
        """What the restarts of this run show. An app that looks for its state and comes back empty may have a bug."""
        if not self._restarts:
            return Saving.UNCLEAR
        first = self.first
        assert first is not None
        for again in self._restarts:
            has_state = again.term > first.term or again.log_length > first.log_length
            if has_state and (again.reads_own_file or again.seeks_saved_state):
                return Saving.YES
        looks_for_state = first.seeks_saved_state or any(each.reads_commands for each in self._restarts)
        return Saving.UNCLEAR if looks_for_state else Saving.NO

    @property
    def has_loaded_log(self) -> bool:
        """Whether the last restart has brought a log back. A term proves nothing after a wait: elections raise it."""
        if not self._restarts:
            return False
        assert self.first is not None
        again = self._restarts[-1]
        return again.log_length > self.first.log_length and (again.reads_own_file or again.seeks_saved_state)

    def refuse_without_saving(self) -> None:
        """End a test that needs a disk, if the app has none.

        Raises:
            RunFailed: The test is not applicable.
        """
        if self.saving is Saving.ONLY_WRITES:
            self.warnings.append(_ONLY_WRITES)
        if not self.saves:
            shown = (
                "looks for no saved file when it starts"
                if self.saving is None
                else "comes up empty after a restart"
            )
            raise RunFailed.of(
                NO_SAVING,
                f"this test needs a disk, but the app {shown}",
                advice="if it should keep its state, add `saves = True` to the adapter, and the test will run",
                variant=INFERRED,
                verdict=Verdict.NOT_APPLICABLE,
            )

    def refuse_if_in_doubt(self, verdict: Verdict, failure: Failure | None) -> None:
        """Ask the user, if the way in which a test has ended depends on something that raftkit does not know.

        Raises:
            ContractError: With the line to write into the adapter.
        """
        is_told_by_messages = failure is not None and has_trait(failure.kind, Trait.IN_MESSAGES)
        if self.cut_logs and not is_told_by_messages and verdict is not Verdict.CRASHED:
            raise _ask_whether_it_compacts(min(self.cut_logs))
        if failure is None or verdict.is_fine:
            return
        if self._doubt is not None and not self._has_accepted and not is_unsafe(verdict, failure.kind):
            raise self._doubt
        if self.saving is Saving.UNCLEAR and self._restarts and self.shown_saving is not Saving.YES:
            raise _ask_whether_it_saves(failure)

    def unless_delayed(self, verdict: Verdict, failure: Failure) -> tuple[Verdict, Failure]:
        """Leave out a test that has run out of time while restarts waited: 60 loads of 2 s use up all of it."""
        has_waited = self.saving is Saving.LOADS_LATE and self._restarts
        if not has_waited or failure.kind != "TestLimitExceeded":
            return verdict, failure
        return Verdict.NOT_APPLICABLE, Failure(
            kind=NO_SAVING,
            variant=INFERRED,
            summary="this test ran out of time: each restart waits for the app's late load",
            advice="let the app load its state before it sleeps or listens",
        )

    def compacted(self, server: int, *, is_declared: bool = False) -> RunFailed:
        """Note that a compaction is confirmed, and return what ends the test."""
        self.cut_logs.clear()
        return RunFailed.of(
            NO_SNAPSHOTS,
            f"server {server} has compacted its log, and raftkit cannot read an app's snapshots",
            advice="turn the app's snapshots off, or raise their threshold, in the adapter's argv() or env()",
            variant="" if is_declared else INFERRED,
            verdict=Verdict.NOT_APPLICABLE,
        )

    def _on_up(self, output: AppStarted) -> None:
        self.first = self.first or output
        self.started.add(output.server)
        if output.incarnation > 1:
            self._restarts.append(output)

    def _on_offer(self, event: Event) -> None:
        self._has_accepted |= type(event) is Started and event.accepted

    def _on_compacted(self, output: AppCompacted) -> None:
        if self.judges_logs:
            raise self.compacted(output.server, is_declared=output.is_declared)

    def _on_cut(self, output: AppLogCut) -> None:
        earlier = self.cut_logs.pop(output.server, None)
        if output.length is not None and self.first is not None:
            at_ns = earlier.at_ns if earlier else self._now_ns()
            self.cut_logs[output.server] = CutLog(at_ns, output.length - self.first.log_length)

    def _on_entry_lost(self, output: AppEntryLost) -> None:
        if not self.judges_logs:
            return
        self.cut_logs.clear()
        command = f", which had the command {sanitize_line(output.command)}," if output.command else ""
        raise RunFailed.of(
            "CommittedEntryLost",
            f"server {output.server} has removed or replaced a committed entry of its log",
            expected="an entry stays in the log once the server's commit index has reached it (Raft §5.3)",
            observed=f"the committed part of its log{command} has changed from log[{output.position}] on",
            servers=[output.server],
        )

    def _on_too_large(self, output: AppCommandTooLarge) -> None:
        summary = "this test has a command that is too large for a datagram, so the app cannot get it"
        raise RunFailed.of(NOT_OFFERED, summary, variant=INFERRED, verdict=Verdict.NOT_APPLICABLE)

    def _on_warning(self, output: AppWarning) -> None:
        if output.text not in self.warnings and len(self.warnings) < MOST_WARNINGS:
            self.warnings.append(output.text)

    def _on_mistake(self, output: SetUpMistake) -> None:
        advice = output.advice
        if not advice and self._project is not None:
            advice = advice_on_import(output.message, self._project)
        message, where, found, advice = map(
            sanitize_lines, (output.message, output.where, output.found, advice)
        )
        self._doubt = ContractError(message, where=where, found=found, advice=advice)
        if output.is_certain:
            raise self._doubt


def _ask_whether_it_compacts(server: int) -> ContractError:
    return ContractError(
        "raftkit cannot tell whether the app compacts its log",
        found=f"committed entries vanished from the start of server {server}'s log,\n"
        "and none of its messages shows that its indexes still include them",
        advice="add one of these to the adapter:\n"
        "compacts = False  # it has no snapshots, so this is a bug\n"
        "compacts = True  # a test ends at the first snapshot",
    )


def _ask_whether_it_saves(failure: Failure) -> ContractError:
    return ContractError(
        "raftkit cannot tell whether the app is meant to save its state",
        found="servers have restarted without their terms and logs,\n"
        f"and the test ended with {sanitize_line(failure.kind)}",
        advice="add one of these to the adapter:\n"
        "saves = True  # it should keep them, so this is a bug\n"
        "saves = False  # leave out the tests with restarts",
    )


# This part tells each server of an app what an attempt to connect to the others would meet.
#
# An app can ask that without sending anything, as by gRPC's ``channel_ready``. And which of its timeouts ends a call
# depends on whether the call has got a connection.


class ReachReporter:
    """Sends a ``SetReach`` to each running server whenever the network changes."""

    def __init__(self, network: Network, world: World, servers: list[ServerRecord]) -> None:
        self._network, self._world, self._servers = network, world, servers
        self._told: dict[int, SetReach] = {}
        self._have_started: set[int] = set()
        network.on_change = network.rules.on_change = self._tell_changes

    def message_for(self, server: int) -> SetReach:
        """Return what a server must know now. The caller sends it."""
        targets = tuple(self._reach(server, target) for target in range(len(self._servers)))
        self._told[server] = SetReach(server, targets)
        return self._told[server]

    def _tell_changes(self) -> None:
        self._have_started.update(filter(self._network.is_up, range(len(self._servers))))
        for server, told in self._told.items():
            if self._servers[server].runs and (message := self.message_for(server)) != told:
                self._world.send(message)

    def _reach(self, source: int, target: int) -> Reach:
        # A test starts each server only when the one before is up, so none may have to wait for a later one.
        if target not in self._have_started:
            return Reach.OPEN
        if not self._network.is_up(target):
            return Reach.REFUSED
        return Reach.CUT if self._network.is_cut(source, target) else Reach.OPEN
