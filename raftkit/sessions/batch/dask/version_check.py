"""What a result depends on beside seed and texts: raftkit and Python."""

import hashlib
import sys
from functools import cache
from pathlib import Path

import msgspec

import raftkit
from raftkit.errors import RaftkitError


class ClusterError(RaftkitError):
    """Other machines cannot take the work; the text says what to do."""


class EngineVersion(msgspec.Struct, frozen=True):
    """The versions of raftkit and Python on one machine.

    Attributes:
        raftkit: Version.
        digest: The beginning of the SHA-256 of raftkit's code, since two checkouts may have the same version.
        python: Name and version, without the last number.
    """

    raftkit: str
    digest: str
    python: str

    def __str__(self) -> str:
        return f"raftkit {self.raftkit} ({self.digest}) on {self.python}"


@cache
def engine() -> EngineVersion:
    """Return the versions on this machine."""
    package = Path(raftkit.__file__).parent
    sums = hashlib.sha256()
    for file in sorted(package.rglob("*.py")):
        if "_data" not in file.parts:
            sums.update(f"{file.relative_to(package)}\n".encode() + file.read_bytes())
    python = f"{sys.implementation.name} {sys.version_info.major}.{sys.version_info.minor}"
    return EngineVersion(raftkit.__version__, sums.hexdigest()[:12], python)


def require_same_version(theirs: EngineVersion, ours: EngineVersion, where: str) -> None:
    """Refuse a worker whose results could differ from the client's.

    Raises:
        ClusterError: It has another raftkit or Python.
    """
    if theirs != ours:
        raise ClusterError(
            f"the worker {where} cannot be used: its results could differ from the results of this machine\n"
            f"  expected   {ours}\n"
            f"  observed   {theirs}\n"
            "  try        install the same versions of raftkit and Python on that machine, and start the worker again"
        )
