"""Which half of an implementation a command tests, the key/value service or the Raft below it, and whose it is."""

import os

from raftkit.contract._default_implementation import (
    REFERENCE,
    SERVICE_FILE,
    default_implementation,
    shown_name,
)
from raftkit.contract._locate import DataModel, Location, Service, locate
from raftkit.course.editions import EDITIONS, edition_of_lab
from raftkit.course.go.text import WITHOUT_GO
from raftkit.course.names import SERVICE_NAMINGS, Naming
from raftkit.support.paths import impls_dir


def name_for_tests(named: str | None, *, service: bool) -> str:
    """Return what to test, as one would name it: a service, or else a Raft. ``None`` means the current folder.

    Raises:
        ContractError: There is no such implementation, or there are several.
    """
    named = named or default_implementation(service=service)
    location = locate(named, impls=impls_dir(), service=service)
    if location.service is None:
        return named
    if not service:
        return REFERENCE if location.service.on_reference else _shortest(location.service.raft.spec)
    is_named = location.class_name or locate(named, impls=impls_dir()).service is not None
    return named if is_named else _shortest(location.spec)


def _shortest(spec: str) -> str:
    return min(os.path.relpath(spec), spec, key=len)


def has_own_service(location: Location) -> bool:
    """Whether it is a service, and not raftkit's."""
    return location.service is not None and location.service.code.path != impls_dir() / "kv" / SERVICE_FILE


def service_title(named: str) -> str:
    """Name a service in a verdict, and say if one of its halves is raftkit's."""
    location = locate(named, impls=impls_dir(), service=True)
    assert location.service is not None
    named = shown_name(named)
    if has_own_service(location):
        return f"{named} on raftkit's Raft" if location.service.on_reference else named
    if location.service.on_reference or location.raft.path.parent == impls_dir() / REFERENCE:
        return "the reference, not your code"
    return f"raftkit's service on {named}"


def service_naming(service: Service) -> Naming:
    """Return what the course's edition calls the parts of a service's lab."""
    if service.model is DataModel.VERSIONS:
        return EDITIONS[max(2025, edition_of_lab(service.raft.path.parent).year)].service_names
    return SERVICE_NAMINGS[2024 if "TestBasic4A" in WITHOUT_GO.tests(service.code.path.parent) else 2022]
