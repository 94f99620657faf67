"""Breaks lines that are wider than the terminal, so that the terminal does not break them inside a word.

Prose breaks at spaces. A command breaks with the shell's backslash, so it still runs when it is copied. A path that is
wider than the terminal breaks after a slash.
"""

import re
import textwrap
from collections.abc import Iterator
from typing import Any

from raftkit.support.installation import SUBCOMMAND, pasteable

NARROWEST = 40
"""The least room that an indented text keeps. A narrower terminal breaks its lines itself."""
LONGEST_LABEL = 20
"""After a longer label, a command that is too wide begins in a row of its own."""
CONTINUED = " \\"

_PROGRAM = rf"raftkit'? {SUBCOMMAND}|python[\d.]*'? -m|go'? (?:mod|install)|dask'? (?:worker|scheduler)"
_COMMAND = re.compile(
    rf"(?:^ *|  |: )(?=(?:(?:'[^']*/|\S*/)?(?:{_PROGRAM})|docker run|uv pip install) )"
    r"|^ +(?=\(?cd )"
)
"""What stands before a command: the line's indentation, a gap, or a colon."""
_IN_BACKTICKS = (
    r"`(?:'[^'`]*/|[^\s`]*/)?"
    r"(?:(?:raftkit|python[\d.]*|pip|uv|sudo|make|dask|xcode-select)'? |go'? (?:mod|install) )[^`]*`"
)
"""A command within a sentence."""
_SHELL_WORD = re.compile(r"""(?:'[^']*'|"[^"]*"|\S)+""")
_PUNCTUATION = re.compile(r"[,;:] |\w\.(?: |$)|  ")
_QUOTED = re.compile(r"'[^']*'")
_LABEL = re.compile(r" *(?:\S+(?: ×)?  +|(?:warning|note|error|try|was|now): )?")
_GAP = re.compile(r"(?<=\S)  +")
_PATH_PART = re.compile(r"[^/]*/+|[^/]+")


def fit(text: str, width: int | None) -> str:
    """Return the text with commands that can be pasted, and no line wider than ``width``, which is None for a pipe."""
    text = pasteable(text)  # first, because a command may get longer
    if width is None or width < NARROWEST:
        return text
    return "\n".join(row for line in text.split("\n") for row in _fold(line, width))


def wrap_words(text: str, width: int, **options: Any) -> list[str]:
    """Wrap as ``textwrap.wrap`` does, but inside no word and no command. :func:`fit` folds what stays too wide."""
    start = _start_of_command(text)
    prose = re.sub(_IN_BACKTICKS, lambda found: found[0].replace(" ", "\0"), text[:start])
    glued = prose + text[start:].replace(" ", "\0")
    rows = textwrap.wrap(glued, width, break_long_words=False, break_on_hyphens=False, **options)
    return [row.replace("\0", " ") for row in rows]


def _start_of_command(line: str) -> int:
    """Return where the command begins with which a line ends, or else the line's length."""
    found = _COMMAND.search(line)
    if found is None or _PUNCTUATION.search(_QUOTED.sub("x", line[found.end() :])):
        return len(line)
    return found.end()


def _fold(line: str, width: int) -> list[str]:
    if len(line) <= width:
        return [line]
    if (start := _start_of_command(line)) < len(line):
        return _fold_command(line[:start], line[start:], width)
    return _fold_prose(line.rstrip(), width)


def _fold_prose(line: str, width: int) -> list[str]:
    """Continue below the last column of a table's row, or else below the text after a label."""
    label = _LABEL.match(line)
    starts = [label.end() if label else 0, *(gap.end() for gap in _GAP.finditer(line))]
    indent = starts[-1] if starts[-1] <= width - NARROWEST else min(starts[0], width - NARROWEST)
    rows = [""]
    for space, piece in _pieces(line, indent, width):
        if len(rows[-1] + space + piece) <= width:
            rows[-1] += space + piece
        elif len(piece) > width:
            rows += _fold_command("", piece, width)
        else:
            rows.append(" " * min(indent, width - len(piece)) + piece)
    return rows if rows[0] else rows[1:]


def _pieces(line: str, indent: int, width: int) -> Iterator[tuple[str, str]]:
    """Yield the pieces that stay whole, each with the space before it: columns, else words, else parts of a path."""
    for column in re.finditer(r"( *)(\S+(?: \S+)*)", line):
        if len(column[2]) <= width - indent and column.start(2) > indent:
            yield column[1], column[2]
            continue
        for space, word in re.findall(rf"( *)((?:{_IN_BACKTICKS}|\S)+)", column[0]):
            is_command = " " in word
            first, *others = [word] if is_command or len(word) <= width else _path_parts(word, width - indent)
            yield space, first
            yield from (("", part) for part in others)


def _path_parts(word: str, room: int) -> list[str]:
    """Split a word after each slash. Only a name that is longer than a whole row is cut."""
    return [part[at : at + room] for part in _PATH_PART.findall(word) for at in range(0, len(part), room)]


def _fold_command(label: str, command: str, width: int) -> list[str]:
    room = width - len(CONTINUED)
    if len(label) <= min(LONGEST_LABEL, width - NARROWEST):
        rows, indent = [label], len(label) + 2
    else:
        rows, indent = [*_fold_prose(label.rstrip(), width), "  "], 4
    first, *words = _with_their_values(_SHELL_WORD.findall(command), room - indent)
    if len(rows[-1] + first) <= room:
        rows[-1] += first
    else:  # such as the path of the Go that comes with raftkit
        rows = [*filter(None, map(str.rstrip, rows)), *_split_shell_word(first, room)]
    for number, word in enumerate(words, 1):
        if len(f"{rows[-1]} {word}") <= (width if number == len(words) else room):
            rows[-1] += f" {word}"
            continue
        rows[-1] += CONTINUED
        if len(word) <= room:
            rows.append(" " * min(indent, room - len(word)) + word)
        else:
            rows += _split_shell_word(word, room)
    return rows


def _with_their_values(words: list[str], room: int) -> list[str]:
    """Join each option and the word after it, if both fit into a row."""
    joined = words[:1]
    for word in words[1:]:
        is_option = joined[-1].startswith("-") and " " not in joined[-1]
        if is_option and not word.startswith("-") and len(f"{joined[-1]} {word}") <= room:
            joined[-1] += f" {word}"
        else:
            joined.append(word)
    return joined


def _split_shell_word(word: str, room: int) -> list[str]:
    """Return rows that a shell joins into the word again: they are not indented, and quotes close in each row."""
    quote = "'" if _QUOTED.fullmatch(word) else ""
    if not quote and "'" in word:
        return [word]  # it has several quoted parts
    room -= 2 * len(quote)
    rows = [""]
    for part in _path_parts(word.strip("'"), room):
        if len(rows[-1] + part) > room:
            rows.append("")
        rows[-1] += part
    return "\\\n".join(f"{quote}{row}{quote}" for row in rows).split("\n")
