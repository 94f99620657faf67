"""``--last-failed`` repeats the failed tests with their seeds and options, and then leads to the whole run."""

import json
import shutil
from pathlib import Path

import pytest

from raftkit.course.go.command import packaged_go
from raftkit.support.paths import impls_dir

FAILS = "return dict(verdict=Verdict.FAILED, reason='no', failure=Failure(kind='NoLeader', summary='no'))"
WHOLE = "raftkit test 2A.yaml --impl raft.py"


def fails_if(condition: str) -> tuple[str, str]:
    return f"if {condition}:", f"    {FAILS}"


def runs() -> list[tuple[str, int]]:
    return [(test["id"], test["seed"]) for test in json.loads(Path("r.json").read_text())["tests"]]


@pytest.fixture
def test(raftkit):
    return lambda *arguments: raftkit("test", *arguments, "-j", "1", "--json", "r.json")


@pytest.mark.nightly
def test_from_red_to_the_whole_run(lab, test):
    lab(*fails_if("request.test != 'TestFirst2A' and request.seed == 8"))
    assert test("2A.yaml", "--impl", "raft.py", "--seed", "7", "-n", "2", "--preempt").returncode == 1

    again = test("--last-failed")
    assert (again.returncode, runs()) == (1, [("TestSecond2A", 8), ("TestThird2A", 8)])
    assert "--preempt" in again.stdout.splitlines()[0]

    lab(*fails_if("not request.mode.preempt"))
    some = test("--lf", "2A.yaml::TestThird2A")
    assert (some.returncode, runs()) == (0, [("TestThird2A", 8)])
    assert "raftkit test --last-failed" in some.stdout

    rest = test("--lf")
    assert (rest.returncode, runs()) == (0, [("TestSecond2A", 8)])
    assert f"next, rerun all tests: {WHOLE} -n 2 --preempt\n" in rest.stdout

    none = test("--lf")
    assert none.returncode == 5
    assert WHOLE in none.stderr


@pytest.mark.nightly
def test_a_run_of_one_test_leaves_the_other_failures(lab, test):
    lab(FAILS)
    test("2A.yaml", "--impl", "raft.py", "--seed", "3")
    lab()
    assert test("2A.yaml::TestSecond2A", "--impl", "raft.py", "--seed", "3").returncode == 0
    assert WHOLE in test("--lf").stdout
    assert runs() == [("TestFirst2A", 3), ("TestThird2A", 3)]


@pytest.mark.nightly
def test_a_repeat_that_stops_early_forgets_no_failure(lab, test):
    lab(FAILS)
    test("2A.yaml", "--impl", "raft.py", "--seeds", "1,2")
    assert test("--lf", "-x").returncode == 1
    test("--lf")
    assert len(runs()) == 6


@pytest.mark.slow
def test_a_seed_that_crosses_the_total_limit_is_repeated_with_all_tests(lab, test):
    lab("return dict(lab_ns=4_000_000_000)")
    assert test("2A.yaml", "--impl", "raft.py", "--seed", "1", "--total-limit", "5s").returncode == 1
    assert test("--lf").returncode == 1
    assert len(runs()) == 3


@pytest.mark.nightly
def test_it_works_in_a_folder_below(lab, test, monkeypatch):
    folder = lab(*fails_if("request.test == 'TestThird2A'"))
    test("2A.yaml", "--impl", "raft.py", "--seed", "1")
    (folder / "below").mkdir()
    monkeypatch.chdir(folder / "below")
    assert test("--lf").returncode == 1
    assert runs() == [("TestThird2A", 1)]


@pytest.mark.slow
@pytest.mark.parametrize("stored", [None, "", "{", '{"named": 3}'], ids=["none", "empty", "cut", "other"])
def test_without_an_earlier_failure_nothing_runs(lab, test, stored):
    folder = lab()
    if stored is not None:
        (folder / ".raftkit" / "runs").mkdir(parents=True)
        (folder / ".raftkit" / "last-failed-test.json").write_text(stored)
    done = test("--lf")
    assert (done.returncode, done.stdout) == (5, "")
    assert ("damaged" in done.stderr) is (stored is not None)
    assert ("no test" in done.stderr) is (stored is None)


@pytest.mark.nightly
def test_other_runs_and_one_that_stops_early_forget_no_failure(lab, test):
    lab(*fails_if("(request.test, request.seed) in (('TestThird2A', 1), ('TestFirst2A', 2))"))
    test("2A.yaml", "--impl", "raft.py", "--seed", "1")
    assert test("2A.yaml", "--impl", "raft.py", "--seed", "3").returncode == 0
    test("2A.yaml", "--impl", "raft.py", "--seed", "2", "-x")
    test("--lf")
    assert {("TestThird2A", 1), ("TestFirst2A", 2)} <= set(runs())


@pytest.mark.nightly
def test_failures_with_other_options_are_named_and_come_next(lab, test):
    lab(FAILS)
    test("2A.yaml::TestFirst2A", "--impl", "raft.py", "--seed", "1", "--preempt")
    test("2A.yaml::TestThird2A", "--impl", "raft.py", "--seed", "2")
    lab()
    assert "also unresolved: 1 failure with --preempt" in test("--lf").stdout
    assert runs() == [("TestThird2A", 2)]
    assert "also unresolved" not in test("--lf").stdout
    assert runs() == [("TestFirst2A", 1)]


@pytest.mark.nightly
def test_a_pass_with_other_options_leaves_the_failure_open(lab, test):
    lab(*fails_if("request.mode.oracles == 'all'"))
    test("2A.yaml", "--impl", "raft.py")
    assert (
        "next, rerun with the options that failed" in test("--lf", "--oracles", "lab", "-k", "First").stdout
    )
    assert len(runs()) == 1
    assert (test("--lf").returncode, len(runs())) == (1, 3)


@pytest.mark.nightly
def test_it_repeats_what_stress_has_found(lab, raftkit, test):
    lab(*fails_if("(request.test, request.seed) == ('TestThird2A', 2)"))
    raftkit("stress", "2A.yaml", "--impl", "raft.py", "--seeds", "1..3", "-j", "1")
    lab()
    assert "raftkit stress 2A.yaml --impl raft.py -n 3" in test("--lf").stdout
    assert runs() == [("TestThird2A", 2)]


@pytest.mark.slow
def test_a_copied_folder_tests_its_own_code_and_its_own_suite(lab, test, monkeypatch, tmp_path_factory):
    folder = lab(FAILS)
    test("2A.yaml", "--impl", "raft.py", "--seed", "1")
    monkeypatch.chdir(shutil.copytree(folder, tmp_path_factory.mktemp("copy") / "lab", symlinks=True))
    for file, old, new in ((Path("raft.py"), FAILS, "pass"), (Path("2A.yaml"), "TestThird", "TestRenamed")):
        file.write_text(file.read_text().replace(old, new))
    assert (test("--lf").returncode, runs()) == (0, [("TestFirst2A", 1), ("TestSecond2A", 1)])
    assert test("--lf").returncode == 5


@pytest.mark.slow
@pytest.mark.parametrize(
    "arguments", ["test --seed 1", "test --watch", "gotest -n 5", "gotest --resume"], ids=lambda text: text
)
def test_an_option_that_chooses_seeds_is_refused(lab, raftkit, arguments):
    lab()
    done = raftkit(*arguments.split(), "--lf")
    assert done.returncode == 4
    assert f"does not work with {arguments.split()[1]}" in done.stderr


@pytest.mark.nightly
@pytest.mark.skipif(not (packaged_go() or shutil.which("go")), reason="no Go toolchain here")
def test_gotest_explains_one_bug_once_and_repeats_its_tests(tmp_path, monkeypatch, raftkit):
    shutil.copytree(impls_dir() / "go" / "2022", tmp_path / "lab")
    monkeypatch.chdir(tmp_path / "lab")
    file = next(path for path in Path().rglob("*.go") if "func (rf *Raft) Start(" in path.read_text())
    sound = file.read_text()
    head, brace, body = sound.partition("(int, int, bool) {\n")
    file.write_text(
        f"{head}{brace}\tif command != nil {{\n\t\tvar none []int\n\t\t_ = none[rf.me]\n\t}}\n{body}"
    )
    names = ("TestInitialElection2A", "TestBasicAgree2B", "TestRPCBytes2B")

    red = raftkit("gotest", *names, "--seed", "4", "-q")
    assert red.returncode == 1, red.stdout + red.stderr
    assert "1 defect, 2 failed tests" in red.stdout
    assert "Passed" not in red.stdout
    assert [path.parent.name for path in Path(".raftkit/runs/last").glob("*/trace.jsonl")] == [
        "TestBasicAgree2B-4"
    ]

    file.write_text(sound)
    green = raftkit("gotest", "--lf", "--json", "r.json")
    assert (green.returncode, runs()) == (0, [("TestBasicAgree2B", 4), ("TestRPCBytes2B", 4)])
    assert f"next, rerun all tests: raftkit gotest {' '.join(names)}" in green.stdout


@pytest.mark.slow
def test_a_name_that_has_not_failed_leads_to_one_that_has(lab, test):
    lab(*fails_if("request.test == 'TestSecond2A'"))
    test("2A.yaml", "--impl", "raft.py", "--seed", "1")
    none = test("--lf", "2A.yaml::TestFirst2A")
    assert (none.returncode, "TestSecond2A" in none.stderr) == (5, True)


@pytest.mark.nightly
@pytest.mark.parametrize("jobs", ["1", "2"])
def test_each_test_is_repeated_only_with_its_own_seeds(lab, raftkit, test, jobs):
    failing = [("TestThird2A", 1), ("TestFirst2A", 2), ("TestThird2A", 3)]
    lab(*fails_if(f"(request.test, request.seed) in {failing}"))
    test("2A.yaml", "--impl", "raft.py", "--seeds", "1..3")
    lab()
    assert (raftkit("test", "--lf", "-j", jobs, "--json", "r.json").returncode, runs()) == (0, failing)
