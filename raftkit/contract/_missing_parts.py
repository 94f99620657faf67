"""Parts of Raft that an implementation declares to be missing, in a comment.

    # raftkit:missing snapshots saving

It is a comment, so that raftkit can choose the tests without running the implementation's code.
"""

import re

from raftkit.contract._locate import Location
from raftkit.course.go.text import built_files, read_text
from raftkit.errors import ContractError

SAVING, SNAPSHOTS = "saving", "snapshots"
_DECLARATION = re.compile(r"^[ \t]*(?:#|//)[ \t]*raftkit:missing\b(.*)$", re.MULTILINE)


def missing_parts(location: Location) -> frozenset[str]:
    """Return the parts that the implementation's file, or its Go package, declares to be missing.

    Raises:
        ContractError: A declaration has another word.
    """
    parts: set[str] = set()
    for file in built_files(location.path.parent) if location.language.is_package else [location.path]:
        text = read_text(file)
        for line in _DECLARATION.finditer(text):
            parts.update(line[1].replace(",", " ").split())
            if unknown := sorted(parts - {SAVING, SNAPSHOTS}):
                raise ContractError(
                    f"raftkit:missing: {unknown[0]!r:.60} is not a part that can be missing",
                    where=f"{file}:{text.count(chr(10), 0, line.start()) + 1}",
                    wanted=f"{SNAPSHOTS}, {SAVING}, or both",
                )
    return frozenset(parts)
