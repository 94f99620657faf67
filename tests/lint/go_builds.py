"""Runs ``go vet`` on Go files, each as a part of a program that has it.

raftkit's own Go is no module: a build puts each file into a lab or into Go's library, and fills in its placeholders. So
this file lets raftkit lay out one build after the other, until it has met each file.
"""

import json
import re
import shutil
import subprocess
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from unittest.mock import patch

from raftkit.contract import locate
from raftkit.model import Clock, RunMode
from raftkit.runner.gotest.build import _options
from raftkit.runner.gotest.labs import find_package
from raftkit.worlds.go import Replacements, Survey, find_toolchain, put_taps
from raftkit.worlds.go._build import survey_of
from raftkit.worlds.go._flags import compile_flags
from raftkit.worlds.go._go_command import _environment
from raftkit.worlds.go._helpers import empty_module, put_helper
from raftkit.worlds.go._inputs import BuildInputs
from raftkit.worlds.go._overlay import write_overlay
from raftkit.worlds.go._probes import put_probes
from raftkit.worlds.go._service import put_service

ROOT = Path(__file__).resolve().parents[2]
HELPERS = ("reader", "rewriter", "tapper", "prober", "inspector")
FINDING = re.compile(r'"posn": (".*"),\s+(?:"end": .*\s+)?"message": (".*")')


@dataclass(frozen=True)
class Build:
    """A module's folder, what Go sees in the place of its files, and its go.mod."""

    root: Path
    seen: Replacements
    mod: Path


def helpers(folder: Path) -> Build:
    seen, root = empty_module(find_toolchain(), Clock.VIRTUAL, folder), folder / "module"
    for name in HELPERS:
        put_helper(seen, root, name)
    return Build(root, seen, root / "go.mod")


def world(lab: str, folder: Path, *, service: bool) -> Build:
    location = locate(str(shutil.copytree(ROOT / lab, folder / "lab")), service=service)
    survey = survey_of(location, find_toolchain(), folder)
    seen, mod = write_overlay(location, Clock.VIRTUAL, survey)
    if service:
        put_service(seen, survey.reader_of(seen), location, Clock.VIRTUAL, [])
    return Build(survey.root, seen, mod)


def debugged_tests(folder: Path) -> Build:
    lab = str(shutil.copytree(ROOT / "impls/go/2022", folder / "lab"))

    def add_taps(seen: Replacements, survey: Survey, files: list[Path]) -> None:
        put_taps(seen, survey, files, locate(lab))
        put_probes(seen, survey, survey.reader.files(files))

    package = find_package(lab, impls=ROOT / "impls")
    survey = package.source(isolate=False).survey(folder, BuildInputs())
    seen, mod = survey.overlay(folder)
    _options(RunMode(), package, survey, seen, add_taps)
    return Build(survey.root, seen, mod)


BUILDS: tuple[Callable[[Path], Build], ...] = (
    helpers,
    debugged_tests,
    partial(world, "impls/go/2022", service=True),
    partial(world, "impls/go/2025", service=True),
    partial(world, "impls/skeleton_adapter_go", service=False),
)


def vet(files: list[Path]) -> Iterator[str]:
    """Yield what ``go vet`` finds in the files. A file that cannot be checked is a finding, too."""
    left = []
    for file in files:
        if root := next((folder for folder in file.parents if (folder / "go.mod").is_file()), None):
            yield from _vet_in(partial(_as_it_is, root), [file], {file: file})[0]
        else:
            left.append(file)
    for lay_out in BUILDS:
        if left:
            findings, left = _vet_in(lay_out, left, {})
            yield from findings
    yield from (f"{file}: go vet cannot check it; add a build that has it to {__file__}" for file in left)


def _as_it_is(root: Path, folder: Path) -> Build:
    """Go may rewrite go.mod, so it gets a copy. Its library is that of the other builds, which is compiled already."""
    for file in root.glob("go.*"):
        shutil.copy(file, folder)
    return Build(root, empty_module(find_toolchain(), Clock.VIRTUAL, folder), folder / "go.mod")


def _vet_in(
    lay_out: Callable[[Path], Build], files: list[Path], known: dict[Path, Path]
) -> tuple[list[str], list[Path]]:
    """Return the findings in the files that a build has, and the other files."""
    with TemporaryDirectory() as name:
        folder = Path(name).resolve()
        # vet needs the driver's folder on the disk. In the cache, that folder would break isolated builds.
        with patch("raftkit.worlds.go._driver.cache", return_value=folder):
            build = lay_out(folder)
        places = known or _places(build, files)
        findings = [line for file, place in places.items() for line in _findings(build, file, place)]
    return findings, [file for file in files if file not in places]


def _places(build: Build, files: list[Path]) -> dict[Path, Path]:
    """Find where a build has put each file. It may have another name there, and other placeholders."""
    texts = {Path(path): set(build.seen.read(Path(path)).splitlines()) for path in build.seen.states()}
    places = {}
    for file in files:
        lines = file.read_text(encoding="utf-8").splitlines()
        fixed = {line for line in lines if not re.search("^package |RAFTKIT_|// only with", line)}
        if place := next((path for path, text in texts.items() if fixed <= text), None):
            places[file] = place
    return places


def _findings(build: Build, file: Path, place: Path) -> Iterator[str]:
    """Vet the file's package. Leave out the findings in its other files, but nothing that has stopped vet."""
    for path in build.seen.states():
        Path(path).parent.mkdir(parents=True, exist_ok=True)  # vet runs in the folder of each package
    toolchain = find_toolchain()
    files = ["-overlay", str(build.seen.save()), "-modfile", str(build.mod)]
    command = [
        toolchain.go,
        "vet",
        "-json",
        *compile_flags(toolchain, Clock.VIRTUAL),
        *files,
        str(place.parent),
    ]
    done = subprocess.run(
        command, cwd=build.root, env=_environment(), capture_output=True, text=True, check=False
    )
    if done.returncode:  # with -json, findings alone give 0
        yield f"{file}: go vet cannot check it: {build.seen.with_original_paths(done.stderr, build.root)}"
    for position, message in FINDING.findall(done.stdout):
        found, line, _ = build.seen.with_original_paths(json.loads(position), build.root).rsplit(":", 2)
        if (build.root / found).resolve() == place.resolve():
            yield f"{file}:{line}: {json.loads(message)}"
