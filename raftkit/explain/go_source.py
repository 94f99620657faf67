"""Three mistakes that the text of a Go lab shows, and that a watched run cannot."""

import re
from pathlib import Path

from raftkit.course.go.functions import heads
from raftkit.course.go.loops import open_loops
from raftkit.course.go.text import bare_code, built_files, read_text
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
_COPIES_TIMER = re.compile(r"(?<![\w)\]]) *\*time\.(NewTimer|NewTicker|AfterFunc)\(")
_OF_TIMERS = re.compile(r"\bts\b|timer", re.IGNORECASE)
"""Words by which Go's runtime refuses a timer that it does not know: ``bad ts``, ``ts set in timer``."""
_SENT_FIELDS = frozenset(ENTRY_FIELDS).union(*REQUEST_FIELDS.values(), *REPLY_FIELDS.values())


def empty_ticker(run: FailedRun) -> Cause | None:
    """The ``ticker`` of the handouts of 2021 and 2022 is a loop without a statement, which stops time."""
    if run.go_package is None or run.failure.kind != "BusyLoop" or run.result.rpcs:
        return None
    frames = {(Path(each.file).name, int(each.line)) for each in stack_frames(run.failure.details)}
    for file in built_files(run.go_package):
        code = bare_code(text := read_text(file))
        for loop in open_loops(code):
            first, last = (code.count("\n", 0, offset) + 1 for offset in (loop.start, loop.end))
            is_running = any(name == file.name and first <= line <= last for name, line in frames)
            # An empty loop with statements after it waits for something, as in `for !due.Load() {}`.
            is_last = re.match(r"\s*\n}", code[loop.end :])
            if is_running and is_last and not code[loop.body : loop.end - 1].strip():
                head = [each for each in heads(code) if each.start() < loop.start][-1]
                name, line = head["name"], code.count("\n", 0, head.start("name")) + 1
                lines = tuple(
                    SourceLine(file=file.name, line=number, function=name, text=text.split("\n")[number - 1])
                    for number in sorted({line, first, last})
                )
                headline, basis = f"{name} {ELECTIONS.words}", CodeBasis.UNWRITTEN
                found = Code(
                    file=file.name, line=line, function=name, lines=lines, basis=basis, headline=headline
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
        run.go_package is None
        or failure.kind not in ("FatalError", "Panic")
        or not _OF_TIMERS.search(failure.variant)
    ):
        return None
    for file in built_files(run.go_package):
        code = bare_code(text := read_text(file))
        if found := _COPIES_TIMER.search(code):
            number = code.count("\n", 0, found.end()) + 1
            function = "".join([each["name"] for each in heads(code) if each.start() < found.start()][-1:])
            line = SourceLine(
                file=file.name, line=number, function=function, text=text.split("\n")[number - 1]
            )
            what = "time.Ticker" if found[1] == "NewTicker" else "time.Timer"
            return Cause(
                "copied_timer",
                (),
                f"Go's runtime has found one of its timers damaged, and this lab copies a {what}",
                f"declare the field as *{what}, and store the result of time.{found[1]} without the *",
                rule=_TIMERS,
                code=_at(line, f"a {what} is copied"),
                is_final=True,
            )
    return None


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
