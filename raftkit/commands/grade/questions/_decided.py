"""Questions about the staff's own decisions: outdated ones, those without effect, and likely slips."""

from raftkit.commands.grade.people.decision import Decision
from raftkit.commands.grade.people.decision_lines import yaml_text
from raftkit.commands.grade.question import PasteChoice, Topic
from raftkit.commands.grade.questions._facts import ClassFacts, Questions, stamped_line
from raftkit.commands.grade.submissions.submission import Person, UnpackedSubmission


def outdated(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask again about each decision that was made for another submission, or for other dates."""
    decisions = facts.decisions
    for person in one.submission.people:
        lines = {line.identity: line for line in decisions.outdated(person.key)}
        for identity, line in sorted(lines.items()):
            is_dated = line.late is not None
            stamp = decisions.dated_stamp(person.key) if is_dated else decisions.stamp(person.key)
            what = "the submission, its date or its deadline" if is_dated else "the submission"
            if line.about:
                text = f"{what} has changed since you decided `{line.values_text}` in {line.place}"
                otherwise, offers = "the decision no longer counts", _same_again(facts, person, line, stamp)
            else:
                text = f"{what} has changed; if `{line.values_text}` no longer applies, delete it in {line.place}"
                otherwise, offers = "the decision still counts", []
            yield from facts.ask(
                Topic.CHANGED, [person], text, otherwise=otherwise, offers=offers, about=f"{identity} {stamp}"
            )


def _same_again(facts: ClassFacts, person: Person, line: Decision, stamp: str) -> list[PasteChoice]:
    """A choice among files is not offered: they may be gone, and otherwise the question of no grade offers them."""
    if line.attempt or line.run or line.values.keys() & facts.decisions.of(person.key).values.keys():
        return []
    fields = f"{line.values_text}, reason: {yaml_text(line.reason)}" if line.reason else line.values_text
    return [
        PasteChoice("keep the same decision", (stamped_line(facts.decisions.name_of(person), fields, stamp),))
    ]


def new_work_of_members(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about a member who has submitted something after the staff had chosen a partner's work."""
    for person in one.submission.people:
        if lines := facts.decisions.outdated_groups(person.key):
            yield from facts.ask(
                Topic.CHANGED,
                [person],
                f"this student has a new submission; to grade it, change the group in {lines[0].place}",
                otherwise="the partner's submission counts",
                about=facts.decisions.own_stamp(person.key),
            )


def unused(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask about a deduction next to points by hand, which are final."""
    for person in one.submission.people:
        decision = facts.decisions.of(person.key)
        deduction = Decision(
            who=decision.who, minus=decision.minus, share=decision.share, late=decision.late or None
        )
        if decision.points and deduction.values:
            yield from facts.ask(
                Topic.UNUSED,
                [person],
                f"`{deduction.values_text}` is not deducted from points that you have set by hand",
                otherwise="the points count as you wrote them",
                about=deduction.values_text,
            )


def ignored_columns(facts: ClassFacts) -> Questions:
    """Ask once about the further columns of a table: ``Section`` is harmless, but ``penalty`` was meant to count."""
    if columns := ", ".join(sorted(facts.decisions.ignored_columns)):
        yield from facts.ask_class(
            Topic.UNUSED,
            f"raftkit does not use these columns of decisions.csv: {columns}",
            "to use a column, give it a heading such as points, minus or late",
            otherwise="these columns are ignored",
            about=columns,
        )


def doubted_copies(facts: ClassFacts) -> Questions:
    """Ask about the lines of earlier joins that an assistant may have withdrawn since."""
    if lines := {line.identity: line for line in facts.decisions.doubted()}:
        yield from facts.ask_class(
            Topic.JOINED,
            "these decisions came from an earlier --join, "
            "but are missing from a later one; delete any that no longer apply",
            *(f"{line.who.text}: `{line.values_text or 'group'}` in {line.place}" for line in lines.values()),
            otherwise="the decision still counts",
            about=" ".join(sorted(lines)),
        )


def bonus(facts: ClassFacts, one: UnpackedSubmission) -> Questions:
    """Ask whether points by hand above the maximum are a bonus or a slip."""
    most = {test.test.name: round(test.points, 2) for test in facts.rubric.tests}

    def is_above(decision: Decision) -> bool:
        has_high_test = any(points > most[name] for name, points in decision.tests.items())
        return has_high_test or (decision.points or 0) > facts.rubric.max_points

    for person in one.submission.people:
        if is_above(decision := facts.decisions.of(person.key)):
            yield from facts.ask(
                Topic.BONUS,
                [person],
                "your decision gives more points than the rubric has; correct it if that is a mistake",
                otherwise="the points count as you wrote them",
                about=f"{decision.points} {sorted(decision.tests.items())} of {facts.rubric.max_points}",
            )
