"""The parent's side of a runner child: one request at a time, always an answer.

A child that hangs, burns its CPU away or dies costs itself and the test that it ran, nothing else:
the parent turns that into a verdict, and starts another one.

A busy loop is judged by its CPU time, so the machine's load changes no verdict. A process that sleeps, or computes on
several cores at once, gets at least 5 s of real time.

Within a session, each answer is about the session's version of the code and the suites. After a change, each request is
cancelled with ``SourceChanged``; see ``raftkit/runner/repeating/one_version.py``.

One call of ``run`` may make a run several times. Each level repeats it for a reason that only that level can see:

1. ``run`` sees how a child has ended. It repeats a run once if its process was killed, because the machine may have
   done that, and once if the side run that learns names has exceeded its limits.
2. ``_ask`` sees the files. It asks again if one was written meanwhile, but still has its old contents.
3. The child sees the events, and drops the tries that do not count; see ``raftkit/runner/deciding_run.py``.

A command that a child has not acknowledged has not begun. So sending it to a new child repeats nothing.
"""

import os
import time
from collections import deque
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from raftkit.errors import ContractError, MachineFault, NoIsolation
from raftkit.errors import RunCancelled as RunCancelled
from raftkit.model import Result, Verdict
from raftkit.runner.child.abnormal_result import IN_SIDE_RUN, AbnormalResult, RunInfo
from raftkit.runner.child.messages import (
    CheckCommand,
    CheckFieldsCommand,
    CheckPassed,
    CheckRefused,
    CommandReceived,
    Done,
    FieldsChecked,
    FromChild,
    Heartbeat,
    InstrumentedRerunCommand,
    InternalError,
    InvalidBytes,
    IsolationRefused,
    Judged,
    LogForwarded,
    MachineFailed,
    Ready,
    RunCommand,
    ToChild,
)
from raftkit.runner.child.process import GOODBYE_SECONDS, USUAL_HASHES, Process, can_copy
from raftkit.runner.child.template import copy_as_template
from raftkit.runner.child.watchdog import CHECK_LIMITS, Watchdog, harness_limits
from raftkit.runner.explaining.rerun_limits import (
    RERUN_FACTOR,
    RERUN_SECONDS,
    can_be_instrumented,
    expected_seconds,
    has_open_blame,
    marked_uninstrumented,
    without_line,
)
from raftkit.runner.judging.first_blame import with_first_blame
from raftkit.runner.judging.machine_check import may_be_the_machines, run_with_machine_check, was_killed
from raftkit.runner.repeating.one_version import count_saves, with_one_version
from raftkit.runner.request import LogEvent, RunRequest
from raftkit.support.paths import states_file
from raftkit.support.processes.crash_output import folder_of
from raftkit.support.processes.own_work import Activity
from raftkit.support.processes.stats import ProcessSample
from raftkit.support.text import describe_exit_code

LISTEN_SECONDS = 0.1
"""How long to listen before checking the clock, and whether the run is cancelled."""
START_SECONDS = 60.0
"""How long a child may take to import everything: far above what the slowest machine needs."""

OnFrame = Callable[[LogForwarded | Judged], None]
"""Gets what a child sends before its answer."""

_prestarted_children: list[Process] = []
"""The children that ``prestarted`` has made, and that no RunnerClient has taken yet."""


@contextmanager
def prestarted(count: int) -> Iterator[None]:
    """Start children for the next RunnerClients. Call it before any thread starts, so that they can be forked.

    A fork has everything imported. One more fork becomes the template, for the children that replace these.
    """
    as_copy = can_copy()
    with ExitStack() as stack:
        if as_copy:
            from raftkit.runner.child.main import load_harness

            load_harness()  # once, for all forks
            stack.enter_context(copy_as_template())
        stack.callback(_end_unused_children)
        _prestarted_children.extend(Process(USUAL_HASHES, as_copy=as_copy) for _ in range(count))
        yield


def _end_unused_children() -> None:
    while _prestarted_children:
        _prestarted_children.pop().end()


def never_cancel() -> bool:
    """Go on until the end."""
    return False


def without_cause(result: Result, why: str) -> Result:
    """Return a failed result whose explanation has broken off. An instrumented run explains it again."""
    assert result.failure is not None
    warning = f"the search for the cause of {result.id} did not finish: {why}"
    failure = replace(result.failure, is_watch_deferred=True)
    return replace(result, failure=failure, warnings=(*result.warnings, warning))


def _changes_activity(frame: FromChild | InvalidBytes, activity: Activity) -> bool:
    return isinstance(frame, Heartbeat) and frame.activity is not activity


def _remove_output(command: ToChild) -> None:
    with suppress(OSError, ValueError):  # the run may have no trace
        if isinstance(command, RunCommand):
            os.unlink(command.request.trace_file)
        elif isinstance(command, InstrumentedRerunCommand):
            os.unlink(states_file(command.result.trace_file))


class RunnerClient:
    """Keeps one runner child alive, and replaces it when it is spent."""

    def __init__(
        self,
        should_stop: Callable[[], bool] = never_cancel,
        *,
        hash_seed: str = USUAL_HASHES,
        cwd: Path | None = None,
        new_python: bool = False,
    ) -> None:
        """``should_stop`` is asked ten times a second while a test runs; the child's folder is ``cwd``, or ours.

        Forks have their types and modules at the same addresses. With ``new_python``, the child is never a fork.
        """
        self._should_stop = should_stop
        self._hash_seed = hash_seed
        self._cwd = cwd
        self._new_python = new_python
        self._process: Process | None = None
        self._inbox: deque[FromChild | InvalidBytes] = deque()
        self._only_harness = False
        self._is_ready = False
        self._is_idle = False
        """Whether the child has answered and waits: then it ends by itself as soon as its pipe is closed."""

    def start(self) -> Process:
        """Take a prestarted child or start one, unless there is one already.

        This may wait for the imports of a template, but not for the child's.
        """
        if self._process is None:
            if self._hash_seed == USUAL_HASHES and self._cwd is None and not self._new_python:
                with suppress(IndexError):
                    self._process = _prestarted_children.pop()
            self._process = self._process or Process(self._hash_seed, self._cwd, new_python=self._new_python)
            self._inbox.clear()
            self._is_ready = False
        return self._process

    def close(self) -> None:
        """End the child, whatever it is doing."""
        if self._process is not None:
            self._process.end(GOODBYE_SECONDS if self._is_idle else 0.0)
            self._process = None
        self._is_idle = False

    def check(self, implementation: str, *, isolate: bool = False, replace_persister: bool = False) -> str:
        """Look at an implementation's shape, in the child; return its absolute spec.

        When we cannot look, by a fault of our own, the spec comes back as it is: that says nothing
        against the implementation, and the first test will meet the same fault and tell.

        Raises:
            ContractError: It cannot be plugged in.
            NoIsolation: It must be isolated, and this machine cannot do that.
        """
        run_info = RunInfo()
        # This request is never sent. It gives the watchdog its limits, and describes a child that hangs or dies.
        limits_only = RunRequest(
            suite="", test="", implementation=implementation, seed=0, limits=CHECK_LIMITS
        )
        command = CheckCommand(implementation, isolate, replace_persister)
        answer = self._ask(command, limits_only, run_info, None)
        if isinstance(answer, Result) and was_killed(answer):  # as in `run_with_machine_check`
            answer = self._ask(command, limits_only, run_info, None)
        if isinstance(answer, CheckPassed):
            return answer.implementation
        if answer.verdict is Verdict.ERROR:
            return implementation
        details = answer.failure.details if answer.failure else ""
        raise ContractError.unfinished(implementation, f"{answer.reason}\n{details}")

    def run(
        self,
        request: RunRequest,
        run_info: RunInfo,
        on_log: Callable[[LogEvent], None] | None = None,
        on_failure: Callable[[Result], None] | None = None,
    ) -> Result:
        """Run one test and return how it ended, whatever happens to the child.

        The child reports a failure before it explains it, and ``on_failure`` gets it then. If the explanation breaks
        off or is cancelled, that failure is returned without a cause.

        Raises:
            ContractError: The implementation cannot be plugged in.
            RunCancelled: ``should_stop`` said so.
        """
        result = run_with_machine_check(
            lambda: self._run(request, run_info, on_log, on_failure), request.limits
        )
        is_side_run_spent = result.failure is not None and result.failure.variant == IN_SIDE_RUN
        if not is_side_run_spent or request.conditions.has_no_lessons:
            return result
        # The side run that learns field names has exceeded a limit. A Raft with the paper's names has no such run, and
        # names must decide no verdict. So run the test without it: only the test's own run may exceed the limit.
        result = self.run(request.under(has_no_lessons=True), run_info, on_log, on_failure)
        warning = (
            "the extra run that learns your RPCs' field names exceeded its limits, so the test ran "
            "without those names"
        )
        return replace(result, warnings=(*result.warnings, warning))

    def _run(
        self,
        request: RunRequest,
        run_info: RunInfo,
        on_log: Callable[[LogEvent], None] | None,
        on_failure: Callable[[Result], None] | None,
    ) -> Result:
        early_failures: list[Result] = []

        def on_frame(frame: LogForwarded | Judged) -> None:
            if isinstance(frame, Judged):
                early_failures.append(frame.result)
                if on_failure is not None and not may_be_the_machines(frame.result):
                    on_failure(frame.result)
            elif on_log is not None:
                on_log(frame.event)

        try:
            answer = self._ask(RunCommand(request), request, run_info, on_frame)
        except (RunCancelled, ContractError) as error:
            if not early_failures:
                raise
            return without_cause(early_failures[0], str(error) or "it was interrupted")
        assert isinstance(answer, Result), answer
        if answer.is_from_child:
            return answer
        if early_failures:  # the child has hung or died while it explained a failure
            return without_cause(early_failures[0], answer.reason)
        from raftkit.runner.setup.find_test import with_drawn  # slow to import

        # Add what a child that finishes adds by itself.
        return with_first_blame(with_drawn(answer, request), request)

    def check_fields(self, request: RunRequest, passed: Result) -> FieldsChecked:
        """Repeat a run that has passed, and check its fields. Whatever goes wrong with that is only a blind spot.

        Raises:
            RunCancelled: ``should_stop`` said so.
        """
        run_info = RunInfo(part=passed.part, title=passed.title, servers=passed.servers)
        request = replace(request, limits=harness_limits(request.limits), trace_file="")
        try:
            answer: FieldsChecked | Result = self._ask(
                CheckFieldsCommand(request, passed), request, run_info, None
            )
        except ContractError as error:
            return FieldsChecked.not_started(error.message)
        if isinstance(answer, Result) and answer.verdict is Verdict.ERROR:
            return FieldsChecked.not_started(answer.reason)
        if isinstance(answer, Result):
            return FieldsChecked(
                blind_spot=f"the checked run did not finish: {answer.reason}", has_skipped=True
            )
        return answer

    def rerun_instrumented(
        self, request: RunRequest, result: Result, seconds: float = RERUN_SECONDS
    ) -> Result:
        """Make the instrumented rerun of a failed run, and return the new result. Only its ``failure`` can change.

        If that takes more than ``seconds`` of processor time, or is cancelled, the failure says that this is
        deferred. If it fails in any other way, the failure says why it has no line. For a key/value service, other
        runs first decide whether its Raft is to blame, and so which is recorded. Last come the repeats that look for
        the crash, or the injected pause, which the failure needs.
        """
        run_info = RunInfo(part=result.part, title=result.title, servers=result.servers)
        run_again = partial(self.run, run_info=run_info)
        if has_open_blame(result.failure):
            from raftkit.runner.side_runs.raft_or_service import with_final_blame  # slow to import

            with suppress(RunCancelled):
                result = with_final_blame(request, result, run_again, seconds)
        result = self._after_instrumented_rerun(request, result, run_info, seconds)
        if result.verdict.is_failure and result.failure and result.failure.any_evidence.crashes:
            from raftkit.runner.side_runs.fewer_crashes import with_crash  # slow to import

            with suppress(RunCancelled):
                result = with_crash(request, result, run_again)
        # For a finding, each of those repeats would need a check of its own.
        if result.verdict.is_failure and result.slow_ns and not request.mode.sought_step:
            from raftkit.runner.side_runs.fewer_pauses import with_pause  # slow to import

            with suppress(RunCancelled):
                result = with_pause(request, result, run_again)
        return result

    def _after_instrumented_rerun(
        self, request: RunRequest, result: Result, run_info: RunInfo, seconds: float
    ) -> Result:
        uninstrumented = marked_uninstrumented(request, result)
        is_too_long = expected_seconds(result.cpu_seconds) >= seconds
        if result.failure is None or is_too_long or not can_be_instrumented(request, result):
            return uninstrumented
        result = replace(result, failure=replace(result.failure, is_watch_deferred=False, watch_note=""))
        limits = harness_limits(request.limits)
        most_seconds = RERUN_FACTOR * limits.cpu_seconds
        limits = replace(limits, cpu_seconds=min(seconds, most_seconds))
        request = replace(request, limits=limits, trace_file="")
        try:
            answer: Result = self._ask(InstrumentedRerunCommand(request, result), request, run_info, None)
        except ContractError as error:
            return without_line(result, f"could not begin: {error.message}")
        except RunCancelled:
            return uninstrumented
        if answer.trace_digest == result.trace_digest:
            return replace(result, failure=answer.failure)
        is_late = answer.failure is not None and answer.failure.kind == "CpuLimit"
        if is_late and seconds < most_seconds:
            return uninstrumented
        if is_late or not answer.is_from_child:
            return without_line(result, f"did not finish: {answer.reason}")
        if answer.verdict is result.verdict is Verdict.BUSY:
            return result  # the same loop was stopped at another of its lines
        return without_line(result, "behaved differently from the first, although it had the same seed")

    # --- one conversation ---

    def _ask(
        self,
        frame: ToChild,
        request: RunRequest,
        run_info: RunInfo,
        on_frame: OnFrame | None,
    ) -> Any:
        """Return the child's answer about the session's version. Only a verdict on that version is passed on early.

        If a file is saved meanwhile, the child may have read half of it, so ``with_one_version`` discards the attempt.
        """
        saves = count_saves()
        has_verdict = False

        def pass_on(news: LogForwarded | Judged) -> None:
            nonlocal has_verdict
            if isinstance(news, Judged):
                if count_saves() != saves:
                    return
                has_verdict = True
            if on_frame is not None:
                on_frame(news)

        def discard() -> None:
            self.close()  # the child may remember what it has read
            if has_verdict:
                # The verdict came before the save, and cannot be taken back. Its trace stays, and no attempt follows.
                raise RunCancelled("a file was saved meanwhile")
            _remove_output(frame)

        return with_one_version(partial(self._ask_once, frame, request, run_info, pass_on), discard)

    def _ask_once(self, frame: ToChild, request: RunRequest, run_info: RunInfo, on_frame: OnFrame) -> Any:
        abnormal = AbnormalResult(request, run_info)
        self._is_idle = False
        try:
            trouble = self._send_command(frame)
            if trouble:  # it may have died of what the test before left behind: not this one's fault
                self.close()
                trouble = self._send_command(frame)
            if trouble:
                answer = abnormal.for_failed_start(trouble)
            else:
                is_harness_work = isinstance(frame, InstrumentedRerunCommand | CheckFieldsCommand)
                answer = self._wait_for_answer(abnormal, on_frame, is_harness_work=is_harness_work)
            if not self._is_idle:
                self.close()  # the child has not answered by itself, so it can take no further command
            return answer
        except BaseException:
            try:
                self._pass_on_verdict(on_frame)
            finally:
                self.close()
            raise

    def _pass_on_verdict(self, on_frame: OnFrame) -> None:
        """At an interruption, pass on a failure that the child has sent and that has not been read yet."""
        if self._process is not None and self._process.is_open:
            for frame in (*self._inbox, *self._process.listen(0.0)):
                if isinstance(frame, Judged):
                    on_frame(frame)

    def _send_command(self, frame: ToChild) -> str:
        """Send a command once the child is ready, and wait for its receipt. Return what went wrong, or nothing."""
        process = self.start()
        deadline = time.monotonic() + START_SECONDS
        if self._is_ready:
            process.send(frame)
        while process.is_open and time.monotonic() < deadline:
            match self._next(process):
                case Ready():
                    self._is_ready = True
                    process.send(frame)
                case CommandReceived(only_harness):
                    self._only_harness = only_harness
                    return ""
                case InternalError(text) | InvalidBytes(text):
                    return text
        code = process.end(GOODBYE_SECONDS)
        how = f"{describe_exit_code(code)}\n{process.last_output}"
        return f"the process that should run the tests ended before it was ready: {how}"

    def _wait_for_answer(
        self,
        abnormal: AbnormalResult,
        on_frame: OnFrame,
        *,
        is_harness_work: bool,
    ) -> Any:
        """Read the child's frames until its answer comes. If it dies or exceeds a limit, return a result that says so.

        A test's limits are meant for the implementation, so what the harness uses is mostly subtracted. If the
        implementation runs in processes of its own, the child is only harness.

        Args:
            is_harness_work: Whether the child does raftkit's own work, such as a check or an explanation. The limits
                then apply to all that it uses.
        """
        process = self.start()
        request = abnormal.request
        make_watchdog = partial(Watchdog, only_harness=self._only_harness)
        watchdog = make_watchdog(
            request.limits, time.monotonic(), process.sample(), counts_all=is_harness_work
        )
        abnormal.begin(process)
        next_look = time.monotonic() + LISTEN_SECONDS
        while process.is_open:
            frame = self._next(process)
            match frame:
                case Done(result):
                    self._is_idle = True
                    return result
                case CheckPassed() | FieldsChecked():
                    self._is_idle = True
                    return frame
                case CheckRefused(message, where, found, wanted, advice, refusal):
                    raise ContractError(
                        message, where=where, found=found, wanted=wanted, advice=advice, refusal=refusal
                    )
                case IsolationRefused(message):
                    raise NoIsolation(message)
                case MachineFailed(message, advice):
                    return abnormal.for_machine_fault(MachineFault(message, advice=advice), process)
                case InternalError(text):
                    return abnormal.for_internal_error(text, process)
                case InvalidBytes(text):
                    return abnormal.for_invalid_frame(text, process)
                case Heartbeat(cpu_seconds, memory_bytes, activity):
                    watchdog.harness = ProcessSample(cpu_seconds, resident_bytes=memory_bytes)
                    watchdog.activity = activity
                case LogForwarded() | Judged():
                    on_frame(frame)
            if time.monotonic() > next_look:
                count_saves()  # after an edit, the rest of a long run would be wasted
                next_look = time.monotonic() + LISTEN_SECONDS
            now, sample = time.monotonic(), process.sample()
            if isinstance(frame, Judged):  # the test is over, and its explanation has limits of its own
                watchdog = make_watchdog(abnormal.begin_explaining(), now, sample, counts_all=True)
            if frame is not None:  # a beat, or a sign of life as good as one
                watchdog.beat(now, sample)
            if self._inbox:  # the sample is of now, and a later frame may explain it
                continue
            if limit_hit := watchdog.look(now, sample):
                # On a busy machine, the child may have begun work of its own between the last frame and the sample.
                self._inbox.extend(process.listen(0.0))
                if not any(_changes_activity(later, watchdog.activity) for later in self._inbox):
                    process.abort(folder_of(request.implementation))
                    return abnormal.for_limit(limit_hit, process, watchdog.activity)
        return abnormal.for_death(process)

    def _next(self, process: Process) -> FromChild | InvalidBytes | None:
        """The next frame, or None when a moment has passed without one."""
        if self._should_stop():
            raise RunCancelled
        if not self._inbox:
            self._inbox.extend(process.listen(LISTEN_SECONDS))
        return self._inbox.popleft() if self._inbox else None
