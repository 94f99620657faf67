"""What the staff decides about people, in a file of its own: no run changes it, and every output shows it."""

import re
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from pathlib import Path

import msgspec

from raftkit.commands.grade.gradebook import StudentGrade, sum_points
from raftkit.commands.grade.people.decision_lines import entries_in, yaml_text
from raftkit.commands.grade.people.decisions_table import decisions_in
from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.rubric.reader import is_true, percent_of, points_of
from raftkit.commands.grade.submissions.submission import Attempt, Person, Submission, folded
from raftkit.commands.grade.tables import words_of
from raftkit.course.names import name_among
from raftkit.errors import SuiteError
from raftkit.suite.yaml_document import (
    Mapping,
    Scalar,
    SourceLocation,
    YamlNode,
    split_mapping,
    text,
    word,
)
from raftkit.suite.yaml_document import Sequence as NodeList
from raftkit.support.text import pluralize

DECISIONS_FILE, DECISIONS_TABLE = "decisions.yaml", "decisions.csv"
FIELDS = ("points", "tests", "minus", "late", "attempt", "run", "group", "apart", "checked", "reason")
WHOLE_CLASS = "whole class"
"""In place of a student, for what was checked for everybody."""
CHECKABLE = tuple(topic for topic in Topic if topic not in (Topic.LATE, Topic.APART))
"""The other two have a field of their own."""
START = """\
# Paste lines from the list of questions here, or write your own. Begin with the number, login, e-mail address or name.
# Then run the same command with --resume. Examples:
#   some-name: {points: 0, reason: nothing could be run}    # set the points by hand
#   other-name: {tests: {TestBackup2B: 5}}                  # set the points of one test; the others stay
#   1002: {minus: 20%, reason: a copy}                      # take away a share, or points: minus: 3
#   1003: {late: 0, reason: ill}                            # set how many days late the submission is
#   1004: {attempt: "lab2.zip"}                             # choose the attempt that counts
#   1005: {run: old/raft.py}                                # choose one of several implementations
#   1006: {group: [1007, 1008]}                             # these students worked together with 1006
"""


@dataclass(frozen=True, slots=True, kw_only=True)
class Decision:
    """What was decided about one person.

    Attributes:
        points: By hand, whatever the tests say.
        tests: Points by hand for single tests.
        minus: Points that are taken away.
        share: Share of the points that is taken away.
        late: Days late, whatever the delivery says; None for what it says.
        attempt: Which of several counts.
        run: The implementation's path in what was handed in.
        group: The other members of the group.
        apart: Whether the runs with a process for each server count; None if that is not decided.
        checked: The topics that need no further decision.
        reason: Why, for the student too.
    """

    place: SourceLocation
    points: Fraction | None = None
    tests: dict[str, Fraction] = field(default_factory=dict)
    minus: Fraction = Fraction(0)
    share: Fraction = Fraction(0)
    late: int | None = None
    attempt: str = ""
    run: str = ""
    group: tuple[Scalar, ...] = ()
    apart: bool | None = None
    checked: frozenset[Topic] = frozenset()
    reason: str = ""


_NOTHING = Decision(place=SourceLocation("", 0, 0))


class Decisions:
    """All of a class, from the files that people edit: YAML, or tables; none where there is no file."""

    def __init__(self, *paths: Path) -> None:
        """Read them.

        Raises:
            SuiteError: One is not well-formed; the refusal names line and column.
            TableError: One should be a table, and is none.
        """
        self._entries: dict[str, tuple[Scalar, Decision]] = {}
        self._of: dict[str, Decision] = {}
        self._names: dict[str, str] = {}
        self._people: list[Person] = []
        self._checked: set[Topic] = set()
        for path in paths:
            is_table = ".csv" in path.name.lower()
            for key, body in (
                decisions_in(path, FIELDS).entries.values() if is_table else entries_in(path, FIELDS)
            ):
                self._add(key, _decision(key, body))

    def _add(self, key: Scalar, decision: Decision) -> None:
        if key.text == WHOLE_CLASS and decision.checked:
            if replace(decision, place=_NOTHING.place, checked=frozenset(), reason="") != _NOTHING:
                raise key.place.error(
                    f"`{WHOLE_CLASS}` takes only `checked`", advice="name each student instead"
                )
            self._checked |= decision.checked
        elif key.text in self._entries:
            first, earlier = self._entries[key.text]
            self._entries[key.text] = first, _merged(key, earlier, decision)
        else:
            self._entries[key.text] = key, decision

    def applied(self, submissions: Sequence[Submission], tests: Collection[str] = ()) -> list[Submission]:
        """Return the submissions with the decisions applied: the attempt that counts, and the groups.

        Raises:
            SuiteError: A name matches no student or several, or there is no such attempt or test.
        """
        found = {one.key: one for one in submissions}
        self._people = [person for one in submissions for person in one.people]
        named: dict[str, SourceLocation] = {}
        for key, decision in self._entries.values():
            for test in list(decision.tests):  # from here on, with the names of the rubric
                decision.tests[name_among(test, tests)] = decision.tests.pop(test)
            if unknown := decision.tests.keys() - set(tests):
                raise key.place.error(
                    f"the rubric has no test `{min(unknown)}`",
                    advice=f"choose from {', '.join(sorted(tests))}",
                )
            own = _by_name(list(found.values()), key)
            people = own.people
            for name in decision.group:
                other = _by_name(list(found.values()), name)
                if other.key != own.key:
                    people += other.people
                    del found[other.key]
            one = replace(own, people=people)
            if decision.attempt:
                one = replace(one, attempts=(_attempt(one, decision),), problem="")
            if decision.run:
                one = replace(one, run=decision.run)
            found[own.key] = one
            direct = _called(people, key.text)
            for person in direct:
                if person.key in named:
                    raise _twice(key, named[person.key])
                named[person.key] = key.place
            group = one.people if decision.group else direct
            self._of |= {person.key: decision for person in group}
            self._names |= {person.key: key.text for person in group}
        return list(found.values())

    def has_points(self, submission: Submission) -> bool:
        """Whether all who handed this in have points set by hand."""
        return all(self.of(person.key).points is not None for person in submission.people)

    def of(self, key: str) -> Decision:
        """Return what was decided about the person with this key."""
        return self._of.get(key, _NOTHING)

    def is_checked(self, topic: Topic, key: str = "") -> bool:
        """Whether the staff has looked at a topic for the whole class, or for the person with this key."""
        return topic in self._checked or topic in self.of(key).checked

    def name_of(self, person: Person) -> str:
        """Return, as YAML, the name that a person's decisions have so far, or else one that means nobody else."""
        if person.key not in self._names:
            names = person.id, person.login, person.name, person.email, person.key, *person.aliases
            own = (name for name in names if name != WHOLE_CLASS and _called(self._people, name) == [person])
            self._names[person.key] = next((name for name in own if "\\" not in yaml_text(name)), person.key)
        return yaml_text(self._names[person.key])

    def graded(self, grade: StudentGrade, rule: LateRule, attempt: Attempt) -> StudentGrade:
        """Return a grade as it was decided, by the staff and by the rubric's rule for late days."""
        decision = self.of(grade.key)
        late_days = rule.known_days(attempt) if decision.late is None else decision.late
        grade = msgspec.structs.replace(grade, late_days=late_days)
        if decision.points is not None:
            told = f"{float(decision.points):g} points set by hand"
            points: float | None = float(decision.points)
        else:
            grade = _with_tests(grade, decision.tests)
            days = late_days or 0
            cost = rule.taken(days)
            told = ", ".join(_told(decision, days, cost))
            points = grade.points
            if points is not None:
                left = Fraction(str(points)) * (1 - cost) * (1 - decision.share) - decision.minus
                points = float(round(max(left, Fraction(0)), 2))
        told = ": ".join(filter(None, (told, decision.reason)))
        is_by_hand = decision.points is not None
        return (
            msgspec.structs.replace(grade, points=points, decision=told, is_by_hand=is_by_hand)
            if told
            else grade
        )


def _merged(key: Scalar, first: Decision, second: Decision) -> Decision:
    """Join two lines about one student, unless they contradict each other."""
    values = {}
    for name in ("points", "minus", "share", "late", "attempt", "run", "apart"):
        unset, old, new = (getattr(each, name) for each in (_NOTHING, first, second))
        is_deduction = name in ("minus", "share")  # two equal ones may be meant to add up
        if unset not in (old, new) and (old != new or is_deduction):
            raise _twice(key, first.place)
        values[name] = old if new == unset else new
    if any(first.tests.get(test, points) != points for test, points in second.tests.items()):
        raise _twice(key, first.place)
    return Decision(
        place=first.place,
        tests=first.tests | second.tests,
        group=tuple({name.text: name for name in first.group + second.group}.values()),
        checked=first.checked | second.checked,
        reason="; ".join(dict.fromkeys(filter(None, (first.reason, second.reason)))),
        **values,
    )


def _twice(key: Scalar, first: SourceLocation) -> SuiteError:
    return key.place.error(
        f"`{key.text}` is decided twice: also in {Path(first.file).name}, line {first.line}",
        advice="write all decisions about this student into one entry",
    )


def _with_tests(grade: StudentGrade, points: dict[str, Fraction]) -> StudentGrade:
    """A grade in which some tests have points set by hand."""
    if not points:
        return grade
    tests = tuple(
        msgspec.structs.replace(test, points=float(points[test.name])) if test.name in points else test
        for test in grade.tests
    )
    parts = tuple(
        msgspec.structs.replace(
            part, points=sum_points([test.points for test in tests if test.part == part.name])
        )
        for part in grade.parts
    )
    return msgspec.structs.replace(
        grade, tests=tests, parts=parts, points=sum_points([part.points for part in parts])
    )


def _told(decision: Decision, days: int, cost: Fraction) -> Iterator[str]:
    if decision.tests:  # without a name or a number: students read this, and a test may be hidden
        yield f"{pluralize(len(decision.tests), 'test')} with points set by hand"
    if days:
        price = f"{float(cost * 100):g} % less" if cost else "but this rubric has no deduction for late days"
        yield f"{days} {'day' if days == 1 else 'days'} late, {price}"
    if decision.share:
        yield f"{float(decision.share * 100):g} % less"
    if decision.minus:
        yield f"{float(decision.minus):g} points less"


def _decision(key: Scalar, node: YamlNode) -> Decision:
    fields = split_mapping(node, FIELDS, f"`{key.text}`", required=(), place=key.place)
    minus = fields.get("minus")
    is_share = isinstance(minus, Scalar) and minus.text.endswith("%")
    group = fields.get("group")
    if group is not None and not isinstance(group, NodeList):
        raise group.place.error("expected a list of people", advice="group: [1006, 1007]")
    return Decision(
        place=key.place,
        points=points_of(fields["points"]) if "points" in fields else None,
        tests=_points_of_tests(fields["tests"]) if "tests" in fields else {},
        minus=points_of(minus) if minus is not None and not is_share else Fraction(0),
        share=percent_of(minus) if minus is not None and is_share else Fraction(0),
        late=_days(fields["late"]) if "late" in fields else None,
        attempt=text(fields["attempt"]) if "attempt" in fields else "",
        run=text(fields["run"]) if "run" in fields else "",
        group=tuple(item for item in group.items if isinstance(item, Scalar)) if group is not None else (),
        apart=is_true(fields["apart"]) if "apart" in fields else None,
        checked=_topics(fields["checked"]) if "checked" in fields else frozenset(),
        reason=text(fields["reason"]) if "reason" in fields else "",
    )


def _points_of_tests(node: YamlNode) -> dict[str, Fraction]:
    if not isinstance(node, Mapping):
        raise node.place.error("expected tests with their points", advice="tests: {TestBackup2B: 5}")
    return {name: points_of(points) for name, (_, points) in node.entries.items()}


def _topics(node: YamlNode) -> frozenset[Topic]:
    items = node.items if isinstance(node, NodeList) else (node,)
    return frozenset(Topic(word(item, CHECKABLE)) for item in items)


def _days(node: YamlNode) -> int:
    if not isinstance(node, Scalar) or not re.fullmatch(r"\d{1,3}", node.text, re.ASCII):
        raise node.place.error("expected a whole number of days", advice="late: 2")
    return int(node.text)


def _called(people: Sequence[Person], name: str) -> list[Person]:
    """Return the people with exactly this name; else with the same words, in any order; else with this alias."""
    return (
        [person for person in people if folded(name) in person.names]
        or [person for person in people if words_of(name) and words_of(name) == words_of(person.name)]
        or [person for person in people if name and folded(name) in map(folded, person.aliases)]
    )


def _by_name(submissions: Sequence[Submission], name: Scalar) -> Submission:
    """Return the submission of the student with this name."""
    called = _called([person for one in submissions for person in one.people], name.text)
    found = [one for one in submissions if any(person in called for person in one.people)]
    if len(found) != 1:
        raise name.place.error(
            f"`{name.text}` means {len(found)} students" if found else f"there is no student `{name.text}`",
            advice="write the number, login, e-mail address or name as in grades.csv",
        )
    return found[0]


def _attempt(submission: Submission, decision: Decision) -> Attempt:
    for attempt in submission.attempts:
        if attempt.name == decision.attempt:
            return attempt
    names = ", ".join(attempt.name for attempt in submission.attempts)
    raise decision.place.error(f"there is no attempt `{decision.attempt}`", advice=f"choose from {names}")
