"""A failure in a few lines: what broke, who caused it and when, where to look, and the command that repeats it.

If the last screen is too small, it leaves things out in this order. First go other violations, and the rows ``test``
and ``assumes``. Then go the lines of code beyond seven, the end of the list of defects, the ``fields``, further lines
of code, and the names of the tests. Last, the cause loses its final sentences. The marked line, the ``stack`` and the
broken rule in the row ``try`` stay.
"""

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from raftkit.explain.server_names import short_headline, shown_text
from raftkit.model import (
    MOST_EXCERPT_LINES,
    MOST_FIELD_FACTS,
    NO_STATEMENT,
    SHOWN_UP_TO,
    BeyondCourse,
    Clock,
    CodeBasis,
    Failure,
    ThreadPlace,
    UnrelatedStep,
    Verdict,
    seconds,
)
from raftkit.model.failure_kinds import Trait, has_trait, is_crash
from raftkit.report.failure.advised_commands import with_argument
from raftkit.report.failure.failure_layout import (
    BEYOND_COURSE,
    NOT_IN_COURSE,
    added_hint,
    blame_text,
    cause_label,
    code_lines,
    deferred_line,
    noticed_elsewhere,
    other_steps,
)
from raftkit.report.failure.needs import needs_row
from raftkit.report.failure.rows import (
    call_rows,
    code_of,
    fact_lines,
    has_telling_blame,
    is_behind_hint,
    last_words,
    own_frames,
    stack_beside_code,
    telling_facts,
    wait_lines,
)
from raftkit.report.failure.source_listing import BASIS_WORDS, MOST_LINES, around_marked
from raftkit.report.reported_result import ReportedResult, faster_rows
from raftkit.report.screen.folding import wrap_words
from raftkit.support.text import pluralize, sanitize_line, shorten

LONGEST_HEAD = 2
"""Lines of the sentence that says what broke."""
LONGEST_TEXT = 5
"""Lines of a row such as ``pause`` or ``trigger``. Few have more than two."""
LONGEST_CAUSE = 16
"""Lines of a cause, and of advice. Only a huge name or value from the implementation makes one that long."""
PLAIN_WIDTH = 100
"""Characters of a line where there is no terminal."""
NARROWEST = 40
LABEL_WIDTH = 7
DEFERRED = "not analyzed yet, to save time: `raftkit why` reruns this seed"
NO_CAUSE = "no cause found"
NOT_THE_CAUSE = "possibly unrelated"
LAST_WORDS = 2
"""Printed lines that are shown beside an excerpt."""
UNRELATED = "BrokenRule"
"""Stands for the kind of failure in the report of a violation that has caused none."""
ASSUMES = "that raftkit guessed the meaning of your fields correctly; see `raftkit why`"
_SENTENCE_END = re.compile(r"\. (?=[A-Z`])")


@dataclass(frozen=True, slots=True, kw_only=True)
class Detail:
    """How much of a report is shown.

    Attributes:
        cause: Rows for the cause.
        has_advice: Whether to show the row ``try``. Half of it would mislead.
        prose: Rows for each other text.
        source: Lines of source, the most telling ones.
        fields: Facts about fields.
        has_fields_beside_advice: Whether a report with a rule shows them, too. Without one, they are its best lead.
        has_extras: Whether to show what does not change the next step, such as other violations.
        has_tests: Whether to name the tests that have the defect.
        has_context: Whether to show the rows ``test`` and ``assumes``.
    """

    cause: int = LONGEST_CAUSE
    has_advice: bool = True
    prose: int = LONGEST_TEXT
    source: int = MOST_EXCERPT_LINES
    fields: int = MOST_FIELD_FACTS
    has_fields_beside_advice: bool = True
    has_extras: bool = True
    has_tests: bool = True
    has_context: bool = True


WHOLE = Detail()


def short_report(
    record: ReportedResult,
    width: int | None,
    detail: Detail = WHOLE,
    alike: Sequence[ReportedResult] = (),
    likely: Sequence[ReportedResult] = (),
    *,
    has_title: bool = True,
) -> list[str]:
    """Return a failure's paragraph, with the tests of all results that have its reason, or ``likely`` have it."""
    room, failure = _room(width), record.failure
    also_seen = _also_seen(failure) if detail.has_extras else []
    is_unexplained = lacks_cause(failure) or (failure.explanation is None and bool(failure.watch_note))
    # These have scrolled away, and are the only lead that is left.
    warnings = record.result.warnings[: 2 if detail.has_extras else 1] if is_unexplained else ()
    assumes = ASSUMES if failure.learned and detail.has_context else ""
    repeat, *repeat_needs = record.repeat_lines
    first_rows = in_short if has_title else rows_below_title
    return [
        *first_rows(record, width, detail),
        *(line for text in also_seen for line in _row("also", text, room, LONGEST_HEAD)),
        *(
            line
            for text in warnings
            for line in _row("warning", with_argument(text, record.argument), room, min(detail.prose, 3))
        ),
        *_row(*needs_row(record.needs, record.result.drawn), room, detail.prose),
        *_row("course", _beyond_course(failure), room, LONGEST_HEAD),
        *_row("assumes", with_argument(assumes, record.argument), room, LONGEST_HEAD),
        _whole("again" if record.result.clock is Clock.REAL else "repeat", repeat),
        *(_whole("", line) for line in repeat_needs[:1]),
        *(_whole(*row) for row in faster_rows(record.repeat, failure)),
        *([_whole("course", NOT_IN_COURSE), _whole("", record.gotest)] if record.course_command else []),
        *(
            _row("tests", f"seen in {_tests(alike)}", room, LONGEST_HEAD)
            if len(alike) > 1 and detail.has_tests
            else []
        ),
        *(
            _row("likely", f"the same cause in {_tests(likely)}", room, LONGEST_HEAD)
            if likely and detail.has_tests
            else []
        ),
    ]


def _beyond_course(failure: Failure) -> str:
    """Nearly each run has late messages, and few failures need them. So only the full report mentions those."""
    if failure.beyond_course in (None, BeyondCourse.NETWORK):
        return ""
    return BEYOND_COURSE[failure.beyond_course]


def _also_seen(failure: Failure) -> list[str]:
    """A step that is no finding may be safe or misread, so only the full report has it."""
    hints = failure.explanation.hints if failure.explanation else ()
    return [text for text in other_steps(failure) if text not in hints]


def _tests(records: Sequence[ReportedResult]) -> str:
    counts = Counter(
        f"{each.result.id} (vacuous)" if each.result.verdict is Verdict.VACUOUS else each.result.id
        for each in records
    )
    names = [name if times == 1 else f"{name} ({times} seeds)" for name, times in counts.items()]
    return f"{pluralize(len(names), 'test')}: {', '.join(names)}"


def in_short(record: ReportedResult, width: int | None, detail: Detail = WHOLE) -> list[str]:
    """Return what broke, its cause, the place in the code, and what to try."""
    room, failure = _room(width), record.failure
    title = sanitize_line(f"{failure.title}: {_summary(failure)}")
    ends_in_limit = has_trait(
        failure.kind, Trait.BUDGET | Trait.PROGRESS
    )  # that must fit even the smallest screen
    most = LONGEST_HEAD if ends_in_limit else min(LONGEST_HEAD, detail.prose)
    return [*_cut("", title, room, most), *rows_below_title(record, width, detail)]


def rows_below_title(record: ReportedResult, width: int | None, detail: Detail = WHOLE) -> list[str]:
    """Return the same without the sentence that says what broke."""
    failure = record.failure
    rows = _Rows(2, LABEL_WIDTH + 1, width, detail, record.implementation, record.argument)
    is_deferred = failure.is_watch_deferred and not (failure.code or _waits(failure) or own_frames(failure))
    return [
        *rows.of_cause(failure, says_if_none=True),
        *rows.text("code", deferred_line(record) if is_deferred else "", LONGEST_HEAD),
        *rows.of_facts(failure),
        *rows.text("blame", blame_text(record) if has_telling_blame(failure) else "", detail.prose),
        *rows.text("note", with_argument(_note(failure), record.argument), LONGEST_HEAD),
        *rows.of_advice(failure),
    ]


@dataclass(frozen=True, slots=True)
class _Rows:
    """Writes the rows that the reports of one run and of a batch share."""

    margin: int
    label_width: int
    width: int | None
    detail: Detail
    spec: str
    argument: str | None

    def label(self, name: str) -> str:
        return f"{'':{self.margin}}{name:<{self.label_width - 1}} "

    def text(self, name: str, text: str, most: int = 1) -> list[str]:
        return _cut(self.label(name), sanitize_line(text), _room(self.width), most)

    def of_cause(self, failure: Failure, *, says_if_none: bool) -> Iterator[str]:
        detail = self.detail
        for name, text in _call_rows(failure, detail):
            yield from self.text(name, text, detail.prose)
        yield from self.text("cause", NO_CAUSE if says_if_none and lacks_cause(failure) else "")
        label, text = cause_of(failure)
        yield from self.text("seen", seen_before_hint(failure), min(detail.prose, LONGEST_HEAD))
        yield from self.text(label, text, detail.cause)
        yield from self.text("hint", added_hint(failure), detail.cause)
        yield from self.text("grounds", failure.witness, detail.prose)
        yield from self.text("crash", failure.crash, detail.prose)
        yield from self.text("pause", failure.pause.text if failure.pause else "", detail.prose)

    def of_facts(self, failure: Failure) -> Iterator[str]:
        """Yield the code, the callers, the stuck threads, the last words, and the last writes."""
        detail, finding = self.detail, shown_finding(failure)
        if finding:
            if detail.has_advice and has_trait(
                failure.kind, Trait.BUDGET
            ):  # the later `try` is about the finding
                yield from self.text("try", with_argument(failure.advice, self.argument), LONGEST_CAUSE)
            yield from self.text("finding", f"{NOT_THE_CAUSE}: {finding.text}", detail.cause)
            yield from self.text("grounds", finding.witness, detail.prose)
        shown = finding or failure
        code = shown.code and around_marked(shown.code, detail.source)
        yield from code_lines(code, self.spec, self.label("code"), self.width)
        yield from self.text("stack", stack_beside_code(failure, self.spec), LONGEST_CAUSE)
        if not (code or _waits(failure)) and (stack := code_of(failure, self.spec)):
            basis = f" ({BASIS_WORDS[CodeBasis.CRASH]})" if is_crash(failure.kind) else ""
            yield self.label("code") + sanitize_line(stack + basis)
        yield from wait_lines(failure, self.label("waits"), min(detail.source, MOST_LINES), self.spec)
        for number, line in enumerate(
            last_words(failure, min(detail.prose, LAST_WORDS) if code else detail.prose)
        ):
            yield from self.text("" if number else "output", line, min(detail.prose, LONGEST_HEAD))
        if code and code.basis is CodeBasis.UNWRITTEN:
            return  # its fields would only show that nothing has happened
        facts = telling_facts(shown.fields, code)
        if shown.advice and not detail.has_fields_beside_advice:
            facts = [fact for fact in facts if code and is_behind_hint(fact, code)]
        yield from fact_lines(facts[: detail.fields], self.label("fields"), _room(self.width), self.spec)

    def of_advice(self, failure: Failure) -> Iterator[str]:
        if self.detail.has_advice:
            advice = (shown_finding(failure) or failure).advice
            yield from self.text("try", with_argument(advice, self.argument), LONGEST_CAUSE)
        yield from self.text("test", _line_of_test(failure) if self.detail.has_context else "")


def shown_finding(failure: Failure) -> UnrelatedStep | None:
    """Return the finding that gets the excerpt, because the failure has neither a cause nor a line."""
    if failure.explanation is None or failure.code or own_frames(failure) or cause_of(failure)[0] == "cause":
        return None
    return next(iter(failure.explanation.findings), None)


def _call_rows(failure: Failure, detail: Detail) -> list[tuple[str, str]]:
    """On a full screen, the row ``values`` goes: the cause names the write by which the values differ."""
    is_needless = detail.prose < LONGEST_TEXT and cause_of(failure)[0] == "cause"
    return [(label, text) for label, text in call_rows(failure) if not (is_needless and label == "values")]


def _note(failure: Failure) -> str:
    """Say what has kept raftkit from showing more. That no line was found is plain to see, and a call needs none."""
    if failure.watch_note.startswith(SHOWN_UP_TO):
        return failure.watch_note  # without it, each "since" would seem to reach to the end of the run
    has_call = failure.explanation is not None and failure.explanation.call is not None
    return "" if has_call or failure.watch_note == NO_STATEMENT else failure.watch_note


def _line_of_test(failure: Failure) -> str:
    """Where a Go lab's own test was. The step of a suite is less to its reader, and is left to ``raftkit why``."""
    where = failure.where
    if where is None or not where.suite.endswith(".go"):
        return ""
    return f"{Path(where.suite).name}:{where.line} at t={seconds(where.at_ns)}  {where.step}"


def _waits(failure: Failure) -> tuple[ThreadPlace, ...]:
    return failure.explanation.waits if failure.explanation else ()


def headline(record: ReportedResult) -> str:
    """Return a failure's defect in a few words, or else what its check has seen."""
    code = record.failure.code
    return sanitize_line(code.headline if code and code.headline else short_headline(record.failure.summary))


def short_place(failure: Failure) -> str:
    """Return ``raft.go:131``, or nothing."""
    code = failure.code
    place = (code and code.caller) or code or next(iter(own_frames(failure)), None)
    return sanitize_line(f"{Path(place.file).name}:{place.line}") if place else ""


def has_cause(failure: Failure) -> bool:
    """Whether a violation or a line is known."""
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
    """Return these rows, and a service's blame, after ``margin`` spaces. A Raft needs an instrumented rerun."""
    if failure is None:
        return []
    note = with_argument(DEFERRED if failure.is_watch_deferred else _note(failure), argument)
    rows = _Rows(margin, LABEL_WIDTH + 2, width, detail, implementation, argument)
    has_crash = is_crash(failure.kind) and (own_frames(failure) or last_words(failure, 1))
    if failure.is_watch_deferred and not (failure.explanation or has_crash):
        return rows.text("note", note, LONGEST_HEAD)
    was_instrumented = failure.code or failure.fields or failure.watch_note or _waits(failure)
    if not (was_instrumented or has_crash or failure.blame or note or _line_of_test(failure)):
        return []
    return [
        *rows.of_cause(failure, says_if_none=False),
        *rows.text(
            "blame", failure.blame.text if failure.blame and has_telling_blame(failure) else "", detail.prose
        ),
        *rows.text("note", note, detail.prose),
        *rows.of_facts(failure),
        *rows.of_advice(failure),
    ]


def _room(width: int | None) -> int:
    return PLAIN_WIDTH if width is None else max(NARROWEST, min(width, PLAIN_WIDTH))


def cause_of(failure: Failure) -> tuple[str, str]:
    """Return ``cause`` or ``hint``, and the event to blame; or ``seen`` and what was seen, if there is none."""
    explanation, observed = failure.explanation, shown_text(failure, failure.observed)
    if explanation is not None and (blamed := explanation.broken_by):
        if failure.kind == UNRELATED:
            return "mistake", blamed
        if (bare := explanation.bare_cause) is None:
            return cause_label(failure), blamed + noticed_elsewhere(failure)
        if has_trait(failure.kind, Trait.NAMES_STEP):
            return "cause", observed
        if failure.kind == "Deadlock":  # what it waits for comes first: there may be no room for the rest
            return "cause", f"S{bare.server}: {observed}, since t={seconds(bare.at_ns)}"
        return "seen", _observed_at(blamed, failure)
    if explanation and explanation.call:  # its own row says more than the story's summary of it
        return "seen", "" if failure.code else observed
    if general := _general(failure):
        return "seen", general
    seen, where = observed.strip().replace("\n", "; "), failure.where
    is_dated = has_trait(failure.kind, Trait.DATED | Trait.NAMES_STEP) or failure.any_evidence.unreturned_call
    if where is None or not seen or is_dated:
        return "seen", seen
    return "seen", f"{seen} (t={seconds(where.at_ns)})"


def seen_before_hint(failure: Failure) -> str:
    """Return the wrong value or the error that the check has seen, if the report would otherwise have only a hint."""
    if cause_of(failure)[0] != "hint":
        return ""
    if is_crash(failure.kind) and failure.servers and failure.where:
        return _observed_at(f"S{failure.servers[0]} at t={seconds(failure.where.at_ns)}", failure)
    # A suite's own check may be a limit, too, as on the speed of a service.
    if (
        has_trait(failure.kind, Trait.SAFETY | Trait.AT_EVENT | Trait.PROGRESS)
        or failure.kind == "CheckFailed"
    ):
        return shown_text(failure, failure.observed).strip().replace("\n", "; ")
    return ""


def _observed_at(who: str, failure: Failure) -> str:
    """Return what a server did at some moment. For an exception, add the values in the expression that raised."""
    observed = shown_text(failure, failure.observed)
    if (exception := failure.any_evidence.exception) and exception.values:
        return f"{who}: {observed}, with {exception.values}"
    return f"{who}: {observed}" if observed else ""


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
