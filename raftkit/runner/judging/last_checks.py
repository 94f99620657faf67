"""Judges a run in which all steps have ended, and no rule has been broken so far.

Invariants: the oracles' last objections come first, so a broken rule fails even a run that is vacuous otherwise. A run
that has tested nothing passes only where the course's own tester would pass it, and then gets a warning. The checks
that kill the servers or start clones come last, and a debugged or checked run leaves them out.
"""

from dataclasses import replace

from msgspec import structs

from raftkit.contract.languages import Ability
from raftkit.errors import RunFailed
from raftkit.model import Failure, OracleSet, Verdict
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.judging.killed_calls import raising_starts, stuck_kill, stuck_start
from raftkit.runner.purpose import ForCheck, ForDebugger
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
