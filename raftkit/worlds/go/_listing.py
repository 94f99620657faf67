"""Go's list of the packages of a build. It is kept until an import changes, so most saves need no ``go list``."""

import os
from contextlib import suppress
from pathlib import Path

import msgspec

from raftkit.course.go.text import head_of, source_files
from raftkit.worlds.go._inputs import BuildInputs, name_for
from raftkit.worlds.go._replacements import Replacements

PATTERN = '"'
"""In a listing, a pattern of ``go:embed`` is quoted. Go embeds no file with a quote in its name."""
LISTING_FORM = (
    "{{.ImportPath}}{{if not .Standard}}\t{{.Dir}}{{range .EmbedFiles}}\t{{.}}{{end}}"
    "{{range .EmbedPatterns}}\t{{printf `%q` .}}{{end}}"
    "{{range .TestEmbedPatterns}}\t{{printf `%q` .}}{{end}}"
    "{{range .XTestEmbedPatterns}}\t{{printf `%q` .}}{{end}}{{end}}"
)
Listing = list[list[str]]
"""For each package its name, and unless it is one of Go's own, its folder, and what it embeds."""


def keep_listing(file: Path, listing: Listing, seen: Replacements, inputs: BuildInputs) -> None:
    """Store a listing, with what it follows from."""
    with suppress(OSError, UnicodeEncodeError):  # then Go is asked again
        heads = _heads(listing, seen)
        inputs.check()  # Go must have read the same heads
        file.write_bytes(msgspec.json.encode([listing, heads]))


def kept_listing(file: Path, seen: Replacements) -> Listing:
    """Return the stored listing if Go would give it again, or else an empty one."""
    with suppress(OSError, ValueError, msgspec.DecodeError):
        listing, heads = msgspec.json.decode(file.read_bytes(), type=tuple[Listing, str])
        if heads and heads == _heads(listing, seen):
            os.utime(file)
            return listing
    return []


def _heads(listing: Listing, seen: Replacements) -> str:
    """Return a hash of all constraints and imports; nothing if the listing depends on more than these."""
    heads = []
    for place in dict.fromkeys(row[1] for row in listing if row[1:]):
        if not place:  # a package that Go has not found
            return ""
        for path in [*source_files(Path(place)), *seen.added_to(Path(place))]:
            text = seen.read(path)
            if "go:embed" in text:
                return ""
            heads.append((path, head_of(text)))
    return name_for(heads)
