"""A server's logging: it changes no run, and its records stay records.

``_packages`` recognises the packages that log or print, and ``_libraries`` loads them for one server. It also has the
locks of loggers, and takes the records of loguru. ``_records`` takes the other records, and applies ``--log-level``.
``_files`` has the files of loggers. ``instrument/_log_code.py`` finds the user's own code that only logs.
"""

from raftkit.simulator.logs._files import lead_pathlib_to_logs
from raftkit.simulator.logs._libraries import ServerLogging
from raftkit.simulator.logs._packages import OUTPUT_OF_NETWORK_PACKAGES
from raftkit.simulator.logs._records import LogRecord

__all__ = ["OUTPUT_OF_NETWORK_PACKAGES", "LogRecord", "ServerLogging", "lead_pathlib_to_logs"]
