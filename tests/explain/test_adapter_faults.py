"""An adapter that raises, or passes no messages on is told so; a library that only elects no leader is not."""

import shutil

import pytest

from raftkit.model import Limits
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.support.paths import impls_dir, suites_dir

pytestmark = pytest.mark.slow


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
        ("self.node.step(", "self.node.stepp(", "adapter_raised"),
        ("self.node.step(sender, kind, message)", "self.node.step(sender, kind, {})", ""),
        ("self.send(server, kind, message)", "pass", "adapter_sends_nothing"),
        ("self.node.step(sender, kind, message)", "pass", "adapter_answers_nothing"),
        (
            "self.node.step(sender, kind, message)",
            "kind == 'vote' or self.node.step(sender, kind, message)",
            "",
        ),
    ],
)
def test_the_report_names_an_adapter_without_messages(tmp_path, old, new, cause):
    file = shutil.copytree(impls_dir() / "skeleton_adapter", tmp_path / "mine") / "raft.py"
    file.write_text(file.read_text().replace(old, new))
    explanation = first_test(file).failure.explanation
    assert (explanation.cause if explanation.cause.startswith("adapter_") else "") == cause
    assert explanation.is_final == cause.endswith("nothing")  # an instrumented run would call tick unwritten


LIBRARY = """
import time
def elect(ask):
    time.sleep(%s)
    try:
        ask()
    except Exception:
        elect(ask)
"""
ADAPTER = """
import threading, library
from raftkit.contract.adapter import Adapter
class Raft(Adapter):
    def open(self): threading.Thread(target=library.elect, args=[self.ask]).start()
    def ask(self): %s
    def tick(self): pass
    def step(self, sender, kind, message): self.send(sender, "vote", {})
    def state(self): return 1, False
"""


@pytest.mark.parametrize(
    ("ask", "pause", "error"),
    [
        ("self.cal()", 1, "AttributeError"),
        ("self.cal()", 0, "AttributeError"),  # the run ends with the library's RecursionError
        ("self.call(self.others[0], 'request_vote', {})['term']", 1, "KeyError"),
        ("raise TypeError", 1, ""),
        ("{}['saved term']", 1, ""),
    ],
)
def test_the_report_names_an_error_that_the_library_catches(tmp_path, ask, pause, error):
    (tmp_path / "library.py").write_text(LIBRARY % pause)
    (tmp_path / "raft.py").write_text(ADAPTER % ask)
    failure = first_test(tmp_path / "raft.py").failure
    assert failure.summary.startswith("the adapter raised an error") == bool(error)
    if error:
        assert failure.explanation.broken_by.startswith(f"The adapter raised {error}: ")
        assert (failure.code.line, failure.code.function) == (6, "ask")


def first_test(file):
    request = RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test="TestInitialElection2A",
        implementation=str(file),
        seed=1,
        limits=Limits(),
        trace_file=str(file.parent / "trace.jsonl"),
    )
    return run_and_explain(request)
