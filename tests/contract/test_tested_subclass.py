"""The first line names a tested subclass, and never a class other than the one that the loader chooses."""

from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.contract import find_class, locate, with_tested_subclass
from raftkit.contract._tested_subclass import MOST_CLASSES
from raftkit.support.paths import impls_dir
from raftkit.worlds.python._load_check import _Trial

METHODS = "    def start(self, command): ...\n    def get_state(self): ...\n"
RAFT = f"class Raft:\n{METHODS}"
NODE = f"class Node:\n{METHODS}"
FAST = "class Fast(Raft): ...\n"
PACKAGE = {"lab/core.py": RAFT, "lab/fast.py": "from . import core\nclass Fast(core.Raft): ...\n"}

NAMED: dict[str, str | dict[str, str]] = {
    "subclass": RAFT + FAST,
    "chain": RAFT + "class Slow(Raft): ...\nclass Fast(Slow): ...",
    "mixin": RAFT + "class Logs: ...\nclass Fast(Logs, Raft): ...",
    "other name": NODE + "class Fast(Node): ...",
    "alias": RAFT + FAST + "Raft = Fast",
    "dataclass": "import dataclasses\n" + RAFT + "@dataclasses.dataclass(eq=False)\n" + FAST,
    "ordinary uses": RAFT
    + FAST
    + "Fast.LIMIT = 1\ndef make() -> Raft: return Fast()\nif __name__ == '__main__': Fast()",
    "subclass for main": RAFT + FAST + "if __name__ == '__main__':\n    class Demo(Fast): ...",
    "imported": {"raft.py": "from core import Node as Base\nclass Fast(Base): ...", "core.py": NODE},
    "imported module": {"raft.py": "import a.core\nclass Fast(a.core.Node): ...", "a/core.py": NODE},
    "star": {"raft.py": "from core import *\n" + FAST, "core.py": RAFT},
    "try": {"raft.py": "try: from core import Raft\nexcept ImportError: pass\n" + FAST, "core.py": RAFT},
    "adapter": "from raftkit.contract.adapter import Adapter\nclass Mine(Adapter): ...\nclass Fast(Mine): ...",
    "package": {
        "lab/__init__.py": "from .core import Raft\nfrom .fast import Fast\n__all__ = ['Raft']",
        **PACKAGE,
    },
}
"""In each, the loader chooses ``Fast``. A single string is the text of ``raft.py``."""

NOT_NAMED: dict[str, tuple[str | dict[str, str], str]] = {
    "plain": (RAFT, "Raft"),
    "only class": (NODE, "Node"),
    "only adapter": ("from raftkit.contract.adapter import Adapter\nclass Mine(Adapter): ...", "Mine"),
    "called Raft": (NODE + "class Raft(Node): ...", "Raft"),
    "Raft has priority": (RAFT + NODE + "class Fast(Node): ...", "Raft"),
    "Raft with inherited start": (
        NODE
        + "class Fast(Node): ...\nimport threading\nclass Raft(threading.Thread):\n    def get_state(self): ...",
        "Raft",
    ),
    "subclass in another file": ({"raft.py": RAFT, "fast.py": "from raft import Raft\n" + FAST}, "Raft"),
    "deleted": (RAFT + FAST + "del Fast", "Raft"),
    "assigned": (RAFT + FAST + "Fast = None", "Raft"),
    "replaced by a function": (RAFT + FAST + "def Fast(): ...", "Raft"),
    "replaced by an import": ({"raft.py": RAFT + FAST + "from core import *", "core.py": "Fast = 1"}, "Raft"),
    "replaced in a function": (RAFT + FAST + "def drop():\n    global Fast\n    Fast = 1\ndrop()", "Raft"),
    "decorated": (RAFT + "def drop(cls): ...\n@drop\n" + FAST, "Raft"),
    "conditional": (RAFT + FAST + "if True:\n    class Last(Fast): ...", "Last"),
    "factory": (
        RAFT + FAST + "def make():\n    class Last(Fast): ...\n    return Last\nMade = make()",
        "Last",
    ),
    "type": (RAFT + FAST + "def make(): return type('Last', (Fast,), {})\nMade = make()", "Last"),
    "computed base": (RAFT + FAST + "class Last([Fast][0]): ...", "Last"),
    "conditional in a package": (
        {
            "lab/__init__.py": "from .fast import Fast\nfrom .last import Last",
            "lab/last.py": "from . import fast\nif True:\n    class Last(fast.Fast): ...",
            **PACKAGE,
        },
        "Last",
    ),
}
"""Each with the class that the loader chooses."""


def write(folder: Path, files: str | dict[str, str]) -> str:
    """Write the files, and return the spec of the first."""
    files = {"raft.py": files} if isinstance(files, str) else files
    for name, text in files.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)
    return str(folder / next(iter(files)))


def loaded_class(spec: str) -> str:
    names = []
    _Trial(locate(spec), lambda module, _: names.append(find_class(module).__name__)).run()
    return names[0]


@pytest.mark.parametrize("case", NAMED)
def test_a_tested_subclass_is_named(tmp_path: Path, case: str) -> None:
    spec = write(tmp_path, NAMED[case])
    assert loaded_class(spec) == "Fast"
    assert with_tested_subclass("mine", spec) == "mine (class Fast)"


@pytest.mark.parametrize("case", NOT_NAMED)
def test_no_class_is_named_without_need_or_in_doubt(tmp_path: Path, case: str) -> None:
    files, chosen = NOT_NAMED[case]
    spec = write(tmp_path, files)
    assert loaded_class(spec) == chosen
    assert with_tested_subclass("mine", spec) == "mine"


@pytest.mark.parametrize(
    "files",
    [
        pytest.param(RAFT + FAST + "class Slow(Raft): ...", id="two subclasses"),
        pytest.param(RAFT + FAST + "(", id="syntax error"),
        pytest.param(RAFT + FAST + "class Last(Raft, Fast): ...", id="order of bases"),
        pytest.param(RAFT + "class Raft(Raft): ...\n" * MOST_CLASSES + FAST, id="too many classes"),
        pytest.param(
            {"raft.py": "from a import B\nclass Fast(B): ...", "a.py": "from raft import B"}, id="cycle"
        ),
        pytest.param("from " + "." * 99 + " import B\nclass Fast(B): ...", id="above the root"),
    ],
)
def test_a_bad_file_is_left_to_the_loader(tmp_path: Path, files: str | dict[str, str]) -> None:
    assert with_tested_subclass("mine", write(tmp_path, files)) == "mine"


def test_each_form_of_a_spec_is_understood_and_no_code_runs(tmp_path: Path) -> None:
    spec = write(tmp_path, f"open({str(tmp_path / 'ran')!r}, 'w')\n" + RAFT + FAST)
    assert with_tested_subclass("mine", str(tmp_path)) == "mine (class Fast)"
    assert with_tested_subclass("mine", f"{spec}:KVServer") == "mine (Raft class Fast)"
    assert with_tested_subclass("mine", f"{spec}:Raft") == "mine"
    assert with_tested_subclass("mine", f"{spec}.gone") == "mine"
    assert not (tmp_path / "ran").exists()


def test_the_first_line_of_stress_names_the_subclass(tmp_path: Path) -> None:
    write(tmp_path, (impls_dir() / "reference" / "raft.py").read_text() + FAST)
    done = run_raftkit(
        "stress", "TestInitialElection2A", "-n", "1", "-j", "1", "--json", "r.json", cwd=tmp_path
    )
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.startswith("raftkit: raft.py (class Fast) ")
    assert "Fast" not in (tmp_path / "r.json").read_text()
