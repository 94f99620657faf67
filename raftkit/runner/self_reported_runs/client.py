"""The runner child's side: starts the process of a whole run, watches it, and checks the form of its claim."""

import pickle
from dataclasses import replace

from raftkit.contract import locate
from raftkit.errors import RunFailed
from raftkit.model import Result, Verdict
from raftkit.runner.instruments import progress
from raftkit.runner.request import RunRequest
from raftkit.runner.self_reported_runs.messages import (
    Answer,
    ClaimOrder,
    LessonMissing,
    NotPassed,
    Passed,
    read_answer,
)
from raftkit.runner.setup.find_test import find_test
from raftkit.runner.setup.isolation import hidden_from, shared_watchdog
from raftkit.runner.side_runs.learn_fields import Lessons
from raftkit.suite import Test
from raftkit.worlds.sandbox import Payload, SandboxProcess, spawn_request_for, zygote_for

ZYGOTE = "raftkit.runner.self_reported_runs.zygote"
CPU_SHARE = 0.25
"""Of the test's limit. Servers need more time in processes of their own, so a run near the limit must be made there."""


class _WholeRunProcess(SandboxProcess):
    """Its only signs of life are beats, so they must count on a busy machine, too.

    It has less processor time in the same proportion, so false beats delay a grading no longer than in the usual way.
    """

    busy_share = CPU_SHARE * SandboxProcess.busy_share


def claim_run(request: RunRequest) -> Result:
    """Return the claim that a run passes, or else the verdict *error*, which says nothing about the implementation."""
    test = find_test(request)
    lessons = Lessons.for_test(request, test)
    while isinstance(answer := _ask(request, test, lessons), LessonMissing) and lessons.missing:
        lessons.learn(lessons.missing[0])
    unclaimed = Result(id=test.id, part=test.part, title=test.title, verdict=Verdict.ERROR, seed=request.seed)
    if not isinstance(answer, Passed) or answer.lab_ns > request.limits.test_ns:
        return unclaimed
    return replace(
        unclaimed,
        verdict=Verdict.PASSED,
        trace_digest=answer.trace_digest,
        lab_ns=answer.lab_ns,
        not_judged=answer.not_judged,
    )


def _ask(request: RunRequest, test: Test, lessons: Lessons) -> Answer:
    # Apart, each process has a copy of what the servers share here: a claim must not pass where the usual way fails.
    memory = request.limits.memory_bytes // (test.servers if request.mode.apart else 1)
    limits = replace(request.limits, cpu_seconds=CPU_SHARE * request.limits.cpu_seconds, memory_bytes=memory)
    make_watchdog = shared_watchdog(limits)
    location, instrument = locate(request.implementation), request.mode.instrumentation
    order = spawn_request_for(location, "", limits, hidden_from(request), instrument=instrument)
    inside = replace(request, trace_file="", mode=replace(request.mode, isolate=False))
    question = Payload(pickle.dumps(ClaimOrder(inside, test, lessons.detached())))
    process = _WholeRunProcess(order, limits, make_watchdog, zygote_for(ZYGOTE))
    with progress.reported_by(lambda: process.progress):
        try:
            return read_answer(process.ask(question, (Payload,)).data)
        except RunFailed:
            return NotPassed()
        finally:
            process.end()
