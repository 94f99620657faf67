"""What the source of a Raft says about its use of files. This must be known before the source runs."""

import re
from pathlib import Path
from typing import NamedTuple

from raftkit.contract import is_app_adapter

_ADAPTER = re.compile(rb"raftkit\.contract\.(?:async_)?adapter\b")
_WITHOUT_FILES = re.compile(rb"\.persister\b|^[ \t]*#[ \t]*raftkit:missing.*saving", re.MULTILINE)


class FileUse(NamedTuple):
    """How a Raft uses files.

    Attributes:
        is_adapter: Whether it names an adapter's base class, and so gets a folder before its imports run.
        is_without_files: Whether it saves by its persister, or not at all. Then it may read ``config.json`` from the
            real current folder.
    """

    is_adapter: bool
    is_without_files: bool

    @classmethod
    def of(cls, path: Path) -> "FileUse":
        """Read the Raft's own file."""
        try:
            text = path.read_bytes()
        except OSError:  # loading it says why
            text = b""
        if is_app_adapter(path):
            return cls(is_adapter=True, is_without_files=False)
        return cls(
            bool(_ADAPTER.search(text)), b"self.folder" not in text and bool(_WITHOUT_FILES.search(text))
        )
