"""Chooses the instruments of a run, by its implementation, its purpose and its mode, and defines the small ones."""

from collections.abc import Iterator
from contextlib import contextmanager

from raftkit.cluster.raft_group import RaftGroup
from raftkit.errors import RunFailed
from raftkit.model import Verdict
from raftkit.model.injected_pauses import LastPause
from raftkit.oracles import Record
from raftkit.runner.instruments.app import AppInstrument
from raftkit.runner.instruments.go_lab import GoLabInstrument
from raftkit.runner.instruments.instrument import Instrument, Instruments
from raftkit.runner.judging.failures import too_many_events
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.request import Continuation, ForDebugger, ForRecording, RunRequest
from raftkit.runner.setup.slow_runs import ExcusedBySlowness, is_excused
from raftkit.runner.side_runs.learn_fields import Lessons, begin_learning, is_learning, names_of
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.simulator import changeable_chance
from raftkit.suite import Test
from raftkit.trace import Event, Logged, Trace


def choose_instruments(request: RunRequest, test: Test, lessons: Lessons, *given: Instrument) -> Instruments:
    """Return the instruments for one try of a run, with those that the caller has ``given`` near the end."""
    # The excuse comes first: a try that does not count needs no further review.
    instruments: list[Instrument] = [SlownessExcuse(), MessageNames(request, lessons)]
    instruments.append(LearningInstrument() if is_learning(request) else DeadlockWatch())
    if isinstance(request.change, Continuation):
        instruments.append(ContinuationInstrument(request.change))
    if request.location.is_app:
        instruments.append(AppInstrument(request, test))
    if request.location.language.is_package:
        instruments.append(GoLabInstrument(request))
    if request.conditions.most_events:
        instruments.append(EventLimit(request.conditions.most_events))
    instruments += given
    if isinstance(request.purpose, ForDebugger):
        instruments.append(DebuggerInstrument(request.purpose))
    return Instruments(instruments)


# A continuation is the same as its seed's run up to a line of the trace, and has other random numbers from there on.
#
# It is made from the start, like any other run. So it has the usual limits, and any worker can make it. Only streams of
# this process change: servers in another process (Go, programs, isolation) would keep their numbers.


class ContinuationInstrument(Instrument):
    """Changes the random numbers of a run when its trace reaches the continuation's line."""

    def __init__(self, continuation: Continuation) -> None:
        self._continuation = continuation

    @contextmanager
    def around_run(self, trace: Trace) -> Iterator[None]:
        with changeable_chance() as chance:

            def count(event: Event) -> None:
                if trace.lines == self._continuation.line:
                    trace.unsubscribe(count)
                    chance.change(self._continuation.number)

            trace.subscribe(count)
            yield


class DeadlockWatch(Instrument):
    """Ends a run as soon as its threads are deadlocked, and not at its time limit.

    Its task starts before the servers, because a constructor can deadlock, too.
    """

    @contextmanager
    def around_boot(self, run: SimulatedRun) -> Iterator[None]:
        run.cluster.spawn(run.diagnosis.watch_for_deadlock, name="deadlock watch")
        yield


class DebuggerInstrument(Instrument):
    """Gives the debugger the servers, so that its commands can show them.

    ``debugger.py`` has the debugger itself, which is slow to import.
    """

    def __init__(self, purpose: ForDebugger) -> None:
        self._debugger = purpose.debugger

    def listen(self, group: RaftGroup, record: Record) -> None:
        self._debugger.attach(group)


class EventLimit(Instrument):
    """Gives a run up when its trace has become longer than the caller can afford.

    The run ends as *timed out* at the first event beyond the limit. Log lines do not count.
    """

    def __init__(self, most_events: int) -> None:
        self._most_events = most_events

    def listen(self, group: RaftGroup, record: Record) -> None:
        trace = group.cluster.trace

        def count(event: Event) -> None:
            # Only once, since the end of the run is an event, too.
            if trace.counted_events == self._most_events + 1 and type(event) is not Logged:
                raise RunFailed(too_many_events(self._most_events), Verdict.TIMED_OUT)

        trace.subscribe(count)


class MessageNames(Instrument):
    """Lets the network translate unknown names. If they have not been learned yet, ``NotLearned`` ends the try.

    ``side_runs/learn_fields.py`` finds out what the fields of an implementation's messages mean.
    """

    def __init__(self, request: RunRequest, lessons: Lessons) -> None:
        self._request = request
        conditions = request.conditions
        learns = not (conditions.is_trial or conditions.has_no_lessons)
        self._lessons = lessons if learns else None

    def listen(self, group: RaftGroup, record: Record) -> None:
        group.cluster.network.names = names_of(self._request, self._lessons)


class LearningInstrument(Instrument):
    """Makes a test of the learning script the very same run as the side run, so that a failure there repeats."""

    @contextmanager
    def around_boot(self, run: SimulatedRun) -> Iterator[None]:
        begin_learning(run.group)
        yield


class SlownessExcuse(Instrument):
    """Drops a try whose failure may be due to its injected pauses alone. ``setup/slow_runs.py`` has the rule.

    It raises ``ExcusedBySlowness``, so that the test is made again without pauses.
    """

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        verdict, failure = judgement
        if failure is None or _needs_no_verdict(run):
            return judgement
        cluster = run.cluster
        if is_excused(
            verdict, failure, cluster.slowness, is_healed=run.faults.is_healed, now_ns=cluster.now_ns
        ):
            raise ExcusedBySlowness
        return judgement


def _needs_no_verdict(run: SimulatedRun) -> bool:
    conditions = run.request.conditions
    if isinstance(conditions.pauses, LastPause):
        return True  # such a run only has to tell whether a known failure comes again
    was_given_up = 0 < conditions.most_events < run.cluster.trace.counted_events
    return was_given_up and isinstance(run.request.purpose, ForRecording)  # only its beginning was wanted
