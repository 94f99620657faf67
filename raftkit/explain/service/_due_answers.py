"""Which answers a call may get, by the states that its key can have had during the call.

These states follow from the other calls alone. Where their order is open, every order counts, so a right answer is
never called wrong. Some wrong answers are missed, such as those of two Puts that both succeed at one version.
"""

from collections.abc import Iterator, Sequence
from itertools import combinations, permutations
from math import inf
from typing import NamedTuple

from raftkit.explain.service._operations import ClerkOperation, result_text, value_text
from raftkit.linearizability import MAYBE, OK, first_difference

MOST_UNORDERED = 5
"""Writes whose orders are all tried: 5 have 326, counting those that leave some out."""
MOST_TOLD = 3
NO_KEY, WRONG_VERSION = "ErrNoKey", "ErrVersion"
MISSING = "did not exist"


class _Allowed(NamedTuple):
    """What is known of the key, in words, and the results that this allows."""

    key_text: str
    results: list[object]


class WrongAnswer(NamedTuple):
    """A call whose answer no order allows, with the text for a cause."""

    call: ClerkOperation
    text: str


def first_wrong_answer(on_key: Sequence[ClerkOperation]) -> WrongAnswer | None:
    """Return the first call to return whose answer fits no state that the key can have had."""
    for call in sorted(filter(_has_definite_answer, on_key), key=_end):
        assert call.returned is not None
        result = call.returned.result
        others = [each for each in on_key if each is not call and _begin(each) < _end(call)]
        has_versions = isinstance(result, list) or bool(call.called.expected)
        allowed = _with_versions(call, others) if has_versions else _without_versions(call, others)
        answer = _without_idle_fields(result)
        if allowed and allowed.results and answer not in allowed.results:
            return WrongAnswer(call, _wrong_answer_text(call, answer, allowed))
    return None


def _has_definite_answer(call: ClerkOperation) -> bool:
    """Whether a call has returned something that can be wrong, and the trace has not cut that as too long."""
    result = call.returned.result if call.returned else None
    return result is not None and result != MAYBE and "…" not in str(result)


def _without_idle_fields(result: object) -> object:
    """Return only the error of a Get that has failed: the value and the version beside it mean nothing."""
    return result[-1] if isinstance(result, list) and result[-1] != OK else result


# -- keys with versions: a Put names the version that it expects, and makes the next one ---------


def _with_versions(call: ClerkOperation, others: Sequence[ClerkOperation]) -> _Allowed:
    """Return the answers that a call may get at any version that its key can have had.

    That version is at least what earlier answers have shown, and at most what the other Puts can have made.
    """
    makers = _makers_by_version(call, others)
    earlier = [each for each in others if each.ended_before(call.called)]
    lowest = highest = max(map(_shown_version, earlier), default=0)
    while highest + 1 in makers:
        highest += 1
    results: list[object] = []
    for version in range(lowest, highest + 1):
        if call.called.expected:
            results.append(_answer_to_put(int(call.called.expected), version))
        else:
            results += _answers_to_get(version, makers.get(version, []), earlier)
    if lowest < highest:
        return _Allowed(f"had a version from {lowest} to {highest}", results)
    return _Allowed(f"had version {lowest}" if lowest else MISSING, results)


def _makers_by_version(
    call: ClerkOperation, others: Sequence[ClerkOperation]
) -> dict[int, list[ClerkOperation]]:
    """Return the Puts that may have made each version: all that were not known to be refused when a call returned."""
    makers: dict[int, list[ClerkOperation]] = {}
    for put in others:
        is_refused = put.returned and _end(put) < _end(call) and put.returned.result not in (OK, MAYBE)
        if put.called.expected and not is_refused:
            makers.setdefault(int(put.called.expected) + 1, []).append(put)
    return makers


def _answer_to_put(expected: int, version: int) -> str:
    """Return what a Put must answer if its key has this version. A key that does not exist has version 0."""
    if expected == version:
        return OK
    return WRONG_VERSION if version else NO_KEY


def _answers_to_get(
    version: int, makers: list[ClerkOperation], earlier: list[ClerkOperation]
) -> list[object]:
    """Return what a Get may answer at a version: the value of the Put that is known to have made it, or else of any."""
    if version == 0:
        return [NO_KEY]
    known = [put for put in makers if put in earlier and _shown_version(put)]
    return [[put.called.value, str(version), OK] for put in known or makers]


def _shown_version(call: ClerkOperation) -> int:
    """Return the version that a successful Put has made, or that a Get has read; 0 for any other answer."""
    match call.returned and call.returned.result:
        case "OK":
            return int(call.called.expected) + 1
        case [_, str(version), "OK"]:
            return int(version)
    return 0


# -- keys without versions: Put replaces the value, and Append adds to it -----------------------


def _without_versions(read: ClerkOperation, others: Sequence[ClerkOperation]) -> _Allowed | None:
    """Return the values that a Get may read: the last certain one, changed by the later writes in any possible order.

    Return None if there are too many such writes to try, or if the trace has cut one of the values.
    """
    writes = [each for each in others if each.called.value]
    certain = _last_certain_call(read, others, writes)
    value = (certain.called.value or certain.value_read) if certain else ""
    later = [each for each in writes if certain is None or _begin(each) > _end(certain)]
    is_cut = "…" in value + "".join(each.called.value for each in later)
    if len(later) > MOST_UNORDERED or is_cut:
        return None
    done = {each for each in later if each.ended_before(read.called)}
    return _Allowed(_key_text(certain, value, later), list(_values(value, later, done)))


def _last_certain_call(
    read: ClerkOperation, others: Sequence[ClerkOperation], writes: Sequence[ClerkOperation]
) -> ClerkOperation | None:
    """Return the last Get or Put before a read beside which no other write ran. After it, the value is certain."""
    for call in reversed(others):
        if call.called.kind == "append" or not call.ended_before(read.called):
            continue
        if not any(write is not call and _overlap(write, call) for write in writes):
            return call
    return None


def _overlap(one: ClerkOperation, other: ClerkOperation) -> bool:
    return _begin(one) < _end(other) and _begin(other) < _end(one)


def _values(first: str, writes: Sequence[ClerkOperation], done: set[ClerkOperation]) -> Iterator[str]:
    """Yield the value after each possible order of writes. Only those that are not ``done`` may be left out."""
    for count in range(len(done), len(writes) + 1):
        for order in permutations(writes, count):
            breaks_real_time = any(
                later.ended_before(earlier.called) for earlier, later in combinations(order, 2)
            )
            if done.issubset(order) and not breaks_real_time:
                value = first
                for write in order:
                    value = write.called.value if write.called.kind == "put" else value + write.called.value
                yield value


# -- wording -----------------------------------------------------------------------


def _key_text(certain: ClerkOperation | None, value: str, later: Sequence[ClerkOperation]) -> str:
    """Say what a key's last certain value was, and which writes it got since."""
    if certain is None and not later:
        return "had never been written"
    text = f"was {value_text(value)} after {certain}" if certain else "was empty at first"
    return f"{text}, and got {' and '.join(each.call for each in later)} since" if later else text


def _wrong_answer_text(call: ClerkOperation, result: object, allowed: _Allowed) -> str:
    """Say what a call returned, what is known of its key, and the first few answers that would be right."""
    values = (_value_in(each) for each in allowed.results)
    call.wrong_at = max(first_difference(_value_in(result), each) for each in values)
    answers = list(dict.fromkeys(_text(each, call.wrong_at) for each in allowed.results))
    right = " or ".join(answers[:MOST_TOLD]) + (" or similar" if len(answers) > MOST_TOLD else "")
    return (
        f"{call} returned {_text(result, call.wrong_at)}. According to the other calls' results, {call.called.key} "
        f"{allowed.key_text}, so this {call.called.kind.title()} must return {right}"
    )


def _value_in(result: object) -> str:
    return str(result[0] if isinstance(result, list) else result)


def _text(result: object, place: int) -> str:
    return str(result) if result in (OK, NO_KEY, WRONG_VERSION) else result_text(result, place)


def _begin(call: ClerkOperation) -> int:
    return call.history.line(call.called)


def _end(call: ClerkOperation) -> float:
    return call.history.line(call.returned) if call.returned else inf
