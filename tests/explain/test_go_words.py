"""What is said of a Go lab has Go's names, and no advice that only Python can follow."""

import ast
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

import raftkit
from raftkit.explain.go_words import go_text, result_in_go
from raftkit.model import BehaviourWarning, Explanation, Failure, Result, Verdict

ROOT = Path(raftkit.__file__).parent
ONLY_PYTHON = {
    "cluster/_app_facts.py",  # An app is always in Python.
    "runner/instruments/debugger.py",
    "runner/judging/failures.py",
    "runner/repeating/recipe.py",
}
"""Files whose sentences are about Python's objects, lists or debugger, or are Go's already."""
NOT_GO = re.compile(r"\bNone\b|\bTrue\b|notify|\bput\(|\bcall\(|\bnot \w+`|\b[a-z]+_[a-z_]+\b")
STAYS = (
    "_thread",
    "write apply_ch.put(",
    "write persister.",
    "write reply = ",
    "start_workload",
    "must_happen",
    "declare first_index",  # A Go adapter spells it so, too: //raftkit:first_index.
    "journal_mode",
    "transport_keeps_order",  # Only an adapter in Python gets that remark.
    "os._exit",
    "StateRead",
    "'NoneType'",
    "| None",
    "None of",
)


def sentences() -> Iterator[tuple[str, str]]:
    """All texts in the rooms that say what is wrong, with the file of each."""
    explain = ("explain/from_trace/*", "explain/service/*", "explain/moments/*")
    for files in ("model/paper_rules", *explain, "oracles/**/*", "cluster/**/*", "runner/**/*"):
        for path in sorted(ROOT.glob(f"{files}.py")):
            file = path.relative_to(ROOT).as_posix()
            is_for_one_language = file in ONLY_PYTHON or file.startswith("runner/gotest/")
            nodes = [] if is_for_one_language else [*ast.walk(ast.parse(path.read_text()))]
            notes = {id(node.value) for node in nodes if isinstance(node, ast.Expr)}
            texts = [node for node in nodes if isinstance(node, ast.Constant) and id(node) not in notes]
            yield from ((file, each.value) for each in texts if str(each.value).count(" ") > 2)


@pytest.mark.slow
def test_no_sentence_keeps_a_word_of_python() -> None:
    """A new piece of advice that cannot be put into Go's words fails here."""
    all_sentences = [*sentences()]
    assert any("voted_for" in text for _, text in all_sentences)
    left = [
        (file, text)
        for file, text in all_sentences
        if NOT_GO.search(go_text(text)) and not any(word in text for word in STAYS) and "(?P<" not in text
    ]
    assert not left


@pytest.mark.parametrize(
    ("python", "go"),
    [
        pytest.param("a thread waits for start()", "a goroutine waits for Start()", id="thread-and-method"),
        pytest.param("save the log and current_term", "save the log and currentTerm", id="field"),
        pytest.param(
            "S1: thread 'goroutine 7' waits", "S1: thread 'goroutine 7' waits", id="name-of-a-thread"
        ),
    ],
)
def test_a_sentence_in_the_words_of_go(python: str, go: str) -> None:
    """Names as in the lab's own files."""
    assert go_text(python) == go


def test_what_the_lab_printed_stays_as_it_is() -> None:
    """Only raftkit's own sentences are changed."""
    panic = Failure(kind="Panic", summary="panicked: None of my_thread", observed="None of my_thread")
    warning = BehaviourWarning(
        kind="X", summary="s", expected="", observed="o", advice="save current_term", at_ns=0
    )
    result = result_in_go(
        Result(
            id="X", part="2A", title="", verdict=Verdict.CRASHED, seed=1, failure=panic, remarks=(warning,)
        )
    )
    assert result.failure == panic
    assert result.remarks[0].advice == "save currentTerm"


def test_what_was_also_seen_has_the_names_of_go() -> None:
    """A Go lab has no ``get_state``."""
    told = Explanation(source="", rule="", also_seen=("S0 said in get_state() that it leads",))
    failure = Failure(kind="NoLeader", summary="", explanation=told)
    result = Result(id="X", part="2A", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    assert result_in_go(result).failure.explanation.also_seen == ("S0 said in GetState() that it leads",)
