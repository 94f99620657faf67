"""The world that runs in this process: fast, and only for trusted implementations.

It depends on the contract and the kernel, and knows nothing of links, suites or verdicts.
"""

from raftkit.worlds.inline._caught_error import first_error
from raftkit.worlds.inline._file_use import FileUse
from raftkit.worlds.inline._load_check import check_implementation, check_location
from raftkit.worlds.inline._world import InlineWorld

__all__ = ["FileUse", "InlineWorld", "check_implementation", "check_location", "first_error"]
