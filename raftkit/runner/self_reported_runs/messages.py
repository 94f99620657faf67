"""What the runner child and the process of a whole run say to each other."""

from dataclasses import dataclass
from typing import Annotated

import msgspec

from raftkit.model import NotJudged
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.learn_fields import Lessons
from raftkit.suite import Test

MOST_ANSWER_BYTES = 8192
_Count = Annotated[int, msgspec.Meta(ge=0, le=2**62)]


@dataclass(frozen=True, slots=True)
class ClaimOrder:
    """All that the process gets. It is pickled: the process trusts the runner child."""

    request: RunRequest
    test: Test
    lessons: Lessons


class Passed(msgspec.Struct, frozen=True, tag=True, forbid_unknown_fields=True):
    """The claim that the run has passed, with all that a grade says about it."""

    trace_digest: Annotated[str, msgspec.Meta(pattern=r"\A[0-9a-f]{64}\Z")]
    lab_ns: _Count
    not_judged: tuple[NotJudged, ...]


class NotPassed(msgspec.Struct, frozen=True, tag=True):
    """Any other end. It needs no details, because the run is then made in the usual way."""


class LessonMissing(msgspec.Struct, frozen=True, tag=True):
    """A message has unknown field names: the runner child must learn their meaning first."""


Answer = Passed | NotPassed | LessonMissing


def read_answer(data: bytes) -> Answer:
    """Return the answer in untrusted bytes. One that is too long or not valid claims nothing."""
    if len(data) > MOST_ANSWER_BYTES:
        return NotPassed()
    try:
        answer: Answer = msgspec.json.decode(data, type=Answer)
    except (msgspec.DecodeError, UnicodeDecodeError, RecursionError):
        return NotPassed()
    return answer
