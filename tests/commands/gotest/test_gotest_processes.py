"""A test's process is read, bounded and ended, whatever it does."""

import os
import signal
import subprocess
import sys
from pathlib import Path
from random import Random

import pytest
from packages import LAB, gotest, make_package, needs_go
from waiting import children, wait_for, wait_until_ended

from raftkit.model import USUAL_MODE, Clock, Limits, Verdict
from raftkit.runner.gotest import process
from raftkit.runner.gotest.build import build_tests
from raftkit.runner.gotest.go_test_output import Numbers, read_output, readable_output
from raftkit.runner.gotest.labs import find_package
from raftkit.runner.gotest.verdict import judge
from raftkit.support.processes.stats import sample_of

SPEAKER = """
func TestSpeaks2A(t *testing.T) {
	for {
		fmt.Println(strings.Repeat("all work and no play ", 1000))
		time.Sleep(time.Millisecond)
	}
}
"""
COURSE_WARNING = "term changed even though there were no failures"


def written(folder: Path, text: str) -> Path:
    (folder / "output").write_text(text)
    return folder / "output"


def test_of_a_long_output_the_two_ends_are_kept(tmp_path: Path) -> None:
    """Where a test begins, and where it says what was wrong."""
    text = readable_output(written(tmp_path, f"begin {'0123456789' * 400_000} end"), 1 << 20)
    assert text.startswith("begin 0123")
    assert text.endswith("6789 end")
    assert "\n... 2,951,434 bytes left out ...\n" in text


def test_the_complaint_and_the_panic_are_found_in_a_long_output(tmp_path: Path) -> None:
    """Neither is near an end: much is logged after a complaint, and thousands of goroutines follow a panic."""
    logged, stacks = "a line\n" * 400_000, "goroutine 9 [sleep]:\n" * 200_000
    text = f"{logged}    x_test.go:7: wrong value\n{logged}last\npanic: test timed out\n{stacks}"
    output = read_output(written(tmp_path, text))
    assert (output.complaint, output.place) == ("wrong value", "x_test.go:7")
    assert output.lines.endswith("a line\nlast")
    assert output.dump.startswith("panic: test timed out")


@pytest.mark.nightly
@needs_go
def test_an_output_without_end_has_an_end(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It is read all the time, and what comes then is refused."""
    monkeypatch.setattr(process, "LONGEST_OUTPUT", 1 << 24)
    package = find_package(str(make_package(tmp_path, SPEAKER, "fmt strings testing time")), impls=tmp_path)
    program = process.GoTestProgram(build_tests(package, USUAL_MODE, tmp_path), Clock.VIRTUAL, Limits())
    (scratch := tmp_path / "run").mkdir()
    ended = program.run_test("TestSpeaks2A", 1, scratch)
    ending = judge("TestSpeaks2A", ended, read_output(ended.output), Limits(), package.root)
    assert ending is not None
    assert (ending.verdict, ending.failure.kind) == (Verdict.FAILED, "OutputLimitExceeded")
    assert "all work and no play" in ending.failure.details


def test_stacks_may_begin_in_the_middle_of_a_line(tmp_path: Path) -> None:
    """A process is asked for them at any moment; what it had said before is told, and nothing of them."""
    words = read_output(
        written(
            tmp_path, "first\nall work and noSIGQUIT: quit\nPC=0x47 m=0\n\ngoroutine 7 [running]:\nrax 0x1\n"
        ),
    )
    assert words.lines == "first\nall work and no"


@pytest.mark.parametrize(
    ("own", "dump"),
    [
        ("panic: not really\nno line break", "panic: real\n"),
        ("", "panic: first [recovered]\n\tpanic: second\n"),
        ("a line\n", "panic: fatal error: no leader\n"),
        ("\t", "fatal error: concurrent map writes\n"),
    ],
)
def test_a_panic_is_told_from_what_the_lab_printed(tmp_path: Path, own: str, dump: str) -> None:
    file = written(tmp_path, own + dump)
    assert read_output(file).dump == dump
    assert read_output(file, has_stacks=False).dump == ""


@pytest.mark.parametrize(
    ("line", "numbers"),
    [
        pytest.param("   3.1  3   58    1", Numbers(3, 58), id="2018"),
        pytest.param("   3.1  3   58   15000    1", Numbers(3, 58, 15000, 1), id="2022"),
        pytest.param("  time  3.1s #peers 3 #RPCs    58 #Ops    2", Numbers(3, 58), id="2025"),
    ],
)
def test_the_numbers_of_each_edition_are_read(tmp_path: Path, line: str, numbers: Numbers) -> None:
    assert read_output(written(tmp_path, f"  ... Passed --{line}\n")).numbers == numbers


@pytest.mark.parametrize(
    ("text", "warning"),
    [
        ("warning: term changed even though there were no failuresS0 ticks\n", COURSE_WARNING),
        (f"warning: {COURSE_WARNING}  ... Passed --   3.0  3   58   16840    0\n", COURSE_WARNING),
        ("    raft_test.go:20: warning: the term changed\n", "the term changed"),
        ("warning: my own print\nwarning: only one CPU, which may conceal locking bugs\n", None),
    ],
)
def test_only_the_warnings_of_the_tester_are_read(tmp_path: Path, text: str, warning: str | None) -> None:
    assert read_output(written(tmp_path, text)).tester_warnings == ((warning,) if warning else ())


def test_a_warning_of_labgob_is_found_among_many_prints(tmp_path: Path) -> None:
    warning = "lower-case field term of Entry in RPC or persist/snapshot will break your Raft"
    prints = ("S0 ticks" * 100 + "\n") * 1500
    output = read_output(written(tmp_path, prints + f"labgob error: {warning}\n" * 2 + prints))
    assert output.labgob_warnings == (warning,)


def test_a_complaint_that_the_tester_prints_itself_is_read(tmp_path: Path) -> None:
    """Since 2025, most complaints do not go through t.Fatal."""
    text = (
        "Fatal: one(10) failed\n        /lab/src/raft1/test.go:290\n        /lab/src/raft1/raft_test.go:80\n"
    )
    output = read_output(written(tmp_path, text))
    assert (output.complaint, output.place) == ("one(10) failed", "test.go:290")
    longer = "Fatal: the lab's own line\n" + text.replace(" failed", " failed:\nwanted 1\ngot 2")
    assert read_output(written(tmp_path, longer)).complaint == "one(10) failed: wanted 1 got 2"


@pytest.mark.parametrize(
    ("headings", "title"),
    [
        pytest.param(["Test (2A): initial election ..."], "initial election", id="raft"),
        pytest.param(["Test: one client (3A) ..."], "one client", id="part-behind"),
        pytest.param(["Test: Basic leave/join ...", "Test: Historical queries ..."], "", id="stages"),
    ],
)
def test_the_title_is_the_heading_of_the_whole_test(tmp_path: Path, headings: list[str], title: str) -> None:
    assert read_output(written(tmp_path, "\n".join(headings))).title == title


@pytest.mark.parametrize("seed", range(5))
def test_any_output_gets_a_verdict_with_short_texts(tmp_path: Path, seed: int) -> None:
    """The pieces are those that the reader looks for, in any order."""
    pieces = (
        *(
            "\n",
            "\n",
            "\x16",
            "\x0f",
            "\0",
            "    ",
            "x" * 3000,
            "9" * 5000,
            "Fatal: ",
            "a.go:1",
            ": ",
            "\npanic: ",
        ),
        *(
            "test timed out after",
            "SIGQUIT: quit\n",
            "\ngoroutine 1 [running]:\n",
            "WARNING: DATA RACE",
            "Test: ",
        ),
        *(
            f"p.TestX(0x1)\n\t{tmp_path}/output:1\n",
            "\n\x16--- FAIL: TestX (",
            "\n  ... Passed -- 1.0 3 ",
            " ...",
        ),
        *("\nraftkit: spinning: ", "Read at 1\n x\n"),
    )
    chance = Random(seed)
    for _ in range(100):
        file = written(tmp_path, "".join(chance.choices(pieces, k=chance.randrange(30))))
        strike = chance.choice(["", "", "idle", "time", "cpu"])
        ended = process.ProcessResult(
            code=chance.choice([1, 2]),
            strike=strike,
            output=file,
            lab_ns=0,
            wall_seconds=0,
            cpu_seconds=0,
            notes={"end": [chance.choice(["", "FAIL", "TIMEOUT"])]},
        )
        ending = judge("TestX", ended, read_output(file), Limits(), tmp_path)
        assert ending is not None
        assert ending.verdict.is_failure
        assert len(str(ending.signature(0))) < 2000


def test_a_test_that_needs_real_time_is_not_applicable(tmp_path: Path) -> None:
    file = written(tmp_path, "")
    notes = {"needs --real": ["one heap"], "end": ["FAIL"]}
    ended = process.ProcessResult(
        code=1, strike="", output=file, lab_ns=0, wall_seconds=0, cpu_seconds=0, notes=notes
    )
    ending = judge("TestX", ended, read_output(file), Limits(), tmp_path)
    assert ending is not None
    assert (ending.verdict, ending.failure.summary) == (
        Verdict.NOT_APPLICABLE,
        "this test needs --real: one heap",
    )
    assert ending.signature(0) is None


def test_a_complaint_shows_its_values_where_they_differ_and_its_trace_keeps_their_ends(
    tmp_path: Path,
) -> None:
    value = "x" * 100
    text = f"\n\x0f    a_test.go:3: wanted:\n        {value}1{value}\n        got\n        {value}2{value}\x0e\n        other\n"
    output = read_output(written(tmp_path, text))
    assert output.complaint == f"wanted: …{value[:10]}1{value[:19]}… got …{value[:10]}2{value[:19]}…"
    assert output.complaint_with_ends == f"wanted: …{value[:60]} got …{value[:60]}"


LITTERS = """
func TestWrites2A(t *testing.T) {
	if err := os.WriteFile("debug.log", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	fmt.Println("VERBOSE is", os.Getenv("VERBOSE"), os.Getenv("RAFTKIT_SHARED"))
	time.Sleep(61 * time.Second)
	log.Print("late")
}
"""


@pytest.mark.nightly
@needs_go
def test_nothing_is_written_beside_the_package(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """A folder that cannot be written to will do; log files go to a folder that is gone afterwards; -v shows output."""
    monkeypatch.setenv("VERBOSE", "2")
    lab = make_package(tmp_path / "lab", LITTERS, "fmt log os testing time")
    before = sorted(lab.rglob("*"))
    (lab / "src/raft").chmod(0o500)
    try:
        done = gotest(tmp_path, "--impl", "lab", "-v")
    finally:
        (lab / "src/raft").chmod(0o700)
    assert done.returncode == 0, done.stdout + done.stderr
    assert "VERBOSE is 2 \n" in done.stdout
    assert "\nt=61s late\n" in done.stdout, "the virtual time stands in the place of the date"
    assert sorted(lab.rglob("*")) == before
    assert sorted(tmp_path.iterdir()) == [tmp_path / ".raftkit", lab]


SLEEPER = (
    'func TestSleeps2A(t *testing.T) { os.WriteFile(os.Getenv("TOLD"), nil, 0o600); time.Sleep(time.Hour) }\n'
)


@pytest.mark.slow
@needs_go
@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL], ids=lambda how: how.name)
def test_a_test_ends_with_whoever_runs_it(how: signal.Signals, tmp_path: Path) -> None:
    """Interrupted, the command says so; killed, it says nothing, and leaves no process and no file either."""
    make_package(tmp_path, SLEEPER, "os testing time")
    told, scratch = tmp_path / "told", tmp_path / "scratch"
    scratch.mkdir()
    command = [sys.executable, "-P", "-m", "raftkit", "gotest", "--impl", ".", "--real"]
    running = subprocess.Popen(
        command,
        cwd=tmp_path,
        env={**os.environ, "TOLD": str(told), "TMPDIR": str(scratch)},
        stdout=subprocess.PIPE,
        text=True,
    )
    try:
        wait_for(told.exists)
        started = children(running.pid)
        # On a busy machine, the test program may get this far before the command has set up its guard.
        wait_for(lambda: all(sample_of(pid).is_asleep() for pid in (running.pid, *started)))
        running.send_signal(how)
        said, _ = running.communicate(timeout=60)
        wait_until_ended(started)
        wait_for(lambda: not any(scratch.iterdir()))
        assert running.returncode == (2 if how == signal.SIGTERM else -signal.SIGKILL)
        assert ("INTERRUPTED" in said) == (how == signal.SIGTERM)
    finally:
        running.kill()
        running.wait()


@pytest.mark.smoke
@needs_go
def test_our_lab_passes_its_own_tests_and_a_seed_repeats_a_run(tmp_path: Path) -> None:
    """RPCs and bytes that the lab's tester counts are the same to the last one."""
    first, second = (
        gotest(tmp_path, "2A", "Backup2B", "Persist12C", "SnapshotInit2D", "--impl", str(LAB), "--seed", "3")
        for _ in range(2)
    )
    assert first.returncode == 0, first.stdout + first.stderr
    passed = [line for line in first.stdout.splitlines() if "Passed" in line]
    assert len(passed) == 6
    assert [line for line in second.stdout.splitlines() if "Passed" in line] == passed


@pytest.mark.nightly
@needs_go
def test_a_lab_of_the_newest_layout_is_taken(tmp_path: Path) -> None:
    """The package raft lies in raft1, and its parts are 3A to 3D: 2A means them too."""
    lab = make_package(tmp_path, "func TestInitialElection3A(t *testing.T) {}\n")
    (lab / "src/raft").rename(lab / "src/raft1")
    (lab / "src/go.mod").write_text("module 6.5840\n\ngo 1.22\n\nrequire example.com/not/there v1.0.0\n")
    done = gotest(tmp_path, "2A", "--impl", ".")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "Test (3A): TestInitialElection3A ...\n  ... Passed --   0.0\n" in done.stdout
