"""Go's runtime stops at some later use of its timers if one of them was copied."""

import pytest
from go_reading import reader

from raftkit.explain.failure import explain
from raftkit.model import Failure, Result, Verdict


def explained(folder, statement, message):
    (folder / "raft.go").write_text(f"package raft\n\nfunc Make() {{\n\t{statement}\n}}\n")
    failure = Failure(kind="FatalError", summary="", variant=message)
    result = Result(id="T", part="2A", title="", verdict=Verdict.CRASHED, seed=1, failure=failure)
    return explain(result, [], go_package=reader().package(folder))[0].failure


@pytest.mark.parametrize("message", ["bad ts", "ts set in timer"])
def test_the_copy_is_marked(message, tmp_path):
    failure = explained(tmp_path, "rf.alarm = *time.NewTimer(wait)", message)
    assert (failure.explanation.cause, failure.code.function, failure.code.line) == (
        "copied_timer",
        "Make",
        4,
    )


@pytest.mark.parametrize(
    ("statement", "message"),
    [
        ("rf.alarm = time.NewTimer(wait)", "bad ts"),
        ("rf.alarm = *time.NewTimer(wait)", "concurrent map writes"),
    ],
)
def test_a_pointer_or_another_error_has_no_such_cause(statement, message, tmp_path):
    assert explained(tmp_path, statement, message).code is None
