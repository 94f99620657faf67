"""Asks Go whether plain ``go test`` would refuse a lab that raftkit runs.

raftkit builds with a go.mod of its own, and ``raftkit test`` also with its own tester. So it runs a lab that calls
``min`` under ``go 1.15``, or lacks go.sum, for which a course would give no points. ``go test -c`` with the lab's own
files and the user's settings finds that, and chooses the checks of ``go vet`` itself. It runs none of the lab's code.

Most labs have no such mistake, and ``go vet`` alone shows that in a third of the time: it reads the same go.mod and
checks the same types, but neither compiles nor links the package. If it objects, ``go test -c`` has the last word.

There is no answer for a lab that uses C or a module that is not downloaded, nor with ``GOEXPERIMENT``, or with
``-modfile``, ``-overlay``, ``-gcflags`` or ``-toolexec`` in ``GOFLAGS``.
"""

import os
import re
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from os.path import isfile
from pathlib import Path

import msgspec

from raftkit.course.go.text import head_of, needs_compiler, read_text, source_files
from raftkit.errors import ContractError
from raftkit.model import BehaviourWarning, Clock
from raftkit.support.text import pluralize, shorten
from raftkit.worlds.go._build import run_build
from raftkit.worlds.go._cache import BuildInputs, build_from_one_source, name_for, own_source
from raftkit.worlds.go._flags import NOT_OPTIMIZED, program_flags
from raftkit.worlds.go._go_command import build_folder, build_settings, cache, locked, run_go
from raftkit.worlds.go._patched_stdlib import check_toolchain, patch_virtual_time
from raftkit.worlds.go._refusals import compiler_errors, lacks_module
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.go._source import GoSource
from raftkit.worlds.go._survey import Survey
from raftkit.worlds.go._toolchain import Toolchain, has_raised_go_line, toolchain_for, workspace_places

_OF_OTHER_FILES = {"modfile", "overlay", "gcflags", "toolexec"}
"""With one of these in GOFLAGS, the user's ``go test`` may accept what Go refuses here."""
_NOT_THE_LABS_FAULT = re.compile(
    r"GOPROXY=off|GOTOOLCHAIN=local|module cache|permission denied|read-only file system"
    r"|go: overlay |out of memory|signal: |^vet: ",
    re.MULTILINE,
)
"""Plain ``go test`` would download that module or that Go, and has neither a sandbox nor an overlay."""


def go_test_warnings(source: GoSource) -> tuple[BehaviourWarning, ...]:
    """Return why ``go test`` would run no test of a package; usually nothing. The answer is kept until a save."""
    # In the sandbox, vet reads Go's library anew after each save, for ten seconds. Only gotest waits for that.
    vet = source.with_tests or not source.isolate
    try:
        return build_from_one_source(source.root, partial(_kept_or_asked, source, vet))
    except ContractError:  # the build says so
        return ()


def _kept_or_asked(source: GoSource, vet: bool, inputs: BuildInputs) -> tuple[BehaviourWarning, ...]:
    source = replace(source, with_tests=True)
    inputs.add(source.inputs())
    toolchain = toolchain_for(source.root)
    key = name_for(source, vet, build_settings(toolchain), toolchain.settings, own_source(), inputs.states)
    kept = cache() / f"{key}.remarks"
    with locked(kept.with_suffix(".lock")):
        with suppress(OSError, ValueError, msgspec.DecodeError):
            os.utime(kept)
            return msgspec.json.decode(kept.read_bytes(), type=tuple[BehaviourWarning, ...])
        with build_folder() as folder:
            checks = toolchain.flags.get("vet", "") if vet else "off"
            behaviour_warnings = _ask(source.survey(folder, inputs), f"-vet={checks}")
        inputs.check()
        kept.write_bytes(msgspec.json.encode(behaviour_warnings))
    return behaviour_warnings


def _ask(survey: Survey, vet: str) -> tuple[BehaviourWarning, ...]:
    behaviour_warnings = []
    if _can_build_as_the_user(survey):
        if vet == "-vet=" and _is_cleared_by_vet(survey):
            return ()
        seen, options, settings = _build_of_the_user(survey, "plain")
        if not (said := _compile(survey, seen, [vet, *options], settings)):
            return ()
        if complaints := read_vet_complaints(said, survey.root):
            return (vet_warning(complaints),)
        if not (_NOT_THE_LABS_FAULT.search(said) or _is_only_for_raftkit(survey, said)):
            behaviour_warnings.append(refusal_warning(said, survey.toolchain.version))
    if vet == "-vet=off":
        return tuple(behaviour_warnings)
    # Go has not come as far as vet. With raftkit's go.mod it may.
    seen, mod = survey.overlay(survey.folder)
    said = _compile(survey, seen, [vet, "-modfile", str(mod)], {})
    if complaints := read_vet_complaints(said, survey.root):
        behaviour_warnings.append(vet_warning(complaints))
    return tuple(behaviour_warnings)


def _can_build_as_the_user(survey: Survey) -> bool:
    """Whether the user's ``go test`` gets the same files and language. Otherwise a refusal here proves nothing."""
    toolchain, own_workspace = survey.toolchain, survey.root / "go.work"
    workspaces = filter(os.path.isfile, workspace_places(survey.root))
    needs_outside = not (survey.root / "go.mod").is_file() or any(
        file != own_workspace for file in workspaces
    )
    heads = (head_of(read_text(Path(file))) for file in survey.inputs.states if file.endswith(".go"))
    return not (
        _OF_OTHER_FILES & toolchain.flags.keys()
        or toolchain.settings.get("GOEXPERIMENT")
        or (survey.isolate and needs_outside)
        or any('"C"' in head for head in heads)  # raftkit calls no C compiler
    )


def _is_cleared_by_vet(survey: Survey) -> bool:
    """Whether ``go vet`` proves that ``go test`` would accept the package."""
    toolchain, checks = survey.toolchain, _usual_checks(survey.toolchain)
    if survey.isolate or toolchain.plain_flags or not checks:
        return False
    texts = (read_text(Path(file)) for file in survey.inputs.states if file.endswith(".go"))
    if any(map(needs_compiler, texts)) or source_files(survey.package, "*.s"):
        return False
    seen, options, settings = _build_of_the_user(survey, "vet")
    _, flags = _build_flags(survey, seen)
    arguments = [*flags, *options, _package_argument(survey)]
    survey.list_build(["-test", *arguments], seen, settings)
    return run_go([toolchain.go, "vet", *checks, *arguments], survey.root, settings) == (0, "")


def _usual_checks(toolchain: Toolchain) -> list[str]:
    """Return the checks that ``go test`` asks of vet, such as ``-printf``. Only Go's source lists them."""
    text = read_text(toolchain.root / "src/cmd/go/internal/test/test.go")
    table = text.partition("var defaultVetFlags = []string{")[2].partition("\n}")[0]
    return re.findall(r'^\t"(-[^"]+)",', table, re.MULTILINE)


def _is_only_for_raftkit(survey: Survey, said: str) -> bool:
    """Whether a package has no tests, and lacks what raftkit supplies: an adapter has no labrpc, and no Persister."""
    lacks_a_part = lacks_module(said) or "undefined" in said or not (survey.root / "go.mod").is_file()
    return lacks_a_part and not source_files(survey.package, "*_test.go")


def _build_of_the_user(survey: Survey, step: str) -> tuple[Replacements, list[str], dict[str, str]]:
    """Return the files, options and variables of the user's own ``go test``. Each step has its own folder."""
    toolchain, folder = survey.toolchain, survey.folder / step
    folder.mkdir()
    settings, options = survey.module_settings | {"GOFLAGS": toolchain.plain_flags}, list[str]()
    if not survey.isolate:
        settings |= {name: toolchain.settings.get(name, "") for name in ("GO111MODULE", "GOPATH")}
    if toolchain.flags.get("mod") == "mod" and (survey.root / "go.mod").is_file():
        for name in ("go.mod", "go.sum"):  # with -mod=mod Go corrects these, so it gets copies
            is_readable = str(survey.root / name) in survey.inputs.states
            (folder / name).write_text(read_text(survey.root / name) if is_readable else "", encoding="utf-8")
        options += ["-modfile", str(folder / "go.mod")]
    return Replacements(folder), options, settings


def _compile(survey: Survey, seen: Replacements, options: list[str], settings: dict[str, str]) -> str:
    """Compile and vet the package's tests; return what Go says if it refuses them."""
    toolchain, program = survey.toolchain, str(survey.folder / "tests")
    clock, flags = _build_flags(survey, seen)
    command = [toolchain.go, "test", "-c", *flags, *options, "-o", program, _package_argument(survey)]
    library = seen.below(toolchain.root / "src") if survey.isolate else None
    code, said = run_build(command, survey, seen, clock, library, settings=settings)
    return seen.with_original_paths(said, survey.root) if code else ""


def _package_argument(survey: Survey) -> str:
    return f"./{survey.package.relative_to(survey.root).as_posix()}"


def _build_flags(survey: Survey, seen: Replacements) -> tuple[Clock, list[str]]:
    """Return the clock and the flags with which a build finds Go's library compiled."""
    clock = _use_compiled_library(survey, seen)
    return clock, [*program_flags(survey.toolchain, clock), NOT_OPTIMIZED, "-overlay", str(seen.save())]


def _use_compiled_library(survey: Survey, seen: Replacements) -> Clock:
    """Let the build see Go's library as a world does, which saves a minute; return the clock that it is built for."""
    toolchain = survey.toolchain
    if not toolchain.root.is_relative_to(toolchain.module_cache):  # Go lets nothing there be replaced
        with suppress(ContractError):  # `gotest --real` works with a release whose library is not known
            check_toolchain(toolchain)
            patch_virtual_time(seen, toolchain)
            return Clock.VIRTUAL
    return Clock.REAL


# This part reads why ``go test -c`` has refused a lab, and words that as a warning. What Go says is untrusted.

LONGEST_QUOTE = 280
"""Four rows of the screen."""
_COMPLAINT = re.compile(r"(?P<file>\S.*?\.(?:go|s)):(?P<line>\d+):(?:\d+:)? (?P<text>.*)")
_TOO_NEW = re.compile(r" requires go[\d.]+ or later \(module is ")
_ADVICE_BY_WORDS = {
    "-lang was set": "raise the go line of go.mod; if your course grades with its own go.mod, avoid that feature",
    "go.mod file not found": "a lab without go.mod needs GO111MODULE=off, and GOPATH set to the folder above src",
}
_USUAL_ADVICE = "run go test in the package's folder, and correct what it reports"


def read_vet_complaints(said: str, root: Path) -> list[str]:
    """Return vet's complaints about the lab's files in the output of a build, each as ``raft/raft.go:12: text``."""
    # The compiler's errors stand under `# lab/raft`. Above those of vet, Go adds the line `# [lab/raft]`.
    sections = re.findall(r"^# \[.*((?:\n(?!# ).*)*)", said, re.MULTILINE)
    found = filter(None, map(_COMPLAINT.fullmatch, "".join(sections).split("\n")))
    # raftkit raises a version as old as `go 1.15`, for which vet does not look for functions that are too new.
    return [
        f"{each['file']}:{each['line']}: {each['text']}"
        for each in found
        if isfile(root / each["file"]) and not (_TOO_NEW.search(each["text"]) and has_raised_go_line(root))
    ]


def vet_warning(complaints: Sequence[str]) -> BehaviourWarning:
    """Word the first complaint, and count the others."""
    (place, _, text), others = complaints[0].partition(": "), len(complaints) - 1
    more = (
        f" ({pluralize(others, 'more mistake')}, the next at {complaints[1].partition(': ')[0]})"
        if others
        else ""
    )
    return BehaviourWarning(
        kind="VetFinding",
        summary=f"go vet finds a mistake at {place}, so go test would fail",
        expected="go test runs some go vet checks first, and runs no tests if they fail",
        observed=shorten(text, LONGEST_QUOTE) + more,
        advice="correct that line, even if it only prints debug output",
        at_ns=0,
    )


def refusal_warning(said: str, version: str) -> BehaviourWarning:
    """Quote Go's first complaint. It stands in the summary, because a screen with failures shows no more."""
    # A complaint goes on in indented lines, or after a colon: `go: errors parsing go.mod:`.
    first = re.split(r"(?<!:)\n(?=\S)", compiler_errors(said).strip())[0]
    return BehaviourWarning(
        kind="GoTestRefuses",
        summary=f"go test would refuse this lab: {shorten(' '.join(first.split()), LONGEST_QUOTE)}",
        expected="a lab that also builds without raftkit",
        observed=f"with your files and settings, `go test -c` of {version} fails",
        advice=next((advice for words, advice in _ADVICE_BY_WORDS.items() if words in first), _USUAL_ADVICE),
        at_ns=0,
    )
