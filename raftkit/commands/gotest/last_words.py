"""Tells the tester's ``log.Fatal`` from the lab's. The course's tester ends that way if a wrong command is applied."""

from pathlib import Path

from raftkit.course.go.course_files import is_for_tests
from raftkit.course.go.reader import GoReader
from raftkit.course.go.text import source_files

FEWEST_LETTERS = 8
"""Of the words before the first value. Fewer might be in any line."""


def testers_last_words(lines: str, folder: Path, reader: GoReader) -> tuple[str, str] | None:
    """Return the last of some lines from the words of a tester's ``log.Fatal`` on, and that call's place.

    The place has no line if several calls have these words.
    """
    last = lines.rpartition("\n")[2]
    for file in reader.files(source_files(folder)):
        fatal = (each for each in file.strings if each.name.startswith("log.Fatal"))
        said = ((each.value.partition("%")[0].partition("\n")[0], each.start) for each in fatal)
        calls = [(words, start) for words, start in said if len(words) >= FEWEST_LETTERS and words in last]
        if calls and (file.path.name.endswith("_test.go") or is_for_tests(file)):
            words, start = calls[0]
            return last[last.index(words) :], file.path.name + f":{file.line_at(start)}" * (len(calls) == 1)
    return None
