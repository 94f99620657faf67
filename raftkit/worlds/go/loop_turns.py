"""Lets a loop that never waits take virtual time: each turn begins with a call of ``source/timing/loops.go``.

Each call is added within a line, so stacks keep their line numbers.
"""

import json
from collections.abc import Iterable, Iterator
from pathlib import Path

from raftkit.course.go.syntax import GoFile, OpenLoop
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._replacements import Replacements

TIMING = "raftkit_timing"
"""The package that is added to the module."""
LOOPS = SOURCE / "timing" / "loops.go"

Insertion = tuple[int, str]
"""An offset in a file's text, and what is inserted there."""


def with_calls(file: GoFile, module: str, calls: list[Insertion]) -> str:
    """Return a file's text with calls of the added package, and with its import."""
    insertions = [(file.clause.end, f'; import "{module}/{TIMING}"'), *calls] if file.clause else []
    return file.edited((offset, offset, addition) for offset, addition in insertions)


def put_loop_turns(seen: Replacements, files: Iterable[GoFile], root: Path, module: str) -> None:
    """Let the loops of a world take time. Many labs poll without a pause, and pass in real time.

    This must come before the rewriter of an instrumented run, after which a counting loop no longer looks like one.
    """
    for file in files:
        if calls := list(in_own_file(file, root)):
            seen.put(file.path, with_calls(file, module, calls))
    seen.put_files(root / TIMING, [LOOPS])
    # A service puts its own half in the place of this one.
    seen.put(root / TIMING / "timing.go", LOOPS.with_name("raft.go").read_text(encoding="utf-8"))


def own_files_variable(files: list[Path], root: Path, name: str = "ownFiles") -> str:
    """Return the Go declaration by which the added package tells the student's files in a stack."""
    names = (json.dumps(f"/{file.relative_to(root).as_posix()}", ensure_ascii=False) for file in files)
    return f"var {name} = []string{{{', '.join(names)}}}"


def in_own_file(file: GoFile, root: Path) -> Iterator[Insertion]:
    """Yield the calls for the loops in a file of the student's."""
    for loop in file.open_loops:
        yield from each_turn(loop, "Turn", quoted_place(file, loop.body, root))
    for goto in file.backward_gotos:
        yield goto, f"{TIMING}.Jump({quoted_place(file, goto, root)}); "


def each_turn(loop: OpenLoop, method: str, place: str) -> Iterator[Insertion]:
    """Yield what lets each turn of a loop begin with a method of ``Loop``."""
    if loop.is_goto_target:  # Go forbids a jump into the block that would hold the variable
        yield loop.body, f"{TIMING}.Jump({place});"
        return
    yield loop.start, f"{{ var raftkitLoop {TIMING}.Loop; "
    yield loop.body, f"raftkitLoop.{method}({place});"
    yield loop.end, "}"


def quoted_place(file: GoFile, offset: int, root: Path) -> str:
    """A string of Go's with the file and the line."""
    return json.dumps(f"{file.path.relative_to(root).as_posix()}:{file.line_at(offset)}", ensure_ascii=False)
