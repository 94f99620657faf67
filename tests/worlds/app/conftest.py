from contextlib import closing

import pytest

from raftkit.cli.commands import run
from raftkit.errors import ContractError
from raftkit.runner.child.client import RunnerClient


class ThriftyClient(RunnerClient):
    """Keeps its child after a refusal. A new one would import the app's packages again, for a second each time."""

    def _wait_for_answer(self, *arguments, **options):
        try:
            return super()._wait_for_answer(*arguments, **options)
        except ContractError as refusal:
            self._is_idle = True
            return refusal

    def _ask(self, *arguments):
        answer = super()._ask(*arguments)
        if isinstance(answer, ContractError):
            raise answer
        return answer


@pytest.fixture(scope="module")
def child():
    with closing(ThriftyClient()) as client:
        yield client


@pytest.fixture
def new_adapter(monkeypatch, capsys):
    """Run ``raftkit new --adapter .`` in a folder, and return its output."""

    def run_in(folder, exit_code=0):
        monkeypatch.chdir(folder)
        assert run(["new", "--adapter", "."]) == exit_code
        return capsys.readouterr().out

    return run_in
