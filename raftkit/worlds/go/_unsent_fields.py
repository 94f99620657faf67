"""Fields of a lab's messages that gob leaves out, since their names begin with a lowercase letter.

The course's ``labgob`` warns of them. Under raftkit messages do not pass through it, so they are found in the text.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from raftkit.contract import built_files

MOST_TOLD = 4
_COMMENT = re.compile(r"//[^\n]*|/\*.*?\*/", re.DOTALL)
_CALLED = re.compile(r'"\w+\.([A-Z]\w*)"')
_HANDLER = re.compile(
    r"^func[ \t]*\(\w+[ \t]+\*?\w+\)[ \t]*(\w+)\([ \t]*\w+[ \t]+\*?(\w+),\s*\w+[ \t]+\*(\w+)[ \t]*\)",
    re.MULTILINE,
)
_STRUCT = re.compile(r"^type[ \t]+(\w+)[ \t]+struct[ \t]*\{[ \t]*\n(.*?)^\}", re.MULTILINE | re.DOTALL)
_FIELDS = re.compile(r"^[ \t]+(\w+(?:[ \t]*,[ \t]*\w+)*)[ \t]+([^\s`][^\n`]*)", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class _Struct:
    """A type: where it stands, and its fields' names and types, each with its line."""

    file: Path
    fields: tuple[tuple[str, str, int], ...]


def unsent_fields(package: Path) -> tuple[str, ...]:
    """Return a warning for each such field in what handlers of RPCs take and return, and in what that contains."""
    texts = {file: _without_comments(file) for file in built_files(package)}
    if any("GobEncode" in text for text in texts.values()):
        return ()  # it says itself what is sent
    structs = {name: struct for file, text in texts.items() for name, struct in _structs(file, text)}
    called = {name for text in texts.values() for name in _CALLED.findall(text)}
    sent = [
        kind
        for text in texts.values()
        for method, args, reply in _HANDLER.findall(text)
        if method in called
        for kind in (args, reply)
    ]
    warnings: list[str] = []
    known: set[str] = set()
    while sent:
        kind = sent.pop(0)
        if kind in known or kind not in structs:
            continue
        known.add(kind)
        struct = structs[kind]
        for name, holds, line in struct.fields:
            if name[0].islower():
                warnings.append(
                    f"{struct.file.name}:{line}: {kind}.{name} is never sent: Go does not send fields whose names "
                    "begin with a lowercase letter"
                )
            else:
                sent += re.findall(r"\w+", holds)
    return tuple(warnings[:MOST_TOLD])


def _without_comments(file: Path) -> str:
    """A file's text, each line where it was."""
    text = file.read_text(encoding="utf-8", errors="replace")
    return _COMMENT.sub(lambda found: "\n" * found[0].count("\n"), text)


def _structs(file: Path, text: str) -> Iterator[tuple[str, _Struct]]:
    for found in _STRUCT.finditer(text):
        fields = tuple(
            (name.strip(), each[2], 1 + text.count("\n", 0, found.start(2) + each.start(1)))
            for each in _FIELDS.finditer(found[2])
            for name in each[1].split(",")
        )
        yield found[1], _Struct(file, fields)
