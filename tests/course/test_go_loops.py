"""Which loops of a Go file may run for ever."""

import random

import pytest
from go_reading import parsed

HEAD = "package raft // é\n"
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
    (file,) = parsed(HEAD + text)
    return [file.text[loop.start : loop.end] for loop in file.open_loops]


@pytest.mark.parametrize("after", ["\n", "; next()\n", " // done\n", ""])
@pytest.mark.parametrize("statement", OPEN + BOUNDED)
def test_only_open_loops_are_found(statement: str, after: str) -> None:
    if after == "" and statement.startswith("//"):
        after = "\n"
    assert loops_in(f"func f() {{\n\t{statement}{after}}}\n") == ([statement] if statement in OPEN else [])


def test_the_body_of_a_range_loop_comes_after_its_literals() -> None:
    text = HEAD + "func f() {\n\tfor _, each := range []struct{ a int }{{1}} {body()}; next()\n}"
    assert list(parsed(text)[0].range_bodies) == [text.index("body")]


def test_a_case_is_no_label() -> None:
    assert loops_in("func f() {\n\tswitch {\n\tdefault:\n\t\tfor { break }\n\t}\n}") == ["for { break }"]


def test_only_a_goto_upwards_makes_a_loop() -> None:
    text = HEAD + "func f() {\nagain:\n\tgoto end\nend:\n\tgoto again\n}"
    assert list(parsed(text)[0].backward_gotos) == [text.index("goto again")]


@pytest.mark.parametrize(
    "above",
    [
        pytest.param("func f() {\nend:\n}\nfunc g() {", id="label-of-another-function"),
        pytest.param("func g() {\n\tfunc() {\n\tend:\n\t}()", id="label-of-a-literal"),
        pytest.param("func g() {\n\t_ = span{\n\t\tend: 1,\n\t}", id="key"),
    ],
)
def test_a_namesake_above_does_not_make_a_goto_a_loop(above: str) -> None:
    text = HEAD + above + "\nagain:\n\tgo func() {}()\n\tgoto end\nend:\n\tgoto again\n}"
    assert list(parsed(text)[0].backward_gotos) == [text.index("goto again")]


def test_in_any_text_a_loop_is_a_for_with_a_block() -> None:
    chance = random.Random(1)
    pieces = [*OPEN, *BOUNDED, "for", "{", "}", "(", ")", '"', "`", "/*", "é", ";", "\n", "\n", "\n"]
    bodies = ("\n".join(chance.choices(pieces, k=chance.randrange(8))) for _ in range(200))
    loops = [
        (file.text, loop)
        for file in parsed(*(f"{HEAD}func f() {{{body}\n}}" for body in bodies))
        for loop in file.open_loops
    ]
    assert loops
    for text, loop in loops:
        assert text.startswith(("for", "outer"), loop.start)
        assert text[loop.body - 1] + text[loop.end - 1] == "{}"
