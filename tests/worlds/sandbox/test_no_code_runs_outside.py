"""To find an implementation and to prepare its sandbox, raftkit runs none of its code."""

import os
import subprocess
import sys
from pathlib import Path

import pytest

from raftkit.contract import locate
from raftkit.errors import ContractError

REFERENCE = Path(__file__).parents[3] / "impls/reference/raft.py"


def write_marker(file, mark):
    """Write a module that leaves a mark if it can."""
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(f"try:\n    open({str(mark)!r}, 'w').close()\nexcept Exception:\n    pass\n")


@pytest.mark.parametrize("packages", [["lab_x", "lab_x/two"], ["lab_x"], ["lab_x/two"], []])
def test_a_dotted_name_is_found_without_its_parents(packages, tmp_path, monkeypatch):
    """A folder without ``__init__.py`` is a namespace package."""
    raft = tmp_path / "site/lab_x/two/raft.py"
    write_marker(raft, tmp_path / "mark")
    for package in packages:
        write_marker(tmp_path / "site" / package / "__init__.py", tmp_path / "mark")
    monkeypatch.syspath_prepend(tmp_path / "site")

    assert locate("lab_x.two.raft", cwd=tmp_path).path == raft
    for missing in ("lab_x.two.none", "lab_x.none.raft", "lab_x.two.raft.below"):
        with pytest.raises(ContractError, match="there is no implementation"):
            locate(missing, cwd=tmp_path)
    assert not (tmp_path / "mark").exists()


@pytest.mark.slow
@pytest.mark.sandbox
def test_an_installed_package_runs_only_in_the_sandbox(tmp_path):
    write_marker(tmp_path / "site/lab/__init__.py", tmp_path / "mark")
    (tmp_path / "site/lab/raft.py").write_bytes(REFERENCE.read_bytes())
    command = [
        sys.executable,
        "-m",
        "raftkit",
        "test",
        "TestInitialElection2A",
        "--impl",
        "lab.raft",
        "--isolate",
    ]
    environment = os.environ | {"PYTHONPATH": str(tmp_path / "site")}
    done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
    assert (
        "lab/__init__.py:2" in done.stderr
    )  # it has run in the sandbox, and was refused for trying to write
    assert not (tmp_path / "mark").exists()


@pytest.mark.slow
@pytest.mark.sandbox
def test_python_m_imports_nothing_from_the_current_folder(tmp_path):
    """A student's file may have the name of a module that raftkit imports."""
    for name in ("yaml", "typer", "fractions"):
        write_marker(tmp_path / f"class/{name}.py", tmp_path / "mark")
    (tmp_path / "rubric.yaml").write_text("seeds: 1\nparts: {TestInitialElection2A: 10}\n")
    command = [
        sys.executable,
        "-m",
        "raftkit",
        "grade",
        ".",
        "--rubric",
        "../rubric.yaml",
        "-o",
        "../grades",
        "--dry-run",
    ]
    subprocess.run(command, cwd=tmp_path / "class", check=True)
    assert not (tmp_path / "mark").exists()


@pytest.mark.slow
@pytest.mark.parametrize(("folder", "is_imported"), [("project", False), ("library", True)])
def test_the_zygote_imports_no_package_of_an_app(folder, is_imported, tmp_path):
    """It imports an app's libraries ahead of time, and an installed app may have a package of such a name."""
    write_marker(tmp_path / folder / "httpx/__init__.py", tmp_path / "mark")
    (tmp_path / "project").mkdir(exist_ok=True)
    (tmp_path / "project/node.py").write_text("import httpx\n")
    code = (
        "import pathlib, sys; from raftkit.worlds.app import import_packages_of; "
        f"sys.path.insert(0, {str(tmp_path / folder)!r}); import_packages_of(pathlib.Path.cwd())"
    )
    subprocess.run([sys.executable, "-P", "-c", code], cwd=tmp_path / "project", check=True)
    assert (tmp_path / "mark").exists() is is_imported
