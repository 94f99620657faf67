"""What the runner child's heartbeat thread reads of the running test.

The code that builds a test's kernel sets these functions. The child resets them when the test has ended.
"""

from collections.abc import Callable


def standstill() -> int:
    """Say that nothing moves, as is true while no kernel runs."""
    return 0


progress: Callable[[], int] = standstill
"""A number that grows with each scheduling step; cheap, and safe at any moment."""

harness: Callable[[], list[object]] = list
"""The objects from which all memory of the harness can be reached."""
