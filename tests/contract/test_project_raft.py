"""In any folder of a project, the default implementation is the project's Raft."""

import pytest

from raftkit.contract import default_implementation
from raftkit.errors import ContractError

RAFT = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
NODE = RAFT.replace("Raft", "Node") + "    def request_vote(self, args): ...\n"
BROKEN_NODE = NODE + "\n\ndef same(x)\n    return x\n"
UNFIT = "class Peer:\n    def request_vote(self): ...\n    def append_entries(self): ...\n"
PLOT = "# Plots each term's leader and votes.\n"
GO = "package raft\n\ntype Raft struct{}\n"


@pytest.fixture
def find(tmp_path):
    """Write a project, and return the default implementation in one of its folders."""

    def find(files, folder):
        for name, text in files.items():
            (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
            (tmp_path / name).write_text(text)
        (tmp_path / folder).mkdir(parents=True, exist_ok=True)
        return default_implementation(tmp_path / folder)

    return find


@pytest.mark.parametrize(
    ("files", "folder", "found"),
    [
        ({"raft.py": RAFT}, "tests", "../raft.py"),
        ({".git/HEAD": "", "src/tiny/node.py": NODE}, "docs/api", "../../src/tiny/node.py"),
        ({"pyproject.toml": "", "node.py": NODE, "tests/mock.py": NODE}, "tests", "../node.py"),
        ({".git/HEAD": "", "tests/mine.py": NODE}, "tests", "mine.py"),
        ({".git/HEAD": "", "node.py": NODE, "docs/pyproject.toml": ""}, "docs", "../node.py"),
        (
            {".git/HEAD": "", "tiny/node.py": f"from .rpc import stubs\n{NODE}", "tiny/rpc/stubs.py": UNFIT},
            "tiny/rpc",
            "../node.py",
        ),
        ({".git/HEAD": "", "tiny/node.py": NODE, "scripts/plot.py": PLOT}, "scripts", "../tiny/node.py"),
        ({"raft.py": RAFT, "week2/node.py": NODE}, "week2", "node.py"),
        ({"go.mod": "module lab\n", "raft/raft.go": GO, "mr/worker.go": "package mr\n"}, "mr", "../raft"),
        # These are no projects with a Raft.
        ({"other/raft.py": RAFT}, "empty", "reference"),
        ({"raft.py": RAFT, "clone/.git/HEAD": ""}, "clone/docs", "reference"),
    ],
)
def test_the_raft_is_found_from_a_subfolder(find, files, folder, found):
    assert find(files, folder) == found


def test_the_home_folder_is_no_project(find, tmp_path, monkeypatch):
    monkeypatch.setenv("HOME", str(tmp_path))

    assert find({".git/HEAD": "", "course/raft.py": RAFT}, "empty") == "reference"


def test_no_code_is_taken_from_a_folder_that_all_users_share(find, tmp_path):
    tmp_path.chmod(0o1777)

    assert find({"raft.py": RAFT}, "mine") == "reference"


@pytest.mark.parametrize(
    ("files", "folder"),
    [
        ({"src/tiny/node.py": BROKEN_NODE}, "."),
        ({".git/HEAD": "", "src/tiny/node.py": BROKEN_NODE}, "tests"),
        ({".git/HEAD": "", "src/tiny/node.py": BROKEN_NODE, "week1/raft.py": RAFT}, "src"),
        ({"src/tiny/node.py": BROKEN_NODE, "raft.py": RAFT}, "src"),
    ],
)
def test_a_syntax_error_is_reported_with_its_line(find, tmp_path, files, folder):
    with pytest.raises(ContractError) as refusal:
        find(files, folder)

    assert refusal.value.where == f"{tmp_path}/src/tiny/node.py:7"


@pytest.mark.parametrize(
    ("files", "folder"),
    [
        ({".git/HEAD": "", "app/peer.py": UNFIT}, "docs"),
        ({".git/HEAD": "", "app/peer.py": UNFIT, "old/raft.py": RAFT}, "app"),
        ({"app/peer.py": UNFIT, "raft.py": RAFT}, "app"),
    ],
)
def test_no_other_raft_passes_in_the_place_of_an_unfit_one(find, files, folder):
    with pytest.raises(ContractError) as refusal:
        find(files, folder)

    assert refusal.value.found.endswith("peer.py")


def test_several_rafts_are_named_from_the_current_folder(find):
    with pytest.raises(ContractError) as refusal:
        find({".git/HEAD": "", "one/raft.py": RAFT, "two/raft.py": RAFT}, "docs")

    assert refusal.value.found == "../one, ../two"
