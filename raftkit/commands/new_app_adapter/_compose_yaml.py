"""Loads the YAML of a Compose file, and checks the types of its values.

PyYAML follows YAML 1.1, in which ``on`` is true and ``1:30`` is 90. For Compose, both are strings. So this loader keeps
every scalar as it is written, and only marks those that Compose may rewrite. Keys that raftkit ignores cause no error.
"""

import re
from collections.abc import Sized
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from raftkit.commands.new_app_adapter._shell_words import LineMistake
from raftkit.contract import MOST_CONFIG_BYTES, read_config_text
from raftkit.errors import ContractError

MOST_VALUES = 50_000
"""With aliases and merge keys, a small file can stand for billions of values."""
LONG_VALUE = 100
"""A string counts as one more value for each so many characters."""
MOST_ITEMS = 1_000
"""Of one list or mapping that raftkit reads."""
_TYPED_SCALAR = re.compile(
    r"""(?: true|True|TRUE|false|False|FALSE
    | [-+]?\.(?:inf|Inf|INF|nan|NaN|NAN)
    | (?:[-+]_*)?(?:\._*)?\d[\d_]*(?:\.[\d_]*)?(?:[eE][-+]?[\d_]+)?
    | [-+]?0_*[xXoObB][-+]?[\da-fA-F_]+
    | \d{4}-\d\d?-\d\d?(?:[Tt ].*)?
    )$""",
    re.VERBOSE,
)
"""A boolean, a number or a date."""


class _TypedScalar(str):
    """Compose parses it and prints it again, so ``1.0`` becomes ``1``."""


class _Tagged(NamedTuple):
    """A value with a tag such as ``!reset``."""

    tag: str


class _ComposeLoader(yaml.SafeLoader):
    yaml_implicit_resolvers = {}  # noqa: RUF012


_ComposeLoader.add_implicit_resolver("tag:yaml.org,2002:null", re.compile(r"(?:~|null|Null|NULL|)$"), None)
_ComposeLoader.add_implicit_resolver("tag:yaml.org,2002:merge", re.compile(r"<<$"), None)
_ComposeLoader.add_implicit_resolver("typed", _TYPED_SCALAR, None)
_ComposeLoader.add_constructor("typed", lambda _, node: _TypedScalar(node.value))
_ComposeLoader.add_multi_constructor("!", lambda _, __, node: _Tagged(node.tag))


def load_compose_file(file: Path) -> Any:
    """Return the file's content. Read its values with ``as_mapping``, ``as_list`` and ``as_string``.

    Raises:
        ContractError: The file is too large, or is not YAML.
    """
    advice = "write a Procfile, with one line for each server"
    too_large = ContractError(
        f"{file.name} has more than {MOST_CONFIG_BYTES // 1024} KiB, or with its aliases {MOST_VALUES:,} values",
        advice=advice,
    )
    if file.stat().st_size > MOST_CONFIG_BYTES:
        raise too_large
    text = read_config_text(file)
    try:
        if _has_too_many_values(yaml.compose(text, _ComposeLoader)):
            raise too_large
        return yaml.load(text, _ComposeLoader)
    except (yaml.YAMLError, ValueError, LookupError, AttributeError, RecursionError) as error:
        # The constructors of tags such as !!int raise Python's own errors.
        mark = getattr(error, "problem_mark", None)
        where = f"{file}:{mark.line + 1}" if mark else str(file)
        problem = getattr(error, "problem", None) or "a value is invalid, or nested too deeply"
        raise ContractError(f"{file.name} cannot be read: {problem}", where=where, advice=advice) from None


def _has_too_many_values(root: yaml.Node | None) -> bool:
    """A node counts once for each alias that leads to it."""
    nodes = [root]
    characters = 0
    for node in nodes:
        if isinstance(node, yaml.SequenceNode):
            nodes += node.value
        elif isinstance(node, yaml.MappingNode):
            nodes += [part for pair in node.value for part in pair]
        elif isinstance(node, yaml.ScalarNode):
            characters += len(node.value)
        if len(nodes) + characters // LONG_VALUE > MOST_VALUES:
            return True
    return False


def as_mapping(value: Any) -> dict[str, Any]:
    """Return a mapping, which is empty for null."""
    if value is None:
        return {}
    if not isinstance(value, dict) or not all(isinstance(key, str) for key in value):
        raise _unexpected(value, "a mapping")
    _check_size(value)
    return value


def as_list(value: Any) -> list[Any]:
    """Return a list. A single string counts as a list of one."""
    if value is None:
        return []
    if isinstance(value, str):
        return [value]
    if not isinstance(value, list):
        raise _unexpected(value, "a list")
    _check_size(value)
    return value


def as_string(value: Any) -> str:
    """Return a scalar as Compose passes it to a container."""
    if not isinstance(value, str):
        raise _unexpected(value, "a string")
    if not isinstance(value, _TypedScalar):
        return value
    if value.lower() in ("true", "false"):
        return value.lower()
    if re.fullmatch(r"0|-?[1-9]\d{0,17}", value):
        return str(value)
    # Outside this range, Go prints an exponent.
    if re.fullmatch(r"-?\d{1,6}\.\d{1,4}", value):
        return repr(float(value)).removesuffix(".0")
    raise LineMistake(f"Compose may rewrite {value} as a number or a date, since it has no quotes")


def _check_size(items: Sized) -> None:
    if len(items) > MOST_ITEMS:
        raise LineMistake(f"it has more than {MOST_ITEMS:,} items")


def _unexpected(value: Any, wanted: str) -> LineMistake:
    if isinstance(value, _Tagged):
        return LineMistake(f"raftkit does not read the tag {value.tag}")
    return LineMistake(f"raftkit expects {wanted} here")
