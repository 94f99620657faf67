"""A handout whose ticker is an empty loop is told that its election is not written."""

import pytest
from go_reading import reader

from raftkit.explain.failure import explain
from raftkit.model import CodeBasis, Failure, Result, Verdict

SOURCE = "package raft\n\nfunc (rf *Raft) ticker() {\n\tfor !rf.killed() {\n\t\t%s\n\t}\n}\n"


def explained(folder, body, rpcs=0):
    (folder / "raft.go").write_text(SOURCE % body)
    failure = Failure(
        kind="BusyLoop", summary="", details=f"raft.(*Raft).ticker(...)\n    {folder}/raft.go:4"
    )
    result = Result(id="T", part="2A", title="", verdict=Verdict.BUSY, seed=1, rpcs=rpcs, failure=failure)
    return explain(result, [], go_package=reader().package(folder))[0].failure


def test_an_empty_loop_is_not_written_yet(tmp_path):
    failure = explained(tmp_path, "// to be written")
    code = failure.code
    assert (failure.explanation.cause, code.basis, code.function, code.line) == (
        "no_request",
        CodeBasis.UNWRITTEN,
        "ticker",
        3,
    )


@pytest.mark.parametrize(("body", "rpcs"), [("rf.elect()", 0), ("", 4), ("for !rf.due() {}", 0)])
def test_a_loop_with_a_statement_or_beside_an_election_stays_a_busy_loop(body, rpcs, tmp_path):
    assert explained(tmp_path, body, rpcs).code is None
