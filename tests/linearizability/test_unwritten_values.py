"""A read of a value that no writes can have made is a violation, also where the search gives up."""

from random import Random

import pytest
from histories import is_linearizable_obviously, op, random_history, served_history

from raftkit.linearizability import HistoryVerdict, ListAppend, Outcome, Register, check

NO_SEARCH = 0
TEXT, LIST = Register(), ListAppend()
PENDING = {"returned": None, "outcome": Outcome.INFO}
PIECES = [op(0, f"append {piece}", 0, 1) for piece in ("a", "ab", "bc")]


@pytest.mark.parametrize(
    ("model", "writes", "possible", "impossible"),
    [
        pytest.param(TEXT, [op(0, "put 12", 0, 1)], "12", "1", id="put"),
        pytest.param(TEXT, [op(0, "put 1", 0, **PENDING)], "1", "2", id="pending-put"),
        pytest.param(TEXT, [op(0, "put 1", 0, 1, outcome=Outcome.FAIL)], "", "1", id="failed-put"),
        pytest.param(TEXT, [op(0, "put 1", 6, 9), op(0, "put 2", 7, 9)], "1", "2", id="later-put"),
        pytest.param(Register("0"), [], "0", "", id="initial-value"),
        pytest.param(Register("0"), PIECES, "0a", "a", id="append-to-the-initial-value"),
        pytest.param(TEXT, [op(0, "put x", 0, 1), *PIECES], "xabc", "ax", id="append-to-a-put"),
        pytest.param(TEXT, PIECES, "abc", "abb", id="overlapping-pieces"),
        pytest.param(TEXT, [op(0, "cas - 1", 0, 1, True), op(0, "cas 5 2", 0, 1, False)], "1", "2", id="cas"),
        pytest.param(TEXT, [op(0, "cas 5 1", 0, **PENDING)], "1", "5", id="pending-cas"),
        pytest.param(LIST, PIECES, ("ab", "a"), ("a", "b"), id="list"),
        pytest.param(LIST, [op(0, "append a", 0, **PENDING)], ("a",), ("b",), id="pending-item"),
    ],
)
def test_only_an_impossible_value_is_a_violation_without_a_search(model, writes, possible, impossible):
    assert check([*writes, op(1, "get", 5, 6, possible)], model, budget=NO_SEARCH).counterexample is None

    read = op(1, "get", 5, 6, impossible)
    result = check([*writes, read], model, budget=NO_SEARCH)
    assert (result.finding, result.counterexample.blocked) == (HistoryVerdict.VIOLATED, read)


def test_a_compare_and_set_that_succeeds_has_read_its_expected_value():
    swap = op(1, "cas 7 8", 5, 6, True)
    assert check([op(0, "put 1", 0, 1), swap], TEXT, budget=NO_SEARCH).counterexample.blocked == swap


def test_a_users_model_may_compute_values():
    class Doubling(Register):
        def step(self, state, action):
            return super().step(state * 2, action)

    history = [op(0, "put a", 0, 1), op(1, "get", 5, 6, "aa")]
    assert check(history, Doubling(), budget=NO_SEARCH).finding is HistoryVerdict.UNKNOWN


@pytest.mark.parametrize("model", [TEXT, Register("a"), LIST])
def test_no_linearizable_history_is_convicted(model):
    rng = Random(1)
    convicted = 0
    for _ in range(400):
        history = random_history(rng, model, 5)
        if check(history, model, budget=NO_SEARCH).finding is HistoryVerdict.VIOLATED:
            convicted += 1
            assert not is_linearizable_obviously(history, model)
    assert convicted > 50

    served = served_history(rng, model, operations=300, clients=5, uncertain=0.2)
    assert check(served, model, budget=NO_SEARCH).finding is HistoryVerdict.UNKNOWN
