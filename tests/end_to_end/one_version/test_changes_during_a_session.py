"""A file changes while a command runs. No run of the new version counts, and all outputs say what has changed.

Each edit turns passes into failures, so a run of the new version would show in the counts.
"""

import json
import os
import shutil
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from xml.etree import ElementTree

import pytest
from packages import ROOT, needs_go
from raftkit_command import run_raftkit
from waiting import is_alive, wait_for

from raftkit.commands.grade.gradebook import read_gradebook
from raftkit.support.exit_codes import Exit

pytestmark = pytest.mark.slow

SUITE = "part: mine\ntests:\n  TestOne: {servers: 3, steps: [check_one_leader]}\n"
FAILING_SUITE = SUITE.replace("[check_one_leader]", "[check_one_leader, {check: n == 2}]")
ALL_LEAD = "\nRaft.get_state = lambda self: (1, True)\n"
REPORTS = ["--json", "report.json", "--junit", "report.xml"]
MANY = "1..1000"
"""More seeds than a command can run before the test has changed a file."""


@dataclass
class Lab:
    """An implementation and a suite in a folder. ``name`` is the file that the test changes."""

    folder: Path
    impl: str
    name: str
    old_text: str
    new_text: str

    @property
    def file(self) -> Path:
        return self.folder / self.name

    def edit(self):
        self.file.write_text(self.new_text)

    def save_half(self):
        self.file.write_text(self.old_text[: len(self.old_text) // 2] + "(")

    def truncate(self):
        self.file.write_text("")

    def move(self):
        self.file.rename(self.folder / "moved.old")

    def delete(self):
        self.file.unlink()

    def undo(self):
        self.file.write_text(self.old_text)

    def report(self):
        return json.loads((self.folder / "report.json").read_text())

    def has_result(self) -> bool:
        """Whether a command has stored a run."""
        journals = [*self.folder.glob("out/*.jsonl"), *self.folder.glob(".raftkit/explore/*.jsonl")]
        reports = self.folder.glob(".raftkit/runs/2*/run.json")
        return any(file.stat().st_size for file in journals) or any(
            json.loads(file.read_text())["tests"] for file in reports
        )

    def run(self, *words, then=None, once=None):
        """Run a command, and call ``then`` as soon as it has a result, or ``once`` returns True."""

        def meanwhile(pid):
            if then:
                wait_for(lambda: (once or self.has_result)() or not is_alive(pid))
                then()

        if words[0] == "pytest":
            command = [sys.executable, "-m", *words]
            with subprocess.Popen(
                command, cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
            ) as pytest_:
                meanwhile(pytest_.pid)
                output = pytest_.communicate()[0]
            code = pytest_.returncode
        else:
            done = run_raftkit(*words, cwd=self.folder, meanwhile=meanwhile)
            code, output = done.returncode, done.stdout + done.stderr
        assert "Traceback" not in output, output
        return code, output


def make_lab(folder: Path, kind: str, suite: str = SUITE) -> Lab:
    (folder / "mine.yaml").write_text(suite)
    shutil.copy(ROOT / "impls/reference/raft.py", folder)
    impl, name, old, new = "raft.py", "raft.py", "", ALL_LEAD
    match kind:
        case "suite":
            name, old, new = "mine.yaml", "check_one_leader", "{check: n == 2}"
        case "module":
            name = "core.py"
            (folder / "raft.py").rename(folder / name)
            (folder / "raft.py").write_text("from core import Raft as Core\n\nclass Raft(Core):\n    pass\n")
        case "program":
            if not shutil.which("node"):
                pytest.skip("no Node.js here")
            impl = name = "raft.js"
            shutil.copy(ROOT / "impls/javascript/raft.js", folder)
            old, new = "  get_state() {", "  get_state() { process.exit(1);"
        case "app":
            impl, name, old, new = "raftkit_adapter.py", "node.py", "import json\n", "raise SystemError\n"
            (folder / "raft.py").unlink()
            shutil.copytree(ROOT / "impls/apps/with_tcp", folder, dirs_exist_ok=True)
        case "go":
            impl, name, old, new = (
                "src/raft",
                "src/raft/raft.go",
                "rf.currentTerm, rf.role == leader\n",
                "1, true\n",
            )
            (folder / "raft.py").unlink()
            shutil.copytree(ROOT / "impls/go/2022", folder, dirs_exist_ok=True)
    text = (folder / name).read_text()
    assert old in text
    return Lab(folder, impl, name, text, text.replace(old, new) if old else text + new)


def command_line(command: str, lab: Lab, seeds: str = MANY) -> list[str]:
    name, _, jobs = command.partition(" -j ")
    jobs = jobs or "1"
    if name == "pytest":
        reports = ["--result-json=report.json", "--junitxml=report.xml"]
        workers = ["-n", jobs] if jobs != "1" else []
        return [name, "mine.yaml", "-q", f"--impl={lab.impl}", f"--seeds={seeds}", *reports, *workers]
    tests = {"chaos": [], "gotest": ["TestInitialElection2A"]}.get(name, ["mine.yaml"])
    folder = [] if name == "test" else ["-o", "out"]
    return [name, *tests, "--impl", lab.impl, "--seeds", seeds, "-j", jobs, *REPORTS, *folder]


def junit_problems(lab: Lab) -> list[str]:
    cases = ElementTree.parse(lab.folder / "report.xml").iter("testcase")
    return [problem.tag for case in cases for problem in case if problem.tag in ("failure", "error")]


CHANGES = [
    *(
        (command, kind, change)
        for command in ("test", "test -j 2", "pytest", "pytest -j 2", "stress", "stress -j 2")
        for kind in ("file", "module", "suite")
        for change in ("edit", "save_half", "truncate", "move", "delete")
    ),
    *(
        pytest.param(command, kind, change, marks=[needs_go, pytest.mark.same_path] if kind == "go" else [])
        for command in ("test -j 2", "stress")
        for kind in ("go", "program", "app")
        for change in ("edit", "save_half", "delete")
    ),
    *(("chaos", "file", change) for change in ("edit", "move")),
]


@pytest.mark.sweep(by=["command", "kind", "change"])
@pytest.mark.parametrize(("command", "kind", "change"), CHANGES)
def test_a_change_stops_the_session_without_a_verdict(tmp_path, command, kind, change):
    lab = make_lab(tmp_path, kind)
    code, output = lab.run(*command_line(command, lab), then=getattr(lab, change))
    what = "was moved or deleted" if change in ("move", "delete") else "changed"
    assert f"{lab.name} {what} during the session" in output
    assert code == Exit.FAULT, output
    report = lab.report()
    assert (report["verdict"], report["changed_files"]) == ("inconclusive", [lab.name])
    assert report["counts"]["failed"] == report["counts"]["inconclusive"] == 0
    assert junit_problems(lab) == ["error"]


@pytest.mark.sweep(by=["kind"])
@pytest.mark.parametrize("kind", ["file", "suite"])
@pytest.mark.parametrize("command", ["test", "test -j 2", "pytest", "stress"])
def test_a_failure_from_before_the_change_stands_and_can_be_replayed(tmp_path, command, kind):
    lab = make_lab(tmp_path, kind, FAILING_SUITE)
    code, output = lab.run(*command_line(command, lab), then=lab.move)
    assert (code, lab.report()["verdict"], lab.report()["changed_files"]) == (
        Exit.FAILED,
        "failed",
        [lab.name],
    )
    assert f"{lab.name} was moved or deleted" in output
    failures = [*tmp_path.glob("out/*/result.json"), *tmp_path.glob(".raftkit/runs/2*/*/result.json")]
    assert {file.with_name("suite.yaml").read_text() for file in failures} == {FAILING_SUITE}
    lab.undo()
    code, output = lab.run("replay", str(failures[0].parent))
    assert (code, "changed" in output) == (Exit.PASSED, False), output


@pytest.mark.parametrize("kind", ["file", "suite"])
def test_resume_needs_the_first_version_and_counts_only_its_runs(tmp_path, kind):
    lab = make_lab(tmp_path, kind)
    lab.run("stress", "mine.yaml", "--impl", "raft.py", "--loop", "-j", "2", "-o", "out", then=lab.edit)
    code, output = lab.run("stress", "--resume", "out", "-n", "20")
    assert (code, f"{lab.name} changed since that session began" in output) == (Exit.USAGE, True)
    lab.undo()
    assert lab.run("stress", "--resume", "out", "-n", "20", *REPORTS)[0] == Exit.PASSED
    assert "changed_files" not in lab.report()


@pytest.mark.sweep(by=["kind"])
@pytest.mark.parametrize("kind", ["file", "suite"])
@pytest.mark.parametrize("command", ["test", "test -j 2", "pytest", "stress -j 2"])
def test_touching_and_saving_the_same_text_stop_nothing(tmp_path, command, kind):
    lab = make_lab(tmp_path, kind)

    def touch_and_save():
        os.utime(lab.file)
        save_again(lab)

    code, output = lab.run(*command_line(command, lab, seeds="1..20"), then=touch_and_save)
    assert (code, lab.report()["counts"]["passed"]) == (Exit.PASSED, 20), output
    assert "changed_files" not in lab.report()


def save_again(lab: Lab) -> None:
    draft = lab.folder / "draft"
    draft.write_text(lab.old_text)
    draft.replace(lab.file)


def make_script(folder: Path, first_lines: str) -> Lab:
    """Return a program that runs some lines of shell whenever a server starts."""
    lab = make_lab(folder, "program")
    lab.impl = "start.sh"
    (folder / lab.impl).write_text(f'#!/bin/sh\ncd "{folder}"\n{first_lines}\nexec node raft.js\n')
    (folder / lab.impl).chmod(0o755)
    return lab


@pytest.mark.parametrize("command", ["test", "stress"])
def test_a_raft_may_write_logs_beside_its_source(tmp_path, command):
    lab = make_script(tmp_path, "echo started >> raft.log; echo started > server.$$.log")
    assert lab.run(*command_line(command, lab, seeds="1..2"))[0] == Exit.PASSED
    assert (tmp_path / "raft.log").exists()


@pytest.mark.parametrize("command", ["test", "stress"])
def test_a_change_that_is_undone_within_a_run_fails_nothing(tmp_path, command):
    """The first server that starts in a test sees another ``part.sh``, which makes it exit."""
    swap = "echo exit 1 > part.sh; text=$(cat part.sh); echo true > part.sh; $text"
    lab = make_script(
        tmp_path,
        f"if ls out/Test* .raftkit/runs/2*/Test* -d | grep -q . && mkdir once; then {swap}; fi 2> /dev/null",
    )
    (tmp_path / "part.sh").write_text("true\n")
    code, output = lab.run(*command_line(command, lab, seeds="1..2"))
    assert (tmp_path / "once").exists()
    assert lab.report()["counts"]["failed"] == 0, output
    # If raftkit happens to look at that moment, it stops. Otherwise it repeats the run.
    assert code == (Exit.FAULT if "changed_files" in lab.report() else Exit.PASSED)


@pytest.mark.sweep(by=[lambda: "any command"])
@pytest.mark.parametrize("command", ["test", "stress"])
def test_no_run_counts_if_a_file_is_touched_during_each(tmp_path, command):
    lab = make_script(tmp_path, "touch start.sh")
    code, output = lab.run(*command_line(command, lab, seeds="1"))
    assert (code, "start.sh was saved or touched again and again" in output) == (Exit.FAULT, True), output


def test_plain_pytest_watches_the_service_that_runs_on_a_named_raft(tmp_path):
    lab = make_lab(
        tmp_path,
        "file",
        SUITE.replace("servers: 3, steps: [check_one_leader]", "servers: 3, clerks: 1, steps: [sleep: 1s]"),
    )
    shutil.copy(ROOT / "impls/kv/kv.py", tmp_path)
    code, _ = lab.run(*command_line("pytest", lab), then=(tmp_path / "kv.py").unlink)
    assert (code, lab.report()["changed_files"]) == (Exit.FAULT, ["kv.py"])


def test_the_results_in_the_folder_of_an_app_are_no_change_of_it(tmp_path):
    lab = make_lab(tmp_path, "app", FAILING_SUITE)
    assert lab.run("stress", "mine.yaml", "-n", "1", "-j", "1", "-o", "out")[0] == Exit.FAILED
    assert lab.run("stress", "--resume", "out", "-n", "2", *REPORTS)[0] == Exit.FAILED
    assert (lab.report()["counts"]["failed"], "changed_files" in lab.report()) == (2, False)


@pytest.mark.sweep(by=[lambda: "any change"])
@needs_go
@pytest.mark.same_path
@pytest.mark.parametrize("change", ["edit", "save_half", "delete"])
def test_gotest_finishes_with_the_program_that_it_has_built(tmp_path, change):
    lab = make_lab(tmp_path, "go")
    code, output = lab.run(*command_line("gotest -j 2", lab, seeds="1..100"), then=getattr(lab, change))
    report = lab.report()
    assert (code, report["counts"]["passed"], report["findings"]) == (Exit.PASSED, 100, []), output
    assert (report["changed_files"], lab.name in output) == ([lab.name], True)
    assert lab.run("gotest", "--resume", "out")[0] == Exit.USAGE


@needs_go
@pytest.mark.same_path
def test_gotest_stops_if_each_verdict_needs_a_check_that_reads_the_source(tmp_path):
    lab = make_lab(tmp_path, "go")
    code, _ = lab.run(*command_line("gotest -j 2", lab), "--oracles", "all", then=lab.edit)
    assert (code, lab.report()["counts"]["failed"], lab.report()["changed_files"]) == (
        Exit.FAULT,
        0,
        [lab.name],
    )


def test_bisect_compares_no_run_of_a_third_version(tmp_path):
    lab = make_lab(tmp_path, "file")
    (tmp_path / "old.py").write_text(f"{lab.old_text}\n")
    words = [
        "bisect",
        "old.py",
        "raft.py",
        "mine.yaml",
        "--seeds",
        MANY,
        "-o",
        "out",
        "--json",
        "report.json",
    ]
    code, output = lab.run(*words, then=lab.edit)
    assert (code, lab.report()["all"]["broke"], lab.report()["changed_files"]) == (
        Exit.FAULT,
        [],
        ["raft.py"],
    )
    assert "raft.py changed" in output


def test_explore_stops(tmp_path):
    lab = make_lab(tmp_path, "file")
    code, output = lab.run("explore", "--impl", "raft.py", "--faults", "2", "-j", "1", then=lab.edit)
    assert (code, "raft.py changed" in output) == (Exit.FAULT, True)


def test_zoo_stops(tmp_path):
    lab = make_lab(tmp_path, "file")
    (tmp_path / "mutants").mkdir()
    lab.file.rename(tmp_path / "mutants/sound.py")
    lab.name = "mutants/sound.py"
    words = ["zoo", "sound", "--mutants", "mutants", "--columns", "oracles", "-n", "50", "-o", "out"]
    code, output = lab.run(*words, then=lab.edit)
    assert (code, "mutants/sound.py changed" in output) == (Exit.FAULT, True)
    assert "failed" not in (tmp_path / "out/zoo.jsonl").read_text()


@pytest.mark.sweep(by=[lambda: "any change"])
@pytest.mark.parametrize("change", ["edit", "save_half", "move"])
def test_grade_stops_at_a_changed_suite_and_resumes_with_the_runs_before(tmp_path, change):
    lab = make_lab(tmp_path, "suite")
    (tmp_path / "class/ada").mkdir(parents=True)
    (tmp_path / "raft.py").rename(tmp_path / "class/ada/raft.py")
    (tmp_path / "rubric.yaml").write_text(
        "seeds: 2\nparts:\n  mine: {suite: mine.yaml, points: 1}\n  2A: 3\n"
    )
    words = ["grade", "class", "--rubric", "rubric.yaml", "-o", "out", "-j", "1", "--trust"]
    code, output = lab.run(*words, then=getattr(lab, change), once=(tmp_path / "out/asked.json").exists)
    assert (code, "mine.yaml" in output, "during the session" in output) == (Exit.FAULT, True, True), output
    lab.undo()
    code, output = lab.run(*words, "--resume")
    book = read_gradebook(tmp_path / "out")
    assert (code, book.students[0].points) == (Exit.PASSED, 4), output


@pytest.mark.sweep(by=[lambda: "any command"])
@pytest.mark.parametrize("command", ["test", "test -j 2", "stress"])
def test_the_whole_folder_may_be_moved(tmp_path, command):
    (tmp_path / "lab").mkdir()
    lab = make_lab(tmp_path / "lab", "file")
    code, output = lab.run(*command_line(command, lab), then=lambda: lab.folder.rename(tmp_path / "moved"))
    assert (code, "was moved or deleted" in output) == (Exit.FAULT, True), output


def test_shrink_keeps_the_smallest_test_of_the_first_version(tmp_path):
    lab = make_lab(tmp_path, "file")
    shutil.copy(ROOT / "impls/mutants/does_not_save_its_vote.py", tmp_path / "mutant.py")
    lab.file.rename(tmp_path / "reference.py")
    lab.name = "reference.py"
    scratch = tmp_path / "scratch"
    scratch.mkdir()
    words = [
        "shrink",
        "--test",
        "TestPersist22C",
        "--seed",
        "1",
        "--impl",
        "mutant.py",
        "-o",
        "small.yaml",
        "-j",
        "1",
    ]

    def edit_during_the_search(pid):
        wait_for(lambda: any(int(file.stem) > 3 for file in scratch.glob("*/*.yaml")) or not is_alive(pid))
        lab.edit()

    environment = os.environ | {"TMPDIR": str(scratch)}
    done = run_raftkit(*words, cwd=tmp_path, env=environment, meanwhile=edit_during_the_search)
    assert (done.returncode, "reference.py changed" in done.stderr) == (Exit.FAULT, True), (
        done.stdout + done.stderr
    )
    lab.undo()
    assert lab.run("test", "small.yaml", "--impl", "mutant.py", "--seed", "1", "-j", "1")[0] == Exit.FAILED
