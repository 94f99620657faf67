"""Two commands never write one journal: the second is refused while the first holds the folder's lock."""

from contextlib import ExitStack
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import run
from raftkit.sessions.batch.record.batch_folder import lock_folder

STRESS = ["stress", "TestInitialElection2A", "--impl", "reference", "-j", "1", "-n", "1", "-o", "out"]
EXPLORE = ["explore", "2A", "--impl", "reference", "--servers", "2", "--faults", "0", "-j", "1"]


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    "command",
    [
        STRESS,
        ["chaos", "--impl", "reference", "-n", "1", "-o", "out"],
        ["bisect", "reference", "skeleton", "TestInitialElection2A", "-n", "1", "-o", "out"],
        ["perf", "--impl", "reference", "-n", "1", "-o", "out"],
        ["zoo", "forgets_its_log", "-o", "out"],
    ],
    ids=lambda command: command[0],
)
def test_a_new_run_is_refused_in_a_locked_folder(
    command: list[str], capsys: pytest.CaptureFixture[str]
) -> None:
    with ExitStack() as stack:
        lock_folder(Path("out"), stack, "test")
        assert run(command) == 4
    assert " is running in out\n" in capsys.readouterr().err
    assert [file.name for file in Path("out").iterdir()] == [".lock"]


@pytest.mark.slow
def test_a_run_is_resumed_only_once_at_a_time() -> None:
    assert run_raftkit(*STRESS).returncode == 0
    resume = ["stress", "--resume", "out", "-n", "2", "-j", "1"]
    with ExitStack() as stack:
        lock_folder(Path("out"), stack, "test")
        refused = run_raftkit(*resume)
    assert (refused.returncode, "another raftkit command is running in out" in refused.stderr) == (4, True)
    assert "1 run done already" in run_raftkit(*resume).stdout


@pytest.mark.nightly
def test_a_second_search_leaves_the_journal_of_the_first_alone() -> None:
    """A new search runs without a journal; --resume is refused."""
    assert run_raftkit(*EXPLORE).returncode == 0
    (journal,) = Path(".raftkit/explore").glob("*.jsonl")
    journal.write_text("of the first search")
    with ExitStack() as stack:
        lock_folder(journal.parent, stack, "test")
        assert run_raftkit(*EXPLORE).returncode == 0
        refused = run_raftkit(*EXPLORE, "--resume")
    assert (refused.returncode, "another search is running" in refused.stderr) == (4, True)
    assert journal.read_text() == "of the first search"
