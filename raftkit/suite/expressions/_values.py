"""What an expression can be worth: kinds for the check before a run, values while it runs."""

from collections.abc import Sequence
from decimal import Decimal
from enum import StrEnum
from fractions import Fraction
from typing import TypeAlias

import msgspec

from raftkit.model import MS, SECOND, US


class ValueKind(StrEnum):
    """The sorts of values; each reads as what an error message calls it."""

    NUMBER = "a whole number"
    DECIMAL = "a decimal number"
    DURATION = "a duration"
    PERCENTAGE = "a percentage"
    TRUTH = "true or false"
    TEXT = "a string"
    SERVER = "a server"
    LIST = "a list"
    NUMBERS = "a range of numbers"
    DURATIONS = "a range of durations"
    NONE = "none"
    ANY = "anything"


class Duration(msgspec.Struct, frozen=True, order=True):
    """A length of virtual time."""

    ns: int

    def __str__(self) -> str:
        if not self.ns:
            return "0 ms"
        if self.ns % MS == 0 and self.ns % SECOND != 0:
            return f"{self.ns // MS} ms"  # as suites write it: 1500 ms
        for unit, name in ((SECOND, "s"), (MS, "ms"), (US, "us")):
            if abs(self.ns) >= unit:
                # It is not rounded, or a message could say that 100 ms is more than 100 ms.
                return f"{Decimal(self.ns) / unit:f} {name}"
        return f"{self.ns} ns"


class Percentage(msgspec.Struct, frozen=True, order=True):
    """A share of one: 10% is 1/10."""

    share: Fraction

    def __str__(self) -> str:
        return f"{float(self.share * 100):g}%"


class ServerNumber(msgspec.Struct, frozen=True, gc=False):
    """A server of the cluster; its number is already wrapped around modulo n."""

    number: int

    def __str__(self) -> str:
        return str(self.number)


class Range(msgspec.Struct, frozen=True):
    """Everything from low to high, both included."""

    low: int | Duration
    high: int | Duration

    def __str__(self) -> str:
        return f"{self.low}..{self.high}"


Value: TypeAlias = (
    int | Fraction | str | Duration | Percentage | ServerNumber | Range | Sequence["Value"] | None
)

_KINDS: dict[type, ValueKind] = {
    bool: ValueKind.TRUTH,
    int: ValueKind.NUMBER,
    Fraction: ValueKind.DECIMAL,
    str: ValueKind.TEXT,
    Duration: ValueKind.DURATION,
    Percentage: ValueKind.PERCENTAGE,
    ServerNumber: ValueKind.SERVER,
    list: ValueKind.LIST,
    tuple: ValueKind.LIST,
    type(None): ValueKind.NONE,
}


def kind_of(value: Value) -> ValueKind:
    """Name the kind of a value."""
    if isinstance(value, Range):
        return ValueKind.DURATIONS if isinstance(value.low, Duration) else ValueKind.NUMBERS
    return _KINDS[type(value)]


def show(value: Value) -> str:
    """Write a value as people read it in a message."""
    if value is None:
        return "none"
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str):
        text = value if len(value) <= 40 else f"{value[:37]}..."
        return f'"{text}"' if text.isprintable() else repr(text)
    if isinstance(value, list | tuple):
        return "[" + ", ".join(show(item) for item in value) + "]"
    if isinstance(value, Fraction):
        return f"{float(value):g}"
    return str(value)
