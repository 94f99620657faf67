"""Clerks and the observed group, on a world whose service is a dictionary."""

from collections.abc import Callable
from typing import Any
from zlib import crc32

import msgspec
import pytest
from fake_world import FakeWorld, encode

from raftkit.cluster import Cluster, ClusterOptions, Simulation
from raftkit.cluster.clerks import CallKind, Clerks
from raftkit.cluster.raft_group import ObservedGroup, ServiceOptions
from raftkit.contract import DataModel
from raftkit.errors import RunFailed
from raftkit.model import MS, SECOND, Failure
from raftkit.trace import Applied, Event, OperationCalled, Restored, SnapshotTaken, Started, Trace
from raftkit.worlds.messages import Answer, ApplySeen, Invoke, Role, SnapshotSeen, StartSeen, ToWorld

WAITS = object()


class Bench(FakeWorld):
    """Three servers and two clerks. ``answer`` gives the result of each call."""

    def __init__(
        self, model: DataModel = DataModel.APPEND, *, max_state: int = 1000, loose: bool = False
    ) -> None:
        super().__init__()
        self.store: dict[str, Any] = {}
        self.waiting: list[Invoke] = []
        self.answer: Callable[..., Any] = (
            self.append_store if model is DataModel.APPEND else self.versioned_store
        )
        self.events: list[Event] = []
        trace = Trace()
        trace.subscribe(self.events.append)
        options = ClusterOptions(is_service=True, max_state=max_state, clerks=3)
        self.cluster = Cluster(Simulation(self, "1"), "1", trace, options)
        ObservedGroup(self.cluster, range(3), ServiceOptions(snapshots=max_state > 0, is_as_course=loose))
        self.clerks = Clerks(self.cluster, model, "1")

    def append_store(self, method: str, key: str, value: str = "") -> Any:
        self.store[key] = ("" if method == "put" else self.store.get(key, "")) + value
        return self.store[key] if method == "get" else None

    def versioned_store(self, method: str, key: str, value: str = "", version: int = 0) -> Any:
        held = self.store.get(key, ("", 0))
        if method == "get":
            return [*held, "OK" if held[1] else "ErrNoKey"]
        if version != held[1]:
            return "ErrVersion" if held[1] else "ErrNoKey"
        self.store[key] = value, version + 1
        return "OK"

    def _take(self, message: ToWorld) -> None:
        if not isinstance(message, Invoke):
            super()._take(message)
        elif (result := self.answer(message.method, *msgspec.msgpack.decode(message.args))) is WAITS:
            self.waiting.append(message)
        else:
            self.say(Answer(message.call, message.server, encode(result)))

    def report(self, *outputs: Any) -> None:
        self.outputs += outputs
        self.cluster.sleep(MS)

    def run(self, *steps: Callable[[], Any]) -> Failure | None:
        def main() -> None:
            self.cluster.boot()
            for step in steps:
                step()

        try:
            self.cluster.simulation.run(main, limit_ns=100 * SECOND)
        except RunFailed as error:
            return error.failure
        finally:
            self.cluster.simulation.close()
        return None

    def kind_after(self, *steps: Callable[[], Any]) -> str:
        failure = self.run(*steps)
        return "" if failure is None else failure.kind

    def of(self, kind: type) -> list[Any]:
        return [event for event in self.events if type(event) is kind]

    def put(self, *, wait: bool = True) -> None:
        self.clerks.call(0, CallKind.PUT, "k", wait=wait)

    def check(self) -> None:
        self.clerks.check(None)


@pytest.mark.parametrize("model", DataModel)
def test_random_calls_on_a_correct_store_pass(model: DataModel) -> None:
    bench = Bench(model)
    start = lambda: bench.clerks.start([0, 1], 2, (MS, 5 * MS))  # noqa: E731
    assert bench.run(start, lambda: bench.cluster.sleep(100 * MS), bench.check) is None
    assert [each.role for each in bench.created] == [Role.KV_SERVER] * 3 + [Role.CLERK] * 3
    values = [each.value for each in bench.of(OperationCalled) if each.value]
    assert len(values) == len(set(values)) > 20


@pytest.mark.parametrize("model", DataModel)
def test_the_last_reads_find_a_lost_write(model: DataModel) -> None:
    bench = Bench(model)
    failure = bench.run(bench.put, bench.store.clear, bench.check)
    assert failure is not None
    assert (failure.kind, failure.any_evidence.operations) == ("NotLinearizable", (1, 0))
    assert failure.summary.startswith("clerk 2 ")


@pytest.mark.parametrize(("error", "kind"), [("ErrMaybe", ""), ("ErrVersion", "NotLinearizable")])
def test_only_err_maybe_may_follow_a_put_that_took_effect(error: str, kind: str) -> None:
    bench = Bench(DataModel.VERSIONS)
    bench.answer = lambda method, *args: (bench.versioned_store(method, *args), error)[method == "put"]
    assert bench.kind_after(bench.put, bench.check) == kind


def test_an_answer_of_the_other_data_model_breaks_the_contract() -> None:
    bench = Bench(DataModel.VERSIONS)
    bench.answer = lambda *_: None
    assert bench.kind_after(bench.put) == "ContractBroken"


@pytest.mark.parametrize("wait", [True, False])
def test_a_call_that_never_returns_fails(wait: bool) -> None:
    bench = Bench()
    bench.answer = lambda method, key, *rest: WAITS if key == "k" else None
    failure = bench.run(lambda: bench.put(wait=wait), bench.check)
    assert failure is not None
    assert (failure.kind, failure.any_evidence.operations) == ("CallNeverReturned", (0,))
    assert 20 * SECOND <= bench.cluster.now_ns < 21 * SECOND


def test_a_handler_may_wait_until_another_command_comes() -> None:
    bench = Bench()

    def answer(method: str, key: str, value: str = "") -> Any:
        result = bench.append_store(method, key, value)
        while bench.waiting:
            call = bench.waiting.pop()
            bench.say(Answer(call.call, call.server, encode(None)))
        return WAITS if (method, key) == ("put", "k") else result

    bench.answer = answer
    assert bench.run(lambda: bench.put(wait=False), bench.check) is None


@pytest.mark.parametrize(
    ("max_state", "state", "snapshot", "kind"),
    [(1000, 8000, 500, ""), (1000, 8001, 1, "ServiceStateTooLarge"), (-1, 9000, 0, ""), (1000, 1, 501, "SnapshotTooLarge")],
)  # fmt: skip
def test_saved_sizes_are_bounded(max_state: int, state: int, snapshot: int, kind: str) -> None:
    bench = Bench(max_state=max_state)
    save = lambda: bench.save(1, bytes(state), bytes(snapshot))  # noqa: E731
    assert bench.kind_after(save, bench.put, lambda: bench.clerks.check(500)) == kind


def taken(index: int, snapshot: bytes) -> SnapshotSeen:
    return SnapshotSeen(0, 1, index, len(snapshot), crc32(snapshot))


def applied(index: int, command: str = "", *, server: int = 0, life: int = 1) -> ApplySeen:
    return ApplySeen(server, life, index, encode(command or f"c{index}"))


def installed(index: int) -> ApplySeen:
    return ApplySeen(0, 1, index, snapshot_size=10, term=1)


@pytest.mark.parametrize(
    ("reports", "kind", "kind_until_2021"),
    [
        ([applied(1), installed(5), applied(6), installed(6)], "", ""),
        ([applied(1), applied(3)], "AppliedOutOfOrder", "AppliedOutOfOrder"),
        ([applied(1), applied(1)], "AppliedOutOfOrder", ""),
        ([applied(1), applied(2), installed(1), applied(3)], "SnapshotWentBack", ""),
        (
            [applied(1), applied(1, "other", server=1)],
            "StateMachineSafetyViolated",
            "StateMachineSafetyViolated",
        ),
        ([applied(1), taken(2, bytes(10))], "SnapshotAhead", "SnapshotAhead"),
    ],
)
def test_what_a_service_takes_is_checked(reports: list[Any], kind: str, kind_until_2021: str) -> None:
    strict, loose = Bench(), Bench(loose=True)
    assert strict.kind_after(lambda: strict.report(*reports)) == kind
    assert loose.kind_after(lambda: loose.report(*reports)) == kind_until_2021


def test_a_snapshot_without_a_limit_fails() -> None:
    bench = Bench(max_state=-1)
    assert bench.kind_after(lambda: bench.report(applied(1), taken(1, bytes(10)))) == "UnwantedSnapshot"


def test_refused_starts_and_repeated_snapshots_are_not_recorded() -> None:
    bench = Bench()
    refused, accepted = (StartSeen(0, 1, encode("c1"), 1, 1, each) for each in (False, True))
    snapshot = taken(1, bytes(10))
    assert bench.run(lambda: bench.report(refused, refused, applied(1), accepted, snapshot, snapshot)) is None
    assert [len(bench.of(kind)) for kind in (Started, Applied, SnapshotTaken)] == [1, 1, 1]


@pytest.mark.parametrize(
    ("saved", "first", "restored"),
    [
        (b"a", 2, 1),
        (b"a", 4, 3),
        (b"a", 3, None),
        (b"a", 1, None),
        (b"b", 3, 2),
        (b"b", 2, None),
        (b"c", 3, 2),
    ],
)
def test_after_a_restart_commands_follow_the_saved_snapshot(
    saved: bytes, first: int, restored: int | None
) -> None:
    """The snapshots of indexes 1 and 3 are equal, and all have one size. A Raft that saves `c` has changed the bytes."""
    bench = Bench()
    reports = [
        each for index in (1, 2, 3) for each in (applied(index), taken(index, b"a" if index % 2 else b"b"))
    ]
    kind = bench.kind_after(
        lambda: bench.save(0, b"state", saved),
        lambda: bench.report(*reports),
        lambda: bench.cluster.restart(0),
        lambda: bench.report(applied(first, life=2)),
    )
    assert kind == ("AppliedOutOfOrder" if restored is None else "")
    assert restored is None or [each.index for each in bench.of(Restored)] == [restored]
