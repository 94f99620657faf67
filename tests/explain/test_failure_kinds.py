"""Every kind of failure that raftkit names has a row, and the rows agree with the oracles."""

import ast
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest
from raftkit_source import nodes_of

import raftkit
from raftkit.explain.by_kind import BY_KIND, HARMS, WHEN_MEMBERS_CHANGE
from raftkit.model.failure_kinds import KINDS, Trait, has_trait, rule_of
from raftkit.model.paper_rules import CODE
from raftkit.oracles import ORACLES

ROOT = Path(raftkit.__file__).parent
MAKERS = {
    "Failure", "BehaviourWarning", "ServerRaised", "Nonsense", "RunFailed.of", "fail", "behaviour_warnings.make",
    "_failed", "_warn",
}  # fmt: skip
"""Calls that take the kind of a new failure or warning."""
KIND = re.compile(r"[A-Z][a-z]\w+")


def kinds_in(nodes: Iterable[ast.AST], makers: set[str] = MAKERS) -> Iterator[str]:
    """The kinds that are written out in calls which make a failure."""
    for call in nodes:
        if isinstance(call, ast.Call) and f".{ast.unparse(call.func)}".endswith(
            tuple(f".{m}" for m in makers)
        ):
            for argument in (*call.args, *(each.value for each in call.keywords if each.arg == "kind")):
                choices = (argument.body, argument.orelse) if isinstance(argument, ast.IfExp) else (argument,)
                texts = (each.value for each in choices if isinstance(each, ast.Constant))
                yield from (text for text in texts if isinstance(text, str) and KIND.fullmatch(text))


def test_every_kind_has_a_row() -> None:
    """Without a row it would be explained as an exception of the implementation."""
    call = re.compile(rf"\b({'|'.join(MAKERS)})\(")
    files = [file for file in ROOT.rglob("*.py") if call.search(file.read_text())]
    named = {kind for file in files for kind in kinds_in(nodes_of(file))}
    assert {"VotedTwice", "NotCaughtUp", "StartAccepted", "EarlyElection", "BusyLoop", "StrayLine"} <= named
    assert named - KINDS.keys() == set(), "add a row for each to KINDS in raftkit/model/failure_kinds.py"


def test_every_row_is_of_a_kind_that_is_used() -> None:
    files = [file for file in (*ROOT.rglob("*.py"), *ROOT.rglob("*.go")) if file.name != "failure_kinds.py"]
    used = {word for file in files for word in re.findall(r'"(\w+)"', file.read_text())}
    counted = {f"Too{how}{what}" for how in ("Many", "Few") for what in ("RPCs", "Bytes")}
    assert KINDS.keys() - used - counted == set()


@pytest.mark.parametrize("name", ORACLES)
def test_an_oracle_and_its_rows_agree_on_safety(name: str) -> None:
    """Otherwise the oracle is off under ``judged_by: safety``, or its failures do not count there."""
    oracle = ORACLES[name]
    source = Path(str(sys.modules[oracle.__module__].__file__)).read_text()
    kinds = set(kinds_in(ast.walk(ast.parse(source)), {"RunFailed.of", "failed"}))
    assert kinds or not oracle.judges_safety
    for kind in kinds:
        assert has_trait(kind, Trait.SAFETY) == oracle.judges_safety, kind
        assert rule_of(kind) is not CODE, kind


def test_an_unknown_kind_is_an_exception() -> None:
    assert rule_of("ZeroDivisionError") is CODE
    assert has_trait("ZeroDivisionError", Trait.RAISED)
    assert not has_trait("ZeroDivisionError", ~Trait.RAISED)


def test_the_explainers_name_only_kinds_that_exist() -> None:
    """A misspelt kind would silently lose its cause."""
    assert {*BY_KIND, *WHEN_MEMBERS_CHANGE, *HARMS} - KINDS.keys() == set()
