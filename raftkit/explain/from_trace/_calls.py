"""Questions about a call that several finders ask."""

from collections.abc import Iterable

from raftkit.trace import Event
from raftkit.trace.calls import Call


def reaches(call: Call, index: int) -> bool:
    """Whether a request ends at an index or later. If it is accepted, the follower has the log up to there."""
    return (call.last_index or 0) >= index


def acknowledges(call: Call, index: int) -> bool:
    """Whether the follower has accepted a request that reaches an index. The reply may still have been lost."""
    return bool(call.is_accepted) and reaches(call, index)


def announces_commit(call: Call, index: int) -> bool:
    """Whether a request is known to say that an index is committed."""
    return (call.leader_commit or 0) >= index


def first_answers(calls: Iterable[Call]) -> dict[int, Event]:
    """Return by receiver the answer to the first of these calls that got one."""
    answers: dict[int, Event] = {}
    for call in calls:
        if call.answer:
            answers.setdefault(call.target, call.answer)
    return answers


def last_answers(calls: Iterable[Call]) -> dict[int, Event]:
    """Return by receiver the answer to the last of these calls that got one."""
    return {call.target: call.answer for call in calls if call.answer}
