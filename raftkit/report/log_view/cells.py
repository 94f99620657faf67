"""Text in cells: how wide it is on a terminal, and where it breaks."""

from collections.abc import Iterator
from zlib import crc32

Span = tuple[str, str]
"""A text and its style."""


def width(text: str) -> int:
    """Return how many cells a text takes; a wide character takes two."""
    if text.isascii():
        return len(text)
    from rich.cells import cell_len

    return cell_len(text)


def chop(text: str, room: int) -> tuple[str, str]:
    """Return as much of the text as fits, at least one character, and the rest."""
    if text.isascii():
        return text[:room], text[room:]
    used = 0
    for place, character in enumerate(text):
        used += width(character)
        if used > room and place > 0:
            return text[:place], text[place:]
    return text, ""


def cut(text: str, room: int) -> str:
    """Return the text, or else as much of it as fits, with an ellipsis."""
    return text if width(text) <= room else chop(text, room - 1)[0].rstrip() + "…"


def wrap(spans: list[Span], room: int) -> list[list[Span]]:
    """Break spans into rows of at most ``room`` cells, between words where that is possible."""
    rows: list[list[Span]] = [[]]
    used = 0
    for word, style in _words(spans):
        size = width(word)
        if used and used + size > room:
            rows.append([])
            used, word = 0, word.lstrip()
            size = width(word)
        while size > room:
            part, word = chop(word, room)
            rows[-1].append((part, style))
            rows.append([])
            size = width(word)
        if word:
            rows[-1].append((word, style))
            used += size
    return [row for row in rows if row] or [[]]


def _words(spans: list[Span]) -> Iterator[Span]:
    """Split at spaces; each word but the first begins with the space before it."""
    for text, style in spans:
        start = 0
        while (end := text.find(" ", start + 1)) >= 0:
            yield text[start:end], style
            start = end
        if text[start:]:
            yield text[start:], style


# -- Colours
# A topic has the same colour in every log. The topics' colours are those of the labs' blog post.


RESET = "\x1b[0m"
TOPICS = {
    "TIMR": 246,
    "VOTE": 73,
    "LEAD": 179,
    "TERM": 113,
    "LOG1": 68,
    "LOG2": 66,
    "CMIT": 133,
    "PERS": 173,
    "SNAP": 208,
    "DROP": 203,
    "CLNT": 35,
    "TEST": 198,
    "WARN": 173,
    "ERRO": 196,
    "TRCE": 196,
    "BEAT": 246,
    "RPCS": 68,
}
"""Numbers in the palette of 256 colours, readable on dark and on light."""
_OTHERS = (73, 113, 133, 66, 179, 35, 168, 68)
DIM, BOLD, GOOD, BAD = "2", "1", "32", "31"


def topic_code(topic: str) -> str:
    """Return a topic's colour, as the middle of an escape sequence."""
    if topic in ("INFO", "PRNT"):
        return ""
    number = TOPICS.get(topic)
    if number is None:
        number = _OTHERS[crc32(topic.encode("utf-8", "replace")) % len(_OTHERS)]
    return f"38;5;{number}"


def joined(*codes: str) -> str:
    """Join codes into one."""
    return ";".join(code for code in codes if code)


def paint(text: str, code: str) -> str:
    """Return text in a colour."""
    return f"\x1b[{code}m{text}{RESET}" if code and text else text
