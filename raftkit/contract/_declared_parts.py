"""The optional parts as a Go package or a program declares them. Both use the same names and values.

//raftkit:parts reads lease_drift=0.1 changes=joint in_force=applied has_learners transfers
{"type": "parts", "reads": true, "changes": "joint"}
"""

from collections.abc import Mapping
from pathlib import Path
from typing import Annotated, Any

import msgspec

from raftkit.course.forks import fork_of
from raftkit.course.go.text import find_make, go_directives, package_code
from raftkit.errors import ContractError
from raftkit.model import MOST_DRIFT_PPM, PPM, ChangeRule, InForce, OptionalParts
from raftkit.support.text import shorten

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
