"""A web page that shows the progress of long work.

It is served to this machine only, under an unguessable address, since others may use the machine too.
The server has its own threads and knows only the last :class:`PageProgress` that it was given, so the work
never waits for a browser. It ends with the command.
"""

import contextlib
import json
import math
import secrets
import shlex
import tempfile
import threading
import time
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from functools import cache
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from importlib.resources import files
from pathlib import Path
from textwrap import dedent
from typing import Any

from raftkit.course.names import rename_tests
from raftkit.errors import RaftkitError
from raftkit.report.checks.finding_text import finding_title
from raftkit.report.failure.advised_commands import advised_commands
from raftkit.report.failure.needs import needs_row
from raftkit.report.failure.short_failure import LABEL_WIDTH, rows_below_title
from raftkit.report.reported_result import ReportedResult
from raftkit.report.timeline import palette, policy_hash, write_report
from raftkit.sessions.batch.tally.counts import RunCount, rate_text
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.views.summary import (
    failure_title,
    left_lines,
    note_lines,
    progress_text,
    tests_of,
)
from raftkit.support.paths import RESULT_FILE, TRACE_FILE, relative_path
from raftkit.support.text import format_duration, sanitize_line, sanitize_lines

THIS_MACHINE = "127.0.0.1"
MOST_PROBLEMS = 50
"""Causes that the page lists; more are for the summary."""
IDLE_SECONDS = 10.0
"""A connection that says nothing for so long is closed."""
LOOKS_SECONDS = 1.0
"""How often the page asks."""


@dataclass(frozen=True, slots=True)
class PageRow:
    """A row of a report, such as ``cause``. A listing keeps its lines; other lines are joined to a paragraph."""

    label: str
    lines: Sequence[str]
    is_listing: bool = False


@dataclass(frozen=True, slots=True, kw_only=True)
class PageTest:
    """A row of the table of tests. Its times are virtual."""

    name: str
    runs: int
    failed: int
    inconclusive: int
    mean_seconds: float
    slowest_seconds: float
    rate: str


@dataclass(frozen=True, slots=True, kw_only=True)
class PageProblem:
    """Failures of one cause, or a finding of a gotest batch.

    Attributes:
        where: Tests, or people, in which it was met.
        repeat: The command that repeats the first; may be empty.
        folder: Where its trace is; None when none was kept.
        commands: Those that can open it, by their names.
    """

    title: str
    count: int
    where: str
    repeat: str = ""
    folder: Path | None = None
    rows: Sequence[PageRow] = ()
    commands: Mapping[str, str] = field(default_factory=dict)


@dataclass(frozen=True, slots=True, kw_only=True)
class PageProgress:
    """The state of the work.

    Attributes:
        total: How many runs there will be; None if unknown.
        seconds_left: At this pace; None if unknown.
        checked: The extra runs of a gotest batch, in which the ``findings`` were made.
        pace: A sentence with the time so far, and the speed.
        verdict: The first word of the last line in the terminal; empty until the end.
        folder: Where the results are; None if they are not kept. Every state has it, since a tab may miss the last.
        is_final: Whether the counts cannot change any more. A command that crashes closes its page without that.
    """

    title: str
    done: int
    total: int | None
    failed: int
    seconds_left: float | None
    problems: Sequence[PageProblem]
    checked: int = 0
    findings: Sequence[PageProblem] = ()
    tests: Sequence[PageTest] = ()
    pace: str = ""
    notes: Sequence[str] = ()
    is_explaining: bool = False
    verdict: str = ""
    folder: Path | None = None
    is_final: bool = False


@contextlib.contextmanager
def open_page(is_wanted: bool) -> Iterator["LivePage | None"]:
    """Serve a page while the body runs, if one is wanted."""
    page = LivePage() if is_wanted else None
    try:
        yield page
    finally:
        if page is not None:
            page.close()


class LivePage:
    """Serves the page until it is closed."""

    def __init__(self) -> None:
        self._token = secrets.token_urlsafe(24)
        self._state = b"{}"
        self._folders: list[Path] = []
        """The folders that have pictures, by number, so that a browser never names a path."""
        self._drawing = threading.Lock()
        self._asked_at = -math.inf
        self._is_over = False
        self._has_told_the_end = threading.Event()
        self._server = _server(self)
        self._thread = threading.Thread(
            target=self._server.serve_forever, kwargs={"poll_interval": 0.1}, name="live page", daemon=True
        )
        self._thread.start()

    @property
    def address(self) -> str:
        """Where to look, with the token."""
        return f"http://{THIS_MACHINE}:{self._server.server_port}/{self._token}/"

    def show(self, progress: PageProgress) -> None:
        """Set the state that the page shows."""
        self._state = json.dumps(self._shown(progress)).encode()

    def close(self) -> None:
        """Stop serving; a browser that looks on gets the last state first."""
        self._is_over = True
        if time.monotonic() - self._asked_at < 2 * LOOKS_SECONDS:
            self._has_told_the_end.wait(2 * LOOKS_SECONDS)
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()

    def _shown(self, progress: PageProgress) -> dict[str, Any]:
        return {
            "title": sanitize_line(progress.title),
            "done": progress.done,
            "total": progress.total,
            "failed": progress.failed,
            "seconds_left": progress.seconds_left,
            "problems": [self._problem(problem) for problem in progress.problems[:MOST_PROBLEMS]],
            "checked": progress.checked,
            "findings": [self._problem(finding) for finding in progress.findings[:MOST_PROBLEMS]],
            "tests": [asdict(test) | {"name": _clean(test.name)} for test in progress.tests],
            "pace": progress.pace,
            "notes": [*map(_clean, progress.notes)],
            "is_explaining": progress.is_explaining,
            "verdict": progress.verdict,
            "folder": progress.folder and sanitize_line(str(progress.folder.absolute())),
            "is_final": progress.is_final,
        }

    def _problem(self, problem: PageProblem) -> dict[str, Any]:
        picture, commands = None, dict(problem.commands)
        if problem.folder is not None:
            if problem.folder not in self._folders:
                self._folders.append(problem.folder)
            picture = self._folders.index(problem.folder)
            # The link ends with this server. The command still works afterwards.
            by_path = f"raftkit timeline {shlex.quote(relative_path(str(problem.folder / TRACE_FILE)))}"
            commands["timeline"] = f"{commands.get('timeline', by_path)} --open"
        texts = {name: _clean(getattr(problem, name)) for name in ("title", "where", "repeat")}
        return {
            **texts,
            "count": problem.count,
            "picture": picture,
            "rows": [asdict(row) | {"lines": [*map(_clean, row.lines)]} for row in problem.rows],
            "commands": {name: sanitize_line(command) for name, command in commands.items()},
        }

    # -- what a browser asks for

    def answer(self, path: str) -> tuple[HTTPStatus, str, bytes]:
        """Return status, type and content for a path; a request without the token learns nothing."""
        _, token, *rest = [*path.split("/"), ""]
        if not secrets.compare_digest(token.encode("utf-8", "replace"), self._token.encode()):
            return _NOTHING
        match rest:
            case ["", ""]:
                return HTTPStatus.OK, "text/html", page().encode()
            case ["state", ""]:
                return HTTPStatus.OK, "application/json", self._answer_state()
            case ["picture", number, ""] if number.isascii() and number.isdigit():
                return self._picture(int(number[:6]))
        return _NOTHING

    def note_sent(self, content: bytes) -> None:
        """Take an answer that has been written. After the last state, the process may exit."""
        if content.startswith(b'{"is_over": true'):
            self._has_told_the_end.set()

    def _answer_state(self) -> bytes:
        self._asked_at = time.monotonic()
        is_over, state = self._is_over, self._state
        return b'{"is_over": %s, "progress": %s}' % (b"true" if is_over else b"false", state)

    def _picture(self, number: int) -> tuple[HTTPStatus, str, bytes]:
        """Draw a failure, one at a time; the runs go on in processes of their own."""
        if number >= len(self._folders):
            return _NOTHING
        folder = self._folders[number]
        with self._drawing, tempfile.TemporaryDirectory(prefix="raftkit-page-") as drawn:
            page = Path(drawn) / "report.html"
            try:
                write_report(folder / TRACE_FILE, folder / RESULT_FILE, page)
                return HTTPStatus.OK, "text/html", page.read_bytes()
            except (OSError, RaftkitError):
                return HTTPStatus.GONE, "text/plain", b"the trace of this failure is not kept any more\n"


def _clean(text: str) -> str:
    """Return a text as the terminal shows it: with the lab's names of tests, and without control characters."""
    return rename_tests(sanitize_lines(text))


_NOTHING = (HTTPStatus.NOT_FOUND, "text/plain", b"there is nothing here\n")


def _server(shown: LivePage) -> ThreadingHTTPServer:
    class Handler(BaseHTTPRequestHandler):
        timeout = IDLE_SECONDS

        def do_GET(self) -> None:
            """Answer, with nothing that a browser would keep or pass on."""
            status, kind, content = shown.answer(self.path)
            self.send_response(status)
            self.send_header("Content-Type", f"{kind}; charset=utf-8")
            self.send_header("Content-Length", str(len(content)))
            self.send_header("Cache-Control", "no-store")
            self.send_header("Referrer-Policy", "no-referrer")
            self.send_header("X-Content-Type-Options", "nosniff")
            self.send_header("X-Frame-Options", "DENY")
            self.end_headers()
            self.wfile.write(content)
            shown.note_sent(content)

        def log_message(self, format: str, *args: Any) -> None:
            """Say nothing: the terminal belongs to the run."""

    class Server(ThreadingHTTPServer):
        daemon_threads = True
        block_on_close = False

        def handle_error(self, request: Any, client_address: Any) -> None:
            """Ignore a browser that disconnects during an answer."""

    return Server((THIS_MACHINE, 0), Handler)


@cache
def page() -> str:
    """Return the page; its policy allows its own style and script, and to ask this server."""
    text = (files("raftkit.sessions.batch.views") / "live_page.html").read_text(encoding="utf-8")
    text = text.replace("{{palette}}", palette())
    style = text.partition("<style>")[2].partition("</style>")[0]
    script = (files("raftkit.sessions.batch.views") / "live_page.js").read_text(encoding="utf-8")
    text = text.replace("{{script}}", script)
    return text.replace("{{style_hash}}", policy_hash(style)).replace("{{script_hash}}", policy_hash(script))


# A batch as its live page shows it. The texts are those of the terminal, so that the two cannot disagree.

_LISTINGS = ("code", "waits", "fields", "values", "output")
"""Rows whose lines must stay as they are. The browser wraps the others to its own width."""


def page_state(progress: RunProgress, *, is_explaining: bool = False, is_over: bool = False) -> PageProgress:
    """Return the state for the page. The defects and the findings have the order of the last screen."""
    found, tally = progress.find_defects(), progress.tally
    problems = []
    for defect in found.defects:
        shown, *others = found.symptoms(defect)
        title = failure_title(shown.broke, defect.shown.failure.blame)
        where = [tests_of(shown), *(f"also {group.count} × {failure_title(group.broke)}" for group in others)]
        problems.append(_problem(progress, defect.shown, title, shown.count, "; ".join(where)))
    findings = [
        _problem(progress, each.record, finding_title(each), each.count, f"first in {each.record.result.id}")
        for each in progress.list_findings()
    ]
    counts = [*tally.tests.items(), *([("all", tally.all)] if len(tally.tests) > 1 else [])]
    return PageProgress(
        title=progress.spec.titles[0],
        done=progress.done,
        total=progress.planner.size,
        failed=tally.all.failed,
        seconds_left=progress.seconds_left,
        problems=problems,
        checked=progress.findings.runs,
        findings=findings,
        tests=[_test(name, count) for name, count in counts],
        pace=f"After {format_duration(progress.seconds)}: {progress_text(progress)}; {progress.spec.seeds_text}",
        notes=[
            *(f"warning: {sanitize_line(text)}" for text in progress.run_warnings.texts),
            *(text for text, _ in (*note_lines(progress), *(left_lines(progress) if is_over else ()))),
        ],
        is_explaining=is_explaining,
        verdict=progress.ending.word if is_over else "",
        folder=progress.folder if progress.is_kept else None,
        is_final=is_over,
    )


def _test(name: str, count: RunCount) -> PageTest:
    return PageTest(
        name=name,
        runs=count.made,
        failed=count.failed,
        inconclusive=sum(count.unjudged.values()),
        mean_seconds=count.mean_lab_seconds,
        slowest_seconds=count.slowest_ns / 1e9,
        rate=rate_text(count.rate),
    )


def _problem(
    progress: RunProgress, record: ReportedResult, title: str, count: int, where: str
) -> PageProblem:
    return PageProblem(
        title=title,
        count=count,
        where=where,
        repeat=record.repeat,
        folder=progress.folder / record.folder if record.trace else None,
        rows=_rows(record),
        commands=advised_commands(record),
    )


def _rows(record: ReportedResult) -> list[PageRow]:
    """Return the rows of the short report. A label begins in its third column, and further lines are indented."""
    blocks: list[tuple[str, list[str]]] = []
    for line in rows_below_title(record, None):
        if line[2:3].isalpha() or not blocks:
            blocks.append((line[: LABEL_WIDTH + 2].strip(), [line[LABEL_WIDTH + 2 :].strip()]))
        else:
            blocks[-1][1].append(line)
    rows = [
        PageRow(label, [first, *dedent("\n".join(rest)).splitlines()], is_listing=True)
        if label in _LISTINGS
        else PageRow(label, [first, *map(str.strip, rest)])
        for label, (first, *rest) in blocks
    ]
    label, needs = needs_row(record.needs, record.result.drawn)
    return [*rows, PageRow(label, [needs])] if needs else rows
