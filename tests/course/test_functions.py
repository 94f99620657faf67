"""Adding statements at the beginning of a Go function."""

from random import Random

import pytest
from go_reading import parsed

from raftkit.course.go.persister import find_function


@pytest.mark.slow
@pytest.mark.parametrize(
    ("declared", "parameters", "results"),
    [
        ("(command interface{}) (int, int, bool)", "command", "? ? ?"),
        ("(c any) (index, _ int, ok bool)", "c", "index ? ok"),
        ("(interface{}, chan int) *Raft", "? ?", "?"),
        ("(\n\ta, b int, // c, d\n\tf func(int, int),\n)", "a b f", ""),
        ("(more ...int) interface{}", "more", "?"),
    ],
)
def test_everything_gets_a_name_and_no_line_moves(declared: str, parameters: str, results: str) -> None:
    text = f"package raft\n// func (rf *Raft) Start() {{\nfunc (*Raft) Start{declared} {{\n\tbody()\n}}\n"
    (file,) = parsed(text)
    found = find_function([file], "Raft.Start")
    assert found is not None
    given = ["?" if name.startswith("raftkit") else name for name in (*found.parameters, "|", *found.results)]
    assert given == f"{parameters} | {results}".split()
    (file,) = parsed(file.edited(found.begin_with("first()")))
    after = file.declared["Raft.Start"]
    names = [each.name for each in (*after.receiver, *after.parameters, *after.results)]
    assert names == [found.receiver, *found.parameters, *found.results]
    assert [each.name for each in file.names_in(after.body, after.end)] == ["first", "body"]
    assert file.text.count("\n") == text.count("\n")


def test_broken_code_keeps_its_lines() -> None:
    words = ["\nfunc Make(", "(", ")", ") {", "{", "}", ",", "a", " ", "_", "\n", '"', "//", "chan "]
    files = parsed(*("package a\n" + "".join(Random(seed).choices(words, k=30)) for seed in range(200)))
    found = [function for file in files if (function := find_function([file], "Make"))]
    assert found
    for function in found:
        text = function.file.text
        assert function.file.edited(function.begin_with("first()")).count("\n") == text.count("\n"), text
