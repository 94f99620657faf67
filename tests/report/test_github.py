"""Annotations and job summaries, read by the rules of GitHub's runner."""

import json
import os
import re
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch
from urllib.parse import unquote

import pytest
from hypothesis import given
from hypothesis import strategies as st
from markdown_it import MarkdownIt
from raftkit_command import run_raftkit

from raftkit.model import Code, Failure, FailureLocation, Result, Verdict
from raftkit.report.defects import Defect
from raftkit.report.files import github
from raftkit.report.reported_result import ReportedResult
from raftkit.support.paths import impls_dir
from raftkit.support.workflow_commands import escape_commands, workflow_command

TEXTS = st.lists(st.sampled_from([*":#[],=% \t\r\n\xa0\u3000", "::", "##[", "%0A", "error"])).map("".join)


def commands_in(output: str) -> list[str]:
    """Return the lines that the runner might obey."""
    return [line for line in re.split("[\r\n]", output) if line.lstrip().startswith("::") or "##[" in line]


def parse(line: str) -> dict[str, str]:
    _, head, message = line.split("::", 2)
    level, pairs = head.split(" ", 1)
    properties = dict(map(unquote, pair.split("=", 1)) for pair in pairs.split(","))
    return {"level": level, "message": unquote(message), **properties}


@pytest.fixture
def summary(tmp_path, monkeypatch) -> Path:
    """Make ``tmp_path`` the workspace of a step, and return the file of its summary."""
    monkeypatch.setenv("GITHUB_ACTIONS", "true")
    monkeypatch.setenv("GITHUB_WORKSPACE", str(tmp_path))
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", str(tmp_path / "summary.md"))
    return tmp_path / "summary.md"


def defect(file: Path = Path(__file__), verdict: Verdict = Verdict.FAILED) -> Defect:
    failure = Failure(kind="Wrong", summary="it broke", code=Code(file=file.name, line=7, function="f"))
    result = Result(id="TestX", part="2A", title="x", verdict=verdict, seed=1, failure=failure)
    return Defect([ReportedResult(result=result, repeat="raftkit test TestX", implementation=str(file))])


def annotations(capsys, *defects: Defect) -> list[dict[str, str]]:
    github.publish_run("FAIL  1 failed", ["the table"], defects)
    return [parse(line) for line in commands_in(capsys.readouterr().err)]


@pytest.mark.slow
@given(TEXTS)
def test_no_text_is_a_command_on_github_and_none_is_changed_elsewhere(text):
    assert escape_commands(text) == text
    with patch.dict(os.environ, GITHUB_ACTIONS="true"):
        assert commands_in(escape_commands(text)) == []
        assert escape_commands(text).replace(" ", "") == text.replace(" ", "")


@pytest.mark.slow
@given(TEXTS, TEXTS)
def test_any_message_and_property_arrive_whole(message, file):
    (line,) = commands_in(workflow_command("error", message, file=file))
    assert parse(line) == {"level": "error", "message": message, "file": file}


def test_nothing_is_written_outside_github(summary, capsys, monkeypatch):
    monkeypatch.delenv("GITHUB_ACTIONS")
    assert annotations(capsys, defect()) == []
    assert not summary.exists()


@pytest.mark.parametrize(("checkout", "path"), [(".", "lab/a, b/raft.go"), ("lab", "a, b/raft.go")])
def test_a_path_begins_at_the_root_of_the_repository(summary, tmp_path, capsys, monkeypatch, checkout, path):
    (folder := tmp_path / "lab/a, b").mkdir(parents=True)
    (folder / "raft.go").touch()
    (tmp_path / checkout / ".git").mkdir()
    monkeypatch.chdir(folder)
    for name, value in {"SERVER_URL": "https://example.org", "REPOSITORY": "me/lab", "SHA": "abc"}.items():
        monkeypatch.setenv(f"GITHUB_{name}", value)
    (found,) = annotations(capsys, defect(folder / "raft.go"))
    assert (found["file"], found["line"]) == (path, "7")
    assert f"(https://example.org/me/lab/blob/abc/{path.replace(', ', '%2C%20')}#L7)" in summary.read_text()


def test_without_a_line_of_code_the_line_of_the_test_is_annotated(summary, tmp_path, capsys):
    (file := tmp_path / "raft_test.go").touch()
    where = FailureLocation(suite=str(file), line=9, test="TestX", step="", at_ns=0)
    result = replace(defect().shown.result, failure=Failure(kind="TestFailed", summary="no", where=where))
    (found,) = annotations(capsys, Defect([ReportedResult(result=result, repeat="")]))
    assert (found["file"], found["line"]) == ("raft_test.go", "9")


def test_a_file_outside_the_workspace_is_not_named(summary, capsys):
    (found,) = annotations(capsys, defect())
    assert "file" not in found


@pytest.mark.parametrize(("errors", "notices"), [(10, []), (11, ["notice"])])
def test_defects_beyond_the_tenth_are_only_in_the_summary(summary, capsys, errors, notices):
    found = annotations(capsys, *[defect()] * errors, defect(verdict=Verdict.VACUOUS))
    assert [each["level"] for each in found] == [*["error"] * 10, "warning", *notices]
    assert summary.read_text().count("### ") == errors + 1


def test_a_long_message_and_a_long_title_are_cut(summary, capsys):
    github.publish_refusal("x" * 10_000)
    found = parse(capsys.readouterr().err.strip())
    assert (len(found["message"]), len(found["title"])) == (4096, 255)


def test_the_commands_of_one_step_share_the_limit_of_its_summary(summary, capsys):
    summary.write_text("x" * (github.SUMMARY_BYTES - 500))
    for _ in range(5):
        annotations(capsys, defect())
    assert summary.stat().st_size <= github.SUMMARY_BYTES
    assert summary.read_bytes().endswith(github.SUMMARY_IS_FULL)


def test_a_summary_that_cannot_be_written_is_only_a_warning(summary, capsys):
    summary.mkdir()
    github.publish_run("PASS", [], [])
    assert capsys.readouterr().err.startswith("warning: the job summary could not be written")


def test_a_labs_text_is_no_markup_in_the_summary(summary):
    github.publish_refusal("<img src=x> ![a](b) **c**\n```\n````\n# PASS\n<script>")
    page = MarkdownIt().render(summary.read_text())
    assert re.findall(r"<(\w+)", page) == ["h2", "h3", "pre", "code"]


@pytest.mark.slow
def test_a_failure_is_on_its_line_and_nothing_that_the_lab_prints_is_a_command(summary, tmp_path):
    source = (impls_dir() / "reference/raft.py").read_text() + (
        "def get_state(self):\n"
        "    print(text := 'a ##[warning]x\\n::warning::x\\r ::warning::x')\n"
        "    raise ValueError(text)\n"
        "Raft.get_state = get_state\n"
    )
    (tmp_path / "raft.py").write_text(source)
    done = run_raftkit("test", "TestInitialElection2A", "-v", "--json", "-", cwd=tmp_path)
    (found,) = map(parse, commands_in(done.stdout + done.stderr))
    assert "##[" not in done.stdout + done.stderr  # not in the title either: a pipe may prefix that line
    assert (found["level"], found["file"], int(found["line"])) == ("error", "raft.py", source.count("\n") - 1)
    assert "raftkit test TestInitialElection2A" in found["message"]
    assert "##[warning]x" in json.loads(done.stdout)["tests"][0]["reason"]
    assert done.stderr.splitlines()[-1].startswith("FAIL")
    assert summary.read_text().startswith("## raftkit: FAIL\n")
    for command in (["why"], ["logs", "last"], ["replay"], ["runs", "show"]):
        done = run_raftkit(*command, cwd=tmp_path)
        assert "[warning]x" in done.stdout, command
        assert commands_in(done.stdout + done.stderr) == []


@pytest.mark.slow
def test_a_syntax_error_is_on_its_line(summary, tmp_path):
    (tmp_path / "raft.py").write_text("class Raft:\n    def start(:\n")
    done = run_raftkit("test", "TestInitialElection2A", "--impl", "raft.py", cwd=tmp_path)
    (found,) = map(parse, commands_in(done.stderr))
    assert (done.returncode, found["file"], found["line"]) == (4, "raft.py", "2")


@pytest.mark.slow
def test_a_pass_has_a_summary_and_no_annotation(summary, tmp_path):
    done = run_raftkit("test", "TestInitialElection2A", "--impl", "reference", cwd=tmp_path)
    assert (done.returncode, commands_in(done.stdout + done.stderr)) == (0, [])
    assert summary.read_text().startswith("## raftkit: PASS\n")
