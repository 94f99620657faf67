"""One child for all tests of a file: it is what runs a test for ``raftkit test``."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from go_runs import Run
from variants import LIMITS, ROOT

from raftkit.model import USUAL_MODE, Limits, Result, RunMode
from raftkit.runner import RunRequest
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient


@pytest.fixture(scope="module")
def child() -> Iterator[RunnerClient]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("VERBOSE", "2")
        child = RunnerClient()
        yield child
        child.close()


@pytest.fixture
def run(child: RunnerClient, tmp_path: Path) -> Run:
    """Run a test against a lab; its trace is ``trace.jsonl`` in the test's folder."""

    def run(
        lab: Path,
        test: str,
        seed: int = 1,
        mode: RunMode | None = None,
        limits: Limits = LIMITS,
        **conditions,
    ) -> Result:
        mode = mode or USUAL_MODE
        request = RunRequest(
            suite=str(ROOT / "suites" / f"{test[-2:]}.yaml"),
            test=test,
            implementation=child.check(
                str(lab), isolate=mode.isolate, replace_persister=mode.replace_persister
            ),
            seed=seed,
            limits=limits,
            trace_file=str(tmp_path / "trace.jsonl"),
            mode=mode,
        )
        return child.run(request.under(**conditions), RunInfo(part=test[-2:], title=test, servers=0))

    return run
