"""Gives the receivers, parameters and local variables of a lab other names. Each function gets its own."""

import ast
from collections.abc import Iterable
from pathlib import Path
from random import Random

from raftkit.course.syntax_tree import Form
from raftkit.worlds.go import go_reader

MISLEADING = (
    *("rf", "self", "args", "reply", "msg", "req", "term", "Term", "log", "entries", "last", "prev", "index", "N"),
    *("commitIndex", "commit_index", "currentTerm", "current_term", "nextIndex", "next_index", "applyCh", "apply_ch"),
    *("snapshot", "start", "persist", "timer", "dead", "killed", "lock", "leader", "follower", "command", "e", "t"),
)  # fmt: skip
"""Names that fields, functions and other variables usually have."""


def new_names(variables: Iterable[str], taken: set[str], random: Random) -> dict[str, str]:
    """Return another name for each variable: a misleading one, or one without a meaning."""
    free = [name for name in MISLEADING if name not in taken]
    random.shuffle(free)
    return {
        old: free.pop() if free and random.random() < 0.7 else f"q{number}"
        for number, old in enumerate(sorted(variables))
    }


def renamed_python(source: str, random: Random | None) -> str:
    """Return a module as ``ast.unparse`` writes it, so that its lines are the same with every ``random`` and none."""
    tree = ast.parse(source)
    keywords = {node.arg for node in ast.walk(tree) if isinstance(node, ast.keyword)}
    members = [
        each for node in tree.body for each in (node.body if isinstance(node, ast.ClassDef) else [node])
    ]
    for function in members:
        if random and isinstance(function, ast.FunctionDef | ast.AsyncFunctionDef):
            _rename_in(function, keywords, random)
    return ast.unparse(tree)


def _rename_in(
    function: ast.FunctionDef | ast.AsyncFunctionDef, keywords: set[str | None], random: Random
) -> None:
    names = [node for node in ast.walk(function) if isinstance(node, ast.Name)]
    parameters = [node for node in ast.walk(function) if isinstance(node, ast.arg)]
    variables = {node.id for node in names if isinstance(node.ctx, ast.Store)} | {
        node.arg for node in parameters
    }
    variables -= keywords.intersection(node.arg for node in parameters)  # a caller spells these, too
    variables -= {
        name for node in ast.walk(function) for name in getattr(node, "names", ())
    }  # as of `nonlocal`
    inner = {getattr(node, "name", "") for node in ast.walk(function)}
    new = new_names(
        variables,
        ({node.id for node in names} | {node.arg for node in parameters} | inner) - variables,
        random,
    )
    for name in names:
        name.id = new.get(name.id, name.id)
    for parameter in parameters:
        parameter.arg = new.get(parameter.arg, parameter.arg)


def rename_go(root: Path, package: Path, random: Random) -> None:
    """Rewrite the files of a package in the module at ``root``. Every statement keeps its line."""
    for file in go_reader(root, isolate=False).package(package):
        keys = {each.start for each in file.assignments if each.operator == ":"}
        edits = []
        for function in (each for each in file.declarations if each.kind == "func"):
            lines = range(file.line_at(function.start), file.line_at(function.end) + 1)
            nodes = [
                node for tree in file.outline if tree.line in lines for node in (*tree.walk(), *tree.parts)
            ]
            variables = {node.name for node in nodes if node.form in (Form.RECEIVER, Form.VARIABLE)}
            variables -= {"_", *(node.name for node in nodes if node.form is Form.NAME)}  # `log` may be both
            uses = [
                (each.start, each.name.partition(".")[0])
                for each in file.names_in(function.start, function.end)
                if each.start not in keys and each.start != function.name_at
            ]
            new = new_names(variables, {name for _, name in uses} - variables, random)
            edits += [(start, start + len(name), new[name]) for start, name in uses if name in new]
        file.path.write_text(file.edited(edits))
