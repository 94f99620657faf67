"""Compose's interpolation, and its dialect of ``.env`` files.

Both follow the Compose specification, and where it is silent, what ``docker compose config`` prints.
"""

import io
import re
from collections.abc import Callable
from pathlib import Path

from dotenv.parser import parse_stream

from raftkit.commands.new_app_adapter._shell_words import LineMistake
from raftkit.contract import read_config_text

MOST_GROWTH = 16_000
"""The characters that variables may add to one value."""
DEEPEST_NESTING = 20
_DOLLAR = re.compile(r"\$(?:(?P<escaped>\$)|(?P<name>[A-Za-z_]\w*)|\{)", re.ASCII)
_BRACED = re.compile(r"([A-Za-z_]\w*)(?:(:?[-+?])(.*))?", re.ASCII)
_ENV_LINE = re.compile(r"(?:export[ \t]+)?[\w.-]+[ \t]*(?:=[ \t]*(.*))?", re.DOTALL)
_DISPUTED_ESCAPE = re.compile(r"""'.*\\\\|".*\\['$0]""", re.DOTALL)
"""python-dotenv and Compose read these differently: \\\\ in single quotes, and \\', \\$ and \\0 in double quotes."""

Lookup = Callable[[str], str | None]
"""Returns the value of a variable, or None if it is not set."""


def interpolate(text: str, lookup: Lookup, depth: int = 0) -> str:
    """Replace ``$$``, ``$NAME``, ``${NAME}`` and forms such as ``${NAME:-default}``.

    Raises:
        LineMistake: The syntax is invalid, or a required variable is not set.
    """
    result = ""
    position = 0
    while dollar := _DOLLAR.search(text, position):
        result += text[position : dollar.start()]
        position = dollar.end()
        if dollar["escaped"]:
            result += "$"
        elif dollar["name"]:
            result += lookup(dollar["name"]) or ""
        else:
            end = _closing_brace(text, position)
            result += _braced_value(text[position:end], lookup, depth)
            position = end + 1
        if len(result) > len(text) + MOST_GROWTH:
            raise LineMistake(f"variables add more than {MOST_GROWTH:,} characters to one value")
    return result + text[position:]


def _closing_brace(text: str, start: int) -> int:
    open_braces = 1
    for position in range(start, len(text)):
        if text[position] == "{":
            open_braces += 1
        elif text[position] == "}":
            open_braces -= 1
        if open_braces == 0:
            return position
    raise LineMistake("`${` is not closed")


def _braced_value(content: str, lookup: Lookup, depth: int) -> str:
    match = _BRACED.fullmatch(content)
    if match is None:
        raise LineMistake("`${...}` has a form that raftkit does not read")
    if depth > DEEPEST_NESTING:
        raise LineMistake(f"variables are nested more than {DEEPEST_NESTING} deep")
    name, operator, argument = match.groups("")
    if re.search(r"(?<!\$)\{[{}]|\$\$\{", argument):
        # Compose miscounts these braces, so it ends the expression elsewhere.
        raise LineMistake(f"the default of ${name} has braces that raftkit does not read")

    value = lookup(name)
    # After a colon, an empty value counts as unset.
    is_set = bool(value) if operator.startswith(":") else value is not None
    if operator.endswith("?") and not is_set:
        raise LineMistake(f"the variable {name} is required, and .env does not set it")
    uses_argument = is_set if operator.endswith("+") else not is_set
    if uses_argument:
        return interpolate(argument, lookup, depth + 1)
    return value or ""


def read_env_file(file: Path, lookup: Lookup) -> dict[str, str]:
    """Return the variables that Compose finds in a file. ``lookup`` takes precedence over the file's earlier lines.

    python-dotenv splits the file into variables. Compose interpolates more forms, and none in single quotes.

    Raises:
        LineMistake: Compose would refuse a line, or might read it differently.
    """
    variables: dict[str, str] = {}

    def lookup_with_earlier_lines(name: str) -> str | None:
        value = lookup(name)
        return variables.get(name) if value is None else value

    for binding in parse_stream(io.StringIO(read_config_text(file))):
        if binding.key is None and not binding.error:
            continue
        # The text of a binding begins with the blank lines before it.
        statement = binding.original.string.lstrip()
        number = binding.original.line + binding.original.string.removesuffix(statement).count("\n")
        line = _ENV_LINE.fullmatch(statement.rstrip())
        try:
            if binding.key is None or line is None or _DISPUTED_ESCAPE.match(line[1] or ""):
                raise LineMistake("raftkit does not read this syntax")
            written = line[1] or ""
            if binding.value is None:
                value = lookup(binding.key)
            elif written.startswith("'"):
                value = binding.value
            elif written.startswith('"'):
                value = interpolate(binding.value, lookup_with_earlier_lines)
            else:
                # For python-dotenv, a comment may also follow a tab or the equals sign.
                value = interpolate(written.partition(" #")[0].rstrip(), lookup_with_earlier_lines)
        except LineMistake as mistake:
            raise LineMistake(f"{file.name}:{number}: {mistake.args[0]}") from None
        if value is not None:
            variables[binding.key] = value
    return variables
