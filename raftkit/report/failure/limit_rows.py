"""The rows ``limit`` and ``seen`` of a failure that has exceeded a count, a size or a deadline.

They repeat the check's own ``expected`` and ``observed``. The headline cannot name the limit instead: it is the last
line of the trace, and recorded runs must keep their digests.
"""

import re

from raftkit.explain.server_names import short_server_names
from raftkit.model import Failure
from raftkit.model.failure_kinds import Trait, has_trait, is_overdue

_OTHER_DEADLINES = ("CallNeverReturned", "ReadNeverEnds", "ReadNotServed")
_END_OF_CLAUSE = re.compile(r"; | \(")


def limit_rows(failure: Failure, *, is_brief: bool = False) -> list[tuple[str, str]]:
    """Return the limit and what was measured, each with its label. Other failures have no such rows.

    Args:
        is_brief: Whether an excerpt needs the room. Each row then has only its first clause, so a check must put
            the number and the period there.
    """
    is_deadline = is_overdue(failure.kind) or failure.kind in _OTHER_DEADLINES
    if not failure.expected or not (is_deadline or has_trait(failure.kind, Trait.BUDGET)):
        return []
    limit = short_server_names(failure.expected)
    measured = short_server_names(failure.observed.strip().replace("\n", "; "))
    if not is_brief:
        return [("limit", limit), ("seen", measured)]
    if is_deadline:  # the headline says already that it has passed
        return [("limit", _first_clause(limit))]
    return [("limit", _first_clause(limit)), ("seen", _first_clause(measured))]


def _first_clause(text: str) -> str:
    return _END_OF_CLAUSE.split(text)[0]
