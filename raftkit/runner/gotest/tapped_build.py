"""Builds the twin of a test program whose runs the oracles can read. Checks and explanations share it."""

from dataclasses import replace
from functools import partial
from pathlib import Path
from tempfile import mkdtemp

from raftkit.contract import Location, has_make
from raftkit.course.editions import shared_name
from raftkit.errors import ContractError
from raftkit.model import Clock, Layer, RunMode
from raftkit.report.screen.terminal import say
from raftkit.runner.gotest.build import BuiltProgram, Package, build_tests
from raftkit.runner.gotest.check_names import all_checks
from raftkit.runner.gotest.labs import WITHOUT_RAFT, raft_beside
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.support.text import sanitize_line, shorten
from raftkit.worlds.go import Replacements, Survey, put_taps, recorder_flags
from raftkit.worlds.messages import SourceLoaded

NOT_COMPILED = "the lab does not compile with the code that raftkit adds to record messages"


def with_tapped_twin(program: GoTestProgram, package: Package, mode: RunMode) -> GoTestProgram:
    """Return a program with its twin, or else with why there is none and which checks that costs.

    The twin lies beside the program, where its tests find their data.

    Raises:
        ContractError: It cannot be built, and the mode asks that every run is checked.
    """
    raft = raft_beside(package)
    if shared_name(package.folder.name) in WITHOUT_RAFT or raft is None or not has_make(raft.path.parent):
        why = "these tests do not use a Raft with a Make function"
        if mode.checks_rules:
            say([(f"warning: no rules are checked, because {why}", "yellow")])
        if raft is None or shared_name(package.folder.name) in WITHOUT_RAFT:
            return replace(program, why_untapped=why)  # without a Raft, there is nothing to skip
        return replace(program, why_untapped=why, skipped_checks=all_checks())
    if mode.clock is Clock.REAL:
        raise ContractError(
            "this tester runs only in real time, where raftkit cannot check rules",
            advice="leave out --oracles all",
        )

    build = partial(build_with_taps, package, mode, raft, program.path.parent)
    try:
        try:
            built, sources = build(Layer.RAFT)
        except ContractError:  # its messages can still be checked
            built, sources = build(None)
        moved = built.path.replace(program.path.with_name("tapped"))
        return replace(program, tapped=BuiltProgram(moved, built.files), sources=sources)
    except ContractError as error:
        said = sanitize_line(compiler_quote(error))
        if mode.checks_rules:
            raise ContractError(NOT_COMPILED, found=said, advice="leave out --oracles all") from None
        say([(f"warning: Raft's rules are not checked, because {NOT_COMPILED}: {said}", "yellow")])
        return replace(program, why_untapped=NOT_COMPILED, skipped_checks=all_checks())


def compiler_quote(error: ContractError) -> str:
    """Return the beginning of what the compiler has said, in one line."""
    return shorten(" ".join(error.found.split()), 200)


def build_with_taps(
    package: Package, mode: RunMode, raft: Location, parent: Path, layer: Layer | None, *, reuse: bool = True
) -> tuple[BuiltProgram, tuple[SourceLoaded, ...]]:
    """Build a program that can record a layer, in a new folder below ``parent``. Return it, and that layer's files.

    Raises:
        ContractError: It does not compile.
    """
    sources: list[SourceLoaded] = []

    def add_taps(seen: Replacements, survey: Survey, files: list[Path]) -> None:
        sources[:] = put_taps(
            seen, survey, files, raft, records=layer is not None, records_service=layer is Layer.SERVICE
        )

    folder = Path(mkdtemp(prefix="tapped-", dir=parent))
    flags = recorder_flags(package.root, raft.path.parent) if layer is Layer.RAFT else []
    built = build_tests(package, mode, folder, add_taps, reuse=reuse, flags=flags)
    return built, tuple(sources)
