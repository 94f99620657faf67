"""The YAML dialect of suites, for readers of other documents in it, such as a rubric.

Every node knows its line and column, so that a refusal can point at it.
"""

from raftkit.suite._draw import draw_tests
from raftkit.suite._field_types import text, word
from raftkit.suite._loader import read_schedule
from raftkit.suite._yaml_nodes import (
    BOOLEANS,
    DocumentKind,
    Mapping,
    Scalar,
    Sequence,
    SourceLocation,
    YamlNode,
    describe,
    is_true,
    parse_document,
    read_bytes,
    split_mapping,
)

__all__ = [
    "BOOLEANS",
    "DocumentKind",
    "Mapping",
    "Scalar",
    "Sequence",
    "SourceLocation",
    "YamlNode",
    "describe",
    "draw_tests",
    "is_true",
    "parse_document",
    "read_bytes",
    "read_schedule",
    "split_mapping",
    "text",
    "word",
]
