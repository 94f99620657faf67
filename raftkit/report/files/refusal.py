"""Tells programs why no test could run, and which lines the reason names, as a compiler's errors do."""

import os
import re
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

import raftkit
from raftkit.errors import ContractError, RaftkitError
from raftkit.support.output_files import OutputFile
from raftkit.support.output_kinds import JSON_REPORT
from raftkit.support.paths import relative_path
from raftkit.support.text import sanitize_line, sanitize_lines

_FILE_AND_LINE = re.compile(
    r"^ {0,20}(?:where +)?(\S[^:\n]{0,500}):(\d{1,9})\b(?::\d+)?(?:: (.*))?", re.MULTILINE
)


class RefusedLine(NamedTuple):
    """A line that a refusal names, with the words that follow it there, if any."""

    file: Path
    line: int
    text: str


def refused_lines(text: str, package: str = "") -> Iterator[RefusedLine]:
    """Yield the lines that a refusal names, once for each folder in which such a file exists.

    ``package`` is the folder of a Go lab. Go's compiler names files from the root of the module, which is above it.
    """
    folders = [Path(), Path(package), *Path(package).absolute().parents] if package else [Path()]
    for name, line, words in _FILE_AND_LINE.findall(text):
        for file in dict.fromkeys(folder / name for folder in folders):
            if os.path.isfile(file):
                yield RefusedLine(file, int(line), words)


def refusal_json(text: str, package: str) -> dict[str, Any]:
    """Return the fields of a report that say why the tests could not run, with the places as a defect has them."""
    if not text:
        return {}
    text = sanitize_lines(text)
    places = {}
    for file, line, words in refused_lines(text, package):
        path = relative_path(os.path.abspath(file))
        problem = sanitize_line(f"{path}:{line}: error: {words or text.splitlines()[0]}")
        places[problem] = {"row": "code", "path": path, "line": line, "problem": problem}
    return {"refused": text, "places": list(places.values())}


def write_refusal(error: RaftkitError, path: Path | None) -> None:
    """Write a refusal as JSON, if the report was to go to a stream, as it does for an editor, and none has.

    A file stays absent: a script may take any file for the report of a run.
    """
    if path is None:
        return
    file = OutputFile(path, JSON_REPORT)
    if not file.is_unused_stream:
        return
    package = error.where if isinstance(error, ContractError) else ""
    with suppress(OSError):  # the user must still get the refusal itself
        file.write_value({"raftkit": raftkit.__version__, **refusal_json(str(error), package)})
