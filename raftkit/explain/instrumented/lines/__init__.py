"""From a wrong step to lines of source: the line to blame, and the lines that its values and conditions come from."""

from raftkit.explain.instrumented.lines.listing import Origin, origin_of

__all__ = ["Origin", "origin_of"]
