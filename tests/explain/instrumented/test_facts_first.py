"""A report shows what a traceback and a print would, who wrote each field, and only the student's own Raft."""

from dataclasses import replace

import pytest
from watching import edited, go_lab, hint_of, watch

from raftkit.invariants.recording.asides import without_asides
from raftkit.invariants.recording.program import Program
from raftkit.model import OracleSet
from raftkit.report.defects import find_defects
from raftkit.report.failure.short_failure import Detail, short_report
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.explaining.failure_signature import failure_signature

pytestmark = pytest.mark.slow

HELPERS = """
def max_of(a, b):
    if a > b:
        return a
    return b

def say(text):
    if text:
        print(text)

def last_log(log):
    print("asked")
    return log.last_index

def append_log(log):
    print("appends")
    log.entries.extend([])

def send_heartbeats():
    print("not written yet")

class Log"""


def test_two_callers_that_crash_in_one_accessor_are_two_defects(tmp_path):
    asks = "print('last words'); self.log.term_at(99); "
    records, keys = [], set()
    for line, function in (
        ("self._store(prev, entries)", "append_entries"),
        ("self.role = LEADER\n", "_count_vote"),
    ):
        raft = edited(tmp_path, (line, asks + line))
        run = watch(raft, "TestAgree", tmp_path)
        records.append(ReportedResult(result=replace(run.result, failure=run.blamed()), repeat=""))
        keys.add(failure_signature(run.result, str(raft)).key)
        caller = records[-1].failure.code.caller
        screen = " ".join(" ".join(short_report(records[-1], 80, Detail(source=1, prose=1))).split())
        assert function in caller.function
        assert f"called at line {caller.line} in {caller.function}" in screen
        assert "output last words" in screen
    assert (len(find_defects(records * 2)), len(keys)) == (2, 2)


def test_only_loggers_and_extremes_are_set_aside(tmp_path):
    calls = "say('hello'); max_of(1, last_log(self.log)); append_log(self.log); send_heartbeats()"
    raft = edited(tmp_path, ("\nclass Log", HELPERS), ("self._restore()\n", f"self._restore(); {calls}\n"))
    assert Program(without_asides(watch(raft, "TestAgree", tmp_path).recording)).asides == {"say", "max_of"}


def test_a_vote_whose_request_names_no_entry_is_judged_by_both_logs(tmp_path):
    raft = edited(
        tmp_path,
        ("last_log_index", "colour"),
        ("last_log_term", "flavour"),
        ("args.flavour", "99"),
    )
    failure = watch(raft, "2B::TestFailAgree2B", tmp_path, oracles=OracleSet.LAB).blamed()
    assert (failure.code.function, "but its own log ends at" in hint_of(failure)) == ("request_vote", True)


@pytest.mark.nightly
def test_a_write_after_a_lost_call_says_so_and_advises_no_clamp(tmp_path):
    lab = go_lab(
        tmp_path,
        ("} else if isAnswered && isAwaited {", "} else {"),
        (
            "rf.nextIndex[peer] = max(rf.matchIndex[peer]+1, rf.nextAfterConflict(reply))",
            "rf.nextIndex[peer]--",
        ),
        ("if rf.nextIndex[peer] <= rf.log.base() {", "if false {"),
    )
    failure = watch(lab, "2A::TestReElection2A", tmp_path).blamed()
    assert ("got no reply" in hint_of(failure), failure.advice) == (True, "")


@pytest.mark.nightly
def test_a_spare_entry_that_was_replaced_does_not_explain_a_lost_snapshot(tmp_path):
    lab = go_lab(
        tmp_path,
        ("{{Term: args.LastIncludedTerm}}}", "{{Term: args.LastIncludedTerm}, {}}}"),
        ("SaveRaftState(rf.encoded())", "SaveStateAndSnapshot(rf.encoded(), nil)"),
    )
    run = watch(lab, "2D::TestSnapshotInstallCrash2D", tmp_path, oracles=OracleSet.LAB)
    assert run.found_in_recording().name == "snapshot_not_saved"


@pytest.mark.nightly
def test_a_save_that_returns_early_is_shown_where_it_does(tmp_path):
    save = "rf.persister.SaveRaftState(rf.encoded())"
    lab = go_lab(tmp_path, (save, f"if rf.log.last() > 0 {{\nreturn\n}}\n{save}"))
    assert watch(lab, "2C::TestPersist12C", tmp_path).blamed().code.function == "persist"


def test_a_method_of_the_labs_persister_is_not_called_empty(tmp_path):
    lab = go_lab(tmp_path, ("if len(data) == 0 {", "if len(data) >= 0 {"))
    assert watch(lab, "2C::TestPersist12C", tmp_path).blamed().code.function == "readPersist"
