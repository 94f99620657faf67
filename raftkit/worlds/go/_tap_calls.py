"""Adds calls of ``source/taps`` to the files of a lab and its tester, by the names in ``tester_functions.py``.

Text is only inserted within lines, so a stack has the same line numbers as before::

    func (rf *Raft) GetState() (int, bool) {
    func (rf *Raft) GetState() (a int, b bool) { defer raftkit_taps.Raft("GetState", rf)(&a, &b);
"""

import json
import re
from collections.abc import Iterator, Mapping

from raftkit.course.go.persister import Function
from raftkit.course.go.syntax import Edit, GoDeclaration, GoFile
from raftkit.course.tester_functions import TAPPED, usual_names
from raftkit.worlds.go._shared_modules import TAPS
from raftkit.worlds.go.loop_turns import TIMING, Insertion

_HOLD = f"{TIMING}.Requesting();"
"""If a call can be held, its tap must see the arguments as they are after that."""


def with_taps(file: GoFile, name: str, package: str, own_names: Mapping[str, str]) -> str:
    """Return a file's text with the calls.

    Args:
        name: Its path in the module.
        package: As ``TAPPED`` calls it.
        own_names: What the lab's fork calls Make, Start and so on.
    """
    if file.syntax_error or not file.clause:  # the lab compiles, so a build constraint excludes this file
        return file.text
    has_tests = any(_is_test(file, function) for function in file.functions)
    edits = list(_in_tapped_functions(file, package, own_names if package == "raft" else {}))
    for function in file.functions:
        if package == "labrpc":
            edits += [(at, at, text) for at, text in _follow_requests(file, function)]
        elif has_tests:
            edits += [(at, at, text) for at, text in _follow_test(file, function, name)]
    if edits:
        edits.append((file.clause.end, file.clause.end, f'; import raftkit_taps "{TAPS}"'))
    return file.edited(edits)


def _in_tapped_functions(file: GoFile, package: str, own_names: Mapping[str, str]) -> Iterator[Edit]:
    """Pass the receiver and the parameters to a tap, and at the function's end the addresses of the results."""
    # Where Start is called PutCommand, a method Start is a helper, and has none of MIT's names.
    labs_names = dict.fromkeys(own_names, "") | {own: labs for labs, own in own_names.items()}
    renamed = usual_names()
    for declared in file.functions:
        own = declared.name.rpartition(".")[2]
        full_name = f"{declared.pointer_type}.{labs_names.get(own, own)}".removeprefix(".")
        full_name = renamed.get(full_name, full_name)
        for tap, pattern in TAPPED.items():
            if re.fullmatch(pattern, f"{package}:{full_name}", re.ASCII):
                function = Function(file, declared)
                given = ", ".join(filter(None, [function.receiver, *function.parameters]))
                results = ", ".join(f"&{each}" for each in function.results)
                call = f'defer raftkit_taps.{tap}("{full_name.rpartition(".")[2]}", {given})({results})'
                is_held = file.text.startswith(_HOLD, declared.body)
                yield from function.begin_with(call, len(_HOLD) if is_held else 0)


def _follow_requests(file: GoFile, function: GoDeclaration) -> Iterator[Insertion]:
    """Tap where an end sends a request to the network's goroutine, and where reflection calls its handler."""
    for start, request in file.sends:
        if function.pointer_type == "ClientEnd" and function.body <= start < function.end:
            yield start, f"raftkit_taps.Pass({request}); "
    method = next((each.name for each in function.parameters if each.name and each.type == "string"), '""')
    for start, end in file.reflective_calls:
        if function.body <= start < function.end:
            yield start, f"raftkit_taps.Handler({method}, "
            yield end, ")"


def _follow_test(file: GoFile, function: GoDeclaration, name: str) -> Iterator[Insertion]:
    """Say before each statement of a test, and of the helpers in its file, on which line it stands."""
    if _is_test(file, function):
        yield function.body, "raftkit_taps.BeginTest(); "
    for each in file.statements_in(function):
        if each.kind in ("ExprStmt", "AssignStmt", "IfStmt") and each.parent in ("BlockStmt", "CaseClause"):
            yield each.start, f"raftkit_taps.At({json.dumps(name, ensure_ascii=False)}, {each.line}); "


def _is_test(file: GoFile, function: GoDeclaration) -> bool:
    return file.path.name.endswith("_test.go") and bool(
        re.fullmatch(r"Test(?!Main$)[^a-z.]\w*", function.name)
    )
