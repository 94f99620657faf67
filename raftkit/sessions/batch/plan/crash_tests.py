"""raftkit's own tests in a batch of ``gotest``: the suite ``saves``, and one scenario of refused votes.

They are stored as ``stress`` would store them.
"""

import os
from dataclasses import replace

import msgspec

from raftkit.errors import ContractError
from raftkit.model import CHAOS, SAVES, Limits, RunMode
from raftkit.runner.gotest.labs import find_package, is_service, raft_beside
from raftkit.runner.repeating.tested_source import Implementation, SourceScope
from raftkit.sessions.batch.plan.spec import BatchSpec, PlannedTest
from raftkit.support.paths import impls_dir, suites_dir

WITHOUT_SNAPSHOTS, WITH_SNAPSHOTS = CRASH_TESTS = "TestCrashAfterEachSave", "TestCrashAfterEachSnapshot"
REFUSED_VOTES = "TestRefusedVotesChaos"
SUITE_TESTS = (*CRASH_TESTS, REFUSED_VOTES)


def planned_crash_test(name: str) -> PlannedTest:
    """Describe one of them, without the time that reading a suite takes."""
    part, file = SAVES, f"{SAVES}.yaml"
    if name == REFUSED_VOTES:
        part, file = CHAOS, f"{CHAOS}/partitions.yaml"
    suite = str(suites_dir().resolve() / file)
    return PlannedTest(
        name=name, id=name, command=name, suite=suite, part=part, title=name, servers=3, cost=1.0
    )


def crash_mode(of_batch: RunMode, test: str) -> RunMode:
    """Return their mode. A gotest batch's other options are meant for the lab's own tests."""
    # That scenario ends with a warning, and not with a failure.
    fail_on_warnings = of_batch.fail_on_remarks and test == REFUSED_VOTES
    return RunMode(isolate=of_batch.isolate, fail_on_remarks=fail_on_warnings)


def crash_limits(of_batch: Limits) -> Limits:
    """Return their limits. A short ``--test-limit`` may suit the lab's own test, but would fail these."""
    return replace(of_batch, test_ns=Limits().test_ns, total_ns=Limits().total_ns)


def spec_of_run(spec: BatchSpec, test: PlannedTest) -> BatchSpec:
    """Return the spec by which a test's run is stored and repeated. These tests run the Raft below a service."""
    if not (spec.is_gotest and test.suite):
        return spec
    return msgspec.structs.replace(
        spec,
        versions=(_raft_of(spec),),
        tests=(test,),
        limits=crash_limits(spec.limits),
        mode=crash_mode(spec.mode, test.id),
        is_gotest=False,
    )


def _raft_of(spec: BatchSpec) -> Implementation:
    from raftkit.sessions.batch.plan.batch_tests import load_implementation  # slow to import

    lab = spec.versions[0]
    try:
        package = find_package(lab.spec, impls=impls_dir())
        raft = raft_beside(package)
        folder = str(raft.path.parent if raft else package.folder)
        named = os.path.relpath(folder, spec.started_in) if is_service(package) else lab.named
        return replace(load_implementation(folder, SourceScope(isolate=spec.mode.isolate)), named=named)
    except (
        ContractError
    ):  # the user may move or edit the lab during a gotest batch, which must still be counted
        return lab
