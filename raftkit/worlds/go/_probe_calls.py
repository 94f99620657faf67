"""Makes the copy of a lab that runs under Delve, with a call of ``source/probes`` before each statement::

    rf.commitIndex = n
    if raftkit.At(7) { raftkit_runtime.Breakpoint() }; rf.commitIndex = n

So the program decides by itself where to stop, in a few nanoseconds for each statement. A conditional breakpoint of
Delve would stop the process at each visit of its line. Text is only inserted within lines, and declares no variable.
"""

import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from raftkit.course.go.syntax import GoDeclaration, GoFile, GoStatement
from raftkit.worlds.go.loop_turns import Insertion

_ADDED_BY_RAFTKIT = re.compile(r"(var )?(defer )?[Rr]aftkit")
"""Statements such as ``var raftkitLoop ...`` and ``defer raftkit_taps.Make(...)``."""


class ProbeSite(NamedTuple):
    """A statement with its body, or a whole function if ``is_entry``. ``file`` is the path from the module's root."""

    file: str
    line: int
    last_line: int
    function: str
    is_entry: bool


def with_probes(files: Sequence[GoFile], root: Path, probes: str) -> tuple[list[str], list[ProbeSite]]:
    """Return the files' new texts, which import ``probes``, and all sites in the order of their numbers."""
    # Raft, and the structs above it. The handouts give each of those a field `me`.
    servers = [
        (file.path.parent, each.name)
        for file in files
        for each in file.declarations
        if each.kind == "struct" and (each.name == "Raft" or "me" in [own.name for own in each.outer_fields])
    ]
    texts, sites = [], list[ProbeSite]()
    for file in files:
        name, calls = file.path.relative_to(root).as_posix(), list[Insertion]()
        # The compiler reports a syntax error, unless a build constraint excludes this file.
        for function in () if file.syntax_error else file.functions:
            own = function.name.rpartition(".")[2]
            calls.append((function.body, _at_entry(file, function, servers, len(sites))))
            sites.append(ProbeSite(name, file.line_at(function.start), file.line_at(function.end), own, True))
            for each in file.statements_in(function):
                if not _ADDED_BY_RAFTKIT.match(file.text, each.start):
                    calls += _at_statement(each, len(sites))
                    sites.append(ProbeSite(name, each.line, each.last_line, own, False))
        if calls and file.clause:
            calls.append((file.clause.end, f'; import (raftkit "{probes}"; raftkit_runtime "runtime")'))
        texts.append(file.edited((at, at, text) for at, text in calls))
    return texts, sites


def _at_entry(file: GoFile, function: GoDeclaration, servers: list[tuple[Path, str]], site: int) -> str:
    """Also pass on the receiver if that is a server, and the arguments if the method may handle an RPC."""
    kind, server, args = -1, "nil", "nil"
    if function.receiver and (receiver := function.receiver[0].name) not in ("", "_"):
        if (struct := (file.path.parent, function.pointer_type)) in servers:
            kind, server = servers.index(struct), receiver
        given = [each.name for each in function.parameters if each.name not in ("", "_")]
        if function.name.rpartition(".")[2][0].isupper() and len(given) == 2:
            args = given[0]
    return _probe(f"Enter({site}, {kind}, {server}, {args})")


def _at_statement(statement: GoStatement, site: int) -> Iterator[Insertion]:
    if statement.parent == "IfStmt":  # a statement can stand before it only in a block
        yield statement.start, "{"
        yield statement.end, "}"
    if statement.kind != "CommClause":
        yield statement.start, _probe(f"At({site})")
    if statement.body:  # the head of a loop runs again in each turn
        yield statement.body, _probe(f"At({site})")


def _probe(call: str) -> str:
    """The lab's own function calls Breakpoint, because Delve shows its caller."""
    return f"if raftkit.{call} {{ raftkit_runtime.Breakpoint() }}; "
