"""``raftkit stress`` and ``raftkit bisect`` as commands, over the fake runner child."""

import json
import os
import re
import signal
import time
from pathlib import Path

import pytest
from stress_fakes import FAIL, start
from waiting import wait_for

from raftkit.runs.batch.journal import Entry, JournalReader

pytestmark = pytest.mark.slow


def lines(folder: Path) -> list[Entry]:
    return list(JournalReader(folder / "journal.jsonl", Entry).new(to_the_end=True))


def processes(mark: str) -> list[str]:
    """Command lines of processes that work for a run: each names its folder, or is a child of one that does."""
    found = []
    for entry in Path("/proc").iterdir():
        if entry.name.isdigit():
            try:
                environment = (entry / "environ").read_bytes()
                command = (entry / "cmdline").read_bytes()
            except OSError:
                continue
            if mark.encode() in environment and command:
                found.append(command.decode(errors="replace"))
    return found


def test_a_clean_run_ends_with_a_bound_on_the_rate(lab, raftkit):
    lab()
    done = raftkit("stress", "2A.yaml", "-n", "20", "-j", "2", "-o", "out", "--json", "o.json")
    assert (done.returncode, done.stderr) == (0, "")
    assert "0 of 40 failed: the failure rate is below 7.2 % at 95 % confidence" in done.stdout
    assert "PASS  40 runs  raft.py" in done.stdout
    assert len(lines(Path("out"))) == 40
    report = json.loads(Path("o.json").read_text())
    assert (report["all"]["runs"], report["all"]["failed"], report["verdict"]) == (40, 0, "passed")
    assert sorted(path.name for path in Path("out").iterdir()) == [
        ".lock",
        "journal.jsonl",
        "run.json",
        "stress.json",
    ]


def test_failures_are_grouped_and_kept_and_repeatable(lab, raftkit):
    lab(
        "if 'First' in request.test and request.seed % 2:",
        f"    {FAIL}",
        "if request.seed == 8:",
        "    os._exit(3)",
    )
    done = raftkit("stress", "2A.yaml", "--seeds", "1..10", "-j", "2", "-o", "out", "--json", "o.json")
    assert done.returncode == 1
    for rate in ("7 of 20 failed", "TestFirst2A in 6 of 10, 60 %", "TestSecond2A in 1 of 10, 10 %"):
        assert rate in done.stdout
    report = json.loads(Path("o.json").read_text())
    assert report["not_judged"] == []
    assert [(group["kind"], group["count"]) for group in report["groups"]] == [
        ("Broken", 5),
        ("ProcessDied", 2),
    ]
    assert re.search(r"raftkit test 2A\.yaml::TestFirst2A --impl raft\.py --seed [13579]\n", done.stdout)
    kept = sorted(path.name for path in Path("out").glob("Test*"))
    assert len(kept) == 5  # three of the one kind, both of the other
    case = Path("out") / next(name for name in kept if "First" in name and name != "TestFirst2A-8")
    assert {path.name for path in case.iterdir()} == {"trace.jsonl", "result.json", "repeat.sh", "suite.yaml"}


def test_until_fail_ends_soon_after_the_first_failure(lab, raftkit):
    """Seeds go on without end until then."""
    lab("time.sleep(0.01)", "if request.seed % 7 == 3:", f"    {FAIL}")
    done = raftkit("stress", "2A.yaml", "--until-fail", "-p", "2", "-o", "out")
    assert done.returncode == 1
    assert 1 <= sum(line.has_failed for line in lines(Path("out"))) < 50


def test_for_ends_in_time_and_what_is_inconclusive_is_counted_apart(lab, raftkit):
    lab("time.sleep(0.01)", "return {'verdict': Verdict.VACUOUS} if request.seed % 2 else None")
    done = raftkit("stress", "2A.yaml", "--for", "1s", "-s", "-j", "1", "-o", "out")
    assert done.returncode == 3
    assert "vacuous: no check failed, but the situation that the test is about never happened" in done.stdout
    assert "INCONCLUSIVE" in done.stdout


def test_ctrl_c_says_what_is_known_and_leaves_nothing_running_and_resume_goes_on(lab, raftkit, monkeypatch):
    lab("time.sleep(0.05)")
    mark = f"RAFTKIT_STRESS_TEST={os.getpid()}-{time.monotonic_ns()}"
    monkeypatch.setenv(*mark.split("=", 1))
    running = start("stress", "2A.yaml", "-n", "40", "-j", "2", "-o", "out", start_new_session=True)
    monkeypatch.delenv("RAFTKIT_STRESS_TEST")
    wait_for(lambda: Path("out/journal.jsonl").exists() and len(lines(Path("out"))) >= 5)
    os.killpg(running.pid, signal.SIGINT)  # as a terminal does
    stdout, _ = running.communicate(timeout=60)
    assert running.returncode == 2
    assert "the failure rate is below" in stdout
    assert "raftkit stress --resume out" in stdout
    wait_for(lambda: not processes(mark))
    before = len(lines(Path("out")))

    done = raftkit("stress", "--resume", "out", "-j", "2")
    assert done.returncode == 0
    assert f"{before} runs done already" in done.stdout
    assert "0 of 80 failed" in done.stdout
    assert len({(line.test, line.seed) for line in lines(Path("out"))}) == len(lines(Path("out"))) == 80


def test_a_kill_loses_the_runs_under_way_alone(lab, raftkit, monkeypatch):
    lab("time.sleep(0.05)")
    mark = f"RAFTKIT_STRESS_TEST={os.getpid()}-{time.monotonic_ns()}"
    monkeypatch.setenv(*mark.split("=", 1))
    running = start("stress", "2A.yaml", "-n", "10", "-j", "2", "-o", "out")
    monkeypatch.delenv("RAFTKIT_STRESS_TEST")
    wait_for(lambda: Path("out/journal.jsonl").exists() and len(lines(Path("out"))) >= 3)
    running.kill()
    running.communicate()
    wait_for(lambda: not processes(mark))
    done = raftkit("stress", "--resume", "out", "-n", "12")  # and two more
    assert done.returncode == 0
    assert "0 of 24 failed" in done.stdout


def test_a_run_that_is_killed_and_resumed_gives_the_same_results(lab, raftkit):
    """The first session hangs in seed 7, so the kill always comes in the middle."""
    lab(
        "if request.seed == 7 and not os.path.exists('killed'):",
        "    time.sleep(60)",
        "if request.seed % 3 == 1:",
        f"    {FAIL}",
    )
    what = ("stress", "2A.yaml", "--seeds", "1..16", "-j", "2")
    running = start(*what, "-o", "resumed")
    wait_for(lambda: Path("resumed/TestFirst2A-7").exists())
    running.kill()
    running.communicate()
    assert 0 < len(lines(Path("resumed"))) < 32
    Path("killed").touch()
    assert raftkit("stress", "--resume", "resumed", "-j", "2", "--json", "resumed.json").returncode == 1
    assert raftkit(*what, "-o", "whole", "--json", "whole.json").returncode == 1

    def results(name: str) -> tuple[object, ...]:
        runs = [(one.test, one.seed, one.verdict, one.broke, one.folder) for one in lines(Path(name))]
        files = [path.relative_to(name) for path in Path(name).glob("Test*/*")]
        return sorted(runs), sorted(files), json.loads(Path(f"{name}.json").read_text())["groups"]

    assert results("resumed") == results("whole")


def test_an_implementation_that_changed_is_another(lab, raftkit):
    lab()
    assert raftkit("stress", "2A.yaml", "-n", "2", "-o", "out").returncode == 0
    lab("return None")
    done = raftkit("stress", "--resume", "out", "-n", "4")
    assert done.returncode == 4
    assert "raft.py changed since that run began" in done.stderr


def test_what_cannot_be_plugged_in_is_refused(lab, raftkit):
    folder = lab()
    (folder / "raft.py").write_text("nothing = 0\n")
    done = raftkit("stress", "2A.yaml", "-n", "2", "-o", "out")
    assert done.returncode == 4
    assert done.stderr.startswith("ContractError: no class here has the lab's methods")


def test_a_journal_that_cannot_be_written_ends_the_run_with_what_is_known(lab, raftkit, monkeypatch):
    """As on a full disk: here a limit on the size of files."""
    monkeypatch.setenv("PYTHONDONTWRITEBYTECODE", "1")  # it would be cut off, too, and break all later tests
    lab("time.sleep(0.005)")
    limit = "import resource; resource.setrlimit(resource.RLIMIT_FSIZE, (60_000, 60_000))\n"
    done = raftkit("stress", "2A.yaml", "-n", "500", "-j", "1", "-o", "out", before=limit)
    assert done.returncode == 3
    assert "error: " in done.stdout
    assert "File too large" in done.stdout
    assert "the failure rate is below" in done.stdout
    assert len(lines(Path("out"))) > 20


def test_a_run_goes_on_however_its_folder_is_given(lab, raftkit):
    """What is refused names the command that works; that command then works."""
    lab()
    first = ("stress", "2A.yaml", "-n", "2", "-j", "1", "-o", "out")
    assert raftkit(*first).returncode == 0
    done = raftkit("stress", "--resume", "-o", "out", "-n", "3", "-j", "1")
    assert done.returncode == 0, done.stderr
    assert "0 of 6 failed" in done.stdout
    for refused in (first, (*first, "--resume"), ("stress", "2A.yaml", "--resume", "-o", "out")):
        done = raftkit(*refused)
        assert done.returncode == 4
        assert "raftkit stress --resume out" in done.stderr, done.stderr
    assert raftkit("stress", "--resume", "out", "-j", "1").returncode == 0


@pytest.mark.parametrize(
    ("arguments", "says"),
    [
        (["-n", "zero"], "'zero' is not a number of runs"),
        (["--for", "soon"], "'soon' is not a duration"),
        (["--seeds", "1..5", "-n", "5"], "use only one of --seeds and -n"),
        (["--keep", "some"], "few, failing, all"),
        (["--resume", "nowhere"], "there is no stress run 'nowhere'"),
        (["--json", "nowhere/o.json"], "cannot be written"),
    ],
)
def test_wrong_options_are_refused_with_what_is_right(lab, raftkit, arguments, says):
    lab()
    done = raftkit("stress", *([] if "--resume" in arguments else ["2A.yaml"]), *arguments)
    assert done.returncode == 4
    assert says in " ".join(done.stderr.replace("│", " ").split())


def test_bisect_says_what_was_fixed_and_what_broke(lab, raftkit):
    lab("if request.seed % 2 and request.network_salt % 2 == 0:", f"    {FAIL}")
    lab("if request.seed == 4 and 'Second' in request.test:", f"    {FAIL}", file="new.py")
    done = raftkit(
        *("bisect", "raft.py", "new.py", "2A.yaml", "--seeds", "1..10", "--neighbourhood", "4"),
        "--json",
        "o.json",
    )
    assert (done.returncode, done.stderr) == (0, "")
    report = json.loads(Path("o.json").read_text())
    first, second = report["tests"]
    assert [case["seed"] for case in first["fixed"]] == [1, 3, 5, 7, 9]
    assert [case["seed"] for case in second["broke"]] == [4]
    assert [(near["old"]["failed"], near["old"]["of"], near["new"]["failed"]) for near in report["neighbourhood"]] == [
        (10, 20, 0), (10, 20, 0),
    ]  # fmt: skip
    assert "fixed  TestFirst2A 1,3,5,7,9" in done.stdout
    assert "BETTER" in done.stdout


def test_bisect_ends_with_1_when_something_broke(lab, raftkit):
    lab()
    lab("if request.seed % 2:", f"    {FAIL}", file="new.py")
    done = raftkit("bisect", "raft.py", "new.py", "2A.yaml", "--seeds", "1..20", "-j", "1")
    assert done.returncode == 1
    assert "WORSE" in done.stdout


def test_the_first_and_the_last_line_say_that_the_reference_is_tested(lab, raftkit, monkeypatch):
    """Who forgets --impl in a folder without a Raft learns it before thousands of runs."""
    lab()
    Path("raft.py").unlink()
    monkeypatch.delenv("RAFTKIT_CHILD_MODULE")
    said = raftkit("stress", "2A.yaml", "-n", "1", "-j", "1").stdout.strip().splitlines()
    assert said[0].startswith("raftkit: the reference, not your code   ")
    assert "  the reference, not your code  " in said[-1]
