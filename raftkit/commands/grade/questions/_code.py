"""Questions about points that may not be earned: cheats, and checks that could not look."""

from raftkit.commands.grade.course_tests.pass_checks import NOT_YET
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.questions._facts import ClassFacts, Questions
from raftkit.commands.grade.submissions.submission import UnpackedSubmission

POINTS_STAY = "no points are deducted"
NO_POINTS = ("points: 0", "give 0 points")


def suspicions(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about code that could pass the course's tests without earning it."""
    grade = facts.grade_of(one)
    if found := grade.suspicions if grade else facts.suspicions.get(one.submission.key):
        yield from facts.ask(
            Topic.CODE,
            facts.undecided(one),
            "this code could be used to cheat on the course's tests; read it, since it may be harmless",
            *(f"{each}: {each.code}" if each.code else str(each) for each in found),
            blocks_upload=True,
            offers=[NO_POINTS],
            leave="it is harmless",
        )


def audit(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about a claim that differed from its audit."""
    if (grade := facts.grade_of(one)) and grade.audit_difference:
        yield from facts.ask(
            Topic.AUDIT,
            facts.undecided(one),
            grade.audit_difference,
            "this does not prove cheating: servers may share data by accident",
            otherwise="only the runs that raftkit checked itself count",
            offers=[NO_POINTS],
        )


def skipped_checks(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about passes that prove less than those of other students."""
    grade, texts = facts.grade_of(one), []
    if grade and grade.blind_checks:
        texts.append(
            f"these checks skipped data that raftkit cannot interpret: {', '.join(grade.blind_checks)}"
        )
    if grade and grade.messages_not_checked and facts.is_complete:
        advice = facts.retry("--resume tries again")
        text = f"the submission's messages were not checked ({advice}): {grade.messages_not_checked}"
        if grade.messages_not_checked == NOT_YET:  # an interruption must not let a cheat through
            yield from facts.ask(Topic.CHECKS, facts.undecided(one), text, blocks_upload=True, about=NOT_YET)
        else:
            texts.append(text)
    if texts:
        otherwise = "the passes count, although they may hide a bug or cheating"
        yield from facts.ask(Topic.CHECKS, facts.undecided(one), *texts, otherwise=otherwise)
