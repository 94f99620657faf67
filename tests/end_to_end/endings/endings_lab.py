"""A user's folder whose tests follow scripts, and commands that are disturbed while a run is under way.

Each run begins by reading two bytes from the *gate*, a named pipe. If that has five bytes, two runs get through, and the
third waits for its second byte. So an empty pipe proves that a run is under way, however slow the machine is.
An app and isolated code cannot reach the gate, so only options stop their commands.
"""

import os
import select
import shutil
import signal
import time
from collections import Counter
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from subprocess import CompletedProcess

import psutil
from endings_model import SIGNALS, Script, Stop
from packages import ROOT
from raftkit_command import run_raftkit
from waiting import is_alive, wait_for

TESTS = ("TestA", "TestB", "TestC")
FOR_SECONDS = 0.5
BUSY_SECONDS = 2.7
"""A run that computes so long, and waits as long for a core, takes more real time than the limit of 5 s."""
OPEN_GATE = bytes(4000)
"""More than any command reads."""

IDLE_RAFT = """
import resource
from contextlib import suppress

class Raft:
    def __init__(self, peers, me, persister, apply_ch):
        with suppress(OSError), open({gate!r}, "rb", buffering=0) as gate:
            gate.read(1), gate.read(1)
        end = resource.getrusage(resource.RUSAGE_SELF).ru_utime + {busy_seconds}
        while resource.getrusage(resource.RUSAGE_SELF).ru_utime < end:
            sum(range(1_000_000))

    def get_state(self): return 0, False
    def start(self, command): return 0, 0, False
    def kill(self): pass
"""
CHAOS_RAFT = """
import random
from reference import Raft as Reference

class Raft(Reference):
    def __init__(self, peers, me, persister, apply_ch):
        if me == 0:
            with open({gate!r}, "rb", buffering=0) as gate:
                gate.read(1), gate.read(1)
            assert random.random() >= {percent} / 100
        super().__init__(peers, me, persister, apply_ch)
"""
GO_TESTS = """package raft

import ("fmt"; "math/rand"; "os"; "syscall"; "testing"; "time"; "unsafe")

func meetsSlowPlace() bool {
	for rf, calls := new(Raft), 0; calls < 2; calls++ {
		began := time.Now()
		if rf.Work(); time.Since(began) > 100*time.Millisecond {
			return true
		}
	}
	return false
}

func cpuNs() int64 {
	var used syscall.Rusage
	syscall.Getrusage(syscall.RUSAGE_SELF, &used)
	return used.Utime.Nano()
}

func compute() {
	end := cpuNs() + BUSY_SECONDS*1e9
	for i := 0; i < 1<<40; i++ {
		if i%1000000 == 0 && cpuNs() > end {
			return
		}
	}
}

// The scripts are data, so that new ones need no new build.
func follow(t *testing.T) {
	gate, _ := syscall.Open("OUTSIDE/gate", syscall.O_RDONLY, 0)
	for read := 0; gate >= 0 && read < 2; { // a raw call, because virtual time would pass during any other
		if n, _, _ := syscall.RawSyscall(syscall.SYS_READ, uintptr(gate), uintptr(unsafe.Pointer(new(byte))), 1); n == 1 {
			read++
		}
	}
	script, _ := os.ReadFile("testdata/" + t.Name())
	seconds, end, isUnlucky := 0, "", rand.Intn(2) == 0
	fmt.Sscan(string(script), &seconds, &end)
	if end == "computes" {
		compute()
	}
	isSlow := (end == "late" || end == "unsafe") && meetsSlowPlace()
	time.Sleep(time.Duration(seconds) * time.Second)
	if end == "vacuous" {
		t.Skip()
	} else if end == "fails" || end == "flaky" && isUnlucky {
		t.Fatal("as scripted")
	} else if isSlow && end == "late" {
		t.Fatal("one(1) failed to reach agreement")
	} else if isSlow {
		t.Fatal("term 3 has 2 (>1) leaders")
	}
}
""" + "".join(f"func {test}(t *testing.T) {{ follow(t) }}\n" for test in TESTS)
GO_RAFT = """package raft

import "sync"

type Raft struct{ mu sync.Mutex }

func (rf *Raft) Work() {
	rf.mu.Lock()
	rf.mu.Unlock()
	c := make(chan int, 1)
	c <- 1
	<-c
	rf.mu.Lock()
	rf.mu.Unlock()
}
"""
WITHOUT_DISK = {
    "os.path.exists(self.file)": "False",
    "def save(self) -> None:": "def save(self):\n        return",
}
FAILING_PERCENT = Counter(flaky=50, fails=100)
ENDS = {
    "idle.py": ("flaky", "fails", "vacuous", "skipped", "computes"),
    "foreign.py": ("flaky", "fails"),
    "app": ("flaky", "fails", "skipped"),
    "raft": ("flaky", "fails", "vacuous", "late", "unsafe", "computes"),
    "shaky.py": ("flaky", "fails"),
}
"""What the tests of each implementation can do. With any other script, they pass."""


class ScriptedLab:
    """Three Rafts, an app without a disk, and a Go package. Each lab has one path, so Go's cache knows it."""

    def __init__(self, outside: Path, scripts: dict[str, Script]) -> None:
        self.folder = outside / "lab"
        self.version = 0
        self._gate = outside / "gate"
        shutil.rmtree(self.folder, ignore_errors=True)
        (self.folder / "raft/testdata").mkdir(parents=True)
        shutil.copytree(ROOT / "impls/apps/with_grpc", self.folder / "app")
        self._app = (self.folder / "app/node.py").read_text()
        for old, new in WITHOUT_DISK.items():
            assert old in self._app
            self._app = self._app.replace(old, new)
        shutil.copy(ROOT / "impls/reference/raft.py", self.folder / "reference.py")
        self.edit(scripts)

    def edit(self, scripts: dict[str, Script], *, compares_logs: bool = False) -> None:
        """Change what the tests do, and the code of each implementation."""
        self.written = scripts
        self.version += 1
        gate, version = str(self._gate), f"Version = {self.version}\n"
        foreign = (self.folder / "reference.py").read_text().replace("prev_log_term", "mandato_anterior")
        busy_seconds = BUSY_SECONDS * (scripts["TestA"].end == "computes")
        files = {
            "foreign.py": (foreign if compares_logs else foreign.replace(">= ours", "!= ()")) + version,
            **{f"{impl}.yaml": self.suite(impl, TESTS) for impl in ("idle.py", "app", "foreign.py")},
            "app/node.py": self._app + version,
            "idle.py": IDLE_RAFT.format(gate=gate, busy_seconds=busy_seconds) + version,
            "shaky.py": CHAOS_RAFT.format(gate=gate, percent=FAILING_PERCENT[scripts["TestA"].end]) + version,
            "go.mod": "module lab\n\ngo 1.22\n",
            "raft/raft.go": GO_RAFT,
            "raft/testdata/version": version,
            "raft/test_test.go": GO_TESTS.replace("OUTSIDE", str(self.folder.parent)).replace(
                "BUSY_SECONDS", str(BUSY_SECONDS)
            ),
            **{f"raft/testdata/{test}": f"{script.seconds} {script.end}" for test, script in scripts.items()},
        }
        for name, text in files.items():
            (self.folder / name).write_text(text)

    def scripts(self, impl: str, tests: tuple[str, ...]) -> dict[str, Script]:
        """``chaos`` has one test, which fails like the first. A real Raft sleeps only briefly, since that costs time."""
        chosen = (
            {"TestChaos": self.written["TestA"]}
            if impl == "shaky.py"
            else {test: self.written[test] for test in tests}
        )
        return {
            test: Script(
                1 if impl in ("app", "shaky.py", "foreign.py") else script.seconds,
                script.end if script.end in ENDS[impl] else "passes",
            )
            for test, script in chosen.items()
        }

    def suite(self, impl: str, tests: tuple[str, ...]) -> str:
        return "part: mine\ntests:\n" + "".join(
            _as_yaml(impl, *each) for each in self.scripts(impl, tests).items()
        )

    def run(self, words: list[str], subfolder: str = "") -> CompletedProcess[str]:
        self._gate.unlink(missing_ok=True)
        self._gate.write_bytes(OPEN_GATE)
        return run_raftkit(*words, cwd=self.folder / subfolder, timeout=600)

    def run_disturbed(
        self, words: list[str], strike: Callable[[int], None], after: int
    ) -> tuple[CompletedProcess[str], bool]:
        """Strike when ``after`` runs have passed the gate and another waits there; also say whether it came to that."""
        self._gate.unlink(missing_ok=True)
        os.mkfifo(self._gate)
        has_struck = False
        with open(self._gate, "r+b", buffering=0) as gate:

            def is_run_waiting() -> bool:
                return not select.select([gate], [], [], 0)[0]

            def disturb(pid: int) -> None:
                nonlocal has_struck
                wait_for(lambda: is_run_waiting() or not is_alive(pid))
                if has_struck := is_run_waiting():
                    with suppress(ProcessLookupError, psutil.NoSuchProcess):  # -x may have cancelled that run
                        strike(pid)
                gate.write(OPEN_GATE)

            gate.write(bytes(2 * after + 1))
            done = run_raftkit(*words, cwd=self.folder, meanwhile=disturb)
        return done, has_struck


def command_line(command: str, impl: str, tests: tuple[str, ...]) -> str:
    if command == "chaos":
        words = ["--servers 2 --workload plain --nemesis slow"]
    elif command == "gotest":
        words = [] if tests == TESTS else list(tests)
    else:
        words = [f"{impl}.yaml"] if tests == TESTS else [f"{impl}.yaml::{test}" for test in tests]
    return " ".join([command, *words, "--impl", impl])


def withhold_core(pid: int) -> None:
    """Do to a run what other work on the machine does, without using a core for that."""
    time.sleep(FOR_SECONDS)  # for its last heartbeat; one that comes later only makes the load lighter
    runs = [child for child in psutil.Process(pid).children(recursive=True) if not child.children()]
    with ExitStack() as stack:
        for child in runs:
            child.suspend()
            stack.callback(child.resume)
        time.sleep(BUSY_SECONDS)


def strike_with(stop: Stop, pid: int) -> None:
    if stop is Stop.TIME_UP:
        time.sleep(2 * FOR_SECONDS)
    elif stop in SIGNALS:
        os.kill(pid, signal.Signals[stop.name])
    else:
        for child in psutil.Process(pid).children(recursive=stop is Stop.LOST_RUN):
            with suppress(psutil.NoSuchProcess):
                is_cleaner = child.name() in ("sh", "rm")  # it removes the temporary files
                if not is_cleaner and (stop is Stop.LOST_WORKER or not child.children()):
                    child.kill()


def _as_yaml(impl: str, test: str, script: Script) -> str:
    if script.end == "skipped":
        lacking = (
            "steps: [{sleep: 1s}, {restart: 0}]" if impl == "app" else "needs: [reads], steps: [{sleep: 1s}]"
        )
        return f"  {test}: {{servers: 1, {lacking}}}\n"
    needs = "must_happen: [leader_elected], " if script.end == "vacuous" else ""
    failure = f"{{chance: {FAILING_PERCENT[script.end]}%, steps: [{{check: 1 == 2}}]}}"
    servers = 3 if impl == "foreign.py" else 1
    return f"  {test}: {{servers: {servers}, {needs}steps: [{{sleep: {script.seconds}s}}, {failure}]}}\n"
