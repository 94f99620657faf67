"""raftkit's own source, parsed and walked once for all tests that search it."""

import ast
from functools import cache
from pathlib import Path


@cache
def tree_of(file: Path) -> ast.Module:
    return ast.parse(file.read_bytes())


@cache
def nodes_of(file: Path) -> list[ast.AST]:
    """Return all nodes of a Python file, at any depth."""
    return list(ast.walk(tree_of(file)))
