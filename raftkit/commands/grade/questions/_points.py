"""Questions about points that the runs leave open."""

from collections.abc import Sequence
from dataclasses import replace

from raftkit.commands.grade.gradebook import NEEDS_PACKAGE, StudentGrade, TestGrade, refusal_line
from raftkit.commands.grade.output._tables import number
from raftkit.commands.grade.people.decision_lines import yaml_text
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.questions._facts import (
    MOST_CHOICES,
    ClassFacts,
    Offer,
    Questions,
    effect_of_rubric,
    in_rubric,
)
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission
from raftkit.model import SECOND, Limits
from raftkit.support.option_values import size_text
from raftkit.support.text import pluralize

NOT_IMPORTED = "the import files leave the student out"
BY_HAND = ("points: 0", "set the points by hand (you can edit the number)")
_AGAIN = "--resume --again repeats the runs that have no verdict"


def no_grade(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask for the points of a submission that cannot be run, or of the tests that could not be judged."""
    grade = facts.grade_of(one)
    people = [person for person in facts.undecided(one) if not facts.kept_mark(person)]
    if all(person.doubt for person in one.submission.people):
        return  # the question about the roster says it
    otherwise = NOT_IMPORTED
    if grade and grade.refused and grade.points == 0 and not grade.decision:
        otherwise = "the submission gets 0 points, as it did in the older raftkit with which grading began"
    elif grade:
        people = [person for person in people if facts.grades[person.key].points is None]
    if one.unreadable:
        text = f"{one.unreadable}; fix this problem, then {facts.retry('rerun with --resume')}"
        yield from facts.ask(Topic.NO_GRADE, people, text, otherwise=NOT_IMPORTED, offers=[BY_HAND])
    elif text := grade.why_refused if grade else refusal_line(one.refused, one.found):
        details = [*(f"left out: {name}" for name in one.left_out), grade.not_used_note if grade else ""]
        if NEEDS_PACKAGE in (grade or one).notes:
            text += f"; if you allow that package, install it for raftkit, then {facts.retry('rerun with --resume')}"
        if not one.submission.attempts and facts.strangers:
            details.append(
                "first check whether a submission under 'Not in the roster' belongs to this student"
            )
        yield from facts.ask(
            Topic.NO_GRADE,
            people,
            text,
            *details,
            otherwise=otherwise,
            offers=[*_versions(facts, one), BY_HAND],
        )
    elif grade:
        for alike in _with_same_tests(facts, people):
            yield from _open_tests(facts, alike, facts.grades[alike[0].key])


def better_rafts(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask which Raft counts, if another earns more than the one that ``raftkit test`` would take."""
    if (grade := facts.grade_of(one)) and not grade.refused and (better := facts.better_rafts(one)):
        yield from facts.ask(
            Topic.WHICH,
            facts.undecided(one),
            f"{one.implementation} was graded, but {' or '.join(better)} earns more points",
            otherwise="raftkit grades the Raft that `raftkit test` would choose",
            offers=_versions(facts, one),
        )


def misplaced_rafts(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about a Raft that was left out with a virtual environment, unless the graded one has earned all points."""
    grade = facts.grade_of(one)
    if not one.misplaced or one.refused:
        return  # a refusal lists what was left out
    if grade and all(test.points == test.max_points for test in grade.tests):
        return
    yield from facts.ask(
        Topic.WHICH,
        facts.undecided(one),
        f"{one.misplaced[0]} is not graded, because it is inside a virtual environment; "
        "if it is the student's real work, "
        "move it out of that folder in the download, and rerun with --resume",
        otherwise="raftkit grades the Raft that `raftkit test` would choose",
        about=" ".join(one.misplaced),
    )


def _with_same_tests(facts: ClassFacts, people: Sequence[Person]) -> list[list[Person]]:
    """Split the authors of a submission by what was decided about their tests."""
    found: dict[object, list[Person]] = {}
    for person in people:
        decision = facts.decisions.of(person.key)
        found.setdefault((frozenset(decision.tests), decision.apart), []).append(person)
    return list(found.values())


def _versions(facts: ClassFacts, one: UnpackedSubmission) -> list[Offer]:
    attempts = [each.name for each in one.submission.attempts] if one.submission.problem else []
    versions = [
        *(("attempt", name) for name in attempts),
        *(("run", name) for name in one.candidates or facts.better_rafts(one)),
    ]
    return [
        (f"{key}: {yaml_text(name)}", "grade this one")
        for key, name in versions[:MOST_CHOICES]
        if name.isprintable()
    ]


def _open_tests(facts: ClassFacts, people: list[Person], grade: StudentGrade) -> Questions:
    is_undecided = facts.decisions.of(grade.key).apart is None
    withheld = [test.name for test in grade.apart_only.tests] if grade.apart_only and is_undecided else []
    if not (tests := [test for test in grade.tests if test.points is None and test.name not in withheld]):
        return
    if grade.has_machine_fault:
        advice = f"fix the problem with the machine, then {facts.retry('rerun with --resume')}"
    elif grade.unjudged:
        advice = facts.retry(_AGAIN)
    else:
        advice = "too few runs reached the situation that the test checks"
    none = ", ".join(f"{yaml_text(test.name)}: 0" for test in tests)
    full = ", ".join(f"{yaml_text(test.name)}: {number(test.max_points)}" for test in tests)
    yield from facts.ask(
        Topic.NO_GRADE,
        people,
        f"{pluralize(len(tests), 'test')} without a verdict; {advice}",
        *_doubts(tests),
        otherwise=NOT_IMPORTED,
        offers=[(f"tests: {{{full}}}", "give all points"), (f"tests: {{{none}}}", "give 0 points")],
    )


def doubtful_runs(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about tests that have points, although some of their runs have neither passed nor failed."""
    for people in _with_same_tests(facts, facts.undecided(one)) if facts.grade_of(one) else ():
        grade = facts.grades[people[0].key]
        by_hand = facts.decisions.of(grade.key).tests
        if doubts := _doubts(
            [test for test in grade.tests if test.points is not None and test.name not in by_hand]
        ):
            advice = facts.retry(_AGAIN) if grade.unjudged else ""
            otherwise = "runs without a verdict are ignored, and the other runs listed here count as failed"
            yield from facts.ask(Topic.RUNS, people, *[*doubts, advice], otherwise=otherwise)


def _doubts(tests: Sequence[TestGrade]) -> list[str]:
    """Return a line for each test with such runs. A seed that was replaced by another needs no decision."""
    return [
        f"{test.name}: {pluralize(len(doubts), 'run')} of {len(test.runs)}, {doubts[0]}"
        for test in tests
        if (doubts := [run.doubt for run in test.runs if run.doubt])
    ]


def apart_only(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask which result counts if a submission fails only with a process for each server."""
    if (grade := facts.grade_of(one)) is None or (found := grade.apart_only) is None:
        return
    names = {test.name for test in found.tests}
    apart, together = number(found.points_apart) or "?", number(found.points_together) or "?"
    reason = "its servers or clerks share memory or files"
    if found.variables:
        reason = f"the servers or clerks share the variable {', or '.join(found.variables)}"
    yield from facts.ask(
        Topic.APART,
        facts.undecided(one, lambda decision: decision.apart is not None or names <= decision.tests.keys()),
        f"{apart} points with a process for each server and clerk, but {together} with a single process",
        f"likely reason: {reason}"
        if found.is_systematic
        else f"the reason may be a rare bug, or that {reason}",
        "read the code: a shared counter for ids is harmless, "
        "but shared state that replaces RPCs or persistence is cheating",
        *(
            f"{test.name}: {test.passed_apart} of {pluralize(test.runs, 'run')} passed, "
            f"and {test.passed_together} with one process"
            for test in found.tests
        ),
        otherwise=f"there is no grade, and {NOT_IMPORTED}" if found.is_systematic else "the failures count",
        offers=[
            ("apart: false", "allow one process"),
            ("apart: true", "the failures count"),
        ],
    )


def total_limit(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about a submission over the lab's total limit, unless the rubric says what that costs."""
    if (grade := facts.grade_of(one)) and grade.over_total_limit and facts.rubric.total_ns is None:
        seconds = max(each.limit_seconds for each in grade.over_total_limit)
        line = _limits_line(facts.rubric.limits, seconds)
        effect = effect_of_rubric(
            facts, replace(facts.rubric, total_ns=round(seconds * SECOND)), [one.submission]
        )
        yield from facts.ask(
            Topic.TIME,
            facts.undecided(one),
            grade.total_limit_note,
            otherwise="no points are deducted",
            offers=[in_rubric(line, "enforce the limit for everybody (replaces the `limits` line)", effect)],
        )


def _limits_line(limits: Limits, total_seconds: float) -> str:
    """The line replaces that of the rubric, so it repeats the other limits."""
    usual, fields = Limits(), [f"total: {total_seconds:g}s"]
    if limits.test_ns != usual.test_ns:
        fields.append(f"test: {limits.test_ns / SECOND:g}s")
    if limits.cpu_seconds != usual.cpu_seconds:
        fields.append(f"cpu: {limits.cpu_seconds:g}s")
    if limits.memory_bytes != usual.memory_bytes:
        fields.append(f"memory: {size_text(limits.memory_bytes)}")
    return f"limits: {{{', '.join(fields)}}}"
