"""The fields of a Go lab's ApplyMsg are read from its text."""

from pathlib import Path

import pytest

from raftkit.course.go.syntax import message_fields
from raftkit.course.go.text import outlines


@pytest.mark.parametrize(
    ("declaration", "fields"),
    [
        ("type ApplyMsg struct {\n\tCommand interface{}\n\tIndex, Term int\n}", {"Command", "Index", "Term"}),
        ("type ApplyMsg struct {\n\tIndex int\n\t// Snapshot []byte\n}", {"Index"}),
        ("type ApplyMsg struct {\n\tBase\n\tIndex int\n}", set()),
        ("type Entry struct {\n\tIndex int\n}", set()),
    ],
    ids=["plain", "comment", "embedded", "missing"],
)
def test_fields_are_named_only_if_all_are_known(declaration, fields):
    files = outlines({Path(): f"package raft\n\n{declaration}\n"})
    assert message_fields(files) == fields
