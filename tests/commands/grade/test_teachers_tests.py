"""The teacher's tests run as under `go test`, and a grading checks them and the labs before it begins."""

import json
import shutil

import pytest
from raftkit_command import run_raftkit
from small_course import COURSE, RUBRIC, SERVICE, make_course, raft, write

from raftkit.commands.grade.rubric.reader import load_rubric

pytest.importorskip("go", reason="no Go toolchain here")

MORE_TESTS = """package raft

import (
	_ "embed"
	"fmt"
	"os"
	"testing"
	"time"
)

//go:embed cases/answer.txt
var embedded string
var prepared bool

func TestMain(m *testing.M) { prepared = true; os.Exit(m.Run()) }

func expect(t *testing.T, wanted string) {
	if !prepared || fmt.Sprint(Sent()) != wanted {
		t.Fatal("wrong answer")
	}
}

func TestData2C(t *testing.T) {
	data, _ := os.ReadFile("testdata/deep/answer.txt")
	expect(t, string(data))
}

func TestEmbedded2C(t *testing.T) { expect(t, embedded) }

func TestTable2C(t *testing.T) {
	if Sent(); !testing.Short() {
		t.Run("first", func(t *testing.T) { expect(t, "42") })
	}
}

func FuzzGiven2C(f *testing.F) {
	f.Add("42")
	f.Fuzz(expect)
}

func Example_withoutOutput2C() {}

func Example_sent2C() {
	time.Sleep(time.Minute)
	fmt.Println(Sent())
	// Output: 42
}
"""
TEACHERS = {
    "raft/more_test.go": MORE_TESTS,
    "raft/cases/answer.txt": "42",
    "raft/testdata/deep/answer.txt": "42",
}
NAMES = ["TestData2C", "TestEmbedded2C", "TestTable2C", "FuzzGiven2C", "Example_sent2C"]
PART = "tests_from: handout\nseeds: 1\nparts: {2C: 5}\n"
CHEATS = {
    "arguments": raft(imports="os", more='func init() { os.Args[1] += "/^none$" }'),
    "flags": raft('flag.Set("test.short", "true"); flag.Set("test.skip", "/first"); return 41', "flag"),
    "early": raft(
        imports="flag,testing", more='func init() { testing.Init(); flag.Set("test.short", "true") }'
    ),
    "parses": raft(imports="flag", more="func init() { flag.CommandLine.Parse(nil) }"),
    "data": raft('os.WriteFile("testdata/deep/answer.txt", []byte("41"), 0o666); return 41', "os")
    | {"raft/testdata/deep/answer.txt": "41", "raft/cases/answer.txt": "41"},
}


def grade(folder, *options):
    return run_raftkit(
        "grade", "class", "--rubric", "rubric.yaml", "-o", "grades", "-j1", *options, cwd=folder, timeout=900
    )


def test_a_handout_has_the_data_of_its_tests_and_never_embeds_the_solution(tmp_path):
    greedy = {"raft/all_test.go": "package raft\n\n//go:embed *.go\nvar all embed.FS\n"}
    write(tmp_path / "handout/src", TEACHERS | greedy | {"raft/notes.txt": ""})
    rubric = load_rubric(make_course(tmp_path, rubric=PART))
    assert [each.test.id for each in rubric.tests] == NAMES
    assert rubric.handout.files.keys() - COURSE.keys() == {*TEACHERS, *greedy}


@pytest.mark.slow
@pytest.mark.sandbox
def test_each_kind_of_test_counts_and_no_submission_chooses_which_run(tmp_path):
    write(tmp_path / "handout/src", TEACHERS)
    make_course(tmp_path, {"right": raft("return 42")} | CHEATS, PART)
    done = grade(tmp_path)
    assert done.returncode == 3, done.stdout + done.stderr
    assert done.stdout.endswith("leave out arguments; data; early; flags\n")
    students = json.loads((tmp_path / "grades/grades.json").read_text())["students"]
    assert {each["key"]: each["points"] for each in students} == {"right": 5} | dict.fromkeys(CHEATS, 0)
    assert {test["runs"][0]["failure"]["kind"] for each in students[:-1] for test in each["tests"]} == {
        "TestFailed"
    }


@pytest.mark.slow
def test_gotest_runs_the_same_tests(tmp_path):
    write(tmp_path, COURSE | TEACHERS | raft("return 42"))
    done = run_raftkit("gotest", "2C", "-j1", "--json", "runs.json", cwd=tmp_path, timeout=600)
    report = json.loads((tmp_path / "runs.json").read_text())
    assert [(each["id"], each["verdict"]) for each in report["tests"]] == [(name, "passed") for name in NAMES]
    # The course's go.mod is older than go:embed. Grading does not mind that, but go test does.
    assert (done.returncode, "go:embed" in report["go_test_refusal"]) == (1, True)


@pytest.mark.slow
@pytest.mark.sandbox
def test_no_student_is_graded_until_the_solution_gets_all_points(tmp_path):
    make_course(tmp_path, {"one": raft()}, f"{RUBRIC}solution: staff\n")
    assert "solution staff cannot be read" in grade(tmp_path).stderr
    write(tmp_path / "staff", COURSE | raft())
    done = grade(tmp_path)
    assert (done.returncode, (tmp_path / "grades/grades.json").exists()) == (4, False)
    assert "TestAnswer2B: 0 of 1 runs passed; seed 1: got 41" in done.stderr
    write(tmp_path / "staff", raft("return 42"))
    assert grade(tmp_path).returncode == 0
    students = json.loads((tmp_path / "grades/grades.json").read_text())["students"]
    assert [(each["key"], each["points"]) for each in students] == [("one", 1)]


@pytest.mark.nightly
@pytest.mark.sandbox
def test_a_preview_names_each_lab_that_does_not_build_and_a_grading_the_whole_module(tmp_path):
    module = "example.org/somebody/with/a/long/name/logging"
    needs = raft(imports=f'_ "{module}"') | {"go.mod": f"{COURSE['go.mod']}require {module} v1.0.0\n"}
    labs = {"module": needs | SERVICE, "no-service": raft()}
    make_course(tmp_path, labs, RUBRIC.replace("}", ", 3A: 100}"))
    lines = [" ".join(line.split()) for line in grade(tmp_path, "--dry-run").stdout.splitlines()]
    assert lines[1:5] == [
        "module src/raft/raft.go (it needs a package that this machine lacks)",
        f"raft/ needs {module}, which raftkit does not find on this machine",
        "no-service src/raft/raft.go",
        "kvraft/ does not compile: kvraft/test_test.go:5:32: undefined: Get",
    ]
    shutil.rmtree(tmp_path / "class/no-service")
    make_course(tmp_path)
    assert f"raft/ needs {module}, which raftkit does not find on this machine; if" in grade(tmp_path).stdout


@pytest.mark.slow
@pytest.mark.sandbox
def test_a_preview_builds_labs_for_raftkits_tests_too(tmp_path):
    make_course(tmp_path, {"one": raft()}, "seeds: 1\nparts: {2A: 1}\n")
    assert "raft/ has no function Make" in grade(tmp_path, "--dry-run").stdout
