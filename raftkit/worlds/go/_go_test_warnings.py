"""Reads why ``go test -c`` has refused a lab, and words that as a warning. What Go says is untrusted."""

import re
from collections.abc import Sequence
from os.path import isfile
from pathlib import Path

from raftkit.model import BehaviourWarning
from raftkit.support.text import pluralize, shorten
from raftkit.worlds.go._refusals import compiler_errors
from raftkit.worlds.go._toolchain import has_raised_go_line

LONGEST_QUOTE = 280
"""Four rows of the screen."""
_COMPLAINT = re.compile(r"(?P<file>\S.*?\.(?:go|s)):(?P<line>\d+):(?:\d+:)? (?P<text>.*)")
_TOO_NEW = re.compile(r" requires go[\d.]+ or later \(module is ")
_ADVICE_BY_WORDS = {
    "-lang was set": "raise the go line of go.mod; if your course grades with its own go.mod, avoid that feature",
    "go.mod file not found": "a lab without go.mod needs GO111MODULE=off, and GOPATH set to the folder above src",
}
_USUAL_ADVICE = "run go test in the package's folder, and correct what it reports"


def read_vet_complaints(said: str, root: Path) -> list[str]:
    """Return vet's complaints about the lab's files in the output of a build, each as ``raft/raft.go:12: text``."""
    # The compiler's errors stand under `# lab/raft`. Above those of vet, Go adds the line `# [lab/raft]`.
    sections = re.findall(r"^# \[.*((?:\n(?!# ).*)*)", said, re.MULTILINE)
    found = filter(None, map(_COMPLAINT.fullmatch, "".join(sections).split("\n")))
    # raftkit raises a version as old as `go 1.15`, for which vet does not look for functions that are too new.
    return [
        f"{each['file']}:{each['line']}: {each['text']}"
        for each in found
        if isfile(root / each["file"]) and not (_TOO_NEW.search(each["text"]) and has_raised_go_line(root))
    ]


def vet_warning(complaints: Sequence[str]) -> BehaviourWarning:
    """Word the first complaint, and count the others."""
    (place, _, text), others = complaints[0].partition(": "), len(complaints) - 1
    more = (
        f" ({pluralize(others, 'more mistake')}, the next at {complaints[1].partition(': ')[0]})"
        if others
        else ""
    )
    return BehaviourWarning(
        kind="VetFinding",
        summary=f"go vet finds a mistake at {place}, so go test would fail",
        expected="go test runs some go vet checks first, and runs no tests if they fail",
        observed=shorten(text, LONGEST_QUOTE) + more,
        advice="correct that line, even if it only prints debug output",
        at_ns=0,
    )


def refusal_warning(said: str, version: str) -> BehaviourWarning:
    """Quote Go's first complaint. It stands in the summary, because a screen with failures shows no more."""
    # A complaint goes on in indented lines, or after a colon: `go: errors parsing go.mod:`.
    first = re.split(r"(?<!:)\n(?=\S)", compiler_errors(said).strip())[0]
    return BehaviourWarning(
        kind="GoTestRefuses",
        summary=f"go test would refuse this lab: {shorten(' '.join(first.split()), LONGEST_QUOTE)}",
        expected="a lab that also builds without raftkit",
        observed=f"with your files and settings, `go test -c` of {version} fails",
        advice=next((advice for words, advice in _ADVICE_BY_WORDS.items() if words in first), _USUAL_ADVICE),
        at_ns=0,
    )
