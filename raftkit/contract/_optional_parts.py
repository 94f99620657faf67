"""What an implementation offers beyond the lab: reads, changes of members, and transfers of leadership.

A method counts only if it has exactly the contract's parameters. Otherwise it is an RPC handler like any other.
"""

import inspect
from collections.abc import Collection, Mapping
from enum import StrEnum
from pathlib import Path
from typing import Annotated, Any, TypeVar

import msgspec

from raftkit.course.forks import fork_of
from raftkit.course.go.text import find_make, go_directives, package_code
from raftkit.errors import ContractError
from raftkit.model import MOST_DRIFT_PPM, PPM, ChangeRule, InForce, OptionalParts
from raftkit.support.text import shorten

OPTIONAL_METHODS = {
    "read_index": (),
    "change_members": ("voters", "learners"),
    "get_members": (),
    "transfer_leadership": ("to",),
}
"""The parameters of each, after ``self``."""
_IN_ADAPTERS = {
    "read_index": ("begin_read", ("token",)),
    "change_members": ("begin_change", ("voters", "learners")),
    "get_members": ("begin_change", ("voters", "learners")),
    "transfer_leadership": ("begin_transfer", ("to",)),
}
"""The base class of an adapter makes each of them, if the subclass has this method with these parameters."""

_Choice = TypeVar("_Choice", bound=StrEnum)


def optional_parts(cls: type) -> OptionalParts:
    """Return the optional parts of a class.

    Raises:
        ContractError: A part is incomplete, or a class attribute that describes it has a wrong value.
    """
    methods = [
        name for name, wanted in OPTIONAL_METHODS.items() if has_method(cls, method_name(cls, name), wanted)
    ]
    if "change_members" in methods and "get_members" not in methods:
        raise ContractError(
            f"{cls.__name__} has change_members, but no method get_members without arguments",
            wanted="def get_members(self) -> Members   # the configuration in force at this server",
        )
    return _declared(cls, methods)


def method_name(cls: type, name: str) -> str:
    """Return the attribute under which a class has a method of the contract: only an adapter's may differ."""
    is_made = (
        name in _IN_ADAPTERS and hasattr(cls, "_raftkit_handlers") and has_method(cls, *_IN_ADAPTERS[name])
    )
    return f"_raftkit_{name}" if is_made else name


def has_method(cls: type, name: str, parameters: tuple[str, ...]) -> bool:
    """Whether a class has a method with exactly these parameters after ``self``."""
    try:
        return tuple(inspect.signature(getattr(cls, name)).parameters)[1:] == parameters
    except (AttributeError, TypeError, ValueError):
        return False


def _declared(cls: type, methods: Collection[str]) -> OptionalParts:
    """Read the class attributes of the parts that it has. In any other class they may mean anything."""
    reads, changes = "read_index" in methods, "change_members" in methods
    has_learners = changes and getattr(cls, "has_learners", False)
    if type(has_learners) is not bool:
        raise _wrong_value(cls, "has_learners", "True or False")
    return OptionalParts(
        reads=reads,
        lease_drift_ppm=_lease_drift_ppm(cls) if reads else None,
        changes=_choice(cls, "changes", ChangeRule.SINGLE) if changes else None,
        in_force=_choice(cls, "in_force", InForce.APPENDED) if changes else InForce.APPENDED,
        has_learners=has_learners,
        transfers="transfer_leadership" in methods,
    )


def _lease_drift_ppm(cls: type) -> int | None:
    drift = getattr(cls, "lease_drift", None)
    if drift is None:
        return None
    if type(drift) not in (int, float) or not 0 <= drift <= MOST_DRIFT_PPM / PPM:
        wanted = f"a number from 0 to {MOST_DRIFT_PPM / PPM}; 0.1 means that a clock may be 10% fast or slow"
        raise _wrong_value(cls, "lease_drift", wanted)
    return round(float(drift) * PPM)


def _choice(cls: type, name: str, default: _Choice) -> _Choice:
    choices = type(default)
    try:
        return choices(getattr(cls, name, default))
    except ValueError:
        raise _wrong_value(cls, name, " or ".join(f'"{each}"' for each in choices)) from None


def _wrong_value(cls: type, name: str, wanted: str) -> ContractError:
    return ContractError(
        f"{cls.__name__}.{name} has a wrong value",
        found=f"{name} = {getattr(cls, name)!r:.60}",
        wanted=f"{name} = {wanted}",
    )


# The optional parts as a Go package or a program declares them. Both use the same names and values.
#
#     //raftkit:parts reads lease_drift=0.1 changes=joint in_force=applied has_learners transfers
#     {"type": "parts", "reads": true, "changes": "joint"}

PART_NAMES = (
    "reads, lease_drift=0.1, changes=single or joint, in_force=appended or applied, has_learners, transfers"
)
_BELONGS_TO = {"lease_drift": "reads", "in_force": "changes", "has_learners": "changes"}


class _Declaration(msgspec.Struct, forbid_unknown_fields=True):
    reads: bool = False
    lease_drift: Annotated[float, msgspec.Meta(ge=0, le=MOST_DRIFT_PPM / PPM)] | None = None
    changes: ChangeRule | None = None
    in_force: InForce = InForce.APPENDED
    has_learners: bool = False
    transfers: bool = False


def declared_parts(values: Mapping[str, Any]) -> OptionalParts:
    """Return the parts that a declaration names.

    Raises:
        ValueError: A name or a value is wrong, or describes a part that is not declared.
    """
    try:
        given = msgspec.convert(values, _Declaration, strict=False)
    except msgspec.ValidationError as error:
        raise ValueError(shorten(str(error).replace("`$.", "`"), 200)) from None
    for name, part in _BELONGS_TO.items():
        if getattr(given, name) != getattr(_Declaration(), name) and not getattr(given, part):
            raise ValueError(f"`{name}` needs `{part}`")
    fields = msgspec.structs.asdict(given)
    drift = fields.pop("lease_drift")
    return OptionalParts(**fields, lease_drift_ppm=None if drift is None else round(drift * PPM))


def go_parts(file: Path) -> OptionalParts:
    """Return the parts that the ``//raftkit:parts`` lines of a Go package declare; ``file`` is one of its files.

    Raises:
        ContractError: They are not understood, or ``Make`` cannot take the first voters.
    """
    lines = list(go_directives(file, "parts"))
    if not lines:
        return OptionalParts()
    where, text = lines[0][0], " ".join(line for _, line in lines)
    words = (word.partition("=") for word in text.replace(",", " ").split())
    try:
        parts = declared_parts({name: value if sign else True for name, sign, value in words})
    except ValueError as error:
        summary = f"//raftkit:parts is not understood: {error}"
        raise ContractError(summary, where=where, found=shorten(text, 200), wanted=PART_NAMES) from None
    make = find_make(package_code(file.parent), fork_of(file.parent).make)
    if parts.changes and make is not None and "..." not in make[1]:
        raise ContractError(
            "the package declares changes of members, but Make does not take the first voters",
            where=where,
            found=" ".join(make[0].split()),
            wanted="one more parameter at the end: voters ...int",
        )
    return parts
