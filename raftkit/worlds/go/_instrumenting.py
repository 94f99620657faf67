"""The builds whose source a tool rewrites: of an instrumented world, of a tapped run, and for a debugger.

An instrumented world has the lab's package as ``source/rewriter`` rewrites it, with ``source/recorder``. A tapped run
of a lab's own test has its files as ``_tap_calls.py`` changes them, with ``source/taps``. A debugger gets the user's
files as ``_probe_calls.py`` changes them, with ``source/probes``.
"""

import json
import re
from collections.abc import Collection, Iterable, Sequence
from pathlib import Path
from typing import NamedTuple

import msgspec

from raftkit.contract import Location
from raftkit.course.forks import fork_of
from raftkit.course.go.course_files import (
    TESTER_PACKAGES,
    is_course_file,
    is_for_tests,
    is_network,
    with_imported,
)
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import package_files
from raftkit.support.explaining_limits import MOST_FIELD_CALLS
from raftkit.worlds.go._helpers import ask_helper, build_helper, put_source
from raftkit.worlds.go._our_source import our_source
from raftkit.worlds.go._overlay import DRIVER, module_of
from raftkit.worlds.go._probe_calls import ProbeSite, with_probes
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._shared_modules import DRIVER_MODULE, RECORDER, TAPS, recording_module
from raftkit.worlds.go._survey import Survey
from raftkit.worlds.go._tap_calls import with_taps
from raftkit.worlds.go.loop_turns import TIMING
from raftkit.worlds.messages import SourceLoaded

RECORDED_SERVERS = "RAFTKIT_WATCHED"
"""This variable says which calls of Make the recorder follows: ``all``, or their numbers, as in ``,0,1,2,``."""
NO_SERVERS = "none"
"""With this value, the taps also leave out what no oracle reads: prints, the test's lines, and the final stacks."""
FIELDS_OF_ALL = f"fields:{MOST_FIELD_CALLS}"
"""The same, but the fields of all Rafts are recorded, without their statements, up to that call."""
_START = """package {package}

import ("os"; "testing"; "{taps}")

func init() {{
	taps.Start(testing.RaftkitTaps, os.Getenv("{variable}"), {has_number})
	testing.RaftkitOnFailure = taps.End
	before := testing.RaftkitOnTimeout
	testing.RaftkitOnTimeout = func() {{ taps.End(); before() }}
}}
"""
"""The taps may not import testing themselves: labrpc would then be initialized later."""
PROBES = f"{DRIVER}/raftkit"
"""In Delve and in editors, its variables have names such as ``raftkit.Servers``."""


def put_instrumented_package(
    seen: Replacements,
    survey: Survey,
    location: Location,
    *,
    tables_file: Path,
    tables_package: str,
    unrecorded: Collection[Path] = (),
    service: Sequence[GoFile] | None = None,
) -> list[SourceLoaded]:
    """Replace the lab's package by its rewritten copy, and add the recorder. Return the files and their sites.

    With the files of a ``service``, these are rewritten, and the Raft stays as it is.

    Args:
        tables_file: Where to put the recorder's tables about the lab. They change with most edits, so this should be in
            a package that Go compiles after each edit anyway.
        tables_package: The name of that package, such as ``main``.

    Raises:
        ContractError: The rewriter cannot read the package.
    """
    root, package = location.roots[0], location.path.parent
    if service is None:
        own = [file for file in package_files(package) if seen.read(file) and file not in unrecorded]
        ours = [*seen.added_to(package), *unrecorded]
    else:
        own = [file.path for file in service if not is_for_tests(file) and file.path.exists()]
        ours = [file.path for file in service if file.path not in own]
    request = {
        "module": module_of(location),
        "is_service": service is not None,
        "recorder": RECORDER,
        "tables_package": tables_package,
        "files": [(file.relative_to(root).as_posix(), seen.read(file), file in own) for file in own + ours],
    }
    rewriter = build_helper(survey.toolchain, "rewriter")
    rewritten, tables = ask_helper(rewriter, request, _Result, isolate=survey.isolate)
    put_recording_module(seen)
    seen.put(tables_file, tables)
    sources: list[SourceLoaded] = []
    first_site = 0
    for file, (text, sites, outline) in zip(own, rewritten, strict=False):
        seen.put(file, text)
        original = file.read_text(encoding="utf-8", errors="replace")
        name = file.relative_to(root).as_posix()
        sources.append(SourceLoaded(name, original, first_site, msgspec.msgpack.encode(sites), outline))
        first_site += len(sites)
    return sources


def put_recording_module(seen: Replacements) -> None:
    """Let a build see the recorder and the taps. Its go.mod must require ``recording_module()``."""
    folder = recording_module().folder
    put_source(seen, folder / "recorder", "recorder", "recorder")
    put_source(seen, folder / "taps", "taps", "taps", ["view.go"])
    for file in seen.added_to(folder / "taps"):
        seen.put(file, seen.read(file).replace("RAFTKIT_RECORDER", RECORDER))


def service_files(seen: Replacements, survey: Survey, package: Path, raft: Location) -> list[GoFile]:
    """Return the files of a service and of the packages that it uses, without its Raft's and the tester's packages."""
    reader = survey.reader_of(seen)

    def used_by(folder: Path) -> list[GoFile]:
        others = (*TESTER_PACKAGES, "models", "porcupine")
        return list(with_imported(package_files(folder), survey.root, survey.name, reader, but=others))

    below = {file.path.parent for file in used_by(raft.path.parent)}
    return [
        file for file in used_by(package) if file.text and file.is_built and file.path.parent not in below
    ]


class _Result(NamedTuple):
    """The text, the sites and the outline of each file, and the text of the recorder's tables."""

    files: list[tuple[str, list[msgspec.Raw], bytes]]
    tables: str


def put_taps(
    seen: Replacements,
    survey: Survey,
    files: Sequence[Path],
    raft: Location,
    *,
    records: bool = True,
    records_service: bool = False,
) -> list[SourceLoaded]:
    """Tap the files of a test program, and let the recorder follow its Raft. Return the recorded files and their sites.

    Without ``records``, the statements of Raft stay as they are, and no file is recorded. With ``records_service``,
    the recorder follows the service of every server instead.

    Raises:
        ContractError: The files cannot be rewritten.
    """
    root = survey.root
    fork = fork_of(raft.path.parent)
    in_raft = survey.reader_of(seen).files(package_files(raft.path.parent))
    testers = [file.path for file in in_raft if is_for_tests(file)]
    of_raft = [file.path for file in in_raft if file.path not in testers and seen.read(file.path)]
    unrecorded = testers if records else [*testers, *of_raft]
    service = service_files(seen, survey, survey.package, raft) if records_service else None
    clauses = (file.clause for file in survey.reader.test_files(survey.package))
    test_package = next(clause.value.removesuffix("_test") for clause in clauses if clause) + "_test"
    sources = put_instrumented_package(
        seen,
        survey,
        raft,
        tables_file=survey.package / "raftkit_tables_test.go",
        tables_package=test_package,
        unrecorded=unrecorded,
        service=service,
    )
    networks = set(filter(is_network, {file.parent for file in files}))
    for file in survey.reader_of(seen).files(files):
        package = "raft" if file.path in of_raft else "labrpc" if file.path.parent in networks else ""
        tapped = with_taps(file, file.path.relative_to(root).as_posix(), package, fork.names)
        if tapped != file.text:
            seen.put(file.path, tapped)
    has_number = json.dumps(fork.state_has_number)
    start = _START.format(package=test_package, taps=TAPS, variable=RECORDED_SERVERS, has_number=has_number)
    seen.put(survey.package / "raftkit_taps_test.go", start)
    return sources


def put_probes(seen: Replacements, survey: Survey, files: Iterable[GoFile]) -> list[ProbeSite]:
    """Let the program stop before any statement in those files that are the user's own; return these statements.

    Raises:
        ContractError: The files cannot be rewritten.
    """
    root, probes = survey.root, f"{survey.name}/{PROBES}"
    own = [file.path for file in files if _is_own(file, seen, root)]
    texts, sites = with_probes(survey.reader_of(seen).files(own), root, probes)
    for file, text in zip(own, texts, strict=True):
        seen.put(file, text.replace("raftkitLoop.Turn(", f"{TIMING}.Turn(&raftkitLoop, "))
    put_source(seen, root / PROBES, "probes", "raftkit")
    taps = recording_module().folder / "taps"
    for folder, name in ((root / DRIVER, "world.go"), (taps, "taps.go"), (root / TIMING, "timing.go")):
        if seen.added_to(folder):
            text = our_source(f"debugged/{name}", "", {"DRIVER": DRIVER_MODULE, "PROBES": probes})
            seen.put(folder / "debugged.go", text + _hidden_from_step(folder, map(seen.read, own)))
    return sites


def _hidden_from_step(package: Path, texts: Iterable[str]) -> str:
    """Rename those functions of ours that the user's files call: Delve steps over the runtime's private functions."""
    name = package.name.removeprefix("raftkit_")
    called = sorted({each for text in texts for each in re.findall(rf"\braftkit_{name}\.(\w+)\(", text)})
    return "".join(f"\n//go:linkname {each} runtime.raftkit_{name}_{each}\n" for each in called)


def _is_own(file: GoFile, seen: Replacements, root: Path) -> bool:
    """raftkit only inserts text within lines. So a file with another number of lines is hidden or replaced."""
    path = file.path
    if is_for_tests(file) or is_course_file(path.relative_to(root).as_posix()) or is_network(path.parent):
        return False
    return seen.read(path).count("\n") == file.text.count("\n") > 0
