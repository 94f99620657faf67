"""What it takes to run a test again: kept in ``result.json`` beside its trace, and read by ``raftkit replay``."""

import hashlib
import platform
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import msgspec

import raftkit
from raftkit.contract import Location, go_module, locate
from raftkit.errors import ContractError, NoSuchRun
from raftkit.model import Limits, RunMode, with_stored_schedule
from raftkit.report.reported_result import repeat_stored
from raftkit.support.paths import RESULT_FILE

SUITE_COPY = "suite.yaml"
"""The suite's text as it was, in the failure's folder."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Implementation:
    """What was tested.

    Attributes:
        named: As the user named it.
        spec: The same, absolute.
        files: SHA-256 of its files, Python or Go, by their names; the file itself comes first.
        go: The version of Go that builds it, as ``go1.22.12``. With another, a seed gives another run.
    """

    named: str
    spec: str
    files: dict[str, str] = field(default_factory=dict)
    go: str = ""

    @property
    def digest(self) -> str:
        """One SHA-256 for all of them; empty when they could not be read."""
        lines = "".join(f"{digest} {name}\n" for name, digest in sorted(self.files.items()))
        return hashlib.sha256(lines.encode("utf-8", "surrogateescape")).hexdigest() if lines else ""

    @property
    def changed_files(self) -> list[str]:
        """Which of them are not what they were."""
        now = implementation(self.named, self.spec).files
        return [name for name in {**self.files, **now} if self.files.get(name) != now.get(name)]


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
    failure: dict[str, Any] | None = None
    recipe: Recipe | None = None


def implementation(named: str, spec: str) -> Implementation:
    """Look at the files of an implementation."""
    tests = sorted(Path(spec).glob("*_test.go"))  # for gotest, the spec is a package's folder
    try:
        location = Location(tests[0], (go_module(tests[0])[0],), "") if tests else locate(spec)
    except ContractError:
        return Implementation(named=named, spec=spec)
    files = {}
    folder = location.roots[0]
    for file in [*location.language.sources(location.path, folder), *tests]:
        try:
            files[str(file.relative_to(folder))] = hashlib.sha256(file.read_bytes()).hexdigest()
        except OSError:
            continue
    go = _go_version(folder) if location.language.is_package else ""
    return Implementation(named=named, spec=spec, files=files, go=go)


def _go_version(root: Path) -> str:
    from raftkit.worlds.go import toolchain_for  # slow to import, and only a lab needs it

    try:
        return toolchain_for(root).version
    except ContractError:  # a build says so
        return ""


def use_recorded_go(tested: Implementation, spec: str = "") -> list[str]:
    """Let this process build with the Go of an earlier run; if that is missing, return a sentence on it.

    Args:
        spec: Another implementation that is to run in its place.
    """
    if not tested.go or implementation("", spec or tested.spec).go in ("", tested.go):
        return []
    from raftkit.worlds.go import use_version

    note = f"that run was built with {tested.go}, which is not on PATH; with another Go, a seed may differ"
    return [] if use_version(tested.go) else [note]


def recipe(tested: Implementation, suite: str, seed: int, limits: Limits, mode: RunMode) -> Recipe:
    """Say what a run of this suite follows from."""
    return Recipe(
        raftkit=raftkit.__version__,
        python=platform.python_version(),
        suite=suite,
        suite_digest=text_digest(Path(suite)),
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
            f"{file} cannot be read: {error.strerror}", advice="`raftkit runs` lists the runs that are here"
        ) from None
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError) as error:
        raise NoSuchRun(f"{file} is damaged: {error}") from None


def text_digest(path: Path) -> str:
    """SHA-256 of a file; empty when it cannot be read."""
    try:
        return hashlib.sha256(path.read_bytes()).hexdigest()
    except OSError:
        return ""
