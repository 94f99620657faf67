"""A lab may print a snapshot as one word of a megabyte. Each pattern over its output takes linear time."""

import time
from pathlib import Path

import pytest

from raftkit.commands.grade.execution.evidence import own_paths
from raftkit.runner.gotest.single_run import NOT_KEPT, with_kept_names
from raftkit.runner.gotest.tracing import tracer

PATTERNS = {
    "comparing two runs": tracer.outline,
    "renaming pages": lambda text: with_kept_names(f"{text} /src/package/", {}),
    "a student's report": lambda text: own_paths(text, Path("/grades/evidence/a/submission")),
}


@pytest.mark.parametrize("unit", ["0", "a/", "a."])
@pytest.mark.parametrize("pattern", PATTERNS)
def test_a_long_word_takes_no_time(pattern, unit):
    """It takes some milliseconds. In quadratic time it takes more than ten seconds."""
    began = time.process_time()
    PATTERNS[pattern](unit * 100_000)
    assert time.process_time() - began < 1


def test_the_paths_of_pages_are_still_found():
    line = "info: wrote 0x12345678 to (/tmp/raftkit-a/run-b/src/package/1.html)"
    assert with_kept_names(line, {}) == f"info: wrote 0x12345678 to (history.html{NOT_KEPT})"
