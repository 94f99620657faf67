"""What Go's parser finds in a submission and a handout, and patterns did not."""

import json
import shutil

import pytest
from small_course import COURSE, make_course, named, raft, write

from raftkit.commands.grade.course_tests.graded_copy import lay_out
from raftkit.commands.grade.gradescope_autograder import grade_one
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.submission import prepare, submission_at
from raftkit.contract import edition_of, locate
from raftkit.model import USUAL_MODE
from raftkit.runner.gotest.build import Package, build_tests
from raftkit.support.paths import impls_dir

pytest.importorskip("go", reason="no Go toolchain here")

SHARDS = "shardkv/shardcfg/shardcfg.go"
TEACHERS = """package shardcfg

import "testing"

const (
	First = iota + 1
	Second
)

type (
	Shard int
)

var (
	Count = 12
)

type Config struct{ Shards []int }

func (c *Config) Check(t *testing.T) {}
"""
USES = "func _(c shardcfg.Config) { _ = [3]int{}[shardcfg.Third-1]; _ = [1]int{}[shardcfg.Third-3]; %s }"


def laid_out(folder, files, teachers=None):
    write(folder / "handout/src", teachers or {})
    handout = load_rubric(make_course(folder)).handout
    write(folder / "one", COURSE | files)
    return lay_out(
        handout, ["raft"], prepare(submission_at(folder / "one", "one"), folder / "evidence/submission")
    )


@pytest.mark.slow
def test_what_is_added_to_a_block_or_a_struct_of_the_teachers_compiles(tmp_path):
    own = (
        TEACHERS.replace("\tSecond\n", "\tSecond\n\tThird\n")
        .replace("\tShard int\n", "\tShard int\n\tMove struct{ To Shard }\n")
        .replace("= 12\n", "= 1\n\tSpare, Other = 1, 2\n")
        .replace("[]int }", "[]int; A, B sync.Mutex `t`; time.Time }")
        .replace('"testing"', '("sync"; "testing"; "time")')
    ) + "func Min[T int](a, b T) T { return a }\n"
    used = "c.B.Lock(); _ = c.Time; _ = shardcfg.Move{}; shardcfg.Min(shardcfg.Spare, shardcfg.Other)"
    files = {SHARDS: own} | raft(imports="6.824/shardkv/shardcfg", more=USES % used)
    copy = laid_out(tmp_path, files, {SHARDS: TEACHERS})
    assert "Count = 12" in (copy.root / SHARDS).read_text()
    assert named(copy) == ()
    assert build_tests(
        Package(copy.root / "raft", copy.root, "6.824/raft"), USUAL_MODE, tmp_path
    ).path.exists()


@pytest.mark.slow
def test_an_added_field_is_searched_for_ways_into_the_tester(tmp_path):
    own = TEACHERS.replace("[]int }", "[]int; P unsafe.Pointer }").replace(
        '"testing"', '"testing"\nimport "unsafe"'
    )
    copy = laid_out(tmp_path, {SHARDS: own} | raft(imports="6.824/shardkv/shardcfg"), {SHARDS: TEACHERS})
    assert named(copy) == (f"unsafe in {SHARDS}:4",)


def test_a_file_that_go_leaves_out_does_not_decide_the_edition(tmp_path):
    lab = shutil.copytree(impls_dir() / "go/2022", tmp_path / "lab")
    (lab / "src/raft/a_plan9.go").write_text("package raft\n\nfunc Make(me int) *Raft {\n\treturn nil\n}\n")
    assert edition_of(locate(str(lab))).has_persister


def test_only_tests_that_go_runs_are_graded(tmp_path):
    test = 'package raft\n\nimport "testing"\n\n%sfunc Test%s2A(t *testing.T) {}\n'
    write(
        tmp_path / "handout/src/raft",
        {"x_windows_test.go": test % ("", "Windows"), "y_test.go": test % (" ", "Indented")},
    )
    names = [each.test.id for each in load_rubric(make_course(tmp_path)).tests if each.test.id.endswith("2A")]
    assert names == ["TestEasy2A", "TestIndented2A"]


@pytest.mark.parametrize(
    ("name", "head", "is_named"),
    [
        ("raft/more.go", "", True),
        ("raft/more.go", "//go:build faketime", True),
        ("raft/more_plan9.go", "", False),
        ("kvraft/more.go", "", False),
    ],
)
def test_only_graded_code_is_named_and_with_its_line(name, head, is_named, tmp_path):
    text = f'{head}\n\npackage {name.partition("/")[0]}\n\nimport _ "unsafe"\n\nvar _ = "testing"\n'
    assert named(laid_out(tmp_path, raft() | {name: text})) == (f"unsafe in {name}:5",) * is_named


@pytest.mark.parametrize("data", [{}, {"raft/testdata/answer.txt": "42"}])
def test_code_that_can_read_files_is_named_if_the_tests_have_data(data, tmp_path):
    text = 'package raft\n\nimport read "os"\n\nvar _, _ = read.ReadFile("test" + "data/answer.txt")\n'
    reaches = named(laid_out(tmp_path, raft() | {"raft/more.go": text}, data))
    assert reaches == ("os.ReadFile, which can read testdata, in raft/more.go:5",) * len(data)


def test_a_built_in_name_that_is_hidden_from_the_tests_is_named(tmp_path):
    honest = "func min(a, b int) int { len := a; return len }\nfunc (rf *Raft) append() {}\n"
    text = f"package raft\n{honest}func len([]int) int {{ return 42 }}\n"
    reaches = named(laid_out(tmp_path, raft() | {"raft/more.go": text}))
    assert reaches == ("a declaration that hides Go's len in raft/more.go:4",)


def test_gradescopes_results_name_that_code_for_the_staff(tmp_path, capsys):
    rubric = load_rubric(make_course(tmp_path, {"one": raft(imports='_ "unsafe"')}))
    results = tmp_path / "results.json"
    grade_one(
        rubric, tmp_path / "class/one", results, tmp_path / "out", isolation="trusted", is_over=lambda: True
    )
    written = json.loads(results.read_text())
    (warning,) = written.pop("extra_data")["warnings"]
    assert "unsafe in raft/raft.go:" in warning
    assert "unsafe" in capsys.readouterr().err
    assert "unsafe" not in json.dumps(written)


@pytest.mark.parametrize(
    ("code", "is_named"),
    [
        pytest.param("func (*tester) Fatalf(string, ...any) {}", True, id="method"),
        pytest.param("func init() { cases = nil }", True, id="table"),
        pytest.param(
            "var log []any; func (*Raft) Start(c any) int { log = append(log, c); return len(log) }",
            True,
            id="log",
        ),
        pytest.param('import "os"; var verbose = os.Getenv("VERBOSE") != ""', False, id="environment"),
    ],
)
def test_gradescopes_results_name_a_cheat_and_no_honest_lab(code, is_named, tmp_path):
    tests = "package raft\n\ntype tester struct{}\n\nvar cases = []int{1}\n"
    write(tmp_path / "handout/src/raft", {"more_test.go": tests, "testdata/one.txt": "1"})
    rubric = load_rubric(
        make_course(tmp_path, {"one": raft() | {"raft/more.go": f"package raft\n\n{code}\n"}})
    )
    results = tmp_path / "results.json"
    grade_one(
        rubric, tmp_path / "class/one", results, tmp_path / "out", isolation="trusted", is_over=lambda: True
    )
    assert ("raft/more.go:3" in str(json.loads(results.read_text()).get("extra_data"))) == is_named


PERSISTER = (
    "package %s\n\ntype Persister struct{ state []byte }\n\nfunc (p *Persister) Size() int { return 1 }\n"
)
ADDED_TO_PERSISTER = """
func (p *Persister) HasState() bool { return isLong(p.state) }
func isLong(state []byte) bool { return len(state) > 0 }
func (p *Persister) Unused() { p.doesNotCompile() }
func init() { doesNotCompile() }
"""


@pytest.mark.slow
@pytest.mark.parametrize("file", ["raft/persister.go", "tester1/persister.go", "tester1/more.go"])
def test_a_method_that_is_added_to_the_persister_is_kept_and_a_changed_one_is_not(tmp_path, file):
    package = file.partition("/")[0]
    name, teachers = f"{package}/persister.go", PERSISTER % package
    own = {name: teachers.replace("return 1", "return 0")}
    own[file] = own.get(file, f"package {package}\n") + ADDED_TO_PERSISTER
    imports, kind = ("", "Persister") if package == "raft" else ("6.824/tester1", "tester1.Persister")
    own |= raft(imports=imports, more=f"func _(p *{kind}) bool {{ return p.HasState() }}")
    copy = laid_out(tmp_path, own, {name: teachers})
    assert ((copy.root / name).read_text(), named(copy)) == (teachers, ())
    assert copy.notes[-1] == "kept from your versions of those files: Persister.HasState, isLong"
    assert build_tests(
        Package(copy.root / "raft", copy.root, "6.824/raft"), USUAL_MODE, tmp_path
    ).path.exists()


@pytest.mark.slow
def test_a_method_of_the_persister_that_reaches_into_the_tester_is_named(tmp_path):
    name, teachers = "tester1/persister.go", PERSISTER % "tester1"
    own = {name: teachers + "func (p *Persister) Flush() { isOff = true }\n"}
    own |= raft(imports="6.824/tester1", more="func _(p *tester1.Persister) { p.Flush() }")
    copy = laid_out(
        tmp_path, own, {name: teachers, "tester1/config.go": "package tester1\n\nvar isOff bool\n"}
    )
    assert [(each.file, each.line) for each in copy.suspicions] == [(name, 6)]
