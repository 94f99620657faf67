"""The network and the persister get their calls of the timing package, however their source is laid out."""

import pytest
from go_reading import parsed

from raftkit.runner.gotest import timing

NETWORK = """package labrpc
func (e *ClientEnd) Call(
	method string, args interface{}, reply interface{},
) bool { req := e.send(method, args)
	%s
}
"""


def calls(insertions):
    return [text for _, text in insertions]


def test_a_head_of_several_lines_and_a_statement_after_the_reply():
    (file,) = parsed(NETWORK % "rep := <-req.replyCh; return rep.ok")
    assert calls(timing._before_encoding(file)) == ["raftkit_timing.Requesting();"]
    assert calls(timing._in_network(file, has_daemons=False)) == [
        "defer raftkit_timing.Answered(method, reply);",
        "; raftkit_timing.Travel()",
    ]


@pytest.mark.parametrize(
    "receive",
    [
        "if rep := <-req.replyCh; rep.ok { return true }",
        "select { case rep := <-req.replyCh: return rep.ok }",
    ],
)
def test_no_call_is_added_where_go_allows_no_statement(receive):
    (file,) = parsed(NETWORK % receive)
    assert "; raftkit_timing.Travel()" not in calls(timing._in_network(file, has_daemons=False))


@pytest.mark.parametrize(
    ("parameters", "count"), [("state, snapshot []byte", 1), ("state []byte", 1), ("state string", 0)]
)
def test_a_save_is_measured_by_its_first_bytes(parameters, count):
    (file,) = parsed(f"package raft\nfunc (p *Persister) Save({parameters}) {{}}")
    assert calls(timing._in_persister(file)) == ["raftkit_timing.Saved(len(state));"] * count
