"""Fills in the placeholders of raftkit's Go files that become a part of a lab's packages."""

import json
from collections.abc import Mapping

from raftkit.worlds.go._patched_stdlib import SOURCE


def our_source(file: str, package: str, paths: Mapping[str, str] | None = None) -> str:
    """Return a file of ``source/``, with the name of its package and the paths of its imports filled in."""
    text = (SOURCE / file).read_text(encoding="utf-8").replace("RAFTKIT_PACKAGE", package, 1)
    for name, path in (paths or {}).items():
        text = text.replace(f'"RAFTKIT_{name}"', json.dumps(path))
    return text
