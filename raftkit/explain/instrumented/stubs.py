"""Names a function on the way to a violation that is empty, returns a constant, or has a To do of a skeleton."""

import re
from bisect import bisect_left
from collections.abc import Iterator
from functools import cache
from itertools import chain, takewhile
from typing import NamedTuple

from raftkit.course.syntax_tree import Form
from raftkit.explain.instrumented.lines import Origin
from raftkit.explain.instrumented.lines.function_text import indentation_of
from raftkit.explain.instrumented.unwritten import unwritten_code
from raftkit.explain.unwritten import SAVING_FUNCTIONS
from raftkit.invariants.recording.history import History
from raftkit.invariants.recording.program import Program, mentions
from raftkit.invariants.recording.records import Site
from raftkit.model import Code, CodeBasis
from raftkit.support.paths import impls_dir
from raftkit.trace import TestBegan

_SKELETONS = ("skeleton/raft.py", "skeleton_go/raft.go")
_TO_DO = re.compile(r"(?:#|//) To do \([23]([A-D])\): (.*)")
_ASIDE = "log$|print|debug|trace|^kill|^(un)?lock$|^string$"
"""Functions that may be empty in a finished lab, such as a logger whose body is commented out."""


class Stub(NamedTuple):
    """The function's head, a sentence for the cause, and what to do.

    Attributes:
        is_due: Whether it is a To do on the way, or an empty function that a proved line calls.
        is_empty: Whether the function does nothing at all. Beside other code, a To do may be done elsewhere.
    """

    code: Code | None
    text: str
    advice: str
    is_due: bool = True
    is_empty: bool = True


class _ToDo(NamedTuple):
    """A comment of a skeleton. ``before`` is the line of code above it, and empty if that is another To do."""

    part: str
    task: str
    before: str
    after: str


def find_stub(history: History, origin: Origin | None) -> Stub | None:
    """Return the stub that lies on the way to a step. Where no line is proved, any To do that is due comes next."""
    program = history.program
    due = _due_to_dos(history) if _part_of_test(history) else []  # another test may need none of them
    # A To do that no statement leads to may have nothing to do with the failure.
    unconnected = [stub._replace(is_due=False) for stub in due]
    if origin is None:
        return next(iter(unconnected), None)
    is_proved = origin.basis is CodeBasis.RULE
    way = [origin.use.site.function, *origin.called, *(() if is_proved else origin.functions)]
    way.sort(key=lambda name: name in program.functions)  # first those without any statement
    elsewhere = () if is_proved else unconnected
    hollow = filter(None, (_hollow(program, name, is_proved=is_proved) for name in origin.called))
    return next(chain(_in_functions(due, way), elsewhere, hollow), None)


def next_to_do(history: History, origin: Origin) -> Stub | None:
    """Return the To do that is due in a function on the way to a statement, or else the first one."""
    due, way = _due_to_dos(history), [origin.use.site.function, *origin.functions]
    return next(chain(_in_functions(due, way), due), None)


def _in_functions(stubs: list[Stub], functions: list[str]) -> Iterator[Stub]:
    return (stub for name in functions for stub in stubs if stub.code and stub.code.function == name)


def to_do_in(history: History, function: str) -> Stub | None:
    """Return the first To do of a function that is due."""
    return next(_in_functions(_due_to_dos(history), [function]), None)


def _due_to_dos(history: History) -> list[Stub]:
    """The open To dos of the test's part and of earlier parts, the earliest part first."""
    last_part = _part_of_test(history) or "D"
    to_dos = sorted(_open_to_dos(history.program), key=lambda each: each[0])
    return [stub for part, stub in to_dos if part <= last_part]


def _part_of_test(history: History) -> str:
    """Return the letter of the lab's part, such as "B"; empty for a test that belongs to none."""
    began = (each for each in history.events[:1] if type(each) is TestBegan and each.part[:1].isdigit())
    return next((each.part[-1] for each in began), "")


def _hollow(program: Program, name: str, *, is_proved: bool) -> Stub | None:
    """Return a function as a stub if it has no statement, or does nothing but lock, unlock and return a constant."""
    declared = [each for each in program.declarations if each[0] == name]
    may_be_empty = mentions(
        "|".join((_ASIDE, *SAVING_FUNCTIONS)), [name]
    )  # ``persist`` is empty up to part C
    if len(declared) != 1 or may_be_empty:
        return None
    _, file, line = declared[0]
    if program.outline.declaration_around(file, line).name != name:
        return None  # the statements of a nested function count as those of the function around it
    sites = [program.sites[number] for number in program.functions.get(name, ())]
    body = [site for site in sites if not program.is_about(site, "^r?(un)?lock$")]
    if sites and not body:
        return None  # its whole job may be to lock, or to unlock
    if flag := _returned_flag(body):
        # That may be all that the function has to do. So it is only mentioned, and gets no excerpt and no advice.
        return Stub(
            None,
            f"Along this code path, the server calls {name}, which always returns {flag}",
            "",
            is_due=False,
        )
    if body:
        return None
    code = unwritten_code(program, name, file, [line], line, f"{name} is empty")
    return Stub(
        code,
        f"Along this code path, the server calls {name}, which is empty",
        f"write {name}",
        is_due=is_proved,
    )


def _returned_flag(body: list[Site]) -> str:
    """Return the constant of a function that does nothing but return true or false; otherwise nothing."""
    if len(body) != 1:
        return ""
    only = body[0].syntax
    returns_constant = only.form is Form.RETURN and len(only.parts) == 1 and only.first.form is Form.CONSTANT
    return only.first.name if returns_constant and only.first.name.lower() in ("true", "false") else ""


def _open_to_dos(program: Program) -> Iterator[tuple[str, Stub]]:
    """Yield part and stub for each To do in a function that has the same code around it as in the skeleton."""
    for file, lines in program.sources.items():
        for at, before, after in _comments(lines):
            to_do = _shipped().get(lines[at].strip())
            if to_do is None or (function := _function_around(program, file, at)) is None:
                continue
            variables = _variables_of(program, file, function[1])
            follows_another_to_do = not to_do.before
            is_same_before = follows_another_to_do or _is_same_code(before, to_do.before, variables)
            if is_same_before and _is_same_code(after, to_do.after, variables):
                name, head = function
                code = unwritten_code(
                    program, name, file, (head, at + 1), at + 1, f"{name} has an unfinished To do"
                )
                text = f"A To do comment in {name} has no code yet"
                yield to_do.part, Stub(code, text, to_do.task, is_empty=name not in program.functions)


def _function_around(program: Program, file: str, at: int) -> tuple[str, int] | None:
    """Return name and first line of the function that holds the line at a position; None between functions."""
    above = [each for own_file, each in program.outline.declarations if own_file == file and each.line <= at]
    if not above:
        return None
    function, lines = above[-1], program.sources[file]
    # Python's parser ends a function at its last statement. A comment below that belongs to it if it is indented.
    only_comments_between = all(_is_comment(each) or not each.strip() for each in lines[function.end : at])
    is_indented = indentation_of(lines[at]) > indentation_of(lines[function.line - 1])
    is_inside = at < function.end or (only_comments_between and is_indented)
    return (function.name, function.line) if is_inside else None


def _variables_of(program: Program, file: str, head: int) -> set[str]:
    """Return what the receivers and variables are called in a file, from a function's head on."""
    trees = (tree for tree in program.outline.files[file] if tree.line >= head)
    nodes = (node for tree in trees for node in (*tree.walk(), *tree.parts))
    return {node.name for node in nodes if node.form in (Form.RECEIVER, Form.VARIABLE)}


def _is_same_code(line: str, shipped: str, variables: set[str]) -> bool:
    """Whether a line is that of the skeleton, though it may have other names for its variables."""
    words, shipped_words = re.split(r"\b", line), re.split(r"\b", shipped)
    pairs = zip(words, shipped_words, strict=False)
    return len(words) == len(shipped_words) and all(
        word == other or word in variables for word, other in pairs
    )


def _comments(lines: list[str]) -> Iterator[tuple[int, str, str]]:
    """Yield the position of each To do, and the lines of code before and after its comment."""
    to_dos = [at for at, line in enumerate(lines) if _TO_DO.match(line.strip())]
    if not to_dos:
        return
    code = [at for at, line in enumerate(lines) if line.strip() and not _is_comment(line)]
    for at in to_dos:
        count = bisect_left(code, at)  # of the lines of code above it
        before = lines[code[count - 1]].strip() if count else ""
        after = lines[code[count]].strip() if count < len(code) else ""
        yield at, before, after


def _is_comment(line: str) -> bool:
    return line.lstrip().startswith(("#", "//"))


@cache
def _shipped() -> dict[str, _ToDo]:
    """By the first line of each To do in the skeletons."""
    found = {}
    for name in _SKELETONS:
        lines = (impls_dir() / name).read_text(encoding="utf-8").split("\n")
        for at, before, after in _comments(lines):
            first = _TO_DO.match(lines[at].strip())
            assert first is not None
            rest = takewhile(
                lambda line: _is_comment(line) and not _TO_DO.match(line.strip()), lines[at + 1 :]
            )
            task = " ".join([first[2], *(line.strip().lstrip("#/ ") for line in rest)]).replace("``", "")
            found[lines[at].strip()] = _ToDo(
                first[1], task, "" if _is_comment(lines[at - 1]) else before, after
            )
    return found
