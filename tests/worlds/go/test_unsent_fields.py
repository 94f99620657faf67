"""A field of a message with a small first letter is never sent: the course's labgob says so, and so does raftkit."""

from pathlib import Path

import pytest
from go_reading import reader

from raftkit.course.go.unsent_fields import unsent_fields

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
