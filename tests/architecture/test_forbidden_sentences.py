"""A test that forbids a sentence must still be able to fail after the product has reworded that sentence."""

import ast
from collections.abc import Iterator
from pathlib import Path

from raftkit_source import nodes_of

ROOT = Path(__file__).parents[2]
TESTS = ROOT / "tests"
LEAST_WORDS = 3
"""A shorter text is mostly a name or a value, which the product puts together at run time."""


def texts_of(file: Path) -> list[ast.Constant]:
    """Return the string constants of a Python file, without its docstrings."""
    nodes = nodes_of(file)
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    constants = (node for node in nodes if isinstance(node, ast.Constant) and node not in docstrings)
    return [constant for constant in constants if isinstance(constant.value, str)]


def forbidden_in(file: Path) -> Iterator[ast.Constant]:
    """Yield each text in an ``assert "..." not in ...``."""
    for statement in nodes_of(file):
        if isinstance(statement, ast.Assert):
            for node in ast.walk(statement.test):
                is_not_in = isinstance(node, ast.Compare) and isinstance(node.ops[0], ast.NotIn)
                if is_not_in and isinstance(node.left, ast.Constant) and isinstance(node.left.value, str):
                    yield node.left


def product_text() -> str:
    texts = [constant.value for file in ROOT.glob("raftkit/**/*.py") for constant in texts_of(file)]
    for pattern in ("raftkit/**/*.html", "raftkit/**/*.js", "raftkit/**/*.go", "suites/**/*.yaml"):
        texts += [" ".join(file.read_text().split()) for file in ROOT.glob(pattern)]
    return "\n".join(texts)


def unknown_sentences(file: Path, product: str) -> list[str]:
    """Return the forbidden sentences that neither the product nor the rest of the test's own file has."""
    forbidden = set(forbidden_in(file))
    own = "\n".join(constant.value for constant in texts_of(file) if constant not in forbidden)
    sentences = sorted(constant.value for constant in forbidden if len(constant.value.split()) >= LEAST_WORDS)
    return [sentence for sentence in sentences if sentence not in product and sentence not in own]


def test_the_product_can_say_each_sentence_that_a_test_forbids() -> None:
    product = product_text()
    # The pages must never advise this: that name on PyPI is not ours.
    product += "\npip install raftkit"
    files = [file for file in TESTS.rglob("test_*.py") if " not in " in file.read_text()]
    unknown = {file.name: unknown_sentences(file, product) for file in files}
    assert {name: sentences for name, sentences in unknown.items() if sentences} == {}, (
        "Forbid today's wording. Best, give it a name, and also expect it where it is due."
    )


def test_a_reworded_sentence_is_noticed(tmp_path: Path) -> None:
    file = tmp_path / "test_page.py"
    file.write_text('assert "the old wording" not in page\nassert "the new wording" not in page\n')
    assert unknown_sentences(file, "this is the new wording") == ["the old wording"]
