"""Takes the workers' results in any order, and settles them in suite order. It writes and prints nothing."""

from pathlib import Path
from typing import NamedTuple

from raftkit.model import Failure, Result, Verdict
from raftkit.pytest_plugin.results.message import ResultMessage, RunOverview
from raftkit.runner.child.client import without_cause
from raftkit.runs.batch.record.result_order import ResultOrder
from raftkit.suite import load_suite

_AT_THE_END = 1_000_000
"""Places in suite order for results that came without one."""


class News(NamedTuple):
    """The places in suite order whose verdicts now stand, and those whose results are now settled."""

    verdict_places: list[int]
    settled_places: list[int]


class Ledger:
    """The results of one run, each by its place in suite order.

    A failure comes twice: first with its verdict alone, and then with its cause. So there are two queues, and the
    line of a failure need not wait for its explanation. Each queue also applies the total limit, which can turn a pass
    into *timed out* or *not run*.

    Attributes:
        suites: The suite of each place.
        folders: The name of the folder of each place.
    """

    def __init__(self, total_ns: int, overview: RunOverview) -> None:
        self.overview = overview
        self.suites: dict[int, str] = {}
        self.folders: dict[int, str] = {}
        self._results = ResultOrder(total_ns)
        self._verdicts = ResultOrder(total_ns)
        self._places_with_verdict: set[int] = set()
        self._unexplained: dict[str, ResultMessage] = {}
        """The failures that their workers are explaining, by pytest's node ids."""
        self._ended_nodes: set[str] = set()

    # --- results come in ---

    def add(self, nodeid: str, message: ResultMessage) -> News:
        """Take a result. An early failure gives its verdict, but waits for its explained form."""
        self.overview = message.overview
        self.suites[message.order] = message.suite
        self.folders[message.order] = message.folder
        verdicts = self._add_verdict(message.order, message.result)
        if message.is_early:
            self._unexplained[nodeid] = message
            return News(verdicts, [])
        self._unexplained.pop(nodeid, None)
        self._ended_nodes.add(nodeid)
        return News(verdicts, self._results.add(message.order, message.result))

    def add_lost(self, suite: Path, nodeid: str, usual_seed: int, details: str) -> News:
        """Record an error for a test whose worker died, unless its verdict has come before that."""
        if nodeid in self._ended_nodes:
            return News([], [])
        if nodeid in self._unexplained:
            return News([], self._give_up_cause(nodeid))
        result = _result_of_lost_test(suite, nodeid, usual_seed, details)
        order = _AT_THE_END + len(self.suites)
        self.suites[order] = str(suite)
        self.folders[order] = f"{result.id}-{result.seed}"
        return News(self._add_verdict(order, result), self._results.add(order, result))

    def give_up_causes(self) -> News:
        """Let all verdicts stand, and take the early failures as they are: no worker will send any more."""
        verdicts = self._verdicts.close()
        settled = []
        for nodeid in list(self._unexplained):
            settled += self._give_up_cause(nodeid)
        return News(verdicts, settled)

    def settle_rest(self) -> News:
        """Settle the results that wait for an earlier one, which will never come."""
        return News([], self._results.close())

    def _add_verdict(self, order: int, result: Result) -> list[int]:
        if order in self._places_with_verdict:
            return []
        self._places_with_verdict.add(order)
        return self._verdicts.add(order, result)

    def _give_up_cause(self, nodeid: str) -> list[int]:
        message = self._unexplained.pop(nodeid)
        return self._results.add(message.order, without_cause(message.result, "its process was stopped"))

    # --- what is known ---

    @property
    def verdicts(self) -> dict[int, Result]:
        """The results whose verdicts stand, as they first came."""
        return self._verdicts.final

    @property
    def settled(self) -> dict[int, Result]:
        """The results that are settled, in suite order. The search for a failure's line replaces its result here."""
        return self._results.final

    @property
    def known(self) -> dict[int, Result]:
        """All results, also those that wait for an earlier one or for their cause."""
        early = {message.order: message.result for message in self._unexplained.values()}
        return self._results.known | early

    @property
    def results(self) -> list[Result]:
        """The settled results, without their places."""
        return list(self.settled.values())

    @property
    def with_suites(self) -> list[tuple[str, Result]]:
        """The same, each with its suite."""
        return [(self.suites[order], result) for order, result in self.settled.items()]

    @property
    def closed_accounts(self) -> list[str]:
        """The accounts whose total limit is used up: of a seed, or of its storms."""
        return list(self._results.closed_accounts)


def _result_of_lost_test(suite: Path, nodeid: str, usual_seed: int, details: str) -> Result:
    """Only the node id is left of it: ``2A.yaml::TestX[7]``, or without the seed if the run has only one."""
    test_id, _, seed = nodeid.partition("::")[2].rstrip("]").partition("[")
    test = next(test for test in load_suite(str(suite)).tests if test.id == test_id)
    reason = "pytest's worker process died while it ran this test"
    return Result(
        id=test.id,
        part=test.part,
        title=test.title,
        servers=test.servers,
        verdict=Verdict.ERROR,
        seed=int(seed) if seed else usual_seed,
        reason=reason,
        failure=Failure(
            kind="HarnessFault",
            summary=reason,
            advice="run the test again with fewer jobs (-j 1): the machine may have had too little memory",
            details=details,
        ),
    )
