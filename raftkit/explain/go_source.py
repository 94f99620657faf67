"""Three mistakes that the source of a Go lab shows, and that an instrumented run cannot."""

import re
from collections.abc import Sequence
from pathlib import Path

from raftkit.course.go.syntax import GoDeclaration, GoFile, GoName, OpenLoop
from raftkit.course.go.unsent_fields import UnsentField, unsent_fields
from raftkit.course.syntax_tree import Form
from raftkit.explain.cause import Cause, Grounds
from raftkit.explain.failed_run import FailedRun
from raftkit.explain.unwritten import ELECTIONS
from raftkit.model import Code, CodeBasis, Result, SourceLine, Verdict
from raftkit.model.paper_rules import PaperRule
from raftkit.model.stack_text import stack_frames
from raftkit.trace.messages import ENTRY_FIELDS, REPLY_FIELDS, REQUEST_FIELDS, key_of

UNSENT_FIELD = "unsent_field"
_GOB = PaperRule("Go's package encoding/gob", "An RPC carries only the exported fields of a struct.")
_TIMERS = PaperRule(
    "Go's package time",
    "A Timer or Ticker must be used only through the pointer that its constructor returned.",
)
_MAKE_TIMERS = ("time.NewTimer", "time.NewTicker", "time.AfterFunc")
_OF_TIMERS = re.compile(r"\bts\b|timer", re.IGNORECASE)
"""Words by which Go's runtime refuses a timer that it does not know: ``bad ts``, ``ts set in timer``."""
_SENT_FIELDS = frozenset(ENTRY_FIELDS).union(*REQUEST_FIELDS.values(), *REPLY_FIELDS.values())


def empty_ticker(run: FailedRun) -> Cause | None:
    """Return the cause if a server spins in an empty loop before any request was sent.

    The ``ticker`` of the handouts of 2021 and 2022 is such a loop until it is written, and it stops virtual time.
    """
    if not run.go_package or run.failure.kind != "BusyLoop" or run.result.rpcs:
        return None
    frames = [(Path(each.file).name, int(each.line)) for each in stack_frames(run.failure.details)]
    for file in run.go_package:
        running_lines = [line for name, line in frames if name == file.path.name]
        for loop in file.open_loops:
            function = file.declaration_at(loop.start)
            if (
                function
                and _is_in_loop(file, loop, running_lines)
                and _is_empty_to_the_end(file, loop, function)
            ):
                return _empty_ticker_cause(file, loop, function)
    return None


def _is_in_loop(file: GoFile, loop: OpenLoop, lines: list[int]) -> bool:
    """Whether one of these lines lies within a loop."""
    return any(file.line_at(loop.start) <= line <= file.line_at(loop.end) for line in lines)


def _is_empty_to_the_end(file: GoFile, loop: OpenLoop, function: GoDeclaration) -> bool:
    """Whether no statement follows the head of a loop in its function, and none encloses the loop.

    Otherwise an empty loop is written, and waits for something, as in ``for !due.Load() {}``.
    """
    first, last, head = file.line_at(function.start), file.line_at(function.end), file.line_at(loop.start)
    statements = (
        tree for tree in file.outline if first <= tree.line <= last and tree.form is not Form.FUNCTION
    )
    from_there = [tree for tree in statements if max(tree.line, tree.end) >= head]
    return [(tree.form, tree.line) for tree in from_there] == [(Form.LOOP, head)]


def copied_timer(run: FailedRun) -> Cause | None:
    """Return the cause if Go's runtime has stopped over a timer, and the lab copies one, as in ``*time.NewTimer(d)``.

    The stack of that crash shows only the goroutine that came upon the damaged timer.
    """
    is_crash = run.failure.kind in ("FatalError", "Panic")
    if not (run.go_package and is_crash and _OF_TIMERS.search(run.failure.variant)):
        return None
    for file in run.go_package:
        for name in file.names:
            if name.role == "copy" and name.name in _MAKE_TIMERS:
                return _copied_timer_cause(file, name)
    return None


def unsent_field(run: FailedRun) -> Cause | None:
    """Return the cause if the messages lack a field of Figure 2, and the lab declares that field in lowercase.

    A crash keeps its own cause, and so does the failure of a key/value service.
    """
    known = run.failure.explanation
    is_rafts_failure = run.result.verdict is Verdict.FAILED and not run.failure.blame
    missing = _missing_fields(run.result)
    if not (run.go_package and known and is_rafts_failure and missing):
        return None
    unsent = unsent_fields(run.go_package)
    for meaning in missing:
        for field in unsent:
            if key_of({field.name: None}, meaning):  # its name is a known one for that field of Figure 2
                return _unsent_field_cause(field, unsent, known.broken_by)
    return None


def _missing_fields(result: Result) -> list[str]:
    """Return the fields of Figure 2 that some check has looked for in vain in the messages."""
    return [name for check in result.not_judged for name in check.missing if name in _SENT_FIELDS]


# -- wording -----------------------------------------------------------------------


def _line(file: GoFile, number: int, function: str) -> SourceLine:
    return SourceLine(
        file=file.path.name, line=number, function=function, text=file.text.split("\n")[number - 1]
    )


def _code_at(line: SourceLine, headline: str) -> Code:
    """Return an excerpt that consists of one marked line."""
    return Code(
        file=line.file,
        line=line.line,
        function=line.function,
        lines=(line,),
        basis=CodeBasis.RULE,
        headline=headline,
    )


def _empty_ticker_cause(file: GoFile, loop: OpenLoop, function: GoDeclaration) -> Cause:
    """Say that a function starts no election yet, and show its head and its empty loop."""
    name, head = function.name.rpartition(".")[2], file.line_at(function.name_at)
    numbers = sorted({head, file.line_at(loop.start), file.line_at(loop.end)})
    code = Code(
        file=file.path.name,
        line=head,
        function=name,
        lines=tuple(_line(file, number, name) for number in numbers),
        basis=CodeBasis.UNWRITTEN,
        headline=f"{name} {ELECTIONS.words}",
    )
    text = f"No server has sent a request. The loop in {name} is empty, so it never waits either"
    return Cause(
        ELECTIONS.name,
        (),
        text,
        ELECTIONS.task,
        rule=ELECTIONS.rule,
        code=code,
        moments=(),
        grounds=Grounds.FACT,
    )


def _copied_timer_cause(file: GoFile, maker: GoName) -> Cause:
    """Say that the result of ``maker``, such as ``time.NewTimer``, is copied, and show that line."""
    around = file.declaration_at(maker.start)
    function = around.name.rpartition(".")[2] if around and around.kind == "func" else ""
    what = "time.Ticker" if maker.last == "NewTicker" else "time.Timer"
    return Cause(
        "copied_timer",
        (),
        f"Go's runtime found a corrupted timer, and this lab copies a {what}",
        f"declare the field as *{what}, and store the result of time.{maker.last} without the *",
        rule=_TIMERS,
        code=_code_at(_line(file, file.line_at(maker.start), function), f"a {what} is copied"),
        is_final=True,
        grounds=Grounds.FACT,
    )


def _unsent_field_cause(field: UnsentField, unsent: Sequence[UnsentField], earlier_cause: str) -> Cause:
    """Say that a field is never sent. The other such fields, and the cause from the trace, are listed as also seen."""
    others = [each.headline for each in unsent if each != field]
    return Cause(
        UNSENT_FIELD,
        (),
        f"{field.headline}, since its name begins with a lowercase letter. The receiver gets its zero value",
        f"rename {field.name} to {field.name[0].upper()}{field.name[1:]}",
        rule=_GOB,
        code=_code_at(field.declared, field.headline),
        key_lines=(),
        also_seen=[*others, earlier_cause] if earlier_cause else others,
        is_final=True,
        grounds=Grounds.FACT,
    )
