"""Makes calls through clerks, in either data model, and records them in the trace and in a history."""

from dataclasses import replace
from enum import StrEnum
from typing import Any

import msgspec

from raftkit.cluster import Cluster
from raftkit.contract import DataModel
from raftkit.errors import RunFailed
from raftkit.linearizability import MAYBE, OK, Action, Kind, Operation, Outcome, Result, VersionedResult
from raftkit.model import US
from raftkit.support.text import short_repr
from raftkit.trace import OperationCalled, OperationReturned, decode_for_display

MISSING_KEY = "missing"
UNREACHED_VERSION = 1_000_000


class CallKind(StrEnum):
    """What a test can ask for, whatever the data model is."""

    GET = "get"
    PUT = "put"
    APPEND = "append"  # with versions, a Put
    REFUSED = "refused"  # with versions, a Put with a wrong one; otherwise a Get of a missing key


class Calls:
    """The calls of one test.

    Attributes:
        history: All operations, by their numbers. One that has not returned has no ``returned_ns``.
        versions: For each key that a call has named, the highest version that an answer has shown.
    """

    def __init__(self, cluster: Cluster, model: DataModel) -> None:
        self._cluster = cluster
        self.has_versions = model is DataModel.VERSIONS
        self.history: list[Operation] = []
        self.versions: dict[str, int] = {}

    def make(self, clerk: int, kind: CallKind, key: str, size: int = 0) -> None:
        """Make a call, and wait until it returns. After a Put that may have failed, read the key's version.

        A value, or the name of the missing key, is padded to ``size`` characters.
        """
        result = self._run(clerk, self._action(clerk, kind, key, size))
        is_write = kind in (CallKind.PUT, CallKind.APPEND)
        if is_write and isinstance(result, VersionedResult) and result.error != OK:
            self._run(clerk, Action(Kind.GET, key))

    def _action(self, clerk: int, kind: CallKind, key: str, size: int) -> Action:
        version = self.versions.setdefault(key, 0)
        value = f"x{clerk}.{len(self.history)};".ljust(size, "-")  # no value is part of another
        if kind is CallKind.GET:
            return Action(Kind.GET, key)
        if not self.has_versions and kind is CallKind.REFUSED:
            return Action(Kind.GET, MISSING_KEY.ljust(size, "-"))
        if not self.has_versions:
            return Action(Kind(kind), key, value)
        if kind is CallKind.REFUSED:
            too_old = version > 0 and len(self.history) % 2 == 0
            return Action(
                Kind.PUT,
                key,
                value,
                str(version - 1 if too_old else UNREACHED_VERSION),
            )
        return Action(Kind.PUT, key, value, str(version))

    def _run(self, clerk: int, action: Action) -> Result:
        cluster, number = self._cluster, len(self.history)
        called = Operation(
            client=clerk, action=action, called_ns=cluster.now_ns, returned_ns=None, outcome=Outcome.INFO
        )
        self.history.append(called)
        cluster.trace.emit(
            OperationCalled(cluster.now_ns, clerk, number, action.kind, action.key, action.value, action.expected)
        )  # fmt: skip
        args: list[Any] = [action.key] if action.kind is Kind.GET else [action.key, action.value]
        cluster.network.begin_operation(cluster.n + clerk)
        answer = cluster.invoke(cluster.n + clerk, action.kind, *args, *map(int, action.expected.split()))
        assert answer is not None  # a clerk never crashes
        result = self._decode(clerk, action, answer)
        outcome, shown = Outcome.OK, result
        if isinstance(result, VersionedResult):
            is_get = action.kind is Kind.GET
            shown = (result.value, str(result.version), result.error) if is_get else result.error
            if result.error == OK:
                version = result.version if is_get else int(action.expected) + 1
                self.versions[action.key] = max(
                    self.versions[action.key], min(version, UNREACHED_VERSION - 1)
                )
            elif result.error == MAYBE and not is_get:
                outcome = Outcome.INFO
        self.history[number] = replace(called, returned_ns=cluster.now_ns, outcome=outcome, result=result)
        traced: Any = list(shown) if isinstance(shown, tuple) else shown
        cluster.trace.emit(OperationReturned(cluster.now_ns, clerk, number, outcome, traced))
        cluster.sleep(US)  # a call at this very moment would count as concurrent with this one
        return result

    def _decode(self, clerk: int, action: Action, answer: bytes) -> Result:
        decode = msgspec.msgpack.decode
        try:
            if not self.has_versions:
                return decode(answer, type=str) if action.kind is Kind.GET else None
            if action.kind is Kind.GET:
                value, version, error = decode(answer, type=tuple[str, int, str])
                return VersionedResult(error, value, version)
            return VersionedResult(decode(answer, type=str))
        except (msgspec.DecodeError, UnicodeDecodeError):
            raise RunFailed.of(
                "ContractBroken",
                f"{action.kind} of clerk {clerk} returned something that it cannot have stored",
                expected="the string that the test wrote",
                observed=short_repr(decode_for_display(answer)),
                advice="store and return values unchanged",
            ) from None
