"""Which files make a version: both halves of a service, and whole Go packages."""

import shutil
from pathlib import Path

import pytest

from raftkit.contract import locate
from raftkit.runner.recipe import Implementation, implementation
from raftkit.runs.batch.source_changes import are_same, changed_files
from raftkit.support.paths import impls_dir


def version_in(folder: Path, *, service: bool) -> Implementation:
    return implementation(str(folder), locate(str(folder), service=service).spec)


@pytest.mark.parametrize(
    ("name", "service", "counts"),
    [
        ("kv.py", True, True),
        ("raft.py", True, True),
        ("kv.py", False, False),
        ("src/kvraft1/rsm/rsm.go", True, True),
        ("src/raft1/raft.go", True, True),
        ("src/kvraft1/client.go", False, False),
    ],
)
def test_a_change_counts_if_the_file_runs(name: str, service: bool, counts: bool, tmp_path: Path) -> None:
    if name.endswith(".go"):
        shutil.copytree(impls_dir() / "go" / "2025", tmp_path, dirs_exist_ok=True)
    else:
        for file in ("kv/kv.py", "reference/raft.py"):
            shutil.copy(impls_dir() / file, tmp_path)
    before = version_in(tmp_path, service=service)
    with (tmp_path / name).open("a") as file:
        file.write("\n")
    assert bool(changed_files(before)) is counts
    assert are_same(before, version_in(tmp_path, service=service)) is not counts
