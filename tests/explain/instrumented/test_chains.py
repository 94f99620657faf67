"""In a Raft with several bugs, the cause is the one that the failure leads back to. The others are findings."""

from dataclasses import replace
from pathlib import Path

import pytest
from watching import edited, hint_of, watch

from raftkit.explain.by_kind import WRONG_VALUE
from raftkit.invariants.rules.applying import wrong_applies
from raftkit.model import Explanation, Failure, OracleSet
from raftkit.report.timeline._page import _other_mistakes

pytestmark = pytest.mark.slow

CLEARS_VOTE = (
    "        self.role = FOLLOWER  # a candidate",
    "        self.voted_for = None\n        self.role = FOLLOWER  # a candidate",
)
NO_SAVE = (
    "self.log.append(entries[index - prev - 1 :])\n                self._save()",
    "self.log.append(entries[index - prev - 1 :])",
)
HIGH_MATCH = ("max(self.match_index[peer], index)", "max(self.match_index[peer], index, 1)")
WAITS_FOR_REPLY = ("self.match_index[peer] + 1)", "1)")
COUNTS_ITSELF_TWICE = ("have[(len(have) - 1) // 2]", "have[-1 if have[-1] > 2 else 1]")
RESENDS = [("self.next_index[peer] = last + 1", "pass"), WAITS_FOR_REPLY,
           ("if self.next_index[peer] <= self.log.last_index:", "if False:")]  # fmt: skip
NO_WAKE = ("self.commit_index = index\n        self._applier_wakes.notify()", "self.commit_index = index")


def blamed(folder, test, *edits):
    return watch(edited(folder, *edits), test, folder).blamed()


def test_a_wrong_value_that_has_come_right_is_a_finding_and_not_the_cause(tmp_path):
    # The heartbeats that follow the election put the right value back.
    edits = (
        ("self.match_index = [0] * len(self._peers)", "self.match_index = [2] * len(self._peers)"),
        (HIGH_MATCH[0], "index"),
        (
            "if index > self.commit_index and self",
            "if self.commit_index < index <= self.log.last_index and self",
        ),
    )
    told = blamed(tmp_path, "TestAgree", *edits, WAITS_FOR_REPLY, COUNTS_ITSELF_TWICE).explanation
    assert (told.cause, [each.cause for each in told.findings]) == (
        "committed_without_majority",
        ["wrong_match"],
    )


def test_a_step_that_follows_from_the_cause_is_no_finding(tmp_path):
    told = blamed(tmp_path, "TestAgree", HIGH_MATCH, WAITS_FOR_REPLY).explanation
    assert (told.cause, told.findings) == ("wrong_match", ())


def test_three_bugs_get_three_lines_and_three_remedies(tmp_path):
    raft = edited(tmp_path, CLEARS_VOTE, NO_SAVE, NO_WAKE)
    failure = watch(raft, "TestAgree", tmp_path, oracles=OracleSet.LAB).blamed()
    told = failure.explanation
    assert told.cause == "not_applied"
    assert [(each.cause, each.code.function) for each in told.findings] == [
        ("vote_cleared", "_follow"),
        ("not_saved", "_store"),
    ]
    assert all(each.advice for each in told.findings)
    assert told.unrelated == told.findings[0]
    on_page = _other_mistakes(failure)["findings"]
    # The cleared vote is a wrong line. The save is only missing.
    assert [any(row["mark"] == ">" for row in each["source"]) for each in on_page] == [True, False]


def test_a_next_index_that_stays_behind_does_not_hold_up_a_follower_that_has_all(tmp_path):
    assert blamed(tmp_path, "TestAgree", *RESENDS, NO_WAKE).explanation.cause == "not_applied"


def test_a_delay_is_the_cause_of_a_timeout_and_never_a_finding(tmp_path):
    run = watch(edited(tmp_path, NO_WAKE), "TestAgree", tmp_path)
    timeout = run.blamed()
    assert (timeout.explanation.cause, timeout.advice) == ("not_applied", "")
    assert (timeout.explanation.is_proved, timeout.code.is_hint, timeout.code.headline) == (False, True, "")
    assert "kill" not in [link.function for each in timeout.explanation.waits for link in each.chain]
    for variant in ("", WRONG_VALUE):
        check = Failure(
            kind="CheckFailed", summary="", variant=variant, explanation=Explanation(source="", rule="")
        )
        told = replace(run, result=replace(run.result, failure=check)).blamed().explanation
        (seen,) = told.also_seen
        assert (told.cause, told.findings, timeout.explanation.broken_by.startswith(seen)) == ("", (), True)


def test_a_wrong_value_is_not_the_cause_of_a_hang(tmp_path):
    run = watch(edited(tmp_path, HIGH_MATCH, WAITS_FOR_REPLY), "TestAgree", tmp_path)
    hang = Failure(kind="TestLimitExceeded", summary="", explanation=Explanation(source="", rule=""))
    told = replace(run, result=replace(run.result, failure=hang)).blamed().explanation
    assert (told.cause, "match_index" in told.also_seen[0]) == ("", True)


def test_a_save_that_erases_the_snapshot_is_blamed_and_not_the_applier(tmp_path):
    erases = (
        "self.log.append(entries[index - prev - 1 :])\n                self._save()",
        f"{NO_SAVE[1]}; self._save(b'')",
    )
    failure = blamed(tmp_path, "TestSnapshot", erases)
    assert (failure.code.function, "saved an empty snapshot" in hint_of(failure)) == ("_save", True)


def test_a_gap_in_what_is_applied_leads_back_to_the_entry_that_was_due(tmp_path):
    skips = (
        "self.commit_index = self.last_applied = self.log.base_index",
        "self.commit_index, self.last_applied = 0, 1",
    )
    gap = next(iter(wrong_applies(watch(edited(tmp_path, skips), "TestAgree", tmp_path).history())))
    assert list(gap.entries) == [1]


@pytest.mark.nightly
@pytest.mark.parametrize("has_other_requests", [False, True])
def test_refusals_get_no_advice_if_an_unknown_request_may_repair_the_log(tmp_path, has_other_requests):
    asks = (
        "threading.Thread(target=self._peers[peer].call, args=('mend', 'all')).start(); " * has_other_requests
    )
    failure = blamed(
        tmp_path,
        "TestRepair",
        ("self._send_from(peer, reply.conflict_index)", f"{asks}self.next_index[peer] = prev + 1"),
        (
            "    def get_state(",
            "    def mend(self, args: str) -> str:\n        return 'done'\n\n    def get_state(",
        ),
    )
    assert failure.explanation.cause == "refusals_repeat"
    assert bool(failure.advice) is not has_other_requests


def ordinary(folder, test, seed, *edits):
    """Explain a failure of the Raft in a student's style, with only the lab's own checks."""
    text = (Path(__file__).parents[3] / "bench" / "ordinary_raft.py").read_text()
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    (folder / "raft.py").write_text(text)
    return watch(folder / "raft.py", test, folder, seed, oracles=OracleSet.LAB).blamed().explanation


def test_of_two_fields_that_a_restart_loses_the_one_that_harms_is_named(tmp_path):
    lines = "self.currentTerm = currentTerm", "self.log = [LogEntry(*e) for e in entries]"
    told = ordinary(tmp_path, "2C::TestPersist12C", 1, *((line, "pass") for line in lines))
    assert (told.cause, "with a log" in told.broken_by, told.findings) == ("not_restored", True, ())


def test_a_lost_entry_does_not_explain_a_crash_before_the_start_of_the_log(tmp_path):
    no_save = ("[i:])\n                    self._persist()", "[i:])")
    from_zero = ("self.lastApplied = self.log[0].Index", "self.lastApplied = 0")
    told = ordinary(tmp_path, "TestSnapshot", 2, no_save, from_zero)
    assert (told.cause, [each.cause for each in told.findings]) == ("out_of_range", ["not_saved"])


def test_the_missing_save_is_that_of_the_entry_which_the_check_names(tmp_path):
    failure = blamed(tmp_path, "2C::TestPersist32C", NO_SAVE)
    assert failure.index == 2
    assert "set the entry at index 2" in failure.explanation.broken_by
