"""What the pass of a lab's own test would hide: a check that did not finish, or a reason for ``go test`` to fail.

A loop counts as polling once it has spun for a virtual second in all, in one test. A computation that is long enough
to be put to sleep can be taken for that. Loops are not checked with ``--real``.
"""

from collections.abc import Sequence

from raftkit.model import UNFINISHED_SEARCH, BehaviourWarning
from raftkit.runner.gotest.go_test_output import GoTestOutput
from raftkit.runner.gotest.notes import Note
from raftkit.runner.gotest.process import ProcessResult


def warnings_on(
    ended: ProcessResult, output: GoTestOutput, on_lab: Sequence[BehaviourWarning]
) -> tuple[BehaviourWarning, ...]:
    """Return the warnings about a run. With ``--fail-on-warnings``, the first one is its failure."""
    behaviour_warnings = []
    if (reason := ended.note(Note.UNFINISHED_SEARCH)) or output.search_gave_up:
        behaviour_warnings.append(_unfinished_search(reason, ended.lab_ns))
    behaviour_warnings += on_lab
    behaviour_warnings += [_polling_loop(place, ended.lab_ns) for place in ended.notes.get(Note.POLLING, ())]
    return tuple(behaviour_warnings)


def _unfinished_search(reason: str, at_ns: int) -> BehaviourWarning:
    return BehaviourWarning(
        kind=UNFINISHED_SEARCH,
        summary="a search for linearizability did not finish, so that history was not checked",
        expected="the tester finds an order of the clients' operations that explains their results",
        observed=reason or "the search reached the tester's time limit",
        advice="run the test with more seeds: the course's tester accepts a history that it could not check",
        at_ns=at_ns,
    )


def _polling_loop(place: str, at_ns: int) -> BehaviourWarning:
    return BehaviourWarning(
        kind="PollingLoop",
        summary=f"the loop at {place} polls without sleeping, so go test may fail",
        expected="a goroutine that has nothing to do sleeps or blocks, so that others can run",
        observed="the loop spun for at least a second in total. raftkit pauses such a loop, but under go "
        "test it uses a whole core, and can delay other goroutines",
        advice="sleep for about 10 ms in each iteration, without holding a lock, or wait on a sync.Cond or a channel",
        at_ns=at_ns,
    )
