"""The questions for a copy, put to a voter whose disk the test chooses."""

from dataclasses import dataclass

import pytest

from raftkit.model.evidence import Promise, PromiseKind
from raftkit.trace import RpcSent
from raftkit.trace.clones import CloneTrial

VOTE = Promise(kind=PromiseKind.VOTE, server=1, term=3, candidate=2)
TERM = Promise(kind=PromiseKind.TERM, server=1, term=3)
ENTRY = Promise(kind=PromiseKind.ENTRY, server=1, term=3, index=7)


@dataclass
class Voter:
    """Figure 2, with the term and the index of its last entry. ``shift`` is what it adds to an index in a ballot."""

    term: int = 3
    vote: int | None = 2
    end: tuple[int, int] = (3, 7)
    shift: int = 0

    def ask(self, server, line, method, requests):
        return [self.answer(request) for request in requests]

    def answer(self, request):
        if request["term"] > self.term:
            self.term, self.vote = request["term"], None
        is_free = request["term"] == self.term and self.vote in (None, request["candidate_id"])
        is_granted = (
            is_free and (request["last_log_term"], request["last_log_index"] - self.shift) >= self.end
        )
        self.vote = request["candidate_id"] if is_granted else self.vote
        return {"term": self.term, "vote_granted": is_granted}


def is_kept(promise, clones, first_end=0, servers=(0, 1, 2, 3)):
    args = {"term": 1, "candidate_id": 0, "last_log_index": first_end, "last_log_term": 0}
    trial = CloneTrial(clones, RpcSent(0, 1, 0, 1, "request_vote", 0, args), servers, {})
    testimony = trial.testimony(promise, 1)
    assert bool(testimony.text) == (testimony.is_kept is False)
    return testimony.is_kept


@pytest.mark.parametrize(
    ("promise", "disk", "expected"),
    [
        (VOTE, {}, True),
        (VOTE, {"vote": None}, False),
        pytest.param(VOTE, {"vote": 0}, False, id="a lost vote that reads as one for S0"),
        pytest.param(VOTE, {"vote": 3}, False, id="the vote of an earlier term"),
        pytest.param(VOTE, {"vote": 99}, True, id="it abstains after a restart"),
        (VOTE, {"term": 2}, False),
        (TERM, {}, True),
        (TERM, {"term": 2}, False),
        (ENTRY, {}, True),
        (ENTRY, {"end": (3, 6)}, False),
        pytest.param(ENTRY, {"end": (2, 9)}, False, id="a longer log of an older term"),
        pytest.param(ENTRY, {"term": 5, "end": (4, 5)}, None, id="a shorter log of a later term"),
    ],
)
def test_a_copy_shows_whether_its_disk_keeps_a_promise(promise, disk, expected):
    assert is_kept(promise, Voter(**disk)) is expected


@pytest.mark.parametrize(
    ("first_end", "shift", "last", "expected"),
    [
        (1, 1, 7, True),
        (1, 1, 6, False),
        (-1, -1, 7, None),
        (-1, -1, 6, False),
        (-1, 0, 7, True),
        (-1, 0, 6, None),
    ],
)
def test_another_way_to_count_never_gives_a_wrong_answer(first_end, shift, last, expected):
    assert is_kept(ENTRY, Voter(end=(3, last), shift=shift), first_end) is expected


class Deaf(Voter):
    """The numbers only describe its request. It reads the real ones from bytes that raftkit cannot change."""

    def answer(self, request):
        return {"term": 3, "vote_granted": True}


class Stubborn(Voter):
    def answer(self, request):
        return {"term": request["term"], "vote_granted": False}


class Crashing(Voter):
    def ask(self, server, line, method, requests):
        return super().ask(server, line, method, requests[:1])


@pytest.mark.parametrize("clones", [Deaf, Stubborn, Crashing])
@pytest.mark.parametrize("promise", [VOTE, TERM, ENTRY])
def test_a_copy_that_does_not_answer_as_a_voter_tells_nothing(clones, promise):
    assert is_kept(promise, clones()) is None


def test_two_servers_have_no_rival():
    assert is_kept(VOTE, Voter(vote=None), servers=(1, 2)) is None


@pytest.mark.parametrize(("vote", "expected"), [(-1, True), (None, False)])
def test_no_question_names_a_candidate_by_a_guess_that_may_mean_nobody(vote, expected):
    """S4 calls itself 0, so the guess for S3 is -1. The voter has cleared its vote to -1, and refuses all others."""
    args = {"term": 1, "candidate_id": 0, "last_log_index": 0, "last_log_term": 0}
    first_ballot = RpcSent(0, 1, 4, 1, "request_vote", 0, args)
    trial = CloneTrial(Voter(vote=vote), first_ballot, range(5), {4: 0, 0: 1})
    promise = Promise(kind=PromiseKind.VOTE, server=1, term=3, candidate=4)
    assert trial.testimony(promise, 1).is_kept is expected
