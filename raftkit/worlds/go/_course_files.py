"""Which files of a package are the course's: its harness, whose place raftkit's own takes.

Those of known editions are known by what they define. Others show by not compiling beside ours.
"""

import re
from collections.abc import Mapping
from pathlib import Path

from raftkit.worlds.go._sources import imports_of

_KNOWN = re.compile(
    r"^func (?:make_config|\(cfg \*config\) start1)\("
    r"|^type (?:Test|rfsrv|Rfproxy|TesterProxy) struct\b|^func NewRfsrv\(",
    re.MULTILINE,
)
_STUDENTS = re.compile(
    r"^func[ \t]*\((?:\w+[ \t]+)?\*?Raft\)|^type[ \t]+Raft[ \t]+struct\b|^func[ \t]+Make[ \t]*\(",
    re.MULTILINE,
)
_OF_RSM_TESTS = re.compile(r"^type (?:rsmSrv|RSMproxy) struct\b", re.MULTILINE)
_OF_SERVICE = re.compile(
    r"^type (?:KVServer|Clerk|RSM) struct\b|^func (?:StartKVServer|MakeClerk)\(", re.MULTILINE
)
_BROKEN = re.compile(r"^(?:\./)?(\S[^:\n]*\.go):\d+:\d+: (.*)$", re.MULTILINE)


def is_harness(text: str) -> bool:
    """Whether a file is one that the course's harness has in the package raft."""
    return _KNOWN.search(text) is not None and _STUDENTS.search(text) is None


def is_service_harness(text: str) -> bool:
    """Whether a file is one that the course's harness has in a package above Raft."""
    is_for_tests = "testing" in imports_of(text).values() or _OF_RSM_TESTS.search(text) is not None
    return is_for_tests and not _OF_SERVICE.search(text) and not _STUDENTS.search(text)


def harness_in(said: str, texts: Mapping[Path, str], root: Path, module: str) -> dict[Path, str]:
    """Find files that compile only beside the course's harness: those to leave out, each with the compiler's words.

    A file with a part of Raft is never one, nor is one that imports nothing of the lab's.

    Args:
        said: What the compiler said.
        texts: The package's files, and what stands in each.
    """
    broken: dict[Path, str] = {}
    for place, why in _BROKEN.findall(said):
        if why.startswith("syntax error"):
            return {}  # the student's own affair, and nothing else is known before it is mended
        broken.setdefault(root / place, why)
    found = {}
    for file, text in texts.items():
        uses = [
            root / path.removeprefix(f"{module}/")
            for path in imports_of(text).values()
            if path.startswith(f"{module}/")
        ]
        why = next((why for each, why in broken.items() if each == file or each.parent in uses), "")
        if why and uses and not _STUDENTS.search(text):
            found[file] = why
    return found
