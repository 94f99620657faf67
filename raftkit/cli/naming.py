"""Chooses the names in which a command answers: those that were asked for, or else those of the lab's edition."""

import re
from contextlib import suppress
from typing import TYPE_CHECKING

from raftkit.course.names import (
    OWN_NAMING,
    SERVICE_NAMINGS,
    Naming,
    choose_naming,
    choose_service_naming,
    naming_in,
)
from raftkit.course.tinykv import is_tinykv
from raftkit.errors import RaftkitError, SuiteError
from raftkit.model import KV

if TYPE_CHECKING:
    from raftkit.contract import Location

_LATER_PART = re.compile(r"(?<![\w./-])(?P<test>\w*)(?P<lab>[34])[A-D](?![\w./-])", re.IGNORECASE)
"""``3A`` or ``TestBasicAgree3B``, but not in a path. MIT's 3A is elections, and TinyKV's is the change of members."""


def name_tests_as_asked(implementation: str | None, *asked: str | None, runs_tests: bool = True) -> None:
    """Choose the naming for a command that runs or lists tests.

    Args:
        implementation: As the user named it; None for the one in the current folder.
        asked: The arguments that name tests.

    Raises:
        SuiteError: The command is to run a part whose name means something else in the implementation's course.
    """
    words = " ".join(filter(None, asked))
    naming = naming_in(words)
    if (later_parts := list(_LATER_PART.finditer(words))) and _is_tinykv(implementation):
        if runs_tests and (lab := next((each["lab"] for each in later_parts if not each["test"]), "")):
            raise SuiteError(
                f"raftkit does not test TinyKV's project {lab}: it has tests only for the Raft of project 2",
                file="",
                advice="name 2A, 2B or 2C for TinyKV's part 2A, or 2D for its part 2C; see `raftkit docs go#tinykv`",
            )
        naming = OWN_NAMING  # a line "3B PASS" would be taken for TinyKV's 3B
    choose_naming(naming or _naming_of(implementation))
    _choose_for_service(implementation, words)


def _locate(implementation: str | None, *, service: bool = False) -> "Location":
    """Find the named implementation, or else the one in the current folder."""
    from raftkit.contract import default_implementation, locate
    from raftkit.support.paths import impls_dir

    named = implementation or default_implementation(service=service)
    return locate(named, impls=impls_dir(), service=service)


def _is_tinykv(implementation: str | None) -> bool:

    with suppress(RaftkitError, OSError):  # the command itself says what is wrong with the implementation
        location = _locate(implementation)
        return location.language.is_package and is_tinykv(location.path.parent)
    return False


def or_default(names: list[str], implementation: str | None) -> list[str]:
    """Return the names of tests; without any, ``kv`` if the implementation is a key/value service."""
    if not names and _is_service(implementation):
        return [KV]
    return names


def _is_service(implementation: str | None) -> bool:
    """Whether the implementation, or the one in the current folder, is a key/value service."""
    try:
        return bool(_locate(implementation).service)
    except (RaftkitError, OSError):  # the command itself says what is wrong with the implementation
        return False


def answer_about_run(run: str) -> None:
    """Choose the naming for a command that reads a past run. A folder's name, with its seed, asks for none."""
    from raftkit.sessions.saved.lookup import find_run

    asked = naming_in(run.rpartition("/")[2])
    if asked:
        choose_naming(asked)
    with suppress(RaftkitError):  # the command itself says that there is no such run
        if report := find_run(run).report:
            choose_naming(asked or _naming_of(report.implementation))
            _choose_for_service(report.implementation, "")


def _choose_for_service(implementation: str | None, words: str) -> None:
    from raftkit.contract import service_naming

    naming = SERVICE_NAMINGS[2022]
    is_in_service = _is_service(implementation)
    parts = (part for each in SERVICE_NAMINGS.values() for part in each.values())
    if is_in_service or any(name in words.upper() for name in ("KV", *parts)):
        with suppress(RaftkitError, OSError):
            if (service := _locate(implementation, service=True).service) is not None:
                naming = service_naming(service)
                if not service.code.language.is_package and re.search(r"4[AB]\b", words, re.IGNORECASE):
                    naming = SERVICE_NAMINGS[2024]  # a service in Python belongs to no edition
    choose_service_naming(naming, is_in_service=is_in_service)


def _naming_of(implementation: str | None) -> Naming:
    from raftkit.contract import edition_of

    try:
        return edition_of(_locate(implementation)).part_names
    except (RaftkitError, OSError):  # a command that needs the implementation says what is wrong with it
        return OWN_NAMING
