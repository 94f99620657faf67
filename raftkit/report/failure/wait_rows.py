"""The row ``waits``: where threads are stuck, and for whom they wait.

::

    waits   S4's handler at kvraft/server.go:58 in Submit [Mutex.Lock] ×12
            └ applier holds kv.mu, and waits to send on reply at server.go:96
            S4 at kvraft/server.go:140 in poll [chan receive]
              config := <-kv.configs
"""

import re
from pathlib import PurePath
from textwrap import wrap

from raftkit.model import Failure, ThreadPlace, WaitLink
from raftkit.report.failure.source_listing import path_from_here
from raftkit.support.text import sanitize_line, shorten

LONGEST_STATE = 60
LONGEST_LINK = 200
COLUMNS = 80
FIRST_PLACES = 2
"""Of a service, the failed call's handler and the thread that should answer it are shown on any screen."""


def wait_lines(failure: Failure, label: str, most: int | None = None, spec: str = "") -> list[str]:
    """Return about so many lines. A chain is never cut; a statement stands below its place if there is room."""
    room, threads = (
        COLUMNS - len(label),
        _not_in_chains(failure.explanation.waits if failure.explanation else ()),
    )
    least = FIRST_PLACES if failure.blame and threads and not threads[0].chain else 1
    while most is not None and len(threads) > least and _count_lines(threads) > most - 2:
        threads.pop()
    spare = len(threads) if most is None else most - _count_lines(threads)
    lines = []
    for thread in threads:
        lines.append(_place_text(thread, room, spec))
        is_bare = thread.text in ("", "select {") or (thread.chain and failure.code)
        if spare > 0 and not is_bare:
            lines.append(f"  {shorten(sanitize_line(thread.text), room - 2)}")
            spare -= 1
        lines += [line for link in thread.chain for line in _link_lines(link, room, spec)]
    return [(" " * len(label) if row else label) + line for row, line in enumerate(lines)]


def _count_lines(threads: list[ThreadPlace]) -> int:
    return sum(1 + len(each.chain) for each in threads)


def _not_in_chains(threads: tuple[ThreadPlace, ...]) -> list[ThreadPlace]:
    """Leave out the threads that an earlier chain has, and those that only wait for one of these."""
    kept: list[ThreadPlace] = []
    shown: set[tuple[str, int]] = set()
    for thread in threads:
        places = [(thread.file, thread.line), *((link.file, link.line) for link in thread.chain)]
        if shown.isdisjoint(places[:2]):
            kept.append(thread)
            shown.update(places[1:])
    return kept


def _place_text(thread: ThreadPlace, room: int, spec: str) -> str:
    who = thread.owner + ("'s Raft" if thread.is_rafts else "'s handler" if thread.is_handler else "")
    function = re.sub(r"^\w+\.(?!func\d)", "", thread.function)  # the file says enough of its receiver
    # A lock of Python's names its holder, and the whole path of the line that took it.
    state = thread.state.removeprefix("sync.").partition(" held by " if thread.chain else " at /")[0]
    state = shorten(state, LONGEST_STATE)
    count = f" ×{thread.count:,}" if thread.count > 1 else ""
    path, rest = PurePath(thread.file).parts, f"{thread.line} in {function} [{state}]{count}"
    # Several packages have a server.go.
    files = [path_from_here(thread.file, spec)] * bool(spec) + ["/".join(path[-2:]), "".join(path[-1:])]
    texts = [sanitize_line(f"{who} at {file}:{rest}") for file in files]
    return next((text for text in texts if len(text) <= room), texts[-1])


def _link_lines(link: WaitLink, room: int, spec: str) -> list[str]:
    text = shorten(f"{link.function} {link.text}", LONGEST_LINK)
    path = path_from_here(link.file, spec)
    file = path if spec and len(f"└ {text} {path}:{link.line}") <= room else PurePath(link.file).name
    text = sanitize_line(f"└ {text} {file}:{link.line}")
    return wrap(text, room, subsequent_indent="  ", break_on_hyphens=False)
