"""A project's settings are the defaults of the commands' options."""

import json
import random
import shlex
from dataclasses import replace
from pathlib import Path

import pytest
from typer.main import get_command

from raftkit.cli.commands import make_app, run
from raftkit.commands.gotest import command as gotest_command
from raftkit.commands.test import last_failed, session
from raftkit.commands.test.selection import select_tests
from raftkit.contract import locate
from raftkit.course.names import SERVICE_NAMINGS, choose_service_naming
from raftkit.model import SECOND, USUAL_MODE, Clock, Limits
from raftkit.report.reported_result import repeat_command
from raftkit.sessions.batch import session as batch_session
from raftkit.sessions.batch.record.result_writer import repeat_gotest
from raftkit.sessions.project_settings import KEYS, SettingsError, read_settings
from raftkit.support.exit_codes import Exit
from raftkit.support.manual import CODE_BLOCK, pages
from raftkit.support.project import COMMANDS_WITH_SETTINGS

RAFT = "class Node:\n    def start(self, command): ...\n    def get_state(self): ...\n"
SUITE = "part: mine\ntests:\n  TestBackup2B: {servers: 3, steps: [check_one_leader]}\n"
SETTINGS = """
[tool.raftkit]
impl = "src/tiny/node.py"
tests = ["2A", "2B", "tests/raft"]
profile = "library"
test-limit = 200

[tool.raftkit.stress]
runs = 200
"""
EVERYTHING = """
impl = "other.py"
tests = ["2D"]
profile = "library"
k = "Nothing"
run = "Nothing"
no-storm = true
test-limit = "1s"
total-limit = "2s"
cpu-limit = "3s"
memory-limit = "4GB"
for = "1s"
runs = 5
"""


@pytest.fixture(autouse=True)
def project(tmp_path, monkeypatch):
    files = {
        "src/tiny/node.py": RAFT,
        "other.py": RAFT,
        "tests/raft/kept.yaml": SUITE,
        "pyproject.toml": SETTINGS,
    }
    for name, text in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    monkeypatch.chdir(tmp_path)
    yield tmp_path
    choose_service_naming(SERVICE_NAMINGS[2022], is_in_service=False)


@pytest.fixture
def options_of(monkeypatch):
    """Return the options with which a command would begin its work."""
    seen = []
    monkeypatch.setattr(session, "run_session", seen.append)
    monkeypatch.setattr(last_failed, "last_failed_options", lambda options: options)
    monkeypatch.setattr(gotest_command, "run_gotest", seen.append)
    monkeypatch.setattr(batch_session, "run_batch", lambda command, options: seen.append(options))

    def options_of(line):
        assert run(shlex.split(line.removeprefix("raftkit "))) == Exit.PASSED
        return seen.pop()

    return options_of


def chosen(options):
    return [(test.part, test.id) for test in select_tests(options).tests]


@pytest.mark.parametrize(("folder", "up"), [(".", ""), ("src/tiny", "../../")])
def test_paths_are_relative_to_the_file(options_of, project, monkeypatch, capsys, folder, up):
    monkeypatch.chdir(folder)
    options = options_of("test")

    assert Path(options.implementation).resolve() == project / "src/tiny/node.py"
    assert ("mine", "TestBackup2B") in chosen(options)
    assert options.limits.test_ns == 200 * SECOND
    first_line = capsys.readouterr().out.splitlines()[0]
    assert first_line == f"settings: {up}pyproject.toml (impl, tests, profile, test-limit)"


@pytest.mark.parametrize("impl", ["src.tiny.node", "src/tiny/node.py:Node"])
def test_a_module_or_a_class_is_found_from_a_subfolder(options_of, monkeypatch, impl):
    Path("raftkit.toml").write_text(f'impl = "{impl}"')
    monkeypatch.chdir("tests")

    assert options_of("test").implementation.startswith("../src/tiny/node.py")


def test_only_the_chaos_tests_that_fit_follow_the_tests(options_of):
    options = options_of("test")
    tests = select_tests(options).tests

    assert options.checks_some_passes
    assert {"2A", "2B", "mine", "chaos"} <= {test.part for test in tests}
    assert not any(test.needs_persister or test.takes_snapshots for test in tests)
    assert {part for part, _ in chosen(options_of("test --no-storm"))} == {"2A", "2B", "mine"}


def test_a_chaos_test_in_the_settings_runs_once(options_of):
    Path("raftkit.toml").write_text('impl = "other.py"\ntests = ["2D", "storm"]')
    tests = chosen(options_of("test"))

    assert len(tests) == len(set(tests))


def test_a_profile_skips_only_the_labs_tests_that_are_not_named(options_of):
    assert ("2B", "TestBackup2B") not in chosen(options_of("test"))
    assert ("2B", "TestBackup2B") not in chosen(options_of("test 2B"))
    assert ("2B", "TestBackup2B") in chosen(options_of("test 2B --profile lab"))
    assert ("2B", "TestBackup2B") in chosen(options_of("test 2A TestBackup2B"))


def test_a_library_is_spared_what_only_the_lab_demands(options_of):
    left_out = set(chosen(options_of("test 2A 2B 2C 2D --profile lab"))) - set(
        chosen(options_of("test 2A 2B 2C 2D"))
    )

    assert {test_id for _, test_id in left_out} == {
        "TestRPCBytes2B",
        "TestBackup2B",
        "TestCount2B",
        "TestFigure8Unreliable2C",
    }


def test_a_file_that_cannot_be_read_is_not_passed_over(monkeypatch):
    def refuse(*arguments, **keywords):
        raise PermissionError(13, "Permission denied")

    with monkeypatch.context() as patch:
        patch.setattr(Path, "open", refuse)
        with pytest.raises(SettingsError):
            read_settings("test")


def test_stress_plans_the_settings_tests(options_of):
    from raftkit.commands.stress.command import StressCommand

    spec = StressCommand(options_of("stress")).plan()

    assert spec.seeds.size == 200
    assert [test.part for test in spec.tests] == ["2A"] * 3 + ["2B"] * 7 + ["mine"]


def test_the_manuals_example_works_and_its_table_has_all_keys(options_of):
    page = pages()["settings"].read_text()
    Path("src/tiny").rename("src/tinyraft")
    Path("pyproject.toml").write_text(CODE_BLOCK.findall(page)[0])

    assert options_of("stress").runs == 200
    assert [key for key in KEYS if f"`{key}`" not in page] == []


def test_a_commands_table_holds_only_for_that_command(options_of):
    assert len(options_of("test").seeds) == 1
    assert options_of("chaos").runs is None


def test_the_command_line_wins(options_of):
    options = options_of("test 2C --impl other.py --test-limit 120s")

    assert (options.names, options.implementation, options.limits) == (["2C"], "other.py", Limits())
    assert options_of("stress -n 3").runs == 3


@pytest.mark.parametrize("option", ["--for 10m", "--seeds 1..3", "--loop", "--resume"])
def test_a_typed_option_overrules_the_settings_that_it_contradicts(options_of, option):
    assert options_of(f"stress {option}").runs is None


@pytest.mark.parametrize("line", ["test --last-failed", "stress --resume", "gotest --last-failed"])
def test_an_earlier_session_keeps_its_options(options_of, line):
    Path("pyproject.toml").unlink()
    without_settings = options_of(line)
    Path("raftkit.toml").write_text(EVERYTHING)

    assert options_of(line) == without_settings


@pytest.mark.parametrize(
    "line",
    [
        repeat_command(["TestBackup2B"], "src/tiny/node.py", 7, []),
        repeat_command(["2A", "2B", "2C", "2D"], "src/tiny/node.py", 7, []),
        repeat_command(["tests/raft/kept.yaml"], "src/tiny/node.py", 7, []),
        repeat_gotest("TestBackup2B", "src/raft", 7, Limits(), USUAL_MODE),
        repeat_gotest("TestBackup2B", "src/raft", 7, Limits(), replace(USUAL_MODE, clock=Clock.REAL)),
        repeat_command(["kv"], "src/tiny/node.py", 7, []),
        "raftkit chaos --impl src/tiny/node.py --seeds 7",
    ],
)
def test_a_repeat_line_gives_the_same_runs_whatever_the_settings_are(options_of, line):
    Path("pyproject.toml").unlink()
    expected = options_of(line)
    Path("raftkit.toml").write_text(EVERYTHING)
    options = options_of(line)

    if line.startswith("raftkit test"):
        assert chosen(options) == chosen(expected)
        options = replace(options, profile=expected.profile, filter_options=expected.filter_options)
    assert options == expected


@pytest.mark.sandbox
def test_untrusted_settings_do_not_raise_the_limits_that_protect_the_machine(options_of):
    Path("raftkit.toml").write_text('memory-limit = "100GB"\ncpu-limit = "100h"\njobs = 1000')
    options = options_of("test --isolate")

    assert (options.limits, options.jobs) == (Limits(), None)
    assert options_of("test").jobs == 1000


def test_gotest_runs_the_package_that_the_user_is_in(options_of, monkeypatch):
    Path("src/raft").mkdir()
    Path("src/raft/raft.go").write_text("package raft\n\ntype Raft struct{}\n")
    Path("src/tiny/tiny_test.go").write_text("package tiny\n")
    Path("raftkit.toml").write_text('impl = "src/raft"\ntests = ["2A"]\ntotal-limit = "700s"')

    monkeypatch.chdir("tests")
    options = options_of("gotest")
    assert (options.implementation, options.names) == ("../src/raft", [])
    assert "--total-limit" in options.given
    assert options_of("gotest ../src/tiny").implementation == "."
    Path("../raftkit.toml").write_text("")
    assert options_of("gotest").implementation == ".."
    Path("../raftkit.toml").write_text('impl = "src/raft"')
    monkeypatch.chdir("../src/tiny")
    assert options_of("gotest").implementation == "."


@pytest.mark.parametrize(
    ("folder", "line"),
    [("store", "test"), ("store", "test 3A"), (".", "test --impl store"), (".", "test kv")],
)
def test_the_settings_of_the_raft_do_not_hide_a_service(options_of, project, monkeypatch, folder, line):
    Path("store").mkdir()
    Path("store/kv.py").write_text("class KVServer: ...\nclass Clerk: ...\n")
    monkeypatch.chdir(folder)
    selection = select_tests(options_of(line))

    assert all(test.clerks for test in selection.tests)
    assert locate(selection.implementation).path == project / "store/kv.py"


def test_a_clone_within_the_project_has_its_own_raft(monkeypatch):
    Path("tests/alice/.git").mkdir(parents=True)
    monkeypatch.chdir("tests/alice")

    assert read_settings("test") is None


def test_the_nearest_file_wins_and_other_tools_files_are_passed_over(project, monkeypatch):
    Path("tests/pyproject.toml").write_text('[project]\ndependencies = ["raftkit-lab"]')
    Path("tests/raft/pyproject.toml").write_text("[broken")
    monkeypatch.chdir("tests/raft")
    assert read_settings("test").file == project / "pyproject.toml"

    (project / "raftkit.toml").write_text("jobs = 1")
    assert read_settings("test").values == {"jobs": "1"}


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_file_from_windows_has_the_same_settings(encoding):
    expected = read_settings("stress")
    Path("pyproject.toml").write_text(SETTINGS, encoding=encoding, newline="\r\n")

    assert read_settings("stress") == expected


@pytest.mark.parametrize(
    ("text", "key"),
    [
        ("test_limit = 5", "test_limit"),
        ("isolate = false", "isolate"),
        ('json = "out.json"', "json"),
        ('dask = "tcp://scheduler:8786"', "dask"),
        ('test = ["2A"]', "test"),
        ('tests = "2A"', "tests"),
        ("tests = []", "tests"),
        ('tests = ["2E"]', "tests"),
        ('tests = ["gone/"]', "tests"),
        ('impl = "gone.py"', "impl"),
        ("impl = 3", "impl"),
        ('profile = "lib"', "profile"),
        ("runs = 0", "runs"),
        ("jobs = true", "jobs"),
        ('no-storm = "yes"', "no-storm"),
        ('k = "a and"', "k"),
        ('[tool.raftkit.stress]\ntest-limit = "soon"', "stress.test-limit"),
        ('[tool.raftkit.test]\nfor = "1m"', "test.for"),
        ("[tool.raftkit.grade]\njobs = 1", "grade"),
    ],
)
def test_a_mistake_is_refused_with_its_file_and_key(capsys, text, key):
    Path("pyproject.toml").write_text(f"[tool.raftkit]\n{text}")

    assert run(["test"]) == Exit.USAGE
    assert capsys.readouterr().err.startswith(f"pyproject.toml: tool.raftkit.{key}: ")


def test_a_refusal_leaves_no_earlier_report_and_the_help_still_works(capsys):
    Path("raftkit.toml").write_text("impl = ")
    Path("out.json").write_text(
        json.dumps({"schema_version": 1, "raftkit": "1.7.0", "verdict": "passed", "tests": []})
    )

    assert run(["test", "--json", "out.json"]) == Exit.USAGE
    assert not Path("out.json").exists()
    assert run(["test", "--help"]) == Exit.PASSED


@pytest.mark.parametrize("option", ["--json -", "--collect-only", "--quiet"])
def test_output_for_programs_has_no_line_about_the_settings(options_of, capsys, option):
    assert run(["test", *option.split()]) == Exit.PASSED
    assert "settings:" not in capsys.readouterr().out


def test_each_key_is_an_option_and_grade_reads_no_settings():
    commands = get_command(make_app()).commands
    readers = {name: command for name, command in commands.items() if hasattr(command, "_parameter_names")}

    assert readers.keys() == set(COMMANDS_WITH_SETTINGS)
    assert not any(name.startswith("grade") for name in readers)
    assert {key for command in readers.values() for key in command._parameter_names()} >= KEYS


def test_any_table_is_read_or_refused():
    chance = random.Random(1)
    values = [
        "1",
        "-1",
        "1e400",
        "nan",
        "true",
        '""',
        '"2A"',
        '"\\u0000"',
        "[]",
        "[1]",
        '["2A"]',
        "{}",
        "2027-01-01",
    ]
    outcomes = set()
    for _ in range(300):
        key = chance.choice([*sorted(KEYS), "test", "test.runs", "stress.impl.x"])
        Path("raftkit.toml").write_text(f"{key} = {chance.choice(values)}")
        try:
            settings = read_settings("test")
            for key in settings.values:
                settings.value_from_here(key)
            outcomes.add("read")
        except SettingsError:
            outcomes.add("refused")

    assert outcomes == {"read", "refused"}
