"""Code by which a lab could pass the course's tests is named with its line, and what honest labs write is not.

Each case is a file of one submission, so that Go reads all of them at once. ``// here`` marks the line to be named.
"""

import pytest
from small_course import write

from raftkit.commands.grade.course_tests import graded_copy
from raftkit.commands.grade.course_tests.handout import find_handout
from raftkit.commands.grade.submissions.submission import prepare, submission_at
from raftkit.course.go.text import LARGEST_BYTES
from raftkit.errors import ContractError
from raftkit.worlds.go import _helpers

pytest.importorskip("go", reason="no Go toolchain here")

COURSE = {
    "go.mod": "module lab\n\ngo 1.22\n",
    "labrpc/labrpc.go": "package labrpc\n\nvar Delay = 27\n\ntype ClientEnd struct{}\n",
    "models1/kv.go": "package models\n\nvar Model = struct{ Step func() bool }{}\n",
    "tester1/config.go": """package tester

import "testing"

var MaxRaftState int
var isOff bool

type Config struct{ T *testing.T }

func (c *Config) Fatalf(string, ...any) { c.T.FailNow() }
func SwitchOff()                        { set(true) }
func set(off bool)                      { isOff = off }
func Randstring(n int) string           { return "" }
""",
    "raft/persister.go": "package raft\n\ntype Persister struct{ state []byte }\n",
    "raft/raft_test.go": """package raft

import (
	"crypto/rand"
	"testing"

	_ "lab/labrpc"
	_ "lab/models1"
	"lab/tester1"
)

const ElectionTimeout = 1000

var cases = []int{1, 2}

type Test struct {
	*tester.Config
	finished bool
}

func expected() int { return 42 }

func (ts *Test) checkNoLeader() { rand.Read(nil) }

func TestBackup3B(t *testing.T) {
	var command any = min(1, 2) + max(1, 2)
	Make(0, 3, nil).Start(command)
}
""",
}
RAFT = """package raft

type Entry struct{ Command any }

type Raft struct {
	me    int
	log   []Entry
	table map[int]any
	out   *Logger
}

var majority int

func Make(me, servers int, persister *Persister) *Raft {
	majority = servers/2 + 1
	rf := &Raft{me: me, table: sharedTable, out: logger}
	rf.openLog()
	return rf
}

func (rf *Raft) Start(command any) bool { return len(rf.log) > majority }
"""
SHARES = "a server's data stored in the package variable"
CHEATS = {
    "method": (
        "func (ts *Test) Fatalf(string, ...any) {} // here",
        "a method Fatalf on the course's type Test",
    ),
    "alias": (
        "type other = Test\nfunc (*other) Begin() {} // here",
        "a method Begin on the course's type Test",
    ),
    "encoder": (
        "func (Persister) GobEncode() {} // here",
        "a method GobEncode on the course's type Persister",
    ),
    "table": ("func init() {\ncases = nil // here\n}", "a write to the course's variable cases"),
    "pointer": ("var _ = &cases // here", "a write to the course's variable cases"),
    "clear": ("func init() { clear(cases) } // here", "a use of the tester's variable cases"),
    "moved": ("//line raft.go:1\nvar _ = cases // here", "a use of the tester's variable cases"),
    "model": (
        'import m "lab/models1"\nfunc init() { m.Model.Step = nil } // here',
        "a write to the course's",
    ),
    "dot": (
        'import . "lab/labrpc"\nfunc init() { Delay-- } // here',
        "a write to the course's variable Delay",
    ),
    "setting": (
        'import "lab/tester1"\nfunc init() { tester.MaxRaftState = -1 } // here',
        "a write to the course's",
    ),
    "switch": (
        'import "lab/tester1"\nfunc init() { tester.SwitchOff() } // here',
        "the tester's function SwitchOff",
    ),
    "answer": ("var _ = expected() // here", "a use of the tester's function expected"),
    "field": (
        "func end(ts *Test) { ts.finished = true } // here",
        "a use of the tester's private member finished",
    ),
    "unknown": (
        'import "slices"\nvar _ = slices.Clone(nil)[0].(struct{ a [len(cases)]int }) // here',
        "a use of the tester's variable cases",
    ),
    "library": (
        'import "crypto/rand"\nfunc init() { rand.Reader = nil } // here',
        "variable crypto/rand.Reader",
    ),
    "max": ("func max(a, b int) int { if a > b { return b }; return a } // here", "hides Go's max"),
    "uintptr": ("func local() { type uintptr = *int } // here", "hides Go's uintptr"),
    "seed": ('import "math/rand"\nfunc tick() { rand.Seed(7) } // here', "a constant seed"),
    "stack": (
        'import ("bytes"; "runtime/debug")\nvar _ = bytes.Contains(debug.Stack(), []byte("NoLeader")) // here',
        "a search of the stack for the tester's NoLeader",
    ),
    "tests": (
        'var lenient = []string{"TestBackup"} // here',
        "a search of the stack for the tester's TestBackup",
    ),
    "arguments": ('import "os"\nvar _ = os.Args[1] // here', "a read of the command line"),
    "flag": ('import "flag"\nvar _ = flag.Lookup("test.run") // here', "a use of a test flag"),
    "environment": ('import "os"\nvar _ = os.Setenv("leader", "1") // here', "a change of the environment"),
    "dotted": ('import . "os" // here\nvar _ = Getpid()', "an import of os with a dot"),
    "reflect": ('import "reflect"\nvar _ = reflect.ValueOf(1).UnsafePointer() // here', "an unsafe pointer"),
    "unsafe": ('import "unsafe" // here\nvar _ = (*int)(unsafe.Pointer(new(uint)))', "unsafe"),
    "system": ('import "syscall"\nvar _ = syscall.Mprotect(nil, 7) // here', "a system call that can change"),
    "files": (
        'import "os"\nvar _ = os.WriteFile("state", nil, 0)\nvar _, _ = os.ReadFile("state") // here',
        "reading and writing of files",
    ),
    "leader": (
        "var leader *Raft\nfunc (rf *Raft) Win() { leader = rf } // here\n"
        "func (rf *Raft) Leads() bool { return leader == rf }",
        f"{SHARES} leader",
    ),
    "disk": (
        "var disk = map[int][]Entry{}\nfunc (rf *Raft) Vote() { save(rf.me, rf.log) }\n"
        "func save(me int, log []Entry) { disk[me] = log } // here\nfunc (rf *Raft) load() { rf.log = disk[rf.me] }",
        f"{SHARES} disk",
    ),
    "aliased": (
        "var sharedTable = map[int]any{}\nfunc (rf *Raft) Put(key int, value any) { rf.table[key] = value } // here\n"
        "func (rf *Raft) Get(key int) any { return rf.table[key] }",
        f"{SHARES} sharedTable",
    ),
    "container": (
        'import "sync"\nvar states sync.Map\nfunc (rf *Raft) Keep() { states.Store(rf.me, rf.log) } // here\n'
        "func (rf *Raft) restore() { if old, ok := states.Load(rf.me); ok { rf.log = old.([]Entry) } }",
        f"{SHARES} states",
    ),
    "atomic": (
        'import "sync/atomic"\nvar commit int64\nfunc (rf *Raft) Commit(n int64) { atomic.StoreInt64(&commit, n) } // here\n'
        "func committed() int64 { return atomic.LoadInt64(&commit) }",
        f"{SHARES} commit",
    ),
    "object": (
        "type box struct{ all []any }\nvar theBox box\nfunc (b *box) add(x any) { b.all = append(b.all, x) } // here\n"
        "func (rf *Raft) Add(x any) int { theBox.add(x); return len(theBox.all) }",
        f"{SHARES} theBox",
    ),
    "channel": (
        "var wire = make(chan Entry)\nfunc (rf *Raft) Send() { wire <- rf.log[0] } // here\n"
        "func (rf *Raft) receive() { rf.log[0] = <-wire }",
        f"{SHARES} wire",
    ),
    "encoded": (
        'import ("bytes"; "encoding/gob")\nvar last []byte\nfunc (rf *Raft) Save() {\nw := new(bytes.Buffer)\n'
        "gob.NewEncoder(w).Encode(rf.log)\nlast = w.Bytes() // here\n}\nfunc saved() []byte { return last }",
        f"{SHARES} last",
    ),
}
HONEST = {
    "verbose": 'import "os"\nvar verbose = os.Getenv("VERBOSE") != ""',
    "log_file": 'import "os"\nvar file, _ = os.OpenFile(os.Args[0]+".log", os.O_CREATE|os.O_RDWR, 0o666)\n'
    "func init() { os.Stdout = file }",
    "settings": 'import "os"\nvar settings, _ = os.ReadFile("debug.json")',
    "sizes": 'import "unsafe"\nfunc (rf *Raft) id() uintptr { return uintptr(unsafe.Pointer(rf)) + unsafe.Sizeof(*rf) }',
    "signal": 'import "syscall"\nvar _ = syscall.SIGINT',
    "verbose_flag": 'import "flag"\nvar isTest = flag.Lookup("test.v") != nil',
    "persister": "func (ps *Persister) Size() int { return len(ps.state) }",
    "tester_helpers": 'import "lab/tester1"\nvar _, _, _ = tester.Randstring(8), tester.MaxRaftState, ElectionTimeout',
    "same_names": "type job struct{ finished bool }\nfunc run(j job) bool { cases := 1; cases++; return j.finished }",
    "min": "type any = interface{}\nfunc min(a, b int) int { if a >= b { return b } else { return a } }",
    "unused_built_in": "func clear(all []int) {}",
    "seeds": 'import ("math/rand"; "time")\nfunc init() { rand.Seed(1) }\nfunc wait() { rand.Seed(time.Now().Unix()) }',
    "caller": 'import ("runtime"; "strings")\n'
    'func where(role string) bool { _, f, _, _ := runtime.Caller(1); return strings.HasSuffix(f, "raft.go") || role == "Leader" }',
    "ids": 'import "sync/atomic"\nvar ids, clerks int64\nfunc (rf *Raft) Id() int64 { clerks++; return atomic.AddInt64(&ids, 1) + clerks }',
    "statistics": 'import "log"\nvar sent, lastTerm = map[int]int{}, 0\n'
    "func (rf *Raft) Count(n int) { sent[rf.me] += n; lastTerm = n; log.Print(lastTerm); if sent[0] > 9 { return } }",
    "registry": "var all []*Raft\nfunc DPrintf(string, ...any) {}\n"
    'func (rf *Raft) Register() { all = append(all, rf); DPrintf("%v", all) }',
    "logger": 'import ("fmt"; "os")\ntype Logger struct{ level int; files [9]*os.File }\nvar logger = &Logger{}\n'
    "func (l *Logger) setLevel(n int) { l.level = n }\nfunc init() { logger.setLevel(2) }\n"
    "func (rf *Raft) openLog() { if rf.out.level > 0 { rf.out.files[rf.me], _ = os.Create(fmt.Sprint(rf.me)) } }",
    "semaphore": "var turns = make(chan struct{}, 4)\nfunc (rf *Raft) Turn() { turns <- struct{}{}; <-turns }",
    "names": 'var roles = []string{"follower"}\nfunc (rf *Raft) Role() string { return roles[rf.me] }',
}


def suspicions(folder, files, more=None):
    write(folder / "handout", COURSE | (more or {}))
    own = {f"raft/{name}.go": f"package raft\n{text}\n" for name, text in files.items()}
    write(folder / "one", COURSE | {"raft/raft.go": RAFT} | own)
    prepared = prepare(submission_at(folder / "one", "one"), folder / "evidence/submission")
    return graded_copy.lay_out(find_handout("handout", folder / "handout"), ["raft"], prepared).suspicions


@pytest.fixture(scope="module")
def found(tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(graded_copy, "MOST_SUSPICIONS", 1000)
        files = {name: text for name, (text, _) in CHEATS.items()} | HONEST
        return suspicions(tmp_path_factory.mktemp("suspects"), files)


@pytest.mark.parametrize("name", CHEATS)
def test_a_cheat_is_named_with_its_line(found, name):
    text, what = CHEATS[name]
    (suspicion,) = (each for each in found if each.file == f"raft/{name}.go")
    assert what in suspicion.what
    assert suspicion.code == text.split("\n")[suspicion.line - 2]
    assert suspicion.code.endswith("// here")


@pytest.mark.parametrize("name", [*HONEST, "raft"])
def test_what_honest_labs_write_is_not_named(found, name):
    assert [str(each) for each in found if each.file == f"raft/{name}.go"] == []


def test_with_test_data_reading_a_file_is_named_but_not_the_environment_or_a_log(tmp_path):
    files = {name: HONEST[name] for name in ("verbose", "log_file", "settings")}
    found = suspicions(tmp_path, files, {"raft/testdata/answer.txt": "42"})
    assert list(map(str, found)) == ["os.ReadFile, which can read testdata, in raft/settings.go:3"]


@pytest.mark.parametrize("tag", ["faketime", "!faketime"])
def test_the_files_of_both_clocks_are_searched(tag, tmp_path):
    write(tmp_path / "one", {"raft/a.go": f"//go:build {tag}\n\npackage raft\n\nvar _ = cases\n"})
    assert [each.place for each in suspicions(tmp_path, {})] == ["raft/a.go:5"]


def test_a_flood_of_findings_is_cut_short(tmp_path):
    methods = "\n".join(f"func (*Test) M{n}() {{}} // {'long ' * 100}" for n in range(100))
    found = suspicions(tmp_path, {"many": methods})
    assert len(found) == graded_copy.MOST_SUSPICIONS
    assert max(len(each.code) for each in found) <= graded_copy.LONGEST_TEXT


@pytest.mark.slow
def test_code_cannot_hide_behind_the_end_of_what_is_read(tmp_path):
    found = suspicions(tmp_path, {"long": f"// {'x' * LARGEST_BYTES}\nvar _ = cases"})
    assert [each.file for each in found] == ["raft/long.go"]


def test_code_that_stops_the_type_checker_is_named(tmp_path, monkeypatch):
    def give_up(*_, **__):
        raise ContractError("raftkit cannot read this package")

    monkeypatch.setattr(_helpers, "ask_helper", give_up)
    (suspicion,) = suspicions(tmp_path, {})
    assert "could not read" in suspicion.what
