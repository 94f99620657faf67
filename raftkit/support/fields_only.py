"""A cheap dataclass, for the hundred classes of steps and faults."""

from dataclasses import dataclass, field
from typing import TypeVar, dataclass_transform

T = TypeVar("T")


@dataclass_transform(frozen_default=True, kw_only_default=True, eq_default=False, field_specifiers=(field,))
def fields_only(cls: type[T]) -> type[T]:
    """Make a dataclass that has only a constructor. Its objects are compared by identity.

    Python compiles each generated method at every start of raftkit. So mypy forbids changes to the fields, and no
    ``__setattr__`` does.
    """
    return dataclass(kw_only=True, eq=False, repr=False)(cls)
