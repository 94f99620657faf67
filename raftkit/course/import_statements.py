"""Reads the import statements of a Python file, for everyone who asks what a file imports.

Python's parser is not used: a file with a syntax error still has imports, and a hostile file can crash the parser.
"""

import re
from collections.abc import Iterator
from typing import NamedTuple

LONGEST_SOURCE = 255
"""Each name repeats its source, so a hostile statement with a huge source and many names would take quadratic time."""
_NOT_CODE = re.compile(
    r"""
      \# [^\n]*
    | (?P<long> \"{3} | '{3} ) (?: \\. | (?!(?P=long)) . )* (?P=long)?
    | (?P<short> ["'] ) (?: \\. | (?!(?P=short)) [^\n] )* (?P=short)?
    """,
    re.VERBOSE | re.DOTALL,
)
"""A comment or a string. A string need not be closed, so that no part of a file is scanned twice."""
_STATEMENT = re.compile(
    r"(?:^|[;:])[ \t]*+(?:from\b[ \t]*+([\w.]+)[ \t]*+)?\bimport\b[ \t]*+(\([\w\s,]*|[\w \t,.*]*)",
    re.MULTILINE,
)
"""``import log``, ``try: import log``, or ``from .log import (Entry, Log)``, also over several lines."""


class ImportedName(NamedTuple):
    """One name of a statement ``from SOURCE import NAME as ALIAS``. Source and alias may be empty."""

    source: str
    name: str
    alias: str

    @property
    def level(self) -> int:
        """The number of dots with which a relative import begins."""
        return len(self.source) - len(self.source.lstrip("."))

    @property
    def module(self) -> str:
        """What is certainly a module, as it is written. A name after ``from`` may also be a class, for example."""
        return self.source or self.name

    @property
    def parts(self) -> list[str]:
        """The way to the name: ``store``, ``log`` and ``Entry`` for ``from .store.log import Entry``."""
        return re.findall(r"\w+", f"{self.source}.{self.name}")


def read_imports(text: str) -> list[ImportedName]:
    """Return each name that a file imports, also inside functions, once and in order."""
    lines = text.lstrip("\ufeff").replace("\r\n", "\n").replace("\r", "\n")
    code = _NOT_CODE.sub("", lines).replace("\\\n", " ")
    return list(dict.fromkeys(_names_in(code)))


def _names_in(code: str) -> Iterator[ImportedName]:
    for source, names in _STATEMENT.findall(code):
        if len(source) > LONGEST_SOURCE:
            continue
        for words in filter(None, map(str.split, names.lstrip("(").split(","))):
            alias = words[2] if len(words) > 2 and words[1] == "as" else ""
            yield ImportedName(source, words[0], alias)
