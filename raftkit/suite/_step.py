"""What every step is: a dataclass with declared fields, a sentence, and a way to run.

A running step has a context: the cluster, the variables, and its place in the test.
"""

from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field, replace
from enum import Flag, auto
from fractions import Fraction
from functools import cache
from random import Random
from typing import Any, ClassVar, NamedTuple, TypeAlias, TypeVar, dataclass_transform

import msgspec

from raftkit.cluster import Cluster, ClusterTask
from raftkit.cluster.clerks import Clerks
from raftkit.cluster.clients import Workload
from raftkit.cluster.faults import FaultInjector
from raftkit.cluster.raft_group import RaftGroup
from raftkit.contract import Edition
from raftkit.errors import RunFailed, SuiteError
from raftkit.model import BehaviourWarning, Failure, FailureLocation, Verdict
from raftkit.model.evidence import Evidence
from raftkit.suite._field_types import Fielded, Reader, Saved, build, specs
from raftkit.suite._yaml_nodes import Mapping, Mistakes, Scalar, SourceLocation, YamlNode, suggest
from raftkit.suite.expressions import (
    NAMES,
    Duration,
    Expression,
    Name,
    Percentage,
    Scope,
    ServerNumber,
    Value,
    number_of,
    server_of,
    show,
)
from raftkit.support.fields_only import fields_only

Command: TypeAlias = int | str

MAX_STEPS_RUN = 1_000_000
"""Steps that one run of a test may take; the lab's longest takes about 15 000."""
_CHANCE_GRAIN = 100_000
"""Chances are drawn to a thousandth of a percent."""


class StepMark(msgspec.Struct, frozen=True, gc=False):
    """A step begins or ends: what a trace records.

    Attributes:
        path: Its number, ``5`` or ``3.2``.
        text: What it does, in a few words, without values.
        entering: True when it begins, False when it has ended.
        rounds: The round of each repetition around it, outermost first, counted from 1.
    """

    path: str
    line: int
    text: str
    entering: bool
    rounds: tuple[int, ...] = ()


class CounterReading(NamedTuple):
    """The value that a built-in name, such as ``rpcs``, had at some moment."""

    name: str
    value: Value
    at_ns: int


class NextAttempt(Exception):
    """A step gives up this attempt; the enclosing ``attempts`` goes on."""


@dataclass(slots=True)
class SuiteRun:
    """What all tasks of one test share.

    Attributes:
        wakes_ns: When the latest ``sleep`` step ends.
        term_variables: Variables in which ``check_terms`` has saved the term.
        acceptor_variables: Variables in which ``start`` has saved the server that accepted a command.
        readings: For each variable that ``let`` has set to a built-in value such as ``rpcs``, the latest such step.
    """

    test_id: str
    suite: str
    cluster: Cluster
    group: RaftGroup
    nemesis: FaultInjector
    workload: Workload
    on_step: Callable[[StepMark], None]
    on_warning: Callable[[BehaviourWarning], None]
    edition: Edition = field(default_factory=Edition)
    background: list[ClusterTask] = field(default_factory=list)
    wakes_ns: int = 0
    clients: Any = None
    clerks: Clerks | None = None
    steps_run: int = 0
    term_variables: set[str] = field(default_factory=set)
    acceptor_variables: set[str] = field(default_factory=set)
    texts: dict[int, str] = field(default_factory=dict)
    readings: dict[str, CounterReading] = field(default_factory=dict)

    def text(self, step: "Step") -> str:
        """Say what a step does; made once, a loop runs it a thousand times."""
        text = self.texts.get(id(step))
        if text is None:
            text = self.texts[id(step)] = step.words(self.cluster.n)
        return text


class Context:
    """One task's view of a run."""

    def __init__(self, run: SuiteRun, variables: dict[str, Value]) -> None:
        self.run_state = run
        self.cluster = run.cluster
        self.group = run.group
        self.nemesis = run.nemesis
        self.workload = run.workload
        self.rng: Random = run.cluster.rng
        """The test's own random stream; under `background:` the nemesis's."""
        self.variables = variables
        self.path = ""
        self.rounds: tuple[int, ...] = ()

    # --- what expressions ask ------------------------------------------------

    @property
    def n(self) -> int:
        """The number of servers."""
        return self.cluster.n

    def lookup(self, node: Name) -> Value:
        """Give the value of a known name or of a variable."""
        known = NAMES.get(node.name)
        if known is not None:
            return known.value(self.cluster, self.group)
        if node.name not in self.variables:
            raise node.place.error(f"`{node.name}` has no value yet")
        return self.variables[node.name]

    # --- what steps ask ------------------------------------------------------

    def value(self, expression: Expression) -> Value:
        """Evaluate a field of any kind."""
        return expression.value(self)

    def number(self, expression: Expression) -> int:
        """Evaluate a field that wants a number; a list counts by its size."""
        return number_of(expression.value(self))

    def server(self, expression: Expression) -> int:
        """Evaluate a field that wants one server."""
        return server_of(expression.value(self), self.n)

    def maybe_server(self, expression: Expression) -> int | None:
        """Evaluate a field that wants one server, or none."""
        value = expression.value(self)
        return None if value is None else server_of(value, self.n)

    def servers(self, expression: Expression) -> list[int]:
        """Evaluate a field that takes one server or a list; ``none``, where it is allowed, gives an empty list."""
        return self.maybe_servers(expression) or []

    def maybe_servers(self, expression: Expression) -> list[int] | None:
        """Evaluate a field that wants servers, or none."""
        value = expression.value(self)
        if value is None:
            return None
        items: Sequence[Value] = value if isinstance(value, list | tuple) else [value]
        for item in items:
            if item is None or isinstance(item, str | bool | Duration):
                raise expression.place.error(f"expected servers, found {show(item)}")
        return [server_of(item, self.n) for item in items]

    def duration(self, expression: Expression) -> int:
        """Evaluate a field that wants a duration, in nanoseconds."""
        value = expression.value(self)
        assert isinstance(value, Duration)
        return value.ns

    def truth(self, expression: Expression) -> bool:
        """Evaluate a field that wants a condition."""
        return expression.value(self) is True

    def command(self, expression: Expression) -> Command:
        """Evaluate a field that wants a command."""
        value = expression.value(self)
        assert isinstance(value, int | str)
        return value

    def draw_percent(self) -> Percentage:
        """Draw a point from 0% to just under 100%, to compare chances with."""
        return Percentage(Fraction(self.rng.randrange(_CHANCE_GRAIN), _CHANCE_GRAIN))

    def save(self, saved: Saved | None, value: Value) -> None:
        """Save into a variable, when the step names one."""
        if saved is not None:
            self.variables[saved.name] = value

    def save_server(self, saved: Saved | None, server: int | None) -> None:
        """Save a server, or none."""
        self.save(saved, None if server is None else ServerNumber(server))

    def observed(self, expression: Expression) -> str:
        """Tell what the variables in a condition were worth, without asking the cluster again."""
        names = [name for name in expression.names() if name in self.variables]
        return ", ".join(f"{name} = {show(self.variables[name])}" for name in names)

    def evidence(self, expression: Expression) -> Evidence | None:
        """What the variables in a condition say about elections, where steps have measured them."""
        values = {name: self.variables[name] for name in expression.names() if name in self.variables}
        terms = tuple(
            value
            for name, value in values.items()
            if name in self.run_state.term_variables and type(value) is int
        )
        no_acceptor = any(values[name] is None for name in values.keys() & self.run_state.acceptor_variables)
        return Evidence(compared_terms=terms, no_acceptor=no_acceptor) if terms or no_acceptor else None

    fail = staticmethod(RunFailed.of)
    """Make the failure of a check; the step raises it."""

    # --- running steps -------------------------------------------------------

    def run(self, steps: "Sequence[Step]", *, first: int = 1) -> None:
        """Run the steps inside the current one, numbered from ``first``."""
        outer = self.path
        prefix = f"{outer}." if outer else ""
        try:
            for number, step in enumerate(steps, first):
                self.path = f"{prefix}{number}"
                self._run_one(step)
        finally:
            self.path = outer

    def run_round(self, steps: "Sequence[Step]", number: int) -> None:
        """Run the steps of a repetition once; rounds count from 1."""
        outer = self.rounds
        self.rounds = (*outer, number)
        try:
            self.run(steps)
        finally:
            self.rounds = outer

    def _run_one(self, step: "Step") -> None:
        run = self.run_state
        run.steps_run += 1
        path, text = self.path, run.text(step)
        if run.steps_run > MAX_STEPS_RUN:
            endless = step.place.error(f"the test has run {MAX_STEPS_RUN:,} steps and has not ended")
            raise self._suite_is_wrong(endless, path, step.place)
        run.on_step(StepMark(path, step.place.line, text, True, self.rounds))
        try:
            step.run(self)
        except SuiteError as error:
            raise self._suite_is_wrong(error, path, step.place) from None
        except RunFailed as error:
            if error.failure.where is None:
                error.failure = replace(error.failure, where=self._where(path, step.place))
            raise
        except NextAttempt:
            run.on_step(StepMark(path, step.place.line, text, False, self.rounds))
            raise
        run.on_step(StepMark(path, step.place.line, text, False, self.rounds))

    @contextmanager
    def fault_of_background(self, place: SourceLocation) -> Iterator[None]:
        """Prepare a fault that begins beside the steps: what cannot be done is the suite's mistake here, too."""
        try:
            yield
        except SuiteError as error:
            raise self._suite_is_wrong(error, "", place) from None

    def _suite_is_wrong(self, error: SuiteError, path: str, place: SourceLocation) -> RunFailed:
        """Blame the suite, not the implementation, for a mistake that only a run could show."""
        failure = Failure(
            kind="SuiteError",
            summary=error.message,
            where=self._where(path, place),
            expected="steps that can run",
            observed=f"{error.file}:{error.line}:{error.column}: {error.message}",
            advice=error.advice or "change the suite: this run says nothing about the implementation",
        )
        return RunFailed(failure, Verdict.ERROR)

    def _where(self, path: str, place: SourceLocation) -> FailureLocation:
        rounds = ", ".join(str(number) for number in self.rounds)
        return FailureLocation(
            suite=self.run_state.suite,
            line=place.line,
            test=self.run_state.test_id,
            step=f"{path} (round {rounds})" if rounds else path,
            at_ns=self.cluster.now_ns,
        )

    def task_of_its_own(self) -> "Context":
        """Give a task that runs beside this one its own variables, lists shared."""
        return self.with_parameters(dict(self.variables))

    def with_parameters(self, parameters: dict[str, Value]) -> "Context":
        """Give shared steps their parameters and nothing else."""
        context = Context(self.run_state, parameters)
        context.path, context.rounds, context.rng = self.path, self.rounds, self.rng
        return context


class StepTrait(Flag):
    """What the rest of raftkit must know about a step. Most steps have none of these."""

    NONE = 0
    ONLY_CHECKS = auto()
    """It checks or reports, and saves nothing that other steps need. ``explore`` leaves it out."""
    COUNTS_MESSAGES = auto()
    """Its test gets no late or repeated messages, which would add to the count."""
    NEEDS_PERSISTER = auto()
    """Only a Raft that saves its state can pass its test."""
    ONLY_FOR_RAFT = auto()
    """It gives commands to a Raft, or looks for such commands. A service would not understand them."""


@fields_only
class Step(Fielded):
    """One step of a test. The docstring's first paragraph is its documentation everywhere.

    Attributes:
        name: What it is called in YAML.
        main: The field that a bare value stands for: ``sleep: 50ms``.
        beside: Whether the other fields stand beside the name, as for ``repeat: 5`` with ``steps:``,
            instead of in a mapping behind it.
    """

    name: ClassVar[str] = ""
    main: ClassVar[str] = ""
    beside: ClassVar[bool] = False
    traits: ClassVar[StepTrait] = StepTrait.NONE

    @property
    def assumes_pushed_entries(self) -> bool:
        """Whether it has its intended effect only if leaders send entries in requests."""
        return False

    @property
    def is_aimed_at_install_snapshot(self) -> bool:
        """Whether it has an effect only on that RPC."""
        return False

    @property
    def needs(self) -> tuple[str, ...]:
        """The optional parts of the contract that it calls. Its test needs them, too."""
        return ()

    @property
    def excuse(self) -> str:
        """A fact by which a sound design rules out what the step looks for; mostly there is none."""
        return ""

    def run(self, context: Context) -> None:
        """Do it; return when it is done; raise RunFailed when it must not go on."""
        raise NotImplementedError

    def words(self, n: int | None) -> str:
        """Say in a few words what is done."""
        raise NotImplementedError

    def blocks(self) -> "tuple[Block, ...]":
        """Give the lists of steps inside this one; their steps are numbered through."""
        return ()


class Block(msgspec.Struct, frozen=True):
    """Steps inside a step; the label says when they run, where that is not plain."""

    steps: tuple[Step, ...]
    label: str = ""


class BodyStep(Step):
    """A step with one list of steps inside. It declares that field itself, in the place where it is documented."""

    steps: tuple[Step, ...]

    def blocks(self) -> tuple[Block, ...]:
        return (Block(self.steps),)


STEPS: dict[str, type[Step]] = {}
"""Every step by its name in YAML, in the order of the reference."""

_S = TypeVar("_S", bound=type[Step])


@dataclass_transform(frozen_default=True, kw_only_default=True)
def step(
    name: str, *, main: str = "", beside: bool = False, traits: StepTrait = StepTrait.NONE
) -> Callable[[_S], _S]:
    """Make a class a dataclass, and register it as the step with this name in YAML."""

    def register(cls: _S) -> _S:
        assert name not in STEPS, name
        fields_only(cls)
        cls.name, cls.main, cls.beside, cls.traits = name, main, beside, traits
        STEPS[name] = cls
        return cls

    return register


@cache
def steps_with(trait: StepTrait) -> frozenset[str]:
    """Return the names of the steps that have the trait."""
    return frozenset(name for name, cls in STEPS.items() if trait in cls.traits)


def sentence(cls: type) -> str:
    """Give the first paragraph of a class's docstring."""
    return " ".join((cls.__doc__ or "").partition("\n\n")[0].split())


def check_steps(steps: tuple[Step, ...], scope: Scope) -> None:
    """Check steps in their order."""
    if steps:
        scope.check_depth(steps[0].place)
    mistakes = Mistakes()
    for item in steps:
        scope.budget.spend(item.place)
        with mistakes.noted():
            item.check(scope)
        if scope.budget.is_spent:
            break
        scope.has_gaps |= bool(mistakes.found)
    mistakes.raise_any()


def read_step(node: YamlNode, reader: Reader) -> Step:
    """Read one item of a list of steps."""
    if isinstance(node, Scalar) and not node.quoted:
        cls = _find(node)
        result: Step = build(cls, {}, node.place, reader, cls.name)
        return result
    if not isinstance(node, Mapping) or not node.entries:
        raise node.place.error(
            "expected a step: a name, or `name: ...`", advice="for example `- check_no_leader`"
        )
    name = _step_key(node)
    key, body = node.entries[name]
    cls = _find(key)
    others = {other: (k.place, item) for other, (k, item) in node.entries.items() if other != name}
    if others and not cls.beside:
        other, (place, _) = next(iter(others.items()))
        if other in specs(cls):
            raise place.error(f"`{other}` belongs inside `{name}`", advice=f"{name}: {{..., {other}: ...}}")
        raise place.error(
            f"`{other}` cannot be in the same step as `{name}`", advice="begin each step with `- `"
        )
    if cls.main and (cls.beside or not isinstance(body, Mapping) or specs(cls)[cls.main][0].takes_mapping):
        given = {cls.main: (key.place, body), **others}
    elif isinstance(body, Mapping):
        given = {field: (k.place, item) for field, (k, item) in body.entries.items()}
    else:
        raise _not_bare(cls, body)
    made: Step = build(cls, given, key.place, reader, name)
    return made


def _step_key(node: Mapping) -> str:
    """Find which of the keys is the step; the others stand beside it."""
    found = [name for name in node.entries if name in STEPS]
    if len(found) > 1:
        raise node.place_of(found[1]).error(
            f"`{found[0]}` and `{found[1]}` are two steps", advice="begin each step with `- `"
        )
    return found[0] if found else next(iter(node.entries))


_OTHER_NAMES = {
    "crash": ("kill", "stop", "shutdown", "shut_down", "power_off"),
    "restart": ("boot", "recover", "start_server"),
    "disconnect": ("isolate", "cut_off", "unplug"),
    "connect": ("reconnect", "rejoin"),
    "partition": ("split", "netsplit", "network_partition"),
    "check_one_leader": (
        "wait_for_leader",
        "find_leader",
        "get_leader",
        "elect_leader",
        "wait_leader",
        "leader",
    ),
    "agree": ("commit", "propose", "write", "put", "set", "append_entry", "replicate", "send"),
    "sleep": ("wait", "pause"),
    "check": ("assert", "expect", "verify"),
    "repeat": ("loop", "for", "while"),
    "delay": ("latency", "slow"),
}
"""For each step, the names that users of other tools may try."""
_MEANT = {name: step for step, names in _OTHER_NAMES.items() for name in names}


def _find(key: Scalar) -> type[Step]:
    if key.text not in STEPS:
        meant = _MEANT.get(key.text.lower().replace("-", "_"))
        advice = (
            (meant and f"did you mean `{meant}`?")
            or suggest(key.text, STEPS)
            or "`raftkit docs steps` lists all steps; `raftkit suites show 2B` shows examples"
        )
        raise key.place.error(f"there is no step `{key.text}`", advice=advice)
    return STEPS[key.text]


def _not_bare(cls: type[Step], body: YamlNode) -> Exception:
    fields = ", ".join(specs(cls))
    if not fields:
        return body.place.error(f"`{cls.name}` takes no value", advice=f"- {cls.name}")
    return body.place.error(
        f"write the fields of `{cls.name}` as a mapping", advice=f"{cls.name}: {{{fields}}}"
    )


class Shared(msgspec.Struct, frozen=True):
    """Steps that several tests of a file use, with parameters; they see nothing else of the test that uses them."""

    name: str
    parameters: tuple[str, ...]
    steps: tuple[Step, ...]
    place: SourceLocation
