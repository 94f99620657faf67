"""Judges a run in which all steps have ended, and no rule has been broken so far.

Invariants: the oracles' last objections come first, so a broken rule fails even a run that is vacuous otherwise. A run
that has tested nothing passes only where the course's own tester would pass it, and then gets a warning. The checks
that kill the servers or ask what they have saved come last. Clones for a fixed first leader start earlier, because
their answer decides whether the run is vacuous. A debugged or checked run leaves out both.
"""

from collections.abc import Sequence
from dataclasses import replace

from msgspec import structs

from raftkit.contract.languages import Ability
from raftkit.errors import RunFailed
from raftkit.model import BehaviourWarning, Failure, OracleSet, Verdict
from raftkit.runner.judging.failures import with_threads
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.request import ForCheck, ForDebugger
from raftkit.runner.side_runs.first_leader_trial import is_fixed_leader, with_rival
from raftkit.runner.side_runs.saved_disks import side_run_of
from raftkit.runner.simulated_run import SimulatedRun
from raftkit.suite import PARTS
from raftkit.trace.conventions import Convention
from raftkit.worlds import AfterKillState


def judge_after_last_step(run: SimulatedRun) -> Judgement:
    """Return a pass, unless the run has tested nothing, or its servers leave something wrong behind.

    Raises:
        RunFailed: An oracle objects to the run as a whole.
    """
    run.oracle_runner.at_end()
    _accept_fixed_first_leader(run)
    if untested := run.diagnosis.if_untested():
        if not _is_judged_as_by_course(run):
            return Judgement(*untested)
        run.cluster.warn(f"the course's tester passes this run, but it proves little: {untested[1].summary}")
    failure = _failure_of_servers(run)
    if failure is not None:
        return Judgement(Verdict.FAILED, replace(failure, where=run.diagnosis.where()))
    return Judgement(Verdict.PASSED)


def _accept_fixed_first_leader(run: SimulatedRun) -> None:
    """Count a first leader as elected if the design gives it all votes from the start."""
    facts = run.oracle_runner.facts
    if facts.unelected_leader is None:
        return
    # A debugger would stop in the clones, and a checked run has passed already.
    skips_clones = isinstance(run.request.purpose, ForDebugger | ForCheck)
    if skips_clones or is_fixed_leader(*facts.unelected_leader, run.test.servers, side_run_of(run)):
        # There is an unelected leader only if the election is the one required event that is still missing.
        facts.missing.clear()


def _is_judged_as_by_course(run: SimulatedRun) -> bool:
    """Whether a Go lab gets the verdict of its own tester, which does not ask what has happened in a run."""
    has_lab_checks = run.request.mode.oracles is OracleSet.LAB
    return has_lab_checks and run.edition.tester.is_of_course and run.test.part in PARTS


def _failure_of_servers(run: SimulatedRun) -> Failure | None:
    """Kill the servers, and ask clones of them what they have saved."""
    # A debugger would stop in the clones, and a checked run has had its verdict already.
    if isinstance(run.request.purpose, ForDebugger | ForCheck):
        return None
    if run.request.mode.oracles is OracleSet.ALL:
        return _failure_after_kill(run) or _failure_of_first_leader(run) or _broken_promise(run)
    if run.edition.tester.is_of_course:
        return stuck_kill(_kill_servers(run, measures_memory=False))
    return None


def _broken_promise(run: SimulatedRun) -> Failure | None:
    """Return what clones show. They rest on the same conventions as the oracle of that rule."""
    failure = run.promises.find_broken(lambda: side_run_of(run))
    if failure is None:
        return None
    oracle = "one_vote" if failure.kind == "VotedTwice" else "saved_first"
    return failure if run.oracle_runner.objections.stands(oracle, failure) else None


def _failure_of_first_leader(run: SimulatedRun) -> Failure | None:
    objections = run.oracle_runner.objections
    if objections.to_first_leader is None:
        return None
    failure = with_rival(objections.to_first_leader, run.test.servers, side_run_of(run))
    if failure is not None:
        objections.on_confirmed(Convention.FIRST_LEADER_IS_ELECTED)
    return failure


def _kill_servers(run: SimulatedRun, *, measures_memory: bool) -> list[AfterKillState]:
    """End all servers by ``kill()``, and return what is left of them.

    Raises:
        RunFailed: A Go lab has panicked. That ends the course's test program, and all tests that were still to come.
    """
    try:
        return run.cluster.world.kill_and_inspect(run.cluster.now_ns, holdings=measures_memory)
    except RunFailed as error:
        if run.edition.tester.is_of_course and error.failure.kind in ("Panic", "FatalError"):
            raise
        return []  # what else a killed server does harms no test


def _failure_after_kill(run: SimulatedRun) -> Failure | None:
    """End all servers by ``kill()``, and judge their threads and their memory."""
    if run.edition.is_app:  # it has no kill()
        return None
    now_ns = run.cluster.now_ns
    # A service has objects of its own, which must not be taken for entries that a snapshot should have freed.
    measures_memory = run.test.takes_snapshots and not run.test.clerks
    servers = _kill_servers(run, measures_memory=measures_memory)
    if failure := stuck_kill(servers):
        return failure
    if run.edition.allows_loops_after_kill:
        servers = [structs.replace(server, threads=[]) for server in servers]
    for warning in raising_starts(servers, now_ns):
        run.oracle_runner.step_warnings.add(warning)
    checks_memory = Ability.MEMORY_CHECK in run.request.location.language.can
    return stuck_start(servers) or run.oracle_runner.find_fault(servers, now_ns, checks_memory=checks_memory)


# Two calls are judged when a server ends: ``Kill`` itself, and the ``start`` that a test with pauses makes after it.
#
# The clients of the course's tests of churn can call a Raft that has just been killed. A lock that is never released
# hangs such a test, and is a bug in any design. An exception is only a warning: a library may say so that it has
# stopped.

_EXPECTED = "start() returns even after kill(): the course's churn tests can call it on a killed server"


def stuck_kill(remains: Sequence[AfterKillState]) -> Failure | None:
    """Return the failure of a Go lab whose ``Kill`` has not returned."""
    for left in remains:
        if (thread := left.stuck_kill) is not None:
            failure = Failure(
                kind="KillNeverReturned",
                summary=f"Kill of server {thread.server} does not return",
                expected="Kill returns: the course's tester waits for it at each crash, and at the end of each test",
                advice="only set a flag or close a channel in Kill, and let each goroutine end when it sees that",
                servers=(thread.server,),
            )
            return with_threads(failure, [thread])
    return None


def stuck_start(remains: Sequence[AfterKillState]) -> Failure | None:
    """Return the failure of the first server whose call still waits for a lock."""
    for left in remains:
        if left.stuck_start is not None:
            failure = Failure(
                kind="LockedAfterKill",
                summary=f"after kill(), start() of server {left.server} waits for a lock that is not released",
                expected=_EXPECTED,
                advice="look for a thread that exits or blocks after kill() while it still holds the lock",
                servers=(left.server,),
            )
            return with_threads(failure, [left.stuck_start])
    return None


def raising_starts(remains: Sequence[AfterKillState], now_ns: int) -> list[BehaviourWarning]:
    """Return a warning for each server whose call has raised."""
    return [
        BehaviourWarning(
            kind="RaisesAfterKill",
            summary="start() fails if it is called after kill()",
            expected=_EXPECTED,
            observed=f"server {left.server}: {left.start_raised}",
            advice="on a killed server, make start() report that the server is not the leader",
            at_ns=now_ns,
            servers=(left.server,),
        )
        for left in remains
        if left.start_raised
    ]
