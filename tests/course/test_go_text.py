"""Reading Go text. Several readers once disagreed on these texts."""

from pathlib import Path
from random import Random

import pytest

from raftkit.course.go import constraints, text
from raftkit.course.go.course_files import is_course_file, set_persister_aside, with_imported


@pytest.mark.parametrize(
    "code",
    ['import "lab/raft"', 'import ("lab/raft")', 'import (\n\tr "lab/raft"\n)', 'import . "lab/raft"'],
)
def test_an_import_is_found_in_each_form(code: str) -> None:
    whole = f'package kv\n{code}\nvar names = []string{{\n"lab/other",\n}}\n'
    assert text.imported_paths(whole) == ["lab/raft"]
    assert text.map_imports(whole, str.upper) == whole.replace("lab/raft", "LAB/RAFT")


@pytest.mark.parametrize("before", ["", "\ufeff", "  ", "// a\n", "/*\npackage old\n*/\n", "\ufeff// a\n"])
def test_the_package_clause_is_the_one_that_go_reads(before: str) -> None:
    clause = text.package_clause(f"{before}package raft\n")
    assert clause is not None
    assert (clause[1], clause.end()) == ("raft", len(f"{before}package raft"))


def test_comments_go_and_strings_and_lines_stay() -> None:
    assert text.without_comments('a := "//x" /* b\nc */ + `/*` // d\n') == 'a := "//x" \n + `/*` \n'


def test_structs_have_fields_and_embedded_types() -> None:
    code = "type A struct {\n\tsync.Mutex\n\tx, Y int `t`\n\tin struct {\n\t\tz any\n\t}\n}\ntype B struct{ C; d int }\n"
    found = text.structs(code)
    assert {name: (list(each.fields), each.embedded) for name, each in found.items()} == {
        "A": (["x", "Y", "in", "z"], ["sync.Mutex"]),
        "B": (["d"], ["C"]),
    }
    assert text.declarations(f"{code}func Make() {{}}\nfunc (*A) F() {{}}") == [
        "type A",
        "type B",
        "Make",
        "A.F",
    ]


def test_broken_text_keeps_its_lines() -> None:
    words = [
        "\ntype Persister struct {",
        "\nfunc ",
        "\nimport ",
        "package a",
        *'(){};,`"\n ',
        "/*",
        "*/",
        "//",
        "a",
    ]
    for seed in range(300):
        code = "".join(Random(seed).choices(words, k=30))
        assert text.map_imports(code, str) == code, seed
        assert len(text.bare_code(code)) == len(code), seed
        assert set_persister_aside(code).count("\n") == code.count("\n"), seed
        assert all(code[each.start - 1] == "{" for each in text.structs(code).values()), seed


def test_imports_are_followed_only_inside_the_module(tmp_path: Path) -> None:
    files = {
        "src/kv/a.go": 'import (\n_ "lab/rsm"\n_ "lab/labrpc"\n"lab/../out"\n"log"\n)',
        "src/rsm/b.go": 'import "lab/kv"',
        **dict.fromkeys(("src/go.mod", "src/labrpc/c.go", "src/log/d.go", "out/e.go"), ""),
    }
    for name, code in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(code)
    found = with_imported(
        [tmp_path / "src/kv/a.go"], tmp_path / "src", "lab", text.read_text, but=("labrpc",)
    )
    assert [file.name for file in found] == ["a.go", "b.go"]


def test_the_files_of_the_course_are_those_of_all_editions() -> None:
    paths = ["raft/config.go", "tester1/group.go", "raft1/server.go", "kvraft1/test.go", "kvraft1/server.go"]
    assert [is_course_file(path) for path in paths] == [True, True, True, True, False]


@pytest.mark.parametrize(
    ("head", "is_built"),
    [
        ("//go:build ignore\n", False),
        ("//go:build !race\n", True),
        ("//go:build unix && !(old || debug)\n", True),
        ("//go:build old || (go1.18 && !!race)\n", False),
        ("// +build old gc\n// +build !race,unix\n", True),
        ("// +build gc\n// +build old\n", False),
        ("//go:build gc\n// +build old\n", True),
        ("// go:build ignore\n", True),
    ],
)
def test_a_constraint_counts_before_the_package_clause(head: str, is_built: bool, tmp_path: Path) -> None:
    (tmp_path / "a.go").write_text(f"{head}\npackage raft\n//go:build ignore\n")
    assert bool(text.built_files(tmp_path)) == is_built


def test_any_constraint_has_an_answer() -> None:
    for seed in range(300):
        line = "".join(Random(seed).choices(["(", ")", "!", "&&", "||", " ", "gc", "old"], k=20))
        assert constraints.is_built(f"//go:build {line}") in (True, False), seed
