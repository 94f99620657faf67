"""A course with two small labs, its teacher's solution, and submissions."""

from pathlib import Path

SECRET = "the hidden answer is 42"
RAFT = """package raft

import (
	"6.824/labrpc"
	IMPORTS
)

type Raft struct{}

func Answer() int { BODY }

func Sent() int { return labrpc.Send(Answer()) }

MORE
"""
TESTS = f"""package raft

import (
	"6.824/check"
	"testing"
)

func TestEasy2A(t *testing.T) {{}}

// {SECRET}
func TestAnswer2B(t *testing.T) {{ check.Equal(t, Sent(), 42) }}

/*
func TestRetired2B(t *testing.T) {{}}
*/
"""
CHECK = """package check

import (
	"os"
	"testing"
)

func Equal(t *testing.T, got, wanted int) {
	if got != wanted {
		page, _ := os.CreateTemp("", "porcupine-*.html")
		println("wrote", page.Name())
		t.Fatalf("got %d", got)
	}
}
"""
COURSE = {
    "go.mod": "module 6.824\n\ngo 1.15\n",
    "labrpc/labrpc.go": "package labrpc\n\nfunc Send(n int) int { return n }\n",
    "raft/test_test.go": TESTS,
    "check/check.go": CHECK,
    "kvraft/test_test.go": 'package kvraft\n\nimport "testing"\n\nfunc TestGet3A(t *testing.T) { Get() }\n',
}
SERVICE = {"kvraft/server.go": "package kvraft\n\ntype KVServer struct{}\n\nfunc Get() {}\n"}
RUBRIC = "tests_from: handout\nseeds: 1\nparts: {2A: 1, 2B: 10}\n"


def raft(body="return 41", imports="", more=""):
    lines = "\n\t".join(name if '"' in name else f'"{name}"' for name in imports.split(",") if name)
    return {"raft/raft.go": RAFT.replace("IMPORTS", lines).replace("BODY", body).replace("MORE", more)}


def write(folder: Path, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


def make_course(folder: Path, submissions=None, rubric=RUBRIC) -> Path:
    """Return the rubric's file."""
    write(folder / "handout/src", COURSE | raft("return 42 // the solution") | SERVICE)
    for student, files in (submissions or {}).items():
        write(folder / "class" / student / "src", COURSE | files)
    (folder / "rubric.yaml").write_text(rubric)
    return folder / "rubric.yaml"


def named(copy):
    """What the staff is told about the code in a graded copy."""
    return tuple(map(str, copy.suspicions))
