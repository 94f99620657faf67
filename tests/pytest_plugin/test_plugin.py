"""Suites as pytest sees them: what is collected, how it is named, run, ordered and reported."""

import json

import pytest

pytest_plugins = "pytester"

FAIL_SECOND = 'return failed(request) if "Second" in request.test else None'


@pytest.mark.slow
def test_a_suite_is_collected_one_item_a_test(pytester: pytest.Pytester, write) -> None:
    folder = write()
    (folder / "other.yaml").write_text("part: of something else\n")
    result = pytester.runpytest(str(folder), "--collect-only", "-q")

    names = [line.rpartition("::")[2] for line in result.outlines if "::" in line]
    assert names == ["TestFirst2A", "TestSecond2A", "TestThird2A"]


def test_several_seeds_make_several_items(pytester: pytest.Pytester, write) -> None:
    result = pytester.runpytest(str(write()), "--collect-only", "-q", "--seeds", "1..2")

    names = [line.rpartition("::")[2] for line in result.outlines if "::" in line]
    assert names == [f"Test{which}2A[{seed}]" for seed in (1, 2) for which in ("First", "Second", "Third")]


@pytest.mark.slow
def test_a_test_can_be_named_without_its_seed(pytester: pytest.Pytester, write) -> None:
    folder = write()
    result = pytester.runpytest(
        f"{folder}/2A.yaml::TestThird2A", "--seeds", "1,5", "-v", "--impl", f"{folder}"
    )

    result.assert_outcomes(passed=2)


@pytest.mark.slow
@pytest.mark.parametrize(("other_test", "code"), [("", 5), ("def test_other(): pass", 0)])
def test_a_session_without_an_applicable_test_does_not_pass(pytester, write, other_test, code):
    folder = write("return failed(request, verdict=Verdict.NOT_APPLICABLE)")
    (folder / "test_other.py").write_text(other_test)
    assert pytester.runpytest(str(folder), "--impl", f"{folder}/raft.py", "--seed", "7").ret == code


@pytest.mark.slow
def test_passes_and_failures_are_reported_in_pytest_s_way(pytester: pytest.Pytester, write) -> None:
    folder = write(FAIL_SECOND)
    result = pytester.runpytest(str(folder), "--impl", f"{folder}/raft.py", "--seed", "7")

    result.assert_outcomes(passed=2, failed=1)
    result.stdout.fnmatch_lines(
        [
            "raftkit: */raft.py, seed 7",
            "*TestSecond2A*",
            "ElectionSafetyViolated: term 4 has two leaders",
            "  where      2A.yaml:4  TestSecond2A, step 1, t=2.314s",
            "  expected   at most one leader in a term (Raft §5.2)",
            "  repeat     raftkit test 2A.yaml::TestSecond2A --impl */raft.py --seed 7",
            "  shrink     raftkit shrink ?????",
            "  trace      */TestSecond2A-7/trace.jsonl   timeline: report.html in the same folder",
            "2A  *2/3 * FAIL",
            "FAIL  2 passed, 1 failed  */raft.py  seed 7  9.0 s virtual, *",
        ]
    )
    assert "Traceback" not in result.stdout.str()
    assert result.ret == 1


@pytest.mark.nightly
def test_a_drawn_seed_is_said_first_and_is_the_same_in_every_worker(pytester: pytest.Pytester, write) -> None:
    folder = write()
    result = pytester.runpytest_subprocess(
        str(folder), "--impl", str(folder), "-n", "2", "--result-json", "out"
    )
    report = json.loads((folder / "out").read_text())

    assert len(report["tests"]) == 3
    assert {test["seed"] for test in report["tests"]} == {report["seed"]}
    result.stdout.fnmatch_lines([f"raftkit: *, seed {report['seed']}"])


@pytest.mark.nightly
def test_a_worker_runs_the_tests_in_suite_order_whatever_they_cost(pytester: pytest.Pytester, write) -> None:
    folder = write("open('order', 'a').write(request.test + '\\n'); time.sleep(0.02)")
    args = (str(folder), "--impl", str(folder), "--result-json", "out")
    pytester.runpytest_subprocess(*args, "-n", "1")
    ran = (folder / "order").read_text().split()
    report = json.loads((folder / "out").read_text())

    assert ran == ["TestFirst2A", "TestSecond2A", "TestThird2A"]
    assert [test["id"] for test in report["tests"]] == ["TestFirst2A", "TestSecond2A", "TestThird2A"]


@pytest.mark.slow
def test_the_total_limit_cuts_in_suite_order_and_the_rest_is_not_run(
    pytester: pytest.Pytester, write
) -> None:
    folder = write("open('order', 'a').write(request.test + '\\n')")
    args = (str(folder), "--impl", str(folder), "--total-limit", "4s", "--result-json", "out")
    result = pytester.runpytest(*args)
    report = json.loads((folder / "out").read_text())

    assert [test["verdict"] for test in report["tests"]] == ["passed", "timed_out", "not_run"]
    assert report["verdict"] == "failed"
    assert "TestThird2A" not in (folder / "order").read_text()  # not even started
    result.assert_outcomes(passed=2, failed=1, skipped=1)  # so pytest's own reports are not green
    assert result.ret == 1


@pytest.mark.nightly
def test_a_wrong_shape_stops_the_run_before_its_first_test(pytester: pytest.Pytester, write) -> None:
    folder = write()
    (folder / "raft.py").write_text("x = 1\n")
    for options in ([], ["-n", "2"]):
        result = pytester.runpytest_subprocess(str(folder), "--impl", str(folder), *options)

        assert result.ret == 4
        assert "ContractError: no class here has the lab's methods" in result.stdout.str()
        assert "passed" not in result.stdout.str()


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (["--impl", "nowhere.py"], "there is no implementation 'nowhere.py'"),
        (["--seed", "x"], "--seed: 'x' is not a list of seeds: write 7, 1..50 or 1,2,5"),
        (["--seed", "1", "--seeds", "2"], "use only one of --seed and --seeds"),
        (["--test-limit", "soon"], "--test-limit: 'soon' is not a duration: write 120s, 2m, 1.5h or 500ms"),
        (["--result-json", "/nowhere/out.json"], "--result-json: /nowhere/out.json cannot be written"),
    ],
)
def test_a_wrong_option_is_refused_with_what_is_right(
    pytester: pytest.Pytester, write, options: list[str], message: str
) -> None:
    result = pytester.runpytest(str(write()), *options)

    assert result.ret == 4
    assert message in result.stderr.str()


@pytest.mark.slow
def test_a_suite_that_is_not_well_formed_says_where(pytester: pytest.Pytester, write) -> None:
    folder = write(
        suite="part: 2A\ntitle: t\ntests:\n  TestX2A: {title: x, servers: 3, steps: [{jump: 1}]}\n"
    )
    result = pytester.runpytest(str(folder))

    assert "2A.yaml:4:" in result.stdout.str()
    assert "Traceback" not in result.stdout.str()


@pytest.mark.slow
def test_a_run_of_ordinary_tests_hears_nothing_of_raftkit(
    pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The plugin is loaded wherever raftkit is installed."""
    monkeypatch.delenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD")
    monkeypatch.delenv("PYTEST_PLUGINS")
    pytester.makepyfile("def test_a(): pass")
    result = pytester.runpytest_subprocess()

    result.assert_outcomes(passed=1)
    assert "raftkit-lab" in result.stdout.str()  # among the plugins
    assert "raftkit:" not in result.stdout.str()
    assert not (pytester.path / ".raftkit").exists()


@pytest.mark.slow
def test_loading_the_plugin_loads_nothing_else() -> None:
    import subprocess
    import sys

    code = (
        "import sys, raftkit.pytest_plugin, raftkit.pytest_plugin.options, raftkit.pytest_plugin.controller\n"
        "print(*sorted(name for name in sys.modules if name.startswith('raftkit')))\n"
        "assert not {'msgspec', 'rich', 'yaml', 'structlog', 'greenlet'} & set(sys.modules)"
    )
    loaded = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True).stdout

    assert "raftkit.suite" not in loaded
    assert "raftkit.report" not in loaded


@pytest.mark.nightly
def test_live_logs_are_shown_although_pytest_captures_output(pytester: pytest.Pytester, write) -> None:
    folder = write(
        "from raftkit.runner.request import LogEvent\n"
        "on_log(LogEvent(at_ns=1_500_000, server=1, topic='vote', text='granted', fields={'to': '2'}))"
    )
    result = pytester.runpytest_subprocess(str(folder), "--impl", str(folder), "--live-logs")

    result.stdout.fnmatch_lines(["   0.001500s  S1  vote        granted * to=2"])
    result.assert_outcomes(passed=3)


@pytest.mark.nightly
def test_a_dead_worker_is_an_inconclusive_test_and_the_rest_goes_on(pytester: pytest.Pytester, write) -> None:
    folder = write("if 'Second' in request.test: os.kill(os.getppid(), 9); time.sleep(30)")
    result = pytester.runpytest_subprocess(
        str(folder), "--impl", str(folder), "-n", "2", "--result-json", "out"
    )
    report = json.loads((folder / "out").read_text())

    verdicts = {test["id"]: test["verdict"] for test in report["tests"]}
    assert verdicts == {"TestFirst2A": "passed", "TestThird2A": "passed", "TestSecond2A": "error"}
    assert result.ret == 3


@pytest.mark.slow
def test_a_run_whose_only_trouble_is_ours_is_inconclusive(pytester: pytest.Pytester, write) -> None:
    folder = write("raise ValueError('our bug')")
    result = pytester.runpytest(str(folder), "--impl", str(folder))

    assert result.ret == 3
    assert "no verdict, because raftkit failed" in result.stdout.str()


@pytest.mark.slow
def test_suites_are_the_included_ones_unless_the_folder_has_its_own(pytester: pytest.Pytester) -> None:
    command = ("suites/2A.yaml", "--collect-only", "-q")
    assert pytester.runpytest(*command).ret == pytest.ExitCode.USAGE_ERROR
    assert "::TestReElection2A" in pytester.runpytest(*command, "--impl=reference").stdout.str()
    own = "part: own\ntitle: own\ntests:\n  TestOwn:\n    title: own\n    servers: 1\n    steps:\n      - sleep: 1s\n"
    (pytester.mkdir("suites") / "2A.yaml").write_text(own)
    assert "::TestOwn" in pytester.runpytest(*command, "--impl=reference").stdout.str()


@pytest.mark.slow
def test_the_summary_has_the_first_defect_and_a_line_for_the_other(pytester: pytest.Pytester, write) -> None:
    folder = write(
        'if "Third" in request.test:\n'
        '    return failed(request, failure=Failure(kind="TooManyRPCs", summary="90 RPCs were sent"))\n'
        f"{FAIL_SECOND}"
    )
    result = pytester.runpytest(str(folder), "--impl", f"{folder}/raft.py", "--seed", "7", "--tb=no")

    result.stdout.fnmatch_lines(
        ["  90 RPCs were sent  TestThird2A  raftkit why ?????", "2 defects, *", "ElectionSafetyViolated: *"],
        consecutive=True,
    )
