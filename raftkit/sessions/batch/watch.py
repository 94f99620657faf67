"""The option ``--watch``: forks a session after each save, the failed tests first."""

import os
import select
import signal
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import replace
from functools import partial

from raftkit.errors import NothingToRepeat, RaftkitError
from raftkit.model import RunMode
from raftkit.report.screen.terminal import TerminalScreen, open_screen, print_error
from raftkit.sessions.batch.saved_files import SavedFiles
from raftkit.sessions.open_failures import Command, FailedRuns, open_entries
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import relative_path
from raftkit.support.processes.fork import Fork
from raftkit.support.text import sanitize_lines
from raftkit.worlds.sandbox import die_with_parent

STOP_SECONDS = 5.0
"""How long an interrupted session may take to write its results and end its processes."""
MOST_NAMES = 3

Session = Callable[[FailedRuns | None], int]
"""Repeats an entry of the record, or else runs all tests, and returns the exit code.

It leaves out the tests of an entry that the user has not chosen. If none is left, it ends silently with ``NOTHING``.
"""


class _Saved(Exception):
    """A file was saved while tests ran."""


class Watch:
    """Decides what runs after a save: the open failures and findings, and all tests once no failure is left.

    It repeats only what the implementation ``spec`` has shown in this ``mode``. A failure with other options might
    never pass, and would then keep all tests from running.
    """

    def __init__(
        self, command: Command, spec: str, mode: RunMode, session: Session, saves: SavedFiles
    ) -> None:
        self._command, self._spec, self._mode = command, spec, mode
        self._run_session = session
        self._saves = saves
        self._screen = open_screen()
        self._not_chosen: set[str] = set()
        self._has_all_failed = False
        """Whether every run of the last whole session has failed, so that a repeat would be that session again."""

    def run(self) -> None:
        """Return only when the output has lost its reader."""
        while True:
            with suppress(_Saved):
                if self._retry_failures():
                    self._run_all()
                first = "the failed tests run first" if any(self._repeats()) else "the tests run again"
                self._screen.line(
                    f"watching: when you save a file, {first}, with the same seed. Ctrl-C quits.", "cyan"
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

    def _entries(self) -> list[FailedRuns]:
        def is_of_this_mode(entry: FailedRuns) -> bool:
            ours, theirs = self._mode, entry.mode.for_new_run()
            if entry.is_finding:  # raftkit has chosen these options itself
                ours = replace(
                    ours,
                    checks_rules=theirs.checks_rules,
                    condition=theirs.condition,
                    fail_on_remarks=theirs.fail_on_remarks,
                )
            return ours == theirs

        entries = (each for each in open_entries(self._command) if each.spec == self._spec)
        return sorted(filter(is_of_this_mode, entries), key=lambda entry: entry.is_finding)

    def _repeats(self) -> Iterator[FailedRuns]:
        """Yield one seed at a time, so that the answer to a save comes early."""
        for entry in () if self._has_all_failed else self._entries():
            for _, runs in entry.by_seed():
                if any(test not in self._not_chosen for test, _ in runs):
                    yield entry.with_runs(runs)

    def _retry_failures(self) -> bool:
        """Return whether none of them fails any more. A finding that is still there holds nothing up."""
        has_repeated = False
        for repeat in self._repeats():
            code = self._session(repeat)
            if code == Exit.NOTHING:
                self._not_chosen |= repeat.failed.keys()
                continue
            fails_again = code == Exit.FAILED and not repeat.is_finding
            if fails_again or code in (Exit.USAGE, Exit.INTERRUPTED):  # a syntax error, or a closed pipe
                return False
            has_repeated = True
            self._screen.line("")
        if has_repeated:
            self._screen.line("--- now all tests", "bold cyan")
        return True

    def _run_all(self) -> None:
        self._has_all_failed = False
        if self._session(None) == Exit.FAILED and len(entries := self._entries()) == 1:
            (own,) = entries
            self._has_all_failed = all(
                len(own.failed.get(test, ())) == own.tried.get(test) for test in own.tests
            )

    def _session(self, repeat: FailedRuns | None) -> int:
        """Run tests in a fork, and return its exit code.

        Raises:
            _Saved: A file was saved meanwhile, and the session was interrupted.
        """
        end, their_end = os.pipe()
        session = Fork(partial(_run_forked, self._run_session, repeat), {}, keep=[their_end])
        os.close(their_end)
        try:
            has_ended = end in select.select([end, self._saves.fileno()], [], [])[0]
        finally:
            _stop(session, end)
        if not has_ended:
            raise _Saved
        return session.wait()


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


def _run_forked(session: Session, repeat: FailedRuns | None) -> int:
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # the parent passes Ctrl-C on, so that it comes only once
    die_with_parent(signal.SIGTERM)
    try:
        return session(repeat)
    except NothingToRepeat:
        return Exit.NOTHING
    except RaftkitError as error:
        print_error(sanitize_lines(str(error)))
        return Exit.USAGE
