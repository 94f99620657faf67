"""What raftkit says of a report of Go's race detector."""

from pathlib import Path
from random import Random

import pytest
from go_reading import reader

from raftkit.model import Failure
from raftkit.runner.gotest.go_test_output import read_output
from raftkit.worlds.go.race_report import race_failure, race_reports

SOURCE = """package raft

var random = rand.New(rand.NewSource(1))

func (rf *Raft) locked() {
	rf.mu.Lock()
	defer rf.mu.Unlock()
	WRITE // the comment is left out
}

func (rf *Raft) unlocked() { READ }

func (rf *Raft) caller() {
	rf.unlocked()
}
"""


def frame(function: str, place: object) -> str:
    return f"  {function}()\n      {place} +0x2e\n"


def report(root: Path, below_write: str = "", below_read: str = "", above_read: str = "") -> str:
    file = root / "raft" / "raft.go"
    read = frame("lab/raft.(*Raft).unlocked", f"{file}:11") + frame("lab/raft.(*Raft).caller", f"{file}:14")
    return (
        f"==================\nWARNING: DATA RACE\nRead at 0x00c0001aa4f0 by goroutine 7:\n{below_read}{read}{above_read}\n"
        f"Previous write at 0x00c0001aa4f0 by goroutine 9:\n{below_write}"
        f"{frame('lab/raft.(*Raft).locked', f'{file}:8')}\n==================\n"
    )


def described(root: Path, write: str, read: str, source: str = SOURCE, **frames: str) -> Failure:
    (root / "raft").mkdir()
    (root / "raft" / "raft.go").write_text(source.replace("WRITE", write).replace("READ", read))
    (found,) = race_reports(f"a line without an end{report(root, **frames)}PASS\n".encode())
    return race_failure(found, root, reader())


def test_it_names_the_field_both_lines_and_the_lock(tmp_path: Path) -> None:
    failure = described(tmp_path, "rf.term++", "return rf.term")
    assert failure.summary == "two goroutines use rf.term at the same time, and nothing orders them"
    assert failure.observed == (
        "raft.go:8 `rf.term++` writes it, holding rf.mu; "
        "raft.go:11 `return rf.term` (called at raft.go:14) reads it, without that lock"
    )
    assert failure.advice == "hold rf.mu at both places"
    assert "WARNING: DATA RACE\nRead by goroutine 7:\n" in failure.details
    assert "PASS" not in failure.details


@pytest.mark.parametrize(
    ("write", "read", "variable"),
    [
        ("rf.next[peer] = reply.Index + 1", "use(args.Index)", "rf.next"),
        ("rf.log[len(rf.log)-1].Term += 1", "use(last)", "rf.log"),
        ("rf.term, rf.role = term, follower", "return rf.role == leader", "rf.role"),
        ("rf.term, rf.role = term, follower", "return rf.term, rf.role", "the same memory"),
        ("rf.log = append(rf.log[:index], entries...)", "use(entries)", "rf.log"),
        ("delete(kv.waiting, index)", "use(kv.waiting[index])", "kv.waiting"),
        ("for peer := range rf.peers {}", "send(peer)", "peer"),
        ("if rf.term == 1 && next() {}", "use(rf.term)", "the same memory"),
    ],
)
def test_the_variable_is_named_only_if_the_lines_tell(
    tmp_path: Path, write: str, read: str, variable: str
) -> None:
    assert described(tmp_path, write, read).summary.startswith(
        f"two goroutines use {variable} at the same time"
    )


def test_a_librarys_access_is_to_the_receiver_of_the_call(tmp_path: Path) -> None:
    inside = frame("math/rand.(*rngSource).Uint64", "/go/rng.go:1") + frame(
        "math/rand.(*Rand).Intn", "/go/rand.go:1"
    )
    failure = described(tmp_path, "rf.timeout = random.Intn(9)", "random.Intn(9)", below_write=inside)
    assert "use random at" in failure.summary
    assert failure.advice.startswith("all servers in a process share random")


def test_a_message_needs_a_copy_and_no_lock(tmp_path: Path) -> None:
    inside = frame("lab/labrpc.(*ClientEnd).Call", tmp_path / "labrpc" / "labrpc.go:1")
    failure = described(
        tmp_path, "rf.log[i] = entry", "rf.peers[0].Call(name, args, reply)", below_read=inside
    )
    assert failure.advice.startswith("give the message its own copy")


def test_a_write_needs_more_than_a_readers_lock(tmp_path: Path) -> None:
    failure = described(tmp_path, "rf.term++", "return rf.term", SOURCE.replace("mu.Lock", "mu.RLock"))
    assert "holding rf.mu for reading" in failure.observed
    assert failure.advice.startswith("take Lock for the write")


@pytest.mark.parametrize(("folder", "name"), [(".", "make_config"), ("tester1", "start")])
def test_a_lock_of_the_tester_is_not_named(tmp_path: Path, folder: str, name: str) -> None:
    tester = tmp_path / folder / "config.go"
    tester.parent.mkdir(exist_ok=True)
    tester.write_text(f"package raft\n\nfunc {name}() {{\n\tcfg.mu.Lock()\n\trf.caller()\n}}\n")
    above = frame(f"lab/raft.{name}", f"{tester}:5")
    assert "cfg.mu" not in described(tmp_path, "rf.term++", "return rf.term", above_read=above).observed


def test_a_channel_is_closed_by_its_sender(tmp_path: Path) -> None:
    failure = described(tmp_path, "close(rf.applyCh)", "rf.applyCh <- message")
    assert failure.advice.startswith("close rf.applyCh in the goroutine that sends")


def test_the_last_lines_of_a_test_have_no_report_that_does_not_count(tmp_path: Path) -> None:
    apart = report(tmp_path, above_read=frame("raftkit", "process:2"))
    (tmp_path / "output").write_text(f"before\n{apart}after\n")
    assert read_output(tmp_path / "output").lines == "before\nafter"
    assert "Previous write" in read_output(tmp_path / "output", has_races=False).lines


def test_accesses_of_two_processes_are_no_race(tmp_path: Path) -> None:
    assert not list(race_reports(report(tmp_path, above_read=frame("raftkit", "process:2")).encode()))


def test_no_file_outside_the_module_is_read(tmp_path: Path) -> None:
    described(tmp_path, "rf.secret++", "return rf.secret")
    module = tmp_path / "module"
    module.mkdir()
    failure = race_failure(report(module / ".."), module, reader())
    assert (failure.observed, "secret" in failure.summary) == ("", False)


@pytest.mark.nightly
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.sweep(by=[lambda: "any seed"])
def test_any_text_and_any_source_is_described(tmp_path: Path, seed: int) -> None:
    chance, lines = Random(seed), report(tmp_path).splitlines(keepends=True)
    words = [
        "{",
        "}",
        "\n",
        "\n",
        "func() {",
        "defer ",
        "rf.mu.Lock()",
        "rf.mu.Unlock()",
        "break",
        "=",
        "[",
        '"',
        "x",
    ]
    (tmp_path / "raft").mkdir()
    for _ in range(100):
        (tmp_path / "raft" / "raft.go").write_text("".join(chance.choices(words, k=100)))
        text = "".join(line for line in lines * 2 if chance.random() < 0.9)
        assert all(
            race_failure(each, tmp_path, reader()).kind == "DataRace" for each in race_reports(text.encode())
        )
