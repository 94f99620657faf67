"""The page as people use it: with eyes, mouse, keyboard, fingers, and without colour or sight."""

import json
import re
from typing import Any

import pytest
from example_traces import FAILED, HOSTILE, write, write_example
from waiting import wait_for

from raftkit.explain.server_names import short_server_names
from raftkit.report.timeline import write_report
from raftkit.trace import (
    Event,
    FaultBegan,
    FaultBit,
    FaultEnded,
    Held,
    ReadBegan,
    ReadEnded,
    RpcAnswered,
    RpcDelayed,
    RpcDelivered,
    RpcReplied,
    RpcSent,
    ServerCrashed,
    ServerCreated,
    SnapshotTaken,
    Started,
    TestBegan,
    TestEnded,
)

pytestmark = pytest.mark.slow

MS = 1_000_000
PHONE = {
    "viewport": {"width": 375, "height": 740},
    "has_touch": True,
    "is_mobile": True,
    "device_scale_factor": 2,
}


def selected(page: Any) -> int:
    return page.evaluate("timeline.selected")


def view(page: Any) -> tuple[float, float]:
    return tuple(page.evaluate("[timeline.view.from / 1e6, timeline.view.to / 1e6]"))


def place(page: Any, at_ms: float, server: int) -> dict[str, float]:
    """Where a server's lane is at a moment, in the plot."""
    return page.evaluate(
        "([at, server]) => { const { layout } = timeline.scene();"
        " return { x: layout.x(at * 1e6), y: layout.y(server) }; }",
        [at_ms, server],
    )


def press(page: Any, *keys: str) -> None:
    for key in keys:
        page.keyboard.press(key)


def event_at(page: Any) -> str:
    return page.evaluate("timeline.model.record(timeline.selected).event")


@pytest.mark.nightly
def test_a_failed_run_opens_at_the_violation(open_page, report):
    """With the messages around it; the failure itself is a click away."""
    page = open_page(report)
    explanation = FAILED["failure"]["explanation"]
    assert selected(page) + 1 == explanation["cause_line"]
    at = page.evaluate("timeline.model.at[timeline.selected]") / 1e6
    start, end = view(page)
    assert start < at < end < start + 100
    page.click("#to-failure")
    assert event_at(page) == "state_read"


@pytest.mark.nightly
def test_a_stale_read_opens_with_its_beginning_and_has_a_legend(open_page, tmp_path):
    began = TestBegan(0, 1, "TestRead", "reads", 7, 3, "reliable", "plain")
    events = [began, ReadBegan(1000 * MS, 0, 1), ReadEnded(1500 * MS, 0, 1, 0, False)]
    write(trace := tmp_path / "trace.jsonl", [*events, TestEnded(1500 * MS, "failed", "StaleRead")])
    explanation = FAILED["failure"]["explanation"] | {"cause_line": 3, "key_lines": [2, 3], "moments": []}
    result = FAILED | {"failure": FAILED["failure"] | {"explanation": explanation}}
    write_report(trace, result, report := tmp_path / "page.html")
    page = open_page(report)
    start, end = view(page)
    assert start < 1000 < 1500 < end
    assert "read begins" in page.inner_text("#legend")
    assert "change_members()" not in page.inner_text("#legend")


@pytest.mark.nightly
def test_a_failure_without_a_violation_opens_at_its_end(open_page, example, tmp_path):
    """What broke, why, how to repeat it, beside the last 200 ms."""
    explanation = FAILED["failure"]["explanation"] | {"cause_line": 0}
    result = FAILED | {"failure": FAILED["failure"] | {"explanation": explanation}}
    write_report(example, result, report := tmp_path / "page.html")
    page = open_page(report)
    assert page.title() == "TestExample2B failed – raftkit timeline"
    text = page.inner_text("body")
    failure = FAILED["failure"]
    for part in ("kind", "summary", "expected", "advice"):
        assert failure[part] in text
    assert "S0 and S2 say that they lead term 1" in text
    assert short_server_names(failure["details"]) in text
    assert FAILED["repeat"] in text
    assert "suites/2B.yaml:31" in text
    start, end = view(page)
    assert start == pytest.approx(700, abs=10)
    assert start < 900 < end < 930
    assert event_at(page) == "state_read"
    assert page.is_visible("#to-failure")


@pytest.mark.nightly
def test_the_failures_story_leads_through_the_picture(open_page, report):
    """Each moment is a number on a lane and a way there; the explanation stays beside it."""
    page = open_page(report)
    text = page.inner_text("#page-failure")
    explanation = FAILED["failure"]["explanation"]
    for part in ("rule", "look"):
        assert explanation[part] in text
    assert page.inner_text("body").count(explanation["broken_by"]) == 1
    assert "before all that" in page.inner_text(".story")
    page.click(".story button >> nth=0")
    assert event_at(page) == "logged"
    assert page.evaluate("timeline.model.lane[timeline.selected]") == 0
    start, end = view(page)
    assert start < 202 < end
    assert page.is_visible("#page-failure")


@pytest.mark.nightly
def test_the_answer_comes_first(open_page, report):
    """Cause and what to do, then the few events that tell it, each in a row of its own; by keyboard, too."""
    page = open_page(report)
    failure = FAILED["failure"]
    assert page.inner_text("#answer-head") == f"{failure['kind']} {failure['summary']}"
    text = page.inner_text("#answer-body")
    assert text.split("\n\n")[:2] == ["CAUSE", "S1, which voted twice"]
    assert failure["advice"] in text
    rows = page.locator(".told ol button")
    tops = [row.bounding_box()["y"] for row in rows.all()]
    assert len(set(tops)) == len(failure["explanation"]["key_lines"])
    assert "← it went wrong here" in rows.nth(1).inner_text()
    arrow = rows.nth(1).locator(".arrow").bounding_box()
    assert arrow["width"] > 30  # from one server's line to the next
    rows.nth(1).focus()
    press(page, "Enter")
    assert selected(page) + 1 == failure["explanation"]["cause_line"]
    start, end = view(page)
    assert end - start < 20  # a message leans
    page.click("#tab-failure")
    page.locator("#answer-head").focus()
    press(page, "Enter")
    assert not page.is_visible("#answer-body")


def test_what_a_copy_did_is_marked_and_not_the_vote_before(open_page, example, tmp_path):
    """The vote in the run was right; the second one is in no trace."""
    reply = {"server": 1, "peer": 2, "text": "S1 voted for S2 too"}
    explanation = FAILED["failure"]["explanation"] | {"copy_reply": reply}
    result = FAILED | {"failure": FAILED["failure"] | {"explanation": explanation}}
    write_report(example, result, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    (marked,) = page.locator(".told .wrong").all()
    assert "tested on a clone of S1: S1 voted for S2 too ← it went wrong here" in marked.inner_text()
    assert "tested on a clone of S1: S1 voted for S2 too" in page.inner_text(".story")
    assert selected(page) + 1 == explanation["cause_line"]


@pytest.mark.nightly
def test_a_step_that_is_no_event_has_its_own_row_and_time(open_page, example, tmp_path):
    """The event before it is innocent."""
    explanation = FAILED["failure"]["explanation"] | {"cause_ns": 201 * MS + 7000, "servers": [1]}
    write_report(
        example, FAILED | {"failure": FAILED["failure"] | {"explanation": explanation}}, tmp_path / "p.html"
    )
    (marked,) = open_page(tmp_path / "p.html").locator(".told .wrong").all()
    assert "code running on S1 ← it went wrong here" in marked.inner_text()
    assert "0.201007" in marked.inner_text().replace(" ", "").replace("\u202f", "")


@pytest.mark.nightly
def test_a_moments_number_is_not_hidden_by_the_selected_message(open_page, example, tmp_path):
    """The reply leaves where the number stands, and goes up through it."""
    vote = {"text": "S1 voted", "at_ns": 201 * MS, "line": 14}
    explanation = FAILED["failure"]["explanation"] | {"moments": [vote]}
    result = FAILED | {"failure": FAILED["failure"] | {"explanation": explanation}}
    write_report(example, result, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    page.evaluate("timeline.look(13, 100e6)")
    wait_for(lambda: not page.evaluate("timeline.isFrameDue"))
    colour = page.evaluate(
        "() => { const { ink, layout, theme } = timeline.scene();"
        " const y = layout.y(1) - Math.min(layout.laneHeight / 2 - 9, 34) + 7;"
        " const [r, g, b] = ink.getImageData(Math.round(layout.x(201e6)), Math.round(y), 1, 1).data;"
        " return { seen: [r, g, b], bad: theme.colours.bad }; }"
    )
    assert colour["seen"] == pytest.approx([*bytes.fromhex(colour["bad"][1:])], abs=12)  # its edge is smooth


TEXTS_OF_A_FRAME = """([from, to]) => new Promise((resolve) => {
    const { ink } = timeline.scene();
    const texts = {};
    ink.fillText = (text, x) => {
        const { actualBoundingBoxLeft, actualBoundingBoxRight } = ink.measureText(text);
        texts[text] = [x - actualBoundingBoxLeft, x + actualBoundingBoxRight];
    };
    timeline.view.show(from * 1e6, to * 1e6);
    timeline.changed();
    requestAnimationFrame(() => resolve(texts));
})"""


@pytest.mark.nightly
@pytest.mark.parametrize("to_ms", [2000, 1030], ids=["with room on its right", "at the right edge"])
def test_the_line_of_the_needed_pause_stands_clear_of_the_numbers(open_page, tmp_path, to_ms):
    """The pause begins at a numbered moment, as most do."""
    began = TestBegan(0, 1, "TestGap", "a gap", 7, 3, "reliable", "plain")
    held = Held(1000 * MS, 0, 1, "lock", 1500 * MS, is_in_gap=True)
    events = [began, ReadBegan(1000 * MS, 0, 1), held, TestEnded(2000 * MS, "failed", "StaleRead")]
    write(trace := tmp_path / "trace.jsonl", events)
    moment = {"text": "a read began", "at_ns": 1000 * MS, "line": 2}
    failure = FAILED["failure"] | {
        "explanation": FAILED["failure"]["explanation"] | {"cause_line": 2, "moments": [moment]},
        "pause": {"text": "S0 was held", "lines": ["raft.go:88"], "trace_line": 3},
    }
    write_report(trace, FAILED | {"failure": failure}, report := tmp_path / "page.html")
    page = open_page(report)
    texts = page.evaluate(TEXTS_OF_A_FRAME, [0, to_ms])
    start, end = texts["paused at raft.go:88"]
    number_start, number_end = texts["1"]
    assert 5 < max(start - number_end, number_start - end) < 20  # the disc is 5 pixels wider than its digit
    assert end < page.evaluate("timeline.scene().layout.width")


@pytest.mark.nightly
def test_a_run_that_passed_has_no_answer(open_page, example, tmp_path):
    """Nothing is asked."""
    write_report(example, {"verdict": "passed", "id": "TestExample2B"}, tmp_path / "page.html")
    assert not open_page(tmp_path / "page.html").is_visible("#answer")


@pytest.mark.nightly
def test_only_what_could_have_influenced_the_failure(open_page, report):
    """A checkbox and a key dim the rest: messages and marks; n goes by it. The evidence is in lines 16 and 38."""
    page = open_page(report)
    assert "19 of 39" in page.inner_text("label.past")
    page.check("#past-only")
    lit = page.evaluate("timeline.model.messages.arrows.map((arrow) => !timeline.past.dimsArrow(arrow))")
    assert lit == [True, True, True, False, False, False]  # the vote, the lost request, the granted vote
    assert page.evaluate("timeline.past.dims(33)")  # S0 applied, which S2 never heard of
    press(page, "Escape", "Home", "n")
    first = selected(page)
    assert event_at(page) == "server_created"
    for _ in range(30):
        press(page, "n")
    assert first < selected(page) == 37
    press(page, "c")
    assert not page.evaluate("timeline.past.isOn")
    page.click("#to-failure")
    assert not page.is_checked("#past-only")


@pytest.mark.nightly
@pytest.mark.parametrize(("keys", "least", "most"), [("", 180, 255), ("c", 5, 80)], ids=["all", "past"])
def test_dimmed_messages_are_hardly_seen(open_page, report, keys, least, most):
    """An AppendEntries half way between two lanes: how opaque the plot's own pixels are there."""
    page = open_page(report)
    page.evaluate("timeline.view.show(396e6, 410e6)")
    press(page, "Escape", *keys)
    page.evaluate("timeline.changed()")
    wait_for(lambda: not page.evaluate("timeline.isFrameDue"))
    opacity = page.evaluate(
        "() => { const { layout } = timeline.scene(); const s = timeline.scale;"
        " const x = layout.x(403e6), y = (layout.y(0) + layout.y(1)) / 2;"
        " const { data } = timeline.canvas.getContext('2d').getImageData((x - 3) * s, (y - 3) * s, 6 * s, 6 * s);"
        " return Math.max(...data.filter((_, i) => i % 4 === 3)); }"
    )
    assert least <= opacity <= most


@pytest.mark.nightly
def test_a_passed_run_opens_as_a_whole(open_page, example, tmp_path):
    """There is nothing to jump to."""
    write_report(example, {"verdict": "passed", "id": "TestExample2B"}, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert page.inner_text("#verdict").lower() == "passed"
    assert page.is_hidden("#to-failure")
    assert page.is_hidden("#tabs")
    start, end = view(page)
    assert start < 0
    assert end > 900


@pytest.mark.nightly
def test_the_shortest_trace(open_page, tmp_path):
    """A test whose process died at once leaves its first line."""
    write(tmp_path / "trace.jsonl", [TestBegan(0, 1, "TestShort2A", "2A", 1, 3, "reliable", "plain")])
    write_report(tmp_path / "trace.jsonl", None, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert page.inner_text("#verdict").lower() == "unfinished"
    press(page, "0", "+", "n", "f", "End", "ArrowDown")
    assert selected(page) == 0


@pytest.mark.nightly
def test_without_a_result_the_trace_tells(open_page, example, tmp_path):
    """The verdict and its reason are the last event."""
    write_report(example, None, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert "ElectionSafetyViolated" in page.inner_text("#page-failure")


@pytest.mark.nightly
def test_a_click_shows_an_event(open_page, report):
    """Its sentence, what it changed, the states, its record."""
    page = open_page(report)
    press(page, "0")
    page.click("#plot", position=place(page, 202, 0))
    text = page.inner_text("#page-event")
    assert "S0" in text
    assert "servers at this moment" in text.lower()
    assert page.is_hidden("#page-failure")
    page.wait_for_url(f"**#line={selected(page) + 1}")


@pytest.mark.nightly
def test_an_open_page_follows_its_address(open_page, report):
    """Also back and forward. An address that names no line of the trace shows the failure."""
    page = open_page(report)

    def after(navigation: str) -> tuple[int, str]:
        page.evaluate(f"new Promise((done) => {{ addEventListener('hashchange', done); {navigation}; }})")
        start, end = view(page)
        assert start < page.evaluate("timeline.model.at[timeline.selected]") / MS < end
        return selected(page) + 1, page.inner_text("#tabs [aria-selected=true]")

    assert after("location.hash = 'line=34'") == (34, "Event")
    assert "S0 applies" in page.inner_text("#page-event h2")
    assert after("location.hash = 'line=22'") == (22, "Event")
    assert after("history.back()") == (34, "Event")
    assert after("history.back()") == (14, "Failure")
    assert after("history.forward()") == (34, "Event")
    assert after("location.hash = 'line=40'") == (14, "Failure")


@pytest.mark.nightly
def test_what_an_event_changed(open_page, report):
    """The command that server 0 accepts shows that it leads, with the vote that was answered."""
    page = open_page(report, "#line=22")
    text = page.inner_text("#page-event")
    assert "S0 accepts 9223372036854775807 at index 1, term 1" in text
    assert re.search(r"S0 role candidate\s*→\s*leader", text)
    row = page.inner_text(".states tbody tr:first-child")
    assert row.split() == ["S0", "leader", "1", "S0", "S1", "1", "·", "T1", "0", "0"]


@pytest.mark.nightly
def test_states_along_the_wire(open_page, report):
    """Logs, crash, restart and commit are told from messages and from what the service took."""
    page = open_page(report)
    states = page.evaluate("timeline.model.statesAt(timeline.model.count - 1)")
    assert [state["role"] for state in states] == ["leader", "follower", "leader"]
    assert [state["lastIndex"] for state in states] == [1, 1, 0]
    assert [state["commit"] for state in states] == [1, 0, 0]
    assert states[0]["tail"] == [[1, 1, str(2**63 - 1)]]
    assert states[1]["incarnation"] == 2
    assert not states[2]["connected"]


@pytest.mark.nightly
def test_the_end_of_a_log_is_shown_only_as_far_as_it_is_proved(open_page, tmp_path):
    """A follower that refuses a request may keep the conflicting entries or delete them."""

    def append(call: int, term: int, prev: tuple[int, int], count: int, success: bool) -> list[Event]:
        head = (call * MS, call, 0, 1, "append_entries")
        entries = [{"term": term, "command": 7}] * count
        request = {"term": term, "prev_log_index": prev[0], "prev_log_term": prev[1], "entries": entries}
        reply = {"term": term, "success": success}
        return [RpcSent(*head, 9, request), RpcDelivered(*head), RpcReplied(*head, 9, reply)]

    steps = [
        (append(1, 1, (0, 0), 5, True), "5 · T1", ["– → 5 · T1"]),
        (append(2, 2, (4, 2), 0, False), "3–5", []),
        (append(3, 2, (3, 1), 1, True), "4–5", []),
        (append(4, 2, (4, 2), 2, True), "6 · T2", ["4–5 → 6 · T2"]),
        (append(5, 3, (5, 2), 1, True), "6 · T3", ["6 · T2 → 6 · T3"]),
        (append(6, 4, (1, 1), 1, True), "2 · T4", ["6 · T3 → 2 · T4"]),
        ([Started(7 * MS, 1, 7, 3, 5, True), SnapshotTaken(7 * MS, 1, 2, 9)], "3 · T5", []),
        ([RpcSent(8 * MS, 8, 1, 0, "append_entries", 9, {"term": 5, "entries": []})], "≥ 3", []),
        ([ServerCrashed(9 * MS, 1, 1, is_wiped=True)], "–", ["≥ 3 → –"]),
        ([ServerCreated(10 * MS, 1, 2, 0, 0)], "–", []),
    ]
    events: list[Event] = [TestBegan(0, 1, "TestExample2B", "2B", 7, 3, "reliable", "plain")]
    expected = {}
    for step, end, changes in steps:
        events += step
        expected[len(events)] = [end, changes]
    write(tmp_path / "trace.jsonl", events)
    write_report(tmp_path / "trace.jsonl", None, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    shown = {}
    for line in expected:
        page.evaluate(f"timeline.select({line - 1})")
        changes = page.locator(".changes li", has_text="S1 last entry").all_inner_texts()
        end = page.inner_text(".states tbody tr:nth-child(2) td:nth-of-type(4)")
        shown[line] = [end, [change.removeprefix("S1 last entry ") for change in changes]]
    assert shown == expected


@pytest.mark.nightly
def test_a_vote_in_its_own_term_does_not_end_a_lead(open_page, tmp_path):
    """Only a newer term makes a follower: the wrong vote of a leader is not drawn as a step down."""
    heartbeat = {"term": 2, "leader_id": 0, "entries": []}
    granted = {"term": 2, "vote_granted": True}
    newer = {"term": 3, "vote_granted": True}
    write(
        tmp_path / "trace.jsonl",
        [
            TestBegan(0, 1, "TestExample2A", "2A", 7, 3, "reliable", "plain"),
            RpcSent(10 * MS, 1, 0, 1, "append_entries", 9, heartbeat),
            RpcSent(20 * MS, 2, 2, 0, "request_vote", 9, {"term": 2, "candidate_id": 2}),
            RpcReplied(21 * MS, 2, 2, 0, "request_vote", 9, granted),
            RpcSent(30 * MS, 3, 2, 0, "request_vote", 9, {"term": 3, "candidate_id": 2}),
            RpcReplied(31 * MS, 3, 2, 0, "request_vote", 9, newer),
        ],
    )
    write_report(tmp_path / "trace.jsonl", None, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    states = page.evaluate("[3, 5].map((event) => timeline.model.statesAt(event)[0])")
    assert [(state["role"], state["term"], state["votedFor"]) for state in states] == [
        ("leader", 2, 2), ("follower", 3, 2),
    ]  # fmt: skip


@pytest.mark.nightly
def test_a_message_is_followed_to_its_answer(open_page, report):
    """m goes from sent to delivered to replied to answered, and round again."""
    page = open_page(report, "#line=10")
    seen = [event_at(page)]
    for _ in range(4):
        press(page, "m")
        seen.append(event_at(page))
    assert seen == ["rpc_sent", "rpc_delivered", "rpc_replied", "rpc_answered", "rpc_sent"]
    page.click(".journey li:last-child button")
    assert event_at(page) == "rpc_answered"


@pytest.mark.nightly
def test_lost_and_delayed_messages(open_page, report):
    """A message to a server that is cut off dies at once; one that the weather takes is lost on its way."""
    page = open_page(report)
    arrows = page.evaluate("timeline.model.messages.arrows")
    assert [(a["isReply"], a["isLost"], a["isDelayed"]) for a in arrows] == [
        (False, False, False), (False, True, False), (True, False, False),
        (False, False, False), (True, False, True), (False, True, False),
    ]  # fmt: skip
    assert arrows[1]["arrives"] == 310e6
    assert arrows[5]["arrives"] == arrows[5]["leaves"]


@pytest.mark.nightly
def test_spans(open_page, report):
    """Roles, cuts, crashes, weather and nested steps."""
    page = open_page(report)
    spans = page.evaluate("timeline.model.spans")
    assert [(span["role"], span["term"]) for span in spans["roles"][0]][-2:] == [
        ("candidate", 1),
        ("leader", 1),
    ]
    assert [span["from"] / 1e6 for span in spans["cut"][2]] == [450]
    assert [(span["from"] / 1e6, span["to"] / 1e6) for span in spans["down"][1]] == [(500, 600)]
    assert [(span["from"] / 1e6, span["name"]) for span in spans["weather"]] == [
        (300, "unreliable, reordering")
    ]
    assert [[step["step"] for step in row] for row in spans["steps"]] == [["1", "2"], ["2.1"]]
    flags = page.evaluate("timeline.flags.map((flag) => flag.label)")
    assert flags == ["warning", "IndexError", "1", "2", "ElectionSafetyViolated"]


@pytest.mark.nightly
def test_faults_are_a_band_above_the_lanes(open_page, tmp_path):
    """From beginning to end, named; those that are on together share it. A held request is a late one."""
    request = {"term": 1, "entries": []}
    write(
        tmp_path / "trace.jsonl",
        [
            TestBegan(0, 1, "TestExample2B", "2B", 7, 3, "unreliable", "plain"),
            FaultBegan(100 * MS, 1, "partition", "partition S0 | S1 S2", 9, [0]),
            FaultBegan(200 * MS, 2, "delay", HOSTILE, 10, []),
            FaultBit(210 * MS, 2, "the request of append_entries from S1 to S2 is held back"),
            RpcSent(210 * MS, 1, 1, 2, "append_entries", 9, request),
            RpcDelayed(210 * MS, 1, 250 * MS, "request", "delay"),
            RpcDelivered(250 * MS, 1, 1, 2, "append_entries"),
            RpcReplied(250 * MS, 1, 1, 2, "append_entries", 9, {"term": 1, "success": True}),
            RpcAnswered(251 * MS, 1, 1, 2, "append_entries"),
            FaultEnded(300 * MS, 1, 0),
            FaultEnded(400 * MS, 2, 1),
            TestEnded(500 * MS, "passed", ""),
        ],
    )
    write_report(tmp_path / "trace.jsonl", None, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    spans = page.evaluate("timeline.model.spans.weather")
    assert [(span["from"] / 1e6, span["name"].split("  ·  ")) for span in spans] == [
        (0, ["unreliable"]),
        (100, ["unreliable", "partition S0 | S1 S2"]),
        (200, ["unreliable", "partition S0 | S1 S2", HOSTILE]),
        (300, ["unreliable", HOSTILE]),
        (400, ["unreliable"]),
    ]
    arrows = page.evaluate("timeline.model.messages.arrows")
    assert [(a["isReply"], a["isDelayed"], a["isLost"]) for a in arrows] == [
        (False, True, False), (True, False, False),
    ]  # fmt: skip


@pytest.mark.nightly
def test_the_keyboard_reaches_everything(open_page, report):
    """n p f 0 + - arrows Home End / ? Esc."""
    page = open_page(report)
    press(page, "0", "Home")
    assert selected(page) == 0
    press(page, "n", "n")
    assert selected(page) == 2
    press(page, "p")
    assert selected(page) == 1
    press(page, "End")
    assert event_at(page) == "test_ended"
    whole = view(page)
    press(page, "+", "+")
    near = view(page)
    assert near[1] - near[0] < whole[1] - whole[0]
    press(page, "ArrowLeft")
    assert view(page)[0] < near[0]
    press(page, "ArrowRight", "-", "-", "-")
    assert view(page) == whole
    press(page, "ArrowUp")
    assert page.evaluate("timeline.model.lane[timeline.selected]") == 2
    press(page, "f")
    assert page.is_visible("#page-failure")
    press(page, "/")
    assert page.evaluate("document.activeElement.id") == "search"
    press(page, "Escape")
    assert page.evaluate("document.activeElement.id") == "plot"
    press(page, "?")
    assert "next event" in page.inner_text("#help")
    press(page, "Escape")
    assert page.is_hidden("#help")


@pytest.mark.nightly
def test_tab_visits_every_control_and_shows_where_it_is(open_page, report):
    """In the order of the page, with an outline."""
    page = open_page(report)
    visited: list[str] = []
    while True:
        press(page, "Tab")
        visited.append(page.evaluate("document.activeElement.id || document.activeElement.tagName"))
        if visited[-1] == "BODY":  # and round again
            break
        style = page.evaluate("getComputedStyle(document.activeElement).outlineStyle")
        assert style == "solid", visited[-1]
    wanted = [
        "search",
        "hit-previous",
        "hit-next",
        "filter-button",
        "zoom-out",
        "zoom-all",
        "zoom-in",
        "to-failure",
    ]
    assert visited[: len(wanted)] == wanted
    assert {"help-button", "plot", "tab-failure", "page-failure"} <= set(visited)


@pytest.mark.nightly
def test_a_screen_reader_hears_the_selected_event(open_page, report):
    """A live region says it; the canvas, the tabs and the buttons have names."""
    page = open_page(report)
    press(page, "0", "Home", "n")
    assert page.inner_text("#live") == "0.000000 s: S0 starts"
    assert page.get_attribute("#live", "aria-live") == "polite"
    assert "Space-time diagram" in page.get_attribute("#plot", "aria-label")
    unnamed = page.evaluate(
        "[...document.querySelectorAll('button, input')].filter("
        "(e) => !e.textContent.trim() && !e.getAttribute('aria-label') && !e.labels?.length).length"
    )
    assert unnamed == 0


@pytest.mark.nightly
def test_search(open_page, report):
    """Every word must be there; Enter goes on, Shift+Enter back."""
    page = open_page(report)
    press(page, "/")
    page.keyboard.type("s1 APPEND")
    press(page, "Enter")
    assert page.inner_text("#hits") == "1 of 5"
    assert event_at(page) == "rpc_sent"
    press(page, "Enter")
    assert page.inner_text("#hits") == "2 of 5"
    press(page, "Shift+Enter")
    assert page.inner_text("#hits") == "1 of 5"
    page.fill("#search", "no such word")
    page.wait_for_selector("#hits:text-is('no results')")
    page.fill("#search", "</script>")
    press(page, "Enter")
    assert event_at(page) == "logged"


LINES_FOUND = {
    "AppendEntries": [23, 24, 25, 26, 28, 33],
    "S1 → S0": [14, 15, 25, 26, 33],
    "s1->s0 requestvote": [14, 15],
    "S2 → S0": [],
    "RequestVote T1": [10, 11],  # the labels of arrows
    "S2 led term 1": [38],  # a row of the story
    "0.201": [12, 13, 14],
    "t=0.710000s": [34],
    "index 1": [22, 34],
    "index 2": [],
    "with 10": [31],
    "with 1": [],
    "S0 9223372036854775807": [22, 23, 28, 34],  # two of them only in the record
    "922": [],
    "accepted": [25, 33],  # not the field of start()
    "rpc_dropped": [18],
    "candidate_id": [10, 11],
    '"leader": false': [37],
    "(.*": [],
}


@pytest.mark.nightly
def test_search_finds_what_the_page_shows(open_page, report):
    page = open_page(report)
    find = "(query) => { timeline.search.find(query); return timeline.search.hits.map((hit) => hit + 1); }"
    found = {query: page.evaluate(find, query) for query in LINES_FOUND}
    assert found == LINES_FOUND


@pytest.mark.nightly
def test_filters(open_page, report):
    """A server's lane goes with its messages; methods, families and topics leave the walk of n."""
    page = open_page(report)
    page.click("#filter-button")
    page.uncheck("#filter input[name='servers-S2']")
    assert page.evaluate("timeline.filter.servers") == [0, 1]
    assert page.evaluate("timeline.filter.arrows.some((a) => a.to === 2)") is False
    page.uncheck("#filter input[name='methods-RequestVote']")
    assert page.evaluate("timeline.filter.arrows.length") == 2
    page.uncheck("#filter input[name='families-Faults']")
    page.uncheck("#filter input[name='topics-VOTE']")
    shown = page.evaluate("[...timeline.filter.events].map((e) => timeline.model.record(e))")
    assert {e.get("topic") for e in shown if e["event"] == "logged"} == {"LEAD", "PRNT"}
    assert not [e for e in shown if e["event"] in ("server_created", "raised", "network_changed")]
    assert page.inner_text("#filter-button") == "Filter (on)"
    page.click("#filter >> text=Show everything")
    assert page.evaluate("timeline.filter.events.length === timeline.model.count")
    press(page, "Escape")
    assert page.is_hidden("#filter")
    assert page.evaluate("document.activeElement.id") == "filter-button"


@pytest.mark.nightly
def test_wheel_and_drag(open_page, report):
    """The wheel zooms around the pointer; a drag moves what it holds."""
    page = open_page(report)
    press(page, "0")
    spot = place(page, 400, 1)
    box = page.locator("#plot").bounding_box()
    page.mouse.move(box["x"] + spot["x"], box["y"] + spot["y"])
    page.mouse.wheel(0, -600)
    wait_for(lambda: page.evaluate("timeline.view.span") < 400e6)
    assert place(page, 400, 1)["x"] == pytest.approx(spot["x"], abs=2)  # the wheel's place is in whole pixels
    before = selected(page)
    page.mouse.down()
    page.mouse.move(box["x"] + spot["x"] + 120, box["y"] + spot["y"], steps=4)
    page.mouse.up()
    assert place(page, 400, 1)["x"] == pytest.approx(spot["x"] + 120, abs=2)
    assert selected(page) == before


@pytest.mark.nightly
def test_a_small_laptop_shows_all_controls(open_page, report):
    page = open_page(report, viewport={"width": 1024, "height": 700})
    assert page.evaluate("document.documentElement.scrollWidth") == 1024
    assert page.locator("#help-button").bounding_box()["x"] < 1000


@pytest.mark.nightly
def test_a_phone(open_page, report):
    """375 pixels: nothing sticks out, buttons are large enough for a finger, a tap selects."""
    page = open_page(report, **PHONE)
    assert page.evaluate("document.documentElement.scrollWidth") == 375
    small = page.evaluate(
        "[...document.querySelectorAll('header button')].filter((b) => b.offsetParent && b.offsetHeight < 40).length"
    )
    assert small == 0
    page.click("#to-failure")
    page.locator("#plot").scroll_into_view_if_needed()  # the answer stands above it
    spot = place(page, 800, 2)
    box = page.locator("#plot").bounding_box()
    page.touchscreen.tap(box["x"] + spot["x"], box["y"] + spot["y"])
    assert event_at(page) == "raised"
    assert "IndexError" in page.inner_text("#page-event")


@pytest.mark.nightly
def test_two_fingers_pinch(open_page, report):
    """What is between them stays there."""
    page = open_page(report, **PHONE)
    press(page, "0")
    before = view(page)
    page.evaluate(
        """() => {
          const plot = document.getElementById("plot");
          plot.setPointerCapture = () => {};
          const box = plot.getBoundingClientRect();
          const touch = (type, id, x) => plot.dispatchEvent(new PointerEvent(type,
            { pointerId: id, pointerType: "touch", clientX: box.x + x, clientY: box.y + 200, button: 0, bubbles: true }));
          touch("pointerdown", 1, 150);
          touch("pointerdown", 2, 200);
          for (let i = 1; i <= 10; i += 1) { touch("pointermove", 1, 150 - 5 * i); touch("pointermove", 2, 200 + 5 * i); }
          touch("pointerup", 1, 100);
          touch("pointerup", 2, 250);
        }"""
    )
    after = view(page)
    assert after[1] - after[0] == pytest.approx((before[1] - before[0]) / 3, rel=0.05)


@pytest.mark.nightly
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_colours_follow_the_system(open_page, report, scheme):
    """Page and canvas are of one palette, and text can be read on it (WCAG AA, 4.5 to 1)."""
    page = open_page(report, color_scheme=scheme)
    for name in ("ink", "muted", "bad", "accent"):
        assert contrast(page, name, "paper") >= 4.5, name
    assert contrast(page, "on-leader", "leader") >= 4.5


def contrast(page: Any, ink: str, paper: str) -> float:
    def luminance(name: str) -> float:
        text = page.evaluate(
            f"getComputedStyle(document.documentElement).getPropertyValue('--{name}')"
        ).strip()
        parts = [int(text[i : i + 2], 16) / 255 for i in (1, 3, 5)]
        linear = [p / 12.92 if p <= 0.03928 else ((p + 0.055) / 1.055) ** 2.4 for p in parts]
        return 0.2126 * linear[0] + 0.7152 * linear[1] + 0.0722 * linear[2]

    light, dark = sorted((luminance(ink), luminance(paper)), reverse=True)
    return (light + 0.05) / (dark + 0.05)


def test_hostile_strings_stay_text(open_page, tmp_path):
    """In a log line, a result and a name; escape sequences and direction marks are shown, not obeyed."""
    write_example(tmp_path / "trace.jsonl")
    result = {
        **FAILED,
        "id": HOSTILE,
        "title": HOSTILE,
        "failure": FAILED["failure"] | {"kind": HOSTILE, "details": HOSTILE},
    }
    write_report(tmp_path / "trace.jsonl", result, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert "</script><img" in page.inner_text("#name")
    assert "</script><img" in page.inner_text("#page-failure")
    page.fill("#search", "onerror")
    page.press("#search", "Enter")
    text = page.inner_text("#page-event")
    assert "</script><img" in text
    assert "\\u001b[31m" in text
    assert "⟨U+202E⟩" in text
    assert "\x1b" not in text
    assert "\u202e" not in text
    assert page.locator("img").count() == 0
    assert page.title().startswith("</script><img")


@pytest.mark.nightly
def test_numbers_beyond_javascript_are_exact(open_page, report):
    """A command of 63 bits is shown as it was."""
    page = open_page(report)
    page.fill("#search", "started")
    page.press("#search", "Enter")
    assert f"S0 accepts {2**63 - 1}" in page.inner_text("#page-event")


def test_a_damaged_page_says_so(browser, report, tmp_path):
    """Half a page, as a full disk may leave it, is not a blank one."""
    broken = tmp_path / "page.html"
    text = report.read_text()
    start = text.index('id="trace">') + len('id="trace">')
    broken.write_text(text[:start] + "H4sI" + text[text.index("</script>", start) :])
    page = browser.new_page()
    page.goto(broken.as_uri())
    page.wait_for_selector(".broken")
    assert "cannot be shown" in page.inner_text("body")
    page.close()


@pytest.mark.nightly
def test_the_moment_at_which_it_was_decided_leads_into_the_timeline(example, report, tmp_path, open_page):
    """Its texts are an implementation's, and stay text. A page without a search says nothing of one."""
    events = [{"text": "<img src=x>", "at_ns": line * MS, "line": line} for line in (5, 6)]
    ends = {"before": {"line": 5, "runs": 20, "failed": 1}, "after": {"line": 6, "runs": 20, "failed": 19}}
    (tmp_path / "decided.json").write_text(json.dumps(ends | {"events": events}))
    (tmp_path / "result.json").write_text(json.dumps(FAILED))
    write_report(example, tmp_path / "result.json", tmp_path / "report.html")
    page = open_page(tmp_path / "report.html")

    assert (
        "1 of 20 runs fail. With new random numbers from just after it, 19 of 20 fail. This shows when"
        in page.inner_text("#answer")
    )
    assert "<img src=x>\nfrom here (line 6), 19 of 20 runs fail" in page.inner_text("#decided")
    page.locator("#decided button").last.click()
    assert selected(page) == 5
    assert "decided" not in open_page(report).inner_text("body").lower()


COLLISIONS = """() => {
    const { ink } = timeline.scene();
    const found = new Set();
    let owners, count = 0;
    // Each text claims the pixels of its letters, slanted or not.
    ink.fillText = (text, x, y) => {
        const size = ink.measureText(text), { a, b, c, d, e, f } = ink.getTransform(), own = { text };
        count += 1;
        for (let u = x - size.actualBoundingBoxLeft; u < x + size.actualBoundingBoxRight; u += 1) {
            for (let v = y - 4; v <= y + 4; v += 1) {
                const [left, top] = [Math.round(a * u + c * v + e), Math.round(b * u + d * v + f)];
                if (left < layout.left) continue;
                const other = owners.get(left * 10000 + top);
                if (other && other !== own) found.add(`${other.text} / ${text}`);
                owners.set(left * 10000 + top, own);
            }
        }
    };
    const { layout } = timeline.scene();
    for (let event = 0; event < timeline.model.count; event += Math.ceil(timeline.model.count / 25)) {
        for (const span of [1e6, 1e7, 1e9]) {
            owners = new Map();
            timeline.view.show(timeline.model.at[event] - span, timeline.model.at[event] + span);
            timeline.frame();
        }
    }
    return [[...found], count];
}"""


@pytest.mark.nightly
@pytest.mark.parametrize("width", [1366, 390])
def test_no_label_lies_on_another(open_page, report, width):
    collisions, labels = open_page(report, viewport={"width": width, "height": 768}).evaluate(COLLISIONS)
    assert collisions == []
    assert labels > 500


def test_a_long_story_scrolls_to_the_numbers_in_the_drawing(open_page, tmp_path):
    reads = [ReadBegan(number * 1000 * MS, 0, number) for number in range(1, 31)]
    write(
        trace := tmp_path / "trace.jsonl",
        [TestBegan(0, 1, "TestLong", "", 7, 3, "reliable", "plain"), *reads],
    )
    moments = [{"text": "a read", "at_ns": read.at_ns, "line": line} for line, read in enumerate(reads, 2)]
    explanation = FAILED["failure"]["explanation"] | {"cause_line": 29, "moments": moments}
    write_report(
        trace, FAILED | {"failure": FAILED["failure"] | {"explanation": explanation}}, tmp_path / "p.html"
    )
    page = open_page(tmp_path / "p.html")
    assert page.locator(".in-view b").inner_text() == "28"
    row, story = (page.locator(each).bounding_box() for each in (".in-view", "#story"))
    assert story["y"] < row["y"] < story["y"] + story["height"] - row["height"]
