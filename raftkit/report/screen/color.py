"""Decides whether output is coloured, by pytest's rules.

Colour is a separate question from whether the output is a terminal. A pipe with forced colour gets colour codes,
but no live line, no cursor movement and no pager.
"""

import os
from enum import StrEnum
from typing import TextIO


class ColorChoice(StrEnum):
    """The values of ``--color``."""

    YES = "yes"
    NO = "no"
    AUTO = "auto"


# The choice is not passed on in an environment variable, because the implementation under test would inherit that.
# The sessions of --watch are forks, so they inherit this variable.
_choice = ColorChoice.AUTO


def set_color_choice(choice: ColorChoice) -> ColorChoice:
    """Apply ``--color`` to all later output. Return the choice, as typer requires of an option's callback."""
    global _choice
    _choice = choice
    return choice


def should_color(stream: TextIO) -> bool:
    """Whether to write colours and other text styles to a stream, as in pytest's ``should_do_markup``."""
    if _choice is not ColorChoice.AUTO:
        return _choice is ColorChoice.YES
    if os.environ.get("PY_COLORS") in ("0", "1"):
        return os.environ["PY_COLORS"] == "1"
    if os.environ.get("NO_COLOR"):
        return False
    if os.environ.get("FORCE_COLOR"):
        return True
    return stream.isatty() and os.environ.get("TERM", "") not in ("dumb", "")
