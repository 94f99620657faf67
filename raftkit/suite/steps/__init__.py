"""Every step of the language, one class each; importing this package registers them all.

The order of the imports is the order of the reference page.
"""

# isort: off
from raftkit.suite.steps._shared import FaultStep
from raftkit.suite.steps import commands
from raftkit.suite.steps import checks
from raftkit.suite.steps import reads
from raftkit.suite.steps import servers
from raftkit.suite.steps import members
from raftkit.suite.steps import link_faults
from raftkit.suite.steps import message_faults
from raftkit.suite.steps import server_faults
from raftkit.suite.steps import variables
from raftkit.suite.steps import repeats
from raftkit.suite.steps import each_operation
from raftkit.suite.steps import control_flow
from raftkit.suite.steps import tasks
from raftkit.suite.steps import clients
from raftkit.suite.steps import workloads
from raftkit.suite.steps import clerks
from raftkit.suite.steps import rpc_limits

__all__ = [
    "FaultStep",
    "checks",
    "clerks",
    "clients",
    "commands",
    "control_flow",
    "each_operation",
    "link_faults",
    "members",
    "message_faults",
    "reads",
    "repeats",
    "rpc_limits",
    "server_faults",
    "servers",
    "tasks",
    "variables",
    "workloads",
]
