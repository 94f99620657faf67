"""A wrong answer of a key/value service is explained by the answers that the key's state allows."""

import random

import pytest
from stories import Story

from raftkit.explain.service import wrong_answer
from raftkit.explain.service._due_answers import first_wrong_answer
from raftkit.explain.service._operations import operations_of
from raftkit.model import Basis, Blame, Failure, Layer
from raftkit.model.evidence import Evidence
from raftkit.trace import OperationCalled, OperationReturned
from raftkit.trace.history import RunHistory


class Calls(Story):
    """Calls on the key k1, each by a clerk of its own."""

    count = 0

    def begin(self, kind: str, value: str = "", version: object = "") -> int:
        self.add(OperationCalled(self.now, self.count, self.count, kind, "k1", value, str(version)))
        self.count += 1
        return self.count - 1

    def end(self, number: int, result: object) -> "Calls":
        self.add(OperationReturned(self.now, number, number, "ok", result))
        return self

    def call(self, kind: str, value: str = "", version: object = "", result: object = None) -> "Calls":
        return self.end(self.begin(kind, value, version), result)

    def failure(self) -> Failure:
        evidence = Evidence(operations=tuple(reversed(range(self.count))))
        return self.explained(
            "NotLinearizable", evidence=evidence, blame=Blame(Layer.SERVICE, Basis.RULE, "")
        )


def written() -> Calls:
    return Calls().call("put", "a;", 0, "OK")


@pytest.mark.parametrize(
    ("calls", "text"),
    [
        (Calls().call("put", "a;", 9, "OK"), "k1 did not exist, so this Put must return ErrNoKey"),
        (Calls().call("put", "a;", 9, "ErrMaybe").call("get", result=["a;", "10", "OK"]), "k1 did not exist, so this Get must return ErrNoKey"),
        (written().call("put", "b;", 0, "OK"), "k1 had version 1, so this Put must return ErrVersion"),
        (written().call("put", "b;", 1, "ErrVersion"), "k1 had version 1, so this Put must return OK"),
        (written().call("get", result=["a;", "2", "OK"]), "k1 had version 1, so this Get must return 'a;', version 1"),
        (written().call("put", "b;", 1, "ErrMaybe").call("get", result=["", "0", "ErrNoKey"]), "k1 had a version from 1 to 2, so this Get must return 'a;', version 1 or 'b;', version 2"),
        (Calls().call("get", result="x"), "k1 had never been written, so this Get must return ''"),
        (Calls().call("put", "a;").call("append", "b;").call("get", result="b;a;"), "got append(k1, 'b;') since, so this Get must return 'a;b;'"),
    ],
)  # fmt: skip
def test_a_wrong_answer_is_told_with_the_due_one(calls: Calls, text: str) -> None:
    failure = calls.failure()
    assert failure.explanation.cause == "wrong_answer"
    assert failure.explanation.broken_by.endswith(text)
    assert failure.advice == ""  # the answer alone does not show what to change


@pytest.mark.parametrize(("read", "cause"), [("a;b;b;", "executed_again"), ("a;", "write_missing")])
def test_a_command_at_two_indexes_is_a_duplicate_only_if_a_read_has_it_twice(read: str, cause: str) -> None:
    calls = Calls().call("put", "a;").call("append", "b;")
    for index, command in enumerate(["a;", "b;", "b;", "a;"], 1):
        calls.apply(0, index, command)
    number = calls.begin("get")
    calls.answer(calls.reply(calls.deliver(calls.send(3 + number, 0, "get")), value=read))
    assert calls.end(number, read).failure().explanation.cause == cause


def test_the_call_of_the_headline_is_told_rather_than_a_later_one() -> None:
    """Six writes come before the first Get: too many to work out its due answers, but it has one of them twice."""
    calls = Calls()
    for value in "abcdef":
        calls.call("append", f"{value};")
    for result in ("a;a;b;c;d;e;f;", "a;a;b;c;d;e;f;f;"):
        number = calls.begin("get")
        calls.answer(calls.reply(calls.deliver(calls.send(3 + number, 0, "get")), value=result))
        calls.end(number, result)
    every = list(operations_of(RunHistory(calls.events)).values())
    first, later = every[-2:]
    assert first_wrong_answer(every).call is later
    cause, told = wrong_answer(first, [first], every)
    assert (cause.name, told) == ("executed_again", [every[0], first])


@pytest.mark.parametrize("has_versions", [False, True])
@pytest.mark.parametrize("seed", range(20))
def test_no_answer_of_a_correct_service_is_called_wrong(seed: int, has_versions: bool) -> None:
    """Each call takes effect at a random moment between its beginning and its end."""
    rng, calls = random.Random(seed), Calls()
    value, version = "", 0
    begun: dict[int, tuple[str, str, int]] = {}
    results: dict[int, object] = {}
    for step in range(90):
        if (choice := rng.randrange(3)) == 0 and len(begun) + len(results) < 3:
            kind = rng.choice(["get", "put", "put" if has_versions else "append"])
            new, given = ("", 0) if kind == "get" else (f"v{step};", max(0, version + rng.randrange(-1, 2)))
            begun[calls.begin(kind, new, given if has_versions and new else "")] = kind, new, given
        elif choice == 1 and begun:
            kind, new, given = begun.pop(number := rng.choice(list(begun)))
            if not has_versions:
                value = new if kind == "put" else value + new
                results[number] = None if new else value
            elif kind == "get":
                results[number] = [value, str(version), "OK" if version else "ErrNoKey"]
            else:
                error = "OK" if given == version else "ErrVersion" if version else "ErrNoKey"
                value, version = (new, version + 1) if error == "OK" else (value, version)
                results[number] = rng.choice([error, error, "ErrMaybe"])
        elif results:
            calls.end(number := rng.choice(list(results)), results.pop(number))
    assert first_wrong_answer(list(operations_of(RunHistory(calls.events)).values())) is None
