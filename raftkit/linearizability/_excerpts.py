"""Cuts a long value where it is wrong. A lost Append may be anywhere in it, so its end often looks right."""

import re
from collections.abc import Iterable

_PADDING = re.compile(r"(?<=[;\w])-{50,}…?")


def without_padding(text: str) -> str:
    """Shorten the dashes that make a value long, so that its other characters stay in view."""
    return _PADDING.sub("-…", text) if "-" * 50 in text else text


def excerpt(text: str, width: int, place: int | None = None) -> str:
    """Return so many characters around a place, a third of them before it; without a place, the end."""
    whole = without_padding(text)
    start = len(whole) - width
    if place is not None:
        start = min(start, len(without_padding(text[:place])) - width // 3)
    start = max(start, 0)
    return "…" * (start > 0) + whole[start : start + width] + "…" * (start + width < len(whole))


def first_difference(one: str, other: str) -> int:
    """Return how many characters two texts have in common at their start."""
    pairs = enumerate(zip(one, other, strict=False))
    return next((at for at, (first, second) in pairs if first != second), min(len(one), len(other)))


def place_of_write(value: str, written: str, earlier: Iterable[str]) -> int:
    """Return where a value has an Append for the second time; or else where that belongs, behind the earlier ones."""
    if value.count(written) > 1:
        return value.index(written, value.index(written) + len(written))
    return max((value.index(each) + len(each) for each in earlier if each in value), default=0)
