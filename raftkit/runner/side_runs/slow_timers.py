"""Finds out whether slow election timers are the reason why a test found no leader, or no agreement in time.

The trace shows only that no server asked for votes: a timer may be slow, or may have stopped. Two more runs tell these
apart. The first measures the timeouts, and the second repeats the test with clocks that are fast enough for them.
"""

from collections.abc import Callable
from dataclasses import replace

from raftkit.model import LARGEST_CLOCK_FACTOR, MS, SECOND, Clock, Failure, Result, RunMode
from raftkit.runner.assemble import assemble_side_run, run_unjudged
from raftkit.runner.recipe import implementation
from raftkit.runner.request import RunRequest
from raftkit.suite import Test
from raftkit.trace import Event, RpcSent, Trace

SLOW_NS = 2 * SECOND
"""With a longer timeout, one split vote uses up the 5 s that the tests wait for a leader."""
FITTING_NS = 1_100 * MS
"""The longest timeout at the recommended factor: a second, and some time to start."""
LONGEST_NS = 60 * SECOND
"""How long the servers are watched."""
FACTORS = (3, 5, 10, 20, 50, LARGEST_CLOCK_FACTOR)
SERVERS = 5
SEED = "slow timers"

_measured: dict[tuple[str, RunMode], list[int]] = {}
"""By the digest of an implementation: many tests of one run fail for the same reason."""


def with_slow_timers(
    failure: Failure, request: RunRequest, test: Test, run: Callable[[RunRequest], Result]
) -> Failure:
    """Name slow timers as the cause of a failure, if they are; otherwise return it unchanged."""
    if failure.explanation is None or request.mode.clock is Clock.REAL:
        return failure
    key = implementation("", request.implementation).digest, request.mode
    if key not in _measured:
        _measured[key] = _first_requests(request, test)
    waits = [ns * request.mode.clock_factor for ns in _measured[key]]  # by the servers' own clocks
    if len(waits) < SERVERS or max(_measured[key]) < SLOW_NS:
        return failure
    factor = next((each for each in FACTORS if max(waits) <= each * FITTING_NS), None)
    if factor is None:
        return failure
    faster = run(replace(request, mode=replace(request.mode, clock_factor=factor), trace_file=""))
    if faster.failure is not None and (
        failure.kind != "NoLeader" or faster.failure.kind == "NoLeader" or faster.verdict.is_inconclusive
    ):
        return failure
    shortest, longest = (f"{ns / SECOND:.1f}" for ns in (min(waits), max(waits)))
    span = longest if shortest == longest else f"{shortest} to {longest}"
    outcome = "passes" if faster.failure is None else f"ends with {faster.failure.kind} instead"
    cause = (
        f"The timers are too slow for this test: new servers wait {span} s before their first request. "
        f"With clocks {factor} times as fast, the test {outcome}."
    )
    return replace(
        failure,
        advice=f"add --clock-factor {factor} to test this Raft as it is, or choose election timeouts of 0.5 to 1 s",
        explanation=replace(
            failure.explanation, broken_by=cause, cause="slow_timers", servers=(), bare_cause=None, look=""
        ),
    )


def _first_requests(request: RunRequest, test: Test) -> list[int]:
    """Start servers that cannot reach each other; return when each sent its first request, if it did."""
    first: dict[int, int] = {}

    def note(event: Event) -> None:
        assert isinstance(event, RpcSent)
        first.setdefault(event.source, event.at_ns)

    def main() -> None:
        cluster.spawn(cluster.sleep, LONGEST_NS, name="limit")  # time must pass even if a constructor hangs
        cluster.boot()
        for server in range(SERVERS):
            cluster.disconnect(server)
        while len(first) < SERVERS:
            cluster.sleep(SECOND)

    trace = Trace()
    trace.subscribe(note, RpcSent)
    test = replace(test, servers=SERVERS, deviations=None, service="plain")
    cluster = assemble_side_run(request, test, SEED, trace).cluster
    run_unjudged(cluster.simulation, main, LONGEST_NS)
    return list(first.values())
