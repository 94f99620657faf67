"""Drops a try whose failure may be due to its injected pauses alone. ``setup/slow_runs.py`` has the rule."""

from raftkit.model.injected_pauses import LastPause
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.purpose import ForRecording
from raftkit.runner.setup.slow_runs import ExcusedBySlowness, is_excused
from raftkit.runner.simulated_run import SimulatedRun


class SlownessExcuse(Instrument):
    """Raises ``ExcusedBySlowness``, so that the test is made again without pauses."""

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
