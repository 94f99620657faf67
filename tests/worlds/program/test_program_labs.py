"""Rafts in other languages pass the lab, the smallest one its first part, and a seed repeats their runs."""

import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path

import pytest

from raftkit.model import Result, Verdict

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[3]
PAGE = ROOT / "docs/reference/protocol.md"
ELECTIONS = ROOT / "docs/examples/elections"
JAVASCRIPT = ROOT / "impls/javascript/raft.js"
ONE_OF_EACH_PART = ("TestReElection2A", "TestBackup2B", "TestPersist22C", "TestSnapshotInstallCrash2D")
FEW_RESTARTS = ("TestReElection2A", "TestBackup2B", "TestPersist12C", "TestSnapshotInstall2D")
"""Each start of node takes a quarter of a second."""
RunLab = Callable[..., Result]


@pytest.mark.nightly
@pytest.mark.parametrize("test", FEW_RESTARTS)
@pytest.mark.skipif(shutil.which("node") is None, reason="node is not installed")
def test_javascript_passes(run_lab: RunLab, test: str) -> None:
    result = run_lab(JAVASCRIPT, test)
    assert result.verdict is Verdict.PASSED, result.reason
    assert result.not_judged == ()


@pytest.mark.nightly
@pytest.mark.parametrize("test", ONE_OF_EACH_PART)
def test_rust_passes(run_lab: RunLab, rust_raft: Path, test: str) -> None:
    result = run_lab(rust_raft, test)
    assert result.verdict is Verdict.PASSED, result.reason
    assert result.not_judged == ()


def test_a_seed_repeats_a_run_and_another_gives_another(run_lab: RunLab, rust_raft: Path) -> None:
    """Of a program that takes time and chance from its events."""
    digests = [run_lab(rust_raft, "TestReElection2A", seed).trace_digest for seed in (1, 1, 2)]
    assert digests[0] == digests[1] != digests[2]


def test_the_smallest_example_elects_leaders(run_lab: RunLab) -> None:
    result = run_lab(ELECTIONS, "TestReElection2A")
    assert result.verdict is Verdict.PASSED, result.reason


def test_the_page_shows_what_the_example_writes() -> None:
    """Each line after an arrow to the left is its answer."""
    events = re.findall(r"^→ (.*)$", PAGE.read_text(), re.MULTILINE)
    answers = re.findall(r"^← (.*)$", PAGE.read_text(), re.MULTILINE)
    done = subprocess.run([ELECTIONS], input="\n".join(events), capture_output=True, text=True, timeout=60)
    assert done.stdout.splitlines() == answers
