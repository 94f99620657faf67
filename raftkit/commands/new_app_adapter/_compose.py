"""Drafts a Procfile from the services of a Compose file.

A draft has the commands and variables that `docker compose config` shows, completed by the Dockerfile. Only paths
differ: those of a container become those of the project. If raftkit cannot tell how a server starts, it names the key,
and drafts nothing.
"""

import os
import re
from collections import defaultdict
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from raftkit.commands.new_app_adapter._compose_line import draft_line
from raftkit.commands.new_app_adapter._compose_mounts import check_mounted_files
from raftkit.commands.new_app_adapter._compose_servers import NoServers, choose_servers, image_builders
from raftkit.commands.new_app_adapter._compose_service import (
    ComposeService,
    ServiceMistake,
    reading,
)
from raftkit.commands.new_app_adapter._compose_variables import read_env_file
from raftkit.commands.new_app_adapter._compose_yaml import as_mapping, load_compose_file
from raftkit.commands.new_app_adapter._procfile import (
    FEWEST_SERVERS,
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
        builders = image_builders(_services(project, layers))
        servers = choose_servers(builders)
        lines = [draft_line(service, builders[service]) for service in servers]
        if len({line.name for line in lines}) < len(lines):
            raise ServiceMistake("services", "two names differ only in punctuation")
        containers = [service.container(builders[service]) for service in servers]
        check_mounted_files(servers, containers, lines)
    except NoServers as error:
        raise _error(source, error.mistake, may_be_cluster=error.may_be_cluster) from None
    except ServiceMistake as mistake:
        raise _error(source, mistake, may_be_cluster=len(layers) >= FEWEST_SERVERS) from None
    if not lines:
        return None
    env_files = [file for container in containers for file in container.env_files]
    if any(map(_has_dotenv_value, servers, lines)):
        env_files.append(".env")
    return Procfile(tuple(lines), source=source, env_files=tuple(dict.fromkeys(env_files)))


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
