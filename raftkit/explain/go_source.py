"""Two mistakes that the source of a Go lab shows, and that an instrumented run cannot."""

import re
from collections.abc import Sequence

from raftkit.course.go.syntax import GoFile, GoName
from raftkit.course.go.unsent_fields import UnsentField, unsent_fields
from raftkit.explain.cause import Cause, Grounds
from raftkit.explain.failed_run import FailedRun
from raftkit.model import Code, CodeBasis, Result, SourceLine, Verdict
from raftkit.model.paper_rules import PaperRule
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
