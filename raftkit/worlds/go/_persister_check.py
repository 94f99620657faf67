"""Does a student's Persister do what the course's does? Ours takes its place, and what then fails would be a riddle."""

import contextlib
import json
import resource
import signal
import subprocess
import tempfile
from pathlib import Path

from raftkit.contract import Location, built_files
from raftkit.worlds.go._isolated_build import run_helper_isolated
from raftkit.worlds.go._overlay import module_of
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._sources import declares_persister, imports_of
from raftkit.worlds.sandbox import die_with_parent, remove_folder

PROGRAM = "raftkit_persister"
RUN_SECONDS = 10
MOST_WRITTEN = 1 << 16
DIFFERENCES = {
    "keeps-snapshot": "a save without a snapshot must remove the old snapshot, but does not",
    "loses-snapshot": "SaveRaftState must keep the old snapshot, but does not",
    "size": "RaftStateSize is not the number of bytes in the state",
    "snapshot": "ReadSnapshot does not return what was saved last",
    "state": "ReadRaftState does not return what was saved last",
    "panics": "it panics, but in the same case the lab's file does not",
}
"""By the word that our program writes: nothing that a student's file prints is ever shown."""


def find_persister(location: Location) -> Path | None:
    """Find the file that declares the lab's Persister: in the package itself, or in one that it imports."""
    root, module = location.roots[0], module_of(location)
    folders = [location.path.parent]
    for file in built_files(location.path.parent):
        paths = imports_of(_text(file)).values()
        folders += [root / path.removeprefix(f"{module}/") for path in paths if path.startswith(f"{module}/")]
    for folder in dict.fromkeys(folders):
        for file in built_files(folder):
            if file.resolve().is_relative_to(root) and declares_persister(_text(file)):
                return file
    return None


def add_comparison(overlay: Path, persister: Path, root: Path, folder: Path) -> Path:
    """Write an overlay that has the comparison as one more program in the module; return its path."""
    seen = json.loads(overlay.read_bytes())
    text = _text(persister)
    name = next(line for line in text.splitlines() if line.startswith("package"))
    own = folder / "compared_persister.go"
    own.write_text(text.replace(name, "package main", 1), encoding="utf-8")
    seen["Replace"][str(root / PROGRAM / "persister.go")] = str(own)
    seen["Replace"][str(root / PROGRAM / "compare.go")] = str(SOURCE / "persister" / "compare.go")
    more = folder / "comparison.json"
    more.write_text(json.dumps(seen), encoding="utf-8")
    return more


def differences(program: Path, *, isolate: bool) -> list[str]:
    """Run the comparison; return what differs, in our words."""
    words = (_run_isolated(program) if isolate else _run(program)).split()
    return [text for word, text in DIFFERENCES.items() if word in words]


def _run_isolated(program: Path) -> str:
    folder = Path(tempfile.mkdtemp(prefix="raftkit-go-")).resolve()
    try:
        return run_helper_isolated(program, [], {}, folder, RUN_SECONDS, is_ours=False)[1]
    finally:
        remove_folder(str(folder))


def _run(program: Path) -> str:
    with tempfile.TemporaryFile() as written, contextlib.suppress(subprocess.TimeoutExpired):
        subprocess.run(
            [str(program)],
            input=bytes(32),  # in virtual time a program begins by reading its seed
            stdout=subprocess.DEVNULL,
            stderr=written,
            cwd=program.parent,
            env={},
            timeout=RUN_SECONDS,
            preexec_fn=_born,
            start_new_session=True,
            check=False,
        )
        written.seek(0)
        return written.read(MOST_WRITTEN).decode("utf-8", "replace")
    return ""


def _born() -> None:
    die_with_parent(signal.SIGKILL)
    resource.setrlimit(resource.RLIMIT_CPU, (RUN_SECONDS, RUN_SECONDS))
    resource.setrlimit(resource.RLIMIT_FSIZE, (MOST_WRITTEN, MOST_WRITTEN))


def _text(file: Path) -> str:
    return file.read_text(encoding="utf-8", errors="replace")
