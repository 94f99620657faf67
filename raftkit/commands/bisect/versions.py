"""Versions of an implementation: a path, or a file as a git revision has it: ``HEAD~3:raft.py``."""

import io
import posixpath
import subprocess
import tarfile
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

from raftkit.errors import ContractError
from raftkit.runner.repeating.tested_source import (
    TRUSTED,
    Implementation,
    SourceScope,
)
from raftkit.runner.setup.subject import implementation_name
from raftkit.sessions.batch.plan.batch_tests import load_implementation
from raftkit.sessions.batch.plan.spec import BatchError
from raftkit.suite import Test
from raftkit.support.paths import relative_path

VERSIONS_FOLDER = "versions"
GIT_SECONDS = 60.0


def version(
    named: str, folder: Path, tests: Sequence[Test] = (), scope: SourceScope = TRUSTED
) -> Implementation:
    """Find a version for these tests; one of a git revision is laid out in ``folder``, with the modules beside it.

    Raises:
        ContractError: There is no such implementation.
        BatchError: There is no such revision, or git cannot be run.
    """
    revision, colon, path = named.partition(":")
    try:
        return load_implementation(implementation_name(named, tests), scope)
    except ContractError:
        if not colon or not revision or not path:
            raise
    inside = _path_inside(revision, path)
    _lay_out(revision, inside, folder)
    found = load_implementation(implementation_name(str(folder / inside), tests), scope)
    return replace(found, named=relative_path(str(folder / inside)))


def _path_inside(revision: str, path: str) -> str:
    """The path from the repository's root: as it stands here, or as it stands there."""
    prefix = _git("rev-parse", "--show-prefix").decode().strip()
    tries = dict.fromkeys(posixpath.normpath(text) for text in (prefix + path, path))
    if not _is_there(f"{revision}^{{tree}}"):
        raise BatchError(f"git does not know the revision {revision}")
    for text in tries:
        if _is_there(f"{revision}:{text}"):
            return text
    raise BatchError(f"revision {revision} has no {' or '.join(tries)}")


def _is_there(name: str) -> bool:
    try:
        _git("cat-file", "-e", name)
    except BatchError:
        return False
    return True


def _lay_out(revision: str, inside: str, folder: Path) -> None:
    """Write the Python files of a revision. A Go lab gets all files: it may embed any, and use other modules."""
    root = _git("rev-parse", "--show-toplevel").decode().strip()
    is_lab = b".go\0" in _git("-C", root, "ls-tree", "-rz", "--name-only", revision, "--", inside)
    data = _git("-C", root, "archive", "--format=tar", revision, *([] if is_lab else ["*.py"]))
    folder.mkdir(parents=True, exist_ok=True)
    with tarfile.open(fileobj=io.BytesIO(data)) as archive:
        for member in archive:
            with suppress(tarfile.FilterError):  # a link out of the repository has no old version
                archive.extract(member, folder, filter="data")


def _git(*arguments: str) -> bytes:
    try:
        done = subprocess.run(
            ["git", *arguments],
            capture_output=True,
            check=True,
            timeout=GIT_SECONDS,
            stdin=subprocess.DEVNULL,
        )
    except (OSError, subprocess.TimeoutExpired) as error:
        raise BatchError(f"git cannot be run: {error}") from None
    except subprocess.CalledProcessError as error:
        raise BatchError(f"git says: {error.stderr.decode(errors='replace').strip()}") from None
    return done.stdout
