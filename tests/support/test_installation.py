"""The commands that raftkit prints run when they are pasted into the shell that has started raftkit."""

import os
import re
import shlex
import shutil
import subprocess
import sys
import tomllib
import venv
import zipfile
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import COMMANDS
from raftkit.course.go.command import INSTALL_GO
from raftkit.report.screen.folding import fit
from raftkit.support import installation
from raftkit.support.installation import pasteable

ROOT = Path(__file__).parents[2]
BARE_PATH = "/usr/bin:/bin"


def paste(command: str, folder: Path, **environment: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command,
        shell=True,
        cwd=folder,
        env=os.environ | environment,
        capture_output=True,
        text=True,
        timeout=120,
    )


@pytest.fixture
def script(tmp_path, monkeypatch) -> Path:
    """raftkit's script, in a folder with a space. It prints its arguments. PATH has another raftkit."""
    (folder := tmp_path / "my tools").mkdir()
    (script := folder / "raftkit").write_text('#!/bin/sh\nprintf "%s\\n" "$@"\n')
    script.chmod(0o755)
    monkeypatch.setattr(installation, "_scripts_folder", lambda: folder)
    return script


def test_a_link_on_path_keeps_the_short_name():
    assert pasteable("`raftkit why`") == "`raftkit why`"


def test_every_command_gets_the_path_once_if_the_shell_would_find_another_raftkit(script):
    for name in [*COMMANDS, "runs list", "runs show", "runs prune"]:
        assert pasteable(pasteable(f"see `raftkit {name}`")) == f"see `'{script}' {name}`"


@pytest.mark.parametrize(
    "text",
    ["raftkit runs the test again", "raftkit tests it", "raftkit logs: no line matches", "'my raftkit test'"],
)
def test_sentences_and_paths_stay(script, text):
    assert pasteable(text) == text


def test_the_path_of_uv_run_is_not_that_of_the_shell(script, monkeypatch):
    monkeypatch.setenv("PATH", str(script.parent))
    assert pasteable("raftkit why") == "raftkit why"
    monkeypatch.setenv("UV", "/bin/uv")
    assert pasteable("raftkit why") == f"'{script}' why"


@pytest.mark.slow
def test_without_a_script_python_runs_the_package(script):
    script.unlink()
    assert "Usage: raftkit why" in paste(pasteable("raftkit why --help"), Path.cwd()).stdout


@pytest.mark.parametrize("width", [40, 60, 80])
def test_a_rewritten_command_still_runs_after_it_is_folded(script, tmp_path, width):
    arguments = ["test", "TestFigure8Unreliable2C", "--impl", "my lab/raft.py", "--seed", "1987654321"]
    folded = fit(f"  raftkit {shlex.join(arguments)}", width)
    assert "\n" in folded
    assert paste(folded, tmp_path).stdout.splitlines() == arguments


def test_uv_installs_into_an_environment_without_pip(script, tmp_path, monkeypatch):
    script.rename(script.with_name("uv"))
    monkeypatch.setenv("PATH", str(script.parent))
    monkeypatch.setitem(sys.modules, "pip", None)
    monkeypatch.setattr(sys, "executable", "/my tools/python")
    arguments = paste(pasteable(pasteable("pip install numpy")), tmp_path).stdout.splitlines()
    assert arguments == ["pip", "install", "--python", "/my tools/python", "numpy"]


@pytest.mark.slow
def test_messages_install_the_pinned_go_and_never_look_for_raftkit_in_an_index():
    extras = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["optional-dependencies"]
    assert INSTALL_GO.split()[2:] == extras["go"]
    sources = (ROOT / "raftkit").rglob("*.py")
    assert [file for file in sources if re.search("pip install '?raftkit", file.read_text())] == []


@pytest.mark.nightly
def test_the_install_command_reaches_an_environment_without_pip(tmp_path):
    venv.create(tmp_path / "my env", symlinks=True)
    with zipfile.ZipFile(tmp_path / "tiny-1-py3-none-any.whl", "w") as wheel:
        wheel.writestr("tiny.py", "")
        wheel.writestr("tiny-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: tiny\nVersion: 1\n")
        wheel.writestr("tiny-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
        wheel.writestr("tiny-1.dist-info/RECORD", "")
    code = (
        f"from {installation.__name__} import pasteable; print(pasteable('pip install --no-index -f . tiny'))"
    )
    printed = paste(
        shlex.join(["my env/bin/python", "-c", code]), tmp_path, PYTHONPATH=str(ROOT), PATH=BARE_PATH
    )
    done = paste(
        f"{printed.stdout.strip()} && 'my env/bin/python' -c 'import tiny'", tmp_path, PATH=BARE_PATH
    )
    assert done.returncode == 0, done.stderr


@pytest.mark.nightly
def test_the_commands_of_a_failure_run_without_raftkit_on_path_and_with_spaces_in_paths(
    tmp_path, monkeypatch
):
    shutil.copytree(ROOT / "impls/skeleton", tmp_path / "my lab")
    monkeypatch.setenv("PATH", BARE_PATH)
    options = ("--impl", "my lab", "--seeds", "1", "-j", "1", "-o", "my results")
    printed = run_raftkit("stress", "TestInitialElection2A", *options, cwd=tmp_path).stdout
    printed += run_raftkit("why", "my results", cwd=tmp_path).stdout
    rows = dict(re.findall(r"  (repeat|look|shrink|to view):? +(.*raftkit.*)", printed))
    # A crowded screen leaves out the row `look`, and names `why` in a sentence.
    if why := re.search(r"`([^`]*raftkit why[^`]*)`", " ".join(printed.split())):
        rows["more"] = why[1]
    assert {"repeat", "shrink"} <= rows.keys()
    assert {"look", "more"} & rows.keys()
    for label, command in rows.items():
        done = paste(command, tmp_path, BROWSER="true")
        assert done.returncode == (1 if label == "repeat" else 0), command + done.stderr
