"""The sound designs of ``impls/sound`` pass: the lab's tests by a sample, the storms, and every oracle."""

import shutil
from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Limits, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import suites_dir

pytestmark = pytest.mark.slow

DESIGNS = Path(__file__).parents[3] / "impls" / "sound"
SAMPLE = [
    ("2A.yaml", "TestReElection2A"),
    ("2B.yaml", "TestRejoin2B"),
    ("2B.yaml", "TestConcurrentStarts2B"),
    ("2C.yaml", "TestPersist12C"),
    ("2D.yaml", "TestSnapshotInstallCrash2D"),
    ("storm.yaml", "TestCrashStorm"),
]
"""What 2A-2D and the storms ask for, at a tenth of their cost; ``raftkit test --impl impls/sound/NAME.py`` has all."""


SOUND = sorted({*DESIGNS.glob("*.py")} - {*DESIGNS.glob("reference*.py")})
WITH_EXTRA_RPC = """
import inspect
import threading
import time

from {design} import Raft as Design


class Raft(Design):
    is_pinging = True

    if inspect.iscoroutinefunction(Design.kill):

        async def kill(self):
            self.is_pinging = False
            await super().kill()

    else:

        def kill(self):
            self.is_pinging = False
            super().kill()

    def __init__(self, peers, me, persister, apply_ch, **options):
        super().__init__(peers, me, persister, apply_ch, **options)
        threading.Thread(target=self.run_pings, args=(peers, me), daemon=True).start()

    def run_pings(self, peers, me):
        count = 0
        while self.is_pinging:
            count += 1
            if count % len(peers) != me:
                call = peers[count % len(peers)].call
                threading.Thread(target=call, args=("ping", {{"from": me, "count": count}}), daemon=True).start()
            time.sleep(0.15)

    def ping(self, args):
        return {{"state": "alive", "count": args["count"]}}
"""


@pytest.mark.parametrize("design", SOUND, ids=lambda path: path.stem)
def test_a_sound_design_is_never_failed(design: Path) -> None:
    """Nor does any of them turn a run vacuous."""
    assert_passes(design)


@pytest.mark.sweep(
    by=[lambda design: design.stem if design.stem.startswith(("an", "asks_how", "fe", "se")) else ""]
)
@pytest.mark.parametrize("design", sorted(DESIGNS.glob("*.py")), ids=lambda path: path.stem)
def test_an_unrelated_rpc_fails_no_sound_design(design, tmp_path):
    shutil.copytree(DESIGNS, tmp_path, dirs_exist_ok=True)
    (tmp_path / "raft.py").write_text(WITH_EXTRA_RPC.format(design=design.stem))
    assert_passes(tmp_path / "raft.py")


def test_a_commit_by_an_unknown_acknowledgement_passes_and_is_listed():
    suite, design = str(suites_dir() / "2C.yaml"), str(DESIGNS / "asks_how_far_followers_are.py")
    request = RunRequest(
        suite=suite, test="TestFigure8Unreliable2C", implementation=design, seed=1, limits=Limits()
    )
    result = run_and_explain(request)
    assert result.verdict is Verdict.PASSED, result.reason
    assert [skipped.oracles for skipped in result.not_judged] == [("commit_safety",)]


def assert_passes(design):
    for suite, test in SAMPLE:
        request = RunRequest(
            suite=str(suites_dir() / suite),
            test=test,
            implementation=str(design),
            seed=1,
            limits=Limits(),
            mode=USUAL_MODE,
        )
        result = run_and_explain(request)
        assert result.verdict is Verdict.PASSED, f"{test}: {result.reason}"
