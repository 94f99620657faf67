"""Questions about tests that may cost points without a bug in the submission."""

from collections import Counter
from collections.abc import Collection

from raftkit.commands.grade.gradebook import RunGrade, StudentGrade, TestGrade
from raftkit.commands.grade.output.pages._failure_groups import failing, problems
from raftkit.commands.grade.people.decision_record import zero_stamp, zeros_shown
from raftkit.commands.grade.people.decisions import WHOLE_CLASS
from raftkit.commands.grade.question import GradeQuestion, PasteChoice, Topic
from raftkit.commands.grade.questions._facts import ClassFacts, Questions, label, stamped_line
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission
from raftkit.commands.grade.suite_trial import designs_for
from raftkit.support.text import pluralize, sanitize_line, without_numbers

TEST_COUNTS = "the test counts"
MEND_IT = "fix the test, or remove it from the rubric"
LEAST_FAILING = 2
"""Submissions. The failure of a single one says nothing about the test."""


def unfair_tests(facts: ClassFacts) -> Questions:
    """Ask about each of the teacher's own tests that a correct design has failed, or that could not be tried."""
    if (trials := facts.trials) is None:
        return
    for test, trial in trials.results():
        if trial.design:
            design = designs_for(test).get(trial.design, trial.design)
            texts = [
                f"{test.test.name} fails a correct design: {design}",
                trial.reason,
                trials.command(test, trial),
                f"unless your assignment rules that design out, {MEND_IT}",
            ]
        elif trial.obstacle:
            texts = [
                f"{test.test.name} was not tried on correct Rafts: {trial.obstacle}; --resume tries again"
            ]
        else:
            continue
        about = f"{test.test.name} {trials.version(test)} {trial.design}"
        yield from facts.ask_class(Topic.UNFAIR_TEST, *texts, otherwise=TEST_COUNTS, about=about)


def failed_by_all(facts: ClassFacts) -> Questions:
    """Ask about each test that has failed all submissions that ran it, unless it is known to be unfair."""
    if not facts.is_complete:
        return
    unfair = [test for test, trial in facts.trials.results() if trial.design] if facts.trials else []
    grades = [grade for one in facts.prepared if (grade := facts.grade_of(one))]
    if len(facts.rubric.tests) > 1 and all(each.refused or has_passed_nothing(each) for each in grades):
        return  # no single test is the reason, and the question about zeros shows them all
    for position, test in enumerate(facts.rubric.tests):
        results = [(grade.tests[position].passed, _failed_run(grade.tests[position])) for grade in grades]
        failed = [run for _, run in results if run]
        has_anybody_passed = any(passed and not run for passed, run in results)
        if has_anybody_passed or len(failed) < LEAST_FAILING or test in unfair:
            continue
        reasons = Counter(run.broke.summary for run in failed if run.broke)
        yield from facts.ask_class(
            Topic.FAILED_TEST,
            f"{test.test.name}: all {len(failed)} submissions with a result failed at least one run",
            *(f"for example: {reason}" for reason, _ in reasons.most_common(1)),
            f"if the test requires more than your assignment does, {MEND_IT}",
            otherwise=TEST_COUNTS,
            about=test.test.name,
        )


def _failed_run(test: TestGrade) -> RunGrade | None:
    """A run that needs a part which the submission lacks costs points, too."""
    return next((run for run in test.failed_runs if not run.is_vacuous), None)


# The one question about all submissions that have passed no test.
#
# The cause may be a folder, a package or the sandbox, and not the Raft. This question does not depend on knowing it.


def has_passed_nothing(grade: StudentGrade, by_hand: Collection[str] = ()) -> bool:
    """Whether it was run, no test with points ``by_hand`` has passed, and each other has earned 0 points."""
    tests = [
        test for test in grade.tests if test.name not in by_hand or any(run.has_passed for run in test.runs)
    ]
    return any(test.runs for test in tests) and all(test.points == 0 for test in tests)


def zeros(facts: ClassFacts) -> Questions:
    """Ask about the zeros that nobody has looked at, grouped by their first error."""
    confirmed = facts.decisions.confirmed_zeros()
    seen = {stamp for shown in confirmed.values() for stamp in shown}
    grades = {person: facts.grades[person.key] for one in facts.prepared for person in _with_zero(facts, one)}
    grades = {person: each for person, each in grades.items() if zero_stamp(each) not in seen}
    stamp, _ = zeros_shown(grades.values())
    if not grades or stamp in confirmed:
        return
    groups: dict[str, list[Person]] = {}
    for person, grade in grades.items():
        groups.setdefault(without_numbers(_first_error(grade)), []).append(person)
    yield GradeQuestion(
        topic=Topic.ZERO,
        students=tuple(person.key for person in grades),
        who=pluralize(len(grades), "student"),
        text="check that each student's first error is their own fault; "
        "if not, write a decision such as `NAME: {points: 5}`",
        details=tuple(
            f"{'; '.join(map(label, people))}: {_first_error(grades[people[0]])}"
            for people in sorted(groups.values(), key=len, reverse=True)
        ),
        if_undecided="their tests earn 0 points",
        choices=(
            PasteChoice("confirm these zeros", (stamped_line(WHOLE_CLASS, f"checked: {Topic.ZERO}", stamp),)),
        ),
    )


def _with_zero(facts: ClassFacts, one: UnpackedSubmission) -> list[Person]:
    """Leave out those whose zero another question shows, or has shown."""
    grade = facts.grade_of(one)
    if not grade or grade.apart_only or one.submission.key in facts.unchanged or facts.better_rafts(one):
        return []
    return [
        person
        for person in facts.undecided(one)
        if has_passed_nothing(facts.grades[person.key], facts.decisions.of(person.key).tests)
        and not (facts.kept_mark(person) or facts.decisions.is_checked(Topic.ZERO, person.key))
    ]


def _first_error(grade: StudentGrade) -> str:
    return sanitize_line(next((each.headline for each in problems(failing([grade]))), "no run has failed"))
