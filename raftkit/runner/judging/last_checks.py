"""Judges a run in which all steps have ended, and no rule has been broken so far."""

from dataclasses import replace

from msgspec import structs

from raftkit.contract.languages import Ability
from raftkit.model import Failure, OracleSet, Verdict
from raftkit.runner.judging.judgement import Judgement
from raftkit.runner.judging.killed_calls import raising_starts, stuck_start
from raftkit.runner.purpose import ForCheck, ForDebugger
from raftkit.runner.simulated_run import SimulatedRun


def judge_after_last_step(run: SimulatedRun) -> Judgement:
    """Return a pass, unless the run has tested nothing, or its servers leave something wrong behind.

    Raises:
        RunFailed: An oracle objects to the run as a whole.
    """
    run.oracle_runner.at_end()
    if untested := run.diagnosis.if_untested():
        return Judgement(*untested)
    if _inspects_servers(run):
        failure = _failure_after_kill(run) or run.promises.find_broken(run.request, run.test)
        if failure is not None:
            return Judgement(Verdict.FAILED, replace(failure, where=run.diagnosis.where()))
    return Judgement(Verdict.PASSED)


def _inspects_servers(run: SimulatedRun) -> bool:
    """Whether the servers are killed, and copies of them are asked what they have saved."""
    # A debugger would stop in the copies, and a checked run has had its verdict already.
    if isinstance(run.request.purpose, ForDebugger | ForCheck):
        return False
    return run.request.mode.oracles is OracleSet.ALL


def _failure_after_kill(run: SimulatedRun) -> Failure | None:
    """End all servers by ``kill()``, and judge their threads and their memory."""
    if run.edition.is_app:  # it has no kill()
        return None
    now_ns = run.cluster.now_ns
    # A service has objects of its own, which must not be taken for entries that a snapshot should have freed.
    measures_memory = run.test.takes_snapshots and not run.test.clerks
    servers = run.cluster.world.kill_and_inspect(now_ns, holdings=measures_memory)
    if run.edition.allows_loops_after_kill:
        servers = [structs.replace(server, threads=[]) for server in servers]
    for remark in raising_starts(servers, now_ns):
        run.oracle_runner.step_remarks.add(remark)
    checks_memory = Ability.MEMORY_CHECK in run.request.location.language.can
    return stuck_start(servers) or run.oracle_runner.find_fault(servers, now_ns, checks_memory=checks_memory)
