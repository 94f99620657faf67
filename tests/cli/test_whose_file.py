"""A frame is raftkit's, Python's or the implementation's by its folder, not by how its path begins."""

import json
from pathlib import Path

import pytest

import raftkit
from raftkit.support.paths import is_implementation_file, is_library_file, is_raftkit_file, is_stdlib_file

PACKAGE = Path(raftkit.__file__).parent
PYTHON = Path(json.__file__).parents[1]


@pytest.mark.parametrize(
    ("file", "ours", "pythons", "library"),
    [
        (f"{PACKAGE}/simulator/_kernel.py", True, False, True),
        (f"{PACKAGE}_lab/raft.py", False, False, False),
        (f"{PACKAGE}/_data/impls/reference/raft.py", False, False, False),
        (f"{PYTHON}/queue.py", False, True, True),
        (f"{PYTHON}-labs/raft.py", False, False, False),
        (f"{PYTHON}/site-packages/library/node.py", False, False, True),
    ],
    ids=["raftkit", "beside-raftkit", "bundled", "stdlib", "beside-stdlib", "installed"],
)
def test_a_file_has_one_owner(file: str, ours: bool, pythons: bool, library: bool) -> None:
    assert (is_raftkit_file(file), is_stdlib_file(file), is_library_file(file)) == (ours, pythons, library)


def test_raftkit_in_the_folder_of_an_implementation_is_not_part_of_it() -> None:
    """People make their venv beside their Raft."""
    folders = (str(PACKAGE.parent),)
    assert is_implementation_file(f"{PACKAGE.parent}/raft.py", folders)
    assert not is_implementation_file(f"{PACKAGE}/runner/child/main.py", folders)
    assert not is_implementation_file(f"{PACKAGE.parent}2/raft.py", folders)
