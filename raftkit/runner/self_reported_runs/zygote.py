"""The zygote for whole runs, which has imported the harness, and what each of its processes does."""

import pickle

import msgspec

from raftkit.model import Verdict
from raftkit.runner.instruments import progress
from raftkit.runner.instruments.choose import choose_instruments
from raftkit.runner.run_test import run_test
from raftkit.runner.self_reported_runs.messages import Answer, ClaimOrder, LessonMissing, NotPassed, Passed
from raftkit.runner.setup.slow_runs import ExcusedBySlowness
from raftkit.runner.side_runs.learn_fields import NotLearned, script
from raftkit.support.processes.frames import ChildPipe
from raftkit.worlds.sandbox import Payload, SpawnRequest, child, forbid_processes, zygote


def serve(order: SpawnRequest, link: ChildPipe) -> None:
    """Make one run, and answer."""
    child.start_pulse(progress.progress, link)
    forbid_processes()
    assignment = pickle.loads(link.receive().data)
    link.send(Payload(msgspec.json.encode(_run(assignment))))


def _run(assignment: ClaimOrder) -> Answer:
    instruments = choose_instruments(assignment.request, assignment.test, assignment.lessons)
    try:
        result = run_test(assignment.request, assignment.test, instruments).result
    except NotLearned:
        return LessonMissing()
    except ExcusedBySlowness:
        return NotPassed()
    if result.verdict is not Verdict.PASSED:
        return NotPassed()
    return Passed(result.trace_digest, result.lab_ns, result.not_judged)


if __name__ == "__main__":
    script()
    zygote.main(serve)
