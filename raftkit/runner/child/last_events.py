"""What the trace of a test that ended badly still says: its last events, moment and step.

The file may be cut anywhere, so lines that cannot be read are passed over.
"""

import json
import os
from collections.abc import Iterator
from contextlib import suppress
from typing import Any

from raftkit.model import SECOND, seconds
from raftkit.support.text import sanitize_line
from raftkit.trace.calls import ADAPTER_LABELS

READ_BYTES = 1024 * 1024
"""How much of the end of a trace is looked at; a step may have begun long before the last event."""
SHOWN_LINES = 5
SHOWN_WIDTH = 120
FLOOD_EACH_SECOND = 1_000
"""Requests to one machine. A single loop without pause sends more, and a leader with 300 commands a second fewer."""
FLOOD_REPEATS = 100
"""So many requests that are the same in every field are no burst of real work."""


class LastEvents:
    """The end of one trace."""

    def __init__(self, path: str) -> None:
        """``path`` may be empty, or lead nowhere: then nothing is known."""
        self._lines = _last_lines(path) if path else []

    @property
    def at_ns(self) -> int:
        """How far virtual time had come."""
        return next((event["at_ns"] for event in self._backwards() if _is_time(event.get("at_ns"))), 0)

    @property
    def step(self) -> tuple[str, int] | None:
        """The step that ran, and its line in the suite."""
        for event in self._backwards():
            match event:
                case {"event": "step_began", "step": str(step), "line": int(line)}:
                    return step, line
        return None

    def flood(self, clock_factor: int) -> str:
        """Say who sent the same request again and again at the end; nothing if nobody did."""
        times: dict[tuple[int, int, str, str], list[int]] = {}
        for event in self._backwards():
            match event:
                case {"event": "rpc_sent", "at_ns": int(at_ns), "source": int(source), "target": int(target)}:
                    request = source, target, str(event.get("method")), _content(event.get("args"))
                    times.setdefault(request, []).append(at_ns)
        for (source, target, method, _), sent in times.items():
            lasted_ns = self.at_ns - sent[-1]
            if len(sent) >= max(FLOOD_REPEATS, FLOOD_EACH_SECOND * clock_factor * lasted_ns / SECOND):
                return (
                    f"a flood: server {source} sent server {target} the same {sanitize_line(method)} "
                    f"{len(sent):,} times in the last {seconds(lasted_ns)}"
                )
        return ""

    def text(self) -> str:
        """The last few events, one a line."""
        events = [event for event, _ in zip(self._backwards(), range(SHOWN_LINES), strict=False)]
        return "\n".join(_shown(event) for event in reversed(events))

    def _backwards(self) -> Iterator[dict[str, Any]]:
        for line in reversed(self._lines):
            try:
                event = json.loads(line)
            except ValueError:
                continue
            if isinstance(event, dict):
                yield event


def count_rpcs(path: str) -> int:
    """Return how many requests a trace has; 0 if there is no trace."""
    if os.path.isfile(path):  # a pipe or a device may never end
        with suppress(OSError), open(path, "rb") as file:
            return sum(line.startswith(b'{"event":"rpc_sent"') for line in file)
    return 0


def _last_lines(path: str) -> list[bytes]:
    try:
        with open(path, "rb") as file:
            size = file.seek(0, 2)
            file.seek(max(0, size - READ_BYTES))
            return file.read().splitlines()
    except OSError:
        return []


def _content(args: Any) -> str:
    """Return what a request says. An adapter stamps each with a new number, which says nothing."""
    if isinstance(args, dict) and args.keys() >= ADAPTER_LABELS:
        args = {key: value for key, value in args.items() if key not in ADAPTER_LABELS}
    return str(args)


def _is_time(value: Any) -> bool:
    return isinstance(value, int) and not isinstance(value, bool)


def _shown(event: dict[str, Any]) -> str:
    """``t=0.538128s  rpc_replied     call=4 source=0 ...``"""
    at_ns = event.get("at_ns")
    when = "t=" + seconds(at_ns) if _is_time(at_ns) and at_ns is not None else ""
    rest = " ".join(f"{key}={value}" for key, value in event.items() if key not in ("event", "at_ns"))
    line = f"{when:<14} {event.get('event', '?'):<16} {rest}".rstrip()
    return line if len(line) <= SHOWN_WIDTH else line[: SHOWN_WIDTH - 3] + "..."
