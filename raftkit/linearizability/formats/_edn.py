"""Reads EDN, the notation of Clojure, as far as histories use it.

Keywords, symbols and texts all become texts, lists, vectors and sets tuples; a tag is passed over, and what it stands
before is read. A general reader keeps these apart, and needs minutes for a history of 100,000 operations.
"""

import re
from collections.abc import Iterator
from typing import Any

from raftkit.linearizability.formats._requests import DEEPEST, TOO_DEEP

_TOKEN = re.compile(
    r"""[\s,]*(?:
    ((?:\#\#)?[^\s,;"()\[\]{}\\\#][^\s,;"()\[\]{}\\]*)  # a word: a number, a keyword, a symbol
    |(\#?\{|[\[(])
    |([\])}])
    |(\#?"(?:[^"\\]|\\.)*+")
    |\\(\w+|.)                                           # a character
    |(\#_)                                               # the next value does not count
    |(;[^\n]*|\#[^\s,;"()\[\]{}\\]+|\Z)                  # a comment, a tag, the end
    |(.))""",
    re.VERBOSE | re.DOTALL,
)
_WORD, _OPEN, _CLOSE, _TEXT, _CHARACTER, _DISCARD, _SKIP, _OTHER = range(1, 9)
_CLOSERS = {"(": ")", "[": "]", "{": "}", "#{": "}"}
_REMEMBERED_WORDS = 10_000
"""Keywords and small numbers repeat; times and indexes do not."""
_WORDS = {"nil": None, "true": True, "false": False}
_WHOLE = re.compile(r"[+-]?\d+N?")
_DECIMAL = re.compile(r"[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?M?")
_CHARACTERS = {"newline": "\n", "space": " ", "tab": "\t", "return": "\r"}
_ESCAPES = {"n": "\n", "t": "\t", "r": "\r", "b": "\b", "f": "\f"}
_ESCAPE = re.compile(r"\\(?:u([0-9a-fA-F]{4})|(.))", re.DOTALL)


class EdnError(Exception):
    """A text is no EDN.

    Attributes:
        place: Where, in characters from the beginning.
        is_torn: Whether it only ends too soon.
    """

    def __init__(self, message: str, place: int, *, is_torn: bool = False) -> None:
        self.place = place
        self.is_torn = is_torn
        super().__init__(message)


def read_edn(text: str, *, unwrap: bool = False) -> Iterator[Any]:
    """Yield the values of a text, one after the other.

    Args:
        unwrap: Whether to yield the items of an outermost list or vector, so that it is never in memory as a whole.

    Raises:
        EdnError: It is no EDN, or nested deeper than ``DEEPEST``.
    """
    values: list[Any] = []
    outer: list[
        tuple[str, list[Any], int, int]
    ] = []  # opened by, what stood before it, to discard there, place
    to_discard, is_wrapper = 0, False
    words: dict[str, Any] = {}
    for token in _TOKEN.finditer(text):
        kind = token.lastindex or _OTHER
        word = token[kind]
        if kind == _WORD:
            if word in words:
                value = words[word]
            else:
                value = _word(word)
                if len(words) < _REMEMBERED_WORDS:
                    words[word] = value
        elif kind == _OPEN:
            if len(outer) == DEEPEST:
                raise EdnError(TOO_DEEP, token.start(kind))
            if not outer:
                is_wrapper = unwrap and word in "[(" and not to_discard
            outer.append((word, values, to_discard, token.start(kind)))
            values, to_discard = [], 0
            continue
        elif kind == _CLOSE:
            if not outer or _CLOSERS[outer[-1][0]] != word or to_discard:
                raise EdnError(f"unexpected {word!r}", token.start(kind))
            items = values
            opened_by, values, to_discard, _ = outer.pop()
            if is_wrapper and not outer:
                continue
            value = _dictionary(items, token.start(kind)) if opened_by == "{" else tuple(items)
        elif kind == _TEXT:
            value = _text(word)
        elif kind == _CHARACTER:
            value = _CHARACTERS.get(word, word)
        elif kind == _SKIP:
            continue
        elif kind == _DISCARD:
            to_discard += 1
            continue
        else:
            raise EdnError(f"unexpected {word!r}", token.start(kind), is_torn=word in '"#\\')
        if to_discard:
            to_discard -= 1
        elif not outer or (is_wrapper and len(outer) == 1):
            yield value
        else:
            values.append(value)
    if outer:
        raise EdnError(f"{outer[-1][0]!r} is never closed", outer[-1][3], is_torn=True)


def _word(word: str) -> Any:
    if word[0] == ":":
        return word[1:]
    if _WHOLE.fullmatch(word):
        return int(word.rstrip("N")) if len(word) < 1000 else word
    if _DECIMAL.fullmatch(word):
        return float(word.rstrip("M"))
    return _WORDS.get(word, word)


def _text(word: str) -> str:
    text = word[word.index('"') + 1 : -1]
    if "\\" not in text:
        return text
    return _ESCAPE.sub(
        lambda found: chr(int(found[1], 16)) if found[1] else _ESCAPES.get(found[2], found[2]), text
    )


def _dictionary(items: list[Any], place: int) -> dict[Any, Any]:
    if len(items) % 2:
        raise EdnError("a map has a key without a value", place)
    keys, values = items[::2], items[1::2]
    try:
        return dict(zip(keys, values, strict=True))
    except TypeError:  # a map is a key, or within one
        return dict(zip(map(str, keys), values, strict=True))
