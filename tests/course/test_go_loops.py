"""Which loops of a Go file may run for ever."""

import random

import pytest

from raftkit.course.go.loops import backward_gotos, open_loops, range_bodies
from raftkit.course.go.text import bare_code

OPEN = [
    "for {}",
    "for !rf.killed() { tick() }",
    "for i := 0; ; i++ {\n}",
    "for i := first; i < n; i = (i + 1) % n {\n}",
    "for i := 0; <-more; i++ {\n}",
    "for seen := map[int]bool{}; len(seen) == 0; {\n}",
    "for func() bool { return true }() {\n}",
    "for a == b &&\n\tc {\n}",
    "for s != \"}\" && r != '{' { /* } */ }",
    "outer:\n\tfor {\n\t\tcontinue outer\n\t}",
]
BOUNDED = [
    "for i := 0; i < n; i++ {\n}",
    "for i := last; i >= 0 && log[i] == term; i -= 1 {\n}",
    "for message := range applyCh {\n}",
    "for _, ms := range []int{10, 20} {\n}",
    "// for {}",
    "s := `\nfor {}\n`",
    "before := forward{}",
]


def loops_in(text: str) -> list[str]:
    return [text[loop.start : loop.end] for loop in open_loops(bare_code(text))]


@pytest.mark.parametrize("after", ["\n", "; next()\n", " // done\n", ""])
@pytest.mark.parametrize("statement", OPEN + BOUNDED)
def test_only_open_loops_are_found(statement: str, after: str) -> None:
    if after == "" and statement.startswith("//"):
        after = "\n"
    assert loops_in(f"func f() {{\n\t{statement}{after}}}\n") == ([statement] if statement in OPEN else [])


def test_the_body_of_a_range_loop_comes_after_its_literals() -> None:
    text = "func f() {\n\tfor _, each := range []struct{ a int }{{1}} {body()}; next()\n}"
    assert list(range_bodies(text)) == [text.index("body")]


def test_a_case_is_no_label() -> None:
    assert loops_in("func f() {\n\tswitch {\n\tdefault:\n\t\tfor { break }\n\t}\n}") == ["for { break }"]


def test_only_a_goto_upwards_makes_a_loop() -> None:
    text = "func f() {\nagain:\n\tgoto end\nend:\n\tgoto again\n}"
    assert list(backward_gotos(text)) == [text.index("goto again")]


@pytest.mark.parametrize("seed", range(20))
def test_in_any_text_a_loop_is_a_for_with_a_block(seed: int) -> None:
    chance = random.Random(seed)
    pieces = [*OPEN, *BOUNDED, "for", "{", "}", "(", ")", '"', "`", "/*", "é", ";", "\n", "\n", "\n"]
    for _ in range(50):
        text = " ".join(chance.choices(pieces, k=chance.randrange(8)))
        code = bare_code(text)
        assert len(code) == len(text)
        for loop in open_loops(code):
            assert code.startswith(("for", "outer"), loop.start)
            assert text[loop.body - 1] + text[loop.end - 1] == "{}"
