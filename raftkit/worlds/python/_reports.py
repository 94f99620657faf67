"""Tells the harness what a server has done wrong: an exception, a violation of the contract, a loop or a data race."""

import re
from typing import TYPE_CHECKING

from raftkit.contract import ADAPTER
from raftkit.errors import ContractError
from raftkit.model import Verdict
from raftkit.simulator import BaseLock, Kernel, Refused, Task
from raftkit.simulator.race import Race
from raftkit.support.own_errors import observer
from raftkit.worlds.messages import ServerRaised
from raftkit.worlds.python._incarnation import DiskError
from raftkit.worlds.python._race_report import describe_race
from raftkit.worlds.python._stores_in_c import store_in_c
from raftkit.worlds.python._tracebacks import (
    describe_error,
    first_in_group,
    is_missing_compact,
    presentable,
    stack_of,
    stems_from,
    type_name,
    without_addresses,
)

if TYPE_CHECKING:
    from raftkit.worlds.python._server import Server

ENDS_THE_PROCESS = ("os._exit", "os.abort")
_USES_COROUTINE = re.compile(r"'coroutine'|non-iterable coroutine|never awaited")
"""Python says so when code takes a coroutine for its result, as in ``'coroutine' object has no attribute 'term'``."""
_FORGOTTEN_AWAIT = "write `await` before the call that returned this coroutine"


def report_raised(server: "Server", place: str, error: BaseException) -> None:
    """Tell the harness that a server's own code raised."""
    if not server.cut:
        report_error(server, place, error)


def is_from_disk(server: "Server", error: BaseException) -> bool:
    """Whether a fault of the server's disk has caused an exception. Such a crash fails no test."""
    return stems_from(error, DiskError) or bool(server.folder and server.folder.has_caused(error))


def report_error(server: "Server", place: str, error: BaseException) -> None:
    """Report an exception, even of a server that is cut off."""
    if isinstance(error, ContractError):
        advice = error.advice or f"write {error.wanted}"
        report_out_of_shape(
            server, f"{place}: {error.message}", error.wanted, advice, error.found, variant=place
        )
        return
    summary, details, exception = describe_error(error)
    if isinstance(error, Refused):
        if not server.refused:
            server.refused = True
            _report_outside(server, f"imports {error.name}, in {place}", place, details)
        return
    has_files = server.folder is not None and not server.world.file_use.is_without_files
    if has_files and (store := store_in_c(error)):
        what = f"uses {presentable(store, 80)}, which handles files in C, where raftkit cannot follow, in {place}"
        _report_outside(server, what, place, f"{details}{summary}\n", error=error)
        return
    first = first_in_group(error)
    server.world.emit(
        ServerRaised(
            server.number,
            server.incarnation,
            Verdict.CRASHED.value,
            type_name(error),
            f"{server.name} raised {summary} in {place}",
            place,
            details,
            expected="no uncaught exception in the implementation's code",
            observed="" if first is error else f"{type_name(first)} in {place}, or in a task of its group",
            advice=_FORGOTTEN_AWAIT if _USES_COROUTINE.search(exception.message) else "",
            by_disk=is_from_disk(server, error),
            lacks_snapshots=is_missing_compact(error),
            exception=exception,
        ),
        error,
    )


def report_out_of_shape(
    server: "Server",
    found: str,
    wanted: str,
    advice: str,
    details: str = "",
    *,
    variant: str = "",
    lacks_snapshots: bool = False,
) -> None:
    """Report a violation of the contract."""
    server.world.emit(
        ServerRaised(
            server.number,
            server.incarnation,
            Verdict.FAILED.value,
            "ContractBroken",
            f"{server.name}: {found}",
            "",
            details,
            expected=wanted,
            advice=advice,
            lacks_snapshots=lacks_snapshots,
            variant=variant,
        )
    )


@observer
def report_race(server: "Server", race: Race) -> None:
    """Report a server's first data race to the harness."""
    if not server.cut and not server.raced:
        server.raced = True
        server.world.emit(describe_race(server, race))


def report_spin(server: "Server", task: Task) -> None:
    """Report a thread that loops without waiting."""
    place = place_of(server, task)
    locks = len(_wanted_from(server.world.kernel, task))
    held = f"it holds {locks} lock(s) that other threads wait for\n" if locks else ""
    server.world.emit(
        ServerRaised(
            server.number,
            server.incarnation,
            Verdict.BUSY.value,
            "BusyLoop",
            f"{server.name}: {place} loops without ever waiting for anything",
            place,
            stack_of(server.world.kernel, task) + held,
            expected="a call of time.sleep or Condition.wait inside the loop",
            advice="add time.sleep(0.01) to the loop, or wait on a Condition that another thread notifies",
        )
    )


def report_refused(server: "Server", task: Task, what: str, call: str) -> None:
    """Report the first time that a server reaches outside the simulation, even if it could go on."""
    if server.cut or server.refused:
        return
    server.refused = True
    place = place_of(server, task)
    asked = f"asked for {what}, by {without_addresses(call)}, in {place}"
    # If the call had been allowed, it would have ended the process: that counts as a crash.
    verdict = Verdict.CRASHED if call in ENDS_THE_PROCESS else Verdict.FAILED
    _report_outside(server, asked, place, stack_of(server.world.kernel, task), verdict)


def place_of(server: "Server", task: Task) -> str:
    """Name a task for a report; in an event loop, name the coroutine that runs or has raised."""
    name = server.running_coroutine() if task is server.loop_task else ""
    return name or (f"its {task.name}" if task.name in ("constructor", "event loop") else task.name)


def _report_outside(
    server: "Server",
    what: str,
    place: str,
    details: str,
    verdict: Verdict = Verdict.FAILED,
    error: BaseException | None = None,
) -> None:
    expected = "servers send messages only through their peers, and save only through their persister"
    advice = (
        "remove this call; what you print or log is in the trace anyway. "
        f"If your Raft has its own network or storage, {ADAPTER}"
    )
    if server.folder is not None:
        expected = "an adapter sends messages with self.send, and writes only in self.folder or through self.persister"
        advice = (
            f"keep files in self.folder ({server.folder.files.path}), using open, os, mmap or "
            "sqlite3, and send messages with self.send. `raftkit docs library#files` lists the "
            "supported operations"
        )
    server.world.emit(
        ServerRaised(
            server.number,
            server.incarnation,
            verdict.value,
            "OutsideWorld",
            f"{server.name} {what}",
            place,
            details,
            expected=expected,
            advice=advice,
        ),
        error,
    )


def _wanted_from(kernel: Kernel, task: Task) -> set[BaseLock]:
    return {
        other.waits_for
        for other in kernel.tasks()
        if isinstance(other.waits_for, BaseLock) and other.waits_for.owner is task
    }
