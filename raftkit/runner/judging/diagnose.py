"""Finds the verdict of a run that did not pass, and adds to its failure what the world and the trace still show.

Invariants: an exception of raftkit's own, or a fault of the machine, gives the verdict *error*, which never counts
against the implementation. A run in which nothing broke, but which lacks what its test is about, is vacuous, or not
applicable if the design rules that situation out.
If threads are deadlocked when a check fails or the time is up, the deadlock is the failure.
"""

import signal
from collections.abc import Sequence
from dataclasses import replace

from msgspec import structs

from raftkit.cluster.raft_group import RaftGroup
from raftkit.contract.languages import Ability
from raftkit.errors import RunFailed
from raftkit.model import CHAOS, MS, SAVES, SECOND, STORM, SWARM, Failure, FailureLocation, Verdict, seconds
from raftkit.model.evidence import EndedThreads, Evidence, IdleServers
from raftkit.model.failure_kinds import is_overdue, is_unsafe
from raftkit.model.stack_text import outermost_frame
from raftkit.runner.judging.failures import (
    ANSWERS_BY_CALLS,
    FOLLOWERS_FETCH,
    NO_INSTALL_SNAPSHOT,
    deadlock,
    deadlock_with_service,
    internal_error,
    interrupted,
    no_fault_effect,
    no_snapshots,
    not_a_matter_of_safety,
    not_applicable,
    out_of_memory,
    required_event_missing,
    ruled_out,
    with_grown_list,
    with_late_index,
    with_threads,
)
from raftkit.runner.judging.oracle_runner import OracleRunner
from raftkit.runner.request import ADDRESS_FACTOR, ForDebugger, RunRequest
from raftkit.suite import StepMark, Test
from raftkit.support.machine_faults import fault_of
from raftkit.support.option_values import size_text
from raftkit.support.paths import is_stdlib_file
from raftkit.worlds import StuckThread

DEADLOCK_LOOK_NS = 1 * SECOND
"""How often the threads are looked at for a deadlock."""
PATIENCE_NS = 10 * SECOND
"""How long a call of the tester may hang behind a lock that no thread seems able to release."""

UNDER_WAY_NS = 1 * SECOND
"""If something did not happen in time, the failure lists the handlers that have run for longer than this."""
LONG_NS = 2 * SECOND
"""No election timeout is as long, where a new leader has to come within 5 s."""

WITH_SERVER_NS = 100 * MS
"""A constructor starts its threads within this time. Others may be calls, which end."""


class Diagnosis:
    """Examines a run at the moment when it ends, while its servers still exist.

    Attributes:
        step: The step that began last.
    """

    def __init__(
        self, request: RunRequest, test: Test, group: RaftGroup, oracle_runner: OracleRunner
    ) -> None:
        self._request = request
        self._test = test
        self._group = group
        self._cluster = group.cluster
        self._world = group.cluster.world
        self._oracle_runner = oracle_runner
        self._is_debugged = isinstance(request.purpose, ForDebugger)
        self._deadlock = deadlock_with_service if test.clerks else deadlock
        self._only_safety = test.judged_by == "safety"
        self.step = StepMark(path="", line=test.line, text="", entering=True)

    def of_error(self, error: Exception | KeyboardInterrupt) -> tuple[Verdict, Failure]:
        """Return the verdict of a run that an exception has ended. The user's own Ctrl-C is raised again."""
        if isinstance(error, RunFailed):
            verdict, failure = self._of_failed_check(error)
            return verdict, self._with_service_threads(failure) if verdict is Verdict.DEADLOCKED else failure
        if isinstance(error, MemoryError) and not self._request.has_own_process:
            return Verdict.FAILED, out_of_memory(self._request.limits.memory_bytes, self.where())
        if not isinstance(error, KeyboardInterrupt):
            fault = fault_of(error)
            return Verdict.ERROR, fault.failure if fault else internal_error(error)
        if signal.getsignal(signal.SIGINT) is not signal.SIG_IGN:
            raise error
        return Verdict.CRASHED, interrupted(error)  # Ctrl-C is ignored, so the implementation raised it

    def if_untested(self) -> tuple[Verdict, Failure] | None:
        """Return the verdict of a run in which nothing broke, if what the test is about never happened."""
        if missing := self._oracle_runner.facts.missing:
            known = self._oracle_runner.record.configurations
            failure = required_event_missing(
                missing, self.where(), is_blind=known is not None and known.is_blind
            )
        elif without_effect := self._oracle_runner.fault_effects.toothless:
            failure = no_fault_effect(without_effect, self.where())
            lines = {line for line, _, _ in without_effect}
            are_aimed_at_snapshots = lines <= self._test.lines_aimed_at_install_snapshot
            if are_aimed_at_snapshots and self._oracle_runner.snapshot_route.avoids_install_snapshot:
                return not_applicable(failure, NO_INSTALL_SNAPSHOT)
        else:
            return None
        if self._oracle_runner.fetching.is_shown:
            return not_applicable(failure, FOLLOWERS_FETCH)
        fact = self._oracle_runner.excuse(*self._test.ruled_out_by)
        return ruled_out(failure, fact) if fact else (Verdict.VACUOUS, failure)

    def watch_for_deadlock(self) -> None:
        """Look for a deadlock again and again; this runs as a task beside the test."""
        while True:
            self._cluster.sleep(DEADLOCK_LOOK_NS)
            overdue = self._cluster.now_ns - PATIENCE_NS
            stuck_for_long = any(
                query.since_ns < overdue and not self._cluster.is_stalled(query.server, overdue)
                for query in self._cluster.unanswered()
            )
            # Here, a lock that another thread might still release counts only once the tester has waited for long.
            # A test of safety alone does not ask for progress, so there it never counts.
            needs_certainty = self._only_safety or not stuck_for_long
            chain = self._world.deadlock(certain=needs_certainty)
            if chain:
                raise RunFailed(self._deadlock(chain), Verdict.DEADLOCKED)

    def _of_failed_check(self, error: RunFailed) -> tuple[Verdict, Failure]:
        """Return the verdict of a failed check. If threads are deadlocked, the deadlock is the failure."""
        verdict, failure = error.verdict, error.failure
        if failure.where is None:
            failure = replace(failure, where=self.where())
        if fact := self._oracle_runner.excuse(error.unless):
            return ruled_out(failure, fact)
        if self._test.part in (STORM, SWARM, CHAOS, SAVES) and failure.any_evidence.lacks_snapshots:
            return Verdict.NOT_APPLICABLE, no_snapshots(failure)
        if failure.kind == MemoryError.__name__:  # Python gives it no message
            limit = size_text(ADDRESS_FACTOR * self._request.limits.memory_bytes, gap=" ")
            failure = replace(
                failure,
                expected=f"the implementation does not ask for more than {limit} of memory "
                "(--memory-limit changes the limit)",
            )
        if verdict in (Verdict.FAILED, Verdict.TIMED_OUT):
            chain = self._world.deadlock(certain=self._only_safety)
            if chain:
                seen_as = f"{failure.kind}: {failure.summary}"
                return Verdict.DEADLOCKED, replace(
                    self._deadlock(chain), where=failure.where, observed=seen_as
                )
        is_excusable = verdict is Verdict.FAILED and not is_unsafe(verdict, failure.kind)
        if is_excusable and (reason := self._if_other_design()):
            return not_applicable(failure, reason)
        if verdict is Verdict.TIMED_OUT:
            failure = self._with_service_threads(self._with_pending(failure))
        elif is_overdue(failure.kind) and not failure.details:
            failure = self._with_threads(failure)
        elif failure.kind == "CallNeverReturned":
            failure = with_threads(failure, sorted(self._world.threads(), key=self._handlers_first))
            failure = self._with_service_threads(failure)
        elif failure.kind == "CommittedWithoutMajority":
            failure = with_grown_list(failure, self._world.grown_lists())
        elif failure.kind == "AppliedOutOfOrder" and not self._is_debugged:
            failure = with_late_index(failure, self._group.fate_of_gap())
        return verdict, failure

    def _if_other_design(self) -> str | None:
        """Return why the test does not apply, if its faults strike the wrong messages of this Raft."""
        if self._oracle_runner.fetching.is_shown and self._test.steps_assume_pushed_entries:
            return FOLLOWERS_FETCH
        called_answers = self._oracle_runner.record.reader.called_answers
        if called_answers.is_shown and self._cluster.network.rules.spare_only_replies:
            return ANSWERS_BY_CALLS
        return None

    def _with_service_threads(self, failure: Failure) -> Failure:
        """In a test with clerks, add the lines at which threads wait. The explanation chooses among them."""
        service = self._request.fitted(has_clerks=True).location.service if self._test.clerks else None
        if service is None:
            return failure
        threads = sorted(self._world.threads(), key=self._handlers_first)
        from raftkit.runner.judging.service_threads import (
            service_threads,  # a run that passes has no need of it
        )

        places = service_threads(threads, service, self._test.servers, isolate=self._request.mode.isolate)
        return replace(failure, evidence=replace(failure.any_evidence, threads=places))

    def _handlers_first(self, thread: StuckThread) -> tuple[bool, bool, int]:
        """The oldest handler, then the calls of clerks: the first stack names the failure's line."""
        return thread.asked_ns < 0, thread.server >= self._test.servers, thread.asked_ns

    def where(self) -> FailureLocation:
        """Return the present step and time."""
        return FailureLocation(
            suite=self._test.suite,
            line=self.step.line,
            test=self._test.id,
            step=self.step.path,
            at_ns=self._cluster.now_ns,
        )

    def _with_pending(self, failure: Failure) -> Failure:
        """Add what was still running at a limit. The threads of the tester's calls come first, then their servers'."""
        queries = self._cluster.unanswered()
        calls = {(query.server, query.what) for query in queries}
        silent = {query.server for query in queries}

        def order(thread: StuckThread) -> tuple[bool, bool]:
            return (thread.server, thread.name) not in calls, thread.server not in silent

        if not failure.details:
            failure = with_threads(failure, sorted(self._world.threads(), key=order))
        if queries:
            failure = replace(failure, evidence=Evidence(unreturned_call=str(queries[0])))
        step = f"step {self.step.path} ({self.step.text})" if self.step.path else "the test"
        pending = [f"{query} has not returned since t={seconds(query.since_ns)}" for query in queries]
        return replace(failure, observed="; ".join([f"{step} was still running", *pending]))

    def _with_threads(self, failure: Failure) -> Failure:
        """Add the threads that have ended and the calls that do not return; or else why nothing happens any more."""
        now_ns = self._cluster.now_ns
        threads = self._world.threads()
        gone = [thread for thread in threads if thread.has_ended]
        stuck = [
            thread
            for thread in threads
            if 0 <= thread.asked_ns < now_ns - UNDER_WAY_NS and not 0 <= thread.wakes_ns <= now_ns
        ]
        alive = [server for server in range(self._test.servers) if self._cluster.is_alive(server)]
        if gone or stuck:
            return with_threads(failure, gone + stuck)
        knows_timers = Ability.INLINE in self._request.location.language.can
        return with_idle_threads(failure, threads, alive, now_ns, knows_timers=knows_timers)


def only_if_unsafe(verdict: Verdict, failure: Failure) -> tuple[Verdict, Failure]:
    """Keep a failure that breaks safety; make any other failure vacuous."""
    if not verdict.is_failure or is_unsafe(verdict, failure.kind):
        return verdict, failure
    return Verdict.VACUOUS, not_a_matter_of_safety(failure)


def with_idle_threads(
    failure: Failure,
    threads: Sequence[StuckThread],
    alive: Sequence[int],
    now_ns: int,
    *,
    knows_timers: bool = True,
) -> Failure:
    """Add to a failure that all threads sleep on, and that threads of one server have ended, where that is so.

    Only a world that ``knows_timers`` says when threads wake up. Go's stacks do not show it.
    """
    lines, idle = [], None
    if knows_timers and (first := _first_to_wake(threads, alive, now_ns)) is not None:
        failure = with_threads(failure, first)
        lines.append(failure.details or "no thread of a server sleeps or waits with a timeout")
        idle = IdleServers(min((thread.wakes_ns for thread in first), default=None))
    ended = _ended_threads(threads, alive)
    lines += [
        f"server {each.server} has no thread in {' and '.join(each.functions)}, but all other servers have one"
        for each in ended
    ]
    if not lines:
        return failure
    evidence = Evidence(idle_servers=idle, ended_threads=ended[0] if ended else None)
    return replace(failure, details="\n".join(lines), evidence=evidence)


def _first_to_wake(
    threads: Sequence[StuckThread], alive: Sequence[int], now_ns: int
) -> list[StuckThread] | None:
    """The thread of each server that wakes up first, if none does for long; None if one does soon.

    A server that has just answered the test is left out: it may sleep on.

    Args:
        threads: Those of all servers.
        alive: Servers that run.
        now_ns: The moment of the failure.
    """
    first: list[StuckThread] = []  # by server
    has_looked = False
    for server in alive:
        own = [thread for thread in threads if thread.server == server]
        sleeping = [thread for thread in own if thread.wakes_ns >= 0]
        if any(thread.wakes_ns <= now_ns or thread.is_ready for thread in sleeping):
            continue
        if not own or any(thread.asked_ns >= 0 or thread.has_ended for thread in own):
            return None
        has_looked = True
        if sleeping:
            first.append(_first(sleeping))
    if not has_looked or any(thread.wakes_ns < now_ns + LONG_NS for thread in first):
        return None
    return first


def _first(sleeping: Sequence[StuckThread]) -> StuckThread:
    """The thread that wakes up first; coroutines share the first timer of their event loop, whosever it is."""
    wakes_ns = min(thread.wakes_ns for thread in sleeping)
    thread, *others = (thread for thread in sleeping if thread.wakes_ns == wakes_ns)
    if others:
        thread = structs.replace(thread, name="event loop", waits_for="its first timer", stack="")
    return structs.replace(thread, waits_for=f"{thread.waits_for}, until t={seconds(wakes_ns)} at the latest")


def _ended_threads(threads: Sequence[StuckThread], alive: Sequence[int]) -> list[EndedThreads]:
    """The functions that run in a thread of every server but one, since it began."""
    run: dict[int, set[str]] = {server: set() for server in alive}
    lasting: dict[int, set[str]] = {server: set() for server in alive}
    for server in alive:
        own = [
            thread for thread in threads if thread.server == server and thread.began_ns >= 0 > thread.asked_ns
        ]
        first_ns = min((thread.began_ns for thread in own), default=0)
        for thread in own:
            # Of a thread that began in raftkit's adapter, the stack shows only Python's own functions.
            frame = outermost_frame(thread.stack)
            if frame and frame.function.isidentifier() and not is_stdlib_file(frame.file):
                run[server].add(frame.function)
                if thread.began_ns <= first_ns + WITH_SERVER_NS:
                    lasting[server].add(frame.function)
    ended = []
    for server, functions in run.items():
        others = [lasting[other] for other in alive if other != server]
        if len(others) > 1 and (missing := sorted(set.intersection(*others) - functions)):
            ended.append(EndedThreads(server, tuple(missing)))
    return ended
