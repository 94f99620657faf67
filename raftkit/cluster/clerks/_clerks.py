"""The clerks of one test: starts their calls, waits for them, and checks the service by what they saw.

Calls go through clerks in either data model, and are recorded in the trace and in a history.
"""

from collections.abc import Callable, Sequence
from dataclasses import replace
from enum import StrEnum
from random import Random
from typing import Any

import msgspec

from raftkit.cluster import Cluster, ClusterTask
from raftkit.cluster.clerks._every_server import GetState, ServerTour
from raftkit.cluster.clients import history_failure, search_history
from raftkit.contract import DataModel
from raftkit.errors import RunFailed
from raftkit.linearizability import (
    MAYBE,
    OK,
    Action,
    Counterexample,
    Kind,
    Operation,
    Outcome,
    Register,
    Result,
    VersionedResult,
    check_versions,
    describe_action,
)
from raftkit.model import MS, SECOND, US, seconds
from raftkit.model.evidence import Evidence
from raftkit.simulator import random_stream
from raftkit.support.text import pluralize, short_repr
from raftkit.trace import OperationCalled, OperationReturned, decode_for_display

MISSING_KEY = "missing"
UNREACHED_VERSION = 1_000_000
PATIENCE_NS = 20 * SECOND
"""How long a call may take without faults: a few elections, and a clerk's timeout at each server."""
LOOK_NS = 10 * MS
QUIET_NS = 2 * SECOND
WRITE_EVERY_NS = 200 * MS
"""After a test has waited ``QUIET_NS`` for a call, another clerk writes this often. The lab allows a handler to wait
until another command takes its index."""
STATE_FACTOR = 8
"""The lab's bound on the saved state, in times of the limit that the service is given."""
TRIM_NS = 5 * SECOND
"""How long servers may take to catch up and to trim their logs."""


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


MIX = {CallKind.GET: 40, CallKind.APPEND: 50, CallKind.PUT: 5, CallKind.REFUSED: 5}


class Clerks:
    """The clerks of a cluster, numbered from 0. Steps cannot use the last one: it makes the calls of the checks."""

    def __init__(self, cluster: Cluster, model: DataModel, seed: str) -> None:
        self._cluster = cluster
        self._seed = seed
        self._calls = Calls(cluster, model)
        self._tasks: dict[int, ClusterTask] = {}
        self._is_stopping = False
        self._rounds = 0
        self._judged = -1
        self.count = cluster.options.clerks - 1

    def is_busy(self, clerk: int) -> bool:
        """Whether a clerk has work; it makes one call at a time."""
        return clerk in self._tasks and not self._tasks[clerk].done

    def call(self, clerk: int, kind: CallKind, key: str, *, wait: bool, size: int = 0) -> None:
        """Make one call through an idle clerk.

        Raises:
            RunFailed: It does not return in time.
        """
        self._begin(clerk, self._calls.make, clerk, kind, key, size)
        if wait:
            self._wait([clerk], writer=0 if clerk == self.count else self.count)

    def start(self, clerks: Sequence[int], keys: int, pause_ns: tuple[int, int]) -> None:
        """Let idle clerks make random calls until :meth:`check`."""
        self._rounds += 1
        for clerk in clerks:
            rng = random_stream(f"{self._seed}/clerk {clerk}/{self._rounds}")
            self._begin(clerk, self._work, clerk, keys, pause_ns, rng)

    def limit(self, clerk: int, servers: Sequence[int]) -> None:
        """Let a clerk reach only these servers."""
        self._cluster.network.limit(self._cluster.n + clerk, servers)

    def check(self, snapshot_bytes: int | None) -> None:
        """Stop the clerks of a cluster without faults. Check that calls return, the sizes, and the value of each key.

        Raises:
            RunFailed: A check has failed.
        """
        for clerk in range(self.count):
            self.limit(clerk, range(self._cluster.n))
        self._is_stopping = True
        self._wait(range(self.count), writer=self.count)
        self._wait([self.count], writer=None)
        self._is_stopping = False
        self.judge()
        self._check_sizes(snapshot_bytes)
        self._read_all()

    def check_every_server(self, get_state: GetState) -> None:
        """After :meth:`check`, read each key at each server. A server that does not become leader gets a warning.

        Raises:
            RunFailed: A call does not return, or the history is not linearizable.
        """

        def write() -> None:
            if not self.is_busy(0):
                self.call(0, CallKind.PUT, "other", wait=False)

        for server in ServerTour(self._cluster, get_state, write, self._read_all).run():
            self._cluster.warn(f"the state of server {server} was not read, because it did not become leader")
        self._wait([0], writer=self.count)
        self.judge()

    def _read_all(self) -> None:
        for key in list(self._calls.versions):
            self.call(self.count, CallKind.GET, key, wait=True)
        self._wait([0], writer=None)
        self.judge()

    def judge(self) -> None:
        """Check that the history so far is linearizable. Open calls may or may not have taken effect.

        Raises:
            RunFailed: It is not, or the search has not finished.
        """
        history = self._calls.history
        answered = sum(each.returned_ns is not None for each in history)
        if answered == self._judged:
            return
        self._judged = answered
        found = check_versions(history) if self._calls.has_versions else search_history(history, Register())
        if found is not None:
            raise not_linearizable(found, history)

    def _begin(self, clerk: int, work: Callable[..., None], *args: object) -> None:
        assert not self.is_busy(clerk)
        self._tasks[clerk] = self._cluster.spawn(work, *args, name=f"clerk {clerk}")

    def _work(self, clerk: int, keys: int, pause_ns: tuple[int, int], rng: Random) -> None:
        while True:
            self._cluster.sleep(rng.randint(*pause_ns))
            if self._is_stopping:
                return
            # A request that follows another at once finds the servers still busy with the first.
            for kind in rng.choices(list(MIX), list(MIX.values()), k=rng.choice((1, 1, 2, 3))):
                key = f"k{rng.randrange(keys)}"
                if kind is CallKind.REFUSED and not self._calls.versions.get(key):
                    kind = CallKind.GET
                if not self._is_stopping:
                    self._calls.make(clerk, kind, key)

    def _wait(self, clerks: Sequence[int], *, writer: int | None) -> None:
        """Wait until these clerks are idle. If that takes long, ``writer`` makes writes meanwhile."""
        cluster, began_ns = self._cluster, self._cluster.now_ns
        for clerk in clerks:
            while self.is_busy(clerk) and not self._tasks[clerk].join(WRITE_EVERY_NS):
                if cluster.now_ns >= max(began_ns, cluster.slowness.until_ns) + PATIENCE_NS:
                    self._check_overdue(clerks)
                if writer is not None and cluster.now_ns >= began_ns + QUIET_NS and not self.is_busy(writer):
                    self.call(writer, CallKind.PUT, "other", wait=False)

    def _check_overdue(self, clerks: Sequence[int]) -> None:
        history, now_ns = self._calls.history, self._cluster.now_ns
        numbers = [n for n, each in enumerate(history) if each.returned_ns is None and each.client in clerks]
        if numbers and history[numbers[0]].called_ns <= now_ns - PATIENCE_NS:
            self.judge()  # a wrong answer says more than a missing one
            raise never_returned(history, numbers, now_ns, PATIENCE_NS)

    def _check_sizes(self, snapshot_bytes: int | None) -> None:
        cluster, limit = self._cluster, self._cluster.options.max_state

        def largest(part: int) -> tuple[int, int]:
            server = max(range(cluster.n), key=lambda each: len(cluster.disk(each)[part]))
            return server, len(cluster.disk(server)[part])

        until_ns = cluster.now_ns + TRIM_NS
        while limit > 0 and cluster.largest_saved_state() > STATE_FACTOR * limit:
            if cluster.now_ns >= until_ns:
                server, size = largest(0)
                most = f"at most {STATE_FACTOR * limit:,}"
                raise RunFailed.of(
                    "ServiceStateTooLarge",
                    f"server {server} has saved {size:,} bytes of Raft state, but {most} are allowed",
                    expected=f"{most} bytes: the service takes a snapshot when the state nears the limit",
                    observed=f"{size:,} bytes, {TRIM_NS // SECOND} s after the last call has returned",
                    servers=[server],
                )
            cluster.sleep(LOOK_NS)
        if snapshot_bytes is not None and largest(1)[1] > snapshot_bytes:
            # The snapshot holds more than the keys and one record for each clerk.
            server, size = largest(1)
            raise RunFailed.of(
                "SnapshotTooLarge",
                f"server {server} has saved a snapshot of {size:,} bytes, but the limit is {snapshot_bytes:,}",
                expected=f"at most {snapshot_bytes:,} bytes for the few short keys and values of this test",
                observed=f"{size:,} bytes",
                servers=[server],
            )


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
