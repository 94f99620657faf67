"""pytest imports a test file by its bare name, so two files with one name stop the collection of all tests."""

from collections import Counter
from pathlib import Path


def test_no_two_test_files_have_the_same_name() -> None:
    """Each of the two would pass when it is run alone."""
    names = Counter(file.name for file in Path(__file__).parents[1].rglob("test_*.py"))
    assert [name for name, count in names.items() if count > 1] == []
