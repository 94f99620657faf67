"""Finds the suites in a folder, and leaves its other YAML files alone."""

import re
from pathlib import Path

from raftkit.support.paths import RUNS
from raftkit.support.suite_files import has_key, has_suite_suffix, is_suite, read_beginning


def suites_below(folder: Path) -> list[Path]:
    """Return the suites in a folder and its subfolders, in the order of their paths."""
    suites = []
    for file in sorted(folder.rglob("*")):
        # Each stored failure has a copy of its suite.
        is_stored_copy = RUNS.parent.name in file.relative_to(folder).parts
        if not has_suite_suffix(file) or file.is_dir() or is_stored_copy:
            continue
        text = read_beginning(file)
        # A file that cannot be read may be a suite. The loader's error is better than tests that silently do not run.
        if text is None or is_suite(text, is_expected=True):
            suites.append(file)
    return suites


def suites_with_test(folder: Path, test: str) -> list[Path]:
    """Return the suites directly in a folder that seem to have a test, whose name may lack the prefix ``Test``."""
    suites = []
    for file in sorted(folder.glob("*")):
        if not has_suite_suffix(file):
            continue
        text = read_beginning(file) or ""
        if is_suite(text, is_expected=True) and has_key(text, f"(?i:(Test)?{re.escape(test)})"):
            suites.append(file)
    return suites
