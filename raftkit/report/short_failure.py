"""A failure in a few lines: what broke, who caused it and when, where to look, and the command that repeats it."""

import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from raftkit.explain.server_names import short_headline, short_server_names
from raftkit.model import (
    MOST_EXCERPT_LINES,
    MOST_FIELD_FACTS,
    NO_STATEMENT,
    SHOWN_UP_TO,
    Clock,
    CodeBasis,
    Failure,
    FieldFact,
    ThreadPlace,
    Verdict,
    seconds,
)
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.stack_text import StackFrame, stack_frames
from raftkit.report.advised_commands import with_argument
from raftkit.report.failure_layout import (
    NOT_IN_COURSE,
    blame_text,
    code_lines,
    deferred_line,
    noticed_elsewhere,
    other_steps,
)
from raftkit.report.field_facts import fact_lines
from raftkit.report.folding import wrap_words
from raftkit.report.needs import needs_row
from raftkit.report.reported_result import ReportedResult, faster_rows
from raftkit.report.service_rows import call_rows, has_telling_blame, is_symptom
from raftkit.report.source_listing import BASIS_WORDS, MOST_LINES, around_marked
from raftkit.report.wait_rows import wait_lines
from raftkit.support.paths import is_library_file, relative_path
from raftkit.support.processes.crash_output import last_output_in
from raftkit.support.text import sanitize_line, shorten

LONGEST_HEAD = 2
"""Lines of the sentence that says what broke."""
LONGEST_TEXT = 5
"""Lines of a row such as ``pause`` or ``needs``. Few have more than two."""
LONGEST_CAUSE = 16
"""Lines of a cause, and of advice. Only a huge name or value from the implementation makes one that long."""
PLAIN_WIDTH = 100
"""Characters of a line where there is no terminal."""
NARROWEST = 40
LABEL_WIDTH = 7
DEFERRED = "no source yet, to save time: `raftkit why` runs this seed again"
NO_CAUSE = "no cause found"
UNRELATED = "BrokenRule"
"""Stands for the kind of failure in the report of a wrong step that has caused none."""
ASSUMES = "that raftkit guessed right what your fields mean; see `raftkit why`"
_SENTENCE_END = re.compile(r"\. (?=[A-Z`])")


@dataclass(frozen=True, slots=True, kw_only=True)
class Detail:
    """How much of a report is shown.

    Attributes:
        cause: Rows for the cause.
        advice: Rows for the advice.
        prose: Rows for each other text.
        source: Lines of source, the most telling ones.
        fields: Facts about fields.
        has_extras: Whether to show what does not change the next step: other tests, and other wrong steps.
        has_context: Whether to show the rows ``test`` and ``assumes``.
        has_statistics: Whether the failure rates of a batch stand below the report, and not above it.
        has_idle_fields: Whether to show the facts about fields that add little to the code.
    """

    cause: int = LONGEST_CAUSE
    advice: int = LONGEST_CAUSE
    prose: int = LONGEST_TEXT
    source: int = MOST_EXCERPT_LINES
    fields: int = MOST_FIELD_FACTS
    has_extras: bool = True
    has_context: bool = True
    has_statistics: bool = True
    has_idle_fields: bool = True


WHOLE = Detail()


def short_report(
    record: ReportedResult,
    width: int | None,
    detail: Detail = WHOLE,
    alike: Sequence[ReportedResult] = (),
    likely: Sequence[ReportedResult] = (),
) -> list[str]:
    """Return a failure's paragraph, with the tests of all results that have its reason, or ``likely`` have it."""
    room, failure = _room(width), record.failure
    also_seen = _also_seen(failure) if detail.has_extras else []
    is_unexplained = lacks_cause(failure) or (failure.explanation is None and bool(failure.watch_note))
    # These have scrolled away, and are the only lead that is left.
    warnings = record.result.warnings[: 2 if detail.has_extras else 1] if is_unexplained else ()
    assumes = ASSUMES if failure.learned and detail.has_context else ""
    return [
        *in_short(record, width, detail),
        *(line for text in also_seen for line in _row("also", text, room, LONGEST_HEAD)),
        *(
            line
            for text in warnings
            for line in _row("warning", with_argument(text, record.argument), room, min(detail.prose, 3))
        ),
        *_row(*needs_row(record.needs, record.result.drawn), room, detail.prose),
        *_row("assumes", with_argument(assumes, record.argument), room, LONGEST_HEAD),
        _whole("again" if record.result.clock is Clock.REAL else "repeat", record.repeat),
        *(_whole(*row) for row in faster_rows(record.repeat, failure)),
        *([_whole("course", NOT_IN_COURSE), _whole("", record.gotest)] if record.course_command else []),
        *(_row("tests", _tests(alike), room, LONGEST_HEAD) if len(alike) > 1 and detail.has_extras else []),
        *(
            _row("likely", f"the same reason in {_tests(likely)}", room, LONGEST_HEAD)
            if likely and detail.has_extras
            else []
        ),
    ]


def _also_seen(failure: Failure) -> list[str]:
    """A step that is no finding may be safe, or follow from the cause. It is a lead only where no cause is known."""
    hints = failure.explanation.hints if failure.explanation and cause_of(failure)[0] == "cause" else ()
    return [text for text in other_steps(failure) if text not in hints]


def _tests(records: Sequence[ReportedResult]) -> str:
    counts = Counter(
        f"{each.result.id} (vacuous)" if each.result.verdict is Verdict.VACUOUS else each.result.id
        for each in records
    )
    names = [name if times == 1 else f"{name} ({times} seeds)" for name, times in counts.items()]
    return f"{len(names)}: {', '.join(names)}"


def in_short(record: ReportedResult, width: int | None, detail: Detail = WHOLE) -> list[str]:
    """Return what broke, its cause, the place in the code, and what to try."""
    room, failure = _room(width), record.failure
    title = sanitize_line(f"{failure.title}: {_summary(failure)}")
    return [*_cut("", title, room, min(LONGEST_HEAD, detail.prose)), *rows_below_title(record, width, detail)]


def rows_below_title(record: ReportedResult, width: int | None, detail: Detail = WHOLE) -> list[str]:
    """Return the same without the sentence that says what broke."""
    room, failure = _room(width), record.failure
    return [
        *(
            line
            for label, text in _call_rows(failure, detail)
            for line in _row(label, text, room, detail.prose)
        ),
        *_row("cause", NO_CAUSE if lacks_cause(failure) else "", room),
        *_row(*cause_of(failure), room, detail.cause),
        *_row("crash", failure.crash, room, detail.prose),
        *_row("pause", _pause_text(failure), room, detail.prose),
        *_place(record, width, detail),
        *_output_rows(record, room, detail),
        *fact_lines(_facts(failure, detail), f"  {'fields':<{LABEL_WIDTH}} ", room),
        *_row("blame", blame_text(record) if has_telling_blame(failure) else "", room, detail.prose),
        *_row("note", with_argument(_note(failure), record.argument), room, LONGEST_HEAD),
        *_row("try", with_argument(failure.advice, record.argument), room, detail.advice),
        *_row("test", _test_text(failure, detail), room),
    ]


def _output_rows(record: ReportedResult, room: int, detail: Detail) -> list[str]:
    """The last lines of a process that has crashed, unless the report has the line of the crash."""
    if record.result.verdict is not Verdict.CRASHED or record.failure.code:
        return []
    lines = [line for line in last_output_in(record.failure.details) if line.strip()]
    if len(lines) > detail.prose:
        # Node and Java indent the frames of a stack, which would push the error above them out of view.
        lines = [line for line in lines if not line[0].isspace()] or lines
    shown = enumerate(lines[-detail.prose :])
    return [row for number, line in shown for row in _row("" if number else "output", line.strip(), room)]


def _call_rows(failure: Failure, detail: Detail) -> list[tuple[str, str]]:
    """On a full screen, the row ``values`` goes: the cause names the write by which the values differ."""
    is_needless = detail.prose < LONGEST_TEXT and cause_of(failure)[0] == "cause"
    return [(label, text) for label, text in call_rows(failure) if not (is_needless and label == "values")]


def _facts(failure: Failure, detail: Detail) -> list[FieldFact]:
    facts = [each for each in failure.fields if not each.is_background]
    return [each for each in facts if detail.has_idle_fields or not _is_idle(each, failure)][: detail.fields]


def _is_idle(fact: FieldFact, failure: Failure) -> bool:
    """Whether a fact is an ordinary change, beside code that shows the step with its values.

    After a stale check or a crash, the change is the other half of the bug. A field that has never changed is the sign
    of a missing statement.
    """
    shows_step = failure.code is not None and failure.code.basis not in (CodeBasis.STALE, CodeBasis.CRASH)
    return shows_step and fact.at_ns is not None


def _test_text(failure: Failure, detail: Detail) -> str:
    return _line_of_test(failure) if detail.has_context else ""


def _note(failure: Failure) -> str:
    """Say what has kept raftkit from showing more. That no line was found is plain to see, and a call needs none."""
    if failure.watch_note.startswith(SHOWN_UP_TO):
        return failure.watch_note  # without it, each "since" would seem to reach to the end of the run
    has_call = failure.explanation is not None and failure.explanation.call is not None
    return "" if has_call or failure.watch_note == NO_STATEMENT else failure.watch_note


def _pause_text(failure: Failure) -> str:
    return failure.pause.text if failure.pause else ""


def _line_of_test(failure: Failure) -> str:
    """Where a Go lab's own test was. The step of a suite is less to its reader, and is left to ``raftkit why``."""
    where = failure.where
    if where is None or not where.suite.endswith(".go"):
        return ""
    return f"{Path(where.suite).name}:{where.line} at t={seconds(where.at_ns)}  {where.step}"


def _place(record: ReportedResult, width: int | None, detail: Detail) -> list[str]:
    """The marked line with its source. For a crash, the line of its stack is always among them."""
    failure, code = record.failure, record.failure.code
    waits = wait_lines(failure, f"  {'waits':<{LABEL_WIDTH}} ", min(detail.source, MOST_LINES))
    if code:
        label = f"  {'code':<{LABEL_WIDTH}} "
        lines = code_lines(around_marked(code, detail.source), record.implementation, label, width)
        stack = other_line_in_stack(failure)
        return [*lines, *([_whole("stack", stack)] if stack else []), *waits]
    if waits:
        return waits
    in_stack, has_crashed = code_of(failure), record.result.verdict is Verdict.CRASHED
    if in_stack:
        return [_whole("code", f"{in_stack} ({BASIS_WORDS[CodeBasis.CRASH]})" if has_crashed else in_stack)]
    return _row(
        "code", deferred_line(record) if failure.is_watch_deferred else "", _room(width), LONGEST_HEAD
    )


def _waits(failure: Failure) -> tuple[ThreadPlace, ...]:
    return failure.explanation.waits if failure.explanation else ()


def headline(record: ReportedResult) -> str:
    """Return a failure's defect in a few words, or else what its check has seen."""
    code = record.failure.code
    return sanitize_line(code.headline if code and code.headline else short_headline(record.failure.summary))


def short_place(failure: Failure) -> str:
    """Return ``raft.go:131``, or nothing."""
    place = failure.code or next(iter(own_frames(failure)), None)
    return sanitize_line(f"{Path(place.file).name}:{place.line}") if place else ""


def has_cause(failure: Failure) -> bool:
    """Whether a wrong step or a line is known."""
    return bool(
        (failure.explanation and failure.explanation.broken_by) or failure.code or own_frames(failure)
    )


def lacks_cause(failure: Failure) -> bool:
    """Whether raftkit has looked for a failure's cause in vain. A failure that is its own cause comes with advice."""
    has_looked = failure.explanation is not None and failure.kind != "Vacuous"
    return has_looked and not (
        has_cause(failure) or failure.advice or any(each.chain for each in _waits(failure))
    )


def cause_and_code(
    failure: Failure | None,
    implementation: str,
    margin: int,
    width: int | None,
    detail: Detail = WHOLE,
    argument: str | None = "",
) -> list[str]:
    """Return these rows, and a service's blame, after ``margin`` spaces. For a Raft, only if it was examined."""
    if failure is None:
        return []
    note = with_argument(DEFERRED if failure.is_watch_deferred else _note(failure), argument)
    if failure.is_watch_deferred and not failure.explanation:
        return _cut(f"{'':{margin}}{'note':<9}", note, _room(width), LONGEST_HEAD)
    is_examined = failure.code or failure.fields or failure.watch_note or _waits(failure)
    if not (is_examined or failure.blame or note or _line_of_test(failure)):
        return []
    rows = [
        *((label, text, detail.prose) for label, text in _call_rows(failure, detail)),
        (*cause_of(failure), detail.cause),
        ("crash", failure.crash, detail.prose),
        ("pause", _pause_text(failure), detail.prose),
        ("blame", failure.blame.text if failure.blame and has_telling_blame(failure) else "", detail.prose),
        ("note", note, detail.prose),
    ]
    cause = [
        line
        for label, text, most in rows
        for line in _cut(f"{'':{margin}}{label:<9}", sanitize_line(text), _room(width), most)
    ]
    code = failure.code and around_marked(failure.code, detail.source)
    advice = _cut(
        f"{'':{margin}}{'try':<9}",
        sanitize_line(with_argument(failure.advice, argument)),
        _room(width),
        detail.advice,
    )
    test = _cut(f"{'':{margin}}{'test':<9}", sanitize_line(_test_text(failure, detail)), _room(width), 1)
    fields = fact_lines(_facts(failure, detail), f"{'':{margin}}{'fields':<9}", _room(width))
    return [
        *cause,
        *code_lines(code, implementation, f"{'':{margin}}{'code':<9}", width),
        *wait_lines(failure, f"{'':{margin}}{'waits':<9}", min(detail.source, MOST_LINES)),
        *fields,
        *advice,
        *test,
    ]


def _room(width: int | None) -> int:
    return PLAIN_WIDTH if width is None else max(NARROWEST, min(width, PLAIN_WIDTH))


def cause_of(failure: Failure) -> tuple[str, str]:
    """Return ``cause`` and the event to blame; or ``seen`` and what was seen, if no event can be blamed."""
    label, text = _cause_of(failure)
    return label, short_server_names(text)


def _cause_of(failure: Failure) -> tuple[str, str]:
    explanation = failure.explanation
    if explanation is not None and (blamed := explanation.broken_by):
        if failure.kind == UNRELATED:
            return "step", blamed
        if (bare := explanation.bare_cause) is None:
            return "seen" if is_symptom(failure) else "cause", blamed + noticed_elsewhere(failure)
        if has_trait(failure.kind, Trait.NAMES_STEP):
            return "cause", failure.observed
        if failure.kind == "Deadlock":  # what it waits for comes first: there may be no room for the rest
            return "cause", f"S{bare.server}: {failure.observed}, since t={seconds(bare.at_ns)}"
        if (exception := failure.any_evidence.exception) and exception.values:
            return "cause", f"{blamed}: {failure.observed}, with {exception.values}"
        return "seen", f"{blamed}: {failure.observed}" if failure.observed else ""
    if explanation and explanation.call:  # its own row says more than the story's summary of it
        return "seen", "" if failure.code else failure.observed
    if general := _general(failure):
        return "seen", general
    seen, where = failure.observed.strip().replace("\n", "; "), failure.where
    is_dated = has_trait(failure.kind, Trait.DATED | Trait.NAMES_STEP) or failure.any_evidence.unreturned_call
    if where is None or not seen or is_dated:
        return "seen", seen
    return "seen", f"{seen} (t={seconds(where.at_ns)})"


def _general(failure: Failure) -> str:
    """What the story says of a whole stretch of time: there, it comes first."""
    moments = failure.explanation.moments if failure.explanation is not None else ()
    return moments[0].text if moments and moments[0].at_ns is None else ""


def _summary(failure: Failure) -> str:
    """What broke; of an exception only its message, as the line below says who raised it, and where."""
    exception, explanation = failure.any_evidence.exception, failure.explanation
    if explanation and explanation.cause == "adapter_raised":
        return "the adapter raised an error" + (" before this failure" if explanation.is_final else "")
    if exception and exception.message and explanation and explanation.broken_by:
        return exception.message
    return short_headline(failure.summary)


def code_of(failure: Failure) -> str:
    """Return a stack's innermost own line, and its caller: a small function is often right, but asked for too much."""
    places = [
        f"{relative_path(frame.file)}:{frame.line}" + (f" in {frame.function}" if frame.function else "")
        for frame in own_frames(failure)
    ]
    innermost, *callers = places or [""]
    if not callers or failure.kind == "DataRace":  # two threads: neither calls the other
        return innermost
    file = innermost.rpartition(":")[0]
    return f"{innermost}, called at {callers[0].replace(f'{file}:', 'line ')}"


def other_line_in_stack(failure: Failure) -> str:
    """Return where the code has raised or panicked, if the marked line is another one."""
    code, frames = failure.code, own_frames(failure)
    if not (code and frames and has_trait(failure.kind, Trait.RAISED)):
        return ""
    is_marked = (Path(frames[0].file).name, frames[0].line) == (Path(code.file).name, str(code.line))
    return "" if is_marked else code_of(failure)


def own_frames(failure: Failure) -> list[StackFrame]:
    """Return the implementation's own frames in the first stack that the failure shows, the innermost first."""
    found: list[StackFrame] = []
    if failure.kind == "TestFailed" and _line_of_test(failure):
        return found  # the stack is that of a lab's own tester
    if failure.blame and failure.kind == "TestLimitExceeded":
        return found  # the first stack is that of any thread
    for frame in stack_frames(failure.details, failure.thread_lines):
        if frame.thread > 1 or not frame.is_caller:
            break
        if not frame.function:
            found.append(frame)
        elif not (is_library_file(frame.file) or frame.file.startswith("<")):
            found.insert(0, frame)
    return found


def _row(label: str, text: str, room: int, most: int = 1) -> list[str]:
    return _cut(f"  {label:<{LABEL_WIDTH}} ", sanitize_line(text), room, most)


def _whole(label: str, text: str) -> str:
    """A row that is copied, however long it is."""
    return f"  {label:<{LABEL_WIDTH}} {sanitize_line(text)}"


def _cut(start: str, text: str, room: int, most: int) -> list[str]:
    """Return as many whole sentences as fit in ``most`` lines, behind ``start``; if none does, the first words."""
    text = shorten(text, room * (most + 1))  # a single word can be of any length
    wrap = partial(wrap_words, width=room, initial_indent=start, subsequent_indent=" " * len(start) or "  ")
    ends = [*(found.start() for found in _SENTENCE_END.finditer(text)), len(text)]
    for end in reversed(ends):
        if end <= room * most and len(lines := wrap(text[:end])) <= most:
            return lines
    return wrap(shorten(text, room * most), max_lines=most, placeholder=" …")
