"""An adapter that passes no messages on is told so; a library that only elects no leader is not."""

import shutil

import pytest

from raftkit.model import Limits
from raftkit.runner.request import RunRequest
from raftkit.runner.run_test import run_test
from raftkit.support.paths import impls_dir, suites_dir


@pytest.mark.parametrize(
    ("old", "new", "cause"),
    [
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
    request = RunRequest(
        suite=str(suites_dir() / "2A.yaml"),
        test="TestInitialElection2A",
        implementation=str(file),
        seed=1,
        limits=Limits(),
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    found = run_test(request).failure.explanation.cause
    assert (found if found.startswith("adapter_") else "") == cause
