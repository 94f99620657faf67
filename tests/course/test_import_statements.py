"""The one reader of Python's imports agrees with Python's parser, and also reads what that refuses."""

import ast
import time

import pytest

from raftkit.course.import_statements import read_imports
from raftkit.support.paths import impls_dir


def parsed_imports(text):
    found = set()
    for node in ast.walk(ast.parse(text.encode())):
        if isinstance(node, ast.Import | ast.ImportFrom):
            source = "." * node.level + (node.module or "") if isinstance(node, ast.ImportFrom) else ""
            found |= {(source, each.name, each.asname or "") for each in node.names}
    return found


@pytest.mark.parametrize(
    "text",
    [
        "import a.b as c, d",
        "from ..a.b import (c as d,  # import e\n    f,\n)",
        "from . import a\nfrom.b import*\nfrom .import c",
        "try: import a; import b\nexcept ImportError: pass",
        "from a \\\n    import b",
        "\ufeffimport a\rimport b\r\n",
        '"""Usage:\nimport a\n"""\nimport b',
        "x = '#\\''; import a  # it's; import b",
        'x = \'"""\'\nimport a',
        "important = 1\ndef f():\n    yield from imports\n    import a",
    ],
)
def test_each_form_is_read_as_python_reads_it(text):
    assert set(read_imports(text)) == parsed_imports(text)


def test_the_shipped_implementations_are_read_as_python_reads_them():
    texts = [file.read_text() for file in impls_dir().rglob("raft.py")]
    assert texts
    assert [set(read_imports(text)) for text in texts] == [parsed_imports(text) for text in texts]


def test_a_file_with_syntax_errors_still_has_imports():
    text = "import a as\ndef f(:\nx = 'open\nfrom b import (c,"
    assert [each.parts for each in read_imports(text)] == [["a"], ["b", "c"]]


@pytest.mark.parametrize("piece", ["\\'", '\\"""', " ", ";from a", "a.", "(", "import (\n"])
def test_a_hostile_file_takes_linear_time(piece):
    began = time.process_time()
    assert read_imports(f"import a\nfrom {piece * 100_000}")[0].name == "a"
    assert time.process_time() - began < 5
