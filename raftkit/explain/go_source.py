"""Three mistakes that the text of a Go lab shows, and that a watched run cannot."""

import re
from pathlib import Path

from raftkit.course.go.syntax import GoFile
from raftkit.course.go.unsent_fields import unsent_fields
from raftkit.explain.cause import Cause
from raftkit.explain.failed_run import FailedRun
from raftkit.explain.unwritten import ELECTIONS
from raftkit.model import Code, CodeBasis, SourceLine, Verdict
from raftkit.model.paper_rules import PaperRule
from raftkit.model.stack_text import stack_frames
from raftkit.trace.messages import ENTRY_FIELDS, REPLY_FIELDS, REQUEST_FIELDS, key_of

UNSENT_FIELD = "unsent_field"
_GOB = PaperRule("Go's package encoding/gob", "An RPC carries only the exported fields of a struct.")
_TIMERS = PaperRule("Go's package time", "A Timer or Ticker is used only through the pointer that made it.")
_MAKE_TIMERS = ("time.NewTimer", "time.NewTicker", "time.AfterFunc")
_OF_TIMERS = re.compile(r"\bts\b|timer", re.IGNORECASE)
"""Words by which Go's runtime refuses a timer that it does not know: ``bad ts``, ``ts set in timer``."""
_SENT_FIELDS = frozenset(ENTRY_FIELDS).union(*REQUEST_FIELDS.values(), *REPLY_FIELDS.values())


def empty_ticker(run: FailedRun) -> Cause | None:
    """The ``ticker`` of the handouts of 2021 and 2022 is a loop without a statement, which stops time."""
    if not run.go_package or run.failure.kind != "BusyLoop" or run.result.rpcs:
        return None
    frames = {(Path(each.file).name, int(each.line)) for each in stack_frames(run.failure.details)}
    for file in run.go_package:
        for loop in file.open_loops:
            first, last, around = (
                file.line_at(loop.start),
                file.line_at(loop.end),
                file.declaration_at(loop.start),
            )
            is_running = any(name == file.path.name and first <= line <= last for name, line in frames)
            # An empty loop with statements after it waits for something, as in `for !due.Load() {}`.
            if is_running and around and "".join(file.code[loop.body : around.end].split()) == "}}":
                name, line = around.name.rpartition(".")[2], file.line_at(around.name_at)
                lines = tuple(_line(file, number, name) for number in sorted({line, first, last}))
                headline, basis = f"{name} {ELECTIONS.words}", CodeBasis.UNWRITTEN
                found = Code(
                    file=file.path.name, line=line, function=name, lines=lines, basis=basis, headline=headline
                )
                text = f"No server has sent a request. The loop in {name} is empty, so it never waits either"
                return Cause(
                    ELECTIONS.name, (), text, ELECTIONS.task, rule=ELECTIONS.rule, code=found, moments=()
                )
    return None


def copied_timer(run: FailedRun) -> Cause | None:
    """Go's runtime has stopped over a timer, and the lab copies one. The stack shows only who came upon it."""
    failure = run.failure
    if (
        not run.go_package
        or failure.kind not in ("FatalError", "Panic")
        or not _OF_TIMERS.search(failure.variant)
    ):
        return None
    for file in run.go_package:
        if found := next(
            (each for each in file.names if each.role == "copy" and each.name in _MAKE_TIMERS), None
        ):
            around = file.declaration_at(found.start)
            function = around.name.rpartition(".")[2] if around and around.kind == "func" else ""
            line = _line(file, file.line_at(found.start), function)
            what = "time.Ticker" if found.last == "NewTicker" else "time.Timer"
            return Cause(
                "copied_timer",
                (),
                f"Go's runtime has found one of its timers damaged, and this lab copies a {what}",
                f"declare the field as *{what}, and store the result of time.{found.last} without the *",
                rule=_TIMERS,
                code=_at(line, f"a {what} is copied"),
                is_final=True,
            )
    return None


def _line(file: GoFile, number: int, function: str) -> SourceLine:
    return SourceLine(
        file=file.path.name, line=number, function=function, text=file.text.split("\n")[number - 1]
    )


def _at(line: SourceLine, headline: str) -> Code:
    return Code(
        file=line.file,
        line=line.line,
        function=line.function,
        lines=(line,),
        basis=CodeBasis.RULE,
        headline=headline,
    )


def unsent_field(run: FailedRun) -> Cause | None:
    """The messages lack a field of Figure 2, which the lab declares in lowercase. A crash keeps its own cause."""
    result, known = run.result, run.failure.explanation
    missing = [name for each in result.not_judged for name in each.missing if name in _SENT_FIELDS]
    if not (run.go_package and missing and known and result.verdict is Verdict.FAILED) or run.failure.blame:
        return None
    unsent = unsent_fields(run.go_package)
    field = next((each for name in missing for each in unsent if key_of({each.name: None}, name)), None)
    if field is None:
        return None
    return Cause(
        UNSENT_FIELD,
        (),
        f"{field.headline}, since its name begins with a lowercase letter. The receiver gets its zero value",
        f"rename {field.name} to {field.name[0].upper()}{field.name[1:]}",
        rule=_GOB,
        code=_at(field.declared, field.headline),
        key_lines=(),
        also_seen=(*(each.headline for each in unsent if each != field), *filter(None, [known.broken_by])),
        is_final=True,
    )
