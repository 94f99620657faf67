"""Makes the result of a run whose runner child could not send one: its verdict, its reason and its evidence.

The parent knows only how the process ended, so the question is always who is to blame:

- A verdict counts against the implementation only if the child died while the implementation could run in it, if
  something else than raftkit wrote to the child's pipe, or if the run exceeded one of the test's own limits.
- Everything else is ``Verdict.ERROR``, which never counts against an implementation: a limit on raftkit's own work, an
  exception in raftkit, a fault of the machine, and a child that does not start.
- No result from here is a pass, and none has a digest. ``Result.is_from_child`` relies on that.

``client.py`` may still replace such a result: by a failure that the child had sent before, or by a second run.
"""

import json
import os
import time
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from typing import Any

import msgspec

from raftkit.errors import MachineFault
from raftkit.model import SECOND, Failure, FailureLocation, Limits, Result, Verdict, seconds
from raftkit.model.evidence import Evidence
from raftkit.runner.child.process import Process
from raftkit.runner.child.watchdog import LimitHit, harness_limits
from raftkit.runner.request import RunRequest
from raftkit.support.explaining_limits import EXPLAINING_LIMITS, limits_text
from raftkit.support.machine_faults import FREE_MEMORY
from raftkit.support.processes.abnormal_exit import advice_for_death, killed, limit_failure
from raftkit.support.processes.crash_output import LAST_OUTPUT, python_stacks, titled_sections
from raftkit.support.processes.own_work import Activity
from raftkit.support.text import describe_exit_code, sanitize_line
from raftkit.trace.calls import ADAPTER_LABELS

IN_SIDE_RUN = "side_run"
"""The variant of a ``HarnessLimit`` that was hit while the implementation ran beside the test."""


class RunInfo(msgspec.Struct, frozen=True, kw_only=True):
    """What a result says about its test when the child can no longer say it."""

    part: str = ""
    title: str = ""
    servers: int = 0


class AbnormalResult:
    """Makes the result of one test from the remains of its child. Each method is one way to end."""

    def __init__(self, request: RunRequest, about: RunInfo) -> None:
        self.request = request
        self._about = about
        self._started = time.perf_counter()
        self._cpu_at_start = 0.0
        self._memory_at_start = 0
        self._is_explaining = False

    def begin(self, process: Process) -> None:
        """Note what the child had used when the test began."""
        self._cpu_at_start = process.cpu_seconds
        self._memory_at_start = process.resident_bytes

    def begin_explaining(self) -> Limits:
        """Note that the child has sent its verdict, and return the limits of what it does from now on."""
        self._is_explaining = True
        return replace(EXPLAINING_LIMITS, idle_seconds=self.request.limits.idle_seconds)

    def for_death(self, process: Process) -> Result:
        """The process ended in the middle of the test."""
        # Its pipe has closed. It gets a moment to exit, so that the code is its own and not that of our kill.
        code = process.end(patience_seconds=1.0)
        how = "the process was killed" if code < 0 else "the process ended during the test"
        reason = f"{how}: {describe_exit_code(code)}"
        if self.request.mode.isolate:  # nothing of the implementation's ran in it
            if killed(code):
                fault = MachineFault(
                    f"raftkit's own process was killed: {describe_exit_code(code)}", advice=FREE_MEMORY
                )
                return self.for_machine_fault(fault, process, evidence=killed(code))
            return self._ours(f"raftkit's own process has ended: {reason}", self._details(process), process)
        failure = Failure(
            kind="ProcessDied",
            summary=reason,
            variant=describe_exit_code(code),
            expected="the implementation does not exit the process, because the test runs in the same process",
            observed=reason,
            advice=advice_for_death(code),
            details=self._details(process),
            evidence=killed(code),
        )
        return self._result(Verdict.CRASHED, reason, failure, process)

    def for_limit(self, limit_hit: LimitHit, process: Process, activity: Activity = Activity.TEST) -> Result:
        """A limit struck; the child has written down its stacks and is dead by now."""
        is_spent = limit_hit in (LimitHit.CPU, LimitHit.MEMORY, LimitHit.HARNESS)
        if is_spent and self._is_explaining:
            # The verdict has been sent. The client keeps that, and quotes this reason in a warning.
            return self._ours(f"it needed more than {limits_text(EXPLAINING_LIMITS)}", "", process)
        if limit_hit is LimitHit.HARNESS_STUCK:
            return self._ours(
                "raftkit's own process has stopped making progress", self._details(process), process
            )
        if limit_hit is LimitHit.HARNESS and activity is Activity.SIDE_RUN:
            failure = replace(self._side_run_grew(), details=self._details(process))
            return self._result(Verdict.ERROR, failure.summary, failure, process)
        if limit_hit is LimitHit.HARNESS and self._is_preparing(activity):
            failure = self._preparation_grew()
            return self._result(Verdict.ERROR, failure.summary, failure, process)
        if limit_hit is LimitHit.HARNESS:
            verdict, failure = self._harness_grew()
        else:
            grown_bytes = process.resident_bytes - self._memory_at_start
            error = limit_failure(limit_hit.value, self.request.limits, grown_bytes, self._wall_seconds)
            verdict, failure = error.verdict, error.failure
        failure = replace(failure, details=self._details(process))
        # A flood of messages uses up any of these limits, and tells the user more than the limit does.
        if is_spent and (flood := LastEvents(self.request.trace_file).flood(self.request.mode.clock_factor)):
            advice = (
                "find the loop that resends without waiting, and find out why it never ends; `raftkit "
                "logs` shows the replies"
            )
            failure = replace(failure, observed=flood, advice=advice)
        return self._result(verdict, failure.summary, failure, process)

    def _harness_grew(self) -> tuple[Verdict, Failure]:
        limits = limits_text(harness_limits(self.request.limits))
        return Verdict.ERROR, Failure(
            kind="HarnessLimit",
            summary=f"raftkit itself needed more than {limits}, so the test has no result",
            expected="a run that raftkit can simulate and check within these limits",
            observed="this says nothing about the correctness of the implementation",
            advice="raise --cpu-limit and --memory-limit, or send fewer or shorter messages",
        )

    def _is_preparing(self, activity: Activity) -> bool:
        # A Go lab is read and built before the first line of its trace, and that work has no mark.
        trace_file = self.request.trace_file
        is_before_trace = bool(trace_file) and not LastEvents(trace_file).text()
        return activity is Activity.PREPARATION or is_before_trace

    def _preparation_grew(self) -> Failure:
        limits = limits_text(harness_limits(self.request.limits))
        return Failure(
            kind="HarnessLimit",
            summary=f"raftkit needed more than {limits} to read the source files, so the test has no result",
            expected="source files that raftkit can read and compile within these limits",
            observed="this says nothing about the correctness of the implementation",
            advice="raise --cpu-limit and --memory-limit, or import fewer or smaller files",
        )

    def _side_run_grew(self) -> Failure:
        limits = limits_text(harness_limits(self.request.limits))
        return Failure(
            kind="HarnessLimit",
            variant=IN_SIDE_RUN,
            summary=f"raftkit's extra runs of this code needed more than {limits}, so the test has no result",
            expected="short runs, such as the one that learns the names in messages, stay within these limits",
            observed="still running; the stack below shows where",
            advice="look for work or data that grows without bound, or raise --cpu-limit and --memory-limit",
        )

    def for_invalid_frame(self, what: str, process: Process) -> Result:
        """Something that is no frame came over the child's pipe."""
        process.end()
        reason = "the implementation wrote to a file descriptor that belongs to raftkit"
        failure = Failure(
            kind="ProcessDisturbed",
            summary=reason,
            expected="an implementation writes only to files that it has opened itself",
            observed=what,
            advice="find os.write or os.close with a file descriptor that your code did not open",
            details=self._details(process),
        )
        return self._result(Verdict.CRASHED, reason, failure, process)

    def for_internal_error(self, text: str, process: Process) -> Result:
        """Raftkit's own code raised in the child."""
        process.end()
        return self._ours("raftkit itself failed while it ran this test", text, process)

    def for_machine_fault(
        self, fault: MachineFault, process: Process, evidence: Evidence | None = None
    ) -> Result:
        """The machine has stopped the child's work."""
        process.end()
        return self._result(Verdict.ERROR, fault.message, replace(fault.failure, evidence=evidence), process)

    def for_failed_start(self, text: str) -> Result:
        """No child could be started, twice."""
        return self._ours("the process that runs tests could not be started", text, None)

    # --- what they share ---

    def _ours(self, reason: str, text: str, process: Process | None) -> Result:
        failure = Failure(
            kind="HarnessFault",
            summary=reason,
            expected="a verdict about the implementation",
            observed="no verdict, because raftkit failed",
            advice="this says nothing about your code: please report this message and the command that repeats the run",
            details=text.strip(),
        )
        return self._result(Verdict.ERROR, reason, failure, process)

    @property
    def _wall_seconds(self) -> float:
        return time.perf_counter() - self._started

    def _result(self, verdict: Verdict, reason: str, failure: Failure, process: Process | None) -> Result:
        about, request = self._about, self.request
        events = LastEvents(request.trace_file)
        if failure.where is None and events.step is not None:
            step, line = events.step
            where = FailureLocation(
                suite=request.suite, line=line, test=request.test, step=step, at_ns=events.at_ns
            )
            failure = replace(failure, where=where)
        return Result(
            id=request.test,
            part=about.part,
            title=about.title,
            servers=about.servers,
            verdict=verdict,
            seed=request.seed,
            reason=reason,
            failure=failure,
            lab_ns=events.at_ns,
            rpcs=count_rpcs(request.trace_file),
            wall_seconds=self._wall_seconds,
            cpu_seconds=max(0.0, process.cpu_seconds - self._cpu_at_start) if process else 0.0,
            trace_file=request.trace_file,
            clock=request.mode.clock,
        )

    def _details(self, process: Process) -> str:
        process.end()
        return titled_sections(
            ("stack when the process ended", python_stacks(process.fault_text, self.request.implementation)),
            (LAST_OUTPUT, process.last_output.strip()),
            ("last events of the trace", LastEvents(self.request.trace_file).text()),
        )


# What the trace of a test that ended badly still says: its last events, moment and step.
#
# The file may be cut anywhere, so lines that cannot be read are passed over.

READ_BYTES = 1024 * 1024
"""How much of the end of a trace is looked at; a step may have begun long before the last event."""
SHOWN_LINES = 5
SHOWN_WIDTH = 120
FLOOD_EACH_SECOND = 1_000
"""Requests to one machine. A single loop without pause sends more, and a leader with 300 commands a second fewer."""
FLOOD_REPEATS = 100
"""So many requests that are the same in every field are no burst of real work."""


class LastEvents:
    """The end of one trace."""

    def __init__(self, path: str) -> None:
        """``path`` may be empty, or lead nowhere: then nothing is known."""
        self._lines = _last_lines(path) if path else []

    @property
    def at_ns(self) -> int:
        """How far virtual time had come."""
        return next((event["at_ns"] for event in self._backwards() if _is_time(event.get("at_ns"))), 0)

    @property
    def step(self) -> tuple[str, int] | None:
        """The step that ran, and its line in the suite."""
        for event in self._backwards():
            match event:
                case {"event": "step_began", "step": str(step), "line": int(line)}:
                    return step, line
        return None

    def flood(self, clock_factor: int) -> str:
        """Say who sent the same request again and again at the end; nothing if nobody did."""
        times: dict[tuple[int, int, str, str], list[int]] = {}
        for event in self._backwards():
            match event:
                case {"event": "rpc_sent", "at_ns": int(at_ns), "source": int(source), "target": int(target)}:
                    request = source, target, str(event.get("method")), _content(event.get("args"))
                    times.setdefault(request, []).append(at_ns)
        for (source, target, method, _), sent in times.items():
            lasted_ns = self.at_ns - sent[-1]
            if len(sent) >= max(FLOOD_REPEATS, FLOOD_EACH_SECOND * clock_factor * lasted_ns / SECOND):
                return (
                    f"a flood: server {source} sent server {target} the same {sanitize_line(method)} "
                    f"{len(sent):,} times in the last {seconds(lasted_ns)}"
                )
        return ""

    def text(self) -> str:
        """The last few events, one a line."""
        events = [event for event, _ in zip(self._backwards(), range(SHOWN_LINES), strict=False)]
        return "\n".join(_shown(event) for event in reversed(events))

    def _backwards(self) -> Iterator[dict[str, Any]]:
        for line in reversed(self._lines):
            try:
                event = json.loads(line)
            except ValueError:
                continue
            if isinstance(event, dict):
                yield event


def count_rpcs(path: str) -> int:
    """Return how many requests a trace has; 0 if there is no trace."""
    if os.path.isfile(path):  # a pipe or a device may never end
        with suppress(OSError), open(path, "rb") as file:
            return sum(line.startswith(b'{"event":"rpc_sent"') for line in file)
    return 0


def _last_lines(path: str) -> list[bytes]:
    try:
        with open(path, "rb") as file:
            size = file.seek(0, 2)
            file.seek(max(0, size - READ_BYTES))
            return file.read().splitlines()
    except OSError:
        return []


def _content(args: Any) -> str:
    """Return what a request says. An adapter stamps each with a new number, which says nothing."""
    if isinstance(args, dict) and args.keys() >= ADAPTER_LABELS:
        args = {key: value for key, value in args.items() if key not in ADAPTER_LABELS}
    return str(args)


def _is_time(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool)


def _shown(event: dict[str, Any]) -> str:
    """``t=0.538128s  rpc_replied     call=4 source=0 ...``"""
    at_ns = event.get("at_ns")
    when = "t=" + seconds(at_ns) if _is_time(at_ns) and at_ns is not None else ""
    rest = " ".join(f"{key}={value}" for key, value in event.items() if key not in ("event", "at_ns"))
    line = f"{when:<14} {event.get('event', '?'):<16} {rest}".rstrip()
    return line if len(line) <= SHOWN_WIDTH else line[: SHOWN_WIDTH - 3] + "..."
