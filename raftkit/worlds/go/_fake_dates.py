"""The date that Go's package ``log`` puts before a line. In virtual time, every run begins on the same day of 2009."""

import re

_FAKE_DATE = re.compile(
    r"2009/11/(?P<day>1[01]) (?P<hour>\d\d):(?P<minute>\d\d):(?P<second>\d\d)(?P<rest>\.\d+)? "
)
_FIRST_HOUR = 10 * 24 + 23
"""Virtual time begins on the 10th at 23:00, UTC."""


def without_fake_date(line: str) -> str:
    """Return a line for a trace, which has the time of each line already."""
    return _FAKE_DATE.sub("", line, count=1)


def with_virtual_times(text: str) -> str:
    """Return the output of a test with the virtual time in the place of each date: ``t=61s``, ``t=61.250000s``."""
    return _FAKE_DATE.sub(_virtual_time, text)


def _virtual_time(date: re.Match[str]) -> str:
    hours = int(date["day"]) * 24 + int(date["hour"]) - _FIRST_HOUR
    return f"t={(hours * 60 + int(date['minute'])) * 60 + int(date['second'])}{date['rest'] or ''}s "
