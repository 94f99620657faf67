"""Drafts a Procfile from the services of a Compose file.

A draft has the commands and variables that `docker compose config` shows, completed by the Dockerfile. Only paths
differ: those of a container become those of the project. If raftkit cannot tell how a server starts, it names the key,
and drafts nothing.
"""

import os
import posixpath
import re
from collections import defaultdict
from collections.abc import Mapping
from pathlib import Path
from string import digits
from typing import Any, NamedTuple

from raftkit.commands.new_app_adapter._compose_line import draft_line, line_in_project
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
)
from raftkit.commands.new_app_adapter._shell_words import expand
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
    service: ComposeService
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
        lines = [draft_line(service, builders[service]) for service in servers]
        if len({line.name for line in lines}) < len(lines):
            raise ServiceMistake("services", "two names differ only in punctuation")
        containers = [service.container(builders[service]) for service in servers]
        _check_own_files(servers, containers, lines)
    except ServiceMistake as mistake:
        raise _error(source, mistake, may_be_cluster=len(layers) >= FEWEST_SERVERS) from None
    if not lines:
        return None
    env_files = [file for container in containers for file in container.env_files]
    if any(map(_has_dotenv_value, servers, lines)):
        env_files.append(".env")
    return Procfile(tuple(lines), source=source, env_files=tuple(dict.fromkeys(env_files)))


def _check_own_files(
    servers: list[ComposeService], containers: list[Container], lines: list[ProcessLine]
) -> None:
    """Refuse servers that Compose gives other files than the project has. A Procfile cannot say that."""
    have_same_lines = len({(line.argv, line.env) for line in lines}) == 1
    folders = [
        {(target, path) for target, path in container.volumes if os.path.isdir(service.project / path)}
        for service, container in zip(servers, containers, strict=True)
    ]
    for service, container, own_folders in zip(servers, containers, folders, strict=True):
        for target, path in container.volumes:
            if _replaces_a_file(service.project, container, target, path):
                raise service.mistake("volumes", f"a Procfile cannot put the content of {path} at {target}")
        # A folder of its own mostly holds a server's data. But it must hold its settings if nothing else differs.
        if have_same_lines and own_folders != folders[0]:
            raise service.mistake("volumes", "only their different files tell the servers apart")
        for key in ("configs", "secrets"):
            if service.values(key) != servers[0].values(key):
                raise service.mistake(key, "a Procfile cannot give the servers different files")


def _replaces_a_file(project: Path, container: Container, target: str, path: str) -> bool:
    """Whether a server would read something else at a volume's target than the container does."""
    # A server starts in the project's folder, so it would look here.
    usual = posixpath.relpath(posixpath.join("/", target), posixpath.join("/", container.working_dir))
    is_in_place = path in (usual, posixpath.normpath(posixpath.join(container.context, usual)))
    if is_in_place or path.endswith(".py"):
        return False
    if os.path.isfile(project / path):
        return os.path.getsize(project / path) > 0  # an empty one is for output, such as a log
    if usual.partition("/")[0] in (".", ".."):  # the code itself, or a place outside the project
        return False
    return any(os.path.isfile(project / usual / file.name) for file in (project / path).glob("*"))


def _has_dotenv_value(service: ComposeService, line: ProcessLine) -> bool:
    """Whether a line uses a variable of ``.env`` without a reference to it."""
    written = str([service.values(key) for key in ("build", "command", "entrypoint", "environment")])
    used = set(re.findall(r"(?<!\$)\$\{?(\w+)", written))
    dotenv = read_dotenv(service.project)
    used |= {name for name, value in line.env if expand(value, dotenv) == service.variables.get(name)}
    return any(service.variables.get(name) and f"${{{name}}}" not in line.command for name in used)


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
        command = _written_command(service)
        may_run_python = re.search(r"python|uvicorn|\.py\b|\$", command) or service.values("extends")
        # An image that several services share may have been built by hand.
        if builder or may_run_python or len(with_same_image) >= FEWEST_SERVERS:
            builders[service] = builder or service
    return builders


def _servers(builders: Mapping[ComposeService, ComposeService], source: str) -> list[ComposeService]:
    """Return the services that run the most common program, unless another one may be a server, too."""
    by_program = defaultdict[str, list[ComposeService]](list)
    unread: list[_UnreadContainer] = []
    with_inactive_profile = []
    for service, builder in builders.items():
        command = None
        replicas = 1
        try:
            replicas = service.replicas()
            if replicas == 0 and service.values("profiles"):
                with_inactive_profile.append(service)
            # In a Procfile, the name "client" is reserved.
            if replicas == 0 or service.name.lower() == "client":
                continue
            container = service.container(builder)
            command = " ".join(container.words)
            argv = line_in_project(service, container).argv
            by_program[argv[1] if argv[0] == "-m" else argv[0]].append(service)
        except ServiceMistake as mistake:
            unread += [_UnreadContainer(service, mistake, command)] * min(replicas, FEWEST_SERVERS)

    program = max(by_program, key=lambda program: len(by_program[program]), default="")
    servers = by_program[program]
    is_cluster = len(servers) >= FEWEST_SERVERS
    if not is_cluster and len(with_inactive_profile) >= FEWEST_SERVERS:
        raise with_inactive_profile[0].mistake("profiles", "COMPOSE_PROFILES in .env enables none of these")

    # A service may be a server if it names their program, or is numbered like them. An unknown command and their
    # image are weaker signs. Beside a whole cluster it takes both, since a dashboard or a test often has one.
    names_program = re.compile(rf"(?<![\w-]){re.escape(posixpath.basename(program))}\b")
    origins = {_origin(builders[server]) for server in servers}
    stems = {server.name.rstrip(digits) for server in servers}
    possible_servers = []
    for other in unread:
        command = other.command or _written_command(other.service)
        is_unknown = other.command is None and ".py" not in command
        has_their_image = bool(other.service.values("extends")) or _origin(builders[other.service]) in origins
        doubts = (is_unknown, has_their_image)
        is_like_them = (program and names_program.search(command)) or other.service.name.rstrip(
            digits
        ) in stems
        if is_like_them or (all(doubts) if is_cluster else any(doubts)):
            possible_servers.append(other)
    if possible_servers:
        may_be_cluster = len(servers) + len(possible_servers) >= FEWEST_SERVERS
        raise _error(source, _largest_group(possible_servers)[0].mistake, may_be_cluster=may_be_cluster)

    if not is_cluster and unread:
        group = _largest_group(unread)
        # Without a Dockerfile, three services of one image are a database rather than this project.
        builder = builders[group[0].service]
        has_own_image = bool(builder.values("build")) or os.path.isfile(builder.project / "Dockerfile")
        may_be_cluster = len(group) >= FEWEST_SERVERS and has_own_image
        if may_be_cluster or not servers:
            raise _error(source, group[0].mistake, may_be_cluster=may_be_cluster)
    if len(servers) > MOST_SERVERS:
        too_many = f"{len(servers)} run {program}, and the tests need at most {MOST_SERVERS}"
        raise _error(source, ServiceMistake("services", too_many), may_be_cluster=False)
    return servers


def _largest_group(containers: list[_UnreadContainer]) -> list[_UnreadContainer]:
    """Return those with the most common mistake. They are the likeliest to be the servers."""
    by_message = defaultdict[str, list[_UnreadContainer]](list)
    for container in containers:
        by_message[container.mistake.args[0]].append(container)
    return max(by_message.values(), key=len)


def _written_command(service: ComposeService) -> str:
    return str([*service.values("entrypoint"), *service.values("command")])


def _origin(builder: ComposeService) -> str:
    """Return its build context, or else its image. This also works for a service that raftkit cannot read."""
    builds = builder.values("build")
    if not builds:
        return str(builder.values("image"))
    context = builds[0].get("context", ".") if isinstance(builds[0], dict) else builds[0]
    return posixpath.normpath(str(context))
