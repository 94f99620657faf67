"""What a server promises by a message, and so must still know after a restart (Raft §5.1, Figure 2)."""

from dataclasses import dataclass
from enum import StrEnum


class PromiseKind(StrEnum):
    """The three things that a server saves."""

    TERM = "term"
    VOTE = "vote"
    ENTRY = "entry"


@dataclass(frozen=True, slots=True, kw_only=True)
class Promise:
    """A server has said yes in a term.

    Attributes:
        term: That of the message. For an entry, it is the entry's own term.
        candidate: Who got the vote.
        index: Where the entry is, as messages count.
        is_plainly_unsaved: Whether the server's last save is older than that term or entry, and so cannot have it.
        line: Where the trace has the message, if the run fails only later. The clone needs the disk of that line.
    """

    kind: PromiseKind
    server: int
    term: int
    candidate: int | None = None
    index: int = 0
    is_plainly_unsaved: bool = False
    line: int = 0
