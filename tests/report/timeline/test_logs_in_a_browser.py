"""What an instrumented run adds to the page, the source and the logs; and duplicated messages."""

from pathlib import Path
from typing import Any

import pytest
from example_traces import FAILED, HOSTILE, MS, write, write_example

from raftkit.explain.instrumented.field_changes import (
    ChangingStatement,
    FieldChange,
    FieldChanges,
    FieldHistory,
    ServerState,
    write_states,
)
from raftkit.report.timeline import write_report
from raftkit.trace import RpcDelivered, RpcDuplicated, RpcReplied, RpcSent, TestBegan, TestEnded

pytestmark = pytest.mark.slow

PLACE = {"file": "raft.py", "line": 12, "function": "vote"}
CODE = PLACE | {"lines": [PLACE | {"text": "    self.log = []", "values": HOSTILE}]}
STATES = [
    ServerState(0, 2, 0, term=1, role="leader", log=((1, 2), (2, 1)), match_index={1: 2, 2: 0}),
    ServerState(1, 3, 0, term=0, role="follower", log=((1, 2),)),
    ServerState(2, 4, 0, term=0, role=HOSTILE, snapshot_index=1, log=((1, 1),)),
    ServerState(1, 12, 201 * MS, term=1, role="follower", log=((1, 1),)),
    ServerState(1, 30, 600 * MS, term=1, role="follower", log=()),
]


def watched(folder: Path, states: list[ServerState]) -> Path:
    """The page of the example, whose wrong step is at line 14, and in which S1 is down from line 29 to 31."""
    write_example(trace := folder / "trace.jsonl")
    write_states(trace, states)
    write_report(trace, FAILED | {"failure": FAILED["failure"] | {"code": CODE}}, folder / "page.html")
    return folder / "page.html"


def row(page: Any, number: int) -> str:
    return " ".join(page.locator("#logs tr").nth(number).inner_text().split())


@pytest.mark.nightly
def test_it_opens_with_the_source_and_the_logs_at_the_violation(open_page, tmp_path):
    page = open_page(watched(tmp_path, STATES))
    assert "raft.py:12 in vote" in page.inner_text("#answer")
    assert page.inner_text(".source [aria-current]").split()[:5] == [
        "12",
        "self.log",
        "=",
        "[]",
        "</script><img",
    ]
    assert "after the first violation" in page.inner_text("#logs-time")
    assert row(page, 0) == "term match index 1 2 3"
    assert row(page, 1) == "S0 leader 1 1 1 2"
    assert row(page, 2) == "S1 follower 0 → 1 2 1 1"
    assert page.get_attribute("#logs td .deleted", "title") == "index 2, term 1, deleted"
    assert page.locator("#logs td .snapshot").count() == page.locator("#logs td .match").count() == 1
    assert page.locator("img").count() == 0


@pytest.mark.nightly
def test_the_reader_picks_the_moment(open_page, tmp_path):
    page = open_page(watched(tmp_path, STATES))
    page.keyboard.press("[")
    assert row(page, 2).endswith(" 0 2 1 1")
    assert "after the first violation" not in page.inner_text("#logs-time")
    page.click("#zoom-all")
    page.click("#plot", position={"x": page.evaluate("timeline.scene().layout.x(520e6)"), "y": 10})
    assert row(page, 2) == "S1 crashed 2"
    page.click("#logs-next")
    assert row(page, 2) == "S1 follower 1 2"
    page.click("#logs-cause")
    assert "after the first violation" in page.inner_text("#logs-time")


@pytest.mark.nightly
def test_a_hint_is_not_called_a_violation(open_page, tmp_path):
    write_example(trace := tmp_path / "trace.jsonl")
    write_states(trace, STATES)
    hint = FAILED["failure"]["explanation"] | {"is_proved": False}
    write_report(
        trace, FAILED | {"failure": FAILED["failure"] | {"explanation": hint}}, tmp_path / "page.html"
    )
    page = open_page(tmp_path / "page.html")
    assert page.inner_text("#logs-cause") == "Hint"
    assert "violation" not in page.inner_text("body").lower()


@pytest.mark.nightly
def test_long_logs_are_folded_to_fit(open_page, tmp_path):
    shared = tuple((term, 100) for term in range(1, 91))
    logs = [(*shared, (92, 5000)), (*shared, (91, 1)), shared[:40]]
    page = open_page(watched(tmp_path, [ServerState(n, 2, 0, log=log) for n, log in enumerate(logs)]))
    assert " 9000 9001 9002 " in row(page, 0)
    assert row(page, 2).endswith(" 90 91")
    assert page.evaluate("(box => box.scrollWidth <= box.clientWidth)(document.getElementById('logs-table'))")


@pytest.mark.nightly
def test_a_run_that_was_not_watched_has_no_logs(open_page, report):
    page = open_page(report)
    page.keyboard.press("]")
    assert not page.is_visible("#logs")
    assert page.locator(".source").count() == 0


@pytest.mark.nightly
def test_a_duplicate_has_an_arrow_and_names_its_original(open_page, tmp_path):
    call = (1, 0, 1, "append_entries")
    events = [
        TestBegan(0, 1, "T", "2B", 7, 2, "reliable", "plain"),
        RpcSent(MS, *call, 10, {"term": 4, "entries": []}),
        *(RpcDuplicated(MS, *call, until * MS) for until in (5, 9, 500)),
        RpcDelivered(2 * MS, *call),
        RpcDelivered(9 * MS, *call, copy=True),
        RpcReplied(9 * MS, *call, 5, {"term": 4, "success": True}, copy=True),
        TestEnded(20 * MS, "passed", ""),
    ]
    write(trace := tmp_path / "trace.jsonl", events)
    write_report(trace, None, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html", "#line=8")
    assert "accepted; a duplicate of the request that arrived at t=0.002s" in page.inner_text(
        "#page-event h2"
    )
    arrows = (
        "timeline.model.messages.arrows.map((a) => [a.arrives / 1e6, a.isDuplicate, a.isLost, a.isPending])"
    )
    assert page.evaluate(arrows) == [
        [2, False, False, False], [5, True, True, False], [9, True, False, False], [20, True, False, True],
    ]  # fmt: skip


@pytest.mark.nightly
def test_a_step_with_too_early_a_line_stands_at_its_time(open_page, tmp_path):
    """The page also has what was drawn, and the test's name in the lab's edition."""
    write_example(trace := tmp_path / "trace.jsonl")
    write_states(trace, STATES)
    known = FAILED["failure"]["explanation"] | {
        "cause_line": 1,
        "cause_ns": 300 * MS,
        "servers": [1],
        "key_lines": [1, 12, 30],
    }
    result = FAILED | {
        "id": "TestX3C",
        "drawn": "servers: 4",
        "failure": FAILED["failure"] | {"explanation": known},
    }
    write_report(trace, result, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert ["wrong" in each.get_attribute("class") for each in page.locator(".told li .row").all()] == [
        False,
        True,
        False,
    ]
    assert "after the first violation" in page.inner_text("#logs-time")
    assert row(page, 2).startswith("S1 follower 1 ")
    assert "servers: 4" in page.inner_text("#answer")
    assert page.evaluate("timeline.model.sentence(0)").startswith("TestX3C begins")


@pytest.mark.nightly
def test_a_picked_field_has_its_changes_on_the_lanes(open_page, tmp_path):
    changes = [FieldChange(0, 3, None, "0"), FieldChange(201 * MS, 12, "0", HOSTILE, (0,))]
    histories = [FieldHistory("commitIndex", 1, changes, dropped=7), FieldHistory(HOSTILE, 0, changes)]
    write_example(trace := tmp_path / "trace.jsonl")
    write_states(trace, STATES, FieldChanges(histories, [ChangingStatement("raft.go", 838, "commit")]))
    write_report(trace, FAILED, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    page.click("#zoom-all")
    page.select_option("#field", "commitIndex")
    assert "7 earlier changes omitted" in page.inner_text("#field-note")

    def on_the_band(ns: str) -> dict[str, float]:
        page.evaluate("new Promise(requestAnimationFrame)")
        return page.evaluate(f"""() => {{
            const {{ layout, model }} = timeline.scene();
            return {{ x: layout.x({ns}), y: layout.y(1) + Math.min(layout.half(1) - 7, 34) }};
        }}""")

    page.click("#plot", position=on_the_band("220e6"))
    said = page.inner_text("#field-note")
    assert "S1 commitIndex: 0 → </script><img" in said
    assert "raft.go:838 in commit" in said
    assert page.evaluate("timeline.selected") == 11
    page.hover("#plot", position=on_the_band("model.end - 1e6"))
    assert page.is_hidden("#tip") or "commitIndex" not in page.inner_text("#tip"), "it was lost in the crash"
    page.select_option("#field", index=0)
    assert page.is_hidden("#field-note")


@pytest.mark.nightly
def test_a_run_without_stored_changes_has_no_menu_of_fields(open_page, tmp_path):
    assert open_page(watched(tmp_path, STATES)).is_hidden("#field")


IS_UNCOVERED = """(element) => {
    const { left, right, top, bottom } = element.getBoundingClientRect();
    return [top + 2, bottom - 2].every((y) => element.contains(document.elementFromPoint((left + right) / 2, y)));
}"""


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("width", "height", "has_line"),
    [(1280, 720, True), (1280, 720, False), (1366, 768, True), (1440, 900, True), (1920, 1080, True)],
)
def test_a_laptop_shows_the_answer_the_lanes_and_the_logs_at_once(
    open_page, tmp_path, width, height, has_line
):
    """Five servers, a long story, and a marked line at the end of a long listing."""
    write_example(trace := tmp_path / "trace.jsonl", servers=5)
    write_states(trace, [ServerState(server, 2, 0, term=1, log=((1, 2),)) for server in range(5)])
    lines = [PLACE | {"line": line, "text": "x = 1", "values": "a long value " * 6} for line in range(6, 13)]
    explanation = FAILED["failure"]["explanation"]
    failure = FAILED["failure"] | {"explanation": explanation | {"moments": explanation["moments"] * 8}}
    if has_line:
        failure["code"] = PLACE | {"lines": lines}
    write_report(trace, FAILED | {"failure": failure}, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html", viewport={"width": width, "height": height})
    page.evaluate("new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")

    parts = ["#answer-head", ".cause", "#plot", "#story", "#logs-next", "#logs tbody tr:last-child"]
    if has_line:
        parts.append(".source [aria-current]")
    assert [part for part in parts if not page.locator(part).evaluate(IS_UNCOVERED)] == []
    assert page.evaluate("timeline.scene().layout.scrollable") < 1
    story = page.locator("#story").bounding_box()
    page.click("#tab-event")
    assert page.locator("#story").bounding_box() == story


@pytest.mark.nightly
def test_a_phone_shows_the_answer_then_the_drawing_and_then_its_story(open_page, tmp_path):
    page = open_page(watched(tmp_path, STATES), viewport={"width": 390, "height": 800})
    tops = [page.locator(each).bounding_box()["y"] for each in ("#answer", "#plot", "#story", "#tabs")]
    assert tops == sorted(tops)
    assert page.evaluate("document.documentElement.scrollWidth") == 390


def test_a_fact_about_a_field_leads_to_its_changes(open_page, tmp_path):
    write_example(trace := tmp_path / "trace.jsonl")
    write_states(trace, STATES, FieldChanges([FieldHistory("next", 1, [FieldChange(0, 3, None, "[1 1]")])]))
    facts = [{"server": 1, "name": "next[0]", "text": HOSTILE}]
    write_report(trace, FAILED | {"failure": FAILED["failure"] | {"fields": facts}}, tmp_path / "page.html")
    page = open_page(tmp_path / "page.html")
    assert page.inner_text(".fact").startswith("S1 next[0]  </script><img")
    page.click(".fact")
    assert page.input_value("#field") == "next"
