"""YAML's spellings of true and false, such as ``True``, ``yes`` and ``OFF``."""

from collections.abc import Iterator

from raftkit.suite._yaml_nodes import Mapping, Scalar, Sequence, YamlNode, describe

BOOLEANS = {
    spell(word): word in ("true", "yes", "on")
    for word in ("true", "yes", "on", "false", "no", "off")
    for spell in (str.lower, str.title, str.upper)
}


def is_true(node: YamlNode) -> bool:
    """Read a field that is either true or false."""
    if not isinstance(node, Scalar) or node.text.lower() not in BOOLEANS:
        raise node.place.error(f"expected `true` or `false`, found {describe(node)}")
    return BOOLEANS[node.text.lower()]


def booleans_in(suite: YamlNode) -> dict[str, bool]:
    """Return the spellings that hold in a suite. After ``save: off``, that word is a variable."""
    variables = set(_variable_names(suite))
    return {word: value for word, value in BOOLEANS.items() if word not in variables}


def _variable_names(node: YamlNode, field: str = "") -> Iterator[str]:
    if isinstance(node, Mapping):
        for name, (_, item) in node.entries.items():
            if field in ("let", "variables"):
                yield name
            yield from _variable_names(item, name)
    elif isinstance(node, Sequence):
        for item in node.items:
            yield from _variable_names(item, field)
    elif field in ("as", "parameters") or field.startswith("save"):
        yield node.text
