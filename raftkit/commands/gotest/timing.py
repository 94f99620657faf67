"""Lets messages, loops and searches take virtual time, by adding calls of ``source/timing`` to what the build sees.

Each call is added within a line, so stacks keep their line numbers. The calls depend on Go's syntax, and on a few
functions of ``labrpc``, ``Persister`` and Porcupine that all editions share. They do not depend on the text of a test.
"""

import json
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from raftkit.commands.gotest.one_process import SOURCE
from raftkit.course.editions import is_package
from raftkit.course.go.functions import heads
from raftkit.course.go.loops import open_loops, range_bodies
from raftkit.course.go.text import bare_code, imported_paths
from raftkit.model import RunMode
from raftkit.worlds.go import Replacements
from raftkit.worlds.go.loop_turns import (
    LOOPS,
    TIMING,
    Insertion,
    each_turn,
    in_own_file,
    own_files_variable,
    quoted_place,
    with_calls,
)

FIRST_SCHEDULE = 3
"""Under earlier schedules, only the lab's own sleeps take time."""
_WRAPPED = re.compile(
    r"(?<![\w.])(?:time\.(Sleep|Since)|runtime\.(ReadMemStats))\("
)  # how a tester waits and measures
_CALL = re.compile(
    r"\*ClientEnd\) Call\((?P<method>[a-zA-Z]\w*) string, [^,\n]+, (?P<reply>[a-zA-Z]\w*) .*\{(?=\s*\n)"
)
"""In labrpc: ``func (e *ClientEnd) Call(svcMeth string, args interface{}, reply interface{}) bool {``."""
_WAITS = re.compile(r"\b(?:Sleep|After)\(")  # time.Sleep(d), time.After(d)


def add_timing(
    seen: Replacements, root: Path, module: str, files: Iterable[Path], *, has_daemons: bool, mode: RunMode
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
        # A fork's network under another name counts as the lab's own code: else old seeds would give other runs.
        elif is_package(file.parent, "labrpc", "labgob", "models", "sockrpc", "demux"):
            insertions = _in_network(code, has_daemons)
        elif is_package(file.parent, "tester", "kvtest") or "testing" in imported_paths(text):
            insertions = _in_tester(text, code, file.relative_to(root))
        else:
            insertions = in_own_file(text, code, file.relative_to(root))
            own_files.append(file)
        if found := [*insertions, *_in_persister(code)]:
            seen.put(file, with_calls(text, module, found))
    for source in (LOOPS, *(SOURCE / "timing").glob("*.go")):
        seen.put(root / TIMING / source.name, source.read_text("utf-8"))
    flags = f"const hasDaemons, seeksRaces, isCalm = {json.dumps([has_daemons, mode.race, mode.calm])[1:-1]}"
    facts = f"{own_files_variable(own_files, root)}\n\n{flags}"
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
    for head in _methods(code, r"Network\.[pP]rocessReq"):
        yield head.end(), f"{TIMING}.Travel();"
    for call in _CALL.finditer(code):
        yield call.end(), f"defer {TIMING}.Answered({call['method']}, {call['reply']});"
    for reply in re.finditer(r":= <-\w+\.replyCh(?=[ \t\r]*\n)", code):
        yield reply.end(), f"; {TIMING}.Travel()"
    if not has_daemons:  # there, the tester's own calls come this way, too; see sockrpc.go
        yield from ((head.end(), f"{TIMING}.Serve();") for head in _methods(code, r"Service\.dispatch"))


def _in_persister(code: str) -> Iterator[Insertion]:
    for head in _methods(code, r"Persister\.Save\w*"):
        if state := re.match(r"([a-zA-Z]\w*) \[\]byte", head["parameters"]):
            yield head.end(), f"{TIMING}.Saved(len({state[1]}));"


def _in_search(code: str) -> Iterator[Insertion]:
    for step in re.finditer(r"\bif atomic\.LoadInt32\(kill\)", code):
        yield step.start(), f"{TIMING}.SearchStep(); "
    for result in re.finditer(r"\bresult = Unknown\b", code):
        yield result.start(), f"{TIMING}.SearchGaveUp(); "


def _methods(code: str, name: str) -> Iterator[re.Match[str]]:
    """Only heads of one line, as the course writes them: to accept more would change the runs of old seeds."""
    found = (head for head in heads(code) if re.fullmatch(name, f"{head['type']}.{head['name']}"))
    return (head for head in found if "\n" not in head[0])
