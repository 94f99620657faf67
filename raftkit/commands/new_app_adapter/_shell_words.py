"""Splits a command line into words as a shell would, and refuses all else that a shell would do with it."""

import re
from collections.abc import Collection

CLIENT_VARIABLES = ("WORD", "SERVER_HOST", "SERVER_PORT")
_PIECE = re.compile(
    r"""(?P<gap>\s+) | '(?P<single>[^']*)' | "(?P<double>(?:[^"\\]|\\.)*)" | \\(?P<escaped>.)
    | (?P<pipe>\|(?![|&])) | (?P<plain>[^\s'"\\|]+)""",
    re.VERBOSE,
)
_EXPANSION = re.compile(r"`|\$(?:\{[^}]*\}?|\w+|\S)")
_OPERATOR = re.compile(r"&&|\d?>+&?|[&;<()*]|\{[^}]*(?:,|\.\.)[^}]*\}")
_NO_SHELL = "No shell runs these lines: "
_ADVICE = {
    "&&": "write one command, with paths from the Procfile's folder. For `cd DIR`, write `python DIR/FILE`, "
    "or move the Procfile there if DIR has all of the app's code",
    "&": "remove it, since all servers run at the same time anyway",
    ">": "remove it and its file; `raftkit logs` shows what the servers print",
    "$": "write the value itself, or for a server's line set it in a file .env. "
    "Only the line `client` has $WORD, $SERVER_HOST and $SERVER_PORT",
}


class LineMistake(Exception):
    """A line cannot be used. The arguments say why, and what to change."""


def variable_pattern(names: Collection[str]) -> re.Pattern[str]:
    """Return a pattern for ``$NAME`` and ``${NAME}``. One of its two groups has one of these names."""
    name = "|".join(names) or "(?!)"
    return re.compile(rf"\$(?:({name})\b|\{{({name})\}})")


def split_at_variables(word: str, names: Collection[str]) -> list[tuple[str, bool]]:
    """Return the parts of a word, each with whether it is the name of a variable, or else plain text."""
    parts = enumerate(variable_pattern(names).split(word))
    return [(part, position % 3 > 0) for position, part in parts if part] or [("", False)]


def split_pipeline(line: str, variables: Collection[str]) -> list[list[str]]:
    """Return the words of each command between the signs ``|``. These variables stay in them, as ``${NAME}``.

    Raises:
        LineMistake: The line has other syntax of a shell.
    """
    if odd := re.search("[\u2018\u2019\u201c\u201d]", line):
        raise LineMistake(f"{odd[0]} is a quote for prose", "write ' or \" instead")
    commands: list[list[str]] = [[]]
    position = 0
    is_in_word = False
    while position < len(line) and (is_in_word or line[position] != "#"):
        piece = _PIECE.match(line, position)
        if piece is None:
            raise _unreadable(line[position:])
        position = piece.end()
        if piece["pipe"]:
            commands.append([])
        if piece["pipe"] or piece["gap"]:
            is_in_word = False
            continue
        text = _text_of(piece, variables, begins_word=not is_in_word)
        if is_in_word:
            commands[-1][-1] += text
        else:
            commands[-1].append(text)
        is_in_word = True
    return commands


def _text_of(piece: re.Match[str], variables: Collection[str], *, begins_word: bool) -> str:
    text = piece[str(piece.lastgroup)]
    if piece.lastgroup in ("single", "escaped"):
        return text
    variable = variable_pattern(variables)
    unescaped = variable.sub(" ", re.sub(r"\\.", " ", text))
    text = variable.sub(lambda name: f"${{{name[1] or name[2]}}}", text)  # a quote may end its name
    if found := _EXPANSION.search(unescaped):
        raise _shell_syntax(found[0], "$")
    if piece.lastgroup == "double":
        return re.sub(r"""\\(["\\$`])""", r"\1", text)
    if found := _OPERATOR.search(unescaped):
        raise _shell_syntax(found[0], ">" if ">" in found[0] else found[0].replace(";", "&&"))
    if begins_word and text.startswith("~"):
        raise _shell_syntax("~", "~")
    return text


def _shell_syntax(sign: str, kind: str) -> LineMistake:
    advice = _ADVICE.get(kind, "write out what it stands for, or put it in quotes if it is plain text")
    return LineMistake(f"`{sign}` needs a shell", _NO_SHELL + advice)


def _unreadable(rest: str) -> LineMistake:
    if rest.startswith("|"):
        return _shell_syntax(rest[:2], "&&")
    if rest == "\\":
        return LineMistake("the line ends with a backslash", "write the whole command on one line")
    return LineMistake(f"the quote {rest[0]} is not closed", "close it on the same line")
