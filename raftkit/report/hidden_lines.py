"""The note with which ``-v`` and ``raftkit logs`` say that the default level of ``logging`` has hidden some lines."""

from raftkit.model.log_topics import log_level_text
from raftkit.support.text import sanitize_line


def hidden_lines_note(lowest_level: int, command: str) -> list[str]:
    """Return the lines of the note. ``command`` shows the run's log lines, and lacks only ``--log-level``."""
    return [
        "note: logging's default level, WARNING, hid some of your log lines. To see them:",
        f"  {sanitize_line(command)} --log-level {log_level_text(lowest_level)}",
    ]
