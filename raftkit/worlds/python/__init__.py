"""The Python world, which runs in this process: fast, and only for trusted implementations.

It depends on the contract and the kernel, and knows nothing of links, suites or verdicts.
The world of an app, in ``raftkit/worlds/app/``, builds on this one.
"""

from raftkit.worlds.python._current_folder import FileUse
from raftkit.worlds.python._load_check import check_implementation, check_location
from raftkit.worlds.python._tracebacks import first_error
from raftkit.worlds.python._world import PythonWorld

__all__ = ["FileUse", "PythonWorld", "check_implementation", "check_location", "first_error"]
