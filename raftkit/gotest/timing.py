"""Lets messages, loops and searches take virtual time, by adding calls of ``source/timing`` to what the build sees.

Each call is added within a line, so stacks keep their line numbers. The calls depend on Go's syntax, and on a few
functions of ``labrpc``, ``Persister`` and Porcupine that all editions share. They do not depend on the text of a test.
"""

import json
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from raftkit.gotest.go_loops import OpenLoop, backward_gotos, bare_code, open_loops, range_bodies
from raftkit.gotest.one_process import SOURCE
from raftkit.worlds.go import Replacements, imports_of

FIRST_SCHEDULE = 3
"""Under earlier schedules, only the lab's own sleeps take time."""
_PACKAGE = "raftkit_timing"
_LIBRARY = re.compile(r"labrpc|labgob|models\d*|sockrpc|demux")
_TESTER = re.compile(r"(?:tester|kvtest)\d*")
_PACKAGE_CLAUSE = re.compile(r"^\ufeff?\s*package\s+\w+")
_WRAPPED = re.compile(r"(?<![\w.])(?:time\.(Sleep|Since)|runtime\.(ReadMemStats))\(")
_WAITS = re.compile(r"\b(?:Sleep|After)\(")

_Insertion = tuple[int, str]
"""An offset in a file's text, and what is inserted there."""


def add_timing(
    seen: Replacements, root: Path, module: str, files: Iterable[Path], *, has_daemons: bool
) -> None:
    """Let the build see ``source/timing``, and calls of it in the files.

    Args:
        files: Those of the module that the test program is made of, and Porcupine's.
        has_daemons: Whether the tester means to start its servers as processes.
    """
    own_files = []
    for file in files:
        text, package = seen.read(file), file.parent.name.partition("@")[0]
        code = bare_code(text)
        if package == "porcupine" or not file.is_relative_to(root):
            insertions = _in_search(code) if file.name == "checker.go" else iter(())
        elif _LIBRARY.fullmatch(package):
            insertions = _in_network(code, has_daemons)
        elif _TESTER.fullmatch(package) or "testing" in imports_of(text).values():
            insertions = _in_tester(text, code, file.relative_to(root))
        else:
            insertions = _in_own_file(text, code, file.relative_to(root))
            own_files.append(json.dumps(f"/{file.relative_to(root).as_posix()}", ensure_ascii=False))
        if (found := [*insertions, *_in_persister(code)]) and (clause := _PACKAGE_CLAUSE.match(code)):
            seen.put(file, _inserted(text, [(clause.end(), f'; import "{module}/{_PACKAGE}"'), *found]))
    for source in (SOURCE / "timing").glob("*.go"):
        seen.put(root / _PACKAGE / source.name, source.read_text("utf-8"))
    facts = (
        f"var ownFiles = []string{{{', '.join(own_files)}}}\n\nconst hasDaemons = {json.dumps(has_daemons)}"
    )
    seen.put(root / _PACKAGE / "lab.go", f"package {_PACKAGE}\n\n{facts}\n")


def _inserted(text: str, insertions: list[_Insertion]) -> str:
    pieces, position = [], 0
    for offset, addition in sorted(insertions, key=lambda each: each[0]):
        pieces += [text[position:offset], addition]
        position = offset
    return "".join([*pieces, text[position:]])


def _in_own_file(text: str, code: str, file: Path) -> Iterator[_Insertion]:
    for loop in open_loops(code):
        yield from _each_turn(loop, "Turn", _place(text, loop.body, file))
    for goto in backward_gotos(code):
        yield goto, f"{_PACKAGE}.Jump({_place(text, goto, file)}); "


def _in_tester(text: str, code: str, file: Path) -> Iterator[_Insertion]:
    for loop in open_loops(code):
        # A client works until a flag or a channel stops it. The other loops count, or wait by the clock.
        waits = _WAITS.search(code, loop.body, loop.end)
        is_client = not loop.compares and ("atomic." in loop.header or not waits)
        yield from _each_turn(
            loop, "ClientTurn" if is_client else "TesterTurn", _place(text, loop.body, file)
        )
    for body in range_bodies(code):
        yield body, f"{_PACKAGE}.Progress();"
    for call in _WRAPPED.finditer(code):
        # Sleep(time.Sleep)(d) keeps the file's import of time in use.
        yield call.start(), f"{_PACKAGE}.{call[1] or call[2]}("
        yield call.end() - 1, ")"


def _in_network(code: str, has_daemons: bool) -> Iterator[_Insertion]:
    yield from _at_start_of(r"Network\) [pP]rocessReq", code, f"{_PACKAGE}.Travel();")
    for reply in re.finditer(r":= <-\w+\.replyCh(?=[ \t\r]*\n)", code):
        yield reply.end(), f"; {_PACKAGE}.Travel()"
    if not has_daemons:  # there, the tester's own calls come this way, too; see sockrpc.go
        yield from _at_start_of(r"Service\) dispatch", code, f"{_PACKAGE}.Serve();")


def _in_persister(code: str) -> Iterator[_Insertion]:
    for save in re.finditer(
        r"^func \(\w+ \*Persister\) Save\w*\(([a-zA-Z]\w*) \[\]byte[^{\n]*\{", code, re.MULTILINE
    ):
        yield save.end(), f"{_PACKAGE}.Saved(len({save[1]}));"


def _in_search(code: str) -> Iterator[_Insertion]:
    for step in re.finditer(r"\bif atomic\.LoadInt32\(kill\)", code):
        yield step.start(), f"{_PACKAGE}.SearchStep(); "
    for result in re.finditer(r"\bresult = Unknown\b", code):
        yield result.start(), f"{_PACKAGE}.SearchGaveUp(); "


def _at_start_of(method: str, code: str, statement: str) -> Iterator[_Insertion]:
    for found in re.finditer(rf"^func \(\w+ \*{method}\(.*\{{(?=[ \t\r]*\n)", code, re.MULTILINE):
        yield found.end(), statement


def _each_turn(loop: OpenLoop, method: str, place: str) -> Iterator[_Insertion]:
    if loop.is_goto_target:  # Go forbids a jump into the block that would hold the variable
        yield loop.body, f"{_PACKAGE}.Jump({place});"
        return
    yield loop.start, f"{{ var raftkitLoop {_PACKAGE}.Loop; "
    yield loop.body, f"raftkitLoop.{method}({place});"
    yield loop.end, "}"


def _place(text: str, offset: int, file: Path) -> str:
    """A string of Go's with the file and the line."""
    line = text.count("\n", 0, offset) + 1
    return json.dumps(f"{file.as_posix()}:{line}", ensure_ascii=False)
