"""Finds the suites in a folder, and leaves its other YAML files alone.

The search looks at a file's text and does not parse it. So a suite with a mistake is still found, and its reader
reports the mistake.
"""

import codecs
import re
from pathlib import Path

from raftkit.errors import SuiteError
from raftkit.suite._yaml_nodes import read_bytes
from raftkit.support.paths import RUNS, SUITE_SUFFIXES


def suites_below(folder: Path) -> list[Path]:
    """Return the suites in a folder and its subfolders, in the order of their paths."""
    suites = []
    for file in sorted(folder.rglob("*")):
        # Each stored failure has a copy of its suite.
        is_stored_copy = RUNS.parent.name in file.relative_to(folder).parts
        if _is_yaml_file(file) and not is_stored_copy and not _is_other_yaml(file):
            suites.append(file)
    return suites


def suites_with_test(folder: Path, test: str) -> list[Path]:
    """Return the suites directly in a folder that seem to have a test, whose name may lack the prefix ``Test``."""
    suites = []
    for file in sorted(folder.glob("*")):
        if not _is_yaml_file(file):
            continue
        try:
            text = _read_text(file)
        except SuiteError:
            continue
        if _has_top_level_key(text, "tests") and _has_key(text, f"(?i:(Test)?{re.escape(test)})"):
            suites.append(file)
    return suites


def _is_yaml_file(path: Path) -> bool:
    return path.name.lower().endswith(SUITE_SUFFIXES) and not path.is_dir()


def _is_other_yaml(file: Path) -> bool:
    """Whether a file is clearly not a suite. In doubt, an error is better than tests that silently do not run."""
    try:
        text = _read_text(file)
    except SuiteError:
        return False
    has_part = _has_top_level_key(text, "part")
    has_tests = _has_top_level_key(text, "tests")
    # A suite with a typo in one of these two keys still has steps, unlike most files that have only `tests:`.
    has_steps = _has_key(text, "steps")
    return sum([has_part, has_tests, has_steps]) < 2


def _read_text(file: Path) -> str:
    """Return a file's text up to the size limit of a suite.

    Raises:
        SuiteError: It is not a regular file, or cannot be read.
    """
    data = read_bytes(file)
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return data.decode("utf-16" if is_utf16 else "utf-8-sig", errors="replace")


def _has_top_level_key(text: str, key: str) -> bool:
    """Whether a key is as far left as the document's first line. If that line begins with ``{``, any place counts."""
    first_line = re.search(r"^( *)(?:--- +)?(?!---)([^\s#%])", text, re.MULTILINE)
    if first_line is None:
        return False
    indentation, first_character = first_line.groups()
    if first_character == "{":
        return _has_key(text, key)
    return re.search(rf"^{indentation}[\"']?{key}[\"']? *:", text, re.MULTILINE) is not None


def _has_key(text: str, key_pattern: str) -> bool:
    """Whether any mapping has a key, in block style or in flow style."""
    return re.search(rf"(?:^|[{{,]) *[\"']?{key_pattern}[\"']? *:", text, re.MULTILINE) is not None
