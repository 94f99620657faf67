"""Questions about tests that may cost points without a bug in the submission."""

from collections import Counter

from raftkit.commands.grade.gradebook import RunGrade, TestGrade
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.questions._facts import ClassFacts, Questions
from raftkit.commands.grade.questions._zeros import has_passed_nothing
from raftkit.commands.grade.suite_trial import designs_for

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
