"""Records the statements and fields of a Raft in Python, for an instrumented run. No other run imports this package.

The implementation is compiled with calls of the recorder between its statements. These calls take no virtual time,
draw no random number and run none of the implementation's code, so the trace stays the same.
"""

from raftkit.worlds.python.recorder._field_recorder import FieldRecorder
from raftkit.worlds.python.recorder._recorder import Recorder
from raftkit.worlds.python.recorder._service import ServiceRecorder

__all__ = ["FieldRecorder", "Recorder", "ServiceRecorder"]
