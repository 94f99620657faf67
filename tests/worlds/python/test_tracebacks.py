"""What a traceback shows of the line that raised."""

import pytest

from raftkit.worlds.python._tracebacks import describe_error


def test_the_line_that_raised_is_shown_with_its_numbers_and_sizes():
    """What a property or a strange class would say is left out: nothing of theirs runs for it."""

    class Log:
        __slots__ = ("base", "entries", "unset")

        def __init__(self):
            self.base, self.entries = 9, []

        @property
        def dangerous(self):
            raise AssertionError

    def look(log, index, text="x"):
        return log.entries[index - log.base], log.dangerous, log.unset, text, absent  # noqa: F821

    with pytest.raises(IndexError) as caught:
        look(Log(), 12)
    assert describe_error(caught.value)[1].splitlines()[-1] == (
        "    where 0 items in log.entries, index = 12, log.base = 9"
    )
    exception = describe_error(caught.value)[2]
    assert exception.message == "list index out of range"


def test_a_line_without_numbers_is_shown_as_it_is():
    def look(text):
        return text.absent

    with pytest.raises(AttributeError) as caught:
        look("x")
    assert describe_error(caught.value)[1].splitlines()[-1] == "    return text.absent"
