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
from raftkit.worlds.go import Replacements, Survey, find_toolchain, put_taps, recording_module
from raftkit.worlds.go._build import survey_of
from raftkit.worlds.go._cache import BuildInputs
from raftkit.worlds.go._flags import compile_flags
from raftkit.worlds.go._go_command import _environment
from raftkit.worlds.go._helpers import empty_module, put_helper
from raftkit.worlds.go._instrumenting import put_probes
from raftkit.worlds.go._overlay import write_overlay
from raftkit.worlds.go._service import put_service
from raftkit.worlds.go.loop_turns import put_loop_turns

ROOT = Path(__file__).resolve().parents[2]
HELPERS = ("reader", "rewriter", "inspector")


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
    put_loop_turns(seen, [], survey.root, survey.name)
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
    seen, mod = survey.overlay(folder, recording_module())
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
        with patch("raftkit.worlds.go._shared_modules.cache", return_value=folder):
            build = lay_out(folder)
        places = known or _places(build, files)
        findings = list(_findings(build, places)) if places else []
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


def _findings(build: Build, places: dict[Path, Path]) -> Iterator[str]:
    """Vet the packages of the files. Leave out the findings in their other files, but nothing that has stopped vet."""
    for path in build.seen.states():
        Path(path).parent.mkdir(parents=True, exist_ok=True)  # vet runs in the folder of each package
    toolchain = find_toolchain()
    packages = sorted({place.parent for place in places.values()})
    for package in packages:
        if package.is_relative_to(toolchain.root):
            # vet would also read Go's own tests, and compile all that they import, such as net/http.
            for test in package.glob("*_test.go"):
                build.seen.hide(test)
    command = [
        toolchain.go,
        "vet",
        "-json",
        *compile_flags(toolchain, Clock.VIRTUAL),
        *("-overlay", str(build.seen.save()), "-modfile", str(build.mod)),
        *map(str, packages),
    ]
    done = subprocess.run(
        command, cwd=build.root, env=_environment(), capture_output=True, text=True, check=False
    )
    if done.returncode:  # with -json, findings alone give 0
        names = ", ".join(map(str, places))
        yield f"go vet cannot check {names}: {build.seen.with_original_paths(done.stderr, build.root)}"
    files_by_place = {place.resolve(): file for file, place in places.items()}
    for import_path, finding in _read_findings(done.stdout):
        copy, line, _column = finding["posn"].rsplit(":", 2)
        if file := files_by_place.get(_place_of(copy, import_path, build).resolve()):
            yield f"{file}:{line}: {finding['message']}"


def _read_findings(output: str) -> Iterator[tuple[str, dict[str, str]]]:
    """Yield each finding with its package. ``go vet -json`` prints one JSON object after the other."""
    while output := output.lstrip():
        packages, end = json.JSONDecoder().raw_decode(output)
        output = output[end:]
        for import_path, findings_by_analyzer in packages.items():
            for findings in findings_by_analyzer.values():
                if "error" in findings:  # an analyzer that has failed gives this object instead of a list
                    raise RuntimeError(f"go vet cannot check {import_path}: {findings}")
                yield from ((import_path, finding) for finding in findings)


def _place_of(copy: str, import_path: str, build: Build) -> Path:
    """Return the place in a build of the file that a finding names."""
    in_library = find_toolchain().root / "src" / import_path
    if in_library.is_dir():
        # Go repeats these findings from its cache, where they name the copy that an earlier run has made.
        # A copy's name is a number, an underscore, and the name of its place.
        return in_library / re.sub(r"^\d+_", "", Path(copy).name)
    return build.root / build.seen.with_original_paths(copy, build.root)
