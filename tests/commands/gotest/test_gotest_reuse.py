"""An unchanged lab is not built again, and a changed one always is."""

from pathlib import Path
from tempfile import mkdtemp
from uuid import uuid4

import pytest
from packages import make_package, needs_go

from raftkit.model import USUAL_MODE
from raftkit.runner.gotest.build import build_tests
from raftkit.runner.gotest.labs import find_package
from raftkit.worlds.go import _build

pytestmark = [needs_go, pytest.mark.slow]

TEST = """
//go:embed expected.txt
var expected embed.FS

func TestOne2A(t *testing.T) { t.Log(util.Name, expected) }
"""


class Lab:
    """Builds a package. After the first build, a stand-in for Go only counts its calls."""

    def __init__(self, folder: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        self.source = make_package(folder, TEST, "embed testing 6.824/util") / "src"
        (self.source / "util").mkdir()
        (self.source / "util/util.go").write_text(
            f'package util\n\nconst Name = "{uuid4()}"\n'
        )  # new to the cache
        (self.source / "raft/expected.txt").write_text("a")
        self.builds = 0
        self.build()
        monkeypatch.setattr(_build, "run_go", self._run_build)

    def build(self) -> bytes:
        package = find_package(str(self.source), impls=self.source)
        return build_tests(package, USUAL_MODE, Path(mkdtemp(dir=self.source.parent))).path.read_bytes()

    def save(self, name: str, line: str = "\n") -> None:
        with (self.source / name).open("a") as file:
            file.write(line)

    def _run_build(self, command: list[str], *_: object) -> tuple[int, str]:
        self.builds += 1
        Path(command[-2]).write_text("built")
        Path(command[-2]).chmod(0o700)
        return 0, ""


def test_a_program_is_built_again_exactly_if_a_part_of_it_has_changed(tmp_path, monkeypatch):
    lab = Lab(tmp_path, monkeypatch)
    lab.save("raft/notes.txt")
    assert lab.build() == b"built"  # the name of any new file might match a pattern of go:embed
    parts = ["raft/raft.go", "raft/test_test.go", "raft/expected.txt", "util/util.go", "util/new.s", "go.mod"]
    for count, name in enumerate(parts, start=2):
        lab.save(name)
        lab.build()
        lab.save("raft/notes.txt")
        lab.build()
        assert lab.builds == count, name
