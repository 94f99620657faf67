"""From a wrong step to lines of source: the line to blame, and the lines that its values and conditions come from."""

from raftkit.explain.watched.lines.listing import code_of
from raftkit.explain.watched.lines.program import Program

__all__ = ["Program", "code_of"]
