"""The clerks of a key/value service of the user's: the calls that a test makes through them, and their checks.

A clerk is the user's code, on a machine of its own. The package knows no suites.
"""

from raftkit.cluster.clerks._calls import CallKind
from raftkit.cluster.clerks._clerks import Clerks

__all__ = ["CallKind", "Clerks"]
