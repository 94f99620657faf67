"""Runs a test until a try counts, and explains its failure. This is what a runner child does for a request.

Mostly the first try counts. A try is dropped for one of three reasons:

1. A message has field names that raftkit does not know. A side run learns what they mean, and the test begins again.
2. The try had injected pauses, and failed in a way that slowness can excuse. The test begins again without them.
3. An oracle has missed a save, but a clone of the server does not confirm that. The test begins again.

Every change must keep these invariants:

- A dropped try leaves no verdict and no trace. It only changes what the next try begins with.
- The verdict is that of the try that counts. Nothing after ``on_failure`` changes it: explaining and side runs only
  add a cause, warnings, or the failure of a side run, which has a field of its own.
"""

import os
from collections.abc import Callable, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from raftkit.contract import WATCHING_ADAPTER_FILE, has_own_service
from raftkit.errors import ContractError
from raftkit.model import SIMULATOR_VERSION, Result
from raftkit.runner.explaining.explained import explained
from raftkit.runner.instruments.choose import choose_instruments
from raftkit.runner.instruments.instrument import Instrument
from raftkit.runner.instruments.missed_saves import MissedSaves
from raftkit.runner.instruments.server_output import OnLog, ServerOutput
from raftkit.runner.judging.first_blame import with_first_blame
from raftkit.runner.judging.missed_saves import SaveExcused
from raftkit.runner.request import (
    Continuation,
    ForDebugger,
    ForDebugging,
    ForRecording,
    PauseChoice,
    RunRequest,
)
from raftkit.runner.run_test import EndedRun, run_test
from raftkit.runner.setup.find_test import find_test
from raftkit.runner.setup.slow_runs import ExcusedBySlowness, seed_of_places
from raftkit.runner.side_runs.learn_fields import Lessons, NotLearned, as_learning_run, is_learning
from raftkit.runner.side_runs.variations import RunVariations
from raftkit.suite import Test
from raftkit.support.paths import states_file
from raftkit.support.processes.own_work import drop_try, side_run

OnFailure = Callable[[Result], None]


def run_and_explain(
    original: RunRequest,
    *,
    on_log: OnLog | None = None,
    on_failure: OnFailure | None = None,
    instruments: Sequence[Instrument] = (),
    missed_saves: MissedSaves | None = None,
) -> Result:
    """Return the result of a request. A failure has the cause that its trace shows.

    Args:
        on_log: Gets each line that a server logs, as it happens.
        on_failure: Gets a failed result as soon as its verdict is known, before it is explained.
        instruments: These take part in each try, besides those that the request needs.
        missed_saves: That of an earlier run of the same request. The tries that it has excused are not made again.

    Raises:
        ContractError: The implementation cannot be plugged in.
    """
    test = find_test(original)
    if original.location.path.name == WATCHING_ADAPTER_FILE and not original.conditions.is_trial:
        raise ContractError(
            f"{WATCHING_ADAPTER_FILE} is left over from a `raftkit new` that was killed, and cannot be tested",
            advice="run `raftkit new --adapter .` again, which removes it",
        )
    if is_learning(original):
        original, test = as_learning_run(original, test)
    # The user may have named a service for a test of its Raft, or a Raft for a test of a service.
    request = original.fitted(has_clerks=test.clerks > 0)
    lessons = Lessons.for_test(request, test)
    _remove_old_states(request)

    # A debugger would stop at each breakpoint of a dropped try, and a continuation would branch off from the wrong run.
    # So for these two, side runs first find out which try will count.
    if isinstance(request.purpose, ForDebugger):
        for learning_test in lessons.tests:
            lessons.learn(learning_test)
    if isinstance(request.purpose, ForDebugging) or isinstance(request.change, Continuation):
        request = _rehearse_pauses(request, test)

    missed_saves = missed_saves or MissedSaves()
    request, ended = _try_until_one_counts(request, test, lessons, missed_saves, on_log, instruments)
    result = _with_cause(request, test, ended, on_failure)
    result = _with_side_runs(result, request, lessons)
    result = _with_version_note(result, test)
    return _with_stand_in_warning(result, original, request)


def _try_until_one_counts(
    request: RunRequest,
    test: Test,
    lessons: Lessons,
    missed_saves: MissedSaves,
    on_log: OnLog | None,
    given: Sequence[Instrument],
) -> tuple[RunRequest, EndedRun]:
    """Return the try that counts, with the request that repeats it at once."""
    output = ServerOutput(on_log, test.servers)
    while True:
        try:
            instruments = choose_instruments(request, test, lessons, missed_saves, output, *given)
            return request, run_test(request, test, instruments)
        except SaveExcused as excuse:
            _remove_trace(request)
            # The next try ignores such missed saves, and notes whether the clone has kept the promise or did not tell.
            missed_saves.excused[excuse.kind] = excuse.is_kept
        except NotLearned as unknown:
            _remove_trace(request)
            with side_run():
                lessons.learn(unknown.test)
        except ExcusedBySlowness:
            _remove_trace(request)
            request = request.under(pauses=PauseChoice.NONE)
            output = ServerOutput(on_log, test.servers)  # this is another run, so all its lines are new
        drop_try()


def _rehearse_pauses(request: RunRequest, test: Test) -> RunRequest:
    """Return the request without pauses if the try that counts has none. To find out, make the whole run once."""
    if seed_of_places(request, test) is None:
        return request  # this seed injects no pauses anyway
    with side_run():
        rehearsal = run_and_explain(request.varied(change=None))
    if rehearsal.slow_ns:
        return request
    return request.under(pauses=PauseChoice.NONE)


def _with_cause(request: RunRequest, test: Test, ended: EndedRun, on_failure: OnFailure | None) -> Result:
    """Return the result of a run. If it has failed, report that first, and then explain it from its trace."""
    result = ended.result
    if request.conditions.is_trial:
        return result
    if ended.trace_trouble:  # part of a trace would mislead the explainer
        return _with_warning(result, f"the trace of {test.id} is not complete: {ended.trace_trouble}")
    result = with_first_blame(result, request)
    if on_failure is not None and result.verdict.is_failure:
        on_failure(result)
    if isinstance(request.purpose, ForDebugging):
        return explained(result, request)  # more runs would disturb the session
    return explained(result, request, RunVariations(request, test, ended.folders, run_and_explain))


def _with_side_runs(result: Result, request: RunRequest, lessons: Lessons) -> Result:
    """Add what went wrong in the side runs that have learned the names in messages."""
    # Not every unknown field is listed as a skipped check. A run that was cut short might have explained one.
    if lessons.error and (result.not_judged or lessons.was_cut_short):
        result = _with_warning(result, lessons.error)
    if isinstance(request.purpose, ForDebugger | ForRecording):
        return result  # the run that it repeats has reported any failure there
    return replace(result, side_failure=lessons.find_failure(run_and_explain))


def _with_version_note(result: Result, test: Test) -> Result:
    """Say so if a test was written for the seeds of another simulator. It is stored data, so it runs all the same."""
    if test.schedule in (None, SIMULATOR_VERSION):
        return result
    note = f"{Path(test.suite).name} has `schedule: {test.schedule}`, but its seeds now give other runs"
    return _with_warning(result, note)


def _with_stand_in_warning(result: Result, original: RunRequest, fitted: RunRequest) -> Result:
    """Warn if the user's code lacks the half that the test is about, so that raftkit's own has run."""
    if fitted.implementation == original.implementation:
        return result
    service = original.location.service
    if service is None and not has_own_service(fitted.location):
        warning = "no key/value service was found beside this Raft, so raftkit's own service runs on it"
        return _with_warning(result, warning)
    if service is not None and service.on_reference:
        warning = (
            "this key/value service has no Raft of its own, so the Raft tests run on raftkit's reference "
            "implementation"
        )
        return _with_warning(result, warning)
    return result


def _with_warning(result: Result, warning: str) -> Result:
    return replace(result, warnings=(*result.warnings, warning))


def _remove_old_states(request: RunRequest) -> None:
    """Remove the servers' states that belong to the trace which this run replaces."""
    if request.trace_file:
        with suppress(OSError, ValueError):
            states_file(request.trace_file).unlink()


def _remove_trace(request: RunRequest) -> None:
    """Let the next try have a new file: the parent may still add lines of the first try to this one."""
    if os.path.isfile(request.trace_file):
        with suppress(OSError):
            os.unlink(request.trace_file)
