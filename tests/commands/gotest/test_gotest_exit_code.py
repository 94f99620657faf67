"""A test has passed only if its process has also ended well: a goroutine can panic after the test has returned."""

from pathlib import Path

import pytest

from raftkit.model import Limits, Verdict
from raftkit.runner.gotest.go_test_output import read_output
from raftkit.runner.gotest.process import ProcessResult
from raftkit.runner.gotest.verdict import Ending, judge

PANIC = "panic: send on closed channel\n\ngoroutine 7 [running]:\nmain.applier()\n\t/lab/raft.go:9 +0x1d\n"


def ending_after_a_pass(folder: Path, code: int, printed: str = "") -> Ending | None:
    (output := folder / "output").write_text(f"--- PASS: TestAgree2B (1.00s)\n{printed}")
    ended = ProcessResult(
        code=code,
        strike="",
        output=output,
        lab_ns=0,
        wall_seconds=0,
        cpu_seconds=0,
        notes={"end": ["PASS TestAgree2B"]},
    )
    return judge("TestAgree2B", ended, read_output(output), Limits(), folder)


def test_a_pass_with_exit_code_zero_is_a_pass(tmp_path: Path) -> None:
    assert ending_after_a_pass(tmp_path, 0) is None


@pytest.mark.parametrize(
    ("code", "printed"),
    [
        pytest.param(2, PANIC, id="panic"),
        pytest.param(1, "", id="os.Exit"),
        pytest.param(-11, "", id="signal"),
    ],
)
def test_a_process_that_dies_after_its_test_has_passed_has_crashed(
    tmp_path: Path, code: int, printed: str
) -> None:
    ending = ending_after_a_pass(tmp_path, code, printed)
    assert ending is not None
    assert ending.verdict is Verdict.CRASHED
