"""A lab's stacks name the lines that a report quotes, so a grading must not trust them."""

from types import SimpleNamespace

import pytest

from raftkit import trace
from raftkit.course.go.text import WITHOUT_GO
from raftkit.report.failure.failure_layout import code_lines
from raftkit.runner.gotest.tracing.stacks import final_stacks, source_at
from raftkit.trace.history import RunHistory


@pytest.mark.parametrize("shows_source", [True, False])
def test_a_stack_gets_a_line_quoted_only_outside_a_grading(tmp_path, shows_source):
    (file := tmp_path / "checks/answers.go").parent.mkdir()
    file.write_text("const secret = 7\n")
    stack = f"goroutine 1 [running]:\nlab/checks.f()\n\t{file}:1 +0x1\n".encode()
    goroutine = SimpleNamespace(server=0, operation=0, request=0, is_test=False, stack=stack)
    run = SimpleNamespace(goroutines=[goroutine], layout=SimpleNamespace(servers=[], instances={}))
    history = RunHistory([trace.TestBegan(0, trace.SCHEMA_VERSION, "T", "", 1, 3, "reliable", "plain")])
    last = final_stacks(run, history, tmp_path, tmp_path / "raft", WITHOUT_GO, shows_source=shows_source).last
    shown = "\n".join(code_lines(source_at(last), "", "code ", 80))
    assert "answers.go:1" in shown
    assert ("secret" in last.text, "secret" in shown) == (shows_source, shows_source)
