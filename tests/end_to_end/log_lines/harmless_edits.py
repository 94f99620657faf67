"""Puts log lines and comments at drawn places of a Raft, and compares runs apart from those lines."""

import ast
import json
import re
from pathlib import Path
from random import Random
from typing import Any

from raftkit_command import run_raftkit

ROOT = Path(__file__).parents[3]
_LINE_NUMBER = re.compile(r"(\.(?:py|go)):\d+")

PYTHON_SET_UP = """
import logging
import logging.handlers
import os
import queue
import sys
from datetime import datetime
from pathlib import Path

import structlog

import tools
from raftkit.contract import log
from tools import show

os.makedirs("logs")
logging.basicConfig(level=logging.INFO, handlers=[logging.StreamHandler(), logging.FileHandler("logs/a.log")])
logger = logging.getLogger("raft")
queued = logging.getLogger("queued")
waiting = queue.SimpleQueue()
queued.addHandler(logging.handlers.QueueHandler(waiting))
logging.handlers.QueueListener(waiting, logging.StreamHandler()).start()
events = structlog.get_logger()
guard = threading.Lock()
out = Path("logs/raft.txt").open("w")
DEBUG = True


def say(text):
    began = time.monotonic()
    with guard:
        out.write(f"{began} {text}\\n")
"""
PYTHON_TOOLS = """
import threading
import time

lock = threading.RLock()
START = time.time()


def dprint(text):
    passed = time.time() - START
    print(passed, text)


def show(*values):
    with lock:
        for value in values:
            print(value, end=" ")
        print()
"""
PYTHON_LINES = (
    "# a comment",
    'print("here", self.me)',
    'print("no newline", end="", file=sys.stderr)',
    "print(self.persister.raft_state_size(), self._name())",
    'logging.info("S%d", self.me)',
    'logger.debug("off %s", self.me)',
    'logger.warning("here", extra={"peers": len(self.peers)})',
    'queued.error("here")',
    'events.bind(me=self.me).info("here", peers={0: 1})',
    'log.vote("here", me=self.me)',
    "print(time.time(), time.monotonic_ns(), datetime.now())",
    "tools.dprint(time.time())",
    'say(f"S{self.me}")',
    "show(self.me, self._name())",
    "tools.show(self.me)",
    'if DEBUG: print("on")',
    'with guard: print("guarded")',
    "for number in range(12): logger.debug(number)",
)
"""``_name`` is a method that the Raft itself calls, too."""


def with_python_lines(source: str, seed: int) -> str:
    """Return a Raft with each kind of line before three drawn statements of its methods."""
    random, lines = Random(seed), source.splitlines()
    methods = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef)]
    places = [
        (node.lineno - 1, node.col_offset)
        for method in methods
        if method.args.args[0].arg == "self" and method.name not in ("__init__", "_name")
        for node in ast.walk(method)
        if isinstance(node, ast.stmt)
        and node is not method
        and not lines[node.lineno - 1].lstrip().startswith("el")
    ]
    chosen = zip(random.sample(places, 3 * len(PYTHON_LINES)), 3 * PYTHON_LINES, strict=True)
    for (line, column), text in sorted(chosen, reverse=True):
        lines.insert(line, " " * column + text)
    return "\n".join(lines).replace("\nFOLLOWER,", f"{PYTHON_SET_UP}\nFOLLOWER,", 1) + "\n"


GO_LOGGERS = """package raft

import (
	"fmt"
	"log"
	"log/slog"
	"os"
	"runtime"
	"sync"
	"time"
)

const Debug = true

var (
	started = time.Now()
	topics  = map[string]int{"VOTE": 1, "LEAD": 2}
	guard   sync.Mutex
	once    sync.Once
	file    *os.File
	records = slog.New(slog.NewJSONHandler(os.Stderr, nil)).With("lab", 2)
)

func DPrintf(format string, a ...interface{}) (n int, err error) {
	if Debug {
		log.SetFlags(log.Lmicroseconds)
		log.Printf(format, a...)
	}
	return
}

func off(format string, a ...interface{}) {
	if os.Getenv("NO_SUCH_VARIABLE") != "" {
		log.Printf(format, a...)
	}
}

func (rf *Raft) say(text string) {
	guard.Lock()
	defer guard.Unlock()
	_, _, line, _ := runtime.Caller(1)
	fmt.Println(time.Since(started), time.Now().UnixNano(), line > 0, rf.me, text, topics)
}

func toFile(format string, a ...interface{}) {
	once.Do(func() {
		os.MkdirAll("logs", 0o755)
		file, _ = os.CreateTemp("logs", "*.log")
	})
	guard.Lock()
	fmt.Fprintf(file, format, a...)
	guard.Unlock()
}

type Output struct {
	mu    sync.RWMutex
	count int
}

var output = new(Output)

func (o *Output) Infof(format string, a ...interface{}) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.count++
	fmt.Printf(format+"\\n", a...)
}
"""
GO_LINES = (
    "// a comment",
    'fmt.Printf("S%d %v\\n", rf.me, time.Now().Nanosecond())',
    "fmt.Println(time.Now(), time.Since(started))",
    'log.Printf("%d", time.Now().UnixNano())',
    'fmt.Print("no newline")',
    'log.Println("here", map[int]int{1: rf.me})',
    'slog.Info("here", "me", rf.me)',
    'records.Warn("here", "peers", map[string]int{"all": len(rf.peers)})',
    'DPrintf("%d", rf.persister.RaftStateSize())',
    'off("%d %v", len(rf.persister.ReadSnapshot()), time.Now())',
    'rf.say("here")',
    'toFile("S%d\\n", rf.me)',
    'output.Infof("S%d", rf.me)',
    'guard.Lock()\nfmt.Println("guarded")\nguard.Unlock()',
)
_GO_IMPORTS = '\nimport ("fmt"; "log"; "log/slog")\n'
_GO_USES = "\nvar _, _, _, _ = fmt.Print, log.Print, slog.Info, time.Now\n"
_GO_STATEMENT = re.compile(r"\t+(?:rf\.|if |go |return|reply\.\w+ =|\w+ :=)")


def add_go_lines(package: Path, seed: int) -> None:
    """Put each kind of line before four drawn statements of the Raft's methods."""
    files = {
        name: (package / name).read_text().splitlines()
        for name in ("raft.go", "election.go", "replication.go")
    }
    places, is_in_method = [], False
    for name, lines in files.items():
        for number, line in enumerate(lines):
            if line.startswith(("func ", "type ")):
                is_in_method = line.startswith("func (rf *Raft)")
            elif (
                is_in_method
                and _GO_STATEMENT.match(line)
                and not lines[number - 1].endswith((",", "||", "&&"))
            ):
                places.append((name, number))
    chosen = zip(Random(seed).sample(places, 4 * len(GO_LINES)), 4 * GO_LINES, strict=True)
    for (name, number), text in sorted(chosen, reverse=True):
        files[name].insert(number, text)
    for name, lines in files.items():
        text = "\n".join(lines)
        imports = _GO_IMPORTS if '"time"' in text else f'{_GO_IMPORTS}import "time"\n'
        edited = re.sub(r"(?m)^package raft$", lambda found, added=imports: found[0] + added, text)
        (package / name).write_text(edited + _GO_USES)
    (package / "loggers.go").write_text(GO_LOGGERS)


def without_line_numbers(text: str) -> str:
    return _LINE_NUMBER.sub(r"\1", text)


def events_of(trace: Path) -> tuple[list[str], int]:
    """Return the lines of a trace without what was logged, and the number of those that were."""
    lines = trace.read_text().splitlines()
    times = [json.loads(line)["at_ns"] for line in lines]
    assert times == sorted(times)
    others = [without_line_numbers(line) for line in lines if not line.startswith('{"event":"logged"')]
    return others, len(lines) - len(others)


def run(folder: Path, *arguments: str) -> list[tuple[Any, ...]]:
    """Run a command; return each run's verdict and length, and the kinds of the findings."""
    done = run_raftkit(*arguments, "-j", "1", "--json", "report.json", cwd=folder)
    assert done.returncode in (0, 1), done.stdout + done.stderr
    report = json.loads((folder / "report.json").read_text())
    return [
        (test["id"], test["seed"], test["verdict"], test["lab_seconds"], test["rpcs"], _kinds(test))
        for test in report["tests"]
    ] + [
        (finding["count"], without_line_numbers(finding["summary"])) for finding in report.get("findings", [])
    ]


def _kinds(test: dict[str, Any]) -> list[str]:
    return [(test.get("failure") or {}).get("kind", ""), *map(without_line_numbers, test.get("warnings", []))]
