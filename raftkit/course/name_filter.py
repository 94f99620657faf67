"""``-k``: which tests a phrase means, in pytest's manner: ``Snapshot and not (Crash or crash)``.

A word fits a test when its name or its title contains it; upper and lower case do not matter. A word that ends
in a part (``3B``, ``Agree3B``) may also be in the name that another edition has for the test.
"""

from __future__ import annotations

import re
from collections.abc import Callable

from raftkit.course.names import names_of

NameFilter = Callable[[str], bool]
"""Takes a test's name, and after a space its title."""
LAB_DEMANDS = ("TestRPCBytes2B", "TestCount2B", "TestBackup2B", "TestFigure8Unreliable2C")
"""What a library was never made for: few messages and bytes, and logs that are repaired within ten seconds, however
long they are and however late answers come."""
_TOKEN = re.compile(r"[()]|[^\s()]+")
_ENDS_IN_PART = re.compile(r"\d[a-z]$")


def parse_keywords(text: str) -> NameFilter:
    """Return a function that says whether a test's name and title fit.

    Raises:
        ValueError: It is no phrase of words, ``and``, ``or``, ``not`` and parentheses.
    """
    parser = _Parser(text)
    fits = parser.any_of()
    if parser.tokens:
        raise parser.refusal
    return fits


def parse_go_pattern(text: str) -> NameFilter:
    """Return a function that says whether ``go test -run`` would choose a test, by any of its names.

    Raises:
        ValueError: It is no regular expression.
    """
    try:
        pattern = re.compile(text)
    except (re.error, OverflowError, RecursionError) as error:
        raise ValueError(f"{text!r} is not a regular expression: {error}") from None
    return lambda name: any(map(pattern.search, _all_names(name)))


def _all_names(name_and_title: str) -> list[str]:
    return names_of(name_and_title.partition(" ")[0])


class _Parser:
    """Recursive descent, one method a level: or, and, not, word."""

    def __init__(self, text: str) -> None:
        self.tokens = _TOKEN.findall(text)[::-1]
        self.refusal = ValueError(
            f"{text!r} is not a valid expression: use words, 'and', 'or', 'not' and parentheses, "
            "for example 'Snapshot and not Crash'"
        )

    def any_of(self) -> NameFilter:
        parts = [self.all_of()]
        while self.take("or"):
            parts.append(self.all_of())
        return lambda name: any(part(name) for part in parts)

    def all_of(self) -> NameFilter:
        parts = [self.maybe_not()]
        while self.take("and"):
            parts.append(self.maybe_not())
        return lambda name: all(part(name) for part in parts)

    def maybe_not(self) -> NameFilter:
        if self.take("not"):
            inner = self.maybe_not()
            return lambda name: not inner(name)
        if self.take("("):
            inner = self.any_of()
            if not self.take(")"):
                raise self.refusal
            return inner
        return self.word()

    def word(self) -> NameFilter:
        if not self.tokens or self.tokens[-1] in (")", "(", "and", "or"):
            raise self.refusal
        word = self.tokens.pop().lower()
        if not _ENDS_IN_PART.search(word):
            return lambda name: word in name.lower()
        return lambda name: any(word in text.lower() for text in (name, *_all_names(name)))

    def take(self, token: str) -> bool:
        if self.tokens and self.tokens[-1] == token:
            self.tokens.pop()
            return True
        return False
