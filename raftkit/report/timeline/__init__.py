"""The timeline: one page of HTML that shows a trace as a space-time diagram, made from files alone.

The page stands alone: no network, no other file, no framework. Its JavaScript and its stylesheet are the
files in ``page/``, which this package puts together as they are. The script only draws: the states of
servers and the words for events are computed here. It treats every string of a trace or a result as hostile.
"""

from raftkit.report.timeline._page import draw_beside, palette, policy_hash, write_report

__all__ = ["draw_beside", "palette", "policy_hash", "write_report"]
