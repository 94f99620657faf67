"""The page of long work: who may see it, what it shows, and that it ends."""

import json
import re
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from waiting import PATIENCE_SECONDS

from raftkit.cli.commands import run
from raftkit.sessions.batch.views.live_page import LivePage, PageProblem, PageProgress, page


def get(address: str) -> tuple[int, str, Any]:
    """Ask the page's server; status, content and headers."""
    try:
        with urllib.request.urlopen(address, timeout=PATIENCE_SECONDS) as answer:
            return answer.status, answer.read().decode(), answer.headers
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode(), error.headers


def progress(*problems: PageProblem, done: int = 3) -> PageProgress:
    return PageProgress(title="raft.py", done=done, total=9, failed=2, seconds_left=None, problems=problems)


@pytest.fixture
def served() -> Iterator[LivePage]:
    """A page that is served."""
    shown = LivePage()
    yield shown
    shown.close()


def test_who_does_not_know_the_token_sees_nothing(served: LivePage) -> None:
    """Whatever is asked for: all answers are the same. The next page has another token."""
    served.show(progress())
    root, token = re.fullmatch(r"(http://127\.0\.0\.1:\d+/)([\w-]{32})/", served.address).groups()  # type: ignore[union-attr]
    for path in ("", "state", f"{token[:-1]}/", f"{token[:-1]}/state", "%00/state", "../state"):
        assert get(root + path)[:2] == (404, "there is nothing here\n")
    other = LivePage()
    assert token not in other.address
    other.close()


def test_the_page_may_run_its_own_script_alone(served: LivePage) -> None:
    """And no browser keeps it or tells others where it was."""
    status, text, headers = get(served.address)
    assert (status, text) == (200, page())
    assert "default-src 'none'" in text
    assert "{{" not in text
    assert not re.search(r"innerHTML|outerHTML|insertAdjacentHTML|document\.write", text)
    assert (headers["Cache-Control"], headers["Referrer-Policy"]) == ("no-store", "no-referrer")


def test_texts_of_an_implementation_are_cleaned(served: LivePage) -> None:
    """As on the terminal; the page puts them in as text."""
    served.show(progress(PageProblem(title="<b>\x1b[2J", count=2, where="TestA")))
    (problem,) = json.loads(get(f"{served.address}state")[1])["progress"]["problems"]
    assert "\x1b" not in problem["title"]
    assert problem["title"].startswith("<b>")
    assert problem["picture"] is None


def test_a_failures_picture_is_one_click_away(served: LivePage, tmp_path: Path) -> None:
    """By its number: a browser names no files. One that was removed meanwhile is told of."""
    began = {"event": "test_began", "at_ns": 0, "schema_version": 1, "test": "TestA", "part": "2A", "seed": 1}
    rest = {"servers": 3, "network": "reliable", "service": "plain", "schedule": 2}
    (tmp_path / "trace.jsonl").write_text(json.dumps(began | rest) + "\n")
    gone = tmp_path / "gone"
    served.show(
        progress(
            PageProblem(title="a", count=1, where="", folder=tmp_path),
            PageProblem(title="b", count=1, where="", folder=gone),
        )
    )
    (tmp_path / "result.json").write_text('{"id": "TestA", "verdict": "failed"}')
    status, text, _ = get(f"{served.address}picture/0")
    assert status == 200
    assert "<title>TestA failed" in text
    assert get(f"{served.address}picture/1")[0] == 410
    for wrong in ("2", "-1", "0/..", "٠", "trace.jsonl"):
        assert get(served.address + urllib.request.quote(f"picture/{wrong}"))[0] == 404  # type: ignore[attr-defined]


def test_it_ends_when_it_is_closed_and_tells_the_end_first(monkeypatch: pytest.MonkeyPatch) -> None:
    """To a browser that looks on; nobody else is waited for."""
    shown = LivePage()
    monkeypatch.setattr(shown._has_told_the_end, "wait", wait := Mock())
    shown.close()
    wait.assert_not_called()
    with pytest.raises(urllib.error.URLError):
        get(shown.address)


def test_the_page_is_closed_only_after_its_last_answer_is_written(monkeypatch: pytest.MonkeyPatch) -> None:
    """The process exits next, and would cut that answer off."""
    monkeypatch.setattr("raftkit.sessions.batch.views.live_page.LOOKS_SECONDS", PATIENCE_SECONDS)
    shown, order, end_headers = LivePage(), [], BaseHTTPRequestHandler.end_headers
    get(f"{shown.address}state")

    def slowly(handler: BaseHTTPRequestHandler) -> None:
        time.sleep(0.4)
        order.append("answer")
        end_headers(handler)

    monkeypatch.setattr(BaseHTTPRequestHandler, "end_headers", slowly)
    closing = threading.Thread(target=lambda: (shown.close(), order.append("closed")))
    closing.start()
    while not shown._is_over:
        time.sleep(0.001)
    assert json.loads(get(f"{shown.address}state")[1])["is_over"]
    closing.join()
    assert order == ["answer", "closed"]


@pytest.mark.slow
def test_each_state_names_the_results_and_only_the_last_is_final(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    """A tab may see any of them last."""
    states: list[PageProgress] = []
    monkeypatch.setattr(LivePage, "show", lambda _, state: states.append(state))
    # Otherwise a fast machine finishes the run before the first state is due.
    monkeypatch.setattr("raftkit.sessions.batch.loop.SHOW_SECONDS", 0)
    monkeypatch.chdir(tmp_path)
    run(
        [
            "stress",
            "TestInitialElection2A",
            "--impl",
            "reference",
            "-n",
            "1",
            "-j",
            "1",
            "-o",
            "results",
            "--page",
        ]
    )

    *earlier, last = states
    assert {state.folder and state.folder.absolute() for state in states} == {tmp_path / "results"}
    assert (earlier[0].done, any(state.is_final for state in earlier)) == (0, False)
    assert (last.done, last.is_final) == (1, True)
