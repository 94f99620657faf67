"""The interface by which an app, a Go lab, a debugger or a recorder takes part in a run."""

from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, nullcontext

from raftkit.cluster import Simulation
from raftkit.cluster.raft_group import RaftGroup
from raftkit.model import Result
from raftkit.oracles import Record
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.trace import Trace


class Instrument:
    """A run calls these methods in this order. Each does nothing unless a subclass overrides it."""

    def around_run(self, trace: Trace) -> AbstractContextManager[None]:
        """Return a context for the whole run, including its set-up."""
        return nullcontext()

    def on_simulation(self, simulation: Simulation, trace: Trace) -> None:
        """Meet the simulation while it has only its world, and no cluster yet."""

    def listen(self, group: RaftGroup, record: Record) -> None:
        """Subscribe to the group's trace. The oracles hear of each event first, and keep ``record`` up to date."""

    def on_begin(self, run: SimulatedRun) -> None:
        """Act before the clock starts. From here on, raising ``RunFailed`` gives the run its verdict."""

    def around_boot(self, run: SimulatedRun) -> AbstractContextManager[None]:
        """Return a context for the first start of the servers."""
        return nullcontext()

    def around_steps(self, run: SimulatedRun) -> AbstractContextManager[None]:
        """Return a context for the steps of the test."""
        return nullcontext()

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        """Return the judgement, or a corrected one. The servers' world is still open."""
        return judgement

    def add_to(self, result: Result) -> Result:
        """Return the result with whatever only this instrument knows."""
        return result


class Instruments(Instrument):
    """All instruments of a run. Each call goes to all of them in turn."""

    def __init__(self, instruments: Iterable[Instrument]) -> None:
        self._instruments = tuple(instruments)

    def around_run(self, trace: Trace) -> AbstractContextManager[None]:
        return _nested(instrument.around_run(trace) for instrument in self._instruments)

    def on_simulation(self, simulation: Simulation, trace: Trace) -> None:
        for instrument in self._instruments:
            instrument.on_simulation(simulation, trace)

    def listen(self, group: RaftGroup, record: Record) -> None:
        for instrument in self._instruments:
            instrument.listen(group, record)

    def on_begin(self, run: SimulatedRun) -> None:
        for instrument in self._instruments:
            instrument.on_begin(run)

    def around_boot(self, run: SimulatedRun) -> AbstractContextManager[None]:
        return _nested(instrument.around_boot(run) for instrument in self._instruments)

    def around_steps(self, run: SimulatedRun) -> AbstractContextManager[None]:
        return _nested(instrument.around_steps(run) for instrument in self._instruments)

    def review(self, run: SimulatedRun, judgement: Judgement) -> Judgement:
        for instrument in self._instruments:
            judgement = instrument.review(run, judgement)
        return judgement

    def add_to(self, result: Result) -> Result:
        for instrument in self._instruments:
            result = instrument.add_to(result)
        return result


@contextmanager
def _nested(contexts: Iterable[AbstractContextManager[None]]) -> Iterator[None]:
    with ExitStack() as stack:
        for context in contexts:
            stack.enter_context(context)
        yield
