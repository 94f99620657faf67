"""Where things are: the suites and implementations that come with raftkit, and the results of a run."""

import os
import re
import shlex
import time
from pathlib import Path

_PACKAGE = Path(__file__).resolve().parents[1]
_DATA = _PACKAGE / "_data"
"""Where an installed raftkit has its suites, implementations and manual; a checkout has them beside the package."""
_OURS = (f"{_PACKAGE}{os.sep}", f"{os.path.dirname(os.path.dirname(__file__))}{os.sep}")
"""The package's folder, with and without links resolved."""
_BUNDLED = tuple(f"{folder}{_DATA.name}{os.sep}" for folder in _OURS)
_PYTHONS = f"{os.path.dirname(shlex.__file__)}{os.sep}"
_INSTALLED = re.compile(r"/(?:site|dist)-packages/")
RUNS = Path(".raftkit") / "runs"
LEARNING_SUITE = _PACKAGE / "runner" / "side_runs" / "learn_fields.yaml"
LEARNING = "learning"
"""Names that suite in a command, as in ``learning::TestMessages``. It is not listed with the suites for users."""
SUITE_SUFFIXES = (".yaml", ".yml")
"""In upper or lower case, they mark the files that a search for suites looks at. A named suite may have any suffix."""
FOLDERS_FILE = "folders.zip"
"""Beside a trace: a server's own folder before and after the crash that has caused the failure."""
RESULT_FILE = "result.json"
"""What became of a test, in its folder."""
TRACE_FILE = "trace.jsonl"
OUTPUT_FILE = "output.txt"
"""What a Go package's own test has printed."""


def new_run_folder(seed: int, runs: Path = RUNS) -> Path:
    """Return a folder that does not exist yet, for a session that begins now with this seed."""
    while True:
        stamp = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        folder = runs / f"{stamp}-{seed}-{os.getpid()}"
        if not os.path.lexists(folder):
            return folder
        # This process has begun another session in this second, as `perf --against` does. A later time in the name
        # would spare the wait, but the next session could then look older than this one.
        time.sleep(0.05)


def states_file(trace_file: str | Path) -> Path:
    """Return where the servers' states of a run are kept. The file exists only after an instrumented rerun."""
    return Path(trace_file).with_suffix(".states")


def second_trace_file(trace_file: str | Path) -> Path:
    """Return where ``--check-determinism`` writes the trace of its second run."""
    return Path(trace_file).with_suffix(".again.jsonl")


def is_code(name: str) -> bool:
    """Whether a name is that of code, or of its folder: people write their Raft where the names of tests belong."""
    files = [Path(name), *(Path(name).glob("*.*") if name and Path(name).is_dir() else ())]
    return any(file.suffix in (".py", ".go") for file in files)


def advice_on_code(name: str) -> str:
    """Say how an implementation is named."""
    return f"to test this code, write --impl {shlex.quote(name)}"


def impls_dir() -> Path:
    """The folder of the implementations that come with raftkit."""
    return _data_dir() / "impls"


def suites_dir() -> Path:
    """The folder of the suites that come with raftkit."""
    return _data_dir() / "suites"


def docs_dir() -> Path:
    """The folder of the manual's pages."""
    return _data_dir() / "docs"


def _data_dir() -> Path:
    return _DATA if _DATA.is_dir() else _PACKAGE.parent


def is_raftkit_file(filename: str) -> bool:
    """Whether a file is raftkit's own code. The implementations that come with raftkit are not, wherever they lie."""
    return filename.startswith(_OURS) and not filename.startswith(_BUNDLED)


def is_implementation_file(filename: str, folders: tuple[str, ...]) -> bool:
    """Whether a file is in one of an implementation's folders, and is not raftkit's: a venv may lie there, too."""
    is_inside = any(filename.startswith(os.path.join(folder, "")) for folder in folders)
    return is_inside and not is_raftkit_file(filename)


def is_harness_frame(filename: str) -> bool:
    """Whether a stack leaves out a frame in this file: raftkit's own, or one of the modules frozen into Python."""
    return is_raftkit_file(filename) or filename.startswith("<frozen")


def is_stdlib_file(filename: str) -> bool:
    """Whether a file is in Python's standard library. Installed packages are not, though they may lie in its folder."""
    return filename.startswith(_PYTHONS) and not _INSTALLED.search(filename, len(_PYTHONS) - 1)


def is_library_file(filename: str) -> bool:
    """Whether a file belongs to raftkit, to Python or to an installed package, so that the user does not edit it."""
    if filename.startswith(_BUNDLED):
        return False
    return filename.startswith((*_OURS, _PYTHONS)) or bool(_INSTALLED.search(filename))


def real_mode(path: str) -> int:
    """Return the mode of a real file, or 0. In a server, ``os.stat`` would ask its simulated disk."""
    import posix  # on Windows, raftkit must get as far as saying that it needs WSL

    try:
        return posix.stat(path).st_mode
    except (OSError, ValueError):
        return 0


def relative_path(path: str) -> str:
    """Return a path relative to the current folder if it lies below it, else as it is."""
    if not os.path.isabs(path):
        return path
    relative = os.path.relpath(path)
    is_outside = relative.partition(os.sep)[0] == os.pardir
    return path if is_outside else relative


def split_class_name(spec: str) -> tuple[str, str]:
    """Split ``raft.py:Raft`` into the path and the name of the class, which may be empty.

    A colon may also be part of the path, as in ``12:30/raft.py`` or in a folder ``lab:old``.
    """
    path, _, class_name = spec.rpartition(":")
    if path and class_name.isidentifier() and not os.path.exists(spec):
        return path, class_name
    return spec, ""


def split_test_name(name: str) -> tuple[str, str | None]:
    """Split ``my.yaml::TestOne`` into the suite and the test, which is None if the name has no such part.

    Two colons may also be part of the path, as in ``a::b/my.yaml``. A test's name never has them.
    """
    suite, separator, test = name.rpartition("::")
    if separator and os.sep not in test and not os.path.exists(name):
        return suite, test
    return name, None


def file_in(name: str) -> str:
    """Return the path in the name of an implementation or a test, such as ``raft.py:Raft`` or ``my.yaml::TestOne``."""
    suite, test = split_test_name(name)
    if test is not None:
        return suite
    path, _ = split_class_name(name)
    return path


def suite_argument(path: str) -> str:
    """Spell a suite's path so that a command takes it for a path, and not for an option, a part or a test."""
    if os.path.isabs(path) or path.startswith(("./", "../")):
        return path
    is_clearly_a_file = path.lower().endswith(SUITE_SUFFIXES) and not path.startswith("-")
    return path if is_clearly_a_file else f"./{path}"
