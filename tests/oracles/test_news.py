"""Entries that a leader sends again are judged once: their later copies can show nothing new."""

from collections.abc import Sequence
from random import Random
from typing import Any

import pytest
from history import History, show

from raftkit.errors import RunFailed
from raftkit.oracles import ORACLES
from raftkit.oracles.shared.index_base import IndexBase
from raftkit.oracles.shared.reign import Reign
from raftkit.trace import Applied
from raftkit.trace.messages import AppendRequest


def message(prev_index: int, prev_term: int, *entries: tuple[int, Any]) -> AppendRequest:
    """A request of term 3."""
    terms, commands = tuple(term for term, _ in entries), tuple(command for _, command in entries)
    return AppendRequest(3, prev_index, prev_term, terms, commands, 0)


A, B, C = (1, "a"), (1, "b"), (3, "c")
FIRST = message(0, 0, A, B)


@pytest.mark.parametrize(
    ("later", "news"),
    [
        pytest.param(message(0, 0, A, B), message(2, 1), id="all-sent-before"),
        pytest.param(message(0, 0, A, B, C), message(2, 1, C), id="one-is-new"),
        pytest.param(message(1, 1, B, C), message(2, 1, C), id="begins-later"),
        pytest.param(message(2, 1, C), message(2, 1, C), id="begins-behind-them"),
        pytest.param(message(7, 3, C), message(7, 3, C), id="begins-far-behind-them"),
        pytest.param(message(0, 0, A, (1, "x"), C), message(0, 0, A, (1, "x"), C), id="another-command"),
        pytest.param(message(0, 0, A, (2, "b"), C), message(0, 0, A, (2, "b"), C), id="another-term"),
        pytest.param(message(1, 2, B, C), message(1, 2, B, C), id="another-term-before"),
    ],
)
def test_what_was_sent_before_is_no_news(later: AppendRequest, news: AppendRequest) -> None:
    reign = Reign(0)
    assert reign.note(FIRST) == FIRST
    assert reign.note(later) == news
    assert reign.terms.items() >= set(enumerate((later.prev_term, *later.terms), later.prev_index))


@pytest.mark.parametrize(("prev_term", "known_term"), [(0, 1), (2, 2)])
def test_a_heartbeat_without_a_term_for_its_entry_says_nothing_of_the_log(prev_term, known_term) -> None:
    reign = Reign(0)
    reign.note(FIRST)
    reign.note(message(2, prev_term))
    assert reign.terms[2] == known_term


@pytest.mark.parametrize(("candidates_log", "given"), [(0, 0), (1, 1)])
def test_such_a_heartbeat_moves_the_first_index_only_if_no_log_was_empty(candidates_log, given) -> None:
    numbering = IndexBase()
    numbering.learn_of_candidate(candidates_log)
    numbering.learn(message(1, 0), may_be_led=False)
    assert numbering.given == given


def test_a_command_of_another_type_is_news() -> None:
    """1 == True, and yet a log that had one and has the other was changed."""
    reign = Reign(0)
    reign.note(message(0, 0, (3, 1)))
    assert reign.note(message(0, 0, (3, True))).terms == (3,)


@pytest.mark.parametrize("name", ["log_matching", "leader_completeness"])
def test_oracles_judge_as_if_they_saw_all(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    """The same breach at the same event, whether entries that were sent before are left out or not."""
    outcomes = [outcome(name, seed) for seed in range(100)]
    note = Reign.note
    monkeypatch.setattr(Reign, "note", lambda reign, append: note(reign, append) and append)
    assert outcomes == [outcome(name, seed) for seed in range(100)]
    assert 10 < outcomes.count("") < 90


def outcome(name: str, seed: int) -> str:
    """Why an oracle fails a random run, and when; empty when it does not."""
    try:
        show(ORACLES[name](), random_history(Random(seed)).events)
    except RunFailed as error:
        return repr(error.failure)
    return ""


def random_history(random: Random) -> History:
    """Leaders of a few terms send parts of their logs again and again; now and then something is wrong in one."""
    history = History()
    logs: list[list[tuple[int, Any]]] = [[], [], []]
    for _ in range(30):
        term = random.choice((1, 1, 2, 3))
        log = logs[term - 1]
        if not log and term > 1:
            log += logs[term - 2]
        log += [(term, random.randrange(100)) for _ in range(random.randrange(3))]
        if log and random.random() < 0.02:
            log[random.randrange(len(log))] = (random.randint(1, term), random.choice((1, True, 1.0)))
        begin = random.randint(0, len(log))
        prev = (begin, log[begin - 1][0] if begin else 0)
        history.send_append(term - 1, 0, term, prev, sent_part(log[begin:], random))
        if log and random.random() < 0.3:
            index = random.randint(1, len(log))
            history.add(Applied(history.now, term - 1, 1, index, log[index - 1][1]))
    return history


def sent_part(entries: Sequence[tuple[int, Any]], random: Random) -> Sequence[tuple[int, Any]]:
    """All that a follower lacks, as a rule."""
    return entries if random.random() < 0.8 else entries[: random.randint(0, len(entries))]
