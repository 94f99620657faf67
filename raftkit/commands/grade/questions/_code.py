"""Questions about a submission's code: cheats, checks that could not look, shared code, and lenient editions."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from itertools import permutations

from raftkit.commands.grade.course_tests.pass_checks import NOT_YET
from raftkit.commands.grade.question import GradeQuestion, PasteChoice, Topic
from raftkit.commands.grade.questions._facts import LEAVE, ClassFacts, Questions, label, stamped_line
from raftkit.commands.grade.submissions.same_code import SKELETON, SameCode, some_names
from raftkit.commands.grade.submissions.submission import Person, Submission, UnpackedSubmission
from raftkit.contract import Edition, edition_of, locate
from raftkit.errors import ContractError
from raftkit.support.text import sanitize_line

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


# Questions about code that comes with raftkit, or that others have submitted, too. Those who share code get one
# question.


def copies(facts: ClassFacts) -> Questions:
    """Ask once about each set of submissions that are linked by shared code."""
    found: dict[str, list[SameCode]] = {}
    for copy in (each for each in facts.copies if not _is_handout(facts, each)):
        for submission in copy.submissions:
            found.setdefault(submission.key, []).append(copy)
    partners = {
        key: sorted({each.key for copy in own if not copy.is_shipped for each in copy.submissions})
        for key, own in found.items()
    }
    for keys in _linked(partners):
        # A new partner is a new question. A share that has changed with the rest of the class is none.
        stamps = {
            person: facts.decisions.stamp(person.key, " ".join(partners[key]))
            for key in keys
            for person in facts.undecided(facts.by_key[key])
            if not facts.decisions.is_checked(Topic.COPY, person.key, " ".join(partners[key]), partners[key])
        }
        if stamps:
            submissions = [facts.by_key[key].submission for key in keys]
            asks_all = all(person in stamps for one in submissions for person in one.people)
            text, *details = dict.fromkeys(
                _text(copy, keys, asks_all=asks_all) for key in keys for copy in found[key]
            )
            yield GradeQuestion(
                topic=Topic.COPY,
                students=tuple(person.key for person in stamps),
                who="; ".join(map(label, stamps)),
                text=text,
                details=tuple(details),
                if_undecided=POINTS_STAY,
                choices=tuple(_choices(facts, submissions, stamps)),
            )


def _is_handout(facts: ClassFacts, copy: SameCode) -> bool:
    """A handout that earns points is the staff's solution, and then its copies matter."""
    keys = [each.people[0].key for each in copy.submissions]
    has_points = any(test.points for key in keys if key in facts.grades for test in facts.grades[key].tests)
    return copy.what == SKELETON or (copy.is_handout and not has_points)


def _linked(partners: Mapping[str, Sequence[str]]) -> Iterator[list[str]]:
    left = set(partners)
    while left:
        keys = [min(left)]
        for key in keys:
            left.discard(key)
            keys += (new := left.intersection(partners[key]))
            left -= new
        yield sorted(keys)


def _text(copy: SameCode, keys: Sequence[str], *, asks_all: bool) -> str:
    """Name the submitters only if they are not the very people whom the question names."""
    if len(keys) == 1 or (asks_all and {one.key for one in copy.submissions} >= set(keys)):
        return f"submitted {copy.what.removesuffix(',')}"
    return f"{copy.what} was submitted by {some_names([one.student for one in copy.submissions if one.key in keys])}"


def _choices(
    facts: ClassFacts, submissions: Sequence[Submission], stamps: Mapping[Person, str]
) -> Iterator[PasteChoice]:
    def no_points_for(people: Sequence[Person], meaning: str) -> PasteChoice:
        """The others are checked, or the same matter would come back for them."""
        fields = {person: "points: 0" if person in people else f"checked: {Topic.COPY}" for person in stamps}
        lines = (stamped_line(facts.decisions.name_of(each), fields[each], stamps[each]) for each in stamps)
        return PasteChoice(meaning, tuple(lines))

    # Choices for each of many would fill a screen, and still lack most combinations.
    hint = " (or take each student's line from the choice that fits)" if len(submissions) > 2 else ""
    yield no_points_for(list(stamps), f"give 0 points{hint}")
    if len(submissions) == 2:
        asked = [one for one in submissions if stamps.keys() & set(one.people)]
        for one in asked if len(asked) > 1 else ():
            yield no_points_for(one.people, f"only {sanitize_line(one.student)} copied")
        for one, other in permutations(submissions):
            meaning = f"treat them as a group, and grade the work of {sanitize_line(one.student)}"
            yield facts.grouping(one.people[0], other.people[:1], meaning)
    yield no_points_for([], LEAVE)


# The question about a Go submission that raftkit's tests treat more leniently than the rest of its class.
#
# A lab's own files show its edition, so a student can choose one whose tester notices less.


def lenient_editions(facts: ClassFacts) -> Questions:
    """Ask about each submission whose tester accepts what that of most others refuses."""
    if not facts.rubric.suite_tests:
        return  # the handout's tester judges everybody
    labs = list(_go_labs(facts))
    if not labs:
        return
    usual_year, count = Counter(edition.year for _, edition in labs).most_common(1)[0]
    if 2 * count <= len(labs):
        return
    usual = next(edition.tester for _, edition in labs if edition.year == usual_year)
    for one, edition in labs:
        if edition.tester.is_laxer_than(usual):
            shape = f"the edition of {edition.year}" if edition.tester.is_of_course else "an adapter"
            yield from facts.ask(
                Topic.CODE,
                facts.undecided(one),
                f"this lab has the shape of {shape}, but most have that of {usual_year}",
                "its tests accept mistakes that fail the others",
                otherwise=POINTS_STAY,
                offers=[NO_POINTS],
            )


def _go_labs(facts: ClassFacts) -> Iterator[tuple[UnpackedSubmission, Edition]]:
    for one in facts.prepared:
        if one.implementation.endswith(".go"):
            try:
                yield one, edition_of(locate(one.tested))
            except (ContractError, OSError):
                continue  # it earns nothing, or its files are gone
