"""A thread that reads a field, lets others run, and acts on the old value is shown as that."""

import pytest
from watching import accusations, edited, go_lab, hint_of, marked, watch

from raftkit.model import CodeBasis, Failure
from raftkit.report.failure.source_listing import around_marked
from raftkit.trace import Started

pytestmark = pytest.mark.slow

CHECK = "            if self.role != LEADER:\n                return -1, self.current_term, False\n"
START = f"        with self._lock:\n{CHECK}"
APPEND = "self.log.append([Entry(self.current_term, command)])"
NAP = "time.sleep(3 if command == 7 else 0)"
LOCK = "        with self._lock:\n"
GETTER = "        if not self.get_state()[1]:\n            return -1, 0, False\n"


def shown(failure: Failure) -> list[str]:
    return [line.text.strip() for line in failure.code.lines]


@pytest.mark.parametrize(
    ("start", "check", "words"),
    [
        pytest.param(
            f"{START}            self._lock.release()\n            {NAP}\n            self._lock.acquire()\n",
            "if self.role != LEADER:",
            "released the lock at",
            id="release",
        ),
        pytest.param(
            f"{START}        {NAP}\n{LOCK}",
            "if self.role != LEADER:",
            "released the lock after",
            id="two-blocks",
        ),
        pytest.param(
            f"{GETTER}        {NAP}\n{LOCK}",
            "if not self.get_state()[1]:",
            "released the lock after",
            id="getter",
        ),
        pytest.param(
            f"{LOCK}            leads = self.role == LEADER\n        {NAP}\n"
            f"        if not leads:\n            return -1, 0, False\n{LOCK}",
            "leads = self.role == LEADER",
            "released the lock after",
            id="flag",
        ),
        pytest.param(
            f"        if self.role != LEADER:\n            return -1, 0, False\n        {NAP}\n{LOCK}",
            "if self.role != LEADER:",
            "let other threads run at",
            id="no-lock",
        ),
    ],
)
def test_each_form_of_a_gap_shows_the_check_and_the_change(tmp_path, start, check, words):
    failure = watch(edited(tmp_path, (START, start)), "TestDeposedInStart", tmp_path).blamed()
    assert (failure.code.basis, shown(failure)[0], marked(failure)) == (CodeBasis.STALE, check, APPEND)
    assert around_marked(failure.code, 2).lines[0].text.strip() == check
    assert (words in hint_of(failure), words in failure.explanation.broken_by) == (True, False)
    assert "stale" not in failure.code.headline
    assert ("role", "_observe_term") in [(fact.name, fact.function) for fact in failure.fields]
    assert failure.advice.endswith(f"again just before line {failure.code.line_to_mend[1]}")


def test_a_wrong_check_after_the_gap_is_not_called_stale(tmp_path):
    start = f"{START}        {NAP}\n{START.replace('!= LEADER', '== CANDIDATE')}"
    failure = watch(edited(tmp_path, (START, start)), "TestDeposedInStart", tmp_path).blamed()
    assert failure.code.basis is not CodeBasis.STALE


def test_a_crash_that_does_not_depend_on_the_changed_field_is_not_blamed_on_the_gap(tmp_path):
    start = f"{START}        {NAP}\n{LOCK}            self._others[9 if command == 7 else 0]\n"
    failure = watch(edited(tmp_path, (START, start)), "TestDeposedInStart", tmp_path).blamed()
    assert (failure.code.basis, hint_of(failure)) == (CodeBasis.CRASH, "")


def test_of_two_outdated_inputs_of_a_crash_the_checked_one_is_named(tmp_path):
    start = f"""{LOCK}            note = self.current_term
{START}        {NAP}
{LOCK}            self._others[0 * note + (0 if self.role == LEADER else 9)]
"""
    failure = watch(edited(tmp_path, (START, start)), "TestDeposedInStart", tmp_path).blamed()
    assert (failure.code.basis, failure.explanation.cause) == (CodeBasis.CRASH, "stale_check")
    assert " read role at line " in hint_of(failure)


def test_a_gap_before_a_new_term_is_marked_there_and_not_at_a_later_check(tmp_path):
    methods = """def _stand_again(self):
        with self._lock:
            if self.role != CANDIDATE:
                return
        time.sleep(0.05)
        with self._lock:
            self.current_term += 1
            self._save()
            self._observe_term(0)

    def _note_match("""
    start = (
        "self._count_vote(self._me)\n",
        "self._count_vote(self._me)\n        threading.Thread(target=self._stand_again).start()\n",
    )
    failure = watch(edited(tmp_path, start, ("def _note_match(", methods)), "TestAgree", tmp_path).blamed()
    assert (failure.code.basis, marked(failure)) == (CodeBasis.STALE, "self.current_term += 1")


def test_a_stale_role_is_not_blamed_for_a_crash_on_a_term_that_was_read_anew(tmp_path):
    start = f"{START}        {NAP}\n{LOCK}            self._others[9 * self.current_term if command == 7 else 0]\n"
    failure = watch(edited(tmp_path, (START, start)), "TestDeposedInStart", tmp_path).blamed()
    assert (failure.code.basis, hint_of(failure)) == (CodeBasis.CRASH, "")


@pytest.mark.parametrize(("changed", "is_named"), [(0, True), (1, False)], ids=["own", "other"])
def test_only_the_next_index_of_the_threads_own_follower_goes_stale(tmp_path, changed, is_named):
    methods = f"""def _probe(self, peer):
        if self.next_index[peer] > self.floor:
            threading.Thread(target=self._move).start()
            time.sleep(0.02)
            wanted = self.next_index[peer]
            self._others[wanted - self.floor]

    def _move(self):
        self.next_index[self._others[{changed}]] = 2
        self.floor = 90

    def _note_match("""
    start = (
        f"{START}            {APPEND}\n            self.floor = 0\n            self._probe(self._others[0])\n"
    )
    raft = edited(tmp_path, (START, start), ("def _note_match(", methods))
    failure = watch(raft, "TestOneCommand", tmp_path).blamed()
    assert failure.code.basis is CodeBasis.CRASH
    assert "floor" in hint_of(failure)
    assert ("next_index" in hint_of(failure)) == is_named


def test_an_answer_that_is_held_up_behind_its_unlock_is_not_wrong(tmp_path):
    answer = "self.log.last_index, self.current_term, True"
    late = (f"return {answer}", f"answer = {answer}\n        {NAP}\n        return answer")
    run = watch(edited(tmp_path, late), "TestDeposedInStart", tmp_path)
    history = run.history()
    assert any(mark.shows(Started) and mark.event.term < mark.state.term for mark in history.emitted)
    assert accusations(history) == []


@pytest.mark.nightly
def test_a_candidate_that_leads_after_a_gap_is_not_told_to_add_the_check_that_it_has(tmp_path):
    gap = "rf.mu.Unlock()\ntime.Sleep(time.Duration(rand.Intn(400)) * time.Millisecond)\nrf.mu.Lock()"
    lab = go_lab(
        tmp_path,
        ("// RequestVoteArgs, Figure 2.", 'import ("math/rand"; "time")'),
        ("if rf.isMajority(*votes) {", f"if *votes == len(rf.peers)/2+1 {{\n{gap}"),
    )
    failure = watch(lab, "2A::TestManyElections2A", tmp_path, seed=10).blamed()
    assert shown(failure)[1:] == ["rf.mu.Unlock()", "rf.mu.Lock()", "rf.lead()"]
    assert [line.values for line in failure.code.lines[:3]] == ["t=0.37822s", "t=0.37822s", "t=0.76922s"]
    assert marked(failure) == "rf.lead()"
    assert (failure.fields[0].name, failure.fields[0].text) == ("currentTerm", "1 → 2 at t=0.699536s")
    assert failure.explanation.broken_by.endswith(
        "it was never a candidate in that term, and voted for S5. Nobody voted for S2"
    )
    assert "its own" not in failure.observed
