"""``raftkit runs``: names, lists, and what is broken among them."""

import json
import os
import re
import shutil
from pathlib import Path
from typing import Any

import msgspec
import pytest
from logs_data import DATA

from raftkit.errors import RaftkitError
from raftkit.model import SIMULATOR_VERSION, Code, Explanation, Failure, UnrelatedStep
from raftkit.sessions.saved.history import past_runs
from raftkit.sessions.saved.lookup import find_run, find_trace
from raftkit.sessions.saved.text import failure_in_short, run_text

OLD, NEW, PASSED = "20260301T101500Z-7-1", "20260302T101500Z-8-2", "20260302T101501Z-9-3"


def result(test: str, verdict: str, **fields: Any) -> dict[str, Any]:
    reason = "" if verdict == "passed" else "term 2 has 2 leaders"
    return {"id": test, "part": "2A", "title": "a title", "verdict": verdict, "reason": reason, "seed": 7,
            "repeat": f"raftkit test {test} --seed 7", **fields}  # fmt: skip


def make_run(name: str, tests: list[dict[str, Any]], verdict: str = "failed") -> Path:
    folder = Path(".raftkit/runs") / name
    folder.mkdir(parents=True)
    passed = sum(test["verdict"] == "passed" for test in tests)
    report = {"schema_version": 1, "implementation": "my_raft.py", "verdict": verdict, "passed": passed,
              "failed": len(tests) - passed, "lab_seconds": 3.5, "wall_seconds": 0.25, "tests": tests}  # fmt: skip
    report |= {"schedule": SIMULATOR_VERSION, "counts": {"passed": passed, "failed": len(tests) - passed}}
    (folder / "run.json").write_text(json.dumps(report))
    for test in tests:
        if test["verdict"] != "passed":
            case = folder / f"{test['id']}-{test['seed']}"
            case.mkdir()
            shutil.copy(DATA / "two_leaders.jsonl", case / "trace.jsonl")
            (case / "result.json").write_text(json.dumps(test))
    return folder


@pytest.fixture(autouse=True)
def runs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Three runs: two failed, the last passed."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("TZ", "UTC")
    make_run(OLD, [result("TestB2A", "failed"), result("TestA2A", "crashed")])
    make_run(NEW, [result("TestC2A", "passed"), result("TestA2A", "failed")])
    make_run(PASSED, [result("TestC2A", "passed")], "passed")
    os.symlink(PASSED, ".raftkit/runs/last")
    return tmp_path / ".raftkit" / "runs"


# --- names ---


@pytest.mark.parametrize(
    ("name", "run", "case"),
    [
        ("last", PASSED, ""),
        (OLD, OLD, ""),
        ("20260301", OLD, ""),
        (f"{NEW}/TestA2A-7", NEW, "TestA2A-7"),
        ("20260301/TestA2A", OLD, "TestA2A-7"),
        (f".raftkit/runs/{NEW}", NEW, ""),
        (f".raftkit/runs/{OLD}/TestB2A-7/", OLD, "TestB2A-7"),
        (".raftkit/runs/last", PASSED, ""),
    ],
)
def test_a_run_goes_by_many_names(name: str, run: str, case: str) -> None:
    found = find_run(name)

    assert (found.id, found.case) == (run, case)
    assert found.path.resolve() == Path(f".raftkit/runs/{run}").resolve()


@pytest.mark.parametrize(
    ("name", "says"),
    [
        ("2026", "3 sessions begin with '2026'"),
        ("nope", "there is no session or file named 'nope'"),
        ("", "there is no session or file named ''"),
        (f"{NEW}/TestZ", "has no trace of TestZ: it has traces of TestA2A-7"),
        ("last", "has no failure to show: it passed"),
        ("nope.jsonl", "there is no such file"),
        (f"{PASSED}/TestC2A", "it has no traces"),
    ],
)
def test_a_name_that_means_nothing_is_refused(name: str, says: str) -> None:
    with pytest.raises(RaftkitError, match=says):
        find_trace(name)


def test_after_a_pass_the_advice_is_to_name_a_test() -> None:
    with pytest.raises(RaftkitError, match="`raftkit logs TEST` shows a test that has passed"):
        find_trace("last")


@pytest.mark.parametrize(
    ("file", "advice"),
    [("kept.yaml", "raftkit test kept.yaml"), (f".raftkit/runs/{NEW}/run.json", f"use its folder: .*{NEW}")],
)
def test_a_file_is_no_run_and_nobody_says_that_it_is_not_there(file: str, advice: str) -> None:
    """Somebody wants to shrink a suite, or to replay the trace that a failure names."""
    Path(file).touch()
    with pytest.raises(RaftkitError, match=f"{file} is a file, not a run folder") as caught:
        find_run(file)
    assert re.search(advice, str(caught.value))


def test_the_first_failure_is_the_first_in_suite_order() -> None:
    assert find_trace(OLD).parent.name == "TestB2A-7"


def test_a_trace_that_was_kept_elsewhere_is_found(tmp_path: Path) -> None:
    case = Path(".raftkit/runs") / NEW / "TestA2A-7"
    (case / "trace.jsonl").rename(tmp_path / "kept.jsonl")
    (case / "result.json").write_text(
        json.dumps(result("TestA2A", "failed", trace_file=str(tmp_path / "kept.jsonl")))
    )

    assert find_trace(NEW) == tmp_path / "kept.jsonl"


def test_without_a_link_the_newest_is_the_last(runs: Path) -> None:
    (runs / "last").unlink()

    assert find_run("last").id == PASSED


def test_logs_shows_the_last_runs_first_failure(raftkit, runs: Path) -> None:
    assert "`raftkit logs TEST`" in raftkit("logs").err
    shutil.rmtree(runs / PASSED)
    assert "FAILED  ElectionSafetyViolated" in raftkit("logs").out


# --- the list ---


def test_runs_are_listed_newest_first(raftkit) -> None:
    said = raftkit("runs")

    assert said.out.splitlines() == [
        "run                     when                 verdict  passed  virtual s  seed  first failure",
        "20260302T101501Z-9-3 *  2026-03-02 10:15:01  PASS        1/1        3.5     9",
        "20260302T101500Z-8-2    2026-03-02 10:15:00  FAIL        1/2        3.5     8  TestA2A-7: term 2 has 2 leaders",
        "20260301T101500Z-7-1    2026-03-01 10:15:00  FAIL        0/2        3.5     7  TestB2A-7: term 2 has 2 leaders (and 1 more)",
    ]
    assert raftkit("runs", "list") == said


def test_a_stress_run_counts_what_it_does_not_list(raftkit, runs: Path) -> None:
    """Of 60 runs 12 failed, and two left a folder; their own results say what the list leaves out."""
    listed = [result("TestA2A", "failed"), result("TestB2A", "crashed")]
    folder = make_run("20260401T000000Z-1-1", listed)
    report = json.loads((folder / "run.json").read_text())
    lists = [{key: value for key, value in test.items() if key != "repeat"} for test in listed]
    counts = {"passed": 48, "failed": 11, "inconclusive": 1}
    (folder / "run.json").write_text(json.dumps(report | counts | {"counts": counts, "tests": lists}))
    line = raftkit("runs").out.splitlines()[1]
    said = raftkit("runs", "show", folder.name).out.splitlines()

    assert line.split()[3:5] == ["FAIL", "48/60"]
    assert line.endswith("TestA2A-7: term 2 has 2 leaders (and 11 more)")
    assert said[2] == "verdict  FAIL  48 of 60 passed, 11 failed, 1 inconclusive"
    assert "listed   2 of these runs (only those whose files were kept)" in said
    assert (
        "      repeat     raftkit test TestB2A --seed 7"
        in raftkit("runs", "show", f"{folder.name}/TestB2A").out
    )


def make_hunt(tests: list[dict[str, Any]], verdict: str, *reasons: str) -> str:
    """Its findings have no folders yet, as after Ctrl-C."""
    file = make_run("20260401T000000Z-1-1", tests, verdict) / "run.json"
    findings = [result("TestD2A", "failed", reason=each, count=7, slow_places=True) for each in reasons]
    file.write_text(json.dumps(json.loads(file.read_text()) | {"checked_runs": 8, "findings": findings}))
    return file.parent.name


@pytest.mark.parametrize(
    ("verdict", "reasons", "first", "checked"),
    [
        ("passed", (), "1/1 3.5 1", "no findings"),
        ("passed", ("too few votes (raft.go:8)",), "finding: too few votes (raft.go:8)", "1 finding"),
        ("passed", ("too few votes", "a\x1b[2J"), "finding: too few votes (and 1 more)", "2 findings"),
        ("failed", ("too few votes",), "TestA2A-7: term 2 has 2 leaders; 1 finding", "1 finding"),
    ],
)
def test_a_hunt_is_shown_with_its_findings(raftkit, verdict, reasons, first, checked) -> None:
    name = make_hunt([result("TestA2A", verdict)], verdict, *reasons)
    row = raftkit("runs").out.splitlines()[1].split()
    shown = raftkit("runs", "show", name).out.splitlines()

    assert (row[3], " ".join(row).endswith(first)) == (verdict[:4].upper(), True)
    assert f"checked  {checked} in 8 extra runs" in shown
    head = "FINDING     TestD2A  seed 7 with injected pauses  in 7 of 8 checked runs"
    assert shown.count(head) == shown.count("      repeat     raftkit test TestD2A --seed 7") == len(reasons)
    assert all(line.isprintable() for line in shown)


def test_a_run_says_why_it_has_not_passed_although_no_test_has_failed(raftkit, runs: Path) -> None:
    name = make_hunt([result("TestA2A", "passed")], "failed")
    file = runs / name / "run.json"
    side = {"failure": {"kind": "VotedTwice", "summary": "in term 2"}, "repeat": "raftkit test T"}
    reasons = {"side_failure": side, "excused_parts": ["part 2C has not passed"]}
    file.write_text(json.dumps(json.loads(file.read_text()) | reasons))
    shown = set(raftkit("runs", "show", name).out.splitlines())
    assert {"VotedTwice: in term 2", "  repeat  raftkit test T", "part 2C has not passed"} <= shown
    assert "VotedTwice: in term 2" in raftkit("runs").out


def test_stored_findings_come_after_the_defects(runs: Path) -> None:
    file = runs / OLD / "run.json"
    findings = [{"folder": "TestD2A-7+checked"}, {"folder": "TestB2A-7"}]
    order = {"defects": [{"folder": "TestA2A-7"}], "findings": findings}
    file.write_text(json.dumps(json.loads(file.read_text()) | order))

    assert find_run(OLD).cases_to_mend == ["TestA2A-7", "TestB2A-7"]


def test_a_failure_is_wrapped_once_for_a_narrow_terminal() -> None:
    folder = make_run("20260401T000000Z-1-1", [result("TestA2A", "failed", reason="word " * 30)])
    rows = [line for line in run_text(find_run(folder.name), 80) if "word" in line]

    assert (len(rows), max(map(len, rows)) <= 80) == (3, True)


def with_findings(test: str, count: int) -> dict[str, Any]:
    """A failure at line 1, with findings at the lines from 10 on."""

    def code(line: int) -> Code:
        return Code(file="raft.py", line=line, function=f"f{line}", lines=(), headline="S1 did not save")

    steps = [UnrelatedStep(cause=f"c{n}", text="x", advice="", code=code(10 + n)) for n in range(count)]
    explanation = Explanation(source="", rule="", broken_by="S0 did it").with_findings(steps)
    failure = Failure(kind="Wrong", summary="wrong", explanation=explanation, code=code(1))
    return result(test, "failed", failure=msgspec.to_builtins(failure))


def test_several_defects_end_with_the_findings_of_the_failed_runs() -> None:
    folder = make_run("20260401T000000Z-1-1", [with_findings("TestA2A", 1), result("TestB2A", "failed")])
    rows = list(run_text(find_run(folder.name), 80))

    assert "other defects:" in rows
    assert rows[-1].startswith("finding: S1 did not save (raft.py:10)  raftkit why ")


@pytest.mark.parametrize(
    ("count", "last"),
    [
        (1, ["1 finding; its report is above:", "  S1 did not save (raft.py:10)"]),
        (50, ["  S1 did not save (raft.py:14)", "  and 45 more"]),
    ],
)
def test_the_last_screen_of_why_names_the_findings(count: int, last: list[str]) -> None:
    folder = make_run("20260401T000000Z-1-1", [with_findings("TestA2A", count)])
    rows = failure_in_short(find_run(f"{folder.name}/TestA2A"), 80, 23)

    assert "  cause   S0 did it" in rows
    assert rows[-2:] == last


BROKEN = [b"", b"{", b"[]", b"\xff\x00", b'{"tests": 3}', b'{"tests": [null]}', b"[" * 100_000]


@pytest.mark.parametrize("content", [None, *BROKEN], ids=lambda content: repr(content)[:20])
def test_a_broken_run_is_listed_and_harms_nobody(raftkit, runs: Path, content: bytes | None) -> None:
    (runs / NEW / "run.json").unlink()
    if content is not None:
        (runs / NEW / "run.json").write_bytes(content)
    (runs / "notes.txt").write_text("mine")
    (runs / "20260303T000000Z-1-1").write_text("a file")
    said = raftkit("runs")

    assert (said.code, len(said.out.splitlines())) == (0, 4)
    assert "its run.json is missing or damaged" in said.out
    assert raftkit("runs", "show", NEW).code == 4
    assert "◆ leader T1" in raftkit("logs", NEW).out, "its trace is there all the same"


def test_a_run_under_way_and_one_that_was_killed(raftkit) -> None:
    make_run(f"20260401T000000Z-1-{os.getpid()}", [result("TestC2A", "passed")], "incomplete")
    make_run("20260401T000001Z-1-999999999", [result("TestC2A", "passed")], "incomplete")
    lines = raftkit("runs").out.splitlines()

    assert "KILLED" in lines[1]
    assert "RUNNING" in lines[2]


def test_hostile_text_in_a_report_is_harmless(raftkit) -> None:
    make_run("20260401T000000Z-1-1", [result("Test\x1b[2J", "failed", reason="a\x1b]0;b\x07\nc")])

    assert all(line.isprintable() for line in raftkit("runs").out.splitlines())


def test_no_runs(raftkit, runs: Path) -> None:
    shutil.rmtree(runs)

    assert (raftkit("runs").code, "run `raftkit test` first" in raftkit("runs").out) == (0, True)
    assert raftkit("runs", "show").code == 4


# --- one run ---


def test_a_run_is_shown_with_its_failures(raftkit) -> None:
    said = raftkit("runs", "show", NEW)

    assert said.out.splitlines() == [
        "session  20260302T101500Z-8-2  (2026-03-02 10:15:00)",
        "impl     my_raft.py",
        "verdict  FAIL  1 of 2 passed, 1 failed",
        "time     3.5 s virtual, 0.2 s real",
        f"folder   .raftkit/runs/{NEW}",
        "",
        "PASSED      TestC2A  seed 7  0.0 s virtual  a title",
        "FAILED      TestA2A  seed 7  0.0 s virtual",
        "    failed: term 2 has 2 leaders",
        "      repeat     raftkit test TestA2A --seed 7",
        "      shrink     raftkit shrink r2bhp",
        f"      trace      .raftkit/runs/{NEW}/TestA2A-7/trace.jsonl   to view: raftkit timeline r2bhp",
    ]
    (Path(".raftkit/runs") / NEW / "TestA2A-7/report.html").touch()
    assert raftkit("runs", "show", NEW).out.endswith(
        "trace.jsonl   timeline: report.html in the same folder\n"
    )
    assert "TestC2A" in raftkit("runs", "show").out, "the last one"


# --- less of them ---


def test_pruning_keeps_the_newest(raftkit, runs: Path) -> None:
    said = raftkit("runs", "prune", "--keep", "1")

    assert said.code == 0
    assert said.out.startswith("removed 2 sessions, ")
    assert [run.id for run in past_runs()] == [PASSED]
    assert (runs / "last").exists()


def test_pruning_spares_what_is_no_run_and_what_still_runs(raftkit, runs: Path, tmp_path: Path) -> None:
    running = f"20250401T000000Z-1-{os.getpid()}"
    make_run(running, [result("TestC2A", "passed")], "incomplete")
    (runs / "precious").mkdir()
    (tmp_path / "elsewhere").mkdir()
    os.symlink(tmp_path / "elsewhere", runs / "20250101T000000Z-1-1")
    raftkit("runs", "prune", "--keep", "0")

    assert [run.id for run in past_runs()] == [running]
    assert sorted(path.name for path in runs.iterdir()) == ["20250101T000000Z-1-1", running, "precious"]
    assert (tmp_path / "elsewhere").is_dir()


def test_a_failures_folder_has_the_command_as_a_program() -> None:
    """It runs in the folder in which the run was made, wherever one stands."""
    import subprocess

    from raftkit.model import Result, Verdict
    from raftkit.report.reported_result import ReportedResult
    from raftkit.sessions.saved.failure_folder import _write_script

    script = Path(f".raftkit/runs/{OLD}/TestB2A-7/repeat.sh")
    result = Result(id="TestB2A", part="2A", title="b", verdict=Verdict.FAILED, seed=7, reason="two\nlines")
    _write_script(script, ReportedResult(result=result, repeat="sh -c pwd"))
    done = subprocess.run(
        [str(script.resolve()), "more"], cwd="/", capture_output=True, text=True, check=True
    )

    assert done.stdout == f"{Path.cwd()}\n"
