"""What ``raftkit replay`` and ``raftkit diff`` print."""

import shlex

from raftkit.explain.server_names import blamed_headline
from raftkit.model import SIMULATOR_VERSION, Result, seconds
from raftkit.model.simulator_version import releases_with
from raftkit.report.failure.short_failure import cause_and_code
from raftkit.report.failure.source_listing import line_style
from raftkit.report.reported_result import next_line
from raftkit.report.screen.lab_output import ending, heading
from raftkit.report.screen.terminal import Screen, open_screen
from raftkit.report.trace_diff import DifferenceText, describe_difference
from raftkit.runner.repeating.recipe import SavedFailure
from raftkit.sessions.options import gotest_options, mode_options, one_test_limits
from raftkit.sessions.saved.replay import Replay, ReplayPlan
from raftkit.sessions.saved.test_names import test_name
from raftkit.sessions.saved.text import explanation_lines
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import relative_path
from raftkit.support.text import sanitize_line

_Line = tuple[str, str]
UNCHANGED = "your files have not changed"


def show_replay(done: Replay, screen: Screen, *, may_be_brief: bool = True) -> Exit:
    """Print how a replay has ended, and return its exit code."""
    plan, result = done.plan, done.result
    passes_now = plan.passes_now(result)
    # After a fix, a terminal does without the events around the first difference, so that the first line stays visible.
    is_brief = may_be_brief and passes_now and screen.width is not None

    lines = [f"raftkit: {sanitize_line(plan.named)}   {plan.kept.id}, seed {plan.kept.seed}"]
    lines += [f"note: {sanitize_line(change)}" for change in plan.changes]
    lines += [f"warning: {sanitize_line(text)}" for text in result.warnings if plan.is_of_finding]
    lines += [heading(result.part, result.title), ending(result)]
    passes = passing_lines(plan.kept, is_other_run=done.may_have_missed_finding) if passes_now else []
    rest = _repeated(done) if done.is_repeated else _not_repeated(done, is_brief)
    for line, style in (*passes, *_plain(*lines), *rest):
        screen.line(line, style)
    return Exit.PASSED if done.is_repeated else Exit.FAILED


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
    """The violation of the new run. The first run's is the same if neither the files nor the trace have changed."""

    width = open_screen().width
    # `why` opens the recorded failure, and this one may differ.
    lines = cause_and_code(done.result.failure, done.plan.request.implementation, 4, width, argument=None)
    is_same = done.is_repeated and not done.plan.changes
    lines = lines or (explanation_lines(done.trace.parent, 4, width) if is_same else [])
    return [(line, line_style(line)) for line in (*lines, "")]


def _headline(result: Result) -> str:
    return sanitize_line(blamed_headline(result.reason, result.failure))


def _repeated(done: Replay) -> list[_Line]:

    result = done.result
    what = "the same trace" if result.is_from_child else "all events that can be compared are the same"
    smaller = f"to shrink it: {shlex.join(['raftkit', 'shrink', relative_path(str(done.trace.parent))])}"
    return [
        (f"    {_headline(result)}", ""),
        *_code_lines(done),
        (
            f"REPEATED  {what}: {shlex.join(['raftkit', 'logs', relative_path(str(done.trace))])}",
            "bold green",
        ),
        *_plain(*[smaller] * bool(done.plan.request.suite)),  # a lab's own test has no steps to leave out
    ]


def _was_and_now(kept: SavedFailure, result: Result) -> list[_Line]:
    return _plain(
        f"    was: {sanitize_line(blamed_headline(kept.reason, kept.failure) or kept.verdict)}",
        f"    now: {_headline(result) or 'passed'}",
    )


def _not_repeated(done: Replay, is_brief: bool) -> list[_Line]:

    result = done.result
    passes_now = done.plan.passes_now(result)
    head = _was_and_now(done.plan.kept, result) + _code_lines(done)
    difference, lines = "the same trace, but a different verdict", []
    if done.parting is not None:
        told = describe_difference(done.parting)
        head += _plain(*_settings(told))
        difference, lines = _difference(told), [""] if is_brief else _events(told, "before", "now")
    # After a fix, another run is what the user hopes for.
    head += [
        (f"first difference: {difference}", "") if passes_now else (f"NOT REPEATED  {difference}", "bold red")
    ]
    if done.is_judged_earlier:
        lines += [
            "the new run fails because this version of raftkit has new checks. Up to this failure, "
            "both runs are identical"
        ]
    elif not (done.plan.changes or done.plan.request.suite):
        lines += [f"{UNCHANGED}: does the lab read files, or print addresses?"]
    elif not done.plan.changes:
        lines += [
            f"{UNCHANGED} since the first run: to find the cause, run `raftkit test --check-determinism`"
        ]
    lines += [f"more: {shlex.join(['raftkit', 'logs', relative_path(result.trace_file)])}"]
    return head + _plain(*lines, *([other_seeds_line(done.plan)] if passes_now else []))


def other_seeds_line(plan: ReplayPlan) -> str:
    """Return the next step after a pass. One seed proves little: a change to the code moves every later message."""

    request = plan.request
    if not request.suite:
        options = gotest_options(one_test_limits(request.limits), request.mode)
        return next_line(
            "try other seeds", ["gotest", request.test, "--impl", plan.named, *options, "-n", "100"]
        )
    name = test_name(request.suite, request.test)
    return next_line("try other seeds", ["stress", name, "--impl", plan.named, *mode_options(request.mode)])


def new_run_notes(plan: ReplayPlan) -> list[_Line]:
    """Return the lines before the new run of a seed that another simulator version has stored."""
    kept, recipe = plan.kept, plan.kept.recipe
    assert recipe is not None
    version = recipe.mode.schedule
    lines = [
        f"raftkit: {plan.named}   {kept.id}, seed {kept.seed}",
        f"note: raftkit {recipe.raftkit} stored this run, with simulator version {version}",
        f"note: this raftkit has version {SIMULATOR_VERSION}, so it makes a new, different run of the seed",
        f"note: to repeat the stored run, you need {releases_with(version)}",
        *(f"note: {change}" for change in plan.changes),
    ]
    return _plain(*map(sanitize_line, lines))


def new_run_lines(plan: ReplayPlan, result: Result, argument: str, *, shows_code: bool) -> list[_Line]:
    """Return the lines after that run. Unless it has passed, commands find it by ``argument``."""
    lines = _plain(heading(result.part, result.title), ending(result)) + _was_and_now(plan.kept, result)
    if shows_code:
        code = cause_and_code(
            result.failure, plan.request.implementation, 4, open_screen().width, argument=argument
        )
        lines += [(line, line_style(line)) for line in code]
    lines += _plain("")

    why = sanitize_line(f"raftkit why {argument}")
    if plan.kept.fails_like(result):
        return [*lines, (f"REPEATED  the new run has the same kind of failure: {why}", "bold green")]
    if not result.verdict.is_fine:
        return [*lines, (f"NOT REPRODUCED  the new run ends in another way: {why}", "bold red")]
    return [
        *lines,
        ("NOT REPRODUCED  the new run does not fail", "bold yellow"),
        ("This proves little: a different run may simply miss the bug.", "yellow"),
        (other_seeds_line(plan), ""),
    ]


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
