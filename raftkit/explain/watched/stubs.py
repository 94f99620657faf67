"""Names a function on the way to a wrong step that is empty, returns a constant, or has a To do of a skeleton."""

import re
from bisect import bisect_left
from collections.abc import Iterator
from functools import cache
from itertools import chain, takewhile
from typing import NamedTuple

from raftkit.explain.unwritten import SAVING_FUNCTIONS
from raftkit.explain.watched.history import History
from raftkit.explain.watched.lines import Origin
from raftkit.explain.watched.program import Program, mentions
from raftkit.model import Code, CodeBasis
from raftkit.support.paths import impls_dir
from raftkit.trace import TestBegan

_SKELETONS = ("skeleton/raft.py", "skeleton_go/raft.go")
_TO_DO = re.compile(r"(?:#|//) To do \([23]([A-D])\): (.*)")
_ASIDE = "log$|print|debug|trace|^kill|^(un)?lock$|^string$"
"""Functions that may be empty in a finished lab, such as a logger whose body is commented out."""


class Stub(NamedTuple):
    """The function's head, a sentence for the cause, and what to do."""

    code: Code
    text: str
    advice: str


class _ToDo(NamedTuple):
    """A comment of a skeleton. ``before`` is the line of code above it, and empty if that is another To do."""

    part: str
    task: str
    before: str
    after: str


def find_stub(history: History, origin: Origin | None) -> Stub | None:
    """Return the stub that lies on the way to a step. Where no line is proved, any To do that is due comes next."""
    program, is_proved = history.program, origin is not None and origin.basis is CodeBasis.RULE
    way = [] if origin is None else [origin.use.site.function, *origin.called]
    way += [] if origin is None or is_proved else origin.functions
    due = _due_to_dos(history)
    way.sort(key=lambda name: name in program.functions)  # first those without any statement
    on_the_way = (stub for name in way for stub in due if stub.code.function == name)
    hollow = (
        stub for name in (origin.called if origin else ()) if (stub := _hollow(program, name, is_proved))
    )
    elsewhere = (stub for stub in due if not is_proved)
    return next(chain(on_the_way, elsewhere, hollow), None)


def next_to_do(history: History, origin: Origin) -> Stub | None:
    """Return the To do that is due in a function on the way to a statement, or else the first one."""
    due, way = _due_to_dos(history), [origin.use.site.function, *origin.functions]
    return next(chain((stub for name in way for stub in due if stub.code.function == name), due), None)


def to_do_in(history: History, function: str) -> Stub | None:
    """Return the first To do of a function that is due."""
    return next((stub for stub in _due_to_dos(history) if stub.code.function == function), None)


def _due_to_dos(history: History) -> list[Stub]:
    """The open To dos of the test's part and of earlier parts, the earliest part first."""
    began = (each for each in history.events[:1] if type(each) is TestBegan and each.part[:1].isdigit())
    last_part = next((each.part[-1] for each in began), "D")
    to_dos = sorted(_open_to_dos(history.program), key=lambda each: each[0])
    return [stub for part, stub in to_dos if part <= last_part]


def _hollow(program: Program, name: str, is_proved: bool) -> Stub | None:
    """A number that is returned may be a setting, such as a timeout. It counts only as the source of a wrong value."""
    declared = [each for each in program.declarations if each[0] == name]
    if len(declared) != 1 or mentions("|".join((_ASIDE, *SAVING_FUNCTIONS)), [name]):
        return None
    sites = [program.sites[number] for number in program.functions.get(name, ())]
    sites = [site for site in sites if not program.is_about(site, "^r?(un)?lock$")]
    constant = (
        re.fullmatch(r"\s*return (true|false|True|False|-?\d+)\s*", program.text(sites[0])) if sites else None
    )
    if len(sites) > 1 or (sites and not (constant and (is_proved or constant[1].isalpha()))):
        return None
    _, file, line = declared[0]
    words = f"always returns {constant[1]}" if constant else "is empty"
    lines = tuple(
        program.line(file, number, name) for number in sorted({line, *(site.line for site in sites)})
    )
    code = Code(
        file=file,
        line=line,
        function=name,
        lines=lines,
        basis=CodeBasis.UNWRITTEN,
        headline=f"{name} {words}",
    )
    return Stub(code, f"On the way, the server calls {name}, which {words}", f"write {name}")


def _open_to_dos(program: Program) -> Iterator[tuple[str, Stub]]:
    """Yield part and stub for each To do in a function that has the same code around it as in the skeleton."""
    for file, lines in program.sources.items():
        for at, before, after in _comments(lines):
            to_do = _shipped().get(lines[at].strip())
            heads = [each for each in program.declarations if each[1] == file and each[2] <= at]
            if not (to_do and heads and after == to_do.after and to_do.before in ("", before)):
                continue
            name, _, head = heads[-1]
            if any(
                line[:1] == "}" or re.match(r" {0,4}(#|class |def )", line) for line in lines[head : at + 1]
            ):
                continue  # it stands behind that function
            shown = tuple(program.line(file, number, name) for number in (head, at + 1))
            headline = f"{name} has an open To do"
            code = Code(
                file=file,
                line=at + 1,
                function=name,
                lines=shown,
                basis=CodeBasis.UNWRITTEN,
                headline=headline,
            )
            yield to_do.part, Stub(code, f"Nothing is written yet at a To do in {name}", to_do.task)


def _comments(lines: list[str]) -> Iterator[tuple[int, str, str]]:
    """Yield the position of each To do, and the lines of code before and after its comment."""
    if any("To do (" in line for line in lines):
        code = [at for at, line in enumerate(lines) if line.strip() and not _is_comment(line)]
        for at in (at for at, line in enumerate(lines) if _TO_DO.match(line.strip())):
            after = bisect_left(code, at)
            around = (
                lines[code[each]].strip() if 0 <= each < len(code) else "" for each in (after - 1, after)
            )
            yield at, next(around), next(around)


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
