"""Reads the findings of the checks of ``go vet`` that ``go test`` runs before any test.

``go test -c`` runs the same checks, so Go itself chooses them, and they cost no second compilation.

The checks depend on the version of Go, and on ``-vet`` in ``GOFLAGS``.
"""

import re
from os.path import isfile
from pathlib import Path

from raftkit.course.go.text import read_text
from raftkit.worlds.go import go_line

_FINDING = re.compile(r"(?P<file>\S.*?\.(?:go|s)):(?P<line>\d+):(?:\d+:)? (?P<text>.*)")
_TOO_NEW = re.compile(r" requires go[\d.]+ or later \(module is ")


def read_findings(said: str, root: Path) -> list[str]:
    """Return the findings about the lab's files in the output of a build, each as ``raft/raft.go:12: text``.

    The column is left out, because raftkit may have added calls to the line.
    """
    # The compiler's errors stand under `# lab/raft`. Above those of vet, Go adds the line `# [lab/raft]`.
    sections = re.findall(r"^# \[.*((?:\n(?!# ).*)*)", said, re.MULTILINE)
    found = filter(None, map(_FINDING.fullmatch, "".join(sections).split("\n")))
    # raftkit raises a version as old as `go 1.15`, for which vet does not look for functions that are too new.
    has_own_version = f"go {go_line(root)}" in read_text(root / "go.mod")
    return [
        f"{each['file']}:{each['line']}: {each['text']}"
        for each in found
        if isfile(root / each["file"]) and (has_own_version or not _TOO_NEW.search(each["text"]))
    ]
