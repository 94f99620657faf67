"""The wheel holds all that the command needs: suites, schema, implementations, skeleton, page."""

import os
import re
import subprocess
import sys
import tomllib
import zipfile
from pathlib import Path

import pytest

pytestmark = pytest.mark.slow

ROOT = Path(__file__).parents[3]


@pytest.fixture(scope="module")
def installed(wheel: Path) -> Path:
    """The wheel's content, in a folder of its own."""
    with zipfile.ZipFile(wheel) as archive:
        archive.extractall(wheel.parent / "site")
    return wheel.parent / "site"


def raftkit(installed: Path, folder: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run the command from the wheel's files, in another folder."""
    environment = {**os.environ, "PYTHONPATH": str(installed)}
    return subprocess.run(
        [sys.executable, "-m", "raftkit", *arguments],
        cwd=folder, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=300,
    )  # fmt: skip


def _lowest_dependencies() -> list[str]:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]
    return [requirement.replace(">=", "==") for requirement in project["dependencies"]]


@pytest.mark.nightly
def test_an_autograder_can_be_made(installed, tmp_path):
    """Its scripts are in the package, and what it holds in turn is whole: suites, templates and scripts."""
    done = raftkit(installed, tmp_path, "grade", "init-gradescope", "new")
    assert done.returncode == 0, done.stdout + done.stderr
    package = tmp_path / "new/package/raftkit"
    for file in (
        "_data/suites/2A.yaml",
        "commands/grade/output/pages/page/student.html",
        "commands/grade/gradescope_folder/setup.sh",
    ):
        assert (package / file).is_file()


@pytest.mark.sandbox
def test_a_service_finds_the_raft_in_the_package_also_when_it_is_isolated(installed, tmp_path):
    """The isolated process sees both halves, although the rest of the package's data is hidden."""
    assert raftkit(installed, tmp_path, "new", "--kv", "mine").returncode == 0
    (tmp_path / "mine/kv.py").write_text((installed / "raftkit/_data/impls/kv/mutants/kv.py").read_text())
    done = raftkit(installed, tmp_path, "test", "TestBasic3A", "--impl", "mine", "--isolate")
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.nightly
@pytest.mark.parametrize("language", ["--python", "--go"])
def test_a_new_project_has_its_hidden_files(installed, tmp_path, language):
    assert raftkit(installed, tmp_path, "new", language, ".").returncode == 0
    assert (tmp_path / ".gitignore").is_file()
    assert (tmp_path / ".github/workflows/test.yml").is_file()


def test_every_link_of_the_installed_manual_leads_to_a_file(installed):
    """A link to ``tests/`` or ``bench/`` works in a checkout, but those folders are not installed."""
    targets = []
    for page in (installed / "raftkit/_data").rglob("*.md"):
        prose = re.sub(r"^```.*?^```", "", page.read_text(), flags=re.DOTALL | re.MULTILINE)
        targets += [page.parent / file for file in re.findall(r"\]\(([^)#:]+)[#)]", prose)]
    assert len(targets) > 100
    assert [target for target in targets if not target.exists()] == []


def test_the_package_is_the_wheels(installed, tmp_path):
    """The tests above test something."""
    done = raftkit(installed, tmp_path, "doctor")
    assert str(installed) in done.stdout


def test_the_wheel_names_its_dependencies(installed):
    """And offers the command and the pytest plugin."""
    (metadata,) = installed.glob("*.dist-info")
    text = (metadata / "METADATA").read_text()
    for name in (
        "typer",
        "rich",
        "pytest",
        "pytest-xdist",
        "pyyaml",
        "structlog",
        "msgspec",
        "greenlet",
        "jinja2",
        "watchfiles",
        "python-dotenv",
        "chardet",
        "python-calamine",
        "matplotlib",
    ):
        assert f"Requires-Dist: {name}" in text
    entry_points = (metadata / "entry_points.txt").read_text()
    assert "raftkit = raftkit.cli:main" in entry_points
    assert "raftkit = raftkit.pytest_plugin" in entry_points


@pytest.mark.skipif(sys.version_info >= (3, 14), reason="the lowest releases have no wheels for this Python")
def test_the_main_job_runs_with_the_lowest_dependencies(wheel: Path, tmp_path: Path) -> None:
    """In an empty environment and another folder. test_installed_commands.py has the newest ones."""
    python, environment = tmp_path / "environment/bin/python", {**os.environ}
    environment.pop("PYTHONPATH", None)

    def run(*command: str | Path) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            command, cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False, timeout=600,
        )  # fmt: skip

    run(sys.executable, "-m", "venv", "--without-pip", python.parents[1])
    pip = [sys.executable, "-m", "pip", "--python", python, "install", "--quiet", "--no-compile"]
    done = run(*pip, wheel, *_lowest_dependencies())
    assert done.returncode == 0, done.stderr
    done = run(python.with_name("raftkit"), "test", "2A", "--seed", "1")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "PASS  3 passed" in done.stdout
    done = run(python.with_name("raftkit"), "test", "--sed", "1")
    assert (done.returncode, "No such option" in done.stderr) == (4, True), done.stderr
