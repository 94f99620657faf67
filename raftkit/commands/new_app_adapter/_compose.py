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
from raftkit.course.go.text import read_text

_FILES = ("compose.yaml", "compose.yml", "docker-compose.yaml", "docker-compose.yml")
_VARIABLE = re.compile(r"\$\{(\w+)(?::?-([^}]*))?\}|\$(\w+)")


def compose_draft(project: Path) -> Procfile | None:
    """Return the services that run the most common program in Python."""
    file = next((project / name for name in _FILES if (project / name).is_file()), None)
    if file is None:
        return None
    services: Any = None
    with suppress(yaml.YAMLError, ValueError, RecursionError, AttributeError):
        services = yaml.safe_load(read_text(file)[:MOST_BYTES]).get("services")
    by_program = defaultdict[tuple[str, ...], list[ProcessLine]](list)
    for name, service in services.items() if isinstance(services, dict) else ():
        # It runs no Python, or is malformed.
        with suppress(LineMistake, ValueError, TypeError, AttributeError, OSError, RecursionError):
            line = _line_of(project, re.sub(r"[^A-Za-z0-9_-]", "-", name), service)
            by_program[line.argv[:2] if line.argv[0] == "-m" else line.argv[:1]].append(line)
    lines = max(by_program.values(), key=len, default=[])
    return Procfile(tuple(lines), source=file.name) if lines else None


def _line_of(project: Path, name: str, service: dict[str, Any]) -> ProcessLine:
    known = _variables_in(project / ".env")

    def filled(text: Any) -> str:
        if isinstance(text, list | dict | tuple):
            raise TypeError
        plain = str(text).lower() if isinstance(text, bool) else str(text)
        return _VARIABLE.sub(lambda found: known.get(found[1] or found[3], found[2] or ""), plain)

    build = service.get("build", ".")
    build = {"context": build} if isinstance(build, str) else build
    folder = os.path.normpath(build.get("context", "."))
    dockerfile = _text_of(project / folder / build.get("dockerfile", "Dockerfile"))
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
    return replace(line, argv=tuple(argv), env=(*env.items(), *line.env))


def _words_of(command: Any) -> list[Any]:
    return shlex.split(command) if isinstance(command, str) else list(command)


def _instruction(dockerfile: str, name: str) -> Any:
    """Return the last ``CMD`` or ``ENTRYPOINT``, as a text or as a list."""
    last = ["", *re.findall(rf"^{name}[ \t]+(.*)", dockerfile, re.MULTILINE)][-1].strip()
    return json.loads(last) if last.startswith("[") else last


def _variables_in(file: Path) -> dict[str, str]:
    pairs = re.findall(r"^(\w+) *=(.*)", _text_of(file), re.MULTILINE)
    return {name: value.strip().strip("\"'") for name, value in pairs}


def _text_of(file: Path) -> str:
    return read_text(file)[:MOST_BYTES] if file.is_file() else ""
