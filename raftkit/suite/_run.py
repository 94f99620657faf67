"""Runs the steps of a test against a cluster."""

from collections.abc import Callable

from raftkit.cluster import Cluster
from raftkit.cluster.clerks import Clerks
from raftkit.cluster.clients import Workload
from raftkit.cluster.faults import FaultInjector
from raftkit.cluster.raft_group import RaftGroup
from raftkit.contract import Edition
from raftkit.model import BehaviourWarning
from raftkit.suite._model import Test
from raftkit.suite._step import Context, StepMark, SuiteRun
from raftkit.suite.steps import clients, tasks


def run_steps(
    test: Test,
    cluster: Cluster,
    nemesis: FaultInjector,
    workload: Workload,
    *,
    group: RaftGroup,
    clerks: Clerks | None = None,
    on_step: Callable[[StepMark], None],
    on_warning: Callable[[BehaviourWarning], None] = lambda _: None,
    edition: Edition | None = None,
) -> None:
    """Run a test's steps, one after the other, in the task that calls.

    The cluster is already there, with the test's servers, network and service. Faults of its background
    come beside the steps, from the ``nemesis`` that faults among the steps come from, too. Every step
    is reported to ``on_step`` when it begins and when it has ended, also those that run in tasks of
    their own, and their warnings to ``on_warning``. At the end what still runs in the background is
    waited for, clients are stopped, and what a ``workload`` saw is judged.

    Steps allow what the tester of the lab's ``edition`` allows.

    Raises:
        RunFailed: A check failed; ``failure.where`` says at which step. When the suite itself went wrong,
            for example by dividing by zero, the kind is ``SuiteError`` and the verdict ``error``.
    """
    assert cluster.n == test.servers
    run = SuiteRun(
        test.id,
        test.suite,
        cluster,
        group,
        nemesis,
        workload,
        on_step,
        on_warning,
        edition or Edition(),
        clerks=clerks,
    )
    context = Context(run, {})
    for number, plague in enumerate(test.background, 1):
        plague.begin(context, str(number))
    context.run(test.steps)
    tasks.wait_for_background(context)
    clients.stop(context)
    workload.judge()
    if clerks is not None:
        clerks.judge()
