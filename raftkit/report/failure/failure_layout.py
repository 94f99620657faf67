"""A failure in full: what broke and by whom, expected and observed, how to repeat it, what led there, and the rule."""

import re
from collections.abc import Sequence
from pathlib import Path

from raftkit.explain.server_names import short_headline, shown_text
from raftkit.model import BeyondCourse, Clock, Code, ExplanationStep, Failure, FailureLocation, Layer, seconds
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.report.failure.advised_commands import advised_commands, with_argument
from raftkit.report.failure.decided import NOT_THE_BUG, Decided, finding, steps
from raftkit.report.failure.needs import Needs
from raftkit.report.failure.rows import call_rows, fact_lines, is_symptom, wait_lines
from raftkit.report.failure.source_listing import (
    listing_lines,
    place_with_legend,
    with_paths,
    with_whole_function,
)
from raftkit.report.reported_result import ReportedResult, faster_rows
from raftkit.report.screen.folding import wrap_words
from raftkit.support.explaining_limits import (
    is_too_long,
)
from raftkit.support.paths import TRACE_FILE, relative_path, suites_dir
from raftkit.support.text import cut_lines, sanitize_line, sanitize_lines

LABEL_WIDTH = 10
LONGEST_STORY = 16
"""Lines of a failure's story on the console."""
PROSE_WIDTH = 96
"""Characters of a line of prose, at most; commands and paths stay on one line, to be copied."""
NARROWEST = 40
"""A terminal with less room than this breaks lines itself."""
NOT_IN_COURSE = "to see whether the course's own tests also catch this bug, run:"
BEYOND_COURSE = {
    BeyondCourse.CHECK: "the course's tester would not notice this, unless it does harm later",
    BeyondCourse.TEST: "the course's tester may not notice this: your edition lacks this test",
    BeyondCourse.NETWORK: "the course's tester would not notice this if it needs the late or duplicate messages "
    "of this run; --oracles lab leaves them out",
}
TIME_WIDTH = 13
_GAP = " " * (2 + LABEL_WIDTH + 1)


def failure_text(record: ReportedResult, width: int | None = None, *, shows_function: bool = False) -> str:
    """Return the block that explains a result that did not pass; ``width`` is what a terminal has room for.

    ::

        ElectionSafetyViolated: term 4 has two leaders
          where      suites/2A.yaml:31  TestReElection2A, step 5, t=2.314s
          expected   at most one leader in a term (Raft §5.2)
          observed   S0 led from t=2.298s; S2 led from t=2.314s
          repeat     raftkit test TestReElection2A --impl impls/mine --seed 8675309
          shrink     raftkit shrink k7x2m
          trace      .raftkit/runs/…/TestReElection2A-8675309/trace.jsonl   timeline: report.html in the same folder
          try        compare voted_for of S1 before and after its restart at t=2.301s
    """
    room = _room(width)
    result, failure = record.result, record.failure
    is_in_details = set(failure.last_output) <= set(failure.details.splitlines())
    rows = (
        ("code", deferred_line(record) if failure.is_watch_deferred else ""),
        ("output", "" if is_in_details else cut_lines("\n".join(failure.last_output))),
        ("note", _prose(with_argument(failure.watch_note, record.argument), room)),
        ("where", _places(where_text(failure.where), width)),
        ("trigger", _prose(record.needs.text_with_evidence if record.needs else "", room)),
        ("setup", _prose(result.drawn, room)),
        *((label, _prose(text, room)) for label, text in evidence_rows(record)),
        ("again" if result.clock is Clock.REAL else "repeat", "\n".join(record.repeat_lines)),
        *faster_rows(record.repeat, failure),
        ("course", record.course_command and f"{NOT_IN_COURSE}\n{record.gotest}"),
        ("shrink", advised_commands(record).get("shrink", "")),
        ("trace", _places(_with_picture(record.trace), width)),
        *record.files,
        ("try", _prose(with_argument(failure.advice, record.argument), room)),
    )
    head = f"{sanitize_line(failure.title)}: {sanitize_line(cut_lines(short_headline(failure.summary)))}"
    lines = _hanging(head, width, "    ")
    lines += [_row(label, _prose(text, room)) for label, text in cause_rows(record)]
    code = with_whole_function(failure.code) if failure.code and shows_function else failure.code
    lines += code_lines(code, record.implementation, f"  {'code':<{LABEL_WIDTH}} ", width)
    lines += wait_lines(failure, f"  {'waits':<{LABEL_WIDTH}} ", spec=record.implementation)
    lines += fact_lines(
        failure.fields, f"  {'fields':<{LABEL_WIDTH}} ", len(_GAP) + room, record.implementation
    )
    lines += [_row(label, value) for label, value in rows if value]
    if failure.details:
        details = shown_text(failure, sanitize_lines(cut_lines(failure.details)))
        lines += [f"    {line}".rstrip() for line in details.rstrip().split("\n")]
    lines += _story(failure, room, width)
    lines += _findings(record, room, width)
    return "\n".join(lines)


def cause_rows(record: ReportedResult) -> list[tuple[str, str]]:
    """Return the labels and texts above the code. A student's page in a grading has the same rows."""
    failure = record.failure
    cause = failure.explanation.broken_by + noticed_elsewhere(failure) if failure.explanation else ""
    # That of a deadlock says more than the server and the moment.
    is_bare = failure.explanation and failure.explanation.bare_cause and failure.kind != "Deadlock"
    rows = (
        *call_rows(failure),
        ("blame", blame_text(record)),
        ("seen" if is_bare else cause_label(failure), cause),
        ("hint", added_hint(failure)),
        ("evidence", failure.witness),
        ("crash", failure.crash),
        ("pause", failure.pause.text if failure.pause else ""),
    )
    return [(label, text) for label, text in rows if text]


def cause_label(failure: Failure) -> str:
    """Return how much the explanation's sentence says: ``cause`` is only for what is proved."""
    if is_symptom(failure):
        return "seen"
    return "hint" if failure.explanation and failure.explanation.is_hint else "cause"


def added_hint(failure: Failure) -> str:
    """Return the hint beside a proved cause; mostly there is none."""
    return failure.explanation.added_hint if failure.explanation else ""


def evidence_rows(record: ReportedResult) -> list[tuple[str, str]]:
    """Return what the check has seen, and what limits the report, likewise. A text may be empty."""
    failure = record.failure
    return [
        ("expected", shown_text(failure, failure.expected)),
        ("observed", shown_text(failure, failure.observed)),
        *(("also seen", text) for text in other_steps(failure)),
        *(("warning", with_argument(text, record.argument)) for text in record.result.warnings),
        ("assumes", assumptions(failure)),
        ("course", BEYOND_COURSE[failure.beyond_course] if failure.beyond_course else ""),
    ]


def other_steps(failure: Failure) -> list[str]:
    """Return the other violations of a run, without those that are told as its cause or as findings."""
    if (known := failure.explanation) is None:
        return []
    told = [known.broken_by, known.added_hint, *(step.text for step in known.findings)]
    return [text for text in known.also_seen if not any(text in each for each in told)]


def _findings(record: ReportedResult, room: int, width: int | None) -> list[str]:
    """The other mistakes of the run, each with its own line and advice."""
    lines, told = [], record.failure.explanation
    for step in told.findings if told else ():
        lines += [
            "  finding: another mistake, which may be unrelated to this failure",
            _row("mistake", _prose(step.text, room)),
            *([_row("evidence", _prose(step.witness, room))] if step.witness else []),
            *code_lines(step.code, record.implementation, f"  {'code':<{LABEL_WIDTH}} ", width),
            *fact_lines(
                step.fields, f"  {'fields':<{LABEL_WIDTH}} ", len(_GAP) + room, record.implementation
            ),
            *([_row("try", _prose(step.advice, room))] if step.advice else []),
        ]
    return lines


def code_lines(code: Code | None, implementation: str, label: str, width: int | None) -> list[str]:
    """Return the place of the violation after a label, with a path that opens from here, and the source below it."""
    if code is None:
        return []
    code = with_paths(code, implementation, relative_path)
    below_label = len(label) - len(label.lstrip()) + 2
    return [label + place_with_legend(code), *listing_lines(code, len(label), width, below_label)]


def noticed_elsewhere(failure: Failure) -> str:
    """Return a sentence to follow the cause, if a check has convicted one server and the cause is about others."""
    causing = failure.explanation.servers if failure.explanation and failure.explanation.broken_by else ()
    is_convicted = len(failure.servers) == 1 and has_trait(failure.kind, Trait.AT_EVENT | Trait.OWN_STEP)
    if not (causing and is_convicted) or cause_label(failure) == "hint" or failure.servers[0] in causing:
        return ""
    return f". That was the first violation; a check failed later, on S{failure.servers[0]}"


def deferred_line(record: ReportedResult) -> str:
    """Say how the line is found, if the instrumented rerun was left out to save time."""
    if record.is_of_other_simulator:
        return "the faulty line was not stored, and this raftkit cannot repeat the run to find it"
    return with_argument("`raftkit why` reruns the test to find the faulty line", record.argument)


def blame_text(record: ReportedResult) -> str:
    """Say why Raft or the service is blamed, and how to get further if that is not decided."""
    blame = record.result.failure.blame if record.result.failure else None
    if blame is None or blame.is_final or blame.layer is not Layer.UNDECIDED:
        return blame.text if blame else ""
    if record.is_of_other_simulator:
        return blame.text
    return with_argument(f"{blame.text}. `raftkit why` tries more seeds to decide this", record.argument)


def assumptions(failure: Failure) -> str:
    """Return the sentences about learned meanings that a failure may depend on; mostly none."""
    if not failure.learned:
        return ""
    return (
        "raftkit guessed the meaning of your RPC fields from a trial run. If a guess is wrong, this failure may be a "
        f"false alarm: declare the correct meaning (raftkit docs contract). Guessed: {'; '.join(failure.learned)}"
    )


def needs_lines(needs: Needs, width: int | None) -> list[str]:
    """Return the row ``trigger`` alone, for a search that has ended after its report was printed."""
    return _row("trigger", _prose(needs.text_with_evidence, _room(width))).split("\n")


def decided_lines(
    decided: Decided, width: int | None = None, *, in_full: bool = True, argument: str = ""
) -> list[str]:
    """Return the block that says when chance decided a failure; ``in_full`` adds the events of that moment."""
    room = _room(width)
    lines = _row("decided", _prose(finding(decided), room)).split("\n")
    if not decided.events:
        return lines
    for step in steps(decided) if in_full else ():
        if step.at_ns is None:
            lines.append(f"{' ' * (TIME_WIDTH + 5)}{step.text}")
        else:
            lines += _moment_lines(step, room, width)
    more = "" if in_full else with_argument(" `raftkit why` shows the events.", argument)
    return [*lines, *_row("note", _prose(NOT_THE_BUG + more, room)).split("\n")]


def _room(width: int | None) -> int:
    """Characters for the text of a row."""
    return PROSE_WIDTH if width is None else max(NARROWEST, min(PROSE_WIDTH, width - len(_GAP)))


def _story(failure: Failure, room: int, width: int | None) -> list[str]:
    """What led to it, in short, and the rule that it is about; the report and the JSON file have all of it."""
    explanation = failure.explanation
    if explanation is None:
        return []
    rule = _row("rule", _prose(f"{explanation.source}: {explanation.rule}", room))
    lines = []
    for title, moments in zip(("what led to it", "what followed"), _around_violation(failure), strict=True):
        told = [line for moment in _ends(moments) for line in _moment_lines(moment, room, width)]
        lines += [f"  {title}", *told] if told else []
    return [*lines, rule]


def _around_violation(failure: Failure) -> tuple[Sequence[ExplanationStep], Sequence[ExplanationStep]]:
    """Split the story at the step whose code is shown. A sentence about the whole run goes with the later events."""
    assert failure.explanation is not None
    moments, step_line = failure.explanation.moments, failure.explanation.cause_line
    if not (failure.code and step_line and any(each.line > step_line for each in moments)):
        return moments, ()
    earlier = [each for each in moments if 0 < each.line <= step_line]
    return earlier, [each for each in moments if each not in earlier]


def _ends(moments: Sequence[ExplanationStep]) -> Sequence[ExplanationStep]:
    """The beginning and the end, if there are many."""
    left_out = len(moments) - LONGEST_STORY
    if left_out <= 0:
        return moments
    half = LONGEST_STORY // 2
    return [*moments[:half], ExplanationStep(text=f"… {left_out} more in the report …"), *moments[-half:]]


def _moment_lines(moment: ExplanationStep, room: int, width: int | None) -> list[str]:
    """``t=2.314s     S2 crashed``."""
    if moment.at_ns is None:
        return [f"    {line}" for line in _prose(moment.text, room).split("\n")]
    time = f"    {f't={seconds(moment.at_ns)}':<{TIME_WIDTH}} "
    return _hanging(time + sanitize_line(moment.text), width, " " * len(time))


def _with_picture(trace: str) -> str:
    """A failure's own folder holds the timeline, too."""
    has_picture = trace.endswith(f"/{TRACE_FILE}") and not is_too_long(trace)
    return f"{trace}   timeline: report.html in the same folder" if has_picture else trace


def where_text(where: FailureLocation | None) -> str:
    """Return the place in the suite, relative to here, and the moment."""
    if where is None:
        return ""
    step = f", step {where.step}" if where.step else ""
    return f"{suite_path(where.suite)}:{where.line}  {where.test}{step}, t={seconds(where.at_ns)}"


def suite_path(path: str) -> str:
    """Return a suite's path. That of one of raftkit's own begins at ``suites/``, wherever raftkit is installed."""
    if Path(path).is_relative_to(suites_dir()):
        return str("suites" / Path(path).relative_to(suites_dir()))
    return relative_path(path)


def _prose(text: str, room: int) -> str:
    """Return sentences in lines that are short enough to read; no word is broken."""
    lines = sanitize_lines(cut_lines(text)).strip().split("\n")
    return "\n".join(row for line in lines for row in wrap_words(line, room) or [""])


def _places(text: str, width: int | None) -> str:
    """Return paths and what stands behind them; a terminal that is too narrow gets a line for each."""
    fits = width is None or len(_GAP) + len(text) <= width
    return text if fits else re.sub(" {2,}", "\n", text)


def _hanging(line: str, width: int | None, indent: str) -> list[str]:
    """Return a line as several where it is too long for a terminal, those behind the first indented."""
    if width is None or len(line) <= width:
        return [line]
    return wrap_words(line, max(width, len(indent) + NARROWEST), subsequent_indent=indent)


def _row(label: str, value: str) -> str:
    lines = [line.rstrip() for line in sanitize_lines(value).strip().split("\n")]
    return f"  {label:<{LABEL_WIDTH}} " + f"\n{_GAP}".join(lines)
