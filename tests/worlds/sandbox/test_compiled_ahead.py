"""What is compiled before a world is forked: an implementation's own files, and no longer than it is wanted."""

from pathlib import Path

import pytest

from raftkit.model import Instrumentation
from raftkit.simulator import instrument
from raftkit.worlds.sandbox._warm_up import Compiler

# A worker of xdist has a thread, unlike the process that forks in a real run.
pytestmark = pytest.mark.filterwarnings("ignore:This process .* is multi-threaded:DeprecationWarning")


def ready(folder: Path) -> set[str]:
    """The files in a folder whose code is there."""
    names = {Path(filename) for _, filename, *_ in instrument._cache}
    return {str(name.relative_to(folder)) for name in names if name.is_relative_to(folder)}


def write(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)


@pytest.mark.slow
def test_a_file_is_ready_with_all_that_it_imports(tmp_path: Path) -> None:
    """Each server has a process of its own, and would compile them again."""
    files = {
        "raft.py": "import time, terms\nfrom parts import log\nfrom parts.state import State\n",
        "terms.py": "import raft\n",
        "parts/__init__.py": "",
        "parts/log.py": "from . import entries\nfrom .state import State\n",
        "parts/entries.py": "",
        "parts/state.py": "class State: ...\n",
    }
    write(tmp_path, {**files, "unused.py": ""})
    Compiler().compile(str(tmp_path / "raft.py"), [str(tmp_path)], Instrumentation.BUDGET)
    assert ready(tmp_path) == set(files)


@pytest.mark.parametrize("helper", ["def (", "x = " + "(" * 5000], ids=["wrong", "too-deep"])
def test_a_file_that_does_not_compile_is_left_to_the_world(tmp_path: Path, helper: str) -> None:
    """There its error is told."""
    write(tmp_path, {"raft.py": "import helper\n", "helper.py": helper})
    Compiler().compile(str(tmp_path / "raft.py"), [str(tmp_path)], Instrumentation.BUDGET)
    assert ready(tmp_path) == {"raft.py"}


@pytest.mark.slow
def test_nothing_of_one_submission_is_there_when_the_next_is_run(tmp_path: Path) -> None:
    """A world begins as a copy of the process that has compiled them."""
    compiler = Compiler()
    for one in ("first", "second"):
        write(tmp_path / one, {"raft.py": "import helper\n", "helper.py": ""})
        compiler.compile(str(tmp_path / one / "raft.py"), [str(tmp_path / one)], Instrumentation.BUDGET)
        assert ready(tmp_path) == {f"{one}/raft.py", f"{one}/helper.py"}
