"""Reports which source files were saved. The watcher is a process of its own, because its threads would forbid a fork.

The watcher compares the files with what they were, so every way of saving counts once, and other files never count.
Events of the file system only make it look sooner, because they may be missing: a network folder sends none, and
watchfiles' own polling, as on WSL, misses a second save within a second.

It prints one line of JSON for each change, and an empty list first.
"""

import contextlib
import json
import os
import select
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import asdict, dataclass

import msgspec

from raftkit.errors import RaftkitError
from raftkit.runner.repeating.tested_source import SourceScope, find_source
from raftkit.support.file_stamps import change_stamp

QUIET_MS = 50
"""Changes that are closer together count as one save."""
LOOK_MS = 200
"""How often the watcher checks that its parent is alive, and at most how often it scans without an event."""
REST_PER_SCAN = 50
"""After a scan of 20 ms, the next one without an event comes a second later: an idle watcher takes 2 % of a core."""


@dataclass(frozen=True, slots=True)
class WatchedFiles:
    """The source of an implementation, and the files of some suites. Paths are absolute."""

    spec: str
    scope: SourceScope
    suites: tuple[str, ...] = ()


class _Scanner:
    """Looks at the watched files. After a change it asks again which they are, because an import may be new."""

    def __init__(self, watched: WatchedFiles) -> None:
        self._watched = watched
        self._stamps: dict[str, tuple[int, ...]] = {}

    def scan(self) -> tuple[set[str], dict[str, tuple[int, ...]]]:
        """Return the folders to watch, and a stamp of each file."""
        now = {path: change_stamp(path) for path in self._stamps}
        if not now or now != self._stamps:
            source = find_source(self._watched.spec, self._watched.scope)
            # While the Raft's own file is missing or broken, the last answer holds.
            paths = [*map(str, source.inputs), *self._watched.suites] if source else list(now)
            self._stamps = {path: now[path] if path in now else change_stamp(path) for path in paths}
        files = {path: stamp for path, stamp in self._stamps.items() if stamp and not os.path.isdir(path)}
        folders = {os.path.dirname(path) for file in files for path in (file, os.path.realpath(file))}
        return set(filter(os.path.isdir, [*folders, *self._stamps])), files


class SavedFiles:
    """The parent's side of a watcher. ``select`` finds it readable when a file was saved."""

    def __init__(self, sources: WatchedFiles) -> None:
        self._watcher = subprocess.Popen(
            [sys.executable, "-P", "-m", __name__, str(os.getpid()), json.dumps(asdict(sources))],
            bufsize=0,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            start_new_session=True,  # Ctrl-C is for the parent
        )
        assert self._watcher.stdout is not None
        self._lines = self._watcher.stdout

    def fileno(self) -> int:
        """Return the descriptor for ``select``."""
        return self._lines.fileno()

    def wait(self) -> list[str]:
        """Wait for saves, and return their files. The first call returns as soon as the watcher is ready.

        Raises:
            RaftkitError: The watcher has ended.
        """
        files: set[str] = set()
        while line := self._lines.readline():
            files.update(json.loads(line))
            if not select.select([self], [], [], 0)[0]:
                return sorted(files)
        raise RaftkitError("--watch: the process that watches the files has ended")

    def close(self) -> None:
        """End the watcher."""
        self._watcher.kill()
        self._watcher.wait()
        self._lines.close()


def _wake_ups(folders: set[str]) -> Iterator[bool]:
    """Yield whether an event says that sources may have changed, at least every LOOK_MS."""
    import watchfiles

    with contextlib.suppress(OSError, RuntimeError):  # the system's watches may be used up
        events = watchfiles.watch(
            *folders,
            watch_filter=None,
            step=QUIET_MS,
            rust_timeout=LOOK_MS,
            yield_on_timeout=True,
            recursive=False,
        )
        for changes in events:
            yield bool(changes)
    while True:
        time.sleep(LOOK_MS / 1000)
        yield False


def _watch(parent: int, scanner: _Scanner) -> None:
    folders, stamps = scanner.scan()
    print("[]", flush=True)
    next_scan = 0.0
    while True:
        watched = folders
        for has_event in _wake_ups(watched):
            if os.getppid() != parent:
                return
            if not has_event and time.monotonic() < next_scan:
                continue
            before, began = stamps, time.process_time()
            folders, stamps = scanner.scan()
            rest = REST_PER_SCAN * (time.process_time() - began)
            next_scan = time.monotonic() + (rest if stamps == before else 0)
            if stamps != before and not has_event:  # the editor may still be writing
                time.sleep(QUIET_MS / 1000)
                folders, stamps = scanner.scan()
            if saved := {file for file, _ in before.items() ^ stamps.items()}:
                print(json.dumps(list(saved)), flush=True)
            if folders != watched:
                break


if __name__ == "__main__":
    with contextlib.suppress(BrokenPipeError):
        _watch(int(sys.argv[1]), _Scanner(msgspec.convert(json.loads(sys.argv[2]), WatchedFiles)))
