"""Builds the twin of a test program whose runs the oracles can read."""

from pathlib import Path
from tempfile import mkdtemp

from raftkit.commands.gotest.build import Package, build_tests
from raftkit.commands.gotest.labs import WITHOUT_RAFT, raft_beside
from raftkit.contract import has_make
from raftkit.course.editions import shared_name
from raftkit.errors import ContractError
from raftkit.model import Clock, RunMode
from raftkit.report.terminal import say
from raftkit.support.text import sanitize_line, shorten
from raftkit.worlds.go import Replacements, Survey, put_taps


def build_tapped(package: Package, mode: RunMode, program: Path) -> Path | None:
    """Put it beside the program, where its tests find their data. Return None if there are no rules to check.

    Raises:
        ContractError: It cannot be built, and the mode asks that every run is checked.
    """
    raft = raft_beside(package)
    if shared_name(package.folder.name) in WITHOUT_RAFT or raft is None or not has_make(raft.path.parent):
        if mode.checks_rules:
            say(
                [
                    (
                        "warning: no rules are checked, because these tests use no Raft with a function Make",
                        "yellow",
                    )
                ]
            )
        return None
    if mode.clock is Clock.REAL:
        raise ContractError(
            "this tester runs only in real time, where raftkit cannot check rules",
            advice="leave out --oracles all",
        )

    def add_taps(seen: Replacements, survey: Survey, files: list[Path]) -> None:
        put_taps(seen, survey, files, raft, records=False)

    folder = Path(mkdtemp(prefix="tapped-", dir=program.parent))
    try:
        return build_tests(package, mode, folder, add_taps).replace(program.with_name("tapped"))
    except ContractError as error:
        why = "the lab does not compile with the code that raftkit adds to record messages"
        said = sanitize_line(shorten(" ".join(error.found.split()), 200))
        if mode.checks_rules:
            raise ContractError(why, found=said, advice="leave out --oracles all") from None
        say([(f"warning: Raft's rules are not checked, because {why}: {said}", "yellow")])
        return None
