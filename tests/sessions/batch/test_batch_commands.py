"""``stress``, ``chaos`` and ``gotest`` have one session, so each test here runs with all three."""

import errno
import json
import os
import re
import signal
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from urllib.request import ProxyHandler, build_opener
from xml.etree import ElementTree

import pytest
from packages import make_package, needs_go
from raftkit_command import run_raftkit
from stress_fakes import FAIL, lab, start
from typer.main import get_command
from waiting import children, wait_for, wait_until_ended

from raftkit.cli import app
from raftkit.cli.commands import run
from raftkit.sessions.batch.plan.resume import FOLLOWED
from raftkit.sessions.batch.record.journal import Entry, Journal, read_journal
from raftkit.sessions.saved.lookup import find_failure

__all__ = ["lab"]
pytestmark = pytest.mark.slow

GO_TESTS = """
func TestFirst2A(t *testing.T) {
	if os.Getenv("FLAKY") != "" && rand.New(rand.NewSource(time.Now().UnixNano())).Intn(2) == 0 {
		t.Fatal("it broke")
	}
}

func TestSecond2A(t *testing.T) {}
"""
MANY = 1_000_000


@dataclass
class Batch:
    """A command, and a lab in which one test fails with half of its seeds if FLAKY is set."""

    command: str
    arguments: list[str]
    source: Path
    tests: int

    def words(self, options: str) -> list[str]:
        return [self.command, *self.arguments, "-j", "1", *options.split()]

    def run(self, options: str, code: int) -> str:
        return said(self.words(options), code)

    def resume(self, options: str, code: int) -> str:
        return said([self.command, "--resume", "-j", "1", *options.split()], code)


def said(words: list[str], code: int) -> str:
    done = run_raftkit(*words, timeout=300)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def go_lab(tmp_path_factory):
    """One for all tests, so that it is built once."""
    return make_package(tmp_path_factory.mktemp("go"), GO_TESTS, "math/rand os testing time")


@pytest.fixture(params=["stress", "chaos", pytest.param("gotest", marks=needs_go)])
def batch(request, lab, go_lab):
    lab("if 'FLAKY' in os.environ and 'Second' not in request.test and request.seed % 2:", f"    {FAIL}")
    return {
        "stress": Batch("stress", ["2A.yaml"], Path("raft.py"), tests=2),
        "chaos": Batch("chaos", [], Path("raft.py"), tests=1),
        "gotest": Batch("gotest", ["--impl", str(go_lab)], go_lab / "src/raft/test_test.go", tests=2),
    }[request.param]


@pytest.fixture
def flaky(monkeypatch):
    monkeypatch.setenv("FLAKY", "1")


def journal(folder="out"):
    return list(read_journal(Path(folder, "journal.jsonl"), Entry))


def report(file):
    return json.loads(Path(file).read_text())


def junit_cases(file):
    cases = ElementTree.parse(file).iter("testcase")
    return {case.get("name"): [(each.tag, each.get("message")) for each in case] for case in cases}


def everything(name):
    """Return what a batch has left in its folder and its result files, without the times."""
    runs = sorted((each.test, each.seed, each.verdict, each.broke, each.folder) for each in journal(name))
    files = sorted(path.relative_to(name) for path in Path(name).glob("Test*/*"))
    found = report(f"{name}.json")
    return runs, files, found["groups"], len(found["tests"]), junit_cases(f"{name}.xml")


@pytest.mark.nightly
@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGKILL], ids=["Ctrl-C", "kill"])
@pytest.mark.sweep(by=["batch", "how"])
def test_a_batch_that_is_cut_off_and_resumed_has_the_results_of_a_whole_one(batch, flaky, how):
    running = start(*batch.words(f"--seed 1 -n {MANY} -o out"), start_new_session=True)
    wait_for(lambda: any(each.has_failed for each in journal()))
    processes = children(running.pid, recursive=True)
    (os.killpg if how == signal.SIGINT else os.kill)(running.pid, how)
    stdout, _ = running.communicate(timeout=120)
    wait_until_ended(processes)
    if how == signal.SIGINT:
        assert (running.returncode, report("out/run.json")["verdict"]) == (2, "interrupted")
        assert f"to continue: raftkit {batch.command} --resume out" in stdout
    with open("out/journal.jsonl", "a") as file:
        file.write('\n{"test": "TestFi')

    done, runs = len(journal()), max(each.seed for each in journal()) + 4
    resumed = batch.resume(f"out -n {runs} --json out.json --junit out.xml", 1)
    assert re.search(rf" {done:,} runs? done already", resumed)
    batch.run(f"--seeds 1..{runs} -o whole --json whole.json --junit whole.xml", 1)
    assert everything("out") == everything("whole")


def test_a_resume_with_fewer_runs_keeps_the_failures(batch, monkeypatch):
    batch.run("--seed 1 -n 1 -o out", 0)
    monkeypatch.setenv("FLAKY", "1")
    assert "keeps all" not in batch.resume("-n 9 --json before.json", 1)
    assert "keeps all" in batch.resume("-n 1", 1)
    assert report("out/run.json")["counts"] == report("before.json")["counts"]


@pytest.mark.nightly
@needs_go
def test_for_waits_for_a_run_that_hangs(tmp_path, monkeypatch):
    """Both runs begin at once, and the one that passes waits until the other has begun."""
    tests = f"""
func TestFirst(t *testing.T) {{
	for os.Remove(`{tmp_path}/begun`) != nil {{
		time.Sleep(time.Millisecond)
	}}
}}

func TestHang(t *testing.T) {{
	os.Mkdir(`{tmp_path}/begun`, 0o700)
	time.Sleep(time.Hour)
}}
"""
    monkeypatch.chdir(make_package(tmp_path, tests, "os testing time"))
    said(["gotest", "--real", "-n1", "-j2", "--for", "1ms", "--test-limit", "3s", "--json", "r.json"], 1)
    assert report("r.json")["tests"][1]["verdict"] == "timed_out"


@pytest.mark.nightly
def test_x_ends_endless_seeds_at_the_first_failure(batch, flaky):
    assert "trying new seeds until a test fails" in batch.run("-x -o out", 1)
    failures = [each.has_failed for each in journal()]
    assert len(failures) - failures.index(True) <= 2  # one more may have been under way


def test_for_ends_the_batch_and_counts_what_did_not_run(batch):
    one_test = "-k First" if batch.tests > 1 else ""
    printed = batch.run(f"{one_test} -n {MANY} --for 1ms -o out --json r.json", 0)
    missing = MANY - len(journal())
    assert (report("r.json")["not_run"], report("r.json")["tests_not_run"]) == (missing, [])
    assert f", {missing:,} not run  " in printed.splitlines()[-1]


@pytest.mark.nightly
def test_a_pipe_that_is_closed_from_the_start_ends_the_batch(batch):
    reader, writer = os.pipe()
    os.close(reader)
    with open(writer) as pipe:
        command = [sys.executable, "-m", "raftkit", *batch.words("--loop -o out")]
        assert subprocess.run(command, stdout=pipe, timeout=120).returncode == 2
    assert journal() == []


def test_a_full_disk_is_no_pass_and_the_batch_can_be_resumed(batch, monkeypatch, capsys):
    def append_once(self, entry, append=Journal.append):
        if journal():
            raise OSError(errno.ENOSPC, "No space left on device")
        append(self, entry)

    monkeypatch.setattr(Journal, "append", append_once)
    assert run(batch.words(f"-n {2 // batch.tests} -o out")) == 3
    lines = capsys.readouterr().out.splitlines()
    assert "error: out of system resources: [Errno 28] No space left on device" in lines
    assert lines[-1].startswith("INCONCLUSIVE  1 ")
    assert report("out/run.json")["verdict"] == "inconclusive"
    batch.resume("out", 0)
    assert len(journal()) == 2


@pytest.mark.parametrize("option", ["--json", "--junit"])
def test_a_batch_whose_result_file_is_lost_has_not_passed(batch, option):
    printed = batch.run(f"-n 1 {option} /dev/full", 3)
    assert "/dev/full could not be written: No space left on device\n" in printed
    assert printed.splitlines()[-1].startswith("INCONCLUSIVE  ")


@pytest.mark.nightly
@pytest.mark.parametrize("keep", ["few", "failing", "all"])
@pytest.mark.sweep(by=["batch", "keep"])
def test_the_result_files_and_the_kept_folders_agree_with_the_journal(batch, flaky, keep):
    batch.run(f"--seeds 1..15,40 --keep {keep} -o out --json r.json --junit r.xml", 1)
    runs, cases = journal(), junit_cases("r.xml")
    failed = {f"{each.test}[{each.seed}]" for each in runs if each.has_failed}
    assert {each.seed for each in runs} == {*range(1, 16), 40}
    assert 3 < len(failed) < len(runs) == len(cases)
    assert {name for name in cases if cases[name]} == failed
    assert all(tag == "failure" and "it broke" in text for name in failed for tag, text in cases[name])
    assert [group["count"] for group in report("r.json")["groups"]] == [len(failed)]
    assert report("out/run.json")["failed"] == len(failed)
    assert len(list(Path("out").glob("Test*"))) == {"few": 3, "failing": len(failed), "all": len(runs)}[keep]


@pytest.mark.nightly
def test_the_page_shows_failures_while_tests_run(batch, flaky):
    running = start(*batch.words("--seed 1 --loop --page"))
    try:
        address = next(found[0] for line in running.stdout if (found := re.search(r"http://\S+", line)))

        def state():
            with build_opener(ProxyHandler({})).open(f"{address}state") as answer:
                return json.load(answer)

        wait_for(lambda: state()["progress"].get("problems"))
        (problem,) = state()["progress"]["problems"]
    finally:
        running.send_signal(signal.SIGINT)
        stdout, _ = running.communicate(timeout=120)
    assert "it broke" in problem["title"]
    assert f"repeat   {problem['repeat']}\n" in stdout


@pytest.mark.nightly
def test_with_resume_each_option_that_would_change_the_runs_is_refused(batch):
    values = {
        "--oracles": "lab",
        "--disk": "power",
        "--clock": "real",
        "--condition": "slow-places",
        "--workload": "kv",
        "--service": "plain",
        "--parts": "reads",
        "--profile": "library",
        "--latency": "5ms",
    }
    values |= {
        "--nemesis": "crash",
        "--without": "crash",
        "--memory-limit": "2GiB",
        "-k": "First",
        "-run": "First",
    }
    batch.run("-n 1 -o out", 0)
    for option in get_command(app).commands[batch.command].params:
        name = max(option.opts, key=len)
        if name.startswith("-") and name not in (*FOLLOWED.split(), "--schedule"):  # that is a guard
            refusal = batch.resume(f"out -n 2 {name} {'' if option.is_flag else values.get(name, 3)}", 4)
            assert name in refusal
            assert "--resume" in refusal or name == "--seeds"
    assert len(journal()) == batch.tests


@pytest.mark.slow
def test_with_resume_the_other_options_are_followed(batch, monkeypatch):
    same = "--seed 2 --test-limit 30s --fail-on-warnings -o out"
    batch.run(f"{same} -n 1", 0)
    batch.resume(f"{same} -n 2 --keep all", 0)
    batch.resume("out --fail-on-warnings", 0)
    assert [each.seed for each in journal() if each.folder] == [3] * batch.tests
    monkeypatch.setenv("FLAKY", "1")
    assert "seeds 2..3," in batch.resume("out", 0)
    batch.resume("out --loop -x", 1)


@pytest.mark.nightly
def test_what_cannot_be_continued_is_refused_with_the_command_that_can(batch):
    batch.run("--seeds 1,5 -o out", 0)
    right = f"raftkit {batch.command} --resume out"
    assert right in batch.run("-o out", 4)
    assert right in batch.resume("2A -o out", 4)
    assert right in said(["chaos" if batch.command != "chaos" else "gotest", "--resume", "out"], 4)
    assert "list of seeds, so -n" in batch.resume("out -n 3", 4)
    assert "list of seeds, so --loop" in batch.resume("out --loop", 4)
    assert "Leave out --seeds" in batch.resume("out --seeds 1", 4)
    assert " session 'nowhere'" in batch.resume("nowhere", 4)
    text = batch.source.read_text()
    batch.source.write_text(f"{text}\n")
    try:
        assert f"{batch.source.name} changed since that session began" in batch.resume("out", 4)
    finally:
        batch.source.write_text(text)


@pytest.mark.nightly
def test_why_opens_the_batch_that_was_resumed_last(batch, flaky):
    batch.run("--seeds 1..8", 1)
    first = find_failure()
    batch.run("--seeds 11..18", 1)
    batch.resume(first.id, 1)
    assert find_failure() == first


@pytest.mark.parametrize(
    ("options", "says"),
    [
        ("-n zero", "'zero' is not a number of runs"),
        ("--for soon", "'soon' is not a duration"),
        ("--seeds 1..5 -n 5", "use only one of --seeds and -n"),
        ("--seeds 1..5 --seed 5", "use only one of --seeds and --seed"),
        ("--keep some", "few, failing, all"),
        ("--json nowhere/r.json", "cannot be written"),
        ("--junit nowhere/r.xml", "cannot be written"),
    ],
)
def test_wrong_options_are_refused_with_what_is_right(batch, options, says):
    assert says in batch.run(options, 4)


def test_a_folder_that_is_taken_is_named_after_its_command(batch):
    batch.run("-n 1 -o taken", 0)
    assert f"taken already has the results of `raftkit {batch.command}`" in batch.run("-n 1 -o taken", 4)
