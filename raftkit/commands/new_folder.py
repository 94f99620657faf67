"""The folders that ``raftkit new`` copies: a project around a skeleton, an example adapter, and a service."""

import json
import shutil
from pathlib import Path

from raftkit.support.paths import docs_dir, impls_dir

_SETTINGS = """\
# raftkit's settings for this folder. `raftkit docs settings` lists all keys.
impl = "{impl}"

# The tests that run if a command names none. You can add suite files of your own.
tests = {tests}
"""
_LIBRARY_PROFILE = """
# Leave out the lab's tests of efficiency.
profile = "library"
"""


def write_python_project(folder: Path) -> None:
    """Make a project that a teacher can hand out, with the skeleton in Python."""
    _copy_skeleton("skeleton", folder)
    write_settings(folder, impl="raft.py")
    _copy_project_files("python", folder)


def write_go_project(folder: Path) -> None:
    """Make such a project in Go: the lab's module in the course's layout, with a skeleton in the place of its Raft."""
    solutions = shutil.ignore_patterns("raft1", "kv*", "service.go")
    shutil.copytree(impls_dir() / "go/2025/src", folder / "src", ignore=solutions)
    _copy_skeleton("skeleton_go", folder / "src/raft1")
    write_settings(folder, impl="src/raft1", lab=3)
    _copy_project_files("go", folder)


def write_example_adapter(folder: Path, *, go: bool) -> None:
    """Copy the adapter that has a small stand-in Raft."""
    _copy_skeleton("skeleton_adapter_go" if go else "skeleton_adapter", folder)
    write_settings(folder, impl="raft" if go else "raft.py", is_library=True)


def write_service(file: Path) -> None:
    """Copy the skeleton of a key/value service. It gets no settings: they belong to the Raft beside it, if any."""
    file.parent.mkdir(parents=True, exist_ok=True)
    shutil.copyfile(impls_dir() / "skeleton_kv" / file.name, file)


def write_settings(folder: Path, *, impl: str, lab: int = 2, is_library: bool = False) -> None:
    """Name a new folder's own Raft. Otherwise, the settings of a project around it would name another one.

    Args:
        lab: The number in the names of the parts. Raft has been the course's lab 2 and its lab 3.
    """
    parts = [f"{lab}{letter}" for letter in "ABCD"]
    text = _SETTINGS.format(impl=impl, tests=json.dumps(parts))
    if is_library:
        text += _LIBRARY_PROFILE
    (folder / "raftkit.toml").write_text(text, "utf-8")


def _copy_skeleton(name: str, folder: Path) -> None:
    ignored = shutil.ignore_patterns("__pycache__", "*.pyc")
    shutil.copytree(impls_dir() / name, folder, dirs_exist_ok=True, ignore=ignored)


def _copy_project_files(language: str, folder: Path) -> None:
    templates = impls_dir() / "skeleton_project" / language
    shutil.copyfile(templates / "README.md", folder / "README.md")
    # The template has no dot in its name, so that Git does not apply it to raftkit's own repository.
    shutil.copyfile(templates / "gitignore", folder / ".gitignore")

    # The workflows are examples of the manual, so that `raftkit docs` can print them for an existing project.
    workflows = folder / ".github/workflows"
    workflows.mkdir(parents=True)
    shutil.copyfile(docs_dir() / f"examples/test-{language}.yml", workflows / "test.yml")
