"""Reads ``decisions.yaml`` as it looks after pasting: a line may be indented, and a student may have several.

YAML allows neither. So each entry is read as a document of its own, and the rest of the file as another.
"""

import re
from collections.abc import Sequence
from pathlib import Path

from raftkit.commands.grade.tables import as_typed
from raftkit.suite.yaml_document import DocumentKind, Mapping, Scalar, YamlNode, parse_document, read_bytes

KIND = DocumentKind(
    name="decisions file", holds="students with your decisions", instead_of_alias="write it out"
)
_QUOTED = r'"(?:[^"\\]|\\.)*+"'
_BLOCK = re.compile(rf"^(?:{_QUOTED}|\w[^\n:#{{]*+): *(?:#.*)?(?:\n++[ #].*)++", re.MULTILINE)
"""An entry with its fields on indented lines below the name."""


def entries_in(path: Path, fields: Sequence[str]) -> list[tuple[Scalar, YamlNode]]:
    """Return each name with what follows it, in the file's order; ``fields`` are those of a decision.

    Raises:
        SuiteError: The file is not well-formed.
    """
    text = as_typed(read_bytes(path, KIND), "reason", fields)
    entry = re.compile(
        rf"^ *+(?:{_QUOTED}|\w[^\n:#{{]*+):\s+\{{ *(?:{'|'.join(fields)}):"
        rf"(?:{_QUOTED}|[^{{}}]|\{{[^{{}}]*+\}})*+\}}(?= *(?:#.*)?$)",
        re.MULTILINE,
    )
    documents = []
    for form in (entry, _BLOCK):
        # Blanks and empty lines keep each character in its place, for error messages.
        documents += ["\n" * text.count("\n", 0, match.start()) + match[0] for match in form.finditer(text)]
        text = form.sub(lambda match: re.sub(".", " ", match[0]), text)
    found = [each for document in (text, *documents) for each in entries_of(document, str(path))]
    return sorted(found, key=lambda each: each[0].place.line)


def entries_of(text: str, file: str) -> list[tuple[Scalar, YamlNode]]:
    """Return the entries of one YAML document, or raise SuiteError."""
    if all(line.partition("#")[0].strip() in ("", "---", "...") for line in text.splitlines()):
        text = " " * len(text) + "{}"  # a file that is too large is still refused
    node = parse_document(text.encode(), file, KIND)
    if not isinstance(node, Mapping):
        raise node.place.error("expected students with their decisions", advice="some-name: {points: 0}")
    return list(node.entries.values())


def yaml_text(text: str) -> str:
    """Return a text for a line to paste. A student may have chosen it, so no sign of YAML stays as it is."""
    if re.fullmatch(r"\w[\w./@-]*", text, re.ASCII):
        return text
    return '"' + re.sub(r"[^\w ./@()-]|(?<= ) ", _escaped, text) + '"'


def _escaped(sign: re.Match[str]) -> str:
    code = ord(sign[0])
    return f"\\x{code:02x}" if code < 256 else f"\\U{code:08x}"
