"""A program behind --isolate: it runs as it does without, and sees and starts nothing else."""

from collections.abc import Iterator
from pathlib import Path

import pytest

from raftkit.errors import RunFailed
from raftkit.model import Limits
from raftkit.runner.child.watchdog import Watchdog
from raftkit.worlds.messages import CreateServer, LogLine
from raftkit.worlds.program import LockedProgram, ProgramWorld
from raftkit.worlds.sandbox import Level, isolation_here

pytestmark = pytest.mark.skipif(
    isolation_here().level is not Level.SEALED, reason="this machine does not seal processes"
)
LIMITS = Limits()
PROGRAM = """#!/bin/sh
while read -r event; do
    read -r line < beside.txt && echo "$line" >&2
    read -r line < %s || echo "nothing there" >&2
    echo '{"type":"done"}'
done
"""


STARTS_ANOTHER = "#!/bin/sh\nread -r event\ncat beside.txt\n"


@pytest.fixture(params=[PROGRAM])
def world(request: pytest.FixtureRequest, tmp_path: Path) -> Iterator[ProgramWorld]:
    """A program with a file beside it, and another file elsewhere."""
    (tmp_path / "own").mkdir()
    (tmp_path / "own/beside.txt").write_text("beside\n")
    (tmp_path / "elsewhere.txt").write_text("elsewhere\n")
    program = tmp_path / "own/program"
    program.write_text(request.param.replace("%s", str(tmp_path / "elsewhere.txt")))
    program.chmod(0o755)
    world = ProgramWorld(
        lambda: LockedProgram(program, (), LIMITS, lambda now, sample: Watchdog(LIMITS, now, sample)), seed=1
    )
    yield world
    world.close()


def test_it_reads_its_own_folder_and_nothing_else(world: ProgramWorld) -> None:
    world.send(CreateServer(0, 0, 1, 1, b"", b""))
    log = [output.text for output in world.run_until(0).outputs if isinstance(output, LogLine)]
    assert "beside" in log
    assert "nothing there" in log
    assert "elsewhere" not in log


@pytest.mark.parametrize(
    "world", ["#!/bin/sh\nexec >&-\nread -r event\nread -r event\n"], indirect=True, ids=["closes"]
)
def test_a_closed_stdout_is_named(world: ProgramWorld) -> None:
    world.send(CreateServer(0, 0, 1, 1, b"", b""))
    with pytest.raises(RunFailed, match="the program closed its stdout"):
        world.run_until(0)


@pytest.mark.parametrize("world", [STARTS_ANOTHER], indirect=True)
def test_it_cannot_start_another_program(world: ProgramWorld) -> None:
    world.send(CreateServer(0, 0, 1, 1, b"", b""))
    with pytest.raises(RunFailed) as caught:
        world.run_until(0)
    assert caught.value.failure.kind == "ProgramEnded"
    assert "fork" in caught.value.failure.details
