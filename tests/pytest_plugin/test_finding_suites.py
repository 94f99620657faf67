"""Plain pytest collects the suites that ``raftkit test`` finds, and no file of another project."""

import pytest

from raftkit.pytest_plugin.options import is_found_suite

pytest_plugins = "pytester"

SUITE = "part: mine\ntests:\n  TestMine:\n    servers: 3\n    steps: [check_one_leader]\n"


def collected(pytester, *arguments):
    result = pytester.runpytest_inprocess("--collect-only", "-q", *arguments)
    assert result.ret == 0, result.stdout.str()
    return sorted(line for line in result.outlines if "::" in line)


def test_every_spelling_is_collected_and_other_yaml_is_not(pytester):
    files = {
        "bom.yaml": SUITE.encode("utf-8-sig"),
        "utf16.yml": SUITE.encode("utf-16"),
        "CRLF.YAML": SUITE.replace("\n", "\r\n").encode(),
        "flow.yaml": b'{"part": mine, "tests": {TestMine: {servers: 3, steps: [check_one_leader]}}}',
    }
    for name, data in files.items():
        (pytester.path / name).write_bytes(data)
    (pytester.path / "parts.yaml").write_text("part: gearbox\ntests:\n  - name: torque\n    steps: [turn]\n")

    assert collected(pytester) == sorted(f"{name}::TestMine" for name in files)


def test_a_named_suite_may_have_any_suffix(pytester):
    (pytester.path / "my.suite").write_text(SUITE)
    assert collected(pytester, "my.suite", "--seed", "1") == ["my.suite::TestMine"]


@pytest.mark.parametrize("arguments", [[], ["typo.yaml"], ["--impl=reference"]])
def test_a_suite_with_a_typo_is_an_error_that_says_how_to_skip_it(pytester, arguments):
    (pytester.path / "typo.yaml").write_text(SUITE.replace("servers", "server"))
    result = pytester.runpytest_inprocess("--collect-only", *arguments)

    assert result.ret == pytest.ExitCode.INTERRUPTED
    result.stdout.fnmatch_lines(["*typo.yaml:4:*", "*-p no:raftkit*"])


@pytest.mark.parametrize(
    "typos",
    [
        {"part:": "prat:"},
        {"tests:": "test:"},
        {"servers:": "nodes:"},
        {"steps:": "step:"},
        {"servers:": "server:", "steps:": "stpes:"},
        {"steps:": "step:", "check_one_leader": "chek_terms, sleep: 1s, check_one_leader"},
        {"check_one_leader": "chek_one_leader"},
    ],
    ids=str,
)
def test_no_misspelt_key_hides_a_suite(tmp_path, typos):
    text = SUITE
    for right, wrong in typos.items():
        text = text.replace(right, wrong)
    (tmp_path / "typo.yaml").write_text(text)
    assert is_found_suite(tmp_path / "typo.yaml", is_expected=False)


@pytest.mark.parametrize(
    "text",
    [
        "on: push\njobs:\n  tests:\n    steps:\n      - {if: always(), run: pytest}\n",
        "services:\n  tests: {image: raft, restart: always}\n",
        "part: gearbox\ntests:\n  torque: {steps: [start, turn]}\n",
        "port: 80\ntests:\n  load: {servers: 3, steps: [get: /, sleep: 1s, post: /]}\n",
        "tests:\n  smoke: {servers: [web, db], steps: [restart: nginx]}\n",
        "part: {{ name }}\ntests:\n  {% for test in tests %}\n  a: {steps: [sleep: 1s]}\n",
    ],
)
def test_the_file_of_another_tool_is_left_alone(tmp_path, text):
    (tmp_path / "other.yaml").write_text(text)
    assert not is_found_suite(tmp_path / "other.yaml", is_expected=False)


def test_the_header_names_a_tested_subclass(pytester):
    (pytester.path / "my.yaml").write_text(SUITE)
    raft = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
    pytester.makepyfile(raft=f"{raft}class Experiment(Raft): ...\n")
    result = pytester.runpytest_inprocess("my.yaml", "--collect-only", "--impl=raft.py", "--seed=1")

    result.stdout.fnmatch_lines(["raftkit: raft.py (class Experiment), seed 1"])


def test_an_included_suite_is_found_in_a_project_whose_folder_has_brackets(pytester, monkeypatch):
    project = pytester.mkdir("lab [1]")
    installed_suites = project / "venv" / "suites"
    installed_suites.mkdir(parents=True)
    (installed_suites / "2A.yaml").write_text(SUITE)
    monkeypatch.setattr("raftkit.pytest_plugin.options.suites_dir", lambda: installed_suites)
    monkeypatch.chdir(project)

    assert collected(pytester, "suites/2A.yaml", "--impl=reference") == ["venv/suites/2A.yaml::TestMine"]


def test_a_named_text_file_of_another_plugin_is_left_alone(pytester):
    (pytester.path / "notes.txt").write_text("part: one\ntests:\n\n>>> 1\n1\n")
    assert collected(pytester, "notes.txt") == ["notes.txt::notes.txt"]
