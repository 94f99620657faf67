"""Reading Go text. Several readers once disagreed on these texts."""

from pathlib import Path
from random import Random

import pytest
from go_reading import parsed, reader

from raftkit.contract import go_labs
from raftkit.course.go import text
from raftkit.course.go.course_files import is_course_file, with_imported
from raftkit.course.go.persister import set_persister_aside
from raftkit.course.go.text import WITHOUT_GO


@pytest.mark.parametrize(
    "code",
    ['import "lab/raft"', 'import ("lab/raft")', 'import (\n\tr "lab/raft"\n)', 'import . "lab/raft"'],
)
def test_an_import_is_found_in_each_form(code: str) -> None:
    whole = f'package kv\n{code}\nvar names = []string{{\n"lab/other",\n}}\n'
    (file,) = parsed(whole)
    assert file.imported_paths == WITHOUT_GO.parse({Path(): whole})[0].imported_paths == ["lab/raft"]
    assert file.with_imports(str.upper) == whole.replace("lab/raft", "LAB/RAFT")


@pytest.mark.parametrize("before", ["", "\ufeff", "  ", "// a\n", "/*\npackage old\n*/\n", "\ufeff// a\n"])
def test_the_package_clause_is_the_one_that_go_reads(before: str) -> None:
    clause = parsed(f"{before}package raft\n")[0].clause
    assert clause is not None
    assert (clause.value, clause.end) == ("raft", len(f"{before}package raft"))


def test_comments_go_and_strings_and_lines_stay() -> None:
    assert text.without_comments('a := "//x" /* b\nc */ + `/*` // d\n') == 'a := "//x" \n + `/*` \n'


def test_structs_have_fields_and_embedded_types() -> None:
    code = "type A struct {\n\tsync.Mutex\n\tx, Y int `t`\n\tin struct {\n\t\tz any\n\t}\n}\ntype B struct{ C; d int }\n"
    for each in (reader(), WITHOUT_GO):
        (file,) = each.parse({Path("a.go"): f"package a\n{code}func Make() {{}}\nfunc (*A) F() {{}}"})
        fields = {
            name: [field.name or field.type for field in of.fields] for name, of in file.declared.items()
        }
        assert fields == {
            "type A": ["sync.Mutex", "x", "Y", "in", "z"],
            "type B": ["C", "d"],
            "Make": [],
            "A.F": [],
        }


def test_generic_and_grouped_declarations_are_seen(tmp_path: Path) -> None:
    code = "package a\ntype (\n\tN int\n\tRaft struct{}\n)\nfunc Min[T int](a, b T) T { return a }\n func (l *Log[T]) At() {}"
    assert list(parsed(code)[0].declared) == ["type Raft", "Min", "Log.At"]
    (tmp_path / "a.go").write_text(code)
    assert go_labs(tmp_path) == [tmp_path / "a.go"]


def test_a_missing_brace_hides_no_later_function() -> None:
    (file,) = parsed('package a\nimport "sync"\nfunc f() {\n\tif a {\n}\nfunc Make(me int) {}\n')
    assert (file.imported_paths, file.declared["Make"].parameters[0][:2]) == (["sync"], ("me", "int"))


def test_carriage_returns_move_no_comment_and_no_string() -> None:
    (file,) = parsed("package a // é\r\n/* b\r\nc */ var d = `e\r\nf`\r\n")
    assert file.code.split() == ["package", "a", "var", "d", "=", "`e", "f`"]
    assert [file.text[each.start : each.end] for each in file.strings] == ["`e\r\nf`"]


@pytest.mark.slow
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
    for file in parsed(*("package a\n" + "".join(Random(seed).choices(words, k=30)) for seed in range(200))):
        assert file.with_imports(str) == file.text
        assert len(file.code) == len(file.text)
        assert set_persister_aside(file).count("\n") == file.text.count("\n")
        assert WITHOUT_GO.parse({file.path: file.text})[0].text.count("\n") == file.text.count("\n")


def test_imports_are_followed_only_inside_the_module(tmp_path: Path) -> None:
    files = {
        "src/kv/a.go": 'import (\n_ "lab/rsm"\n_ "lab/labrpc"\n"lab/../out"\n"log"\n)',
        "src/rsm/b.go": 'import "lab/kv"',
        **dict.fromkeys(("src/go.mod", "src/labrpc/c.go", "src/log/d.go", "out/e.go"), ""),
    }
    for name, code in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(code)
    found = with_imported([tmp_path / "src/kv/a.go"], tmp_path / "src", "lab", WITHOUT_GO, but=("labrpc",))
    assert [file.path.name for file in found] == ["a.go", "b.go"]


def test_the_files_of_the_course_are_those_of_all_editions() -> None:
    paths = ["raft/config.go", "tester1/group.go", "raft1/server.go", "kvraft1/test.go", "kvraft1/server.go"]
    assert [is_course_file(path) for path in paths] == [True, True, True, True, False]


@pytest.mark.parametrize(
    ("head", "is_built"),
    [
        ("//go:build ignore\n", False),
        ("//go:build !race\n", True),
        ("//go:build unix && !(old || debug)\n", True),
        ("//go:build old || (go1.18 && !(!race))\n", False),
        ("// +build old gc\n// +build !race,unix\n", True),
        ("// +build gc\n// +build old\n", False),
        ("//go:build gc\n// +build old\n", True),
        ("// go:build ignore\n", True),
    ],
)
def test_a_constraint_counts_before_the_package_clause(head: str, is_built: bool, tmp_path: Path) -> None:
    (tmp_path / "a.go").write_text(f"{head}\npackage raft\n//go:build ignore\n")
    assert bool(text.built_files(tmp_path)) == bool(reader().package(tmp_path)) == is_built


@pytest.mark.parametrize(
    ("name", "is_built"),
    [("a_plan9.go", False), ("a_linux_s390x.go", False), ("windows.go", True), ("a_js_b.go", True)],
)
def test_a_files_name_may_keep_it_out_of_the_build(name: str, is_built: bool, tmp_path: Path) -> None:
    (tmp_path / name).write_text("package raft\n")
    assert bool(text.built_files(tmp_path)) == bool(reader().package(tmp_path)) == is_built


def test_any_constraint_has_an_answer() -> None:
    for seed in range(300):
        line = "".join(Random(seed).choices(["(", ")", "!", "&&", "||", " ", "gc", "old"], k=20))
        assert text.is_built("a.go", f"//go:build {line}") in (True, False), seed
