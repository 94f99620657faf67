"""Mistakes of the first hours: each is told in its own words, at its line."""

from pathlib import Path

import pytest

from raftkit.errors import ContractError
from raftkit.model import Limits, Result
from raftkit.report.failure.short_failure import short_report
from raftkit.report.reported_result import ReportedResult
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.worlds.python import check_implementation

ROOT = Path(__file__).parents[2]
REFERENCE = ROOT / "impls" / "reference" / "raft.py"


def write(folder: Path, old: str = "", new: str = "") -> Path:
    """The reference with one mistake."""
    text = REFERENCE.read_text()
    assert old in text
    file = folder / "raft.py"
    file.write_text(text.replace(old, new, 1) if old else text)
    return file


def run(file: Path) -> Result:
    """An election."""
    return run_and_explain(
        RunRequest(
            suite=str(ROOT / "suites" / "2A.yaml"),
            test="TestInitialElection2A",
            implementation=str(file),
            seed=1,
            limits=Limits(),
        )
    )


def paragraph(result: Result, file: Path) -> str:
    """What the console says."""
    return "\n".join(short_report(ReportedResult(result=result, repeat="…", implementation=str(file)), 400))


def test_a_lock_that_is_taken_twice_is_shown_where_it_is_taken_again(tmp_path: Path) -> None:
    """The thread that holds it is named, not one of those that wait behind it."""
    file = write(
        tmp_path,
        "        last = self.log.last_index\n",
        "        with self._lock:\n            last = self.log.last_index\n",
    )
    said = paragraph(run(file), file)

    assert "Deadlock: thread 'ticker' of S0 waits for a lock that it already holds" in said
    line = file.read_text().splitlines().index("            last = self.log.last_index")
    assert f"raft.py:{line} in _request_votes" in said
    assert "do not take it a second time" in said


def test_a_target_that_is_called_and_not_passed_to_its_thread(tmp_path: Path) -> None:
    """An RLock would hide the deadlock, and the calls would still be made one after another."""
    file = write(
        tmp_path,
        "target=self._run_call, args=(peer, method, args, on_reply)",
        "target=self._run_call(peer, method, args, on_reply)",
    )
    said = paragraph(run(file), file)

    assert "is called, not passed to the thread: write target=self._run_call," in said
    assert "RLock" not in said


@pytest.mark.slow
def test_a_forgotten_await_in_a_loop_ends_the_test_at_once(tmp_path: Path) -> None:
    """The loop never waits, and would be at it for minutes."""
    file = write(
        tmp_path,
        "        with self._lock:\n            while not self._is_dead:\n",
        "        import asyncio\n        while True:\n            asyncio.sleep(0.1)\n"
        "        with self._lock:\n            while not self._is_dead:\n",
    )
    result = run(file)

    assert result.failure is not None
    assert result.failure.kind == "NeverAwaited"
    assert "'sleep' was called 100 times and never awaited" in result.failure.summary
    assert "in _run_ticker" in paragraph(result, file)


def test_a_misspelt_handler_is_guessed(tmp_path: Path) -> None:
    """Whichever of the two is wrong."""
    result = run(write(tmp_path, "def request_vote(", "def requst_vote("))
    assert "no RPC handler 'request_vote'; did you mean 'requst_vote'?" in result.reason


def test_a_file_that_hides_a_module_of_pythons_is_named(tmp_path: Path) -> None:
    """``random.py`` beside the implementation."""
    (tmp_path / "random.py").write_text("class Dice: ...\n")
    result = run(write(tmp_path))
    assert "random.py hides Python's own random: give it another name" in result.reason


def test_a_missing_package_comes_with_the_command_that_installs_it_where_it_is_looked_for(
    tmp_path: Path,
) -> None:
    """And not with advice on files."""
    with pytest.raises(ContractError) as missing:
        check_implementation(str(write(tmp_path, "import random", "import no_such_package\nimport random")))
    assert "\npip install no_such_package" in missing.value.advice


def test_what_is_printed_and_where_it_would_stop_is_not_lost_silently(tmp_path: Path) -> None:
    """Lines are counted, and breakpoint() says how it works."""
    result = run(
        write(
            tmp_path,
            "        self._is_dead = False\n",
            "        self._is_dead = False; print(1); breakpoint()\n",
        )
    )
    assert result.printed_lines == 3
    assert result.warnings == ("breakpoint() was ignored: use `raftkit test -s` to stop there",)


@pytest.mark.parametrize(
    ("line", "advice"),
    [
        ("from raft.node import Node", "rename the file"),
        ("from raft import node", "rename the file"),
        ("from importlib.metadata import version; version('copied')", "install the library"),
    ],
)
def test_a_library_beside_the_file_is_not_called_absent(tmp_path: Path, line: str, advice: str) -> None:
    (tmp_path / "raft").mkdir()
    (tmp_path / "raft" / "node.py").write_text("class Node: ...")
    (tmp_path / "raft.py").write_text(line)
    with pytest.raises(ContractError) as refused:
        check_implementation(str(tmp_path / "raft.py"))
    assert advice in refused.value.advice
