"""The lab's limit of 600 s for all tests together, for every command that enforces it.

Virtual seconds are summed for each seed, as if its tests had run one after another. The test in which the sum crosses
the limit has timed out, unless it has failed by itself. No test after it counts, whatever is known about it already, so
the verdict does not depend on the number of cores. Each suite that is not the lab's has an *account* of its own.

With ``gotest --harsh``, the times are those of the runs without pauses. After ``--resume``, the recorded runs of a
seed count first, so another of its tests may be the one that crosses the limit.
"""

from dataclasses import replace

from raftkit.model import (
    CHAOS,
    DISK,
    KV,
    MEMBERS,
    READS,
    SAVES,
    SECOND,
    STORM,
    SWARM,
    TOTAL_LIMIT,
    Failure,
    Result,
    Verdict,
)

CHAOS_SHARE = 2
"""Times the total limit: the named scenarios take almost 600 s on a sound Raft that elects slowly."""


def account_of(part: str, seed: int) -> str:
    """The account on which a test's virtual seconds are summed."""
    return f"{part}-{seed}" if part in (STORM, SWARM, CHAOS, KV, READS, MEMBERS, DISK, SAVES) else str(seed)


class TotalLimit:
    """Sums up results, which must come in the order of the tests.

    Attributes:
        crossed_in: For each account that is used up, the test in which that happened.
    """

    def __init__(self, total_ns: int) -> None:
        self._total_ns = total_ns
        self._spent_ns: dict[str, int] = {}
        self.crossed_in: dict[str, str] = {}

    def limit_ns(self, part: str) -> int:
        """The limit of the account on which a part's tests are summed."""
        return self._total_ns * (CHAOS_SHARE if part == CHAOS else 1)

    def judge(self, result: Result) -> Result:
        """Count the time of a result, and return the result as it stands under the limit.

        A result that was judged before, as one from a journal, leaves the accounts as it did then.
        """
        account = account_of(result.part, result.seed)
        limit_ns = self.limit_ns(result.part)
        if account in self.crossed_in:
            return _not_run(result, limit_ns, self.crossed_in[account])
        before_ns = self._spent_ns.get(account, 0)
        self._spent_ns[account] = before_ns + _counted_ns(result)
        if self._spent_ns[account] <= limit_ns and not result.is_over_total_limit:
            return result
        self.crossed_in[account] = result.id
        return result if result.verdict.is_failure else _timed_out(result, limit_ns, before_ns)


def _counted_ns(result: Result) -> int:
    return result.lab_ns - result.slow_ns + result.unpaused_ns


def _timed_out(result: Result, limit_ns: int, before_ns: int) -> Result:
    limit = f"{limit_ns / SECOND:g} s"
    reason = f"the run reached its total limit of {limit} in this test (--total-limit changes it)"
    failure = Failure(
        kind=TOTAL_LIMIT,
        summary=reason,
        expected=f"all tests together take at most {limit} of virtual time",
        observed=f"{before_ns / SECOND:.1f} s for the tests before this one, "
        f"{_counted_ns(result) / SECOND:.1f} s for this one",
        advice="find the slowest tests: does it take too long to elect a leader, or to commit a command?",
    )
    return replace(
        result, verdict=Verdict.TIMED_OUT, reason=reason, failure=failure, lab_ns=limit_ns - before_ns
    )


def _not_run(result: Result, limit_ns: int, crossed_in: str) -> Result:
    reason = f"not run: the run reached its total limit of {limit_ns / SECOND:g} s in {crossed_in}"
    return Result(
        id=result.id,
        part=result.part,
        title=result.title,
        servers=result.servers,
        seed=result.seed,
        verdict=Verdict.NOT_RUN,
        reason=reason,
        failure=Failure(kind=TOTAL_LIMIT, summary=reason, advice="--total-limit changes the limit"),
    )
