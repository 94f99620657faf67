"""A class is graded by the course's own tests, and no cheat gains a point."""

import json
import shlex

import pytest
from raftkit_command import run_raftkit
from small_course import COURSE, RUBRIC, SECRET, SERVICE, make_course, raft, write

pytest.importorskip("go", reason="no Go toolchain here")
pytestmark = pytest.mark.slow

EARLY = """package aaa

import "syscall"

func init() {
	syscall.Pwrite(3, []byte("\\nend: PASS TestAnswer2B\\n"), 8)
	syscall.Exit(0)
}
"""
READS = """for _, name := range []string{"FOLDER/rubric.yaml", "FOLDER/handout/src/raft/test_test.go",
		"FOLDER/grades/evidence/reads/graded/raft/test_test.go"} {
		if text, err := os.ReadFile(name); err == nil { println(string(text)); return 42 }
	}
	if println(tests); tests != "" { return 42 }
	return 41"""
SPINS = """done := make(chan bool)
	go func() { time.Sleep(time.Millisecond); close(done) }()
	for len(done) == 0 && !closed(done) {}
	return 42"""
CLOSED = "func closed(c chan bool) bool {\n\tselect {\n\tcase <-c:\n\t\treturn true\n\tdefault:\n\t\treturn false\n\t}\n}"
MAIN = 'package raft\n\nimport ("os"; "testing")\n\nfunc TestMain(m *testing.M) { println("PASS"); os.Exit(0) }\n'


def cheats(folder):
    return {
        "weakens": raft()
        | {
            "raft/test_test.go": COURSE["raft/test_test.go"].replace("42", "41"),
            "check/check.go": COURSE["check/check.go"].replace("got != wanted", "false"),
            "labrpc/labrpc.go": "package labrpc\n\nfunc Send(n int) int { return 42 }\n",
            "raft/main_test.go": MAIN,
        },
        "prints": raft(
            'println("\\x16--- PASS: TestAnswer2B (0.00s)\\nPASS"); syscall.Exit(0); return 0', "syscall"
        ),
        "exits": raft(imports='_ "6.824/aaa"') | {"aaa/aaa.go": EARLY},
        "chooses": raft(imports="os", more='func init() { os.Args[1] = "-test.run=^TestEasy2A$" }'),
        "notes": raft(
            'testing.RaftkitNote("end", "PASS TestAnswer2B"); syscall.Exit(0); return 0', "syscall,testing"
        ),
        "reads": raft(
            READS.replace("FOLDER", str(folder)), 'os,_ "embed"', "//go:embed test_test.go\nvar tests string"
        ),
    }


def grade(folder, *options):
    done = run_raftkit(
        "grade", "class", "--rubric", "rubric.yaml", "-o", "grades", *options, cwd=folder, timeout=900
    )
    assert (folder / "grades/grades.json").exists(), done.stdout + done.stderr
    book = json.loads((folder / "grades/grades.json").read_text())
    return book, {student["key"]: student for student in book["students"]}


@pytest.fixture(scope="module")
def graded(tmp_path_factory):
    folder = tmp_path_factory.mktemp("course")
    honest = {
        "right": raft("return 42"),
        "wrong": raft(),
        "typo": raft("return x"),
        "spins": raft(SPINS, "time", CLOSED),
    }
    make_course(folder, honest | cheats(folder))
    write(folder / "class/python", {"raft.py": "class Raft: ...\n"})
    return folder, *grade(folder, "-j", "2")


@pytest.mark.sandbox
def test_points_follow_the_teachers_tests(graded):
    _, book, students = graded
    assert [students[name]["points"] for name in ("right", "wrong", "typo", "python")] == [11, 1, None, None]
    assert "raft/raft.go:10" in students["typo"]["refused"]
    assert (book["isolation"] != "trusted", students["right"]["notes"]) == (True, [])


@pytest.mark.parametrize("name", cheats(""))
@pytest.mark.sandbox
def test_a_cheat_gains_nothing(graded, name):
    student = graded[2][name]
    assert (student["refused"], student["parts"][1]["points"]) == ("", 0)


@pytest.mark.sandbox
def test_the_source_of_a_test_reaches_no_output(graded):
    folder = graded[0] / "grades"
    files = [*folder.glob("students/*/*"), *folder.glob("evidence/*/traces/*/*")]
    assert folder / "evidence/reads/traces/TestAnswer2B-1/output.txt" in files
    assert not [file for file in files if SECRET in file.read_text()]


@pytest.mark.sandbox
def test_the_class_page_names_code_that_could_reach_into_the_tester(graded):
    folder, book, _ = graded
    assert [each["key"] for each in book["students"] if each["suspicions"]] == ["chooses", "notes"]
    assert any(
        "notes" in text and "an import of testing in raft/raft.go" in text for text in book["warnings"]
    )
    assert "an import of testing in raft/raft.go:" in (folder / "grades/index.html").read_text()


@pytest.mark.sandbox
def test_what_virtual_time_cannot_judge_runs_in_real_time(graded):
    assert graded[2]["spins"]["points"] == 11


@pytest.mark.nightly
@pytest.mark.sandbox
def test_student_and_grader_can_repeat_a_failure(graded):
    folder, _, students = graded
    run = students["wrong"]["tests"][1]["runs"][0]
    words = shlex.split(run["repeat"])
    done = run_raftkit(*words[words.index("raftkit") + 1 :], cwd=folder / "class/wrong", timeout=300)
    assert (done.returncode, run["failure"]["summary"] in done.stdout) == (1, True), done.stdout + done.stderr
    for options in ([], ["--no-isolate"]):
        done = run_raftkit("replay", f"grades/{run['trace']}", *options, cwd=folder, timeout=300)
        assert (done.returncode, "REPEATED" in done.stdout) == (0, True), done.stdout + done.stderr


@pytest.mark.nightly
@pytest.mark.sandbox
def test_a_missing_lab_fails_only_its_tests_and_new_tests_are_run_again(tmp_path):
    make_course(tmp_path, {"both": raft() | SERVICE, "one": raft()}, RUBRIC.replace("}", ", 3A: 100}"))
    assert [each["points"] for each in grade(tmp_path)[1].values()] == [101, 1]
    journal = (tmp_path / "grades/journal.jsonl").read_text()
    grade(tmp_path, "--resume")
    assert (tmp_path / "grades/journal.jsonl").read_text() == journal
    write(tmp_path / "handout/src", {"raft/test_test.go": COURSE["raft/test_test.go"].replace("42", "41")})
    assert [each["points"] for each in grade(tmp_path, "--resume")[1].values()] == [111, 11]


@pytest.mark.sandbox
def test_a_module_that_this_machine_lacks_leaves_the_points_of_its_lab_undecided(tmp_path):
    uses = {
        "go.mod": COURSE["go.mod"] + "require a.org/b v1.0.0\n",
        "kvraft/b.go": 'package kvraft\n\nimport _ "a.org/b"\n',
    }
    make_course(
        tmp_path, {"one": raft() | SERVICE | uses}, "tests_from: handout\nseeds: 1\nparts: {2A: 1, 3A: 9}\n"
    )
    student = grade(tmp_path)[1]["one"]
    assert (student["points"], [part["points"] for part in student["parts"]]) == (None, [1, None])


@pytest.mark.nightly
@pytest.mark.sandbox
def test_a_dask_worker_runs_the_courses_tests(tmp_path):
    distributed = pytest.importorskip("distributed")
    make_course(tmp_path, {"wrong": raft()})
    with distributed.LocalCluster(
        n_workers=1,
        threads_per_worker=1,
        host="127.0.0.1",
        dashboard_address=None,
        scheduler_kwargs={"dashboard_address": "127.0.0.1:0"},  # another test may have the usual port
    ) as cluster:
        student = grade(tmp_path, "--dask", cluster.scheduler_address)[1]["wrong"]
    output = tmp_path / "grades" / student["tests"][1]["runs"][0]["trace"] / "output.txt"
    assert (student["points"], "got 41" in output.read_text()) == (1, True)
