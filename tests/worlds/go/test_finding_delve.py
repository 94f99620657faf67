"""raftkit uses the user's own Delve, if that can read the programs of their Go."""

from pathlib import Path

import pytest

from raftkit.worlds.go import Toolchain
from raftkit.worlds.go.delve import NoDelve, find_delve


def program(path: Path, output: str) -> str:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(f"#!/bin/sh\necho '{output}'\n")
    path.chmod(0o755)
    return str(path)


@pytest.fixture
def go(tmp_path, monkeypatch) -> Toolchain:
    monkeypatch.setenv("PATH", str(tmp_path))
    return Toolchain(program(tmp_path / "go", f"\n{tmp_path}/gopath"), tmp_path, "go1.27.3")


@pytest.mark.parametrize(
    ("output", "said"), [(None, "not installed"), ("Version: 1.20.2", "too old"), ("", "fails")]
)
def test_without_a_usable_delve_it_says_how_to_get_one(go, tmp_path, output, said):
    if output is not None:
        program(tmp_path / "dlv", output)
    with pytest.raises(NoDelve, match=said) as refused:
        find_delve(go)
    assert refused.value.advice.startswith("go install ")


def test_an_old_delve_on_path_does_not_hide_that_of_the_editor(go, tmp_path):
    program(tmp_path / "dlv", "Version: 1.20.2")
    installed = program(tmp_path / "gopath/bin/dlv", "Version: 1.26.0")
    assert find_delve(go).path == installed
