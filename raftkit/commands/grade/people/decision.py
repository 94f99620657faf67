"""One line of the staff's decisions, and how several lines about a person add up."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from fractions import Fraction
from pathlib import Path
from typing import Any

from raftkit.commands.grade.people.decision_lines import yaml_text
from raftkit.commands.grade.question import Topic
from raftkit.commands.grade.rubric.reader import percent_of, points_of
from raftkit.commands.grade.submissions.submission import folded
from raftkit.errors import SuiteError
from raftkit.suite.yaml_document import (
    Mapping,
    Scalar,
    SourceLocation,
    YamlNode,
    is_true,
    split_mapping,
    text,
    word,
)
from raftkit.suite.yaml_document import Sequence as NodeList
from raftkit.support.paths import relative_path

FIELDS = (
    "points",
    "tests",
    "minus",
    "late",
    "attempt",
    "run",
    "group",
    "apart",
    "overwrite",
    "checked",
    "about",
    "reason",
)
CHECKABLE = tuple(topic for topic in Topic if topic not in (Topic.LATE, Topic.APART))
"""The other two have a field of their own."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Decision:
    """What one line decides, or all lines about one person together.

    Attributes:
        who: The name with which the line begins, and its place.
        points: By hand, whatever the tests say.
        tests: Points by hand for single tests.
        minus: Points that are taken away.
        share: Share of the points that is taken away.
        late: Days late, whatever the delivery says; None for what it says.
        attempt: Which of several counts.
        run: The implementation's path in what was handed in.
        group: The other members of the group.
        apart: Whether the runs with a process for each server count; None if that is not decided.
        overwrite: Whether the import replaces what the course system has for this person.
        checked: The topics that need no further decision.
        about: The stamp of the submission for which the line counts; empty if it counts for any.
        reason: Why, for the student too.
    """

    who: Scalar
    points: Fraction | None = None
    tests: dict[str, Fraction] = field(default_factory=dict)
    minus: Fraction = Fraction(0)
    share: Fraction = Fraction(0)
    late: int | None = None
    attempt: str = ""
    run: str = ""
    group: tuple[Scalar, ...] = ()
    apart: bool | None = None
    overwrite: bool | None = None
    checked: frozenset[Topic] = frozenset()
    about: str = ""
    reason: str = ""

    @property
    def place(self) -> str:
        """The file and the line, in words."""
        return f"{relative_path(self.who.place.file)}, line {self.who.place.line}"

    @property
    def values(self) -> dict[str, Any]:
        """What it sets that another line could contradict, by the name of the field or of the test."""
        own = {name: getattr(self, name) for name in _SINGLE_VALUES}
        return {name: value for name, value in own.items() if value != getattr(UNDECIDED, name)} | self.tests

    @property
    def values_text(self) -> str:
        """The same as YAML, such as ``minus: 20%, late: 1``."""
        fields = [_field_text(name, value) for name, value in self.values.items() if name not in self.tests]
        tests = ", ".join(_field_text(yaml_text(name), points) for name, points in sorted(self.tests.items()))
        return ", ".join([*fields, f"tests: {{{tests}}}"] if tests else fields)

    @property
    def identity(self) -> str:
        """A text that stays the same if the line is moved, or gets another reason."""
        members = sorted(folded(name.text) for name in self.group)
        parts = folded(self.who.text), self.values_text, *members, *sorted(self.checked), self.about
        return "; ".join(filter(None, parts))


UNDECIDED = Decision(who=Scalar("", True, SourceLocation("", 0, 0)))
_SINGLE_VALUES = ("points", "minus", "share", "late", "attempt", "run", "apart", "overwrite")


def _field_text(name: str, value: Fraction | int | str) -> str:
    if name == "share":
        return f"minus: {float(value) * 100:g}%"
    if isinstance(value, bool):
        return f"{name}: {str(value).lower()}"
    return f"{name}: {yaml_text(value)}" if isinstance(value, str) else f"{name}: {float(value):g}"


def add_up(lines: Sequence[Decision]) -> Decision:
    """Return what these lines about one person decide together. Their order does not matter.

    Raises:
        SuiteError: Two of them contradict each other.
    """
    set_by: dict[str, Decision] = {}
    for line in lines:
        for name, value in line.values.items():
            first = set_by.setdefault(name, line)
            if first is not line and name in ("minus", "share"):
                # The second may be a further deduction, a correction, or the same line pasted again.
                raise contradiction(line, first, "write one `minus` with the sum for each student")
            if first.values[name] != value:
                raise contradiction(line, first, f"the two lines differ in `{name}`, so delete one of them")
    return replace(
        UNDECIDED,
        tests={name: points for line in lines for name, points in line.tests.items()},
        group=tuple(name for line in lines for name in line.group),
        reason="; ".join(sorted({line.reason for line in lines} - {""})),
        **{name: line.values[name] for name, line in set_by.items() if name in _SINGLE_VALUES},
    )


def contradiction(line: Decision, other: Decision, advice: str) -> SuiteError:
    """Return the refusal of two lines, with both places."""
    here, there = Path(line.who.place.file), Path(other.who.place.file)
    place = f"{there.name}, line {other.who.place.line}" if here.parent == there.parent else other.place
    return line.who.place.error(f"`{line.who.text}` is decided twice: also in {place}", advice=advice)


def read_decision(key: Scalar, node: YamlNode) -> Decision:
    """Read one line.

    Raises:
        SuiteError: A field is unknown, or has a wrong value.
    """
    fields = split_mapping(node, FIELDS, f"`{key.text}`", required=(), place=key.place)
    minus = fields.get("minus")
    is_share = isinstance(minus, Scalar) and minus.text.endswith("%")
    group = fields.get("group")
    if group is not None and not isinstance(group, NodeList):
        raise group.place.error("expected a list of people", advice="group: [1006, 1007]")
    return Decision(
        who=key,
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
        overwrite=is_true(fields["overwrite"]) if "overwrite" in fields else None,
        about=text(fields["about"]).lower() if "about" in fields else "",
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
