"""From a wrong step to lines of source: the line to blame, and the lines that its values and conditions come from."""

from raftkit.watched.lines.listing import code_of

__all__ = ["code_of"]
