"""Which answers a call may get, by the states that its key can have had during the call.

These states follow from the other calls alone. Where their order is open, every order counts, so a right answer is
never called wrong. Some wrong answers are missed, such as those of two Puts that both succeed at one version.
"""

from collections.abc import Iterator, Sequence
from itertools import permutations
from math import inf
from typing import NamedTuple

from raftkit.explain.service._operations import ClerkOperation, result_text, value_text
from raftkit.linearizability import MAYBE, OK

MOST_UNORDERED = 5
"""Writes whose orders are all tried: 5 have 326, counting those that leave some out."""
MOST_TOLD = 3
NO_KEY, WRONG_VERSION = "ErrNoKey", "ErrVersion"
MISSING = "did not exist"

_Allowed = tuple[str, list[object]]
"""What is known of the key, in words, and the results that this allows."""


class WrongAnswer(NamedTuple):
    """A call whose answer no order allows, with the text for a cause."""

    call: ClerkOperation
    text: str


def first_wrong_answer(on_key: Sequence[ClerkOperation]) -> WrongAnswer | None:
    """Return the first call to return whose answer fits no state that the key can have had."""
    for call in sorted((each for each in on_key if each.returned), key=_end):
        assert call.returned is not None
        result, kind = call.returned.result, call.called.kind
        if result is None or result == MAYBE or "…" in str(result):  # the trace cuts long values
            continue
        others = [each for each in on_key if each is not call and _begin(each) < _end(call)]
        has_versions = isinstance(result, list) or bool(call.called.expected)
        known = _with_versions(call, others) if has_versions else _without_versions(call, others)
        if isinstance(result, list) and result[-1] != OK:
            result = result[-1]  # the value and the version beside an error mean nothing
        if known is None or not known[1] or result in known[1]:
            continue
        answers = list(dict.fromkeys(map(_text, known[1])))
        right = " or ".join(answers[:MOST_TOLD]) + (" or the like" if len(answers) > MOST_TOLD else "")
        text = f"{call} returned {_text(result)}. {call.called.key} {known[0]}"
        text += f", so this {kind.title()} must return {right}"
        return WrongAnswer(call, text)
    return None


def _with_versions(call: ClerkOperation, others: Sequence[ClerkOperation]) -> _Allowed:
    """The version is at least what earlier answers have shown, and at most what the other Puts can have made."""
    makers: dict[int, list[ClerkOperation]] = {}
    for put in others:
        is_refused = put.returned and _end(put) < _end(call) and put.returned.result not in (OK, MAYBE)
        if put.called.expected and not is_refused:
            makers.setdefault(int(put.called.expected) + 1, []).append(put)
    earlier = [each for each in others if each.ended_before(call.called)]
    lowest = highest = max(map(_shown_version, earlier), default=0)
    while highest + 1 in makers:
        highest += 1
    results: list[object] = []
    for version in range(lowest, highest + 1):
        if call.called.expected:
            results.append(
                OK if int(call.called.expected) == version else WRONG_VERSION if version else NO_KEY
            )
        elif version == 0:
            results.append(NO_KEY)
        else:
            puts = makers.get(version, [])
            done = [put for put in puts if put in earlier and _shown_version(put)]
            results += [[put.called.value, str(version), OK] for put in done or puts]
    if lowest < highest:
        return f"had a version from {lowest} to {highest}", results
    return f"had version {lowest}" if lowest else MISSING, results


def _shown_version(call: ClerkOperation) -> int:
    match call.returned and call.returned.result:
        case "OK":
            return int(call.called.expected) + 1
        case [_, str(version), "OK"]:
            return int(version)
    return 0


def _without_versions(read: ClerkOperation, others: Sequence[ClerkOperation]) -> _Allowed | None:
    """The value is that of the last Get or Put beside which no write ran, after the later writes in any order."""
    writes = [each for each in others if each.called.value]
    value, since, text = "", 0.0, "had never been written"
    for each in reversed(others):
        beside = (write for write in writes if _begin(write) < _end(each) and _begin(each) < _end(write))
        if each.called.kind != "append" and each.ended_before(read.called) and set(beside) <= {each}:
            value, since = each.called.value or each.value_read, _end(each)
            text = f"was {value_text(value)} after {each}"
            break
    later = [each for each in writes if _begin(each) > since]
    if len(later) > MOST_UNORDERED or any("…" in text for text in (value, *(e.called.value for e in later))):
        return None
    if later:
        text = f"{text if since else 'was empty at first'}, and got {' and '.join(each.call for each in later)} since"
    return text, [*_values(value, later, {each for each in later if each.ended_before(read.called)})]


def _values(first: str, writes: Sequence[ClerkOperation], done: set[ClerkOperation]) -> Iterator[str]:
    """Yield the value after each possible order of writes. Only those that are not ``done`` may be left out."""
    for count in range(len(done), len(writes) + 1):
        for order in permutations(writes, count):
            is_possible = not any(
                b.ended_before(a.called) for at, a in enumerate(order) for b in order[at + 1 :]
            )
            if is_possible and done.issubset(order):
                value = first
                for write in order:
                    value = write.called.value if write.called.kind == "put" else value + write.called.value
                yield value


def _text(result: object) -> str:
    return str(result) if result in (OK, NO_KEY, WRONG_VERSION) else result_text(result)


def _begin(call: ClerkOperation) -> int:
    return call.history.line(call.called)


def _end(call: ClerkOperation) -> float:
    return call.history.line(call.returned) if call.returned else inf
