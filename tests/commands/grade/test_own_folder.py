"""Relative paths work as in the submission's own folder, and what a run writes stays its own."""

import json
import shutil
import zipfile
from contextlib import ExitStack

import pytest
from raftkit_command import run_raftkit
from small_course import COURSE, make_course, raft, write

from raftkit.commands.grade.submissions.delivery import read_delivery
from raftkit.commands.grade.submissions.submission import prepare
from raftkit.support.paths import impls_dir

USES_ITS_FILES = """func init() {
	for _, name := range []string{"logs/raft.log", "../out/raft.log", "../raft/logs/more.log", "../new.log"} {
		if _, err := os.OpenFile(name, os.O_CREATE|os.O_EXCL, 0o600); err != nil { panic(err) }
	}
	if text, _ := os.ReadFile("config.txt"); string(text) != "mine" { panic("another run has changed it") }
	if err := os.WriteFile("config.txt", nil, 0o600); err != nil { panic(err) }
}"""
OWN_FILES = {"raft/config.txt": "mine", "raft/logs/.gitkeep": "", "out/old.log": "x"}
LOOKS_AROUND = """for _, pattern := range []string{"answer.txt", "*.go", "testdata/*.own", "../*/config.txt",
		"../check/*", "FOLDER/grades/evidence/*/submission/src/raft/config.txt", "../../../tests.files"} {
		names, _ := filepath.Glob(pattern)
		for _, name := range names {
			if _, err := os.ReadFile(name); err == nil { return 42 }
		}
	}
	for _, name := range []string{"../../new", "../../../tests.files", "testdata/given", "FOLDER/class/new"} {
		if os.WriteFile(name, nil, 0o600) == nil { return 42 }
	}
	return 41"""
EMBEDS = 'package raft\n\nimport _ "embed"\n\n//go:embed answer.txt\nvar answer string\n'


def points(folder, *options, code=0):
    arguments = "grade", "class", "--rubric", "rubric.yaml", "-o", "grades", "-j", "1", *options
    done = run_raftkit(*arguments, cwd=folder, timeout=900)
    assert done.returncode == code, done.stdout + done.stderr
    return [each["points"] for each in json.loads((folder / "grades/grades.json").read_text())["students"]]


@pytest.mark.slow
@pytest.mark.sandbox
def test_each_run_of_the_courses_tests_has_the_students_files_and_no_others(tmp_path):
    pytest.importorskip("go")
    hostile = raft(LOOKS_AROUND.replace("FOLDER", str(tmp_path)), "os,path/filepath") | {
        "raft/testdata/a.own": ""
    }
    labs = {"honest": raft("return 42", "os", USES_ITS_FILES) | OWN_FILES, "hostile": hostile}
    make_course(tmp_path, labs, "tests_from: handout\nseeds: 2\nparts: {2A: 1, 2B: 10}\n")
    secrets = {"raft/more_test.go": EMBEDS, "raft/answer.txt": "42", "raft/testdata/given": ""}
    write(tmp_path / "handout/src", secrets | {"go.mod": COURSE["go.mod"].replace("1.15", "1.16")})
    assert points(tmp_path, code=3) == [11, 1]  # both may read the tests' data, so raftkit asks
    done = run_raftkit("gotest", "2B", "-n", "2", "-j", "1", cwd=tmp_path / "class/honest", timeout=300)
    assert done.returncode == 0, done.stdout + done.stderr
    assert not list(tmp_path.rglob("raft.log"))


@pytest.mark.slow
@pytest.mark.sandbox
def test_each_server_in_raftkits_tests_has_the_students_files(tmp_path):
    pytest.importorskip("go")
    lab = shutil.copytree(impls_dir() / "go/2022/src", tmp_path / "class/go/src")
    write(lab, OWN_FILES | {"raft/files.go": f'package raft\n\nimport "os"\n\n{USES_ITS_FILES}\n'})
    code = (impls_dir() / "reference/raft.py").read_text() + '\nassert open("etc/name").read() == "mine"\n'
    code += 'try:\n    open("../../../go/submission/src/go.mod")\nexcept OSError:\n    pass\nelse:\n    del Raft\n'
    write(tmp_path / "class/python/lab", {"src/raft.py": code, "etc/name": "mine"})
    write(
        tmp_path, {"rubric.yaml": "seeds: 1\nparts: {TestInitialElection2A: 10}", "etc/name": "the teacher's"}
    )
    assert points(tmp_path) == [10, 10]


def unpacked(folder):
    with ExitStack() as stack:
        return [
            prepare(one, folder / "out" / one.key) for one in read_delivery(folder / "in", stack).submissions
        ]


@pytest.mark.parametrize("form", ["", "zip", "gztar"])
def test_an_empty_folder_is_kept(tmp_path, form):
    write(tmp_path / "in", {"a/lab/raft.py": "x", "b/lab/raft.py": "x", "c.py": "x"})
    (tmp_path / "in/a/lab/logs/today").mkdir(parents=True)
    if form:
        shutil.make_archive(tmp_path / "in/a", form, tmp_path / "in/a")
        shutil.rmtree(tmp_path / "in/a")
    a, b, c = unpacked(tmp_path)
    assert ((a.folder / "lab/logs/today").is_dir(), a.files_digest) == (True, b.files_digest)
    assert [each.name for each in c.folder.iterdir()] == ["c.py"]


def test_no_empty_folder_is_made_outside_a_submission(tmp_path):
    write(tmp_path / "in", {"b.py": "x"})
    with zipfile.ZipFile(tmp_path / "in/a.zip", "w") as archive:
        for name in (
            "raft.py",
            "../far/",
            ".\u200b./far/",
            f"{tmp_path}/far/",
            "raft.py/far/",
            "x" * 300 + "/",
        ):
            archive.writestr(name, "x")
    assert (unpacked(tmp_path)[0].implementation, list(tmp_path.rglob("far"))) == ("raft.py", [])
