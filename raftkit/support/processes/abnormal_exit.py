"""The failures of a process that died or exceeded a limit, and so could not report its own end."""

import os
import signal
from dataclasses import replace

from raftkit.errors import RunFailed
from raftkit.model import Limits, Verdict
from raftkit.model.evidence import Evidence
from raftkit.support.option_values import size_text
from raftkit.support.processes.crash_output import CrashOutput
from raftkit.support.text import describe_exit_code

OUTSIDE_SIGNALS = (signal.SIGKILL, signal.SIGTERM, signal.SIGHUP, signal.SIGINT)
"""What a process gets from a user, a job scheduler, or a kernel that is out of memory. No crash sends these."""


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
        advice=advice_for_death(code),
        details=words.details,
        verdict=Verdict.CRASHED,
        evidence=None if words.fatal else killed(code),
    )


def killed(code: int) -> Evidence | None:
    """Return the evidence that a process was killed, if its exit code says so."""
    return Evidence(was_killed=True) if -code in OUTSIDE_SIGNALS else None


def advice_for_death(code: int) -> str:
    """Say where to look after a process has ended with this exit code."""
    if code == -signal.SIGKILL:
        return "if nobody killed the process, the machine ran out of memory: look for a log that grows without end"
    if code < 0:
        return "a C module has crashed, or os.kill or os.abort was called: the stack below shows where"
    return "find os._exit, os.abort, or a library that ends the process"


def struck(strike: str, limits: Limits, grown_bytes: int, words: CrashOutput) -> RunFailed:
    """A limit struck: ``idle``, ``cpu``, ``memory`` or ``starved``."""
    error = limit_failure(strike, limits, grown_bytes)
    return RunFailed(replace(error.failure, details=words.details), error.verdict)


def limit_failure(
    strike: str, limits: Limits, grown_bytes: int, wall_seconds: float | None = None
) -> RunFailed:
    """Return the same without details. ``wall_seconds`` is how long the test ran, if that is known."""
    during = "" if wall_seconds is None else f" in {wall_seconds:.1f} s"
    if strike == "cpu":
        limit = f"{limits.cpu_seconds:g} s"
        return RunFailed.of(
            "CpuLimit",
            f"used more than {limit} of processor time (--cpu-limit changes the limit)",
            expected=f"at most {limit} of processor time for one test; the lab's instructions advise a few seconds",
            observed="still running; the stack below shows where",
            advice="find work that grows with the log, such as copying or encoding the whole log each time",
            verdict=Verdict.TIMED_OUT,
        )
    if strike == "memory":
        limit = size_text(limits.memory_bytes, gap=" ")
        return RunFailed.of(
            "MemoryLimitExceeded",
            f"used more than {limit} of memory (--memory-limit changes the limit)",
            expected=f"during a test, memory use grows by at most {limit}",
            observed=f"memory use grew by {grown_bytes / 2**20:.0f} MiB{during}; the stack below shows what ran then",
            advice="find what grows without end: the log, threads that never end, or messages in a queue",
        )
    if strike == "idle":
        return RunFailed.of(
            "Hung",
            f"no progress for {limits.idle_seconds:g} s of real time",
            expected="code waits only with the modules threading, time and queue, or in a call to a peer, so that "
            "virtual time can continue",
            observed="a call that does not return, or a loop that never waits; the stack below shows where",
            advice="remove sockets, subprocesses and C calls, because they wait in real time; add time.sleep to "
            "each loop that waits for something",
            verdict=Verdict.BUSY,
        )
    assert strike == "starved"
    return RunFailed.of(
        "Starved",
        "the machine gave the test no processor time, so the test has no result",
        expected="a machine with a free core",
        observed=f"almost no processor time{during}, although the test was ready to run",
        advice="run again with fewer jobs (-j 1), or on a machine with less load",
        verdict=Verdict.ERROR,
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
