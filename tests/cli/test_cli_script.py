"""``python cli.py`` in a checkout runs raftkit, or says what to install."""

import runpy
import subprocess
import sys
import tomllib
from importlib.metadata import packages_distributions
from pathlib import Path

import pytest

from raftkit import __version__
from raftkit.support.exit_codes import Exit

ROOT = Path(__file__).parents[2]
SCRIPT = ROOT / "cli.py"


def run(*words: str | Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, *words], capture_output=True, text=True, timeout=60)


@pytest.mark.slow
def test_with_the_dependencies_it_is_raftkit():
    done = run(SCRIPT, "--version")
    assert (done.returncode, done.stderr, __version__ in done.stdout) == (0, "", True)


def test_without_them_it_says_what_to_install():
    done = run("-E", "-S", SCRIPT, "test", "2C")
    assert done.returncode == Exit.USAGE
    assert "needs: typer, rich" in done.stderr
    assert f"uv tool install '{ROOT.resolve()}[go]'" in done.stderr


def test_an_old_python_is_refused(monkeypatch):
    refusal = runpy.run_path(str(SCRIPT))["refusal"]
    with monkeypatch.context() as patch:
        patch.setattr(sys, "version_info", (3, 10, 12))
        said = refusal()
    assert "needs Python 3.11" in said


@pytest.mark.slow
def test_it_looks_for_each_dependency_that_all_systems_have():
    required = tomllib.loads((ROOT / "pyproject.toml").read_text())["project"]["dependencies"]
    owners = packages_distributions()
    sought = {owners[module][0].lower() for module in runpy.run_path(str(SCRIPT))["NEEDED"]}
    assert sought == {each.partition(">=")[0] for each in required if ";" not in each}
