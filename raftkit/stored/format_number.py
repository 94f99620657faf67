"""The key ``format`` of the files that only raftkit reads."""

from typing import Any, TypeGuard

import msgspec


class NewerFormat(msgspec.DecodeError):
    """A later release has written the file, so its keys may have other meanings."""


def is_older(stored: object, number: int) -> TypeGuard[dict[str, Any]]:
    """Whether a file's JSON needs an upgrade to the format with this number. A file without the key has format 1.

    Raises:
        NewerFormat: It has a higher number.
    """
    if not isinstance(stored, dict):
        return False
    found = stored.get("format", 1)
    if not isinstance(found, int):
        return False
    if found > number:
        raise NewerFormat("a newer raftkit has written it")
    return found < number
