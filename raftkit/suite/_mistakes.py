"""Collects the mistakes in the independent parts of a suite, so that its writer sees them all at once.

Some mistakes show only after others are mended: those after a mistake in the YAML itself or in ``draw``, those inside
an unknown step or field, an unknown variable in a test that has a violation, and fields or variables that do not fit
together.
"""

from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from typing import TypeVar

from raftkit.errors import SuiteError

MOST_MISTAKES = 100
"""Reading ends at this many. Shared steps that use each other twice would repeat a mistake like powers of two."""
_Part = TypeVar("_Part")
_Read = TypeVar("_Read")


class Mistakes:
    """The mistakes of several parts. A part that depends on a wrong one is not read, so each is a mistake by itself."""

    def __init__(self) -> None:
        self.found: list[SuiteError] = []

    @contextmanager
    def noted(self) -> Iterator[None]:
        """Read one part, and go on if it is wrong."""
        try:
            yield
        except SuiteError as error:
            self.add(error)

    def add(self, error: SuiteError) -> None:
        """Note a mistake, with those that came with it."""
        self.found += [error, *error.others]
        if len(self.found) >= MOST_MISTAKES:
            self.raise_any()

    def raise_any(self) -> None:
        """Raise the first mistake, which carries the others."""
        if self.found:
            first, *others = self.found[:MOST_MISTAKES]
            error = SuiteError(
                first.message, file=first.file, line=first.line, column=first.column, advice=first.advice
            )
            error.others = tuple(others)
            raise error


def read_each(parts: Iterable[_Part], read: Callable[[_Part], _Read]) -> tuple[_Read, ...]:
    """Read independent parts, such as the items of a list. If some are wrong, raise the mistakes of them all."""
    mistakes, results = Mistakes(), []
    for part in parts:
        with mistakes.noted():
            results.append(read(part))
    mistakes.raise_any()
    return tuple(results)


def all_mistakes(error: SuiteError) -> list[SuiteError]:
    """Return each mistake that reading has found, once, in the order of the file."""
    distinct = {str(each): each for each in (error, *error.others)}
    return sorted(distinct.values(), key=lambda each: (each.line, each.column))
