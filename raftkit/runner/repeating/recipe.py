"""What it takes to run a test again: kept in ``result.json`` beside its trace, and read by ``raftkit replay``."""

import hashlib
import platform
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec

import raftkit
from raftkit.errors import ContractError, NoSuchRun
from raftkit.model import Failure, Limits, Result, RunMode, Verdict
from raftkit.model.log_topics import LogLevel
from raftkit.runner.repeating.one_version import suite_text
from raftkit.runner.repeating.tested_source import Implementation, find_location
from raftkit.stored.failure import read_failure
from raftkit.stored.recipe import upgrade_command, upgrade_recipe
from raftkit.support.paths import RESULT_FILE
from raftkit.support.run_names import command_from_here
from raftkit.support.text import without_numbers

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
    """A failure's ``result.json``, as far as a replay needs it."""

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
    stored_failure: dict[str, Any] | None = msgspec.field(default=None, name="failure")
    recipe: Recipe | None = None

    @property
    def failure(self) -> Failure | None:
        """It is decoded only on demand, and a damaged one does not keep the rest from being read."""
        return read_failure(self.stored_failure)

    @property
    def kind(self) -> str:
        """The kind of its failure; empty if it has none."""
        return str((self.stored_failure or {}).get("kind", ""))

    @property
    def may_never_end(self) -> bool:
        """As in ``Result``."""
        return self.verdict == Verdict.BUSY or not self.trace_digest

    @property
    def is_of_other_simulator(self) -> bool:
        return self.recipe is not None and self.recipe.mode.is_of_other_simulator

    def fails_like(self, result: Result) -> bool:
        """Whether another run has the same verdict, and the same kind of failure."""
        if result.failure is None or result.verdict.is_fine:
            return False
        if (result.verdict.value, result.failure.kind) != (self.verdict, self.kind):
            return False
        # All complaints of the course's tester have this kind. Early releases have stored no variant.
        complaint = str((self.stored_failure or {}).get("variant", "")) if self.kind == "TestFailed" else ""
        return not complaint or without_numbers(complaint) == without_numbers(result.failure.variant)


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
        upgraded = upgrade_recipe(stored.get("recipe"))
        saved = msgspec.convert(stored | {"recipe": upgraded}, SavedFailure)
        saved.repeat = command_from_here(upgrade_command(saved.repeat, upgraded), saved.started_in)
        return saved
    except OSError as error:
        raise NoSuchRun(
            f"{file} cannot be read: {error.strerror}", advice="`raftkit runs` lists the stored sessions"
        ) from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise NoSuchRun(f"{file} is damaged: {error}") from None
