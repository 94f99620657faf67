"""The value of ``--log-level``: a level of Python's ``logging``, as a number."""

from msgspec import UNSET, UnsetType

LogLevel = int | UnsetType
"""msgspec writes no key for ``UNSET``, so a run without a level is stored as it was before the option existed."""

DEFAULT_LEVEL = 30
"""WARNING. Python's ``logging`` drops the records below it, unless a program sets another level."""
HIGHEST_LEVEL = 1_000_000

# These are the numbers of `logging`, which most commands never import.
_LEVELS = {"NOTSET": 0, "DEBUG": 10, "INFO": 20, "WARNING": 30, "ERROR": 40, "CRITICAL": 50}
_ALIASES = {"WARN": "WARNING", "FATAL": "CRITICAL"}


def parse_log_level(text: str) -> int:
    """Return the level with this name, in any case, or with this number. pytest accepts the same.

    Raises:
        ValueError: It is neither.
    """
    name = _ALIASES.get(text.upper(), text.upper())
    if name in _LEVELS:
        return _LEVELS[name]
    if text.isdecimal() and float(text) <= HIGHEST_LEVEL:
        return int(text)
    raise ValueError(
        f"{text!r} is not a log level: write DEBUG, INFO, WARNING, ERROR, CRITICAL, "
        f"or a number from 0 to {HIGHEST_LEVEL}"
    )


def log_level_text(level: int) -> str:
    """Return ``INFO`` for 20, and ``25`` for 25."""
    for name, number in _LEVELS.items():
        if number == level:
            return name
    return str(level)


def is_below(line_level: str | int | None, chosen: LogLevel) -> bool:
    """Whether ``--log-level`` hides a line. Its level is a number or a name such as ``info``; text has none."""
    if line_level is None or chosen is UNSET:
        return False
    if isinstance(line_level, str):
        return _LEVELS[line_level.upper()] < chosen
    return line_level < chosen
