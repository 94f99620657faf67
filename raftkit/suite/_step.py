"""What every step is: a frozen dataclass with declared fields, a sentence, and a way to run."""

from collections.abc import Callable
from dataclasses import dataclass
from enum import Flag, auto
from typing import ClassVar, TypeVar, dataclass_transform

import msgspec

from raftkit.suite._context import Context
from raftkit.suite._field_types import Reader
from raftkit.suite._fields import Fielded, build, specs
from raftkit.suite._mistakes import Mistakes
from raftkit.suite._yaml_nodes import Mapping, Scalar, SourceLocation, YamlNode, suggest
from raftkit.suite.expressions import Scope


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


@dataclass(frozen=True, kw_only=True)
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
    """Make a class a frozen dataclass, and register it as the step with this name in YAML."""

    def register(cls: _S) -> _S:
        assert name not in STEPS, name
        dataclass(frozen=True, kw_only=True)(cls)
        cls.name, cls.main, cls.beside, cls.traits = name, main, beside, traits
        STEPS[name] = cls
        return cls

    return register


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
