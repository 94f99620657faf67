"""What raftkit's package for adapters saves, and how it counts commands: tests in Go, beside the package."""

import subprocess
from pathlib import Path

import pytest
from variants import needs_go

from raftkit.worlds.go import find_toolchain
from raftkit.worlds.go._patched_stdlib import SOURCE

pytestmark = pytest.mark.slow

TESTS = Path(__file__).parent / "adapter/service_test.go"


@needs_go
def test_the_package_for_adapters(tmp_path: Path) -> None:
    # The module has this name so that it can hold a stand-in for a package of protobuf.
    (tmp_path / "go.mod").write_text("module google.golang.org/protobuf\n\ngo 1.21\n")
    (tmp_path / "internal/impl").mkdir(parents=True)
    (tmp_path / "internal/impl/state.go").write_text("package impl\n\ntype MessageInfo struct{ Type any }\n")
    for file in [*(SOURCE / "lab").glob("*.go"), TESTS]:
        (tmp_path / file.name).write_text(file.read_text().replace("RAFTKIT_PACKAGE", "adapter", 1))
    command = [find_toolchain().go, "test", "-vet=off", "."]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=600)
    assert done.returncode == 0, done.stdout + done.stderr
