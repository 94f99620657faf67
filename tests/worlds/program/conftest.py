"""Programs for tests: one that answers by a script, and a child that runs whole tests."""

import shutil
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from raftkit.model import USUAL_MODE, Limits, Result
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient

ROOT = Path(__file__).parents[3]


@pytest.fixture(scope="session")
def rust_raft(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The Raft in Rust, built."""
    if shutil.which("rustc") is None:
        pytest.skip("rustc is not installed")
    program = tmp_path_factory.mktemp("rust") / "raft"
    subprocess.run(["rustc", "-o", program, ROOT / "impls/rust/raft.rs"], check=True, timeout=120)
    return program


@pytest.fixture(scope="module")
def run_lab(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Callable[..., Result]]:
    """Run a test of the lab against a program."""
    child, folder = RunnerClient(), tmp_path_factory.mktemp("runs")

    def run(program: Path, test: str, seed: int = 1) -> Result:
        request = RunRequest(
            suite=str(ROOT / "suites" / f"{test[-2:]}.yaml"),
            test=test,
            implementation=child.check(str(program)),
            seed=seed,
            limits=Limits(),
            trace_file=str(folder / "trace.jsonl"),
            mode=USUAL_MODE,
        )
        return child.run(request, RunInfo(part=test[-2:], title=test, servers=0))

    yield run
    child.close()
