"""Turns the command of a container into a line of a Procfile. Each function raises ``ServiceMistake``."""

import os
import posixpath
import re
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path, PurePosixPath

from raftkit.commands.new_app_adapter._compose_service import ComposeService, Container, reading
from raftkit.commands.new_app_adapter._procfile import (
    ProcessLine,
    check_draft_line,
    read_command,
    with_dotenv_references,
)
from raftkit.commands.new_app_adapter._shell_words import LineMistake, split_pipeline
from raftkit.contract import read_dotenv


def draft_line(service: ComposeService, builder: ComposeService) -> ProcessLine:
    """Return the service's line, with references in place of the values of ``.env``."""

    def make_line(variables: Mapping[str, str]) -> ProcessLine:
        changed = replace(service, variables=variables)
        return line_in_project(changed, changed.container(builder))

    with reading(f"services.{service.name}"):
        line = with_dotenv_references(make_line, service.variables, read_dotenv(service.project))
        # In `A=1 B=${A}`, B would get the new value of A, and not that of .env. So A goes last.
        replaced = {name for name, value in line.env if name in line.variables and value != f"${{{name}}}"}
        env = sorted(line.env, key=lambda assignment: assignment[0] in replaced)
        line = replace(line, env=tuple(env))
        check_draft_line(line)
    return line


def _line_in_container(service: ComposeService, container: Container) -> ProcessLine:
    """Return the line as it runs in the container, after any ``sh -c``."""
    words = container.words
    with service.reading(container.key):
        if not words:
            raise LineMistake("raftkit cannot see which command this image runs")
        if len(words) > 2 and posixpath.basename(words[0]) in ("sh", "bash") and words[1] == "-c":
            words = _shell_words(words[2], service, container)
        line = read_command(re.sub(r"[^A-Za-z0-9_-]", "-", service.name), words)
    return replace(line, env=tuple((container.env | dict(line.env)).items()))


def _shell_words(script: str, service: ComposeService, container: Container) -> list[str]:
    # The shell must pass a reference on unchanged, so each stands for itself.
    variables = service.references
    if hostname := service.string("hostname"):
        variables["HOSTNAME"] = hostname
    script = script.replace("\\\n", "").strip()
    commands = split_pipeline(script, variables | container.env, expands_in_single_quotes=False)
    if len(commands) > 1 or "\n" in script:
        raise LineMistake("it runs more than one command")
    return commands[0][1:] if commands[0][:1] == ["exec"] else commands[0]


def line_in_project(service: ComposeService, container: Container) -> ProcessLine:
    """Return the line with the project's paths for the script and for PYTHONPATH."""
    line = _line_in_container(service, container)
    program, *arguments = line.argv
    env = dict(line.env)
    in_project = partial(_path_in_project, service.project, container)
    python_path = [
        in_project(path, os.path.isdir) or path for path in env.get("PYTHONPATH", "").split(":") if path
    ]

    is_module = program in ("-m", "uvicorn")
    found = _module_folder(arguments, in_project) if is_module else in_project(program, os.path.isfile)
    if found is None and service.values("working_dir"):
        raise service.mistake("working_dir", "no volume and no COPY says where the program is in the project")
    if is_module:
        # Python looks for a module in its working directory first.
        folder = found or container.context
        if folder != "." and folder not in python_path:
            python_path.insert(0, folder)
    else:
        # The image may get its code in another way, as from an earlier stage.
        paths = [Path(container.context, program.lstrip("/")), Path(container.context, Path(program).name)]
        existing = [path for path in paths if os.path.isfile(service.project / path)]
        program = found or (existing or paths)[0].as_posix()
    if python_path:
        env["PYTHONPATH"] = ":".join(python_path)
    return replace(line, argv=(program, *arguments), env=tuple(env.items()))


def _module_folder(arguments: list[str], in_project: Callable[..., str | None]) -> str | None:
    """Return the project's folder that stands for the working directory. The image may have only a package of it."""
    package = re.split(r"[.:]", arguments[0])[0] if arguments else ""
    for name, exists in ((package, os.path.isdir), (f"{package}.py", os.path.isfile)):
        path = in_project(name, exists)
        if path is not None and posixpath.basename(path) == name:
            return posixpath.dirname(path) or "."
    return in_project(".", os.path.isdir)


def _path_in_project(
    project: Path, container: Container, path: str, exists: Callable[[Path], bool]
) -> str | None:
    """Return the file or folder that a volume or COPY has put at a path of the container."""
    absolute = PurePosixPath(posixpath.normpath(posixpath.join(container.working_dir, path)))
    for target, source in reversed(container.copies + container.volumes):
        target = posixpath.normpath(target)
        if absolute.is_relative_to(target):
            found = posixpath.normpath(PurePosixPath(source, absolute.relative_to(target)))
            if not found.startswith("..") and exists(project / found):
                return found
    return None
