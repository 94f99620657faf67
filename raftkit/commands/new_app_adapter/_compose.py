"""Drafts a Procfile from the services of a Compose file, and from their Dockerfiles. Nothing is built."""

import json
import os
import re
import shlex
from collections import defaultdict
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from raftkit.commands.new_app_adapter._procfile import MOST_BYTES, ProcessLine, Procfile, read_command
from raftkit.commands.new_app_adapter._shell_words import LineMistake
from raftkit.contract import read_dotenv
from raftkit.course.go.text import read_text
from raftkit.errors import ContractError

MOST_VALUES = 50_000
"""With aliases and merge keys, a small file can stand for billions of values."""
_FILES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
_VARIABLE = re.compile(r"\$\{(\w+)(?::?-([^}]*))?\}|\$(\w+)")


def compose_draft(project: Path) -> Procfile | None:
    """Return the services that run the most common program in Python.

    Raises:
        ContractError: The file is too large.
    """
    file = next((project / name for name in _FILES if (project / name).is_file()), None)
    if file is None:
        return None
    services: Any = None
    with suppress(yaml.YAMLError, ValueError, RecursionError, AttributeError):
        services = _load(file).get("services")
    variables = tuple(read_dotenv(project))
    by_program = defaultdict[tuple[str, ...], list[ProcessLine]](list)
    for name, service in services.items() if isinstance(services, dict) else ():
        # It runs no Python, or is malformed.
        with suppress(LineMistake, ValueError, TypeError, AttributeError, OSError, RecursionError):
            line = _line_of(project, re.sub(r"[^A-Za-z0-9_-]", "-", name), service, variables)
            by_program[line.argv[:2] if line.argv[0] == "-m" else line.argv[:1]].append(line)
    lines = max(by_program.values(), key=len, default=[])
    return Procfile(tuple(lines), source=file.name) if lines else None


def _load(file: Path) -> Any:
    text = read_text(file)
    if len(text) > MOST_BYTES or _has_too_many_values(yaml.compose(text, yaml.SafeLoader)):
        raise ContractError(
            f"{file.name} has more than {MOST_BYTES // 1024} KiB, or with its aliases {MOST_VALUES:,} values",
            advice="write a Procfile, with one line for each server",
        )
    return yaml.safe_load(text)


def _has_too_many_values(root: yaml.Node | None) -> bool:
    """A node counts once for each alias that leads to it."""
    nodes = [root]
    for node in nodes:
        if isinstance(node, yaml.SequenceNode):
            nodes += node.value
        elif isinstance(node, yaml.MappingNode):
            nodes += [part for pair in node.value for part in pair]
        if len(nodes) > MOST_VALUES:
            return True
    return False


def _line_of(project: Path, name: str, service: dict[str, Any], variables: tuple[str, ...]) -> ProcessLine:
    known = {variable: f"${{{variable}}}" for variable in variables}  # a value of .env may be a secret

    def filled(text: Any) -> str:
        if isinstance(text, list | dict | tuple):
            raise TypeError
        plain = str(text).lower() if isinstance(text, bool) else str(text)
        return _VARIABLE.sub(lambda found: known.get(found[1] or found[3], found[2] or ""), plain)

    build = service.get("build", ".")
    build = {"context": build} if isinstance(build, str) else build
    folder = os.path.normpath(build.get("context", "."))
    dockerfile = read_text(project / folder / build.get("dockerfile", "Dockerfile"))[:MOST_BYTES]
    entry = service.get("entrypoint") or _instruction(dockerfile, "ENTRYPOINT")
    command = service.get("command") or _instruction(dockerfile, "CMD")
    given = service.get("environment") or {}
    if isinstance(given, list):
        given = {key: value if sign else None for key, sign, value in (item.partition("=") for item in given)}
    env = {key: known.get(key, "") if value is None else filled(value) for key, value in given.items()}
    known |= env  # a command in a Dockerfile may use them
    line = read_command(name, [filled(word) for part in (entry, command) for word in _words_of(part)])
    argv = list(line.argv)
    if argv[0].endswith(".py"):
        inside = (Path(folder, argv[0].lstrip("/")), Path(folder, Path(argv[0]).name))
        argv[0] = next((path for path in inside if (project / path).is_file()), inside[0]).as_posix()
    elif folder != ".":
        env.setdefault("PYTHONPATH", folder)
    words = [*argv, *env.values(), *(value for _, value in line.env)]
    if not all(map(str.isprintable, words)) or not all(map(str.isidentifier, env)):
        raise ValueError
    return replace(line, argv=tuple(argv), env=(*env.items(), *line.env), variables=variables)


def _words_of(command: Any) -> list[Any]:
    return shlex.split(command) if isinstance(command, str) else list(command)


def _instruction(dockerfile: str, name: str) -> Any:
    """Return the last ``CMD`` or ``ENTRYPOINT``, as a text or as a list."""
    last = ["", *re.findall(rf"^{name}[ \t]+(.*)", dockerfile, re.MULTILINE)][-1].strip()
    return json.loads(last) if last.startswith("[") else last
