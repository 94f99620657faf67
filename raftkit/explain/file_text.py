"""Words for the changes of a server's own files."""

from raftkit.support.text import shorten
from raftkit.trace import Persisted, PowerLost

LONGEST_PATH = 40


def path_text(path: str) -> str:
    """Return a path in a server's folder, as a sentence has it."""
    return "its folder" if path in ("", ".") else shorten(path, LONGEST_PATH)


def change_text(event: Persisted) -> str:
    """Return what follows the operation's verb: ``61 B to log``."""
    file = path_text(event.file)
    return {
        "rename": f"{path_text(event.old_file)} to {file}",
        "append": f"{event.bytes} B to {file}",
        "overwrite": f"{event.bytes} B of {file}",
        "truncate": f"{file} to {event.offset} B",
        "extend": f"{file} to {event.offset} B",
    }.get(event.operation, file)


def change_done(event: Persisted) -> str:
    """Return ``appended 61 B to log``."""
    verb = "overwrote" if event.operation == "overwrite" else f"{event.operation.removesuffix('e')}ed"
    return f"{verb} {change_text(event)}"


def loss_text(event: PowerLost) -> str:
    """Return what a server finds after a power loss."""
    files = ", ".join(map(path_text, event.files))
    return f"that a power loss dropped {event.lost} and partly wrote {event.torn} of its changes, in {files}"
