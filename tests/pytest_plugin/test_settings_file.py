"""Plain pytest reads the project's settings."""

import json
from pathlib import Path

import pytest

pytest_plugins = "pytester"

SETTINGS = 'impl = "raft.py"\ntests = ["./2A.yaml::TestFirst2A", "2B"]\nprofile = "library"\n'


@pytest.fixture
def collect(pytester, write, monkeypatch):
    """Return the names of the items that pytest collects in a subfolder of a project."""
    folder = write()
    (folder / "raftkit.toml").write_text(SETTINGS)
    (folder / "unit").mkdir()
    (folder / "unit" / "test_log.py").write_text("def test_append(): pass\n")
    monkeypatch.chdir(folder / "unit")

    def collect(*arguments):
        recorder = pytester.inline_run("--collect-only", *arguments)
        return [item.name for item in recorder.getcall("pytest_collection_finish").session.items]

    return collect


def test_the_settings_tests_run_beside_the_projects_own(collect):
    names = collect()

    assert {"test_append", "TestFirst2A", "TestBasicAgree2B"} <= set(names)
    assert {"TestSecond2A", "TestBackup2B"}.isdisjoint(names)
    assert collect("-k", "First", "--seeds", "1,2") == ["TestFirst2A[1]", "TestFirst2A[2]"]


def test_arguments_replace_the_settings_tests(collect):
    assert collect("test_log.py") == ["test_append"]
    assert "TestBackup2B" not in collect("suites/2B.yaml")
    assert collect("suites/2B.yaml::TestBackup2B") == ["TestBackup2B"]


def test_pytests_own_options_win(collect):
    Path("../raftkit.toml").write_text(SETTINGS + 'k = "First"')

    assert collect() == ["test_append", "TestFirst2A"]
    assert collect("-k", "BasicAgree") == ["TestBasicAgree2B"]
    assert collect("--ignore", "../2A.yaml") == ["test_append"]


def test_a_suite_above_pytests_root_folder_is_named_by_its_path(collect):
    assert "TestFirst2A" not in collect("--deselect", "../2A.yaml::TestFirst2A")


def test_outside_a_project_no_other_raft_runs_its_suites(collect, pytester, monkeypatch):
    suite = Path("../2A.yaml").resolve()
    monkeypatch.chdir(pytester.path)

    assert pytester.runpytest_inprocess("--co", suite).ret == pytest.ExitCode.INTERRUPTED
    assert "TestFirst2A" in collect(suite, "--impl", "reference")


def test_a_suite_that_pytest_finds_runs_once(collect, monkeypatch):
    monkeypatch.chdir("..")

    assert collect().count("TestFirst2A") == 1


def test_the_raft_and_the_limits_come_from_the_settings(collect, pytester):
    Path("raft.py").write_text("raise SystemExit('not the one in the settings')\n")
    Path("../raftkit.toml").write_text(SETTINGS + 'test-limit = "7s"\n')
    with Path("../raft.py").open("a") as file:
        file.write("    assert request.limits.test_ns == 7 * SECOND\n")

    result = pytester.runpytest_inprocess("-k", "First", "--result-json=out.json")

    assert result.ret == 0
    assert json.loads(Path("out.json").read_text())["implementation"] == "../raft.py"
    assert "raftkit: settings: ../raftkit.toml (impl, tests, profile, test-limit)" in result.outlines


def test_a_mistake_stops_only_a_session_that_needs_the_settings(collect, pytester):
    Path("../raftkit.toml").write_text("runs = 0")

    assert pytester.runpytest_inprocess().ret == pytest.ExitCode.USAGE_ERROR
    assert pytester.runpytest_inprocess("test_log.py").ret == pytest.ExitCode.OK
