"""From a file to a checked suite. Nothing of a suite runs before all of it has been checked."""

import hashlib
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import lru_cache
from pathlib import Path
from typing import Any, get_args

from raftkit.errors import SuiteError
from raftkit.model import NEEDS, SIMULATOR_VERSION
from raftkit.model.metrics import METRICS
from raftkit.oracles import FACTS, ORACLES
from raftkit.stored.suites import upgrade_test
from raftkit.suite import steps as _steps  # registers every step
from raftkit.suite._background_faults import read_plagues
from raftkit.suite._draw import draw_tests
from raftkit.suite._field_types import ExpressionSpec, identifier, text, word, words
from raftkit.suite._model import (
    HandlerPace,
    Judgement,
    NetworkKind,
    ServiceKind,
    Share,
    Suite,
    Test,
    every_step,
)
from raftkit.suite._step import Shared, Step, check_steps, read_step
from raftkit.suite._suite_fields import read_other_sizes, read_years, with_changes, with_other_sizes
from raftkit.suite._test_fields import (
    check_service_test,
    read_clerks,
    read_max_raft_state,
    read_seeds,
    read_timeouts,
)
from raftkit.suite._yaml_nodes import (
    Mapping,
    Mistakes,
    Scalar,
    Sequence,
    YamlNode,
    booleans_in,
    describe,
    is_true,
    items_of,
    number_text,
    parse_document,
    read_bytes,
    split_mapping,
    suggest,
)
from raftkit.suite.expressions import (
    DURATION,
    MAX_NESTING,
    Budget,
    Duration,
    Expression,
    Scope,
    ValueKind,
    Variable,
)
from raftkit.suite.steps.control_flow import IfOffered
from raftkit.suite.steps.members import MembersStep

assert _steps

MAX_SERVERS = 99
MAX_TESTS = 500
MAX_SHARED = 50
MAX_EDITIONS = 20
MAX_COST = 1_000.0
MAX_NAME = 80
MAX_SNAPSHOT_BYTES = 4_000_000
"""A message holds 16 MiB, also if it has the snapshot as text."""
SUITES_KEPT = 64
"""More than raftkit has: the search for a test's name reads them all."""
LISTED_SEED = 1
"""Drawn tests are listed, selected and shown as this seed draws them."""
FIXED_TIME = ExpressionSpec(doc="A time since the beginning of the test.", want=DURATION)
_TEST_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_]*", re.ASCII)
_PART = re.compile(r"[A-Za-z0-9][A-Za-z0-9_.-]{0,19}", re.ASCII)


def load_suite(path: str | Path, *, text: bytes | None = None) -> Suite:
    """Read and check a suite file.

    Args:
        path: The file; messages name it as it is given here.
        text: Its content, when it does not come from a file.

    Raises:
        SuiteError: The file is not a well-formed suite; the error is its first mistake, and carries the others.
    """
    data = read_bytes(Path(path)) if text is None else text
    return _read_file(str(path), data) if text is None else _read(str(path), data)


def load_drawn(test: Test, seed: int) -> Test:
    """Return a test as a seed draws it; most tests are the same for all seeds.

    Raises:
        SuiteError: The values that this seed has drawn do not fit together.
    """
    if not test.drawn or seed == LISTED_SEED:
        return test
    return _read_drawn(test.suite, read_bytes(Path(test.suite)), test.id, seed)


@lru_cache(maxsize=SUITES_KEPT)
def _read_drawn(file: str, data: bytes, test: str, seed: int) -> Test:
    return _SuiteReader(file, data).suite(parse_document(data, file), seed, only=test).tests[0]


def _read(file: str, data: bytes) -> Suite:
    return _SuiteReader(file, data).suite(parse_document(data, file))


_read_file = lru_cache(maxsize=SUITES_KEPT)(_read)
"""The command, pytest and the runner child all read a suite, and a fork inherits what was read."""


class _SuiteReader:
    def __init__(self, file: str, data: bytes) -> None:
        self.file = file
        self.digest = hashlib.sha256(data).hexdigest()
        self.shared_nodes: dict[str, tuple[Scalar, YamlNode]] = {}
        self.shared_read: dict[str, Shared] = {}
        self.shared_errors: dict[str, SuiteError] = {}
        self.open: list[str] = []
        self.expressions: list[Expression] = []
        self.booleans: dict[str, bool] = {}
        self.depth = 0
        self.budget = Budget()

    def suite(self, node: YamlNode, seed: int = LISTED_SEED, only: str = "") -> Suite:
        """Read the whole document, or all but its other tests."""
        node, drawn = draw_tests(node, seed)
        self.booleans = booleans_in(node)
        mistakes = Mistakes()
        fields = split_mapping(node, _SUITE_FIELDS, "a suite", required=("part", "tests"), mistakes=mistakes)
        part = title = ""
        with mistakes.noted():
            part = _matching(fields["part"], _PART, "a part such as `2C`") if "part" in fields else ""
        with mistakes.noted():
            title = text(fields["title"]) if "title" in fields else part
        read: dict[str, Test] = {}
        with mistakes.noted():
            if "shared" in fields:
                self.shared_nodes = _named(fields["shared"], "shared steps", MAX_SHARED)
            for key, _ in self.shared_nodes.values():
                with mistakes.noted(), self.every_expression(None):
                    self.check_shared(key)
            tests = _named(fields["tests"], "tests", MAX_TESTS) if "tests" in fields else {}
            for name, (key, body) in tests.items():
                if only in ("", name) and not self.budget.is_spent:
                    with mistakes.noted():
                        read[name] = self.test(key, body, part, drawn.get(name, ""))
            if "other_sizes" in fields and tests and not only:
                read |= self.other_sizes(fields["other_sizes"], tuple(tests), read)
            if "editions" in fields and not only:
                read |= self.editions(fields["editions"], tests, read)
        mistakes.raise_any()
        return Suite(path=self.file, part=part, title=title, tests=tuple(read.values()))

    def other_sizes(self, node: YamlNode, names: tuple[str, ...], tests: dict[str, Test]) -> dict[str, Test]:
        """Return the tests that have other sizes. ``names`` also has the tests that could not be read."""
        mistakes, resized = Mistakes(), {}
        for name, body in split_mapping(node, names, "`other_sizes`", required=(), mistakes=mistakes).items():
            with mistakes.noted(), self.every_expression(None):
                entry = read_other_sizes(name, body, _servers, self.steps)
                if name in tests:
                    resized[name] = with_other_sizes(tests[name], entry, self.budget)
                elif not self.budget.is_spent:
                    check_steps(entry.steps, Scope(None, budget=self.budget))
        mistakes.raise_any()
        return resized

    def editions(
        self, node: YamlNode, nodes: dict[str, tuple[Scalar, YamlNode]], tests: dict[str, Test]
    ) -> dict[str, Test]:
        """Return the tests that differ in some editions. ``nodes`` also has the tests that could not be read."""
        mistakes, tests = Mistakes(), dict(tests)
        for key, entry in _named(node, "editions", MAX_EDITIONS).values():
            years = read_years(key)
            changed = split_mapping(entry, tuple(nodes), f"`{key.text}`", required=(), mistakes=mistakes)
            for name in (name for name in changed if name in tests and not self.budget.is_spent):
                with mistakes.noted():
                    usual, (test_key, body) = tests[name], nodes[name]
                    if usual.drawn:
                        raise changed[name].place.error("a test with `draw` is the same in all editions")
                    variant = self.test(test_key, with_changes(body, changed[name]), usual.part, "")
                    variant = replace(variant, edition=key.text)
                    tests[name] = replace(usual, variants=(*usual.variants, (years, variant)))
        mistakes.raise_any()
        return tests

    @contextmanager
    def every_expression(self, servers: int | None) -> Iterator[None]:
        """If the block finds a mistake, check each expression that it has read by itself.

        The check of a step ends at its first mistake, and a step with a misspelled field is not checked at all. That
        would hide the missing unit of a ``sleep: 500`` inside it.
        """
        first = len(self.expressions)
        try:
            yield
        except SuiteError as error:
            mistakes = Mistakes()
            mistakes.add(error)
            named = {(each.line, each.column) for each in mistakes.found}
            for expression in self.expressions[first:]:
                try:
                    expression.check(Scope(servers, has_gaps=True))
                except SuiteError as other:
                    if (other.line, other.column) not in named:
                        mistakes.add(other)
            mistakes.raise_any()

    def check_shared(self, name: Scalar) -> None:
        """Check shared steps as far as that is possible without a test."""
        shared = self.shared(name)
        anything = {name: Variable(ValueKind.ANY, shared.place) for name in shared.parameters}
        check_steps(shared.steps, Scope(None, anything, budget=self.budget))

    def test_fields(self, key: Scalar, node: YamlNode) -> tuple[dict[str, YamlNode], dict[str, Any]]:
        """Return the fields of a test, and their values. Each is read by itself, and so is each step."""
        mistakes = Mistakes()
        values: dict[str, Any] = {"title": key.text}
        with mistakes.noted():
            _matching(key, _TEST_NAME, "a name such as `TestBasicAgree2B`")
        fields = split_mapping(
            node,
            (*_TEST_FIELDS, "draw"),
            f"`{key.text}`",
            required=("servers", "steps"),
            place=key.place,
            mistakes=mistakes,
        )
        for name in (name for name in fields if name not in _READ_LATER):
            with mistakes.noted():
                values[name] = _TEST_FIELDS[name](fields[name])
        servers = values.get("servers")
        if "background" in fields:
            with mistakes.noted(), self.every_expression(servers):
                values["background"] = read_plagues(fields["background"], self)
                for plague in values["background"]:
                    with mistakes.noted():
                        plague.check(Scope(servers, budget=self.budget))
        if "voters" in fields and servers:
            with mistakes.noted():
                values["voters"] = _voters(fields["voters"], servers)
        if "timeouts" in fields and servers:
            with mistakes.noted():
                values["timeouts"] = read_timeouts(
                    fields["timeouts"], servers, lambda node: self.duration(node, servers)
                )
        if "steps" in fields:
            with mistakes.noted(), self.every_expression(servers):
                values["steps"] = self.checked_steps(fields["steps"], servers)
        mistakes.raise_any()
        return fields, values

    def checked_steps(self, node: YamlNode, servers: int | None) -> tuple[Step, ...]:
        """Read the steps of a test, and check those that could be read."""
        mistakes = Mistakes()
        steps = self.readable_steps(node, mistakes)
        with mistakes.noted():
            check_steps(steps, Scope(servers, budget=self.budget, has_gaps=bool(mistakes.found)))
        mistakes.raise_any()
        return steps

    def test(self, key: Scalar, node: YamlNode, part: str, drawn: str) -> Test:
        """Read one test, and check that its fields and steps fit together."""
        fields, values = self.test_fields(key, node)
        steps = values["steps"]
        if "voters" in fields:
            values["needs"] = tuple(dict.fromkeys(("members", *values.get("needs", ()))))
        _check_members_steps(steps, values)
        if values.get("max_raft_state", -1) > 0:
            values["service"] = "snapshotting"
        if "snapshot_every" in values:
            _check_snapshots(values, fields["snapshot_every"])
        if "largest_snapshot" in values and values.get("service", "plain") == "plain":
            raise fields["largest_snapshot"].place.error(
                "`largest_snapshot` needs a service that takes snapshots", advice="add `snapshot_every: 10`"
            )
        values["needs"] = tuple(dict.fromkeys((*values.get("needs", ()), *_needs(steps))))
        values = upgrade_test(values)
        test = Test(
            id=key.text,
            part=part,
            suite=self.file,
            suite_digest=self.digest,
            line=key.place.line,
            drawn=drawn,
            **values,
        )
        check_service_test(test, fields)
        return test

    def duration(self, node: YamlNode, servers: int) -> int:
        """Read a time that is known before the test runs, in nanoseconds."""
        value = FIXED_TIME.read(node, self).constant(servers)
        if not isinstance(value, Duration):
            raise node.place.error(f"expected a duration such as 3s, found {describe(node)}")
        return value.ns

    def steps(self, node: YamlNode) -> tuple[Step, ...]:
        """Read a list of steps."""
        mistakes = Mistakes()
        steps = self.readable_steps(node, mistakes)
        mistakes.raise_any()
        return steps

    def readable_steps(self, node: YamlNode, mistakes: Mistakes) -> tuple[Step, ...]:
        """Read a list of steps, and note those that are wrong."""
        items = items_of(
            node, "a list with at least one step", "write each step on its own line: `- check_one_leader`"
        )
        if self.depth > MAX_NESTING:
            raise node.place.error(
                f"steps are nested more than {MAX_NESTING} levels deep; shared steps count, too"
            )
        steps = []
        self.depth += 1
        try:
            for item in items:
                with mistakes.noted():
                    steps.append(read_step(item, self))
        finally:
            self.depth -= 1
        return tuple(steps)

    def shared(self, name: Scalar) -> Shared:
        """Give shared steps, reading them when they are asked for first."""
        if name.text in self.shared_read:
            return self.shared_read[name.text]
        if name.text not in self.shared_nodes:
            advice = suggest(name.text, self.shared_nodes) or "this file has no `shared:` steps"
            raise name.place.error(f"no shared steps are called `{name.text}`", advice=advice)
        if name.text in self.open:
            raise name.place.error(
                "these shared steps use themselves: " + " → ".join([*self.open, name.text])
            )
        if name.text in self.shared_errors:
            raise self.shared_errors[name.text]
        self.open.append(name.text)
        try:
            self.shared_read[name.text] = self._read_shared(*self.shared_nodes[name.text])
        except SuiteError as error:
            self.shared_errors[name.text] = error
            raise
        finally:
            self.open.pop()
        return self.shared_read[name.text]

    def _read_shared(self, key: Scalar, node: YamlNode) -> Shared:
        mistakes = Mistakes()
        fields = split_mapping(
            node, _SHARED_FIELDS, f"`{key.text}`", required=("steps",), place=key.place, mistakes=mistakes
        )
        with mistakes.noted():
            parameters = _parameters(fields["parameters"]) if "parameters" in fields else ()
        with mistakes.noted():
            steps = self.steps(fields["steps"]) if "steps" in fields else ()
        mistakes.raise_any()
        return Shared(identifier(key), parameters, steps, key.place)


def _named(node: YamlNode, what: str, most: int) -> dict[str, tuple[Scalar, YamlNode]]:
    if not isinstance(node, Mapping) or not node.entries:
        raise node.place.error(f"expected {what}, each under its name, found {describe(node)}")
    if len(node.entries) > most:
        raise node.place.error(f"{len(node.entries)} {what}: at most {most} are allowed in a file")
    return node.entries


def _parameters(node: YamlNode) -> tuple[str, ...]:
    if not isinstance(node, Sequence):
        raise node.place.error(
            f"expected a list of names, found {describe(node)}", advice="parameters: [victim]"
        )
    names = tuple(identifier(item) for item in node.items)
    for number, name in enumerate(names):
        if name in names[:number]:
            raise node.items[number].place.error(f"the name `{name}` is in this list twice")
    return names


def _matching(node: YamlNode, pattern: re.Pattern[str], what: str) -> str:
    if not isinstance(node, Scalar) or not pattern.fullmatch(node.text) or len(node.text) > MAX_NAME:
        raise node.place.error(f"expected {what}, found {describe(node)}")
    return node.text


def _servers(node: YamlNode) -> int:
    servers = int(number_text(node, "a number of servers"))
    if not 1 <= servers <= MAX_SERVERS:
        raise node.place.error(f"a cluster of {servers} servers: 1 to {MAX_SERVERS} are allowed")
    return servers


def _voters(node: YamlNode, servers: int) -> tuple[int, ...]:
    voters: list[int] = []
    for item in items_of(node, "a list of servers", "voters: [0, 1, 2]"):
        if (voter := _whole_number(item)) >= servers:
            raise item.place.error(f"there is no server {voter}: the servers are 0 to {servers - 1}")
        if voter in voters:
            raise item.place.error(f"server {voter} is in this list twice")
        voters.append(voter)
    return tuple(sorted(voters))


def _needs(steps: tuple[Step, ...]) -> Iterator[str]:
    """The optional parts that steps call, whether or not the Raft has them."""
    for step in steps:
        inner = (need for block in step.blocks() for need in _needs(block.steps))
        yield from step.needs
        yield from (need for need in inner if not (isinstance(step, IfOffered) and need == step.part))


def _snapshot_every(node: YamlNode) -> int:
    if isinstance(node, Scalar) and node.text == "never":
        return 0
    if (entries := _whole_number(node)) < 1:
        raise node.place.error("expected at least 1 entry between snapshots, or `never`")
    return entries


def _largest_snapshot(node: YamlNode) -> int:
    if not 1 <= (size := _whole_number(node)) <= MAX_SNAPSHOT_BYTES:
        raise node.place.error(f"expected 1 to {MAX_SNAPSHOT_BYTES:,} bytes, found {describe(node)}")
    return size


def _check_snapshots(values: dict[str, Any], node: YamlNode) -> None:
    service = values.setdefault("service", "staggered" if values["snapshot_every"] else "plain")
    if (service == "plain") != (values["snapshot_every"] == 0):
        raise node.place.error(
            f"`snapshot_every` contradicts `service: {service}`", advice="remove one of them"
        )


def _check_members_steps(steps: tuple[Step, ...], values: dict[str, Any]) -> None:
    for step in every_step(steps):
        if isinstance(step, MembersStep) and "voters" not in values:
            raise step.place.error(
                f"`{step.name}` needs the test's first configuration",
                advice="add to the test: voters: [0, 1, 2]",
            )


def _cost(node: YamlNode) -> float:
    written = number_text(node, "a cost such as 4 or 0.5", r"\d{1,9}(\.\d{1,9})?")
    cost = float(written)
    if not 0 < cost <= MAX_COST:
        raise node.place.error(f"a cost of {written}: it must be above 0, and at most {MAX_COST:g}")
    return cost


def _whole_number(node: YamlNode) -> int:
    return int(number_text(node, "a whole number, such as 100"))


def read_schedule(node: YamlNode) -> int:
    """Read a simulator version: of this release, or of any other."""
    return int(number_text(node, f"a simulator version, such as {SIMULATOR_VERSION}", r"[1-9]\d{0,8}"))


_SUITE_FIELDS = ("part", "title", "shared", "tests", "slow_places", "other_sizes", "editions")
_SHARED_FIELDS = ("parameters", "steps")
_READ_LATER = ("background", "steps", "timeouts", "voters")
_TEST_FIELDS: dict[str, Callable[[YamlNode], Any]] = {
    "title": text,
    "source": text,
    "servers": _servers,
    "network": lambda node: word(node, get_args(NetworkKind)),
    "service": lambda node: word(node, get_args(ServiceKind)),
    "snapshot_every": _snapshot_every,
    "largest_snapshot": _largest_snapshot,
    "needs": lambda node: words(node, tuple(NEEDS)),
    "clerks": read_clerks,
    "max_raft_state": read_max_raft_state,
    "handlers": lambda node: word(node, get_args(HandlerPace)),
    "cost": _cost,
    "deviations": _whole_number,
    "delays": is_true,
    "seeds": read_seeds,
    "schedule": read_schedule,
    "slow_places": is_true,
    "must_bite": lambda node: word(node, get_args(Share)),
    "must_happen": lambda node: words(node, tuple(FACTS)),
    "ruled_out_by": lambda node: words(node, tuple(FACTS)),
    "not_judged_by": lambda node: words(node, tuple(ORACLES)),
    "judged_by": lambda node: word(node, get_args(Judgement)),
    "measures": lambda node: words(node, tuple(METRICS)),
    "voters": lambda node: node,
    "timeouts": lambda node: node,
    "background": lambda node: node,
    "steps": lambda node: node,
}
"""Every field of a test, with its reader; a new field begins here and in the schema."""
