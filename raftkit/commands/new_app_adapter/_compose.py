"""Drafts a Procfile from the services of a Compose file.

A draft has the commands and variables that `docker compose config` shows, completed by the Dockerfile. Only paths
differ: those of a container become those of the project. If raftkit cannot tell how a server starts, it names the key,
and drafts nothing.
"""

import os
import posixpath
import re
from collections import Counter, defaultdict
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from pathlib import Path, PurePosixPath
from typing import Any, NamedTuple

from raftkit.commands.new_app_adapter._compose_service import (
    ComposeService,
    Container,
    ServiceMistake,
    reading,
)
from raftkit.commands.new_app_adapter._compose_variables import read_env_file
from raftkit.commands.new_app_adapter._compose_yaml import as_mapping, load_compose_file
from raftkit.commands.new_app_adapter._procfile import (
    FEWEST_SERVERS,
    MOST_SERVERS,
    ProcessLine,
    Procfile,
    check_draft_line,
    read_command,
    with_dotenv_references,
)
from raftkit.commands.new_app_adapter._shell_words import LineMistake, split_pipeline
from raftkit.contract import read_dotenv
from raftkit.errors import ContractError
from raftkit.support.text import sanitize_line, shorten

MOST_SERVICES = 200
# Both are in Compose's order of preference.
_FILES = ("compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml")
_OVERRIDE_FILES = (
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
)


class UnreadCluster(ContractError):
    """A Compose file may start a cluster, but raftkit cannot tell how. A draft from other files would be a guess."""


class _UnreadContainer(NamedTuple):
    mistake: ServiceMistake
    command: str | None  # None if raftkit does not even know that


def compose_draft(project: Path) -> Procfile | None:
    """Return the services that run the most common program in Python, or None if no service seems to run Python.

    Raises:
        UnreadCluster: The error names the key that raftkit cannot read.
        ContractError: The file is invalid or too large, or has such a key in too few services for a cluster.
    """
    files = _first_file(project, _FILES)
    if not files:
        return None
    files += _first_file(project, _OVERRIDE_FILES)
    source = " and ".join(file.name for file in files)
    contents = [load_compose_file(file) for file in files]
    try:
        layers = _layers_by_service(contents)
    except ServiceMistake as mistake:
        # An included file may have any number of services.
        raise _error(source, mistake, may_be_cluster=mistake.key == "include") from None

    try:
        builders = _builders(_services(project, layers))
        servers = _servers(builders, source)
        lines = [_draft_line(service, builders[service]) for service in servers]
        if len({line.name for line in lines}) < len(lines):
            raise ServiceMistake("services", "two names differ only in punctuation")
    except ServiceMistake as mistake:
        raise _error(source, mistake, may_be_cluster=len(layers) >= FEWEST_SERVERS) from None
    env_files = [file for service in servers for file in service.container(builders[service]).env_files]
    return Procfile(tuple(lines), source=source, env_files=tuple(dict.fromkeys(env_files))) if lines else None


def _first_file(project: Path, names: tuple[str, ...]) -> list[Path]:
    return [project / name for name in names if os.path.isfile(project / name)][:1]


def _error(source: str, mistake: ServiceMistake, *, may_be_cluster: bool) -> ContractError:
    kind = UnreadCluster if may_be_cluster else ContractError
    return kind(
        f"raftkit cannot draft a Procfile from {source}",
        where=sanitize_line(shorten(mistake.key, 200)),
        found=sanitize_line(shorten(mistake.args[0], 200)),
        advice="write a Procfile with one line for each server, as in\na: python node.py --port 7101",
    )


def _layers_by_service(contents: list[Any]) -> dict[str, list[dict[str, Any]]]:
    """Return the keys of each service in the Compose file, and then in the override file."""
    layers = defaultdict[str, list[dict[str, Any]]](list)
    for content in contents:
        with reading("the top level"):
            top_level = as_mapping(content)
        if top_level.get("include"):
            raise ServiceMistake("include", "raftkit does not read this key")
        with reading("services"):
            for name, keys in as_mapping(top_level.get("services")).items():
                layers[name].append(as_mapping(keys))
    if len(layers) > MOST_SERVICES:
        raise ServiceMistake("services", f"raftkit reads at most {MOST_SERVICES} services")
    return layers


def _services(project: Path, layers: Mapping[str, list[dict[str, Any]]]) -> list[ComposeService]:
    variables: dict[str, str] = {}
    if os.path.isfile(project / ".env"):
        with reading(".env"):
            variables = read_env_file(project / ".env", lambda name: None)
    for name in ("COMPOSE_FILE", "COMPOSE_ENV_FILES"):
        if name in variables or name in os.environ:
            raise ServiceMistake(name, "raftkit does not read this variable, which selects other files")
    shell_names = {name for name, value in os.environ.items() if variables.get(name) != value}
    return [
        ComposeService(project=project, name=name, layers=keys, variables=variables, shell_names=shell_names)
        for name, keys in layers.items()
    ]


def _builders(services: list[ComposeService]) -> dict[ComposeService, ComposeService]:
    """Return the services that may run the project's code, each with the service that builds its image."""
    builders = {}
    for service in services:
        images = service.values("image")[-1:]
        with_same_image = [other for other in services if images and other.values("image")[-1:] == images]
        builder = next((other for other in (service, *with_same_image) if other.values("build")), None)
        command = str([*service.values("entrypoint"), *service.values("command")])
        may_run_python = re.search(r"python|uvicorn|\.py\b|\$", command) or service.values("extends")
        # An image that several services share may have been built by hand.
        if builder or may_run_python or len(with_same_image) >= FEWEST_SERVERS:
            builders[service] = builder or service
    return builders


def _servers(builders: Mapping[ComposeService, ComposeService], source: str) -> list[ComposeService]:
    """Return the services that run the most common program, unless another one may be a server, too."""
    by_program = defaultdict[str, list[ComposeService]](list)
    unread: list[_UnreadContainer] = []
    for service, builder in builders.items():
        command = None
        replicas = 1
        try:
            replicas = service.replicas()
            # In a Procfile, the name "client" is reserved.
            if replicas == 0 or service.name.lower() == "client":
                continue
            container = service.container(builder)
            command = " ".join(container.words)
            argv = _line_in_project(service, container).argv
            by_program[argv[1] if argv[0] == "-m" else argv[0]].append(service)
        except ServiceMistake as mistake:
            unread += [_UnreadContainer(mistake, command)] * min(replicas, FEWEST_SERVERS)

    program = max(by_program, key=lambda program: len(by_program[program]), default="")
    servers = by_program[program]
    name = posixpath.basename(program)
    possible_servers = [
        other for other in unread if other.command is None or (name and name in other.command)
    ]
    if possible_servers:
        may_be_cluster = len(servers) + len(possible_servers) >= FEWEST_SERVERS
        raise _error(source, possible_servers[0].mistake, may_be_cluster=may_be_cluster)

    # The remaining ones run other programs. Beside a whole cluster, they are dashboards and the like.
    if len(servers) < FEWEST_SERVERS and unread:
        counts = Counter(other.mistake.args[0] for other in unread)
        most_common = max((other.mistake for other in unread), key=lambda mistake: counts[mistake.args[0]])
        may_be_cluster = max(counts.values()) >= FEWEST_SERVERS
        if may_be_cluster or not servers:
            raise _error(source, most_common, may_be_cluster=may_be_cluster)
    if len(servers) > MOST_SERVERS:
        too_many = f"{len(servers)} run {program}, and the tests need at most {MOST_SERVERS}"
        raise _error(source, ServiceMistake("services", too_many), may_be_cluster=False)
    return servers


def _draft_line(service: ComposeService, builder: ComposeService) -> ProcessLine:
    def make_line(variables: Mapping[str, str]) -> ProcessLine:
        changed = replace(service, variables=variables)
        return _line_in_project(changed, changed.container(builder))

    with reading(f"services.{service.name}"):
        line = with_dotenv_references(make_line, service.variables, read_dotenv(service.project))
        # In `A=1 B=${A}`, B would get the new value of A, and not that of .env. So A goes last.
        env = sorted(line.env, key=lambda pair: pair[0] in line.variables and pair[1] != f"${{{pair[0]}}}")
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


def _line_in_project(service: ComposeService, container: Container) -> ProcessLine:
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
    for target, source in reversed(container.mounts):
        target = posixpath.normpath(target)
        if absolute.is_relative_to(target):
            found = posixpath.normpath(PurePosixPath(source, absolute.relative_to(target)))
            if not found.startswith("..") and exists(project / found):
                return found
    return None
