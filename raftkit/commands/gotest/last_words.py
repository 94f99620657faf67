"""Tells the tester's ``log.Fatal`` from the lab's. The course's tester ends that way if a wrong command is applied."""

import re
from pathlib import Path

from raftkit.course.go.course_files import is_for_tests
from raftkit.course.go.text import read_text, source_files

_FATAL = re.compile(r'^[ \t]*log\.Fatal\w*\("([^"%\\]{8,})', re.MULTILINE)
"""The words before the first value. Fewer letters might be in any line."""


def testers_last_words(lines: str, folder: Path) -> tuple[str, str] | None:
    """Return the last of some lines from the words of a tester's ``log.Fatal`` on, and that call's place.

    The place has no line if several calls have these words.
    """
    last = lines.rpartition("\n")[2]
    for file in source_files(folder):
        text = read_text(file)
        calls = [call for call in _FATAL.finditer(text) if call[1] in last]
        if calls and (file.name.endswith("_test.go") or is_for_tests(text)):
            line = text.count("\n", 0, calls[0].start()) + 1
            return last[last.index(calls[0][1]) :], f"{file.name}:{line}" if len(calls) == 1 else file.name
    return None
