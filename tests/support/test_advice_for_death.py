"""What a user is told to look for after a process has died."""

import signal

import pytest

from raftkit.support.processes.abnormal_exit import advice_for_death


@pytest.mark.parametrize(
    ("code", "suspect"),
    [(-signal.SIGKILL, "ran out of memory"), (-signal.SIGSEGV, "a C module has crashed"), (7, "os._exit")],
)
def test_the_advice_follows_from_the_exit_code(code: int, suspect: str) -> None:
    assert suspect in advice_for_death(code)
