"""The first to-do that is still open in an implementation made from the skeleton."""

import re
from pathlib import Path

from raftkit.course.editions import folders_of
from raftkit.course.names import own_part
from raftkit.report.failure_layout import relative_path

_TO_DO = re.compile(r"^\s*(?:#|//) To do \((?P<parts>[^)]*)\): *(?P<text>.*)$")  # // To do (2A): vote
LONGEST_FILE = 1 << 20
"""In bytes; a longer file cannot have been written by hand."""


def first_to_do(implementation: str, part: str) -> str:
    """Return its place and its words, for a part or the first part before it that has one; mostly nothing.

    ::

        mylab/raft.py:173  who got our vote in this term; whether we are a follower, …
    """
    path = Path(implementation)
    if path.is_dir():
        in_lab = (f"{above}{folder}/raft.go" for folder in folders_of("raft") for above in ("", "src/"))
        path = next(
            (path / name for name in ("raft.go", *in_lab, "raft.py") if (path / name).is_file()), path
        )
    try:
        if path.stat().st_size > LONGEST_FILE:
            return ""
        lines = path.read_text(errors="replace").splitlines()
    except (OSError, ValueError):
        return ""
    to_dos = [(own_part(found["parts"]) or found["parts"], number, found["text"])
              for number, line in enumerate(lines, 1) if (found := _TO_DO.match(line))]  # fmt: skip
    open_ones = [to_do for to_do in to_dos if to_do[0] <= part]
    if not open_ones:
        return ""
    _, number, text = min(open_ones)
    return f"{relative_path(str(path))}:{number}  {text}"


def first_to_do_of_service(spec: str, *, in_raft: bool) -> str:
    """The same for a key/value service, or for the Raft below it. Its tests need all to-dos of either."""
    return first_to_do(str(Path(spec).parent / ("raft.py" if in_raft else "kv.py")), "kv")
