"""Which instruments a run gets, by its implementation, its purpose and its conditions."""

from raftkit.runner.instruments.app import AppInstrument
from raftkit.runner.instruments.continuation import ContinuationInstrument
from raftkit.runner.instruments.deadlock_watch import DeadlockWatch
from raftkit.runner.instruments.debugging import DebuggerInstrument
from raftkit.runner.instruments.event_limit import EventLimit
from raftkit.runner.instruments.go_lab import GoLabInstrument
from raftkit.runner.instruments.instrument import Instrument, Instruments
from raftkit.runner.instruments.message_names import LearningInstrument, MessageNames
from raftkit.runner.instruments.slowness_excuse import SlownessExcuse
from raftkit.runner.purpose import Continuation, ForDebugger
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.learn_fields import Lessons, is_learning
from raftkit.suite import Test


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
