"""Text helpers that several packages share, for errors of the operating system and for untrusted text."""

import re
import signal
from collections.abc import Iterable
from typing import Any

LONGEST_SHAPE = 80
LONGEST_LINE = 1000
"""Characters of a line in a failure's texts. raftkit's own sentences are shorter; a line of source can have 1 MB."""
_NUMBER = re.compile(r"(?<=\bS)\d+\b|(?<=Thread-)\d+|(?<![A-Za-z])[+-]?\d+(?:\.\d+)?")


def describe_exit_code(code: int) -> str:
    """Spell out an exit code as the operating system gave it: ``exit status 3``, ``SIGSEGV ...``."""
    if code >= 0:
        return f"exit status {code}"
    try:
        name = signal.Signals(-code).name
    except ValueError:
        name = f"signal {-code}"
    meaning = signal.strsignal(-code)
    return f"{name} ({meaning})" if meaning else name


def without_numbers(message: str) -> str:
    """Return the beginning of a message from elsewhere, without the numbers that differ from run to run."""
    return _NUMBER.sub("…", message)[:LONGEST_SHAPE]


def escape_surrogates(value: Any) -> Any:
    """Plain data with half characters (lone surrogates) written as ``\\udc80``, so that it can be encoded."""
    match value:
        case str():
            return value.encode("utf-8", "backslashreplace").decode()
        case dict():
            return {escape_surrogates(key): escape_surrogates(item) for key, item in value.items()}
        case list() | tuple():
            return [escape_surrogates(item) for item in value]
        case _:
            return value


# -- Untrusted text
# Terminal commands and changes of text direction must not reach the output.


_SEQUENCES = re.compile(
    r"\x1b\[[0-?]*[ -/]*[@-~]"  # CSI: colours, cursor
    r"|\x1b[\]PX^_].*?(?:\x07|\x1b\\|\x9c|$)"  # OSC, DCS, SOS, PM, APC: strings for the terminal
    r"|\x9b[0-?]*[ -/]*[@-~]"  # CSI in one character
    r"|\x1b[ -/]*[0-~]?",  # any other escape
    re.DOTALL,
)
_INVISIBLE = re.compile(
    "[\x00-\x08\x0b-\x1f\x7f-\x9f"  # control characters, but not tab and newline
    "\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff"  # direction marks and zero-width characters
    "\ud800-\udfff]"  # halves of characters
)


def sanitize_line(text: str) -> str:
    """Return text as one line that is safe to print; a line break becomes a space."""
    return " ".join(sanitize_lines(text).split("\n")).strip()


def sanitize_lines(text: str) -> str:
    """Return text of several lines that is safe to print."""
    text = _SEQUENCES.sub("", text).replace("\r\n", "\n").expandtabs(4)
    return _INVISIBLE.sub("", text)


def format_duration(seconds: float) -> str:
    """A span of time: ``48 s``, ``12 min``, ``3 h 05 min``."""
    if seconds < 99.5:
        return f"{seconds:.0f} s"
    minutes = round(seconds / 60)
    return f"{minutes} min" if minutes < 100 else f"{minutes // 60} h {minutes % 60:02d} min"


def format_count(count: int) -> str:
    """A whole number, its thousands apart."""
    return f"{count:,}"


def pluralize(count: int, what: str) -> str:
    """``1 run``, ``2,000 runs``."""
    return f"{format_count(count)} {what}" + ("" if count == 1 else "s")


def listed(words: Iterable[str], conjunction: str = "and") -> str:
    """Return ``a, b and c``."""
    *others, last = words
    return f"{', '.join(others)} {conjunction} {last}" if others else last


def short_repr(value: object) -> str:
    """A value as Python writes it, for a sentence: its beginning, when it is long."""
    text = repr(value)
    return text if len(text) <= 40 else text[:40] + "…"


def cut_lines(text: str) -> str:
    """Return a text without the ends of its very long lines."""
    return "\n".join(shorten(line, LONGEST_LINE) for line in text.split("\n"))


def shorten(text: str, width: int) -> str:
    """A text in so many characters."""
    return text if len(text) <= width else text[: max(0, width - 1)] + "…"
