"""Lets a loop that never waits take virtual time: each turn begins with a call of ``source/timing/loops.go``.

Each call is added within a line, so stacks keep their line numbers.
"""

import json
from collections.abc import Iterator
from pathlib import Path

from raftkit.course.go.loops import OpenLoop, backward_gotos, open_loops
from raftkit.course.go.text import package_clause
from raftkit.worlds.go._patched_stdlib import SOURCE

TIMING = "raftkit_timing"
"""The package that is added to the module."""
LOOPS = SOURCE / "timing" / "loops.go"

Insertion = tuple[int, str]
"""An offset in a file's text, and what is inserted there."""


def with_calls(text: str, module: str, calls: list[Insertion]) -> str:
    """Return a file's text with calls of the added package, and with its import."""
    if (clause := package_clause(text)) is None:
        return text
    pieces, position = [], 0
    insertions = [(clause.end(), f'; import "{module}/{TIMING}"'), *calls]
    for offset, addition in sorted(
        insertions, key=lambda each: each[0]
    ):  # those at one offset keep their order
        pieces += [text[position:offset], addition]
        position = offset
    return "".join([*pieces, text[position:]])


def own_files_variable(files: list[Path], root: Path) -> str:
    """Return the Go declaration by which the added package tells the student's files in a stack."""
    names = (json.dumps(f"/{file.relative_to(root).as_posix()}", ensure_ascii=False) for file in files)
    return f"var ownFiles = []string{{{', '.join(names)}}}"


def in_own_file(text: str, code: str, file: Path) -> Iterator[Insertion]:
    """Yield the calls for the loops in a file of the student's; ``code`` is its bare code."""
    for loop in open_loops(code):
        yield from each_turn(loop, "Turn", quoted_place(text, loop.body, file))
    for goto in backward_gotos(code):
        yield goto, f"{TIMING}.Jump({quoted_place(text, goto, file)}); "


def each_turn(loop: OpenLoop, method: str, place: str) -> Iterator[Insertion]:
    """Yield what lets each turn of a loop begin with a method of ``Loop``."""
    if loop.is_goto_target:  # Go forbids a jump into the block that would hold the variable
        yield loop.body, f"{TIMING}.Jump({place});"
        return
    yield loop.start, f"{{ var raftkitLoop {TIMING}.Loop; "
    yield loop.body, f"raftkitLoop.{method}({place});"
    yield loop.end, "}"


def quoted_place(text: str, offset: int, file: Path) -> str:
    """A string of Go's with the file and the line."""
    line = text.count("\n", 0, offset) + 1
    return json.dumps(f"{file.as_posix()}:{line}", ensure_ascii=False)
