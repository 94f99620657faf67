"""``kill`` of an ``AsyncAdapter`` may use what ``open`` has made."""

from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain

ADAPTER = """
import asyncio
from raftkit.contract.async_adapter import AsyncAdapter

class Raft(AsyncAdapter):
    kinds = ("vote",)

    async def open(self):
        await asyncio.sleep(0.1)
        self.worker = asyncio.create_task(self._work())

    async def _work(self):
        while True:
            await asyncio.sleep(0.05)

    async def step(self, sender, kind, message): ...
    async def propose(self, command): ...
    def state(self): return 0, False

    {prefix}def kill(self):
        super().kill()
        self.worker.{ending}()
"""
DURING_OPEN, AFTER_OPEN = "{sleep: 10ms}", "{sleep: 1s}"


def run(folder: Path, steps: str, prefix: str = "", ending: str = "cancel") -> Result:
    suite, adapter = folder / "mine.yaml", folder / "raft.py"
    suite.write_text(f"part: mine\ntests:\n  TestIt:\n    servers: 1\n    steps: [{steps}]\n")
    adapter.write_text(ADAPTER.format(prefix=prefix, ending=ending))
    return run_and_explain(
        RunRequest(
            suite=str(suite),
            test="TestIt",
            implementation=str(adapter),
            seed=1,
            limits=Limits(),
            mode=USUAL_MODE,
        )
    )


@pytest.mark.parametrize("prefix", ["", "async "], ids=["function", "coroutine"])
@pytest.mark.parametrize(
    "steps",
    [f"{DURING_OPEN}, {{crash: 0}}, {AFTER_OPEN}", DURING_OPEN, AFTER_OPEN],
    ids=["crash", "end-of-test", "later"],
)
def test_kill_finds_what_open_makes_and_ends_it(steps: str, prefix: str, tmp_path: Path) -> None:
    result = run(tmp_path, steps, prefix)
    assert (result.verdict, result.warnings) == (Verdict.PASSED, ()), result.reason


@pytest.mark.parametrize("steps", [DURING_OPEN, AFTER_OPEN])
def test_a_task_that_kill_does_not_end_is_still_found(steps: str, tmp_path: Path) -> None:
    (warning,) = run(tmp_path, steps, ending="done").warnings
    assert warning.endswith("cancel it in kill()")


def test_an_error_in_kill_is_still_reported(tmp_path: Path) -> None:
    assert (
        "has no attribute 'stop'"
        in run(tmp_path, f"{AFTER_OPEN}, {{crash: 0}}, {AFTER_OPEN}", ending="stop").reason
    )
