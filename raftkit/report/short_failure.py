"""A failure in a few lines: what broke, who caused it and when, where to look, and the command that repeats it.

Failures of one cause are one paragraph, with a list of the tests that met it.
"""

from collections.abc import Sequence
from textwrap import wrap

from raftkit.explain.server_names import short_headline, short_server_names
from raftkit.model import Clock, Explanation, Failure, Layer, Verdict, seconds
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.model.stack_text import stack_frames
from raftkit.report.failure_layout import assumptions, blame_text, code_lines, deferred_watch, relative_path
from raftkit.report.first_to_do import first_to_do, first_to_do_of_service
from raftkit.report.reported_result import ReportedResult
from raftkit.support.paths import is_library_file
from raftkit.support.text import sanitize_line, without_numbers

LONGEST_HEAD = 2
"""Lines of the sentence that says what broke."""
LONGEST_TEXT = 5
"""Lines of a cause, and of advice: few have more than two, and half a sentence helps no one."""
PLAIN_WIDTH = 100
"""Characters of a line where there is no terminal."""
NARROWEST = 40
LABEL_WIDTH = 7
HOW_TO_READ_ON = "raftkit why shows the last failure in full, and raftkit timeline draws it."


class FailureGroup:
    """Failures of one cause.

    Attributes:
        first: The one that is shown: the first whose line of code is known, else the first.
        tests: How many seeds of each test failed so.
    """

    def __init__(self, first: ReportedResult) -> None:
        self.first = first
        self.tests: dict[str, int] = {}

    def add(self, record: ReportedResult) -> None:
        """Count one more."""
        if _failure(record).code and not _failure(self.first).code:
            self.first = record
        self.tests[record.result.id] = self.tests.get(record.result.id, 0) + 1

    def lines(self, implementation: str, width: int | None) -> list[str]:
        """Return the paragraph; ``width`` is what a terminal has room for."""
        room, failure = _room(width), _failure(self.first)
        again = _whole("again" if self.first.result.clock is Clock.REAL else "repeat", self.first.repeat)
        assumes = _row("assumes", assumptions(failure), room, LONGEST_TEXT) if failure.learned else []
        return [*in_short(self.first, implementation, width), *assumes, again, *self._list(room)]

    def _list(self, room: int) -> list[str]:
        """The tests that failed so, where there are several results."""
        if sum(self.tests.values()) < 2:
            return []
        names = [name if times == 1 else f"{name} ({times} seeds)" for name, times in self.tests.items()]
        return _row("tests", f"{len(names)}: {', '.join(names)}", room, 2)


def in_short(record: ReportedResult, implementation: str, width: int | None) -> list[str]:
    """Return what broke, its cause, the place in the code, and what to try."""
    room, failure = _room(width), _failure(record)
    head = _cut("", sanitize_line(f"{failure.title}: {_summary(failure)}"), room, LONGEST_HEAD)
    has_line = failure.code or own_line(failure)
    to_do = "" if has_line else _to_do(record, implementation)
    place = _row("to do", to_do, room) if to_do else []
    if failure.code:
        place = code_lines(failure.code, record.implementation, f"  {'code':<{LABEL_WIDTH}} ", width)
    elif raised_at := code_of(failure):
        place = [_whole("code", raised_at)]
    elif failure.is_watch_deferred and not to_do:
        place = _row("code", deferred_watch(record), room, LONGEST_HEAD)
    label, text = cause_of(failure)
    cause = _row(label, text, room, LONGEST_TEXT) if text else []
    to_try = failure.advice or ("" if has_line else _look(failure))
    advice = [] if to_do or not to_try else _row("try", to_try, room, LONGEST_TEXT)
    blame = _row("blame", blame_text(record), room, LONGEST_TEXT) if failure.blame else []
    return [*head, *blame, *cause, *place, *advice]


def cause_and_code(failure: Failure | None, implementation: str, margin: int, width: int | None) -> list[str]:
    """Return these rows, and a service's blame, after ``margin`` spaces. For a Raft, only if the line is known."""
    if failure is None or not (failure.code or failure.blame):
        return []
    rows = [("blame", failure.blame.text if failure.blame else ""), cause_of(failure)]
    cause = [
        line
        for label, text in rows
        for line in _cut(f"{'':{margin}}{label:<9}", sanitize_line(text), _room(width), LONGEST_TEXT)
    ]
    return [*cause, *code_lines(failure.code, implementation, f"{'':{margin}}{'code':<9}", width)]


def _room(width: int | None) -> int:
    return PLAIN_WIDTH if width is None else max(NARROWEST, min(width, PLAIN_WIDTH))


def cause_key(record: ReportedResult) -> tuple[str, ...]:
    """Return what is equal for failures of one cause."""
    failure = _failure(record)
    if code := own_line(failure):
        return failure.title, code
    explanation = failure.explanation or Explanation(source="", rule="")
    own = record.result.id if record.result.verdict is Verdict.VACUOUS or failure.kind == "SuiteError" else ""
    if explanation.cause:  # one about the whole cluster is the same, whichever check has noticed it
        return (failure.title, explanation.cause, own) if explanation.servers else (explanation.cause,)
    return failure.title, without_numbers(failure.variant), own


def cause_of(failure: Failure) -> tuple[str, str]:
    """Return ``cause`` and the event to blame; or ``seen`` and what was seen, if no event can be blamed."""
    label, text = _cause_of(failure)
    return label, short_server_names(text)


def _cause_of(failure: Failure) -> tuple[str, str]:
    explanation = failure.explanation
    if explanation is not None and (blamed := explanation.broken_by):
        if (bare := explanation.bare_cause) is None:
            return "cause", blamed
        if has_trait(failure.kind, Trait.NAMES_STEP):
            return "cause", failure.observed
        if failure.kind == "Deadlock":  # what it waits for comes first: there may be no room for the rest
            return "cause", f"S{bare.server}: {failure.observed}, since t={seconds(bare.at_ns)}"
        if (exception := failure.findings.exception) and exception.values:
            return "cause", f"{blamed}, with {exception.values}"
        return "cause", f"{blamed}: {failure.observed}"
    if general := _general(failure):
        return "seen", general
    seen, where = failure.observed.strip().replace("\n", "; "), failure.where
    is_dated = has_trait(failure.kind, Trait.DATED | Trait.NAMES_STEP) or failure.findings.unreturned_call
    if where is None or not seen or is_dated:
        return "seen", seen
    return "seen", f"{seen} (t={seconds(where.at_ns)})"


def _general(failure: Failure) -> str:
    """What the story says of a whole stretch of time: there, it comes first."""
    moments = failure.explanation.moments if failure.explanation is not None else ()
    return moments[0].text if moments and moments[0].at_ns is None else ""


def _look(failure: Failure) -> str:
    """What to look at first, where there is no advice on the cause."""
    return failure.explanation.look if failure.explanation is not None else ""


def _summary(failure: Failure) -> str:
    """What broke; of an exception only its message, as the line below says who raised it, and where."""
    exception, explanation = failure.findings.exception, failure.explanation
    if exception and exception.message and explanation and explanation.broken_by:
        return exception.message
    return short_headline(failure.summary)


def own_line(failure: Failure) -> str:
    """Return the innermost line of the implementation's own in the first stack that the failure shows."""
    return next(iter(_own_lines(failure)), "")


def code_of(failure: Failure) -> str:
    """Return the same, and the line that called it: a small function is often right, and asked for too much."""
    innermost, *callers = _own_lines(failure) or [""]
    if not callers or failure.kind == "DataRace":  # two threads: neither calls the other
        return innermost
    file = innermost.rpartition(":")[0]
    return f"{innermost}, called at {callers[0].replace(f'{file}:', 'line ')}"


def _own_lines(failure: Failure) -> list[str]:
    """The lines of the implementation's own in the first stack that the failure shows, the innermost first."""
    found: list[str] = []
    for frame in stack_frames(failure.details, failure.thread_lines):
        if frame.thread > 1 or not frame.is_caller:
            break
        place = f"{relative_path(frame.file)}:{frame.line}"
        if not frame.function:
            found.append(place)
        elif not (is_library_file(frame.file) or frame.file.startswith("<")):
            found.insert(0, f"{place} in {frame.function}")
    return found


def _failure(record: ReportedResult) -> Failure:
    result = record.result
    return result.failure or Failure(kind=result.verdict.value, summary=result.reason)


def _row(label: str, text: str, room: int, most: int = 1) -> list[str]:
    return _cut(f"  {label:<{LABEL_WIDTH}} ", sanitize_line(text), room, most)


def _whole(label: str, text: str) -> str:
    """A row that is copied, however long it is."""
    return f"  {label:<{LABEL_WIDTH}} {sanitize_line(text)}"


def _cut(start: str, text: str, room: int, most: int) -> list[str]:
    """Return a text in lines, behind ``start``; what is too much is left out at a word's end."""
    return wrap(
        text,
        room,
        initial_indent=start,
        subsequent_indent=" " * len(start) or "  ",
        max_lines=most,
        placeholder=" …",
        break_long_words=False,
        break_on_hyphens=False,
    )


def paragraphs(groups: Sequence[FailureGroup], implementation: str, width: int | None) -> list[str]:
    """Return all paragraphs, and how to read on."""
    lines = [line for group in groups for line in [*group.lines(implementation, width), ""]]
    has_folder = any(group.first.trace for group in groups)
    return [*lines, HOW_TO_READ_ON] if has_folder else lines[:-1]


def _to_do(record: ReportedResult, implementation: str) -> str:
    if blame := _failure(record).blame:
        return first_to_do_of_service(record.implementation, in_raft=blame.layer is Layer.RAFT)
    return first_to_do(implementation, record.result.part)
