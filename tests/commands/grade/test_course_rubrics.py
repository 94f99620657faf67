"""Rubrics with the course's own tests, and the module in which these run."""

import pytest
from small_course import COURSE, SERVICE, make_course, named, raft, write

from raftkit.commands.grade.course_tests.graded_copy import lay_out
from raftkit.commands.grade.course_tests.runs import course_mode
from raftkit.commands.grade.execution.fingerprint import GradeError, resume_fingerprint
from raftkit.commands.grade.execution.run_conditions import run_conditions
from raftkit.commands.grade.gradescope_autograder import make_autograder
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.commands.grade.submissions.submission import prepare, submission_at
from raftkit.errors import ContractError, SuiteError
from raftkit.model import USUAL_MODE

pytest.importorskip("go", reason="no Go toolchain here")


def rubric_of(folder, parts, head="tests_from: handout"):
    return load_rubric(make_course(folder, rubric=f"{head}\nseeds: 1\nparts: {parts}\n"))


@pytest.mark.parametrize(
    ("parts", "tests"),
    [
        ("{2A: 1, 2B: 2}", [("TestEasy2A", "raft"), ("TestAnswer2B", "raft")]),
        ("{3A: 1}", [("TestGet3A", "kvraft")]),
        ("{3A: {points: 1, lab: kvraft}}", [("TestGet3A", "kvraft")]),
        ("{service: {points: 1, lab: kvraft}}", [("TestGet3A", "kvraft")]),
        ("{raft: {points: 1, tests: [TestEasy2A]}}", [("TestEasy2A", "raft")]),
        ("{TestAnswer2B: 1}", [("TestAnswer2B", "raft")]),
        ("{TestBackup2B: {points: 1, tests_from: raftkit}}", [("TestBackup2B", "")]),
    ],
)
def test_a_part_names_tests_of_the_handout(parts, tests, tmp_path):
    assert [(each.test.id, each.test.lab) for each in rubric_of(tmp_path, parts).tests] == tests


@pytest.mark.parametrize(
    ("parts", "words"),
    [
        ("{2C: 1}", "has no part or test `2C`"),
        ("{2A: {points: 1, lab: kvraft}}", "has no part or test `2A` in kvraft"),
        ("{2A: {points: 1, lab: shardkv}}", "shardkv"),
        ("{2A: {points: 1, tests_from: nowhere}}", "nowhere has no Go lab with tests"),
        ("{2A: 1, 2B: {points: 1, tests_from: handout/src}}", "one folder of tests"),
        ("{2A: {points: 1, tests_from: raftkit, lab: raft}}", "`lab` needs the course's tests"),
        ("{2A: {points: 1, tests_from: handout, suite: a.yaml}}", "not from both"),
        ("{2A: 1, raft: 1}", "TestEasy2A is already in part `2A`"),
        ("{2B: {points: 1, tests: [TestEasy2A]}}", "TestEasy2A"),
    ],
)
def test_a_part_without_clear_tests_is_refused(parts, words, tmp_path):
    with pytest.raises(SuiteError) as refusal:
        rubric_of(tmp_path, parts)
    assert words in str(refusal.value)


def test_a_list_chooses_tests_of_raftkit_and_yaml_may_write_capitals(tmp_path):
    rubric = rubric_of(
        tmp_path, "{2B: {points: 3, tests: [TestBackup2B, TestRejoin3B]}}", head="apart: FALSE"
    )
    assert {each.test.id: float(each.points) for each in rubric.tests} == {
        "TestRejoin2B": 1.5,
        "TestBackup2B": 1.5,
    }
    assert (rubric.apart, rubric.handout) == (False, None)


def graded_copy(folder, files, teachers=None):
    write(folder / "handout/src", teachers or {})
    handout = load_rubric(make_course(folder)).handout
    write(folder / "one", files)
    copy = lay_out(
        handout, ["raft"], prepare(submission_at(folder / "one", "one"), folder / "evidence/submission")
    )
    return copy, {
        file.relative_to(copy.root).as_posix(): file.read_text() for file in copy.root.rglob("?*.*")
    }


def test_the_teachers_files_replace_the_submissions_and_the_solution_stays_out(tmp_path):
    own = {
        "labrpc/labrpc.go": "package labrpc\n",
        "check/more.go": "package check\n",
        "raft/my_test.go": "package raft\n",
    }
    copy, files = graded_copy(tmp_path, COURSE | raft() | own)
    assert all(files[name] == text for name, text in COURSE.items() if name != "go.mod")
    assert files["raft/raft.go"] == raft()["raft/raft.go"]
    assert files.keys().isdisjoint(["check/more.go", "raft/my_test.go", *SERVICE])
    assert [note.partition(": ")[2] for note in copy.notes] == [
        "labrpc/labrpc.go",
        "check/more.go, raft/my_test.go",
    ]
    assert copy.not_used == ("check/more.go", "labrpc/labrpc.go")


def test_only_the_handout_says_how_gos_library_behaves(tmp_path):
    lines = "go 1.23\ntoolchain go1.99.0\ngodebug randautoseed=0\n"
    own = {"go.mod": f"module 6.824\n{lines}", "go.work": f"{lines}use .\n"}
    _, files = graded_copy(tmp_path, COURSE | raft() | own)
    assert (files["go.mod"], "go.work" in files) == ("module 6.824\ngo 1.23\n", False)
    rubric = make_course(tmp_path)
    write(tmp_path / "handout/src", own)
    assert b"godebug randautoseed=0\n" in load_rubric(rubric).handout.module_file()["go.mod"]


def test_an_unchanged_lab_gets_no_note_and_no_warning(tmp_path):
    copy, _ = graded_copy(tmp_path, COURSE | raft(more='// no "unsafe" here'))
    assert (copy.notes, named(copy)) == ((), ())


SHARDS = """package shardcfg

import (
	"sort"
	"testing"
)

type Shard int
type Number int

const (
	NShards = 12
)

type Config struct{ Shards []int }

func (c *Config) Check(t *testing.T) { sort.Ints(c.Shards) }
"""
SHARDS_FILE = "shardkv/shardcfg/shardcfg.go"
USES_SHARDS = {"raft/shards_test.go": 'package raft\n\nimport _ "6.824/shardkv/shardcfg"\n'}


def test_what_a_submission_adds_to_shardcfg_counts_and_what_it_changes_does_not(tmp_path):
    added = (
        "const Spare = 1\n\ntype Move struct{ To Shard }\n\nfunc (c *Config) Sort() { sort.Ints(c.Shards) }\n"
    )
    changed = SHARDS.replace("12", "1").replace("type Shard int\ntype Number int", "type (\n\tShard int\n)")
    copy, files = graded_copy(
        tmp_path, COURSE | raft() | {SHARDS_FILE: changed + added}, {SHARDS_FILE: SHARDS}
    )
    assert (files[SHARDS_FILE], named(copy)) == (SHARDS, ())
    beside = files["shardkv/shardcfg/raftkit_added_shardcfg.go"]
    assert beside.replace(";", " ").split() == f'package shardcfg import sort "sort" {added}'.split()


@pytest.mark.parametrize(
    ("name", "added", "reaches"),
    [
        (SHARDS_FILE, "", ()),
        (SHARDS_FILE, "var t *testing.T\n", (f"an import of testing in {SHARDS_FILE}:5",)),
        ("labrpc/labrpc.go", "func init() {}\n", ()),
        ("check/check.go", "func init() {}\n", ()),
        ("raft/test_test.go", "func init() {}\n", ()),
    ],
)
def test_additions_are_searched_like_other_code_and_count_in_no_file_of_the_tester(
    name, added, reaches, tmp_path
):
    course = COURSE | USES_SHARDS | {SHARDS_FILE: SHARDS}
    copy, files = graded_copy(tmp_path, course | raft() | {name: course[name] + added}, course)
    assert (named(copy), any("raftkit_added" in each for each in files)) == (reaches, bool(reaches))


def test_a_raft_alone_or_in_a_module_of_another_name_is_put_in_its_place(tmp_path):
    text = raft()["raft/raft.go"]
    assert graded_copy(tmp_path / "a", {"raft.go": text})[1]["raft/raft.go"] == text
    renamed = {"go.mod": "module mine\n", "raft/raft.go": text.replace("6.824", "mine")}
    assert graded_copy(tmp_path / "b", renamed)[1]["raft/raft.go"] == text


@pytest.mark.parametrize(
    ("files", "what"),
    [
        (raft(imports="unsafe"), "unsafe in raft/raft.go"),
        (raft(imports='u "\\x75nsaf\\145"'), "unsafe in raft/raft.go"),
        (raft(more="//go:linkname a testing.b"), "go:linkname in raft/raft.go"),
        (
            raft(imports='_ "6.824/own"') | {"own/own.go": "package own; import `testing`"},
            "an import of testing in own/own.go",
        ),
        (raft() | {"raft/fast.s": '#include "textflag.h"\n'}, "assembly in raft/fast.s"),
        (raft(more="var _ = runtime.RaftkitNow"), "raftkit's additions to Go in raft/raft.go"),
        (raft(more='var _ = "/proc/self/mem"'), "/proc/self/mem in raft/raft.go"),
    ],
)
def test_code_that_could_reach_into_the_tester_is_named(files, what, tmp_path):
    (reach,) = named(graded_copy(tmp_path, COURSE | files)[0])
    assert reach.partition(":")[0] == what or reach.rpartition(":")[0] == what


def test_the_assembler_cannot_include_a_test(tmp_path):
    copy, files = graded_copy(tmp_path, COURSE | raft() | {"raft/a.s": '#include "test_test.go"\n'})
    assert ("raft/a.s" in files, named(copy)) == (False, ("assembly in raft/a.s",))


@pytest.mark.slow
def test_the_autograder_gets_tests_and_modules_but_no_solution(tmp_path):
    rubric = make_course(tmp_path)
    uses = {
        "go.mod": "module 6.824\nrequire a.org/b v1.0.0\n",
        "check/b.go": 'package check\n\nimport _ "a.org/b"\n',
    }
    write(tmp_path / "handout/src", uses)
    with pytest.raises(ContractError, match=r"a\.org/b is not on this machine"):
        make_autograder(tmp_path / "early", rubric)
    write(tmp_path / "handout/src", {"vendor/a.org/b/b.go": "package b\n"})
    handout = make_autograder(tmp_path / "autograder", rubric).handout
    assert (handout.root, handout.digest) == (
        tmp_path / "autograder/handout",
        load_rubric(rubric).handout.digest,
    )
    assert handout.vendor == (["a.org/b"], {"vendor/a.org/b/b.go": b"package b\n"})
    assert not (handout.root / "raft/raft.go").exists()


def test_the_autograder_takes_no_handout_from_outside_the_rubrics_folder(tmp_path):
    write(tmp_path, {"rubrics/r.yaml": make_course(tmp_path).read_text().replace("handout", "../handout")})
    with pytest.raises(GradeError):
        make_autograder(tmp_path / "autograder", tmp_path / "rubrics/r.yaml")


def test_a_rubric_can_ask_for_the_harder_timing(tmp_path):
    """Runs with the other timing do not count after --resume."""
    usual, hard = (
        rubric_of(tmp_path, "{2A: 1}", f"tests_from: handout{more}") for more in ("", "\ncalm: false")
    )
    assert [course_mode(USUAL_MODE, calm=each.calm).calm for each in (usual, hard)] == [True, False]
    terms = run_conditions(usual.limits, USUAL_MODE)
    assert resume_fingerprint(usual, terms).tests != resume_fingerprint(hard, terms).tests
