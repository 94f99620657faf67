"""Expands variables and splits a command line into words, as a shell would. All other shell syntax is refused."""

import re
from collections.abc import Collection, Mapping

CLIENT_VARIABLES = ("WORD", "SERVER_HOST", "SERVER_PORT")
_PIECE = re.compile(
    r"""(?P<gap>\s+) | '(?P<single>[^']*)' | "(?P<double>(?:[^"\\]|\\.)*)" | \\(?P<escaped>.)
    | (?P<pipe>\|(?![|&])) | (?P<plain>[^\s'"\\|]+)""",
    re.VERBOSE,
)
ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)=(.*)", re.ASCII | re.DOTALL)
_EXPANSION = re.compile(
    r"""\\(?P<escaped>["\\$`])
    | \$(?P<name>\w+)
    | \$\{(?P<braced>\w+)(?:(?P<operator>:?-)(?P<default>[\w.:/@,=+-]*))?\}
    | ` | \$(?:\{[^}]*\}?|\S)""",
    re.VERBOSE,
)
_VARIABLE = re.compile(r"\$(?:(\w+)|\{(\w+)\})")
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


def split_at_variables(word: str, names: Collection[str]) -> list[tuple[str, bool]]:
    """Return the parts of a word, each with whether it is the name of a variable, or else plain text."""
    parts = []
    position = 0
    for found in _VARIABLE.finditer(word):
        name = found[1] or found[2]
        if name in names:
            parts += [(word[position : found.start()], False), (name, True)]
            position = found.end()
    parts.append((word[position:], False))
    return [part for part in parts if part[0]] or [("", False)]  # an empty word is still an argument


def split_pipeline(line: str, variables: Mapping[str, str]) -> list[list[str]]:
    """Return the words of each command between the signs ``|``, with the values of these variables.

    As in foreman, and unlike in a shell, a variable expands even in single quotes.

    Raises:
        LineMistake: The line has another variable, or other syntax of a shell.
    """
    if odd := re.search("[\u2018\u2019\u201c\u201d]", line):
        raise LineMistake(f"{odd[0]} is a typographic quote", "write ' or \" instead")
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

        words = commands[-1]
        # In `A=1 B=$A python node.py $A`, only B sees the new value of A.
        assignments = [*map(ASSIGNMENT.fullmatch, words if is_in_word else [*words, piece[0]])]
        is_assignment = all(assignments)
        visible = variables
        if is_assignment:
            visible = {**variables, **{earlier[1]: earlier[2] for earlier in assignments[:-1] if earlier}}
        text = _text_of(piece, visible, begins_word=not is_in_word)
        if piece.lastgroup == "single":
            text = expand(text, visible)

        # Without quotes, a value with spaces gives several words, and an empty one gives none.
        is_split = piece.lastgroup == "plain" and not is_assignment
        for number, part in enumerate(re.split(r"[ \t\n]+", text) if is_split else [text]):
            if number > 0:
                is_in_word = False
            if is_in_word:
                words[-1] += part
            elif part or not is_split:
                words.append(part)
                is_in_word = True
    return commands


def expand(text: str, variables: Mapping[str, str]) -> str:
    """Replace ``$NAME`` and ``${NAME}`` for these variables, and leave all else."""
    return "".join(
        variables[part] if is_name else part for part, is_name in split_at_variables(text, variables)
    )


def _text_of(piece: re.Match[str], variables: Mapping[str, str], *, begins_word: bool) -> str:
    text = piece[str(piece.lastgroup)]
    if piece.lastgroup in ("single", "escaped"):
        return text
    expanded = _EXPANSION.sub(lambda found: _value_of(found, variables), text)
    if piece.lastgroup == "double":
        return expanded
    if found := _OPERATOR.search(_EXPANSION.sub(" ", text)):
        raise _shell_syntax(found[0], ">" if ">" in found[0] else found[0].replace(";", "&&"))
    if begins_word and text.startswith("~"):
        raise _shell_syntax("~", "~")
    return expanded


def _value_of(found: re.Match[str], variables: Mapping[str, str]) -> str:
    if found["escaped"]:
        return found["escaped"]
    name = found["name"] or found["braced"]
    value = variables.get(name)
    if found["operator"] and (value is None or (value == "" and found["operator"] == ":-")):
        return found["default"]
    if value is not None:
        return value
    if name:
        raise LineMistake(f"`{found[0]}` is not set", _ADVICE["$"])
    raise _shell_syntax(found[0], "$")


def _shell_syntax(sign: str, kind: str) -> LineMistake:
    advice = _ADVICE.get(kind, "write out its expansion, or put it in quotes if it is plain text")
    return LineMistake(f"`{sign}` needs a shell", _NO_SHELL + advice)


def _unreadable(rest: str) -> LineMistake:
    if rest.startswith("|"):
        return _shell_syntax(rest[:2], "&&")
    if rest == "\\":
        return LineMistake("the line ends with a backslash", "write the whole command on one line")
    return LineMistake(f"the quote {rest[0]} is not closed", "close it on the same line")
