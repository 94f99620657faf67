"""The check of histories with versions, against a search through all orders."""

from collections.abc import Sequence
from dataclasses import replace
from random import Random

import pytest

from raftkit.linearizability import (
    Action,
    Kind,
    Operation,
    Outcome,
    VersionedResult,
    check_versions,
    draw_counterexample,
    headline,
)

NEVER_REACHED = 99


def put(value: str, version: int, error: str | None, called: int, returned: int | None) -> Operation:
    return Operation(
        client=called,
        action=Action(Kind.PUT, "k", value, str(version)),
        called_ns=called,
        returned_ns=returned,
        outcome=Outcome.INFO if error in (None, "ErrMaybe") else Outcome.OK,
        result=error and VersionedResult(error),
    )


def get(value: str, version: int, called: int, returned: int, error: str = "OK") -> Operation:
    result = VersionedResult(error, value, version)
    return Operation(
        client=called, action=Action(Kind.GET, "k"), called_ns=called, returned_ns=returned, result=result
    )


FIRST = put("a", 0, "OK", 1, 2)


@pytest.mark.parametrize(
    ("legal", "illegal"),
    [
        pytest.param(get("a", 1, 3, 4), get("a", 2, 3, 4), id="version-of-a-get"),
        pytest.param(get("a", 1, 3, 4), get("b", 1, 3, 4), id="value-of-a-get"),
        pytest.param(get("", 0, 2, 4, "ErrNoKey"), get("", 0, 3, 4, "ErrNoKey"), id="no-key-after-a-put"),
        pytest.param(get("", 0, 0, 4, "ErrNoKey"), get("", 0, 0, 4), id="missing-key-read-as-ok"),
        pytest.param(get("a", 1, 3, 4), get("a", 1, 3, 4, "ErrWrongLeader"), id="internal-error"),
        pytest.param(
            put("b", 0, "ErrVersion", 3, 4), put("b", 0, "OK", 3, 4), id="two-puts-make-one-version"
        ),
        pytest.param(
            put("b", 1, "ErrMaybe", 3, 4), put("b", 1, "ErrVersion", 3, 4), id="right-version-refused"
        ),
        pytest.param(put("b", 7, "ErrVersion", 3, 4), put("b", 7, "ErrNoKey", 3, 4), id="key-exists"),
    ],
)
def test_each_part_of_an_answer_is_checked(legal: Operation, illegal: Operation) -> None:
    assert check_versions([FIRST, legal]) is None
    found = check_versions([FIRST, illegal])
    assert found is not None
    assert found.blocked is illegal


def test_err_version_promises_no_effect() -> None:
    later = get("b", 2, 5_000_000, 6_000_000)
    assert check_versions([FIRST, put("b", 1, "ErrMaybe", 3, 4), later]) is None
    assert check_versions([FIRST, put("b", 1, None, 3, None), later]) is None
    found = check_versions([FIRST, put("b", 1, "ErrVersion", 3, 4), later])
    assert found is not None
    assert "read k = b (version 2)" in headline(found)
    assert "called put k=b at version 1 and got ErrVersion" in headline(found)
    assert "put k=b at version 1 → ErrVersion" in draw_counterexample(found)[0]


def step(state: tuple[str, int], action: Action) -> tuple[tuple[str, int], VersionedResult]:
    value, version = state
    if action.kind is Kind.GET:
        return state, VersionedResult("OK", value, version) if version else VersionedResult("ErrNoKey")
    if int(action.expected) == version:
        return (action.value, version + 1), VersionedResult("OK")
    return state, VersionedResult("ErrVersion" if version else "ErrNoKey")


def has_order(left: Sequence[Operation], state: tuple[str, int] = ("", 0)) -> bool:
    ends = [each.returned_ns or 0 for each in left if each.outcome is Outcome.OK]
    for each in left if ends else ():
        after, result = step(state, each.action)
        fits = result == each.result if each.outcome is Outcome.OK else after != state
        if fits and each.called_ns <= min(ends) and has_order([o for o in left if o is not each], after):
            return True
    return not ends


def random_history(rng: Random) -> list[Operation]:
    """A history of a correct store, with Puts that name versions as a test does; then one answer may be changed."""
    state, history = ("", 0), []
    for number in range(rng.randint(2, 8)):
        at = 100 + 10 * number
        called, returned = at - rng.randint(0, 25), at + rng.randint(0, 25)
        seen = [each for each in history if each.returned_ns < called and each.result.error == "OK"]
        known = [0, *(int(o.action.expected) + 1 if o.action.expected else o.result.version for o in seen)]
        version = rng.choice([max(known), max(known), rng.choice(known), NEVER_REACHED])
        action = rng.choice([Action(Kind.GET, "k"), *[Action(Kind.PUT, "k", f"v{number}", str(version))] * 2])
        after, result = step(state, action)
        if rng.random() < 0.15:
            result = rng.choice([
                VersionedResult("ErrNoKey"),
                VersionedResult(rng.choice(["OK", "ErrVersion"]))
                if action.expected
                else VersionedResult("OK", f"v{rng.randint(0, number + 1)}", rng.randint(0, state[1] + 1)),
            ])  # fmt: skip
        operation = Operation(
            client=number, action=action, called_ns=called, returned_ns=returned, result=result
        )
        if action.expected and rng.random() < 0.3:
            operation = replace(operation, outcome=Outcome.INFO, result=VersionedResult("ErrMaybe"))
        state = state if rng.random() < 0.1 else after
        history.append(operation)
    return history


@pytest.mark.slow
def test_it_agrees_with_a_search_through_all_orders() -> None:
    legal = 0
    for seed in range(2000):
        history = random_history(Random(seed))
        is_legal = has_order(history)
        assert (check_versions(history) is None) == is_legal, f"seed {seed}"
        legal += is_legal
    assert 600 < legal < 1700
