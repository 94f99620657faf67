"""Reads an app's file ``.env``, and the text of other small files that say how the app starts."""

import io
import os
from functools import lru_cache
from pathlib import Path

from raftkit.errors import ContractError
from raftkit.support.decoding import unicode_text, with_unix_line_ends

MOST_CONFIG_BYTES = 64 * 1024
MOST_EXPANDED_CHARACTERS = 1024 * 1024
"""For all values of ``.env`` together. Each line ``A=${A}${A}`` doubles a value."""


def read_config_text(file: Path, most_bytes: int = MOST_CONFIG_BYTES) -> str:
    """Return the text of a file such as a Procfile, with ``\\n`` at the end of each line.

    Raises:
        ContractError: The file is too large, or cannot be read.
    """
    try:
        if not file.is_file():  # a pipe would never end
            raise ContractError(f"{file} is no file", advice="remove it, or give it another name")
        with file.open("rb") as opened:
            data = opened.read(most_bytes + 1)
    except OSError as error:
        raise ContractError(f"{file} cannot be read: {error.strerror}", advice="make it readable") from None
    if len(data) > most_bytes:
        raise ContractError(
            f"{file} has more than {most_bytes // 1024} KiB",
            advice="keep only what the servers need to start",
        )
    return with_unix_line_ends(unicode_text(data, errors="replace"))


def read_dotenv(project: Path) -> dict[str, str]:
    """Return the variables in a project's file ``.env``, as python-dotenv reads them. Their values may be secrets.

    Raises:
        ContractError: The file is too large, or cannot be read.
    """
    file = project / ".env"
    if not os.path.isfile(file):  # a virtual environment often has this name
        return {}
    return dict(_parse(read_config_text(file), file))


@lru_cache(maxsize=1)
def _parse(text: str, file: Path) -> dict[str, str]:
    """Cached, since an adapter asks for each variable separately, at each start of a server."""
    # Imported here, since every command imports this module.
    from dotenv.parser import parse_stream
    from dotenv.variables import parse_variables

    # dotenv_values() would also look up ${NAME} in os.environ. A run would then depend on the user's shell, and an
    # isolated app could read that shell's secrets.
    variables: dict[str, str] = {}
    characters = 0
    for binding in parse_stream(io.StringIO(text)):
        if binding.key is None or binding.value is None:  # a comment, an invalid line, or a name without "="
            continue
        parts = [atom.resolve(variables) for atom in parse_variables(binding.value)]
        characters += sum(map(len, parts))
        if characters > MOST_EXPANDED_CHARACTERS:
            raise ContractError(
                f"the values in {file} expand to more than {MOST_EXPANDED_CHARACTERS:,} characters",
                advice="look for variables that expand themselves or each other, as in A=${A}${A}",
            )
        variables[binding.key] = "".join(parts)
    return variables
