"""Results as people and programs read them: lab lines, failures, tables, JSON.

Everything here is made from :class:`~raftkit.model.Result` alone. What came from an implementation is
untrusted, and passes through :func:`sanitize_line` before it reaches a terminal.
"""

from raftkit.report.reported_result import ReportedResult
from raftkit.support.text import sanitize_line, sanitize_lines

__all__ = ["ReportedResult", "sanitize_line", "sanitize_lines"]
