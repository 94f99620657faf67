"""A trace as lines for people, one column a server: what ``raftkit logs`` prints.

The way of an event: ``events_to_lines`` turns events into lines, each RPC into one with its fate; ``go_logs`` does
that for logs that are text already; ``filter`` picks lines; ``layout`` lays them out. It knows neither files nor
terminals.
"""

from raftkit.report.log_view.events_to_lines import events_to_lines
from raftkit.report.log_view.filter import LogFilter, filter_lines, json_lines
from raftkit.report.log_view.go_logs import plain_lines
from raftkit.report.log_view.layout import Page, fitting_columns, least_width
from raftkit.report.log_view.line import Line, LineStyle

__all__ = [
    "Line",
    "LineStyle",
    "LogFilter",
    "Page",
    "events_to_lines",
    "filter_lines",
    "fitting_columns",
    "json_lines",
    "least_width",
    "plain_lines",
]
