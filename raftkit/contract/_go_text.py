"""Reads the text of Go files. Nothing is compiled, so a file with a syntax error is read as well."""

import re
from collections.abc import Iterator
from functools import lru_cache
from pathlib import Path

LARGEST_BYTES = 1 << 20
"""The rest of a longer file is ignored."""
_STRING_OR_COMMENT = re.compile(
    r"""("(?:\\.|[^"\\\n])*"?|`[^`]*`?|'(?:\\.|[^'\\\n])*'?)|//[^\n]*|/\*[\s\S]*?(?:\*/|\Z)"""
)
_MAKE = re.compile(r"^func[ \t]+Make[ \t]*\(([^{]{0,1000}?)\)[^{\n]{0,200}\{", re.MULTILINE)
_APPLY_MSG = re.compile(r"^type\s+ApplyMsg\s+struct\s*\{((?:[^{}]|\{\s*\}){0,4000})\}", re.MULTILINE)


def read_text(file: Path) -> str:
    """Return a file's text; empty if it is no regular file, or cannot be read."""
    try:
        if not file.is_file():
            return ""
        with file.open("rb") as opened:
            return opened.read(LARGEST_BYTES).decode("utf-8", "replace")
    except OSError:
        return ""


@lru_cache(maxsize=64)  # each run locates its lab several times
def without_comments(text: str) -> str:
    """Return Go code without its comments."""
    return _STRING_OR_COMMENT.sub(lambda found: found[1] or "", text)


def find_make(text: str) -> re.Match[str] | None:
    """Find the first line of ``func Make``; group 1 has its parameters."""
    return _MAKE.search(without_comments(text))


def apply_msg_fields(code: str) -> frozenset[str]:
    """Return the names of the fields of ``ApplyMsg``; none if the code lacks the type, or embeds another in it."""
    declared = _APPLY_MSG.search(code)
    lines = re.split(r"[\n;]", re.sub(r",\s*", ",", declared[1])) if declared else []
    fields = [words for line in lines if (words := line.split())]
    if any(len(words) == 1 for words in fields):
        return frozenset()
    return frozenset(name for words in fields for name in words[0].split(","))


def package_code(folder: Path) -> str:
    """Return the code of all files of a package, without tests and comments."""
    return "\n".join(without_comments(read_text(file)) for file in built_files(folder))


def go_directives(file: Path, name: str) -> Iterator[tuple[str, str]]:
    """Yield the place and the rest of each comment ``//raftkit:NAME`` in the package of a file."""
    for path in built_files(file.parent):
        text = read_text(path)
        for line in re.finditer(rf"^[ \t]*//raftkit:{name}\b(.*)$", text, re.MULTILINE):
            yield f"{path}:{text.count(chr(10), 0, line.start()) + 1}", line[1].strip()


def built_files(folder: Path) -> list[Path]:
    """Return the files of a package, without its tests."""
    return sorted(file for file in folder.glob("*.go") if not file.name.endswith("_test.go"))
