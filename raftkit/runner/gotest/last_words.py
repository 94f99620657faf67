"""Tells the tester's ``log.Fatal`` from the lab's. The course's tester ends that way if a wrong command is applied."""

import re
from pathlib import Path

from raftkit.course.go.course_files import is_for_tests
from raftkit.course.go.reader import GoReader
from raftkit.course.go.text import source_files

FEWEST_LETTERS = 8
"""Of the words before the first value. Fewer might be in any line."""
_LEADING_VALUES = re.compile(r"^(\W{0,3}%\w)+\W*")
"""Some testers begin with the number of the server: ``%d apply error: %v``."""


def testers_last_words(lines: str, folder: Path, reader: GoReader) -> tuple[str, str] | None:
    """Return the first line of a tester's ``log.Fatal`` with which some lines end, and that call's place.

    The place has no line if several calls have these words.
    """
    for file in reader.files(source_files(folder)):
        fatal = (each for each in file.strings if each.name.startswith("log.Fatal"))
        calls = [(said, each.start) for each in fatal if (said := _printed(each.value, lines))]
        if calls and (file.path.name.endswith("_test.go") or is_for_tests(file)):
            said, start = calls[0]
            return said, file.path.name + f":{file.line_at(start)}" * (len(calls) == 1)
    return None


def _printed(template: str, lines: str) -> str:
    """kvraft's "get wrong value" has four lines, or fewer if a value is empty."""
    first, *further = template.rstrip("\n").split("\n")
    words = _LEADING_VALUES.sub("", first).partition("%")[0]
    if len(words) >= FEWEST_LETTERS:
        for line in lines.split("\n")[-1 - len(further) :]:
            if words in line:
                return line[line.index(words) :] + " …" * bool(further)
    return ""
