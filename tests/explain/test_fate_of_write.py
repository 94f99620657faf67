"""A wrong value is explained from the write that it lacks or has twice."""

import pytest
from msgspec import structs
from stories import Story

from raftkit.cluster.clients import history_failure
from raftkit.explain.instrumented.service import with_service_fields
from raftkit.explain.value_text import difference
from raftkit.invariants.recording.records import Changed, PathRead, Recording, Took, Turn
from raftkit.linearizability import Action, Kind, Operation, Outcome, Register, check, excerpt
from raftkit.model import Basis, Blame, Failure, Layer
from raftkit.model.evidence import Evidence
from raftkit.report.failure.short_failure import cause_of
from raftkit.trace import OperationCalled, OperationReturned, ServerCreated
from raftkit.trace.history import RunHistory
from raftkit.worlds.python.recorder._service import _quoted_tail

BLAME = Blame(Layer.SERVICE, Basis.RULE, "")
PATH = 'values["k"]'


def text(*numbers: int) -> str:
    """The value after these Appends. Each is longer than the end that a recording keeps of a value."""
    return "".join(f"<the Append with the number {number}>" for number in numbers)


class Service(Story):
    """Servers that append to one key, with the recording of their fields. The Append n is at index n."""

    def __init__(self, servers: int = 3) -> None:
        super().__init__(servers)
        self.records: list = []
        self.calls = 0

    def record(self, server: int, *records: object) -> "Service":
        self.records += [Turn(server, 1, 1, self.now, len(self.events)), *records]
        return self

    def takes(self, server: int, index: int, value: str | None, number: int = 0) -> "Service":
        self.apply(server, index, text(number or index))
        change = [] if value is None else [Changed(PATH, _quoted_tail(value), ())]
        return self.record(server, Took(index, False), PathRead("seen[0]"), *change)

    def append(self, number: int, **values: str | None) -> "Service":
        self.add(OperationCalled(self.now, 0, self.calls, "append", "k", text(number), ""))
        for server, value in values.items():
            self.takes(int(server[1]), number, value)
        return self.returns(None)

    def returns(self, result: str | None) -> "Service":
        self.add(OperationReturned(self.now, 0, self.calls, "ok", result))
        self.calls += 1
        return self

    def installs(self, server: int, index: int, value: str) -> "Service":
        self.snapshot_applied(server, index)
        return self.record(server, Took(index, True), Changed(PATH, _quoted_tail(value), ()))

    def read(self, server: int, value: str, folder) -> Failure:
        self.add(OperationCalled(self.now, 0, self.calls, "get", "k", "", ""))
        self.answer(self.reply(self.deliver(self.send(3, server, "get")), value=value))
        self.returns(value)
        evidence = Evidence(operations=(self.calls - 1,))
        return self.with_fields(self.explained("NotLinearizable", evidence=evidence, blame=BLAME), folder)

    def with_fields(self, failure: Failure, folder) -> Failure:
        recording = Recording({}, [], self.records)
        return with_service_fields(failure, recording, RunHistory(self.events), folder / "trace.jsonl")


def facts(failure: Failure) -> list[str]:
    return [f"S{each.server} {each.name} {each.text.partition(' at t=')[0]}" for each in failure.fields]


def set_back() -> Service:
    """S0 loses the second Append by an old snapshot, and goes on for so long that the value's end looks right."""
    service = Service().append(1, S0=text(1), S1=text(1)).append(2, S0=text(1, 2), S1=text(1, 2))
    service.installs(0, 1, text(1))
    for last in range(3, 9):
        service.append(last, S0=text(1, *range(3, last + 1)))
    return service


@pytest.mark.parametrize("answering", [0, 2])
def test_a_lost_append_is_followed_to_the_old_snapshot_also_through_a_newer_one(answering, tmp_path):
    value = text(1, *range(3, 9))
    failure = set_back().compacts(0, 8).installs(2, 8, value).read(answering, value, tmp_path)
    told = failure.explanation
    assert told.cause == "write_missing"
    assert "number 2>'), which was committed at index 2" in told.broken_by
    assert "and then a snapshot that ends at index 1" in told.broken_by
    assert ("a snapshot from S0" in told.broken_by) == (answering == 2)
    assert facts(failure) == [
        f"S0 {PATH} lost that write by snapshot 1",
        f"S0 {PATH} had received it at index 2",
    ]
    assert told.call.text.count("number 1><the Append") == 2  # in the result, and in the reply


def test_an_append_that_was_left_out_comes_with_what_was_read_for_it(tmp_path):
    service = Service().append(1, S0=text(1)).append(2, S0=None).append(3, S0=text(1, 3))
    failure = service.read(0, text(1, 3), tmp_path)
    assert facts(failure) == ["S0 seen[0] absent", f"S0 {PATH} did not change at index 2"]
    assert "snapshot" not in failure.explanation.broken_by


def test_a_snapshot_that_lacks_what_it_covers_is_named(tmp_path):
    service = Service().append(1, S0=text(1)).append(2, S0=text(1, 2)).installs(1, 2, text(1))
    assert facts(service.read(1, text(1), tmp_path)) == [
        f"S1 {PATH} was set without that write by snapshot 2"
    ]


@pytest.mark.parametrize("index", [1, 3], ids=["the same index", "a retry"])
def test_a_doubled_append_is_shown_where_it_was_added_again(index, tmp_path):
    service = Service().append(1, S0=text(1)).append(2, S0=text(1, 2)).takes(0, index, text(1, 2, 1), 1)
    failure = service.read(0, text(1, 2, 1), tmp_path)
    assert facts(failure) == ["S0 seen[0] absent", f"S0 {PATH} got that write again at index {index}"]


@pytest.mark.parametrize("is_later", [False, True])
def test_a_restart_from_a_snapshot_is_named_only_if_it_follows_the_lost_write(is_later, tmp_path):
    service = Service().append(1, S0=text(1))
    if is_later:
        service.append(2, S0=text(1, 2))
    service.add(ServerCreated(service.now, 0, 1, 10, 10))
    service.append(3 if is_later else 2, S0=text(1, 2))
    assert (
        "snapshot" in service.read(0, text(1, 3) if is_later else text(1), tmp_path).explanation.broken_by
    ) is is_later


def test_a_late_snapshot_is_named_by_its_request_if_the_trace_shows_no_others(tmp_path):
    service = Service().append(1, S0=text(1)).append(2, S0=text(1, 2))
    request = service.send(1, 0, "install_snapshot", term=1, last_included_index=1, last_included_term=1)
    service.reply(service.deliver(request), term=1)
    assert "was sent a snapshot up to index 1" in service.read(0, text(1), tmp_path).explanation.broken_by


def test_no_field_is_said_to_have_lost_a_write_that_it_still_has(tmp_path):
    service = Service().append(1, S0=text(1)).append(2, S0=text(1, 2))
    failure = service.read(0, text(1), tmp_path)
    assert (failure.explanation.cause, facts(failure)) == ("write_missing", [])


@pytest.mark.parametrize("is_deleted", [False, True])
def test_too_large_snapshots_get_their_sizes_and_the_keys_that_two_groups_hold(is_deleted, tmp_path):
    service = Service(4)
    service.events[0] = structs.replace(service.events[0], groups=[("old", 2), ("new", 2)])
    service.append(1, S0=text(1), S2=text(1))
    for server, size in enumerate([9000, 9100, 50, 50]):
        service.saves(server, 7, size).saves(server, 20)
    if is_deleted:
        service.record(0, Changed(PATH, "absent", ()))
    failure = service.with_fields(service.explained("SnapshotTooLarge", servers=(1,), blame=BLAME), tmp_path)
    label, told = cause_of(failure)
    assert label == "seen"
    assert "9,000 to 9,100 bytes on S0 and S1 of old; 50 on S2 and S3 of new" in told
    assert facts(failure) == ["S0 values has 1 key that new also has"] * (not is_deleted)


@pytest.mark.parametrize(
    ("read", "shown"), [((1, *range(3, 9)), "number 1><the Append with the num"), (range(1, 8), "number 7>,")]
)
def test_a_headline_shows_the_place_of_a_lost_append(read, shown):
    def call(at: int, action: Action, result: str | None = None) -> Operation:
        times = {"called_ns": 2 * at, "returned_ns": 2 * at + 1}
        return Operation(client=0, action=action, outcome=Outcome.OK, result=result, **times)

    history = [call(number, Action(Kind.APPEND, "k", text(number))) for number in range(1, 9)]
    found = check([*history, call(9, Action(Kind.GET, "k"), text(*read))], Register()).counterexample
    failure = history_failure(found)
    assert shown in failure.summary


@pytest.mark.parametrize(
    ("place", "shown"), [(None, "…456789"), (0, "012345…"), (4, "…234567…"), (10, "…456789")]
)
def test_an_excerpt_has_a_third_before_its_place(place, shown):
    assert excerpt("0123456789", 6, place) == shown
    assert excerpt("012", 6, place) == "012"


def test_two_long_commands_are_shown_where_they_differ():
    one, other = difference({"v": f"{'x' * 500}1"}, {"v": f"{'x' * 500}2"}).split(", then ")
    assert (one[-2:], other[-2:]) == ("x1", "x2")
