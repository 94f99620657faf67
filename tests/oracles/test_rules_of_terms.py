"""The remarks on rules of Figure 2 that a run can break without harm."""

import pytest
from history import History, show

from raftkit.model import MS, Limits, Verdict
from raftkit.oracles import LogMatching, StepsDown, TermsInReplies
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir
from raftkit.support.paths import impls_dir
from raftkit.trace import FaultBegan, FaultEnded, RpcFailed


class Slow(History):
    """A history with pauses."""

    paused_ms = 0

    @property
    def now(self):
        return super().now + self.paused_ms * MS


def kinds(oracle, history):
    show(oracle, history.events)
    return [each.kind for each in oracle.behaviour_warnings.made.values()]


def beat(history, term):
    return history.send_append(0, 1, term, (0, 0), [])


def ballot(history, term):
    return history.stand(0, 1, term)


def snapshot(history, term):
    return history.send(0, 1, "install_snapshot", term=term, last_included_index=1)


def pre_vote(history, term):
    return history.send(0, 1, "request_vote", term=term, candidate_id=0, pre_vote=True)


def refused(send=beat, terms=(1, 1, 1), told=5, pause_ms=100, reply_ms=0, before=lambda history: None):
    history = Slow()
    for term in terms:
        before(history)
        call = history.deliver(send(history, term))
        history.paused_ms += reply_ms
        history.answer(history.reply(call, term=told, success=False, vote_granted=False))
        history.paused_ms += pause_ms
    return kinds(StepsDown(), history)


def fault(kind, server):
    return lambda history: history.add(FaultBegan(history.now, 1, kind, "", 1, [server]))


@pytest.mark.parametrize(
    "how",
    [
        {},
        {"send": ballot},
        {"send": snapshot},
        {"send": ballot, "terms": (1, 2), "pause_ms": 300},
        {"terms": [1] * 50, "pause_ms": 0},
        {"before": fault("partition", 0)},
        {"before": fault("stall", 2)},
    ],
)
def test_a_server_that_goes_on_after_a_higher_term_is_remarked_on(how):
    assert refused(**how) == ["ReplyTermIgnored"]


@pytest.mark.parametrize(
    "how",
    [
        {"terms": (1, 1), "pause_ms": 500},
        {"told": 1},
        {"terms": [1] * 30, "pause_ms": 0},
        {"reply_ms": 50},
        {"send": pre_vote},
        {"send": ballot, "terms": (1, 6), "pause_ms": 300},
        {"before": lambda history: history.vote(2, 0, 5)},
        {"before": lambda history: history.restart(0)},
        {
            "before": lambda history: history.add(
                RpcFailed(history.now, 99, 0, 1, "append_entries", "link cut")
            )
        },
        {"before": fault("stall", 0)},
        {"before": lambda history: fault("freeze", 0)(history).add(FaultEnded(history.now, 1, 0))},
    ],
)
def test_a_request_that_may_have_a_reason_is_not(how):
    assert refused(**how) == []


@pytest.mark.parametrize(
    ("voter", "term", "times", "expected"),
    [(1, 1, 2, ["CandidateWentOn"]), (1, 1, 1, []), (1, 2, 2, []), (2, 1, 5, [])],
)
def test_a_candidate_that_asks_again_after_it_has_accepted_its_leader(voter, term, times, expected):
    history = Slow().vote(0, 1, 1, granted=False)
    for _ in range(times):
        history.append(2, 0, 1)
        history.paused_ms += 100
        history.stand(0, voter, term)
    assert kinds(StepsDown(), history) == expected


def test_only_a_request_for_a_vote_shows_that_a_candidate_goes_on():
    history = Slow().vote(0, 1, 1, granted=False)
    for _ in range(2):
        history.append(2, 0, 1)
        history.paused_ms += 100
        beat(history, 1)
    assert kinds(StepsDown(), history) == []


@pytest.mark.parametrize(
    ("send", "term", "reply", "expected"),
    [
        (beat, 2, {"term": 3, "success": True}, ["OldTermAccepted"]),
        (ballot, 2, {"term": 3, "vote_granted": True}, ["OldTermAccepted"]),
        (beat, 2, {"term": 2, "success": False}, ["ReplyTermTooLow"]),
        (snapshot, 2, {"term": 0}, ["ReplyTermTooLow"]),
        (beat, 3, {"term": 2, "success": True}, ["ReplyTermTooLow"]),
        (beat, 2, {"term": 3, "success": False}, []),
        (beat, 2, {"term": 3, "success": True, "index": 0}, []),
        (beat, 3, {"term": 0, "success": True}, []),
        (beat, 4, {"term": 3, "success": True}, []),  # filled in before the term is adopted
        (ballot, 4, {"term": 3, "vote_granted": False}, []),
        (pre_vote, 2, {"term": 2, "vote_granted": True}, []),
    ],
)
def test_a_reply_of_a_server_in_term_3(send, term, reply, expected):
    history = History().append(2, 1, 3)
    history.reply(history.deliver(send(history, term)), **reply)
    assert kinds(TermsInReplies(), history) == expected


def test_only_a_term_counts_that_was_shown_before_the_request_and_in_this_life():
    history = History()
    call = history.deliver(beat(history, 2))
    history.stand(1, 2, 3)
    history.reply(call, term=3, success=True)
    assert kinds(TermsInReplies(), history.restart(1).append(0, 1, 2)) == []


@pytest.mark.parametrize(("term", "expected"), [(2, ["LeaderChangedLog"]), (3, [])])
def test_a_leader_that_replaces_an_entry(term, expected):
    history = History().append(0, 1, 2, entries=[(1, "a")]).append(0, 1, term, entries=[(term, "b")])
    assert kinds(LogMatching(), history) == expected


def test_the_mutant_gets_its_remark_in_a_test_that_it_passes():
    mutant, suite = impls_dir() / "mutants/ignores_terms_in_replies.py", suites_dir() / "2B.yaml"
    result = run_and_explain(
        RunRequest(suite=str(suite), test="TestRejoin2B", implementation=str(mutant), seed=1, limits=Limits())
    )
    assert (result.verdict, [each.kind for each in result.remarks]) == (Verdict.PASSED, ["ReplyTermIgnored"])
