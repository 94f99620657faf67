"""Does a student's Persister do what the course's does? Ours takes its place, and what then fails would be a riddle."""

import tempfile
from pathlib import Path

from raftkit.contract import Location
from raftkit.course.go.course_files import with_imported
from raftkit.course.go.reader import GoReader
from raftkit.course.go.syntax import GoFile
from raftkit.course.go.text import package_files, read_text
from raftkit.worlds.go._isolated_build import run_helper
from raftkit.worlds.go._overlay import module_of
from raftkit.worlds.go._patched_stdlib import SOURCE
from raftkit.worlds.go._replacements import Replacements
from raftkit.worlds.sandbox import remove_folder

PROGRAM = "raftkit_persister"
RUN_SECONDS = 10
"""The comparison takes milliseconds, unless a Persister never returns."""
DIFFERENCES = {
    "keeps-snapshot": "a save without a snapshot must remove the old snapshot, but does not",
    "loses-snapshot": "SaveRaftState must keep the old snapshot, but does not",
    "size": "RaftStateSize is not the number of bytes in the state",
    "snapshot": "ReadSnapshot does not return what was saved last",
    "state": "ReadRaftState does not return what was saved last",
    "panics": "it panics, but in the same case the lab's file does not",
}
"""By the word that our program writes: nothing that a student's file prints is ever shown."""


def find_persister(location: Location, reader: GoReader) -> GoFile | None:
    """Find the file that declares the lab's Persister: in the package itself, or in one that it imports."""
    root = location.roots[0]
    files = with_imported(package_files(location.path.parent), root, module_of(location), reader)
    built = (file for file in files if file.is_built and file.path.resolve().is_relative_to(root))
    return next((file for file in built if "type Persister" in file.declared), None)


def put_comparison(seen: Replacements, persister: GoFile, root: Path) -> None:
    """Add the comparison to the module, as one more program."""
    text, clause = persister.text, persister.clause
    seen.put(root / PROGRAM / "persister.go", f"package main{text[clause.end :]}" if clause else "")
    seen.put(root / PROGRAM / "compare.go", read_text(SOURCE / "persister" / "compare.go"))


def differences(program: Path, *, isolate: bool) -> list[str]:
    """Run the comparison; return what differs, in our words."""
    folder = Path(tempfile.mkdtemp(prefix="raftkit-go-")).resolve()
    try:
        words = run_helper(program, [], {}, folder, RUN_SECONDS, is_ours=False, isolate=isolate)[1].split()
    finally:
        remove_folder(str(folder))
    return [text for word, text in DIFFERENCES.items() if word in words]
