"""Virtual time: its units, and how people read it."""

US = 1_000
MS = 1_000_000
SECOND = 1_000_000_000
"""Virtual time is an int of nanoseconds from 0; these are its units."""
LATE_INDEX_NS = 100 * MS
"""No thread is held up for so long: an index that is not applied by then has been skipped."""

PPM = 1_000_000
"""The drift of a clock is in parts per million."""
MOST_DRIFT_PPM = PPM // 2
"""The highest bound on the drift of clocks that a lease may declare."""

TIMEOUT_LENGTHS = {"shortest": 0.0, "middle": 0.5, "longest": 1.0}
"""Where in its range a timeout lies that raftkit has chosen."""


def seconds(ns: int) -> str:
    """Virtual time as people read it: ``2.314s``, to the microsecond when that says more."""
    whole, rest = divmod(ns, SECOND)
    decimals = f"{rest // US:06d}".rstrip("0")
    return f"{whole}.{decimals:0<3}s"
