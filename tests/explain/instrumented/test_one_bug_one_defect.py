"""One bug is one defect with one complete remedy, and a broken rule is a cause only if it leads to the failure."""

from pathlib import Path

import pytest
from watching import edited, go_lab, marked, watch

from raftkit.invariants.rules.requests import wrong_request
from raftkit.model import BugPattern, Failure, Result, Verdict, remedies
from raftkit.report.defects import find_defects, findings_in
from raftkit.report.reported_result import ReportedResult
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

HAND_OVER = "self._snapshot_to_apply = ApplyMsg(False, None, 0, True, data, term, index)"
PUT = "self._apply_ch.put(ApplyMsg(False, None, 0, True, data, term, index))"
COUNT, COMMIT = "self.last_applied = index", "self._commit(index)"
INSTALL = "        if index <= self.log.last_index and self.log.term_at(index) == term:\n"
MEDIAN = ("have[(len(have) - 1) // 2]", "have[len(have) // 2]")


def blamed(folder: Path, test: str, *edits: tuple[str, str]) -> Failure:
    return watch(edited(folder, *edits), test, folder).blamed()


def defects(*failures: Failure) -> list:
    results = (
        Result(id=f"Test{number}", part="2D", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
        for number, failure in enumerate(failures)
    )
    return find_defects(ReportedResult(result=result, repeat="") for result in results)


def unlocked(*statements: str) -> str:
    return "; ".join(("self._lock.release()", *statements, "self._lock.acquire()"))


@pytest.mark.nightly
def test_all_forms_of_a_handler_that_sends_its_snapshot_are_one_defect(tmp_path: Path) -> None:
    under_lock = blamed(tmp_path, "TestBusyService", (HAND_OVER, f"{COUNT}; {PUT}"))
    late = blamed(
        tmp_path, "TestSnapshot", (HAND_OVER, f"{COUNT}; {COMMIT}; {unlocked('time.sleep(1)', PUT)}")
    )
    set_back = blamed(
        tmp_path,
        "TestSlowFollower",
        (HAND_OVER, f"{COUNT}; {COMMIT}; {unlocked(PUT, 'time.sleep(1)')}; {COUNT}"),
    )
    assert (under_lock.kind, late.kind) == ("Deadlock", "AppliedOutOfOrder")
    assert PUT in marked(late)
    for failure in (under_lock, late, set_back):
        assert failure.code.pattern is BugPattern.SNAPSHOT_SENT_BY_HANDLER
        assert failure.advice.endswith(remedies.SNAPSHOT_BY_APPLIER)
        assert not any(text in failure.explanation.broken_by for text in failure.explanation.also_seen)
    assert len(defects(under_lock, late, set_back)) == 1


def test_a_snapshot_that_gets_old_on_its_way_from_the_handler_is_not_blamed_on_its_message(
    tmp_path: Path,
) -> None:
    send = "self._apply_ch.put(message)"
    build = "message = ApplyMsg(snapshot_valid=True, snapshot=data, snapshot_term=term, snapshot_index=index)"
    first = f"{build}\n        {send}\n        {COUNT}; {COMMIT}\n        {unlocked('time.sleep(1)', send)}"
    failure = blamed(tmp_path, "TestSlowFollower", (HAND_OVER, first))
    assert (failure.kind, build in marked(failure)) == ("SnapshotWentBack", False)
    assert any(send in line.text for line in failure.code.lines)
    assert failure.code.pattern is BugPattern.SNAPSHOT_SENT_BY_HANDLER


def test_a_snapshot_that_was_old_when_it_came_needs_a_check_and_not_another_sender(tmp_path: Path) -> None:
    call = "        reply = self._peers[peer].call(method, args)\n"
    again = "threading.Timer(1, self._peers[peer].call, (method, args)).start()"
    failure = blamed(
        tmp_path,
        "TestSlowFollower",
        (call, f"{call}        if reply and method == 'install_snapshot': {again}\n"),
        ("args.last_included_index > self.commit_index", "True"),
        (INSTALL, "        if False:\n"),
        (HAND_OVER, f"{COUNT}; {PUT}"),
    )
    assert (failure.kind, failure.code.pattern) == ("SnapshotWentBack", None)
    assert "ignore" in failure.advice


def test_a_snapshot_that_nobody_sends_is_not_blamed_on_a_handler_that_sends(tmp_path: Path) -> None:
    failure = blamed(tmp_path, "TestSnapshot", (HAND_OVER, COUNT))
    assert (failure.explanation.cause, failure.code.pattern) == ("snapshot_overtaken", None)


def test_an_applier_that_holds_its_lock_is_not_told_just_to_release_it(tmp_path: Path) -> None:
    failure = watch(impls_dir() / "mutants" / "holds_lock_over_put.py", "TestBusyService", tmp_path).blamed()
    assert (failure.advice, failure.code.pattern) == (remedies.ONE_APPLIER, None)


def test_a_deposed_leader_is_one_defect_whichever_request_it_builds(tmp_path: Path) -> None:
    mutant = impls_dir() / "mutants" / "goes_on_after_it_steps_down.py"
    runs = ("TestOldLeader", 1), ("chaos/crashes::TestCrashAfterInstallChaos", 9)
    failures = [watch(mutant, test, tmp_path, seed).blamed() for test, seed in runs]
    assert len({failure.code.line for failure in failures}) == 2
    assert {failure.advice for failure in failures} == {remedies.BUILD_AS_LEADER}
    assert len(defects(*failures)) == 1


def test_a_follower_that_has_never_led_is_no_deposed_leader(tmp_path: Path) -> None:
    failure = blamed(
        tmp_path, "TestAgree", ("self.role == LEADER\n", "self.role != CANDIDATE and self.current_term > 0\n")
    )
    assert (failure.explanation.cause, failure.code.pattern) == ("acted_as_leader", None)


@pytest.mark.parametrize("hint", ["", "peer_index", "match_index"])
def test_a_median_for_odd_numbers_is_blamed_whatever_unset_numbers_the_reply_has(
    hint: str, tmp_path: Path
) -> None:
    failure = blamed(tmp_path, "TestFourServers", MEDIAN, ("conflict_index", hint or "conflict_index"))
    assert (failure.code.pattern, MEDIAN[1] in marked(failure)) == (BugPattern.HALF_AS_MAJORITY, True)
    assert "3 of 4" in failure.advice


def test_less_than_half_is_no_matter_of_the_median(tmp_path: Path) -> None:
    failure = blamed(tmp_path, "TestAgree", (MEDIAN[0], "have[-1]"))
    assert (failure.explanation.cause, failure.code.pattern) == ("committed_without_majority", None)


@pytest.mark.nightly
def test_a_cut_on_one_server_is_not_the_cause_of_a_gap_on_another(tmp_path: Path) -> None:
    drops_tail = (INSTALL, "        was_empty = not self.log.last_index\n        if False:\n")
    keeps_snapshot = (
        HAND_OVER,
        f"{HAND_OVER}\n        if was_empty: {COUNT}; self._snapshot_to_apply = None",
    )
    sends_again = ("self.next_index[peer] = last + 1", "pass")
    failure = blamed(tmp_path, "TestTwoSnapshots", drops_tail, keeps_snapshot, sends_again)
    told = failure.explanation
    assert (told.cause, told.servers) == ("snapshot_overtaken", failure.servers)
    assert (told.unrelated.cause, told.unrelated.code.function) == ("entry_deleted", "_install")
    assert "keep the later entries" in told.unrelated.advice
    assert [each.failure.code for each in findings_in(defects(failure))] == [told.unrelated.code]


def test_a_snapshot_that_is_installed_after_its_save_is_blamed_on_that_save(tmp_path: Path) -> None:
    save = "        self._save(data)\n"
    failure = blamed(tmp_path, "TestInstallAndRestart", (save, ""), (INSTALL, save + INSTALL))
    assert (failure.explanation.cause, marked(failure)) == ("saved_before_cut", save.strip())


def test_a_late_request_is_held_against_the_log_of_its_term_in_the_past_tense(tmp_path: Path) -> None:
    call = "        reply = self._peers[peer].call(method, args)\n"
    late = (
        "        if [entry.command for entry in getattr(args, 'entries', ())] == [7]:\n"
        "            time.sleep(3)\n"
        "            args.entries = self.log.between(args.prev_log_index + 1, args.prev_log_index + 1)\n"
    )
    run = watch(edited(tmp_path, (call, late + call)), "TestOverwrittenRequest", tmp_path)
    text = next(wrong_request(run.history())).text
    assert text.endswith(
        "the sender's log had term 1 at index 2 while in term 1. The request contains the entries that later overwrote that log"
    )


@pytest.mark.nightly
def test_a_send_that_a_slow_place_holds_is_not_taken_for_the_one_that_overtakes_it(tmp_path: Path) -> None:
    lab = go_lab(
        tmp_path,
        ("rf.installed = &ApplyMsg{", "message := ApplyMsg{"),
        (
            "\t}\n\trf.changed.Broadcast()\n}\n\n// follows",
            "\t}\n\trf.mu.Unlock()\n\trf.out <- message\n\trf.mu.Lock()\n}\n\n// follows",
        ),
        ("\tdead      int32", "\tdead      int32\n\tout       chan ApplyMsg"),
        ("votedFor: -1,", "votedFor: -1, out: applyCh,"),
    )
    failure = watch(lab, "swarm::TestAimedSnapshots1", tmp_path).blamed()
    assert (marked(failure), failure.code.pattern) == (
        "rf.out <- message",
        BugPattern.SNAPSHOT_SENT_BY_HANDLER,
    )


def test_an_old_request_with_a_new_term_is_blamed_on_that_term(tmp_path: Path) -> None:
    mutant = impls_dir() / "mutants" / "retries_in_a_later_term.py"
    failure = watch(mutant, "storm::TestMinorityStorm", tmp_path).blamed()
    assert (marked(failure), failure.advice) == ("args.term = self.current_term", remedies.BUILD_AS_LEADER)


@pytest.mark.nightly
def test_a_wrong_write_that_a_crash_is_computed_from_is_its_hint(tmp_path: Path) -> None:
    mutant = impls_dir() / "mutants" / "takes_in_a_match_without_a_lock.py"
    failure = watch(mutant, "chaos/late::TestOldAcknowledgementChaos", tmp_path).blamed()
    assert (failure.kind, failure.code.function) == ("IndexError", "term_at")
    assert f"({mutant.name}:" in failure.explanation.broken_by
    assert (failure.explanation.cause, failure.explanation.unrelated) == ("wrong_match", None)
