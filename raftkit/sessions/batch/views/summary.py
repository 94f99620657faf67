"""The summary of a batch: the tests, the groups of failures, and the failure rate."""

from collections.abc import Iterator, Mapping
from functools import partial
from pathlib import Path
from textwrap import wrap
from typing import Any

import msgspec

from raftkit.explain.server_names import short_headline
from raftkit.model import SECOND, Blame, Result, Verdict
from raftkit.model.harshness import Harshness
from raftkit.report.checks.finding_text import (
    beside_defects,
    closing_findings,
    with_style,
)
from raftkit.report.checks.unchecked import covered_lines, variable_lines
from raftkit.report.defects import Defect
from raftkit.report.failure.advised_commands import advised_commands, more_text
from raftkit.report.failure.needs import needs_row
from raftkit.report.failure.short_failure import Detail, has_cause, rows_below_title
from raftkit.report.failure.source_listing import line_style
from raftkit.report.files.github import finding_annotations, publish_run
from raftkit.report.reported_result import ReportedResult, faster_rows
from raftkit.report.screen.console import in_one_row
from raftkit.report.screen.last_screen import COLUMNS, closing_lines
from raftkit.runner.explaining.failure_signature import FailureSignature
from raftkit.sessions.batch.plan.spec import BatchSpec
from raftkit.sessions.batch.record.result_writer import case_folder, repeat_run
from raftkit.sessions.batch.tally.counts import Line, RunCount, counts_table, has_rates, sentence
from raftkit.sessions.batch.tally.failure_groups import GROUPS_IN_SUMMARY, BatchDefects, Group
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.saved.text import blame_in, drawn_in, explanation_lines
from raftkit.support.paths import relative_path
from raftkit.support.processes.stats import command_seconds
from raftkit.support.run_names import run_argument
from raftkit.support.text import (
    format_count,
    format_duration,
    pluralize,
    sanitize_line,
    sanitize_lines,
    shorten,
)
from raftkit.support.workflow_commands import is_github_actions


def failure_title(broke: FailureSignature, blame: Blame | None = None) -> str:
    """What broke, in one line: ``LeaderCompletenessViolated: the leader of term 2 lacks ...``."""
    place = f" at {broke.place}" if broke.place else ""
    layer = f" {blame.words}" if blame else ""
    return sanitize_line(f"{broke.kind}{layer}{place}: {short_headline(broke.summary)}")


def first_test(group: Group) -> str:
    """In which test it broke first, and how many others."""
    others = len(group.tests) - 1
    return group.first[0].test + (f" and {others} more" if others else "")


def tests_of(group: Group) -> str:
    """In which tests, and how often: ``TestPersist12C (9), TestFigure82C (3)``."""
    counts = sorted(group.tests.items(), key=lambda item: -item[1])
    if len(counts) == 1:
        return counts[0][0]
    shown = [f"{test} ({count})" for test, count in counts[:4]]
    return ", ".join(shown) + (f" and {pluralize(len(counts) - 4, 'other test')}" if len(counts) > 4 else "")


def group_report(progress: RunProgress, group: Group) -> dict[str, Any]:
    """Return a group for a JSON report."""
    return {
        "kind": group.broke.kind,
        "place": group.broke.place,
        "summary": group.broke.summary,
        **({"blame": msgspec.to_builtins(blame)} if (blame := _blame(progress, group)) else {}),
        "verdict": group.verdict.value,
        "count": group.count,
        "tests": group.tests,
        "seeds": [{"test": entry.test, "seed": entry.seed} for entry in group.first],
        "repeat": repeat_run(progress.spec, group.first[0]),
        "folders": [entry.folder for entry in group.kept],
    }


def progress_text(progress: RunProgress, room: int | None = None) -> str:
    """How far and how fast: ``1,204 of 28,000 runs, 3 failed, 38 a second``. Rates beyond the ``room`` are left out."""
    done, size = progress.done, progress.planner.size
    of = f" of {format_count(size)}" if size is not None else ""
    failed = sum(tally.all.failed for tally in progress.tallies)
    open_ = progress.ending.counts.inconclusive
    parts = [f"{format_count(done)}{of} runs", f"{format_count(failed)} failed"]
    parts += [f"{format_count(open_)} inconclusive"] if open_ else []
    counts = len(parts)
    if progress.seconds > 1 and done > progress.before:
        speed = (done - progress.before) / progress.seconds
        parts.append(f"{speed:.0f} a second" if speed >= 9.5 else f"{60 * speed:.0f} a minute")
    if failed:
        parts.append(f"{progress.failures_a_minute:.1f} failures a minute")
    while room is not None and len(parts) > counts and len(", ".join(parts)) > room:
        parts.pop()
    return ", ".join(parts)


LISTED_SEEDS = 6
"""Of one test's inconclusive runs. The JSON has all."""
BRIEF = Detail(has_advice=False, prose=2, source=1, fields=0, has_extras=False, has_context=False)
"""For a cause that is no part of the last report."""
MARGIN = 2
ROW_START = 11
"""The column in which the text of a report's row begins."""


def summary_lines(progress: RunProgress, width: int | None = None, next_step: str = "") -> Iterator[Line]:
    """Yield the lines, for a screen of this width. ``next_step`` is the line that follows a pass."""
    tally = progress.tally
    tests = {test: count for test, count in tally.tests.items() if count.done}
    # Only the table has the rates of several tests that fail. For one test, it would repeat the last lines.
    if len(tests) > 1 and (tally.all.failed or not progress.is_quiet):
        yield from counts_table(tests.items(), width)
    if tests and not progress.is_quiet:
        yield "", ""
    ending = progress.ending
    *lines, last = last_lines(progress, ending.word, sanitize_line(progress.spec.titles[0]), ending.style)
    lines += [(text, "") for text in next_step.splitlines()]
    rate = [(text, "bold") for text in _rate_lines(tests, tally.all)]
    notes, found = list(note_lines(progress)), progress.find_defects()
    checks = progress.check_summary()
    is_clean = not (found.defects or checks.findings)
    checked = [(text, "") for text in checks.extent.screen_lines(is_clean=is_clean, width=width)]
    if is_clean:
        if ending.skipped_checks:
            last = (in_one_row(last[0], width), ending.style)
        yield from (*rate, *checked, *notes, *lines, last)
        return
    yield from [*notes, ("", "")] if notes else ()
    if not found.defects:
        rate = []  # a finding has its own rate
    below = [*rate, *checked, *lines, (in_one_row(last[0], width), ending.style)]
    if not found.defects:
        closing = closing_findings(
            checks.findings,
            checks.runs,
            [text for text, _ in below],
            width or COLUMNS,
            is_verbose=progress.is_verbose,
        )
        yield from map(with_style, closing)
        yield from below
        return
    reports, reminder = beside_defects(
        checks, found.defects, width or COLUMNS, is_verbose=progress.is_verbose
    )
    yield from map(with_style, reports)
    below[:0] = map(with_style, reminder)
    caveat = _without_causes(found.defects) if progress.lacks_causes else []
    below[:0] = ((text, "yellow") for text in caveat)
    report = partial(_defect_lines, progress, found)
    closing = closing_lines(
        found.defects,
        ending.counts,
        [text for text, _ in below],
        width,
        report=report,
        are_grouped=not caveat,
        has_counts=False,
        is_verbose=progress.is_verbose,
    )
    for text in closing:
        yield text, "bold" if text and not text.startswith(" ") else line_style(text)
    yield from below


def _without_causes(defects: list[Defect]) -> list[str]:
    """Failures become one defect by their line of code, which only the search for causes finds."""
    without_line = [defect.shown for defect in defects if not defect.shown.failure.code]
    if not (defects[1:] and without_line):
        return []
    why = advised_commands(without_line[0]).get("why")
    return [
        "these failures may all be one bug: raftkit was interrupted before it found the faulty lines",
        *([f"to find the faulty line: {why}"] if why else []),
    ]


def publish_batch(progress: RunProgress) -> None:
    """On GitHub Actions, annotate the defects and write the job summary."""
    if not is_github_actions():
        return
    tally, found = progress.tally, progress.find_defects()
    *others, (last, _) = last_lines(progress, progress.ending.word, progress.spec.titles[0], "")
    overview = [text for text, _ in (*counts_table(tally.tests.items()), *note_lines(progress), *others)]
    checks = progress.check_summary()
    overview += _rate_lines(tally.tests, tally.all)
    overview += checks.extent.lines(is_clean=not (found.defects or checks.findings))
    findings = finding_annotations(checks, progress.ending)
    publish_run(last, overview, found.defects, partial(_defect_lines, progress, found), findings)


def note_lines(progress: RunProgress) -> Iterator[Line]:
    """Yield what the counts leave out: inconclusive runs, skipped checks, warnings, and a failure outside the tests."""
    tally, ending = progress.tally, progress.ending
    behaviour_warnings = tally.behaviour_warnings.lines(ending.go_test_refusal)
    for text in (*_inconclusive(progress), *tally.unjudged.lines(), *behaviour_warnings, *ending.notes):
        yield text, "yellow"
    yield from _near_miss_lines(progress)
    if (left_out := len(tally.groups) - GROUPS_IN_SUMMARY) > 0:
        yield f"{pluralize(left_out, 'rarer kind')} of failure not shown; --json lists all", ""


def _near_miss_lines(progress: RunProgress) -> Iterator[Line]:
    """Yield the warning about the slowest agreement, and where the time went in that one or in a similar one."""
    near = progress.nearest_miss
    if near is None:
        return
    run = f"{run_argument(progress.folder)}/{case_folder(near.test, near.seed)}"
    command = f"raftkit timeline {run}" if progress.is_kept else repeat_run(progress.spec, near)
    yield sanitize_line(f"{near.slow_agreement}: {command}"), "yellow"
    miss = progress.explained_miss
    if miss is None or progress.near_miss_to_explain is None:
        return
    result = Result(
        id=miss.test, part="", title="", verdict=Verdict.FAILED, seed=miss.seed, failure=miss.failure
    )
    record = ReportedResult(result=result, repeat="", implementation=progress.spec.versions[0].spec)
    if lines := cause_lines(record, COLUMNS):
        deadline = f"{miss.deadline_ns / SECOND:.1f} s"
        yield (
            f"  with a deadline of {deadline}, seed {miss.seed} of {sanitize_line(miss.test)} would fail:",
            "yellow",
        )
        yield from ((text, line_style(text)) for text in lines)


def cause_lines(record: ReportedResult, width: int) -> list[str]:
    """Return the cause of a failure and its line of code in a few rows, or nothing if neither is known."""
    if not has_cause(record.failure):
        return []
    return rows_below_title(record, width, BRIEF)


def _rate_lines(tests: Mapping[str, RunCount], whole: RunCount) -> list[str]:
    """Return the sentence with the failure rate, where one rate can stand for all tests."""
    if whole.rate.of and not has_rates(tests.values()):
        return []  # the last line has the counts
    if whole.failed and len(tests) > 1:
        # The table has each rate: 8 of 8 and 0 of 8 are no rate of 50 %.
        return ["the rates leave out the pinned seeds"] if whole.pinned_failed and whole.rate.of else []
    if whole.pinned_failed:
        return [f"without the pinned seeds, {sentence(whole.rate)}"]
    if len(tests) == 1 or not whole.rate.of:
        return [sentence(whole.rate)]
    # All runs together would give a far lower bound than holds for any one test.
    weakest = min((count.rate for count in tests.values()), key=lambda rate: rate.of)
    if not weakest.of:
        return [f"over all tests, {sentence(whole.rate)}"]
    return [f"for each test, {sentence(weakest)}"]


def last_lines(progress: RunProgress, word: str, names: str, style: str) -> Iterator[Line]:
    """Yield what ends every run: how to go on if it is not complete, and the last line."""
    if (tests := progress.tests_not_run) and not progress.tally.all.failed:  # a failure needs the room
        others = f" and {pluralize(len(tests) - 1, 'other test')}" if tests[1:] else ""
        yield f"{sanitize_line(tests[0])}{others} did not run", "yellow"
        if progress.spec.in_turn and progress.planner.size is None:
            yield "with --sequential, the first test runs until the end unless you add -n", "yellow"
    if progress.app_variables and progress.ending.has_passed:
        yield from (
            (line, "")
            for line in (*variable_lines(progress.app_variables), *covered_lines(progress.app_variables))
        )
    yield from left_lines(progress)
    if progress.is_kept and progress.spec.keep == "all":  # only failures and findings have ids
        yield f"results are in {relative_path(str(progress.folder))}", ""
    cpu = progress.session_cpu_seconds
    runs, wall = _runs_text(progress), format_duration(command_seconds())
    yield (
        f"{word}  {runs}  {names}  {progress.spec.seeds_text}  {wall} real, {format_duration(cpu)} CPU",
        style,
    )


def _runs_text(progress: RunProgress) -> str:
    """Return ``58 runs, 3 failed, 232 not run``. The runs that are not named have passed."""
    ending = progress.ending
    _, *others = ending.count_texts(progress.check_summary().count_texts)
    return ", ".join([pluralize(ending.counts.made, "run"), *others])


def left_lines(progress: RunProgress) -> Iterator[Line]:
    """Yield what went wrong, and how to go on, if a run is not complete."""
    yield from ((sanitize_lines(text), "bold yellow") for text in progress.ending.troubles)
    yield from ((text, "yellow") for text in progress.warnings)
    if (tests := progress.excused_tests) and not progress.tally.all.failed:
        others = f" and {pluralize(len(tests) - 1, 'other test')}" if tests[1:] else ""
        yield f"no run of {sanitize_line(tests[0])}{others} has passed; try more seeds", "yellow"
    left = (0 if progress.planner.size is None else progress.missing) + progress.tally.all.errors
    if left and progress.spec.can_be_resumed and progress.is_kept:
        advice = "undo the change, and run" if progress.change else "to continue"
        yield f"{pluralize(left, 'run')} left; {advice}: {resume_command(progress.folder, progress.spec)}", ""


def resume_command(folder: Path, spec: BatchSpec) -> str:
    """Return the command that continues a run."""
    return f"raftkit {spec.command} --resume {run_argument(folder)}"


def _defect_lines(
    progress: RunProgress, found: BatchDefects, defect: Defect, width: int, detail: Detail
) -> list[str]:
    group, *other_symptoms = found.symptoms(defect)
    kept = next((entry for entry in group.kept if entry.folder == defect.shown.folder), None)
    first = kept if kept and (defect.shown.failure.code or defect.shown.failure.fields) else group.first[0]
    title = failure_title(group.broke, _blame(progress, group))
    if (
        group.count != progress.tally.all.failed or other_symptoms or found.defects[1:]
    ):  # else the last line has it
        title = f"{format_count(group.count)} ×  {title}"
    has_other_tests = len(progress.spec.tests) > 1
    rows = [("in", tests_of(group))] if detail.has_tests and has_other_tests else []
    rows += _also_rows(other_symptoms, width, detail)
    likely = dict.fromkeys(each.result.id for each in defect.likely)
    rows += [("likely", f"the same cause in {', '.join(likely)}")] if likely and detail.has_tests else []
    drawn = drawn_in(progress.folder / first.folder) if kept is first else ""
    label, needs = needs_row(defect.shown.needs, drawn)
    lines = wrap(sanitize_line(needs), max(width - ROW_START, 20), max_lines=detail.prose, placeholder=" …")
    rows += [("" if number else label, line) for number, line in enumerate(lines)]
    repeat = repeat_run(progress.spec, first)
    rows += [("repeat", repeat), *faster_rows(repeat, defect.shown.failure)]
    if more := more_text(defect.shown):
        rows += [("more", more)]
    instrumented = (
        explanation_lines(progress.folder / kept.folder, MARGIN, width, detail, is_kept=progress.is_kept)
        if kept
        else []
    )
    return [
        shorten(title, width * detail.prose),
        *instrumented,
        *(f"{'':{MARGIN}}{label:<{ROW_START - MARGIN}}{text}" for label, text in rows),
    ]


def _also_rows(symptoms: list[Group], width: int, detail: Detail) -> list[tuple[str, str]]:
    """Return the other failures that go back to the same line, each with its own count."""
    if symptoms[1:] and not detail.has_extras:
        runs = pluralize(sum(group.count for group in symptoms), "run")
        return [("also", f"{runs} with {len(symptoms)} other symptoms")]
    texts = [f"{format_count(group.count)} × {failure_title(group.broke)}" for group in symptoms]
    return [("also", shorten(text, max(width - ROW_START, 20))) for text in texts]


def _blame(progress: RunProgress, group: Group) -> Blame | None:
    """Raft or the service, as found for the first failure that is kept."""
    return blame_in(progress.folder / group.kept[0].folder) if group.kept else None


def _inconclusive(progress: RunProgress) -> Iterator[str]:
    count = progress.tally.all
    if progress.spec.is_gotest:
        counts = progress.tally.tests
        yield from _excused(progress)
        if tests := [name for name, each in counts.items() if each.not_applicable > len(each.excused_seeds)]:
            yield f"not applicable in virtual time; run with --real: {' '.join(tests)}"
        return
    if count.vacuous:
        runs = pluralize(count.vacuous, "run")
        yield f"{runs} vacuous: no check failed, but the situation under test never occurred"
    if count.not_applicable:
        runs = pluralize(count.not_applicable, "run")
        yield f"{runs} not applicable: the implementation's design avoids the situation under test"
    if count.errors:
        runs = pluralize(count.errors, "run")
        yield f"{runs} ended with an error in raftkit or the machine (not counted above)"


def _excused(progress: RunProgress) -> Iterator[str]:
    seeds = {name: each.excused_seeds for name, each in progress.tally.tests.items() if each.excused_seeds}
    if seeds:
        condition = progress.spec.mode.named_condition or Harshness.INJECTED_PAUSES
        yield f"inconclusive, because a correct lab can also fail like this with {condition.words}:"
    for test, own in seeds.items():
        more = f" and {format_count(len(own) - LISTED_SEEDS)} more" if own[LISTED_SEEDS:] else ""
        listed = ", ".join(map(str, sorted(own)[:LISTED_SEEDS]))
        yield f"  {sanitize_line(test)}, {'seeds' if own[1:] else 'seed'} {listed}{more}"
        yield shorten(f"    {sanitize_line(progress.excused_complaints.get(test, ''))}", COLUMNS)
