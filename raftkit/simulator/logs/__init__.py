"""A server's logging, from schedule 8 on: it changes no run, and its records stay records.

``_libraries`` loads ``logging`` and structlog for one server, ``_records`` takes what they emit, ``_locks`` has the
locks of loggers, and ``_files`` their files. ``instrument/_log_code.py`` finds the user's own code that only logs.
"""

from raftkit.simulator.logs._files import lead_pathlib_to_logs
from raftkit.simulator.logs._libraries import ServerLogging, is_log_library
from raftkit.simulator.logs._records import LogRecord

__all__ = ["LogRecord", "ServerLogging", "is_log_library", "lead_pathlib_to_logs"]
