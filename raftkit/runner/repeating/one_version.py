"""Keeps a session to one version of its code and of its suites.

A session enters a :class:`VersionGuard`. Whatever reads those files then goes through :func:`with_one_version`, as each
request to a runner child does. The guard looks at the files before and after that work, and finds one of three things:

1. No file was written. The result counts. This costs two system calls for each file, and reads none.
2. A file has other contents, or is gone. The result is dropped, and :class:`SourceChanged` is raised from then on.
3. A file was written, but has its old contents. The work may have read other ones in between, so it is repeated.

So each result that a command gets is of the first version, and may be stored and shown at once. Runs are not made in a
copy of the files, because an implementation may read any path, and traces name its files.
"""

import copy
import hashlib
import os
import threading
import time
from collections.abc import Callable, Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Protocol, Self, TypeVar

from raftkit.errors import RaftkitError, RunCancelled
from raftkit.runner.repeating.tested_source import Implementation, find_location, text_digest
from raftkit.support.file_stamps import change_stamp
from raftkit.support.paths import relative_path
from raftkit.support.suite_files import MAX_SUITE_BYTES
from raftkit.support.text import pluralize, sanitize_line

SAVE_SECONDS = 1.0
"""While an editor saves a file, that is missing or incomplete. It has so long to get its old contents back."""
MOST_ATTEMPTS = 10
"""A touch cannot be told from an edit that was undone. So the session stops if no attempt is undisturbed."""

T = TypeVar("T")


class SourceChanged(RunCancelled, RaftkitError):
    """Files of the session, given by their absolute paths, are no longer what they were. That cancels all its runs."""

    def __init__(self, paths: Iterable[str], *, is_only_rewritten: bool = False) -> None:
        self.is_only_rewritten = is_only_rewritten
        first, *_ = self.paths = tuple(paths)
        self.files = self.paths
        with suppress(FileNotFoundError):  # the current folder may have been deleted, too
            self.files = tuple(map(relative_path, self.paths))
        what = "changed" if os.path.exists(first) else "was moved or deleted"
        if is_only_rewritten:
            what = "was saved or touched again and again"
        others = f" (and {pluralize(len(self.files) - 1, 'more file')})" if self.files[1:] else ""
        super().__init__(f"{sanitize_line(self.files[0])} {what} during the session{others}")


@dataclass(frozen=True, slots=True)
class SessionVersion:
    """What a session tests. It has plain values only, because it is sent to other processes.

    Attributes:
        digests: The SHA-256 of each file, by its absolute path.
        roots: For each implementation, the folder from which it names its files. A new file may become one of them.
    """

    digests: dict[str, str]
    roots: list[tuple[Implementation, str]]

    @classmethod
    def of(cls, implementations: Iterable[Implementation], other_files: Mapping[str, str]) -> Self:
        """Return the version with these implementations, and with suites or other files that have these digests."""
        digests, roots = dict(other_files), []
        for tested in implementations:
            location = find_location(tested.spec)
            if location is None:  # it has gone since it was read
                digests[tested.spec] = tested.digest
                continue
            root = str(location.roots[0])
            roots.append((tested, root))
            for name, digest in tested.files.items():
                if "\\x" not in name:  # the record cannot spell a name that is not UTF-8
                    digests[os.path.normpath(os.path.join(root, name))] = digest
        return cls(digests, roots)


NOTHING_TESTED = SessionVersion({}, [])


class _HasSuite(Protocol):
    """A test, or a run of one."""

    @property
    def suite(self) -> str: ...

    @property
    def suite_digest(self) -> str: ...


def suite_digests(tests: Iterable[_HasSuite]) -> dict[str, str]:
    """Return the digests that the suites of these tests had when they were read, by their absolute paths."""
    digests = {test.suite: test.suite_digest for test in tests if test.suite_digest}
    return {os.path.abspath(suite): digest for suite, digest in digests.items()}


class VersionGuard:
    """Watches the files of a version. Within ``with``, it guards this process, its threads and its forks."""

    def __init__(self, version: SessionVersion) -> None:
        self._version = version
        self._lock = threading.Lock()
        self._outer_guards: list[VersionGuard] = []
        self._stamps: list[tuple[int, ...]] = []
        self._folders = {os.path.dirname(path) for path in version.digests} if version.roots else set()
        self._names: list[set[str]] = []
        self._saves = 0
        self._written: list[str] = []
        self._change: SourceChanged | None = None
        self.texts: dict[str, bytes] = {}
        """The contents of each file in this version, up to the size of the largest suite."""

    def __enter__(self) -> Self:
        global _guard
        self._outer_guards.append(_guard)
        _guard = self
        self.find_change()  # this reads the texts, while they are still there
        return self

    def __exit__(self, *details: object) -> None:
        global _guard
        _guard = self._outer_guards.pop()

    def count_saves(self) -> int:
        """Return a number that grows whenever a file has been written or touched.

        Raises:
            SourceChanged: A file has changed, now or at an earlier look.
        """
        if change := self.find_change():
            raise copy.copy(change)  # threads must not share one exception
        return self._saves

    def find_change(self) -> SourceChanged | None:
        """Look at the files, and return the first change that was ever seen."""
        with self._lock:
            if self._change is None and (paths := self._changed_files() or self._new_files()):
                self._change = SourceChanged(paths)
            return self._change

    def give_up(self) -> SourceChanged:
        """Treat the files that were last written as changed, although they have their old contents."""
        with self._lock:
            self._change = self._change or SourceChanged(self._written, is_only_rewritten=True)
            return copy.copy(self._change)

    def _changed_files(self) -> list[str]:
        digests = self._version.digests
        deadline = time.monotonic() + SAVE_SECONDS
        # The stamps come before the contents, so that the next look notices a save between the two.
        while (stamps := list(map(change_stamp, digests))) != self._stamps:
            self._saves += 1
            pairs = zip(digests, stamps, self._stamps, strict=False)  # the first look has no earlier stamps
            self._written = [path for path, new, old in pairs if new != old] or self._written
            texts = {path: _read_start(path) for path in digests}
            changed = [path for path in digests if _digest_of(path, texts[path]) != digests[path]]
            if not changed:
                self._stamps, self.texts = stamps, texts
                break
            is_being_saved = all(self.texts.get(path, b"").startswith(texts[path]) for path in changed)
            if not is_being_saved or time.monotonic() > deadline:
                return changed
            self._stamps = []
            time.sleep(0.01)
        return []

    def _new_files(self) -> list[str]:
        """Return the files that have joined an implementation. Most new names are those of logs and reports."""
        names = list(map(_names_in, self._folders))
        if names == self._names:
            return []
        self._names = names
        paths = []
        for tested, root in self._version.roots:
            new_names = [name for name in tested.changed_files if name not in tested.files]
            paths += [os.path.normpath(os.path.join(root, name)) for name in new_names]
        return paths


_guard = VersionGuard(NOTHING_TESTED)
"""Outside a session, there is nothing to watch."""


def count_saves() -> int:
    """Ask this process's guard; see :meth:`VersionGuard.count_saves`."""
    return _guard.count_saves()


def suite_text(path: str) -> bytes:
    """Return a suite as the session has run it, even if the file has changed since. An unreadable one is empty."""
    return _guard.texts.get(path) or _read_start(path)


def with_one_version(work: Callable[[], T], discard: Callable[[], None] = lambda: None) -> T:
    """Return the result of work that reads the session's files, or raise its error. Either is of the session's version.

    Args:
        discard: Removes what an attempt that does not count has left, also in caches.

    Raises:
        SourceChanged: A file has changed.
    """
    for _ in range(MOST_ATTEMPTS):
        saves = count_saves()
        error = None
        try:
            try:
                result = work()
            except RunCancelled:
                raise
            except (RaftkitError, OSError) as raised:  # a file that is half saved does not load
                error = raised
            is_undisturbed = count_saves() == saves
        except SourceChanged:
            discard()
            raise
        if is_undisturbed:
            if error is not None:
                raise error
            return result
        discard()
    raise _guard.give_up()


def _read_start(path: str) -> bytes:
    with suppress(OSError):
        if os.path.isfile(path):  # to open a named pipe would wait for its writer
            with open(path, "rb") as file:
                return file.read(MAX_SUITE_BYTES)
    return b""


def _digest_of(path: str, start: bytes) -> str:
    if len(start) == MAX_SUITE_BYTES:
        return text_digest(Path(path))
    return hashlib.sha256(start).hexdigest() if os.path.isfile(path) else ""


def _names_in(folder: str) -> set[str]:
    with suppress(OSError):
        return set(os.listdir(folder))
    return set()
