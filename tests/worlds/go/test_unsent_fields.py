"""A field of a message with a small first letter is never sent: the course's labgob says so, and so does raftkit."""

from pathlib import Path

import pytest
from go_reading import reader

from raftkit.course.go.unsent_fields import unsent_fields
from raftkit.explain.failure import explain
from raftkit.model import Explanation, Failure, NotJudged, Result, Verdict
from raftkit.runner.explaining.rerun_limits import may_have_line

LAB = """package raft

type Raft struct {
	mu   sync.Mutex
	term int
}

type Entry struct {
	Term    int
	%s interface{} // the command
}

type Args struct {
	Term, Leader int
	Entries      []Entry
}

type Reply struct {
	Term int
	/* hint int */
}

type peer struct {
	next int
}

func (rf *Raft) Append(args *Args, reply *Reply) {}

func (rf *Raft) Note(p *peer, reply *Reply) {}

func (rf *Raft) send(p int) { rf.peers[p].Call("Raft.Append", &Args{}, &Reply{}) }
"""


@pytest.mark.parametrize(
    ("name", "warnings"),
    [
        (
            "command",
            (
                "raft.go:10: Entry.command is never sent: Go does not send fields whose names begin with a lowercase letter",
            ),
        ),
        ("Command", ()),
    ],
)
def test_small_letters_in_messages_are_told(tmp_path: Path, name: str, warnings: tuple[str, ...]) -> None:
    """What is not sent may have them: the server itself, or what a method that is no handler takes."""
    (tmp_path / "raft.go").write_text(LAB % name)
    assert tuple(map(str, unsent_fields(reader().package(tmp_path)))) == warnings


@pytest.mark.parametrize(
    ("name", "verdict", "is_cause"),
    [("command", Verdict.FAILED, True), ("note", Verdict.FAILED, False), ("command", Verdict.CRASHED, False)],
)
def test_a_field_of_figure_2_that_messages_lack_is_the_cause(
    tmp_path: Path, name: str, verdict: Verdict, is_cause: bool
) -> None:
    (tmp_path / "raft.go").write_text(LAB % name)
    failure = Failure(kind="AgreementFailed", summary="x", explanation=Explanation(source="", rule=""))
    blind = NotJudged(what="entries", instead="Term", oracles=("log_matching",), missing=("command",))
    result = Result(
        id="T", part="2B", title="", verdict=verdict, seed=1, failure=failure, not_judged=(blind,)
    )
    told = explain(result, [], go_package=reader().package(tmp_path))[0]
    if not is_cause:
        assert told == result
        return
    assert told.failure is not None
    assert told.failure.code is not None
    assert (told.failure.code.line, told.failure.code.headline) == (10, "Entry.command is never sent")
    assert not may_have_line(told.failure)
    assert told.not_judged[0].missing == ()
