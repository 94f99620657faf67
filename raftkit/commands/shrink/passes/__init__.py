"""All cuts, in the order in which they are tried: cheap and large ones first."""

from collections.abc import Callable, Iterator
from typing import TypeAlias

from raftkit.commands.shrink.passes import _inline, _reduce, _remove
from raftkit.commands.shrink.search import Candidate
from raftkit.commands.shrink.size import size
from raftkit.commands.shrink.suite_tree import Tree, suite_text
from raftkit.errors import SuiteError
from raftkit.suite import load_suite

Cut: TypeAlias = Callable[[Candidate], Iterator[Tree]]

CUTS: dict[str, Cut] = {
    "steps after the failure": _remove.after_the_failure,
    "requirements": _remove.remove_requirements,
    "faults": _remove.faults,
    "sleeps": _reduce.sleeps,
    "rounds": _reduce.counts,
    "steps": _remove.steps,
    "servers": _reduce.servers,
    "nested steps": _inline.inline_steps,
    "loops": _inline.unroll_loops,
    "network and snapshots": _reduce.network_and_service,
    "fields": _remove.fields,
    "ranges": _reduce.ranges,
    "times": _reduce.times,
    "pauses": _reduce.delays,
    "deviations": _reduce.deviations,
}
"""The cuts, named after what they reduce."""


def is_smaller(candidate: Tree, failing: Candidate) -> bool:
    """Whether a candidate is a valid suite, and smaller than the failing one."""
    return is_valid(candidate) and size(candidate) < size(failing.tree)


def is_valid(candidate: Tree) -> bool:
    """Whether the loader accepts a candidate."""
    try:
        load_suite("candidate.yaml", text=suite_text(candidate).encode())
    except SuiteError:
        return False
    return True
