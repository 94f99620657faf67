"""The option ``--watch``: forks a session after each save, the failed tests first."""

import os
import select
import signal
import tempfile
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from typing import BinaryIO

import msgspec

from raftkit.errors import RaftkitError
from raftkit.model import Result, Verdict
from raftkit.model.exit_codes import Exit
from raftkit.report.terminal import TerminalScreen, open_screen, print_error
from raftkit.runs.batch.saved_files import SavedFiles
from raftkit.support.paths import relative_path
from raftkit.support.processes.fork import Fork
from raftkit.support.text import sanitize_lines
from raftkit.worlds.sandbox import die_with_parent

STOP_SECONDS = 5.0
"""How long an interrupted session may take to write its results and end its processes."""
MOST_NAMES = 3

Retry = tuple[int, frozenset[str]]
"""A seed, and the tests that have failed with it."""
Session = Callable[[Retry | None, Callable[[list[Result]], None]], int]
"""Runs some tests again, or else all. It passes on their results, and returns its exit code."""
_Outcome = tuple[str, int, Verdict]
"""A test, its seed, and how it ended."""


class _Saved(Exception):
    """A file was saved while tests ran."""


class Watch:
    """Decides what runs after a save: the last failures, and all tests once none of those fails."""

    def __init__(self, session: Session, saves: SavedFiles) -> None:
        self._run_session = session
        self._saves = saves
        self._screen = open_screen()
        self._first: dict[int, frozenset[str]] = {}
        """The tests that go first, for each seed with which they have failed."""

    def run(self) -> None:
        """Return only when the output has lost its reader."""
        while True:
            with suppress(_Saved):
                if self._retry_failures():
                    self._run_all()
                first = "the failed tests run first" if self._first else "the tests run again"
                self._screen.line(
                    f"watching: after a save, {first}, with the same seed. Ctrl-C quits.", "cyan"
                )
            if self._screen.is_broken:
                return
            names = [sanitize_lines(relative_path(file)) for file in self._saves.wait()]
            more = f" and {len(names) - MOST_NAMES} more" if len(names) > MOST_NAMES else ""
            self._begin_screen()
            self._screen.line(
                f"--- {time.strftime('%X')}  changed: {', '.join(names[:MOST_NAMES])}{more}", "bold cyan"
            )

    def _begin_screen(self) -> None:
        """Clear a terminal, so that no line of an earlier run is taken for this one's. A pipe gets an empty line."""
        if isinstance(self._screen, TerminalScreen):
            self._screen.clear()
        else:
            self._screen.line("")

    def _retry_failures(self) -> bool:
        """Return whether none of them fails any more."""
        for seed, tests in list(self._first.items()):
            code, outcomes = self._session((seed, tests))
            if code == Exit.USAGE:  # a syntax error, for example
                return False
            if failed := _failures(outcomes):
                self._first |= failed
                return False
            del self._first[seed]
            self._screen.line("")
            if not self._first:
                self._screen.line("--- now all tests", "bold cyan")
        return True

    def _run_all(self) -> None:
        _, outcomes = self._session(None)
        are_all = all(verdict.is_failure for _, _, verdict in outcomes)  # then a retry would be the same run
        self._first = {} if are_all else _failures(outcomes)

    def _session(self, retry: Retry | None) -> tuple[int, list[_Outcome]]:
        """Run tests in a fork; return its exit code and outcomes.

        Raises:
            _Saved: A file was saved meanwhile, and the session was interrupted.
        """
        with tempfile.TemporaryFile(buffering=0) as file:
            end, their_end = os.pipe()
            session = Fork(
                partial(_run_forked, self._run_session, retry, file), {}, keep=[their_end, file.fileno()]
            )
            os.close(their_end)
            try:
                has_ended = end in select.select([end, self._saves.fileno()], [], [])[0]
            finally:
                _stop(session, end)
            file.seek(0)
            outcomes = msgspec.json.decode(file.read() or b"[]", type=list[_Outcome])
        if not has_ended:
            self._first |= {} if retry else _failures(outcomes)
            raise _Saved
        return session.wait(), outcomes


def _failures(outcomes: list[_Outcome]) -> dict[int, frozenset[str]]:
    failed: dict[int, frozenset[str]] = {}
    for test, seed, verdict in outcomes:
        if verdict.is_failure:
            failed[seed] = failed.get(seed, frozenset()) | {test}
    return failed


def _stop(session: Fork, end: int) -> None:
    """Interrupt a session that still runs, and wait for it. ``end`` is a pipe that closes when it ends."""
    try:
        if not select.select([end], [], [], 0)[0]:
            session.send_signal(signal.SIGTERM)
            if not select.select([end], [], [], STOP_SECONDS)[0]:
                session.kill()
    except KeyboardInterrupt:
        session.kill()
        raise
    finally:
        session.wait()
        os.close(end)


def _run_forked(session: Session, retry: Retry | None, file: BinaryIO) -> int:
    def keep(results: list[Result]) -> None:
        file.write(msgspec.json.encode([(each.id, each.seed, each.verdict) for each in results]))

    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent passes Ctrl-C on, so that it comes only once
    die_with_parent(signal.SIGTERM)
    try:
        return session(retry, keep)
    except RaftkitError as error:
        print_error(sanitize_lines(str(error)))
        return Exit.USAGE
