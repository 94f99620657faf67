"""Results of older versions get today's fields from their texts; today's results are taken as they are."""

import msgspec

from raftkit.model import BareCause, Explanation, Failure
from raftkit.model.evidence import RaisedException
from raftkit.stored.failure import read_failure

RAISED = {
    "kind": "KeyError",
    "summary": "server 1 raised KeyError: 'a in b' in thread T",
    "observed": "KeyError in thread T",
    "details": "raft.py:9 in send\n    self.log[i]\n    where 6 items in self.log, i = 7\n",
    "explanation": {"source": "", "rule": "", "broken_by": "S1 at t=1.3015s"},
}


def test_an_old_exception_gets_its_message_its_values_and_its_moment() -> None:
    failure = read_failure(RAISED)
    assert failure is not None
    assert failure.any_evidence.exception == RaisedException("'a in b'", "6 items in self.log, i = 7")
    assert failure.explanation is not None
    assert failure.explanation.bare_cause == BareCause(1, 1_301_500_000)


def test_an_old_deadlock_gets_its_threads() -> None:
    details = (
        "server 0, thread 'a' waits for lock 1\n    raft.py:5 in f\nserver 0, thread 'b' waits for lock 2"
    )
    failure = read_failure({"kind": "Deadlock", "summary": "", "details": details})
    assert failure == Failure(kind="Deadlock", summary="", details=details, thread_lines=(0, 2))


def test_the_texts_of_a_new_failure_are_not_read() -> None:
    explanation = Explanation(source="", rule="", broken_by="S1 at t=1.301s")
    failure = Failure(kind="KeyError", summary="", details="    where i = 7\n", explanation=explanation)
    assert read_failure(msgspec.to_builtins(failure)) == failure


def test_other_json_is_no_failure() -> None:
    assert [read_failure(each) for each in (None, {}, [1], {"kind": 1})] == [None] * 4


def test_both_old_names_of_a_cause_get_todays_name() -> None:
    """The trace and the instrumented run of older versions had a name each for this bug."""
    for old_name in ("too_few_votes", "elected_by_few"):
        failure = read_failure({**RAISED, "explanation": {**RAISED["explanation"], "cause": old_name}})
        assert failure is not None
        assert failure.explanation is not None
        assert failure.explanation.cause == "elected_without_majority"


def test_the_only_finding_of_an_old_failure_is_among_its_findings():
    step = {"cause": "a", "text": "b", "advice": "", "code": {"file": "raft.py", "line": 1, "function": "f"}}
    failure = read_failure({**RAISED, "explanation": {**RAISED["explanation"], "unrelated": step}})
    assert [finding.text for finding in failure.explanation.findings] == ["b"]


def test_an_old_moment_says_whether_it_is_about_a_message():
    moments = [{"text": "S0 → S1 RequestVote"}, {"text": "S1 restarted"}]
    failure = read_failure({**RAISED, "explanation": {**RAISED["explanation"], "moments": moments}})
    assert [moment.is_about_message for moment in failure.explanation.moments] == [True, False]


def test_a_damaged_field_of_an_old_failure_is_no_crash():
    for damage in (None, 3, "text", [3], [{}], {"broken_by": 3, "cause": [], "moments": [{}, 3]}):
        for name in ("details", "summary", "explanation", "evidence"):
            stored = RAISED | {name: damage}
            assert read_failure(stored) is None or read_failure(stored).kind == "KeyError"
