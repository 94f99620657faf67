"""From a rubric's YAML to a rubric. Nothing is run before all of it has been checked.

A refusal points at file, line and column, as those of suites do.
"""

import hashlib
import re
from collections.abc import Callable, Collection
from dataclasses import replace
from datetime import datetime
from fractions import Fraction
from itertools import pairwise
from pathlib import Path
from typing import TypeVar

import msgspec

from raftkit.commands.grade.course_tests.handout import Handout, find_handout
from raftkit.commands.grade.gradebook import Visibility
from raftkit.commands.grade.people.late_days import LateRule
from raftkit.commands.grade.rubric import ALL_MUST_PASS, PASS_RATE, GradedTest, PointsFor, Rubric
from raftkit.commands.grade.tables import as_typed
from raftkit.course.editions import shared_name
from raftkit.course.names import name_among
from raftkit.errors import ContractError, SuiteError
from raftkit.model import Limits
from raftkit.runner.gotest.select import part_of
from raftkit.sessions.batch.plan.batch_tests import name_tests
from raftkit.sessions.batch.plan.spec import PlannedTest
from raftkit.suite import Test, find_tests, load_suite, suites_dir
from raftkit.suite.yaml_document import (
    DocumentKind,
    Mapping,
    Scalar,
    Sequence,
    SourceLocation,
    YamlNode,
    describe,
    is_true,
    parse_document,
    read_bytes,
    read_schedule,
    split_mapping,
    text,
    word,
)
from raftkit.support.option_values import nanoseconds, parse_duration, parse_seeds, parse_size

# -- Values
# Points, percentages, seeds and limits. Each error says what is accepted.


T = TypeVar("T")
MOST_SEEDS = 1000
MOST_POINTS = 100_000


def points_of(node: YamlNode) -> Fraction:
    """Read points: ``20``, ``7.5``."""
    if not isinstance(node, Scalar) or not re.fullmatch(r"\d{1,6}(\.\d{1,2})?", node.text, re.ASCII):
        raise node.place.error(f"expected points such as 20 or 7.5, found {describe(node)}")
    points = Fraction(node.text)
    if points > MOST_POINTS:
        raise node.place.error(f"{node.text} points are too many: at most {MOST_POINTS} are allowed")
    return points


def percent_of(node: YamlNode) -> Fraction:
    """Read a share: ``90%``."""
    if not isinstance(node, Scalar) or not re.fullmatch(r"\d{1,3}(\.\d{1,3})?\s?%", node.text, re.ASCII):
        raise node.place.error(f"expected a percentage such as 90%, found {describe(node)}")
    share = Fraction(node.text.rstrip("% ")) / 100
    if share > 1:
        raise node.place.error(f"{node.text} is more than 100%")
    return share


def seeds_of(node: YamlNode) -> tuple[int, ...]:
    """Read seeds: ``5`` for 1 to 5, ``1000..1019``, ``7,9`` or a list."""
    if isinstance(node, Scalar) and re.fullmatch(r"\d{1,20}", node.text, re.ASCII):
        count = int(node.text)
        seeds = list(range(1, min(count, MOST_SEEDS) + 1))
    elif isinstance(node, Scalar):
        seeds = _parsed(parse_seeds, node)
        count = len(seeds)
    elif isinstance(node, Sequence):
        seeds = list(dict.fromkeys(seed for item in node.items for seed in _parsed(parse_seeds, item)))
        count = len(seeds)
    else:
        raise node.place.error(
            f"expected the number of seeds, or a list of seeds, found {describe(node)}", advice="seeds: 5"
        )
    if not 1 <= count <= MOST_SEEDS:
        raise node.place.error(f"{count} seeds: 1 to {MOST_SEEDS} are allowed")
    return tuple(seeds)


def limits_of(fields: dict[str, YamlNode]) -> Limits:
    """Read the limits of one run, each with its unit; the usual ones where nothing is said."""
    usual = Limits()
    return Limits(
        test_ns=nanoseconds(_parsed(parse_duration, fields["test"])) if "test" in fields else usual.test_ns,
        cpu_seconds=_parsed(parse_duration, fields["cpu"]) if "cpu" in fields else usual.cpu_seconds,
        memory_bytes=_parsed(parse_size, fields["memory"]) if "memory" in fields else usual.memory_bytes,
    )


def _parsed(parse: Callable[[str], T], node: YamlNode) -> T:
    if not isinstance(node, Scalar):
        raise node.place.error(f"expected one value, found {describe(node)}")
    try:
        return parse(node.text)
    except ValueError as error:
        raise node.place.error(str(error)) from None


RUBRIC = DocumentKind(
    name="rubric",
    holds="`title:`, `parts:` and `seeds:`",
    instead_of_alias="write the value again; fields at the level of `parts:` apply to all parts",
)
FIELDS = (
    "title",
    "tests_from",
    "solution",
    "seeds",
    "points_for",
    "students_see",
    "limits",
    "apart",
    "calm",
    "schedule",
    "deadline",
    "late",
    "scale_to",
    "parts",
)
LIMIT_FIELDS = ("test", "total", "cpu", "memory")
PART_FIELDS = ("points", "tests_from", "lab", "suite", "seeds", "points_for", "students_see", "tests")
TEST_FIELDS = ("points", "seeds", "points_for", "students_see")
MOST_PARTS = 50
OWN_TESTS = "raftkit"
"""As a value of ``tests_from``."""
USUAL_TITLE = "Raft lab"
AnyTest = Test | PlannedTest
"""One of a suite, or one of the course's."""


def load_rubric(path: Path, known_tests: Collection[str] | None = None) -> Rubric:
    """Read and check a rubric; suites that it names lie beside it.

    Args:
        known_tests: The ids of the only tests to take from raftkit's suites, which may have grown since a grading.

    Raises:
        SuiteError: It is not a well-formed rubric, or one of its suites is refused.
    """
    data = read_bytes(path, RUBRIC)
    fields = split_mapping(
        parse_document(as_typed(data, "title").encode(), str(path), RUBRIC),
        FIELDS,
        "a rubric",
        required=("seeds", "parts"),
    )
    usual = _Terms(seeds_of(fields["seeds"]), PASS_RATE, Visibility.ALL).changed(fields)
    reader = _Reader(path.parent, usual, fields.get("tests_from"), known_tests)
    parts = fields["parts"]
    if not isinstance(parts, Mapping) or not parts.entries:
        raise parts.place.error(
            f"expected parts with their points, found {describe(parts)}", advice="parts: {2A: 20, 2B: 30}"
        )
    if len(parts.entries) > MOST_PARTS:
        raise parts.place.error(f"{len(parts.entries)} parts are too many: at most {MOST_PARTS} are allowed")
    for key, node in parts.entries.values():
        reader.part(key, node)
    limits = (
        split_mapping(fields["limits"], LIMIT_FIELDS, "`limits`", required=()) if "limits" in fields else {}
    )
    return Rubric(
        title=text(fields["title"]) if "title" in fields else USUAL_TITLE,
        parts=reader.points,
        tests=reader.tests(),
        limits=limits_of(limits),
        total_ns=nanoseconds(_parsed(parse_duration, limits["total"])) if "total" in limits else None,
        apart="apart" not in fields or is_true(fields["apart"]),
        calm="calm" not in fields or is_true(fields["calm"]),
        schedule=read_schedule(fields["schedule"]) if "schedule" in fields else None,
        digest=hashlib.sha256(data).hexdigest(),
        late=_late_rule(fields),
        handout=reader.handout,
        solution=path.parent / text(fields["solution"]) if "solution" in fields else None,
        scale_to=_scale(fields["scale_to"]) if "scale_to" in fields else None,
    )


def _scale(node: YamlNode) -> float:
    if not (points := points_of(node)):
        raise node.place.error("`scale_to: 0` would give everybody 0 points", advice="scale_to: 100")
    return float(points)


def _late_rule(fields: dict[str, YamlNode]) -> LateRule:
    deadline = None
    if (node := fields.get("deadline")) is not None:
        written = re.sub(r"^(\d{4}-\d\d-\d\d)T", r"\1 ", text(node))
        try:
            deadline = datetime.strptime(written, f"%Y-%m-%d %H:%M{' %z' if written.count(' ') > 1 else ''}")
        except ValueError:
            raise node.place.error(
                f"`{written}` is not a deadline",
                advice="write year, month, day and time: 2026-09-24 23:59, or with a time zone: 2026-09-24 23:59 +0200",
            ) from None
    return LateRule(deadline=deadline, share=percent_of(fields["late"]) if "late" in fields else Fraction(0))


class _Terms(msgspec.Struct, frozen=True):
    """What holds for tests unless they say otherwise."""

    seeds: tuple[int, ...]
    points_for: PointsFor
    sees: Visibility

    def changed(self, fields: dict[str, YamlNode]) -> "_Terms":
        """The terms with what these fields say."""
        return _Terms(
            seeds_of(fields["seeds"]) if "seeds" in fields else self.seeds,
            _points_for(fields["points_for"]) if "points_for" in fields else self.points_for,
            Visibility(word(fields["students_see"], tuple(Visibility)))
            if "students_see" in fields
            else self.sees,
        )


class _Reader:
    """Takes one part after another."""

    def __init__(
        self, folder: Path, usual: _Terms, tests_from: YamlNode | None, known_tests: Collection[str] | None
    ) -> None:
        self._known_tests = known_tests
        self.handout: Handout | None = None
        self._tests_from = tests_from
        self.points: dict[str, Fraction] = {}
        self._folder = folder
        self._usual = usual
        self._found: list[tuple[AnyTest, str, Fraction, _Terms]] = []
        self._part_of: dict[tuple[str, str], str] = {}

    def tests(self) -> tuple[GradedTest, ...]:
        """All tests, each under a name of its own."""
        tests = [test for test, *_ in self._found]
        of_suites = iter(name_tests([test for test in tests if isinstance(test, Test)]))
        ids = [test.id for test in tests]
        named = [
            next(of_suites)
            if isinstance(test, Test)
            else msgspec.structs.replace(
                test, name=test.id + f".{shared_name(test.lab)}" * (ids.count(test.id) > 1)
            )
            for test in tests
        ]
        return tuple(
            GradedTest(
                test=msgspec.structs.replace(one, part=part),
                points=points,
                seeds=terms.seeds,
                points_for=terms.points_for,
                sees=terms.sees,
                suite_part="" if one.lab else one.part,
                has_injected_pauses=isinstance(test, Test) and test.slow_places,
            )
            for one, (test, part, points, terms) in zip(named, self._found, strict=True)
        )

    def part(self, key: Scalar, node: YamlNode) -> None:
        """Read a part."""
        name = text(key, 40)
        fields: dict[str, YamlNode] = {"points": node}
        if not isinstance(node, Scalar):
            fields = split_mapping(node, PART_FIELDS, f"`{name}`", required=("points",), place=key.place)
        self.points[name] = points = points_of(fields["points"])
        terms = self._usual.changed(fields)
        tests = self._course_tests(key, fields) or self._tests_of(key, fields.get("suite"))
        if isinstance(listed := fields.get("tests"), Sequence) and listed.items:
            names = [_name_of(item, tests) for item in listed.items]
            tests, listed = [test for test in tests if test.id in names], None
        own = {} if listed is None else _own(listed, tests, terms)
        if self._known_tests is not None and "suite" not in fields:
            tests = [test for test in tests if test.id in self._known_tests or test.id in own]
        share = _share(name, points, tests, own, fields["points"].place)
        for test in tests:
            worth, its_terms = own.get(test.id, (None, terms))
            worth = share if worth is None else worth
            if worth:
                self._note(test, name, worth, its_terms, key.place)

    def _note(self, test: AnyTest, part: str, points: Fraction, terms: _Terms, place: SourceLocation) -> None:
        first = self._part_of.setdefault((test.suite if isinstance(test, Test) else test.lab, test.id), part)
        if first != part:
            raise place.error(
                f"{test.id} is already in part `{first}`",
                advice=f"give this test 0 points in one of the two parts: tests: {{{test.id}: 0}}",
            )
        self._found.append((test, part, points, terms))

    def _course_tests(self, key: Scalar, fields: dict[str, YamlNode]) -> list[AnyTest]:
        """The tests of a part from the handout; none if it takes raftkit's, or a suite's."""
        source = fields.get("tests_from", None if "suite" in fields else self._tests_from)
        if source is None or text(source) == OWN_TESTS:
            if "lab" in fields:
                raise fields["lab"].place.error(
                    "`lab` needs the course's tests", advice="tests_from: handout"
                )
            return []
        if "suite" in fields:
            raise source.place.error("a part takes its tests from a folder or from a suite, not from both")
        if self.handout is None:
            try:
                self.handout = find_handout(text(source), self._folder / text(source))
            except ContractError as error:
                advice = "name your copy of the course's repository, relative to the rubric"
                raise source.place.error(error.message, advice=advice) from None
        elif text(source) != self.handout.named:
            raise source.place.error(
                f"a rubric can use only one folder of tests, and this rubric already uses {self.handout.named}"
            )
        return [*_of_part(self.handout, key, fields.get("lab"))]

    def _tests_of(self, key: Scalar, suite: YamlNode | None) -> list[AnyTest]:
        if suite is not None:
            named = Path(text(suite))
            path = named if named.is_absolute() else self._folder / named
            if not path.is_file():
                raise suite.place.error(
                    f"there is no suite {named}", advice="use the name of a file in the folder of the rubric"
                )
            return [replace(test, suite=str(path)) for test in load_suite(path).tests]
        try:
            return [*find_tests([key.text], suites_dir=suites_dir())]
        except SuiteError as error:
            if error.file:
                raise
            raise key.place.error(
                f"`{key.text}` is not a part of the lab",
                advice="write 2A, 2B, 2C, 2D or kv; for another file, add `suite:` with its name",
            ) from None


def _of_part(handout: Handout, key: Scalar, lab: YamlNode | None) -> list[PlannedTest]:
    """The tests that a part's name means. Editions reuse names: 3A is Raft's in 2024, and kvraft's in 2022."""
    labs = list(handout.labs)
    if lab is not None:
        labs = [shared_name(text(lab)) if shared_name(text(lab)) in labs else word(lab, tuple(labs))]
    found = {each: tests for each in labs if (tests := handout.tests(key.text, each))}
    if len(found) == 1 or "raft" in found:
        return found.get("raft") or found.popitem()[1]
    if found:
        raise key.place.error(
            f"`{key.text}` is in the labs {' and '.join(found)}", advice="add `lab:` with one of them"
        )
    if lab is not None and not (part_of(key.text) or key.text.startswith("Test")):
        return handout.tests(labs[0], labs[0])
    parts = {part_of(test.id): None for each in labs for test in handout.tests(each, each)}
    raise key.place.error(
        f"{handout.named} has no part or test `{key.text}`" + (f" in {labs[0]}" if lab else ""),
        advice=f"write {', '.join([*filter(None, parts), *labs])}; for raftkit's own tests, add `tests_from: raftkit`",
    )


def _name_of(node: YamlNode, tests: list[AnyTest]) -> str:
    known = tuple(test.id for test in tests)
    name = text(node) if text(node) in known else name_among(text(node), known)
    return name if name in known else word(node, known)


def _own(node: YamlNode, tests: list[AnyTest], terms: _Terms) -> dict[str, tuple[Fraction | None, _Terms]]:
    """What tests have of their own: points, or None for a share, and terms."""
    if not isinstance(node, Mapping) or not node.entries:
        raise node.place.error(
            f"expected names of tests with their points, found {describe(node)}",
            advice="tests: {TestFigure82C: 10}; or, to run only some: tests: [TestFigure82C, TestPersist12C]",
        )
    own: dict[str, tuple[Fraction | None, _Terms]] = {}
    for key, body in node.entries.values():
        name = _name_of(key, tests)
        if name in own:
            raise key.place.error(
                f"{name} is listed twice, under two of its names", advice="remove one of the two"
            )
        if isinstance(body, Scalar):
            own[name] = points_of(body), terms
            continue
        fields = split_mapping(body, TEST_FIELDS, f"`{key.text}`", required=(), place=key.place)
        own[name] = (points_of(fields["points"]) if "points" in fields else None), terms.changed(fields)
    return own


def _share(
    name: str,
    points: Fraction,
    tests: list[AnyTest],
    own: dict[str, tuple[Fraction | None, _Terms]],
    place: SourceLocation,
) -> Fraction:
    """What each test without points of its own gets."""
    given = sum((worth for worth, _ in own.values() if worth is not None), Fraction(0))
    others = sum(own.get(test.id, (None,))[0] is None for test in tests)
    if given > points or (not others and given != points):
        raise place.error(
            f"`{name}` has {float(points):g} points, but its tests have {float(given):g} in total"
        )
    if others and given == points and points:
        raise place.error(
            f"`{name}` has {float(points):g} points, but no points are left for {others} of its tests",
            advice="give the part more points, or give these tests 0 points: then they are not run",
        )
    return (points - given) / others if others else Fraction(0)


def _points_for(node: YamlNode) -> PointsFor:
    if isinstance(node, Scalar):
        return {"rate": PASS_RATE, "all": ALL_MUST_PASS}[word(node, ("rate", "all"))]
    if isinstance(node, Sequence) or not node.entries:
        raise node.place.error(
            f"expected `rate`, `all` or thresholds, found {describe(node)}", advice="{90%: 50%, 100%: 100%}"
        )
    steps = [(percent_of(key), percent_of(value), key.place) for key, value in node.entries.values()]
    for (rate, share, _), (next_rate, next_share, place) in pairwise(steps):
        if next_rate <= rate or next_share < share:
            raise place.error(
                "write the thresholds from low to high; a higher threshold must not give fewer points",
                advice="{90%: 50%, 100%: 100%}",
            )
    if steps[0][0] == 0:
        raise steps[0][2].error("a threshold of 0% would give points even if all runs fail")
    return PointsFor(tuple((rate, share) for rate, share, _ in steps))
