"""The guard around all work that follows a stored verdict: explaining, shrinking and drawing."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

from raftkit.runner.repeating.one_version import SourceChanged
from raftkit.support.machine_faults import fault_of
from raftkit.support.text import sanitize_line, shorten

SEARCH_FOR_CAUSES = "the search for causes"
CHECKING = "the check of the runs that passed"
DRAWING = "drawing the timeline"
LONGEST_REASON = 200


@contextmanager
def after_verdict(work: str, warn: Callable[[str], None]) -> Iterator[None]:
    """Run a block that only adds to the report. Ctrl-C or an error ends the block with a warning, and nothing else.

    Args:
        work: What the block does, for the warning.
    """
    try:
        yield
    except KeyboardInterrupt:
        warn(f"{work} was interrupted; the tests' results are kept")
    except SourceChanged as change:
        warn(f"{work} was stopped, because {change}")
    except Exception as error:
        warn(failed_work(work, error))


def failed_work(work: str, error: Exception) -> str:
    """Return the warning about such work that has ended with an error."""
    fault = fault_of(error)
    why = fault.message if fault else f"{type(error).__name__}: {error}"
    return f"{work} failed (the tests' results are kept): {shorten(sanitize_line(why), LONGEST_REASON)}"
