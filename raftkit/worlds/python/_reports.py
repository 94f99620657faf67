"""Tells the harness what a server has done wrong: an exception, a violation of the contract, a loop or a data race."""

import dis
import errno
import linecache
import os
import re
import sys
import traceback
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES
from pathlib import Path
from textwrap import indent
from types import TracebackType
from typing import TYPE_CHECKING

from raftkit.contract import ADAPTER
from raftkit.errors import ContractError
from raftkit.model import Verdict
from raftkit.model.files import PARENT
from raftkit.simulator import BaseLock, Kernel, Refused, Task
from raftkit.simulator.race import Access, Race, Variables
from raftkit.support.own_errors import observer
from raftkit.support.paths import is_harness_frame, is_stdlib_file
from raftkit.worlds.messages import RaceAccess, ServerRaised
from raftkit.worlds.python._incarnation import DiskError, Incarnation
from raftkit.worlds.python._tracebacks import (
    causes,
    describe_error,
    first_in_group,
    frame_text,
    is_missing_compact,
    presentable,
    safe_str,
    short_path,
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
KIND = "DataRace"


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


def describe_race(server: Incarnation, race: Race) -> ServerRaised:
    """Describe a data race as an output for the harness."""
    what = _what(race)
    first = _access_text(server, race.earlier, race.wrote_earlier)
    second = _access_text(server, race.later, race.wrote_later)
    return ServerRaised(
        server.number,
        server.incarnation,
        Verdict.FAILED.value,
        KIND,
        f"{server.name}: two threads use {what} at the same time, and nothing orders them",
        "",
        "",
        accesses=(
            _race_access(server, race.earlier, race.wrote_earlier),
            _race_access(server, race.later, race.wrote_later),
        ),
        expected="both threads take the same lock; or, between the two uses, one thread starts, joins, wakes up or "
        "signals the other one",
        observed=f"{first}; {second}",
        advice=_advice(server, race),
    )


def _what(race: Race) -> str:
    """Name the shared object: ``Raft.role``, or ``the list self.log``."""
    if isinstance(race.obj, Variables):
        return f"the variable {race.attribute.rpartition(':')[2]}"
    if race.attribute:
        return f"{type_name(race.obj)}.{race.attribute}"
    names = dict.fromkeys(access.place.text for access in (race.earlier, race.later) if access.place.text)
    return f"the {type_name(race.obj)} {' = '.join(names)}".rstrip()


def _access_text(server: Incarnation, access: Access, is_write: bool) -> str:
    place = access.place
    did = "writes" if is_write else "reads"
    where = f"{short_path(place.filename)}:{place.line} in {place.function}"
    return f"thread {access.task.name!r} {did} it at {where}, {_held(server, access.held)}"


def _race_access(server: Incarnation, access: Access, is_write: bool) -> RaceAccess:
    place = access.place
    frame = indent(frame_text(place.filename, place.line, place.function), "    ")
    return RaceAccess(
        is_write, access.at_ns, f"thread {access.task.name!r}, {_held(server, access.held)}\n{frame}"
    )


def _advice(server: Incarnation, race: Race) -> str:
    locks = [_name(server, lock) for lock in (*race.earlier.held, *race.later.held)]
    guard = f"hold {locks[0]} at both places" if locks else "take the same lock at both places"
    copies = "" if race.attribute else ", or give a copy to the other thread"
    return (
        f"{guard}{copies}; `raftkit docs race` lists other fixes, and says what to do if a flag needs no lock"
    )


def _held(server: Incarnation, held: tuple[BaseLock, ...]) -> str:
    return f"holding {' and '.join(_name(server, lock) for lock in held)}" if held else "holding no lock"


def _name(server: Incarnation, lock: BaseLock) -> str:
    """Name a lock by the implementation's attribute that holds it or its Condition; else by its kind."""
    for instance in (server.instance, getattr(server, "kv", None)):
        for name, value in getattr(instance, "__dict__", {}).items():
            if value is lock:
                return f"self.{name}"
    return lock.name


# Stores that open their files in C, where raftkit cannot follow them.
#
# Such code finds no folder: the folder's path does not exist, and while servers run, the process's own current folder
# is one that takes no files. So the store raises, and leaves nothing behind. This part tells its error from others.

_MISSING = re.compile("|".join([*map(os.strerror, (errno.ENOENT, errno.EROFS, errno.EBADF)), "fdopen"]))
"""The last two are about the descriptor of a file in the folder, which ``numpy.save`` hands to C."""
_PATH_ELSEWHERE = re.compile(rf"""(?:^|[\s'"])(?!{os.path.dirname(PARENT)}/)/\w""")
_SYNC_SYMBOL = re.compile(rb"\0_?(?:fsync|fdatasync|msync)\0")


def store_in_c(error: BaseException) -> str:
    """Return the package or the call in C that has raised because it found no file; empty for any other error."""
    for each in causes(error):
        last = each.__traceback__
        while last is not None and last.tb_next is not None:
            last = last.tb_next
        if last is None or is_harness_frame(last.tb_frame.f_code.co_filename):
            continue
        modules = (str(type(each).__module__), str(last.tb_frame.f_globals.get("__name__")))
        file, module = next(((file, name) for name in modules if (file := _extension_file(name))), ("", ""))
        # Some stores say only "Unknown error". Parsers in C, such as msgspec and pydantic, never sync a file.
        if file and (_misses_a_file(each) or _syncs_files(file)):
            return module.partition(".")[0].lstrip("_")
        # A KeyError with a path also comes from C, and the implementation's own "raise" may name any file.
        is_plain = isinstance(each, OSError) or type(each) in (Exception, RuntimeError)
        if is_plain and _misses_a_file(each) and (call := _running_call(last)):
            return call
    return ""


def _misses_a_file(error: BaseException) -> bool:
    text = safe_str(error, 2_000)
    return (PARENT in text or bool(_MISSING.search(text))) and not _PATH_ELSEWHERE.search(text)


def _extension_file(module: str) -> str:
    """Return the file of a module in C that is no part of Python; empty for any other module."""
    file = str(getattr(sys.modules.get(module), "__file__", ""))
    return file if file.endswith(tuple(EXTENSION_SUFFIXES)) and not is_stdlib_file(file) else ""


@cache
def _syncs_files(extension: str) -> bool:
    return bool(_SYNC_SYMBOL.search(Path(extension).read_bytes()))


def _running_call(last: TracebackType) -> str:
    """Return the text of the call in which the innermost frame has raised; empty for a ``raise`` of its own."""
    if "RAISE" in dis.opname[last.tb_frame.f_code.co_code[last.tb_lasti]]:
        return ""
    (frame,) = traceback.extract_tb(last)
    line = linecache.getline(frame.filename, frame.lineno or 0).encode()
    end = frame.end_colno if frame.end_lineno == frame.lineno else None
    return line[frame.colno : end].decode(errors="replace").strip() or frame.name
