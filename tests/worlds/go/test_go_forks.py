"""Forks of the course with other names. Each is our own lab, renamed."""

import json
import re
import shutil
from dataclasses import replace

import pytest
from raftkit_command import run_raftkit
from variants import LAB, needs_go

from raftkit.commands.grade.course_tests.handout import find_handout
from raftkit.contract import edition_of, go_rpc_names, locate
from raftkit.course.forks import FORKS, MIT, CourseFork, fork_of
from raftkit.errors import ContractError
from raftkit.explain.go_words import go_text
from raftkit.model import Verdict
from raftkit.runner.gotest.goroutines import read_stacks
from raftkit.trace import RpcDelivered, RpcSent, read_trace

CMU = FORKS["CMU 15-440"]
OWN = CourseFork(
    make="Launch", start="Submit", get_state="Status", kill="Halt", message="Applied", network="wire"
)
COMMENT = "//raftkit:names Launch=Make Submit=Start Status=GetState Halt=Kill Applied=ApplyMsg wire=labrpc\n"
NUMBER_FIRST = {
    "GetState() (int, bool)": "GetState() (int, int, bool)",
    "return rf.currentTerm, rf.role": "return rf.me, rf.currentTerm, rf.role",
    "now, _ := ": "_, now, _ := ",
    "return rf.GetState()": "_, term, leads := rf.GetState()\n\treturn term, leads",
}
# Names of MIT's that mean something else in a fork, and an end's name.
HELPERS = """
func (rf *Raft) Start() { panic("a helper") }
func (rf *Raft) Kill()  { panic("a helper") }
func (rf *Raft) name() string { return rf.peers[rf.me].String() }
"""


def append(file, text):
    with file.open("a") as opened:
        opened.write(text)


def make_fork(root, fork, *, has_module=False, has_helpers=True):
    """Return its package raft."""
    for name in ("raft", "labgob", "labrpc"):
        shutil.copytree(LAB / "src" / name, root / fork.names.get(name, name))
    for file in root.glob("*/*.go"):
        text = file.read_text().replace('"6.824/', '"example.org/school/')
        for old, new in NUMBER_FIRST.items() if fork.state_has_number else ():
            text = text.replace(old, new)
        file.write_text(re.sub(r"\w+", lambda word: fork.names.get(word[0], word[0]), text))
    append(root / fork.network / "end.go", '\nfunc (e *ClientEnd) String() string { return "peer" }\n')
    append(root / "raft/raft.go", HELPERS * (has_helpers and fork != MIT) + COMMENT * (fork == OWN))
    if has_module:
        (root / "go.mod").write_text("module example.org/school\n\ngo 1.22\n")
    return root / "raft"


@pytest.mark.parametrize("fork", [MIT, CMU, OWN])
@pytest.mark.parametrize(
    ("place", "has_module"), [("src/example.org/school", False), ("lab", False), ("lab", True)]
)
@pytest.mark.sweep(by=[lambda fork: str(fork), lambda place, has_module: (place, has_module)])
def test_a_fork_is_found_with_its_names(fork, place, has_module, tmp_path):
    package = make_fork(tmp_path / place, fork, has_module=has_module)
    found = locate(str(tmp_path))
    assert (found.module, fork_of(package), go_rpc_names(found.path)) == ("example.org/school/raft", fork, {})
    assert edition_of(found) == edition_of(locate(str(LAB)))


@pytest.mark.slow
@pytest.mark.parametrize(
    "names",
    [
        {"state_has_number": True, "network": "rpc"},  # CMU's lab of 2018
        {"state_has_number": True},
        {"make": "NewPeer"},
        {"start": "PutCommand", "kill": "Stop"},
        {"message": "ApplyCommand"},
        {
            "make": "NewPeer",
            "start": "PutCommand",
            "kill": "Stop",
            "message": "ApplyCommand",
            "network": "rpc",
        },
    ],
)
def test_each_name_and_shape_is_recognised_by_itself(names, tmp_path):
    fork = replace(MIT, **names)
    found = fork_of(make_fork(tmp_path, fork, has_helpers=False))
    assert (found.names, found.state_has_number) == (fork.names, fork.state_has_number)


def test_a_method_stop_alone_is_not_taken_for_kill(tmp_path):
    """The lab of 2026 has no Kill."""
    assert fork_of(make_fork(tmp_path, replace(MIT, kill="Stop"), has_helpers=False)) == MIT


@pytest.mark.slow
@needs_go
def test_a_state_whose_term_comes_first_is_refused_and_not_misread(tmp_path, child):
    file = make_fork(tmp_path, replace(MIT, state_has_number=True), has_helpers=False) / "raft.go"
    file.write_text(
        file.read_text().replace("rf.me, rf.currentTerm, rf.role", "rf.currentTerm, rf.me, rf.role")
    )
    with pytest.raises(ContractError, match=r"cannot use a GetState that returns \(int, int, bool\)"):
        child.check(str(tmp_path))


@needs_go
@pytest.mark.slow
@pytest.mark.parametrize(
    ("fork", "is_warned"),
    [(replace(MIT, state_has_number=True), True), (replace(CMU, state_has_number=False), False)],
)
def test_a_mixed_fork_runs_and_loops_after_kill_count_as_its_handout_says(fork, is_warned, tmp_path, run):
    file = make_fork(tmp_path, fork, has_helpers=False) / "raft.go"
    loop = "go func() { for { time.Sleep(time.Second) } }(); rf.changed = "
    file.write_text(file.read_text().replace("rf.changed = ", loop))
    result = run(tmp_path, "TestInitialElection2A")
    assert result.verdict is Verdict.PASSED
    assert any("still runs after" in warning for warning in result.warnings) is is_warned


@pytest.mark.slow
def test_a_lab_of_mits_may_use_a_forks_names_for_other_things(tmp_path):
    package = make_fork(tmp_path, MIT)
    append(package / "raft.go", "func NewPeer() {}\nfunc (rf *Raft) Stop() {}\ntype ApplyCommand struct{}\n")
    assert fork_of(package) == MIT


@pytest.mark.slow
@pytest.mark.parametrize(
    ("pair", "said"), [("a();b=Make", "is not a name in Go"), ("Launch=Mke", "did you mean Make")]
)
def test_a_wrong_name_is_refused_and_never_written_into_code(pair, said, tmp_path):
    package = make_fork(tmp_path, MIT)
    append(package / "raft.go", f"//raftkit:names {pair}\n")
    assert fork_of(package) == MIT
    with pytest.raises(ContractError, match=said):
        go_rpc_names(package / "raft.go")


def test_advice_has_the_forks_names():
    advice = "start() and get_state() send no ApplyMsg after Kill(), unlike timer.Start()"
    assert go_text(advice, CMU) == "PutCommand() and GetState() send no ApplyCommand after Stop(), unlike timer.Start()"  # fmt: skip


@pytest.mark.slow
@pytest.mark.parametrize("fork", [CMU, OWN])
def test_a_forks_network_is_the_courses_and_not_the_students(fork, tmp_path):
    root = make_fork(tmp_path / "src/example.org/school", fork).parent
    assert fork.network in find_handout("handout", tmp_path).whole_packages
    calls = {
        f"{fork.network}.(*ClientEnd).Call": f"{fork.network}/end.go",
        "raft.(*Raft).ask": "raft/raft.go",
    }
    dump = "".join(f"example.org/school/{call}()\n\t{root}/{file}:9 +0x1\n" for call, file in calls.items())
    (stack,) = read_stacks(f"goroutine 7 [select]:\n{dump}", root)
    assert [frame.place for frame in stack.students] == ["raft/raft.go:9"]


def first_test(folder, *arguments):
    done = run_raftkit(*arguments, "-j1", "--json", "runs.json", cwd=folder, timeout=600)
    assert done.returncode in (0, 1), done.stdout + done.stderr
    return json.loads((folder / "runs.json").read_text())["tests"][0]


@needs_go
@pytest.mark.slow
@pytest.mark.parametrize(("fork", "has_module"), [(CMU, False), (OWN, True), (MIT, True)])
def test_raftkits_tests_pass_a_correct_fork(fork, has_module, tmp_path):
    package = make_fork(tmp_path, fork, has_module=has_module)
    append(package / "raft.go", f"\nvar _ = (*{fork.network}.ClientEnd).String\n")
    test = first_test(tmp_path, "test", "TestPersist12C", "--seed", "1")
    assert (test["verdict"], test["commits"] > 0) == ("passed", True)


@needs_go
@pytest.mark.nightly
def test_gotest_finds_the_line_in_a_fork(tmp_path):
    file = make_fork(tmp_path, CMU) / "raft.go"
    file.write_text(file.read_text().replace(", rf.currentTerm, true", " + 1, rf.currentTerm, true"))
    done = run_raftkit("gotest", "TestBasicAgree2B", "--seed", "1", "-j1", cwd=tmp_path, timeout=600)
    assert re.search(r"code +raft/raft.go:\d+ in PutCommand", done.stdout), done.stdout
    events = list(read_trace(next(tmp_path.glob(".raftkit/runs/2*/*/trace.jsonl"))))
    sent_ns = {event.call: event.at_ns for event in events if type(event) is RpcSent}
    travel_ns = [event.at_ns - sent_ns[event.call] for event in events if type(event) is RpcDelivered]
    assert min(travel_ns) >= 10_000, "messages take time on a network of any name"
