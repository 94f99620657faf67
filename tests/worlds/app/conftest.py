from contextlib import closing

import pytest

from raftkit.runner.child.client import RunnerClient


@pytest.fixture(scope="module")
def child():
    with closing(RunnerClient()) as client:
        yield client
