"""The sentences of a failure are for people: code that needs a fact reads a field.

This finds a search in such a sentence where the attribute is named in the call. It does not follow variables.
"""

import ast
from collections.abc import Iterable, Iterator
from pathlib import Path

import pytest
from raftkit_source import nodes_of

import raftkit

ROOT = Path(raftkit.__file__).parent
SENTENCES = {
    "summary",
    "reason",
    "expected",
    "observed",
    "advice",
    "details",
    "broken_by",
    "instead",
    "refused",
}
STRING_METHODS = {"startswith", "endswith", "partition", "rpartition", "removeprefix", "removesuffix", "find"}
PATTERN_METHODS = {"search", "match", "fullmatch", "findall", "finditer", "sub"}
ALLOWED = {
    (
        "commands/grade/unwritten_parts.py",
        "summary",
    ): "journals name a fact by its sentence, which never changes",
    ("trace/_events.py", "reason"): "`Kind: summary` is part of the trace's format",
    ("explain/instrumented/chain/_reads.py", "summary"): "it looks for Go's own message",
    ("explain/from_trace/threads.py", "summary"): "it looks for Python's or Go's own message",
    ("course/complaints.py", "summary"): "the words are those of the lab's own tester",
}


def _searched_sentences(nodes: Iterable[ast.AST]) -> Iterator[str]:
    for node in nodes:
        match node:
            case ast.Call(func=ast.Attribute(value=text, attr=method)) if method in STRING_METHODS:
                texts = [text]
            case ast.Call(func=ast.Attribute(attr=method), args=texts) if method in PATTERN_METHODS:
                pass
            case ast.Compare(ops=[ast.In() | ast.NotIn()], comparators=texts):
                pass
            case _:
                continue
        yield from (text.attr for text in texts if isinstance(text, ast.Attribute) and text.attr in SENTENCES)


def test_no_file_searches_a_sentence() -> None:
    found = {
        (path.relative_to(ROOT).as_posix(), sentence)
        for path in ROOT.rglob("*.py")
        for sentence in _searched_sentences(nodes_of(path))
    }
    assert found - set(ALLOWED) == set()


@pytest.mark.parametrize(
    ("source", "found"),
    [
        ("'t=' in failure.observed", ["observed"]),
        ("failure.summary.partition(': ')", ["summary"]),
        ("re.search('[0-9]', result.reason)", ["reason"]),
        ("print(failure.summary, failure.kind.startswith('No'))", []),
    ],
)
def test_a_search_is_found(source: str, found: list[str]) -> None:
    assert list(_searched_sentences(ast.walk(ast.parse(source)))) == found
