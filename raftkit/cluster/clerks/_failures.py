"""What the checks of a key/value service say when they fail."""

from collections.abc import Sequence
from dataclasses import replace

from raftkit.cluster.clients import history_failure
from raftkit.errors import RunFailed
from raftkit.linearizability import Counterexample, Operation, describe_action
from raftkit.model import SECOND, seconds
from raftkit.model.evidence import Evidence
from raftkit.support.text import pluralize


def not_linearizable(found: Counterexample, history: Sequence[Operation]) -> RunFailed:
    """No order explains some operations. The evidence begins with the impossible one."""
    numbers = {(each.client, each.called_ns): number for number, each in enumerate(history)}
    shown = dict.fromkeys(numbers[each.client, each.called_ns] for each in (found.blocked, *found.operations))
    failure = history_failure(found, caller="clerk")
    return RunFailed(replace(failure, evidence=replace(failure.any_evidence, operations=tuple(shown))))


def never_returned(history: Sequence[Operation], numbers: list[int], now_ns: int, limit_ns: int) -> RunFailed:
    """Some calls are still open; ``numbers`` begin with the oldest."""
    first = history[numbers[0]]
    since = [each for each in history if (each.returned_ns or 0) > now_ns - limit_ns // 2]
    return RunFailed.of(
        "CallNeverReturned",
        f"the call `{describe_action(first.action)}` of clerk {first.client} does not return "
        f"within {limit_ns // SECOND} s",
        expected=f"each call returns within {limit_ns // SECOND} s, if its clerk reaches a majority of the "
        "servers and those servers reach each other",
        observed=f"it was called at t={seconds(first.called_ns)}; in the last {limit_ns // 2 // SECOND} s, "
        f"{pluralize(len(since), 'other call') if since else 'no other call'} returned",
        evidence=Evidence(operations=tuple(numbers)),
    )
