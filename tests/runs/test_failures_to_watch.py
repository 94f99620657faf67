"""Of failures that look alike, only as many are watched as it takes to find a line."""

from raftkit.runs.failures_to_watch import grouped, in_rounds


def rounds(failures: str, with_line: str) -> list[list[str]]:
    """The letter of a failure is its symptom."""
    groups = grouped(failures.split(), lambda failure: failure[0])
    return list(in_rounds(groups, with_line.split().__contains__))


def test_the_first_of_each_symptom_is_enough_if_it_has_a_line():
    assert rounds("a1 b1 a2 a3 b2", with_line="a1 b1") == [["a1", "b1"]]


def test_without_a_line_the_next_one_is_tried():
    assert rounds("a1 b1 a2 a3 b2", with_line="a2 b1") == [["a1", "b1"], ["a2"]]


def test_a_bug_without_a_line_gets_three_tries():
    assert rounds("a1 a2 a3 a4 a5", with_line="") == [["a1"], ["a2"], ["a3"]]


def test_no_failures_are_no_work():
    assert rounds("", with_line="") == []
