"""Finds the tests that have no result because saving or snapshots are not written. They earn no points.

With an empty ``snapshot`` method, ``TestSnapshotInit2D`` breaks no rule. It is vacuous with every seed, because no
server ever restarts from a snapshot. raftkit's own tests bring that about with each correct design.
"""

from collections.abc import Sequence
from functools import cache

from msgspec.structs import replace

from raftkit.commands.grade.gradebook import RunGrade
from raftkit.commands.grade.rubric import GradedTest
from raftkit.model import Verdict
from raftkit.oracles import describe_fact
from raftkit.runner.repeating.one_version import suite_text
from raftkit.suite import load_suite

_OWN_WORK = ("restarted_with_state", "restarted_with_snapshot", "snapshot_taken", "snapshot_installed")
"""The situations of ``must_happen`` that only the implementation can bring about."""


def with_unwritten(results: Sequence[tuple[GradedTest, tuple[RunGrade, ...]]]) -> list[tuple[RunGrade, ...]]:
    """Return each test's runs; mark those that missed such a situation, if no test of raftkit passed with it either."""
    ours = [(test, runs) for test, runs in results if test.is_raftkits]
    # A Raft may have snapshots although its service takes none, so each layer counts by itself.
    never = {(test.test.has_clerks, fact) for test, runs in ours for fact in _missed(runs)}
    for test, runs in ours if never else ():
        if any(run.has_passed for run in runs):
            never -= {
                (test.test.has_clerks, fact) for fact in _required(test.test.suite).get(test.test.id, ())
            }
    marked = []
    for test, runs in results:
        is_unwritten = any((test.test.has_clerks, fact) in never for fact in _missed(runs))
        marked.append(tuple(replace(run, is_unwritten=is_unwritten and run.is_vacuous) for run in runs))
    return marked


def _missed(runs: Sequence[RunGrade]) -> list[str]:
    vacuous = [run.broke for run in runs if run.verdict is Verdict.VACUOUS and run.broke]
    if not vacuous or any(run.has_passed or run.unjudged for run in runs):
        return []
    return [fact for fact in _OWN_WORK if all(describe_fact(fact) in broke.summary for broke in vacuous)]


@cache
def _required(suite: str) -> dict[str, tuple[str, ...]]:
    return {test.id: test.must_happen for test in load_suite(suite, text=suite_text(suite)).tests}
