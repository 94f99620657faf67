"""What ``raftkit replay`` and ``raftkit diff`` print."""

import shlex

from raftkit.explain.server_names import blamed_headline
from raftkit.model import Result, seconds
from raftkit.report.failure.short_failure import cause_and_code
from raftkit.report.failure.source_listing import line_style
from raftkit.report.reported_result import next_line
from raftkit.report.screen.lab_output import ending, heading
from raftkit.report.screen.terminal import open_screen
from raftkit.report.trace_diff import DifferenceText, describe_difference
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.runs.options import gotest_options, mode_options, one_test_limits
from raftkit.runs.past.replay import Replay, unchanged_text
from raftkit.runs.past.test_names import test_name
from raftkit.runs.past.text import explanation_lines
from raftkit.support.paths import relative_path
from raftkit.support.stored_texts import read_failure
from raftkit.support.text import sanitize_line

_Line = tuple[str, str]


def replay_lines(done: Replay, *, is_brief: bool) -> list[_Line]:
    """Return the lines, with their styles.

    ``is_brief`` leaves out the events around the first difference, so that the first line stays on the screen.
    """

    kept, result = done.kept, done.result
    passes = passing_lines(kept, is_other_run=done.may_have_missed_finding)
    lines = [f"raftkit: {sanitize_line(done.named)}   {kept.id}, seed {kept.seed}"]
    lines += [f"note: {sanitize_line(change)}" for change in done.changes]
    lines += [f"warning: {sanitize_line(text)}" for text in result.warnings if done.is_of_finding]
    lines += [heading(result.part, result.title), ending(result)]
    rest = _repeated(done) if done.is_repeated else _not_repeated(done, is_brief)
    return [*(passes if done.passes_now else []), *_plain(*lines), *rest]


def passing_lines(kept: SavedFailure, *, is_other_run: bool) -> list[_Line]:
    """Say that a seed passes after a change, and whether that shows anything."""
    passes = f"{sanitize_line(kept.id)} passes with seed {kept.seed}"
    if not is_other_run:
        return [(f"PASSES NOW  {passes}", "bold green")]
    return [
        (f"DIFFERENT RUN  {passes}", "bold yellow"),
        ("This does not prove a fix: the new run may simply have missed the bug.", "yellow"),
    ]


def _plain(*lines: str) -> list[_Line]:
    return [(line, "") for line in lines]


def _code_lines(done: Replay) -> list[_Line]:
    """The wrong step of the new run. The first run's is the same if neither the files nor the trace have changed."""

    width = open_screen().width
    # `why` opens the recorded failure, and this one may differ.
    lines = cause_and_code(done.result.failure, done.request.implementation, 4, width, argument=None)
    is_same = done.is_repeated and not done.changes
    lines = lines or (explanation_lines(done.trace.parent, 4, width) if is_same else [])
    return [(line, line_style(line)) for line in (*lines, "")]


def _headline(result: Result) -> str:
    return sanitize_line(blamed_headline(result.reason, result.failure))


def _repeated(done: Replay) -> list[_Line]:

    result = done.result
    what = "the same trace" if result.trace_digest else "all events that can be compared are the same"
    smaller = f"to shrink it: {shlex.join(['raftkit', 'shrink', relative_path(str(done.trace.parent))])}"
    return [
        (f"    {_headline(result)}", ""),
        *_code_lines(done),
        (
            f"REPEATED  {what}: {shlex.join(['raftkit', 'logs', relative_path(str(done.trace))])}",
            "bold green",
        ),
        *_plain(*[smaller] * bool(done.request.suite)),  # a lab's own test has no steps to leave out
    ]


def _not_repeated(done: Replay, is_brief: bool) -> list[_Line]:

    kept, result = done.kept, done.result
    head = _plain(
        f"    was: {sanitize_line(blamed_headline(kept.reason, read_failure(kept.failure))) or kept.verdict}",
        f"    now: {_headline(result) or 'passed'}",
    )
    head += _code_lines(done)
    difference, lines = "the same trace, but a different verdict", []
    if done.parting is not None:
        told = describe_difference(done.parting)
        head += _plain(*_settings(told))
        difference, lines = _difference(told), [""] if is_brief else _events(told, "before", "now")
    # After a fix, another run is what the user hopes for.
    head += [
        (f"first difference: {difference}", "")
        if done.passes_now
        else (f"NOT REPEATED  {difference}", "bold red")
    ]
    if done.is_judged_earlier:
        lines += [
            "the new run fails because this version of raftkit has new checks. Up to this failure, "
            "both runs are identical"
        ]
    elif not (done.changes or done.request.suite):
        lines += [f"{unchanged_text(done.kept)}: does the lab read files, or print addresses?"]
    elif not done.changes:
        lines += [
            f"{unchanged_text(done.kept)} since the first run: to find the cause, run "
            "`raftkit test --check-determinism`"
        ]
    lines += [f"more: {shlex.join(['raftkit', 'logs', relative_path(result.trace_file)])}"]
    return head + _plain(*lines, *([_next_step(done)] if done.passes_now else []))


def _next_step(done: Replay) -> str:
    """One seed proves little: a change to the code moves every later message."""

    request = done.request
    if not request.suite:
        options = gotest_options(one_test_limits(request.limits), request.mode)
        return next_line(
            "try other seeds", ["gotest", request.test, "--impl", done.named, *options, "-n", "100"]
        )
    name = test_name(request.suite, request.test)
    return next_line("try other seeds", ["stress", name, "--impl", done.named, *mode_options(request.mode)])


def difference_lines(told: DifferenceText) -> list[str]:
    """Return the lines of ``raftkit diff``."""
    return [*_settings(told), _difference(told), *_events(told, "first", "second")]


def _settings(told: DifferenceText) -> list[str]:
    return [f"setting: {choice}" for choice in told.chosen]


def _difference(told: DifferenceText) -> str:

    return (f"at {seconds(told.at_ns)} " if told.before or told.now else "") + told.sentence


def _events(told: DifferenceText, first: str, second: str) -> list[str]:
    lines = [""]
    for name, events in (("both", told.common), (first, told.before), (second, told.now)):
        lines += [f"  {name if place == 0 else '':<8}{event}" for place, event in enumerate(events)]
    return [*lines, ""]
