"""Reads the texts with which a grading stores a refusal."""

import re

_FOUND = re.compile(r"\n *found +(.*)")


def found_in_refusal(refused: str) -> str:
    """Return the first line of the row ``found`` in a grading's refusal."""
    return row[1] if (row := _FOUND.search(refused)) else ""


def refusal_in_words(refused: str) -> str:
    """Return a grading's refusal without the name of the exception, with which journals and gradebooks store it."""
    return refused.removeprefix("ContractError: ")


def lacked_module(refused: str) -> bool:
    """Whether a grading's journal says that a submission imports a module which was not installed."""
    return " cannot be imported: No module" in refused
