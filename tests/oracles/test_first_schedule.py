"""An oracle judges no run of an earlier schedule: it could end a recorded run that went on."""

from dataclasses import replace

import pytest

from raftkit.errors import RunFailed
from raftkit.model import SCHEDULE, Quorum, RunMode
from raftkit.model.schedules import ScheduleChange
from raftkit.oracles import ORACLES
from raftkit.runner.gotest.tracing.judging import Judge
from raftkit.runner.judging.oracle_runner import OracleRunner
from raftkit.suite import Test as SuiteTest
from raftkit.trace import Trace, Warned

RELEASED = {
    1: (
        "election_safety", "elected", "terms_never_go_back", "one_vote", "up_to_date", "log_matching",
        "consistency_check", "promises_kept", "leader_completeness", "commit_safety", "one_change",
        "members_from_log", "saved_first", "saved_term", "fresh_reads", "compaction_frees", "heartbeats",
        "early_elections", "steps_down", "terms_in_replies", "rpc_flood", "nothing_runs_after_kill", "lock_over_call",
    ),
    4: ("futile_requests",),
    5: (),
    6: (),
    7: (),
    8: (),
    9: (),
}  # fmt: skip
"""The oracles that came with each schedule that a release has had. Never add a name to one of these rows."""
TEST = SuiteTest(id="", part="", title="", suite="", line=0, servers=3, steps=())


@pytest.mark.parametrize("name", ORACLES)
def test_an_oracle_states_its_first_schedule_and_a_new_one_joins_no_released_schedule(name):
    released = [schedule for schedule, names in RELEASED.items() if name in names]
    allowed = released or range(max(RELEASED) + 1, SCHEDULE + 1)
    assert vars(ORACLES[name])["came_with"].since in allowed, 'see "Add a check" in CONTRIBUTING.md'


class NewOracle:
    came_with = ScheduleChange(SCHEDULE + 1)
    judges_safety = True
    needs = ()
    reads = (Warned,)

    def __call__(self, event):
        raise RunFailed.of("VotedTwice", "it objects to everything")


def fails_by_option(schedule: int, test: SuiteTest = TEST) -> bool:
    OracleRunner(test, trace := Trace(), RunMode(schedule=schedule), Quorum.of_size(3))
    try:
        trace.emit(Warned(0, ""))
    except RunFailed:
        return True
    return False


def fails_by_suite(schedule: int) -> bool:
    return fails_by_option(SCHEDULE + 1, replace(TEST, schedule=schedule))


def fails_in_gotest(schedule: int) -> bool:
    judge = Judge(trace := Trace(), 3, checks_order=True, schedule=schedule)
    trace.emit(Warned(0, ""))
    return judge.wrong_message is not None


@pytest.mark.parametrize("fails", [fails_by_option, fails_by_suite, fails_in_gotest])
def test_a_new_oracle_judges_only_from_its_schedule_on(fails, monkeypatch):
    monkeypatch.setitem(ORACLES, "new", NewOracle)
    assert [fails(schedule) for schedule in (3, SCHEDULE, SCHEDULE + 1)] == [False, False, True]
