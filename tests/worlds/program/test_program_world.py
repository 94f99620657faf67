"""What a program says, line by line: what the harness hears of it, and what it is told when that is no part of the protocol."""

import json
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import msgspec
import pytest
from waiting import PATIENCE_SECONDS

from raftkit.errors import RunFailed
from raftkit.model import ChangeRule, InForce, Limits, OptionalParts, Result, Verdict
from raftkit.report.failure.short_failure import in_short
from raftkit.report.reported_result import ReportedResult
from raftkit.runner.child.watchdog import Watchdog
from raftkit.support.processes.crash_output import CrashOutput
from raftkit.worlds.messages import (
    Answer,
    ApplyMessage,
    CreateServer,
    Declared,
    DeliverReply,
    DeliverRequest,
    FailSave,
    FreezeServer,
    GetState,
    Invoke,
    LogLine,
    RpcReply,
    RpcRequest,
    SaveDone,
    SaveRefused,
    ServerRaised,
    SetClock,
    Snapshot,
    Start,
    ThawServer,
)
from raftkit.worlds.program import ProgramProcess, ProgramWorld
from raftkit.worlds.program._process import ended

MS = 1_000_000
FAR_NS = 1 << 50
LIMITS = Limits()
DONE = '{"type":"done"}'
SCRIPT = """#!/bin/sh
while read -r event; do
    echo "$event" >&2
    case "$event" in
%s
    esac
    echo '{"type":"done"}'
done
"""
Begin = Callable[..., ProgramWorld]


@pytest.fixture
def begin(tmp_path: Path) -> Iterator[Begin]:
    """Start server 1 of 3 as a program that writes these lines at these events, and let it begin."""
    worlds = []

    def begin(
        *,
        saved: tuple[bytes, bytes] = (b"", b""),
        text: str = "",
        voters: tuple[int, ...] | None = None,
        limits: Limits = LIMITS,
        **lines: str,
    ) -> ProgramWorld:
        program = tmp_path / "program"
        cases = "\n".join(f"    *'\"type\":\"{event}\"'*) echo '{line}' ;;" for event, line in lines.items())
        program.write_text(text or SCRIPT % cases)
        program.chmod(0o755)
        start = lambda: ProgramProcess(program, limits, lambda now, sample: Watchdog(limits, now, sample))  # noqa: E731
        worlds.append(world := ProgramWorld(start, seed=5))
        world.send(CreateServer(1, 1, 1, 3, *saved, voters=voters))
        return world

    yield begin
    for world in worlds:
        world.close()


def said(world: ProgramWorld, until_ns: int = 0) -> list[Any]:
    """What the harness hears up to a moment, but for what the program has logged."""
    return [output for output in everything(world, until_ns) if not isinstance(output, LogLine)]


def events(world: ProgramWorld, until_ns: int = 0) -> list[dict[str, Any]]:
    """What the program was told."""
    return [json.loads(each.text) for each in everything(world, until_ns) if isinstance(each, LogLine)]


def everything(world: ProgramWorld, until_ns: int) -> list[Any]:
    outputs = []
    while (idle := world.run_until(until_ns)).outputs:
        outputs += idle.outputs
    return outputs


def pack(value: Any) -> bytes:
    return msgspec.msgpack.encode(value)


def test_a_program_is_told_who_it_is_and_what_it_had_saved(begin: Begin) -> None:
    world = begin(saved=(b'{"term":4}', b"\x00\x01"))
    assert events(world) == [
        {
            "type": "init",
            "time": 0,
            "server": 1,
            "servers": 3,
            "seed": 5,
            "state": {"term": 4},
            "snapshot": "AAE=",
        }
    ]


def test_messages_go_out_and_their_replies_come_back_with_them(begin: Begin) -> None:
    world = begin(init='{"type":"send","to":2,"method":"vote","args":{"term": 1}}')
    request, answer = said(world)
    assert request == RpcRequest(1, 1, 1, 2, "vote", b'{"term": 1}', pack({"term": 1}))
    assert answer == Answer(1, 1, pack(None))
    world.send(DeliverReply(1, b"[true]"))
    expected = {"type": "reply", "time": 0, "from": 2, "method": "vote", "args": {"term": 1}, "reply": [True]}
    assert events(world) == [expected]


def test_nobody_tells_a_program_of_a_lost_message(begin: Begin) -> None:
    world = begin(init='{"type":"send","to":2,"method":"vote","args":1}')
    said(world)
    world.send(DeliverReply(1, None))
    assert everything(world, 0) == []


def test_a_request_is_answered_by_the_reply_that_follows_it(begin: Begin) -> None:
    world = begin(request='{"type":"reply","reply":{"ok":true}}')
    said(world)
    world.send(DeliverRequest(9, 0, 1, "vote", b"[]"))
    assert said(world) == [RpcReply(9, 1, 1, b'{"ok":true}', pack({"ok": True}))]


def test_commands_snapshots_and_state_are_handed_over(begin: Begin) -> None:
    world = begin(
        start='{"type":"save","state":[1]}\n{"type":"apply","index":3,"command":"x"}\n{"type":"answer","term":2,"leader":true,"index":3}',
        get_state='{"type":"answer","term":2,"leader":false}',
        snapshot='{"type":"save","state":2,"snapshot":"AAE="}\n{"type":"apply","index":3,"term":2,"snapshot":"AAE="}',
    )
    said(world)
    world.send(Start(7, 1, pack("x")))
    applied = ApplyMessage(1, 1, 3, pack("x"))
    assert said(world) == [SaveDone(1, 1, b"[1]", None), applied, Answer(7, 1, pack([3, 2, True]))]
    world.send(GetState(8, 1))
    assert said(world) == [Answer(8, 1, pack([2, False]))]
    world.send(Snapshot(9, 1, 3, b"\x00\x01"))
    assert said(world) == [
        SaveDone(1, 1, b"2", b"\x00\x01"),
        ApplyMessage(1, 1, 3, None, b"\x00\x01", 2),
        Answer(9, 1, pack(None)),
    ]


def test_it_is_woken_when_it_wants_and_at_once_is_a_little_later(begin: Begin) -> None:
    world = begin(init='{"type":"wake","at":2000}', wake='{"type":"wake","at":0}')
    said(world)
    world.run_until(1 * MS)
    assert world.next_ns() == 2 * MS
    assert [event["time"] for event in events(world, 2 * MS + 25_000)] == [2_000, 2_010, 2_020]


def test_a_slow_clock_wakes_it_late_by_the_true_one(begin: Begin) -> None:
    world = begin(init='{"type":"wake","at":2000}')
    said(world)
    world.send(SetClock(1, 0, -500_000))
    assert events(world, 4 * MS - 1) == []
    assert events(world, 4 * MS) == [{"type": "wake", "time": 2_000}]


def test_what_reaches_a_server_that_stands_still_waits(begin: Begin) -> None:
    world = begin(init='{"type":"wake","at":2000}')
    said(world)
    world.send(FreezeServer(1))
    world.send(DeliverRequest(9, 0, 1, "vote", b"[]"))
    assert events(world, 5 * MS) == []
    world.send(ThawServer(1))
    assert [event["type"] for event in events(world, 5 * MS)] == ["request", "wake"]


def test_a_disk_that_fails_takes_the_program_down_without_blame(begin: Begin) -> None:
    world = begin(request='{"type":"save","state":1}\n{"type":"reply","reply":1}')
    said(world)
    world.send(FailSave(1, 0))
    world.send(DeliverRequest(9, 0, 1, "vote", b"[]"))
    failed, raised = said(world)
    assert isinstance(failed, SaveRefused)
    assert raised.by_disk


WRONG = {
    "text": ("hello", "StrayLine"),
    "no-type": ('{"to":1}', "WrongMessage"),
    "unknown-type": ('{"type":"vote"}', "WrongMessage"),
    "unknown-field": ('{"type":"wake","at":1,"in":2}', "WrongMessage"),
    "server-unknown": ('{"type":"send","to":3,"method":"vote","args":1}', "WrongMessage"),
    "reply-to-nobody": ('{"type":"reply","reply":1}', "WrongMessage"),
    "answer-to-nobody": ('{"type":"answer","term":1,"leader":true}', "WrongMessage"),
    "apply-nothing": ('{"type":"apply","index":1}', "WrongMessage"),
    "apply-both": ('{"type":"apply","index":1,"command":1,"snapshot":""}', "WrongMessage"),
    "snapshot-changed": ('{"type":"save","state":1,"snapshot":"~"}', "WrongMessage"),
    "number-too-long": ('{"type":"apply","index":1,"command":99999999999999999999999}', "WrongMessage"),
    "index-too-large": ('{"type":"apply","index":9000000000000000000,"command":1}', "WrongMessage"),
    "name-unknown": ('{"type":"names","names":{"ask":"judge"}}', "WrongMessage"),
    "first-index-negative": ('{"type":"names","names":{},"first_index":-1}', "WrongMessage"),
    "part-unknown": ('{"type":"parts","writes":true}', "WrongMessage"),
    "changes-unknown": ('{"type":"parts","changes":"all"}', "WrongMessage"),
    "drift-too-large": ('{"type":"parts","reads":true,"lease_drift":2.5}', "WrongMessage"),
    "lease-without-reads": ('{"type":"parts","lease_drift":0.1}', "WrongMessage"),
    "read-unknown": ('{"type":"read_done","token":7,"index":1}', "WrongMessage"),
    "change-unasked": ('{"type":"change","begun":true}', "WrongMessage"),
    "members-unasked": ('{"type":"members","voters":[0]}', "WrongMessage"),
    "done-twice": (f"{DONE}\n{DONE}", "SpokeUnasked"),
}


@pytest.mark.parametrize(("line", "kind"), WRONG.values(), ids=WRONG)
def test_a_line_that_is_none_of_the_protocols_is_shown(begin: Begin, line: str, kind: str) -> None:
    (raised,) = said(begin(init=line))
    assert isinstance(raised, ServerRaised)
    assert (raised.kind, raised.verdict) == (kind, Verdict.CRASHED)
    assert raised.observed.replace(" ", "") in line
    assert raised.summary.startswith("server 1 ")


def test_who_does_not_answer_a_question_is_told_which(begin: Begin) -> None:
    world = begin()
    said(world)
    world.send(GetState(8, 1))
    (raised,) = said(world)
    assert raised.kind == "NoAnswer"
    assert "get_state" in raised.observed


def test_a_program_declares_its_parts_and_is_told_the_first_voters(begin: Begin) -> None:
    line = '{"type":"parts","reads":true,"lease_drift":0.1,"changes":"joint","in_force":"applied"}'
    logged, declared, _ = everything(begin(voters=(0, 2), init=line), 0)
    assert json.loads(logged.text)["voters"] == [0, 2]
    parts = OptionalParts(
        reads=True, lease_drift_ppm=100_000, changes=ChangeRule.JOINT, in_force=InForce.APPLIED
    )
    assert declared == Declared(1, 1, parts)


@pytest.mark.parametrize("index", [4, None])
def test_a_read_ends_at_a_later_event_and_only_once(begin: Begin, index: int | None) -> None:
    world = begin(request=json.dumps({"type": "read_done", "token": 7, "index": index}))
    said(world)
    world.send(Invoke(7, 1, "read_index", pack([])))
    assert events(world) == [{"type": "read", "time": 0, "token": 7}]
    world.send(DeliverRequest(9, 0, 1, "confirm", b"[]"))
    assert said(world) == [Answer(7, 1, pack(index))]
    world.send(DeliverRequest(10, 0, 1, "confirm", b"[]"))
    assert [each.summary for each in said(world)] == ["server 1 ended a read that is not open"]


@pytest.mark.parametrize(
    ("method", "fields", "line", "answer"),
    [
        ("change_members", {"voters": [0, 1], "learners": [2]}, '{"type":"change","begun":true}', True),
        ("get_members", {}, '{"type":"members","voters":[1,0],"old_voters":[2]}', [[0, 1], [], [2]]),
        ("transfer_leadership", {"to": 2}, "", None),
    ],
)
def test_questions_about_members_are_answered_at_once(
    begin: Begin, method: str, fields: dict[str, Any], line: str, answer: Any
) -> None:
    world = begin(**{method: line})
    said(world)
    world.send(Invoke(7, 1, method, pack([*fields.values()])))
    logged, answered = everything(world, 0)
    assert json.loads(logged.text) == {"type": method, "time": 0, **fields}
    assert answered == Answer(7, 1, pack(answer))


@pytest.mark.parametrize(
    ("method", "lines", "summary"),
    [
        ("get_members", {}, "did not answer"),
        ("get_members", {"get_members": '{"type":"change","begun":true}'}, "answered without a question"),
        ("get_members", {"get_members": '{"type":"members","voters":[3]}'}, "member that does not exist"),
        ("read_index", {"read": '{"type":"read_done","token":7,"index":-1}'}, "out of range"),
        ("read_index", {"read": '{"type":"parts","reads":true}'}, "too late"),
    ],
)
def test_a_wrong_answer_about_an_optional_part_is_shown(
    begin: Begin, method: str, lines: dict[str, str], summary: str
) -> None:
    world = begin(**lines)
    said(world)
    world.send(Invoke(7, 1, method, pack([])))
    (raised,) = said(world)
    assert summary in raised.summary


def test_a_program_that_ends_is_shown_with_its_last_words(
    begin: Begin, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftkit.worlds.program._process.END_SECONDS", PATIENCE_SECONDS)
    world = begin(text="#!/bin/sh\necho out of paper >&2\nexit 3\n")
    with pytest.raises(RunFailed) as caught:
        world.run_until(0)
    failure = caught.value.failure
    assert (failure.kind, caught.value.verdict) == ("ProgramEnded", Verdict.CRASHED)
    assert "exit status 3" in failure.summary
    assert "out of paper" in failure.details


def test_a_program_that_closes_its_stdout_is_not_said_to_have_been_killed(begin: Begin) -> None:
    world = begin(text="#!/bin/sh\nexec sleep 60 >&-\n")
    with pytest.raises(RunFailed) as caught:
        world.run_until(0)
    assert caught.value.failure.summary.startswith("the program closed its stdout")
    assert "SIGKILL" not in caught.value.failure.summary


def test_a_program_that_is_never_done_is_busy(begin: Begin) -> None:
    world = begin(text="#!/bin/sh\nread -r event\nexec sleep 60\n", limits=Limits(idle_seconds=0.5))
    with pytest.raises(RunFailed) as caught:
        world.run_until(0)
    assert (caught.value.failure.kind, caught.value.verdict) == ("NeverDone", Verdict.BUSY)


@pytest.mark.parametrize(
    ("text", "kind"),
    [
        pytest.param("exec tr '\\0' x < /dev/zero", "LineTooLong", id="one-line"),
        pytest.param("""exec yes '{"type":"wake","at":1}'""", "TooManyLines", id="many-lines"),
    ],
)
def test_output_without_end_is_cut_off(begin: Begin, text: str, kind: str) -> None:
    (raised,) = said(begin(text=f"#!/bin/sh\nread -r event\n{text}\n"))
    assert raised.kind == kind


@pytest.mark.parametrize(
    ("output", "rows"),
    [
        ("", []),
        ("out of paper", ["  output  out of paper"]),
        ("Error: no\n" + "    at f\n" * 20 + "\nNode.js", ["  output  Error: no", "          Node.js"]),
    ],
)
def test_the_short_report_has_the_last_words(output: str, rows: list[str]) -> None:
    error = ended(1, CrashOutput("", "", output))
    result = Result(id="T", part="", title="", verdict=error.verdict, seed=1, failure=error.failure)
    assert in_short(ReportedResult(result=result, repeat=""), None)[2:-1] == rows
