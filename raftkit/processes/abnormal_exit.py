"""How a world ended that could not say so itself: verdict, reason, evidence."""

import os
import signal

from raftkit.errors import RunFailed
from raftkit.evidence import Evidence
from raftkit.model import Failure, Limits, Verdict
from raftkit.processes.crash_output import CrashOutput
from raftkit.text import describe_exit_code


def broke_protocol(what: str, words: CrashOutput) -> RunFailed:
    """Something came over the pipe that no world says."""
    return RunFailed.of(
        "ProtocolBroken",
        "the implementation's process sent an invalid message",
        expected="an implementation uses only its own objects, and files that it has opened itself",
        observed=what[:500],
        advice="search your code for the module gc, for sys._getframe, and for os.write or os.close with a file "
        "descriptor that your code did not open",
        details=words.details,
        verdict=Verdict.CRASHED,
    )


def died(status: int | None, words: CrashOutput) -> RunFailed:
    """The process ended in the middle of the test; the status is None if it is unknown."""
    code = 0 if status is None else os.waitstatus_to_exitcode(status)
    how = (
        "the implementation's process was killed"
        if code < 0
        else "the implementation's process ended during the test"
    )
    if why := words.fatal or ("" if status is None else describe_exit_code(code)):
        how = f"{how}: {why}"
    return RunFailed.of(
        "ProcessDied",
        how,
        variant=why,
        expected="an implementation does not end its process",
        observed=how,
        advice=_advice(code),
        details=words.details,
        verdict=Verdict.CRASHED,
        evidence=None if words.fatal else killed(code),
    )


def killed(code: int) -> Evidence | None:
    """Return the evidence that SIGKILL ended a process, if its exit code says so."""
    return Evidence(was_killed=True) if code == -signal.SIGKILL else None


def _advice(code: int) -> str:
    if code == -signal.SIGKILL:
        return "if nobody killed the process, the machine ran out of memory: look for a log that grows without end"
    if code < 0:
        return "a C module has crashed, or os.abort was called: the stack below shows where"
    return "find os._exit, or a library that ends the process"


def struck(strike: str, limits: Limits, grown_bytes: int, words: CrashOutput) -> RunFailed:
    """A limit struck: ``idle``, ``cpu``, ``memory`` or ``starved``."""
    verdict, kind, summary, expected, observed, advice = {
        "cpu": _burned,
        "memory": _grew,
        "idle": _hung,
        "starved": _starved,
    }[strike](limits, grown_bytes)
    failure = Failure(
        kind=kind,
        summary=summary,
        expected=expected,
        observed=observed,
        advice=advice,
        details=words.details,
    )
    return RunFailed(failure, verdict)


_Text = tuple[Verdict, str, str, str, str, str]


def _burned(limits: Limits, _: int) -> _Text:
    limit = f"{limits.cpu_seconds:g} s"
    return (
        Verdict.TIMED_OUT,
        "CpuLimit",
        f"used more than {limit} of processor time (--cpu-limit changes the limit)",
        f"at most {limit} of processor time for one test; the lab's instructions advise a few seconds",
        "still running; the stack below shows where",
        "find work that grows with the log, such as copying or encoding the whole log each time",
    )


def _grew(limits: Limits, grown_bytes: int) -> _Text:
    limit = f"{limits.memory_bytes / 2**20:.0f} MiB"
    return (
        Verdict.FAILED,
        "MemoryLimitExceeded",
        f"used more than {limit} of memory (--memory-limit changes the limit)",
        f"during a test, the use of memory grows by at most {limit}",
        f"the use of memory grew by {grown_bytes / 2**20:.0f} MiB; the stack below shows what ran then",
        "find what grows without end: a log that is never shortened, threads that never end, or messages in a queue",
    )


def _hung(limits: Limits, _: int) -> _Text:
    return (
        Verdict.BUSY,
        "Hung",
        f"no progress for {limits.idle_seconds:g} s of real time",
        "code waits only with the modules threading, time and queue, or in a call to a peer, so that "
        "virtual time can continue",
        "a call that does not return, or a loop that never waits; the stack below shows where",
        "remove C calls, because they wait in real time; add time.sleep to each loop that waits for something",
    )


def _starved(limits: Limits, _: int) -> _Text:
    return (
        Verdict.ERROR,
        "Starved",
        "the machine gave the test no processor time, so the test has no result",
        "a machine with a free core",
        "almost no processor time, although the test was ready to run",
        "run again with fewer jobs (-j 1), or on a machine with less load",
    )


def broken(text: str, words: CrashOutput) -> RunFailed:
    """raftkit's own code failed in the child: the implementation neither fails nor passes."""
    details = "\n".join(part for part in (text.strip()[-20_000:], words.details) if part)
    return RunFailed.of(
        "HarnessFault",
        "raftkit's own code failed in the implementation's process",
        expected="a verdict about the implementation",
        observed="no verdict, because raftkit failed",
        advice="if your code changes modules or objects of raftkit, remove these changes. Otherwise your code "
        "is not the cause: please report this text, and the command that repeats the run",
        details=details,
        verdict=Verdict.ERROR,
    )
