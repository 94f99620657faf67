"""The small language inside the suites: numbers, durations, ranges, percentages, servers, lists, conditions.

Text becomes a tree by a Pratt parser, is checked before anything runs, and is evaluated against the
variables and the cluster while a test runs. There is no ``eval``, no attribute, no loop, and a bound on
length, depth and the size of numbers. It knows nothing of YAML and of steps.
"""

from raftkit.suite.expressions._builtins import (
    FUNCTIONS,
    NAMES,
    Duration,
    Percentage,
    Range,
    ServerNumber,
    Value,
    ValueKind,
    show,
)
from raftkit.suite.expressions._evaluate import fold
from raftkit.suite.expressions._parser import Binary, FunctionCall, ListOf, Literal, Name, Node, parse
from raftkit.suite.expressions._scope import MAX_NESTING, RESERVED, Budget, Scope, Variable
from raftkit.suite.expressions._value_types import (
    CHANCE,
    COMMAND,
    DURATION,
    DURATIONS,
    GROUPS,
    LIST,
    MAYBE_SERVER,
    MAYBE_SERVERS,
    NUMBER,
    NUMBERS,
    SERVER,
    SERVERS,
    TRUTH,
    VALUE,
    Expression,
    ValueType,
    number_of,
    server_of,
    words,
)

__all__ = [
    "CHANCE",
    "COMMAND",
    "DURATION",
    "DURATIONS",
    "FUNCTIONS",
    "GROUPS",
    "LIST",
    "MAX_NESTING",
    "MAYBE_SERVER",
    "MAYBE_SERVERS",
    "NAMES",
    "NUMBER",
    "NUMBERS",
    "RESERVED",
    "SERVER",
    "SERVERS",
    "TRUTH",
    "VALUE",
    "Binary",
    "Budget",
    "Duration",
    "Expression",
    "FunctionCall",
    "ListOf",
    "Literal",
    "Name",
    "Node",
    "Percentage",
    "Range",
    "Scope",
    "ServerNumber",
    "Value",
    "ValueKind",
    "ValueType",
    "Variable",
    "fold",
    "number_of",
    "parse",
    "server_of",
    "show",
    "words",
]
