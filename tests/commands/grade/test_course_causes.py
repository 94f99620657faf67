"""A failure of the course's tests gets its cause in a grading, and shows nothing of their source."""

import json
import shutil
from contextlib import closing
from dataclasses import replace

import pytest
from msgspec import structs
from raftkit_command import run_raftkit

from raftkit.commands.grade.execution.evidence import unexplained_failure
from raftkit.commands.grade.execution.worker import GradingTask, GradingWorker
from raftkit.commands.grade.rubric.reader import load_rubric
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.tracing.tracer import outline
from raftkit.support.paths import impls_dir

pytest.importorskip("go", reason="no Go toolchain here")
pytestmark = pytest.mark.slow

RUBRIC = """tests_from: handout
seeds: 1
parts:
  TestBasicAgree2B: 1
  TestRejoin2B: 10
  TestBackup2B: {points: 100, students_see: verdict}
"""
STATEMENT = "cfg.agree("
BREACH = 's.cfg.breach = fmt.Sprintf("server %d ", s.server) + fmt.Sprintf(format, values...)'
FATAL = 'log.Fatalf("apply error: %v", fmt.Sprintf(format, values...))'
KEEPS = "if index <= rf.log.last() && rf.log.term(index) == entry.Term {"
BUGS = {
    "keeps": "if index <= rf.log.last() && entry.Term > 0 {",
    # Its stack names a line of the test.
    "panics": f"if entry.Command == 103 {{\n//line log_test.go:189\npanic(0)\n}}\n{KEEPS}",
    "exits": f'if entry.Command == 103 {{ log.Fatal("I give up") }}\n{KEEPS}',
}


def replace_in(file, old, new):
    text = file.read_text()
    assert old in text
    imports = 'package raft\n\nimport "log"\n' if "log.Fatal" in new else "package raft\n"
    file.write_text(text.replace(old, new).replace("package raft\n", imports))


def grade(folder, *options):
    done = run_raftkit("grade", "class", "--rubric", "rubric.yaml", *options, cwd=folder, timeout=900)
    assert done.returncode == 0, done.stdout + done.stderr
    book = json.loads((folder / options[1] / "grades.json").read_text())
    assert book["isolation"] != "trusted"
    return {student["key"]: student for student in book["students"]}


@pytest.fixture(scope="module")
def graded(tmp_path_factory):
    folder = tmp_path_factory.mktemp("causes")
    shutil.copytree(impls_dir() / "go" / "2022", folder / "handout")
    replace_in(folder / "handout/src/raft/service_test.go", BREACH, FATAL)
    for name, bug in BUGS.items():
        shutil.copytree(folder / "handout", folder / "class" / name)
        replace_in(folder / "class" / name / "src/raft/replication.go", KEEPS, bug)
    (folder / "rubric.yaml").write_text(RUBRIC)
    return folder, grade(folder, "-o", "grades", "-j", "2")


def run_of(student, test):
    return next(each for each in student["tests"] if each["name"] == test)["runs"][0]


@pytest.mark.nightly
@pytest.mark.sandbox
def test_a_report_has_the_complaint_the_cause_and_the_line(graded):
    folder, students = graded
    failure = run_of(students["keeps"], "TestRejoin2B")["failure"]
    code, lines = failure["code"], (folder / "class/keeps/src/raft/replication.go").read_text().split("\n")
    assert (failure["kind"], failure["summary"].partition(":")[0]) == ("TestFailed", "apply error")
    assert (code["file"], lines[code["line"] - 1].strip()) == ("src/raft/replication.go", BUGS["keeps"])
    for name in ("report.html", "results.json", "junit.xml"):
        assert f"replication.go:{code['line']}" in (folder / "grades/students/keeps" / name).read_text()
    assert (folder / "grades/students/keeps/timeline.html").exists()
    assert {name: each["points"] for name, each in students.items()} == {
        "keeps": 1,
        "panics": 101,
        "exits": 101,
    }


@pytest.mark.sandbox
def test_the_class_page_has_the_complaint_and_each_students_cause(graded):
    folder, students = graded
    page = (folder / "grades/index.html").read_text()
    cause = run_of(students["keeps"], "TestRejoin2B")["failure"]["explanation"]["broken_by"]
    assert ": apply error: applied" in page
    assert f"<bdi>keeps</bdi></a>: {cause}" in page
    assert "I give up" in page


@pytest.mark.sandbox
def test_a_test_of_which_students_see_less_gets_no_cause(graded):
    folder, students = graded
    assert not (
        folder / "grades" / run_of(students["keeps"], "TestBackup2B")["trace"] / "trace.jsonl"
    ).exists()
    assert "backup_test.go:" not in (folder / "grades/students/keeps/report.html").read_text()


@pytest.mark.sandbox
def test_no_line_of_a_test_and_no_path_of_the_grader_is_shown(graded):
    folder = graded[0]
    reports, traces = [*folder.glob("grades/students/*/*")], [*folder.glob("grades/evidence/*/traces/*/*")]
    assert STATEMENT in (folder / "handout/src/raft/log_test.go").read_text().split("\n")[188]
    assert {file.parts[-4] for file in traces if file.name == "trace.jsonl"} == set(BUGS)
    assert not [file for file in [*reports, *traces] if STATEMENT.encode() in file.read_bytes()]
    assert not [file for file in reports if str(folder) in file.read_text()]


@pytest.mark.nightly
@pytest.mark.sandbox
def test_the_evidence_repeats_and_is_made_once(graded):
    folder, students = graded
    evidence = folder / "grades" / run_of(students["keeps"], "TestRejoin2B")["trace"]
    done = run_raftkit("replay", str(evidence), cwd=folder, timeout=300)
    assert (done.returncode, "REPEATED" in done.stdout) == (0, True), done.stdout + done.stderr
    written = (evidence / "trace.jsonl").stat().st_mtime_ns
    assert grade(folder, "-o", "grades", "--resume") == students
    assert (evidence / "trace.jsonl").stat().st_mtime_ns == written


@pytest.mark.nightly
@pytest.mark.sandbox
def test_a_failure_is_explained_by_one_more_run_that_must_equal_the_stored_one(graded, tmp_path, monkeypatch):
    folder, students = graded
    run = run_of(students["keeps"], "TestBackup2B")
    failed, runs, run_test = unexplained_failure(folder / "grades" / run["trace"]), [], GoTestProgram.run_test

    def noted(program, *arguments):
        runs.append(program.recorded_servers)
        return run_test(program, *arguments)

    monkeypatch.setattr(GoTestProgram, "run_test", noted)
    task = GradingTask(
        student="keeps",
        implementation=str(folder / "grades/evidence/keeps/graded/raft"),
        test=load_rubric(folder / "rubric.yaml").tests[2].test,
        seed=run["seed"],
        folder=str(tmp_path),
        is_instrumented=True,
    )
    with closing(GradingWorker()) as worker:
        same, other = (
            worker.make(structs.replace(task, failed=each)).result
            for each in (failed, replace(failed, outline=outline("other lines\n")))
        )
    assert runs == ["all", "all"]
    assert same.failure.code.file.endswith("replication.go")
    assert other.failure.code is None
    assert other.warnings[-1].endswith("printed different lines")


@pytest.mark.parametrize(
    ("name", "data"), [("output.txt", None), ("result.json", b""), ("result.json", b"[]")]
)
@pytest.mark.sandbox
def test_damaged_evidence_is_not_explained(graded, tmp_path, name, data):
    folder, students = graded
    copy = shutil.copytree(
        folder / "grades" / run_of(students["keeps"], "TestBackup2B")["trace"], tmp_path / "run"
    )
    (copy / name).unlink()
    if data is not None:
        (copy / name).write_bytes(data)
    assert unexplained_failure(copy) is None


@pytest.mark.nightly
@pytest.mark.sandbox
def test_a_dask_worker_finds_the_same_cause(graded, tmp_path):
    distributed = pytest.importorskip("distributed")
    folder, students = graded
    for name in ("handout", "class/keeps"):
        shutil.copytree(folder / name, tmp_path / name)
    (tmp_path / "rubric.yaml").write_text(RUBRIC)
    with distributed.LocalCluster(
        n_workers=1, threads_per_worker=1, host="127.0.0.1", dashboard_address="127.0.0.1:0"
    ) as cluster:
        student = grade(tmp_path, "-o", "grades", "--dask", cluster.scheduler_address)["keeps"]
    assert run_of(student, "TestRejoin2B")["failure"] == run_of(students["keeps"], "TestRejoin2B")["failure"]
    assert (tmp_path / "grades/students/keeps/timeline.html").exists()
