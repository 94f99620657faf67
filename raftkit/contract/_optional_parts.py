"""What a class offers beyond the lab: reads, changes of members, and transfers of leadership.

A method counts only if it has exactly the contract's parameters. Otherwise it is an RPC handler like any other.
"""

import inspect
from collections.abc import Collection
from enum import StrEnum
from typing import TypeVar

from raftkit.errors import ContractError
from raftkit.model import MOST_DRIFT_PPM, PPM, ChangeRule, InForce, OptionalParts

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
