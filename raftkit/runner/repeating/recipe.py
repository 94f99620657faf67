"""What it takes to run a test again: kept in ``result.json`` beside its trace, and read by ``raftkit replay``."""

import hashlib
import platform
import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec

import raftkit
from raftkit.errors import ContractError, NoSuchRun
from raftkit.model import Limits, RunMode, with_stored_schedule
from raftkit.model.log_levels import LogLevel
from raftkit.report.reported_result import repeat_stored
from raftkit.runner.repeating.one_version import suite_text
from raftkit.runner.repeating.tested_source import Implementation, find_location, text_digest
from raftkit.support.paths import RESULT_FILE

SUITE_COPY = "suite.yaml"
"""The suite's text as it was, in the failure's folder."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Recipe:
    """All that a run follows from.

    Attributes:
        raftkit: Version.
        python: Version.
        suite: Absolute path; empty for a Go package's own test.
        suite_digest: SHA-256 of its text.
        implementation_digest: All its files in one SHA-256.
    """

    raftkit: str
    python: str
    suite: str
    suite_digest: str
    implementation: Implementation
    implementation_digest: str
    seed: int
    limits: Limits
    mode: RunMode = field(default_factory=RunMode)


class SavedFailure(msgspec.Struct, kw_only=True):
    """A failure's ``result.json``, as far as a replay needs it; ``recipe`` is None in those of an old raftkit."""

    id: str
    verdict: str
    seed: int
    part: str = ""
    title: str = ""
    servers: int = 0
    lab_seconds: float = 0.0
    cpu_seconds: float = 0.0
    slow_seconds: float = 0.0
    reason: str = ""
    repeat: str = ""
    trace_digest: str = ""
    trace_file: str = ""
    started_in: str = ""
    hidden_log_level: LogLevel = msgspec.UNSET
    failure: dict[str, Any] | None = None
    recipe: Recipe | None = None


def _go_version(spec: str) -> str:
    from raftkit.worlds.go import toolchain_for  # slow to import, and only a lab needs it

    location = find_location(spec)
    try:
        return toolchain_for(location.roots[0]).version if location and location.language.is_package else ""
    except ContractError:  # a build says so
        return ""


def use_recorded_go(tested: Implementation, spec: str = "") -> list[str]:
    """Let this process build with the Go of an earlier run; if that is missing, return a sentence on it.

    Args:
        spec: Another implementation that is to run in its place.
    """
    if not tested.go or _go_version(spec or tested.spec) in ("", tested.go):
        return []
    from raftkit.worlds.go import use_version

    note = (
        f"that run was built with {tested.go}, which is not on PATH; with another Go version, the same "
        "seed may give a different run"
    )
    return [] if use_version(tested.go) else [note]


def recipe(tested: Implementation, suite: str, seed: int, limits: Limits, mode: RunMode) -> Recipe:
    """Say what a run of this suite follows from."""
    return Recipe(
        raftkit=raftkit.__version__,
        python=platform.python_version(),
        suite=suite,
        suite_digest=hashlib.sha256(suite_text(suite)).hexdigest() if suite else "",
        implementation=tested,
        implementation_digest=tested.digest,
        seed=seed,
        limits=limits,
        mode=mode,
    )


def load_failure(folder: Path) -> SavedFailure:
    """Return what was kept of a failure.

    Raises:
        NoSuchRun: There is nothing, or it cannot be read.
    """
    file = folder / RESULT_FILE
    try:
        stored = msgspec.json.decode(file.read_bytes(), type=dict)
        run = with_stored_schedule(stored.get("recipe"))
        saved = msgspec.convert(stored | {"recipe": run}, SavedFailure)
        return msgspec.structs.replace(
            saved, repeat=repeat_stored(saved.repeat, run, str(stored.get("started_in", "")))
        )
    except OSError as error:
        raise NoSuchRun(
            f"{file} cannot be read: {error.strerror}", advice="`raftkit runs` lists the stored sessions"
        ) from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise NoSuchRun(f"{file} is damaged: {error}") from None


def is_recorded_suite(suite: Path, digest: str) -> bool:
    """Whether a suite has the text with this digest, or has only got ``other_sizes`` at its end, as 2A to 2C have.

    That field changes no run that was possible without it.
    """
    present = text_digest(suite)
    if present in (digest, ""):
        return present == digest
    before, field, after = suite.read_bytes().partition(b"\nother_sizes:\n")
    is_last_field = bool(field) and re.search(rb"^[^\s#]", after, re.MULTILINE) is None
    earlier, _, heading = before.rpartition(b"\n")
    return is_last_field and heading.startswith(b"#") and hashlib.sha256(earlier).hexdigest() == digest
