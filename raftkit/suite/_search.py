"""Finds the suites in a folder, and leaves its other YAML files alone."""

import re
from pathlib import Path

from raftkit.errors import SuiteError
from raftkit.suite._step import STEPS
from raftkit.suite._yaml_nodes import Mapping, Scalar, Sequence, YamlNode, parse_document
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


def has_test_with_steps(text: str) -> bool:
    """Whether YAML has raftkit's steps at the depth at which a suite has them, however the keys above are spelt.

    A similar spelling would prove too little: other tools have keys such as ``port``, ``services`` and ``step``.
    """
    try:
        document = parse_document(text.encode(), "")
    except SuiteError:
        return False
    for section in _values(document):
        for test in _values(section):
            match test:
                case Mapping(entries={"servers": (_, Sequence() | Mapping())}):
                    continue  # a tool for deployment names its servers, and may also `start` and `restart` them
            if any(map(_is_list_of_steps, _values(test))):
                return True
    return False


def _values(node: YamlNode) -> list[YamlNode]:
    return [value for _, value in node.entries.values()] if isinstance(node, Mapping) else []


def _is_list_of_steps(node: YamlNode) -> bool:
    """Most items are enough, because the name of a step may be misspelt, too."""
    if not isinstance(node, Sequence):
        return False
    step_count = 0
    for item in node.items:
        if isinstance(item, Scalar):
            step_count += item.text in STEPS
        elif isinstance(item, Mapping):
            step_count += not STEPS.keys().isdisjoint(item.entries)
    return step_count > len(node.items) / 2
