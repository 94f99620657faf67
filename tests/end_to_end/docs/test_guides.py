"""The guides go as they are written. test_examples.py runs those of their commands that need no earlier step."""

import csv
import re
import shlex
import zipfile

import pytest
from quoted_output import COMMAND, is_quoted_from
from raftkit_command import run_raftkit

from raftkit.support.manual import pages, titles
from raftkit.support.paths import impls_dir


def blocks(page, language):
    return re.findall(rf"^```{language}\n(.*?)^```", pages()[page].read_text(), re.DOTALL | re.MULTILINE)


def test_the_readme_links_to_every_page():
    readme, *others = pages().values()
    links = set(re.findall(r"\]\(([^)#]+)", readme.read_text()))
    assert {str(page.relative_to(readme.parent)) for page in others} <= links


@pytest.mark.parametrize("guide", titles("guides"))
def test_a_guide_is_short(guide):
    """The aim is 1,200 words. Limits, rare cases and fields of JSON belong in the reference."""
    assert len(pages()[guide].read_text().split()) < 1400


@pytest.mark.nightly
@pytest.mark.parametrize("guide", ["python-student", "engineer"])
def test_a_guide_quotes_what_its_commands_print(tmp_path, guide):
    """The session with an app needs gRPC, and runs in tests/worlds/app."""
    session = COMMAND.findall("".join(each for each in blocks(guide, "console") if "impls/apps" not in each))
    assert session
    folder = tmp_path
    for command, quote in session:
        program, *arguments = shlex.split(command)
        if program == "cd":
            folder /= arguments[0]
            continue
        done = run_raftkit(*arguments, cwd=folder)
        assert done.returncode == ("failed" in quote), f"{command}\n{done.stdout}{done.stderr}"
        assert is_quoted_from(quote, done.stdout), f"{command}\n{done.stdout}"


@pytest.mark.nightly
def test_the_teacher_grades_and_regrades(tmp_path):
    """With one test in the place of the four parts. The code is ours, so it needs no sandbox."""
    rubric, decision = blocks("teacher", "yaml")
    _new, preview, grade, resume = "".join(blocks("teacher", "sh")).splitlines()
    (tmp_path / "rubric.yaml").write_text(re.sub("parts: .*", "parts: {TestInitialElection2A: 100}", rubric))

    def download(**submissions):
        with zipfile.ZipFile(tmp_path / "submissions.zip", "w") as archive:
            for student, name in submissions.items():
                archive.write(impls_dir() / name / "raft.py", f"{student}/raft.py")

    def run(command):
        done = run_raftkit(*shlex.split(command)[1:], "--trust", "-j1", cwd=tmp_path)
        assert done.returncode == 0, done.stdout + done.stderr

    def points():
        rows = csv.DictReader((tmp_path / "grades/grades.csv").read_text().splitlines())
        return {row["student"]: float(row["points"]) for row in rows}

    download(ada="reference", ben="skeleton")
    run(preview)
    run(grade)
    assert points() == {"ada": 100, "ben": 0}

    download(ada="reference", ben="reference_asyncio")
    (tmp_path / "decisions.yaml").write_text(decision)
    run(resume)
    assert points() == {"ada": 85, "ben": 100}
