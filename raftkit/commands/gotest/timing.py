"""Lets messages, loops and searches take virtual time, by adding calls of ``source/timing`` to what the build sees.

Each call is added within a line, so stacks keep their line numbers. The calls depend on Go's syntax, and on a few
functions of ``labrpc``, ``Persister`` and Porcupine that all editions share. They do not depend on the text of a test.
"""

import json
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from raftkit.commands.gotest.one_process import SOURCE
from raftkit.worlds.go import Replacements, imports_of
from raftkit.worlds.go.loop_turns import (
    LOOPS,
    TIMING,
    Insertion,
    each_turn,
    in_own_file,
    quoted_place,
    with_calls,
)
from raftkit.worlds.go.loops import bare_code, open_loops, range_bodies

FIRST_SCHEDULE = 3
"""Under earlier schedules, only the lab's own sleeps take time."""
_LIBRARY = re.compile(r"labrpc|labgob|models\d*|sockrpc|demux")
_TESTER = re.compile(r"(?:tester|kvtest)\d*")
_WRAPPED = re.compile(r"(?<![\w.])(?:time\.(Sleep|Since)|runtime\.(ReadMemStats))\(")
_WAITS = re.compile(r"\b(?:Sleep|After)\(")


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
            insertions = in_own_file(text, code, file.relative_to(root))
            own_files.append(json.dumps(f"/{file.relative_to(root).as_posix()}", ensure_ascii=False))
        if found := [*insertions, *_in_persister(code)]:
            seen.put(file, with_calls(text, code, module, found))
    for source in (LOOPS, *(SOURCE / "timing").glob("*.go")):
        seen.put(root / TIMING / source.name, source.read_text("utf-8"))
    facts = (
        f"var ownFiles = []string{{{', '.join(own_files)}}}\n\nconst hasDaemons = {json.dumps(has_daemons)}"
    )
    seen.put(root / TIMING / "lab.go", f"package {TIMING}\n\n{facts}\n")


def _in_tester(text: str, code: str, file: Path) -> Iterator[Insertion]:
    for loop in open_loops(code):
        # A client works until a flag or a channel stops it. The other loops count, or wait by the clock.
        waits = _WAITS.search(code, loop.body, loop.end)
        is_client = not loop.compares and ("atomic." in loop.header or not waits)
        yield from each_turn(
            loop, "ClientTurn" if is_client else "TesterTurn", quoted_place(text, loop.body, file)
        )
    for body in range_bodies(code):
        yield body, f"{TIMING}.Progress();"
    for call in _WRAPPED.finditer(code):
        # Sleep(time.Sleep)(d) keeps the file's import of time in use.
        yield call.start(), f"{TIMING}.{call[1] or call[2]}("
        yield call.end() - 1, ")"


def _in_network(code: str, has_daemons: bool) -> Iterator[Insertion]:
    yield from _at_start_of(r"Network\) [pP]rocessReq", code, f"{TIMING}.Travel();")
    for reply in re.finditer(r":= <-\w+\.replyCh(?=[ \t\r]*\n)", code):
        yield reply.end(), f"; {TIMING}.Travel()"
    if not has_daemons:  # there, the tester's own calls come this way, too; see sockrpc.go
        yield from _at_start_of(r"Service\) dispatch", code, f"{TIMING}.Serve();")


def _in_persister(code: str) -> Iterator[Insertion]:
    for save in re.finditer(
        r"^func \(\w+ \*Persister\) Save\w*\(([a-zA-Z]\w*) \[\]byte[^{\n]*\{", code, re.MULTILINE
    ):
        yield save.end(), f"{TIMING}.Saved(len({save[1]}));"


def _in_search(code: str) -> Iterator[Insertion]:
    for step in re.finditer(r"\bif atomic\.LoadInt32\(kill\)", code):
        yield step.start(), f"{TIMING}.SearchStep(); "
    for result in re.finditer(r"\bresult = Unknown\b", code):
        yield result.start(), f"{TIMING}.SearchGaveUp(); "


def _at_start_of(method: str, code: str, statement: str) -> Iterator[Insertion]:
    for found in re.finditer(rf"^func \(\w+ \*{method}\(.*\{{(?=[ \t\r]*\n)", code, re.MULTILINE):
        yield found.end(), statement
