"""Less common forms of a wrong step get their own words, and lead to the edited line."""

import pytest
from watching import accusations, edited, marked, watch

pytestmark = pytest.mark.slow


def test_a_winner_that_raises_its_term_is_told_to_keep_it(tmp_path):
    edit = "self.role = LEADER\n", "self.current_term += 2\n            self.role = LEADER\n"
    failure = watch(edited(tmp_path, edit), "TestAgree", tmp_path).blamed()
    assert failure.explanation.cause == "elected_without_majority"
    assert "won term 1, and changed its term to 3 as it became the leader" in failure.explanation.broken_by
    assert marked(failure) == "self.current_term += 2"


def test_a_log_that_is_cut_without_a_new_start_is_not_said_to_be_uncut(tmp_path):
    cut = "self.log = Log(0, 0, self.log.between(index + 1, self.log.last_index))"
    edit = "self.log = self.log.compacted(index)\n", f"{cut}\n"
    run = watch(edited(tmp_path, edit), "TestSnapshot", tmp_path)
    failure = run.blamed()
    assert any("and did not change base_index" in text for text in failure.explanation.hints)
    assert not [text for text in accusations(run.history()) if "did not trim" in text]


def test_an_applier_that_has_returned_is_shown_where_it_ended(tmp_path):
    put = "self._apply_ch.put(message)\n"
    edit = put, f"{put}            if self.last_applied == 2:\n                return\n"
    failure = watch(edited(tmp_path, edit), "TestAgree", tmp_path).blamed()
    assert failure.explanation.cause == "not_applied"
    assert "The thread that last did this work ended in _run_applier" in failure.explanation.broken_by
    assert marked(failure) == "if self.last_applied == 2:"
