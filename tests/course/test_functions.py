"""Adding statements at the beginning of a Go function."""

from pathlib import Path
from random import Random

import pytest

from raftkit.course.go.functions import find_function, functions
from raftkit.worlds.go import Replacements


def seen_with(text: str, folder: Path) -> tuple[Replacements, list[Path]]:
    seen = Replacements(folder)
    seen.put(folder / "raft.go", text)
    return seen, [folder / "raft.go"]


@pytest.mark.parametrize(
    ("declared", "parameters", "results"),
    [
        ("(command interface{}) (int, int, bool)", "command", "raftkitResult0 raftkitResult1 raftkitResult2"),
        ("(c any) (index, _ int, ok bool)", "c", "index raftkitResult1 ok"),
        ("(interface{}, chan int) *Raft", "raftkitGiven0 raftkitGiven1", "raftkitResult0"),
        ("(\n\ta, b int, // c, d\n\tf func(int, int),\n)", "a b f", ""),
        ("(more ...int) interface{}", "more", "raftkitResult0"),
    ],
)
def test_everything_gets_a_name_and_no_line_moves(
    declared: str, parameters: str, results: str, tmp_path: Path
) -> None:
    text = f"// func (rf *Raft) Start() {{\nfunc (rf *Raft) Start{declared} {{\n\tbody()\n}}\n"
    seen, files = seen_with(text, tmp_path)
    for _ in range(2):
        found = find_function(seen, files, "Start", "Raft")
        assert found is not None
        assert (found.parameters, found.results) == (parameters.split(), results.split())
        found.begin_with(seen, "first()")
    assert seen.read(files[0]).count("\n") == text.count("\n")
    assert seen.read(files[0]).endswith("{ first();  first(); \n\tbody()\n}\n")


def test_a_method_is_no_function_and_of_its_own_type(tmp_path: Path) -> None:
    seen, files = seen_with("func (p *Proxy) Start() {}\nfunc (Raft) Kill() {}\nfunc Make() {}\n", tmp_path)
    names = [[each.head["name"] for each in functions(seen, files, kind)] for kind in ("Raft", None)]
    assert names == [["Kill"], ["Make"]]


def test_broken_code_keeps_its_lines(tmp_path: Path) -> None:
    words = ["\nfunc Make(", "(", ")", ") {", "{", "}", ",", "a", " ", "_", "\n", '"', "//", "chan "]
    for seed in range(200):
        text = "".join(Random(seed).choices(words, k=30))
        seen, files = seen_with(text, tmp_path)
        if found := find_function(seen, files, "Make"):
            found.begin_with(seen, "first()")
        assert seen.read(files[0]).count("\n") == text.count("\n"), seed
