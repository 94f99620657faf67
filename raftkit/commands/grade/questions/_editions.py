"""The question about a Go submission that raftkit's tests treat more leniently than the rest of its class.

A lab's own files show its edition, so a student can choose one whose tester notices less.
"""

from collections import Counter
from collections.abc import Iterator

from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.questions._code import NO_POINTS, POINTS_STAY
from raftkit.commands.grade.questions._facts import ClassFacts, Questions
from raftkit.commands.grade.submissions.submission import UnpackedSubmission
from raftkit.contract import Edition, edition_of, locate
from raftkit.errors import ContractError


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
