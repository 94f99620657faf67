"""What is tested when nothing is named: what lies here, as one would name it."""

import shutil
from pathlib import Path

import pytest

from raftkit.contract import default_implementation, locate
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir

ROOT = Path(__file__).parents[2]
LAB = ROOT / "impls" / "go" / "2022" / "src"
RAFT = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
MINE = "class Server:\n    def start(self, command): ...\n    async def get_state(self): ...\n"
SCRIPT = "import os\n\n\nclass Plot:\n    def start(self): ...\n\n\nraise SystemExit('imported')\n"
GO = "package raft\n\ntype Raft struct{}\n"
MAKE = "func Make(peers []*labrpc.ClientEnd, me int, applyCh chan ApplyMsg) *Raft {\n}\n"
OTHER = "class Node:\n    def handle_request_vote(self, message): ...\n"
BROKEN = "class Raft:\n    def start(self, command)\n"
TYPES = "class Term:\n    pass\n"


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        file = folder / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)


@pytest.mark.parametrize(
    ("files", "found"),
    [
        pytest.param({"raft.py": RAFT, "old.py": RAFT, "mine/raft.py": RAFT}, "raft.py", id="raft.py"),
        pytest.param({"raft.py": "from mine import Raft\n"}, "raft.py", id="raft.py-that-imports-it"),
        pytest.param({"mine/raft.py": RAFT, "plot.py": SCRIPT}, "mine", id="the-folder-that-new-made"),
        pytest.param({"lab2.py": MINE, "plot.py": SCRIPT, "test_lab2.py": RAFT}, "lab2.py", id="a-lone-file"),
        pytest.param({"src/raft.py": RAFT, "src/lab/raft.py": RAFT}, "src", id="src"),
        pytest.param({"src/lab/raft.py": RAFT, "src/lab/log.py": TYPES}, "src/lab", id="a-package-in-src"),
        pytest.param(
            {"src/lab/node.py": MINE, "src/lab/raft.py": TYPES}, "src/lab/node.py", id="another-name"
        ),
        pytest.param({"src/lab/core/raft.py": RAFT}, "src/lab/core", id="a-package-in-a-package"),
        pytest.param({"src/lab/tests/raft.py": RAFT, "old/lab/raft.py": RAFT}, "old/lab", id="not-in-src"),
        pytest.param({"a/b/c/src/raft/node.go": GO}, "a/b/c/src/raft", id="a-Go-lab-deep-in-its-clone"),
        pytest.param(
            {"a/b/src/raft/raft.go": GO, "drafts/2A.go": GO}, "a/b/src/raft", id="the-lab's-name-first"
        ),
        pytest.param({"a/lab2/raft.go": GO + MAKE, "raft/raft.go": GO}, "a/lab2", id="Make-first"),
        pytest.param({"a/src/raft/raft.go": GO, "a/old/raft/raft.go": GO}, "a/src/raft", id="a-copy-below"),
        pytest.param({"mine/raft.py": RAFT, "a/b/raft/raft.go": GO}, "mine", id="near-Python-first"),
        pytest.param(
            {"vendor/x/raft/raft.go": GO, "env/pyvenv.cfg": "", "env/x/raft.py": RAFT},
            "reference",
            id="of-others",
        ),
        pytest.param(
            {"test_mine.py": OTHER, "draft.js": "class Minecraft { terminate() {} }"},
            "reference",
            id="no-Raft",
        ),
        pytest.param({"lab2.py": BROKEN}, "lab2.py", id="a-file-that-does-not-parse"),
        pytest.param({"raft.go": GO, "plot.py": SCRIPT}, "raft.go", id="a-package-of-Go's"),
        pytest.param({"src/raft1/raft.go": GO, "main.py": SCRIPT}, "src/raft1", id="a-Go-lab"),
        pytest.param({"6.5840/src/raft1/raft.go": GO}, "6.5840/src/raft1", id="a-clone-of-a-Go-lab"),
        pytest.param({"raft.py": SCRIPT, "raft.go": GO}, "raft.go", id="a-script-called-raft.py"),
        pytest.param({"plot.py": SCRIPT, "types.py": TYPES, ".venv/raft.py": RAFT}, "reference", id="none"),
    ],
)
def test_what_lies_here_is_tested(files: dict[str, str], found: str, tmp_path: Path) -> None:
    """By the name that one would give it."""
    write(tmp_path, files)
    assert default_implementation(tmp_path) == found


def test_what_another_file_imports_is_a_part_of_it(tmp_path: Path) -> None:
    """The base of a class is no second implementation."""
    write(tmp_path, {"mine.py": f"from base import Raft as Base\n{RAFT}", "base.py": RAFT})
    assert default_implementation(tmp_path) == "mine.py"


@pytest.mark.parametrize(
    "files",
    [
        pytest.param({"lab2.py": RAFT, "lab2_old.py": RAFT}, id="two-files"),
        pytest.param({"lab2.py": RAFT, "mine/raft.py": RAFT}, id="a-file-and-a-folder"),
        pytest.param({"src/lab2/raft.py": RAFT, "src/lab3/raft.py": RAFT}, id="two-packages"),
        pytest.param({"raft.py": RAFT, "src/raft/raft.go": GO}, id="two-languages"),
        pytest.param({"raft/raft.go": GO, "raft1/raft.go": GO}, id="two-editions"),
    ],
)
def test_several_are_named_and_none_is_chosen(files: dict[str, str], tmp_path: Path) -> None:
    """Nobody can know which one is meant."""
    write(tmp_path, files)
    with pytest.raises(ContractError, match="several implementations") as raised:
        default_implementation(tmp_path)
    for name in files:
        assert name in raised.value.found or str(Path(name).parent) in raised.value.found


def test_go_without_a_raft_is_told_so(tmp_path: Path) -> None:
    """In the folder of another lab the reference would be a surprise."""
    write(tmp_path, {"client.go": "package kvraft\n"})
    with pytest.raises(ContractError, match="has Go code, but no Raft"):
        default_implementation(tmp_path)


@pytest.mark.parametrize(
    ("name", "text", "page"),
    [
        ("node.py", OTHER, "raftkit docs library"),
        ("pkg/core/node.py", "class RaftNode: ...\n", "raftkit docs library"),
        (
            "server.py",
            "state = {'voted_for': None, 'current_term': 0, 'is_leader': False}\n",
            "raftkit docs library",
        ),
        ("node/node.go", "package node\n\ntype AppendEntriesArgs struct{}\n", "raftkit docs go-adapters"),
        ("src/main/java/org/x/Node.java", "void appendEntries() {}\n", "raftkit docs protocol"),
        ("src/raft.rs", "fn main() {}\n", "raftkit docs protocol"),
    ],
)
def test_a_raft_that_does_not_fit_is_refused(name: str, text: str, page: str, tmp_path: Path) -> None:
    """A pass of the reference would be taken for a pass of this code."""
    write(tmp_path, {name: text})
    for find in (default_implementation, lambda folder: locate(".", impls=impls_dir(), cwd=folder)):
        with pytest.raises(ContractError, match="seems to have a Raft") as raised:
            find(tmp_path)
        assert raised.value.found == name
        assert page in raised.value.advice


def test_a_go_library_is_told_how_to_get_an_adapter(tmp_path: Path) -> None:
    """Its go.mod lies in the package, where a lab has none."""
    write(tmp_path, {"raft.go": GO, "go.mod": "module example.org/raft\n"})
    with pytest.raises(ContractError, match=r"raftkit docs go-adapters"):
        locate(".", cwd=tmp_path)


def test_a_program_in_the_folder_is_tested(tmp_path: Path) -> None:
    """As with ``--impl .``."""
    write(tmp_path, {"raft.js": "#!/usr/bin/env node\n"})
    (tmp_path / "raft.js").chmod(0o755)
    assert default_implementation(tmp_path) == "raft.js"


def test_in_raftkits_checkout_the_reference_is_tested() -> None:
    """Its other Rafts are not the user's."""
    assert default_implementation(ROOT) == "reference"


def test_an_empty_folder_is_named_as_itself(tmp_path: Path) -> None:
    """The name ``.`` exists in impls/, too."""
    with pytest.raises(ContractError, match=f"the folder {tmp_path.name}/ has no Go lab"):
        locate(".", impls=impls_dir(), cwd=tmp_path, only_go=True)


def test_a_lab_for_gopath_ignores_a_go_mod_further_up(tmp_path: Path) -> None:
    """That module is another lab's of the same clone."""
    write(
        tmp_path,
        {"go.mod": "module m\n", "a/src/raft/raft.go": f'import "labrpc"\n{GO}', "a/src/labrpc/x.go": ""},
    )
    assert locate(".", cwd=tmp_path).roots == (tmp_path / "a" / "src",)


def test_a_circle_of_links_ends_the_search(tmp_path: Path) -> None:
    """Each folder is read once."""
    write(tmp_path, {"a/b/raft/raft.go": GO})
    (tmp_path / "a" / "b" / "up").symlink_to(tmp_path)
    assert default_implementation(tmp_path) == "a/b/raft"


@pytest.mark.parametrize("beside", ["plot.py", "src/gen.py", "src/raft/dslogs.py", "src/raft/raft.py"])
def test_scripts_do_not_hide_a_go_lab(beside: str, tmp_path: Path) -> None:
    """Beside raft.go or above it, whatever they are called."""
    shutil.copytree(LAB, tmp_path / "src")
    write(tmp_path, {beside: SCRIPT})
    for named in (".", "src", "src/raft"):
        assert locate(named, cwd=tmp_path).path == tmp_path / "src" / "raft" / "raft.go"


def test_a_folder_is_named_for_its_lone_file(tmp_path: Path) -> None:
    """``--impl mine`` needs no raft.py where only one file can be meant."""
    write(tmp_path, {"mine/lab2.py": MINE, "mine/plot.py": SCRIPT})
    assert locate("mine", cwd=tmp_path).path == tmp_path / "mine" / "lab2.py"
    write(tmp_path, {"mine/lab3.py": MINE})
    with pytest.raises(ContractError, match="several implementations"):
        locate("mine", cwd=tmp_path)


def test_a_folder_of_papers_does_not_hide_the_reference(tmp_path: Path) -> None:
    """A name in impls/ gives way to an implementation alone."""
    (tmp_path / "reference").mkdir()
    assert (
        locate(default_implementation(tmp_path), impls=impls_dir(), cwd=tmp_path).path.parent.parent
        == impls_dir()
    )
