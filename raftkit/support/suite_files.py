"""Tells suites from other YAML files, in the same way for raftkit's commands and for plain pytest.

This looks at a file's text and does not parse it, so that a suite with a mistake is still found, and its loader reports
the mistake. pytest asks about every YAML file of every project in which raftkit is installed, so it must be quick, too.
"""

import re
from pathlib import Path

from raftkit.support.decoding import unicode_text, with_unix_line_ends
from raftkit.support.paths import SUITE_SUFFIXES

MAX_SUITE_BYTES = 1 << 20
"""The largest size of a suite, or of another document in its dialect. No more than this is read of any file."""

# Every suite has these four keys: two at the top level, and two in each test.
_TOP_LEVEL_KEYS = ("part", "tests")
_TEST_KEYS = ("servers", "steps")

# The indentation and the first character of the first line that is no comment, directive or bare `---`.
_FIRST_LINE = re.compile(r"^( *)(?:--- +)?(?!---)([^\s#%])", re.MULTILINE)
_LIST_OF_TESTS = re.compile(r"^tests: *(?:\[|\n *- )", re.MULTILINE)


def has_suite_suffix(path: Path) -> bool:
    """Whether a file is worth a look if it is found in a folder."""
    return path.name.lower().endswith(SUITE_SUFFIXES)


def is_suite(text: str, *, is_expected: bool = False) -> bool:
    """Whether a file with this text is meant as a suite.

    Args:
        is_expected: Whether the user has asked for suites, by naming the file, its folder, or one of raftkit's options.
            Then a doubtful file counts, because an error is better than tests that silently do not run.
    """
    # A suite may have neither tabs nor `Tests:`, but that is for its loader to say.
    text = text.replace("\t", " ").lower()
    missing_top_level_keys = [key for key in _TOP_LEVEL_KEYS if not _has_top_level_key(text, key)]
    missing_test_keys = [key for key in _TEST_KEYS if not has_key(text, key)]
    missing_count = len(missing_top_level_keys) + len(missing_test_keys)
    if not is_expected:
        return missing_count == 0
    if missing_count <= 1:
        return True
    # Both keys of the tests may be misspelt. But a mere list under `tests` is some other tool's.
    return not missing_top_level_keys and not _LIST_OF_TESTS.search(text)


def read_beginning(path: Path) -> str | None:
    """Return a file's text up to the size limit, or None if it is no regular file or cannot be read."""
    try:
        if not path.is_file():  # to open a named pipe would wait for its writer
            return None
        with path.open("rb") as file:
            data = file.read(MAX_SUITE_BYTES)
    except (OSError, ValueError):
        return None
    # YAML also ends a line at a lone carriage return, but `^` in a pattern does not.
    return with_unix_line_ends(unicode_text(data, errors="replace"))


def has_key(text: str, key_pattern: str) -> bool:
    """Whether any mapping has a key: at the start of a line, in an item of a list, or in flow style."""
    return re.search(rf"(?:^|[{{,]) *(?:- +)?[\"']?{key_pattern}[\"']? *:", text, re.MULTILINE) is not None


def _has_top_level_key(text: str, key: str) -> bool:
    first_line = _FIRST_LINE.search(text)
    if first_line is None or key not in text:
        return False
    indentation, first_character = first_line.groups()
    if first_character == "{":
        return has_key(text, key)  # in flow style, the indentation says nothing
    return re.search(rf"^ {{{len(indentation)}}}[\"']?{key}[\"']? *:", text, re.MULTILINE) is not None
