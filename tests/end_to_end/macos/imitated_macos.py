"""Starts raftkit in a Python that takes this machine for a Mac."""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any


def macos_environment() -> dict[str, str]:
    if sys.platform == "darwin":
        return dict(os.environ)
    return os.environ | {"PYTHONPATH": str(Path(__file__).with_name("imitation"))}


def run_on_macos(*arguments: str, cwd: Path) -> subprocess.CompletedProcess[str]:
    """Run raftkit in a new Python: the imitation begins when Python starts, so ``run_raftkit`` would miss it."""
    command = [sys.executable, "-P", "-m", "raftkit", *arguments]
    return subprocess.run(
        command, cwd=cwd, env=macos_environment(), capture_output=True, text=True, timeout=900
    )


def results_on_macos(*arguments: str, cwd: Path) -> dict[str, dict[str, Any]]:
    """Return what the command's JSON file says of each test."""
    done = run_on_macos(*arguments, "--json", "report.json", cwd=cwd)
    assert (cwd / "report.json").is_file(), done.stdout + done.stderr
    return {test["id"]: test for test in json.loads((cwd / "report.json").read_text())["tests"]}
