"""The rows of a failure above Raft: the call that failed, and where threads wait.

::

    call    C0's get(k0) has not returned since t=2.354s
    waits   S4's handler at kvraft/server.go:65 in Submit [select]
            S4 at kvraft/server.go:96 in apply [chan send]
              waiting.reply <- Reply{IsDone: waiting.op == op, Value: value}
"""

import re
from pathlib import PurePath

from raftkit.model import SLOW_CALLS, Failure, Layer, ThreadPlace
from raftkit.support.text import sanitize_line, shorten

NO_SOURCE = "no source is shown: raftkit does not record a service's statements"
LONGEST_STATE = 60
COLUMNS = 80


def call_rows(failure: Failure) -> list[tuple[str, str]]:
    """Return the labels and the texts with which the report of a service begins. A Raft's has none."""
    call = failure.explanation.call if failure.explanation else None
    rows = ("call", call.text if call else ""), ("values", failure.findings.difference)
    return [(label, text) for label, text in rows if text]


def is_symptom(failure: Failure) -> bool:
    """Whether the explanation only says how far a stuck or slow call has got. That is not called a cause."""
    told = failure.explanation
    if told is None or told.bare_cause or (failure.blame and failure.blame.layer is Layer.RAFT):
        return False
    return told.cause == SLOW_CALLS or bool(told.call and not told.call.has_returned)


def wait_lines(failure: Failure, label: str, most: int | None = None) -> list[str]:
    """Return at most so many lines. A statement stands below its place, if the first few places leave room for it."""
    threads = failure.explanation.waits if failure.explanation else ()
    if most is not None:
        threads = threads[: max(2, most - 2)]
    spare = len(threads) if most is None else most - len(threads)
    lines = []
    for thread in threads:
        lines.append(_place_text(thread))
        if spare > 0 and thread.text not in ("", "select {"):
            lines.append(f"  {shorten(sanitize_line(thread.text), COLUMNS - len(label) - 2)}")
            spare -= 1
    return [(" " * len(label) if row else label) + line for row, line in enumerate(lines)]


def _place_text(thread: ThreadPlace) -> str:
    who = thread.owner + ("'s Raft" if thread.is_rafts else "'s handler" if thread.is_handler else "")
    function = re.sub(r"^\w+\.(?!func\d)", "", thread.function)  # the file says enough of its receiver
    file = "/".join(PurePath(thread.file).parts[-2:])  # several packages have a server.go
    state = shorten(thread.state.removeprefix("sync."), LONGEST_STATE)
    count = f" ×{thread.count:,}" if thread.count > 1 else ""
    return sanitize_line(f"{who} at {file}:{thread.line} in {function} [{state}]{count}")


def source_note(failure: Failure) -> str:
    """Say why the report of a service has no source; empty if it has some, or is about Raft."""
    told, blame = failure.explanation, failure.blame
    if blame is None or blame.layer is Layer.RAFT or failure.code or (told and told.waits):
        return ""
    return NO_SOURCE
