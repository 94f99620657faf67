"""Chooses the services of a Compose file that are Raft servers: those that run the most common Python program.

Other services, such as databases and dashboards, are left out. But a service that raftkit cannot read may be a server,
too, and then a draft without it would be wrong.
"""

import os
import posixpath
import re
from collections import defaultdict
from collections.abc import Mapping
from string import digits
from typing import NamedTuple

from raftkit.commands.new_app_adapter._compose_line import line_in_project
from raftkit.commands.new_app_adapter._compose_service import ComposeService, ServiceMistake
from raftkit.commands.new_app_adapter._procfile import FEWEST_SERVERS, MOST_SERVERS

Builders = Mapping[ComposeService, ComposeService]
"""For each service, the one that builds its image; itself if none does."""


class NoServers(Exception):
    """The servers cannot be chosen. ``may_be_cluster`` says whether enough services may be servers for a cluster."""

    def __init__(self, mistake: ServiceMistake, *, may_be_cluster: bool) -> None:
        self.mistake = mistake
        self.may_be_cluster = may_be_cluster


class _UnreadContainer(NamedTuple):
    service: ComposeService
    mistake: ServiceMistake
    command: str | None  # None if raftkit does not even know that


def image_builders(services: list[ComposeService]) -> dict[ComposeService, ComposeService]:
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


def choose_servers(builders: Builders) -> list[ComposeService]:
    """Return the services that run the most common program.

    Raises:
        NoServers: A service that raftkit cannot read may be a server, or there are too many.
        ServiceMistake: The servers would start only with a profile.
    """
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
            # Each replica counts, but only whether they are enough for a cluster matters.
            unread += [_UnreadContainer(service, mistake, command)] * min(replicas, FEWEST_SERVERS)

    program = max(by_program, key=lambda program: len(by_program[program]), default="")
    servers = by_program[program]
    if len(servers) < FEWEST_SERVERS <= len(with_inactive_profile):
        raise with_inactive_profile[0].mistake("profiles", "COMPOSE_PROFILES in .env enables none of these")

    possible_servers = [other for other in unread if _may_be_server(other, servers, program, builders)]
    if possible_servers:
        may_be_cluster = len(servers) + len(possible_servers) >= FEWEST_SERVERS
        raise NoServers(_largest_group(possible_servers)[0].mistake, may_be_cluster=may_be_cluster)
    if len(servers) < FEWEST_SERVERS and unread:
        group = _largest_group(unread)
        # Without a Dockerfile, three services of one image are a database rather than this project.
        builder = builders[group[0].service]
        has_own_image = bool(builder.values("build")) or os.path.isfile(builder.project / "Dockerfile")
        may_be_cluster = len(group) >= FEWEST_SERVERS and has_own_image
        if may_be_cluster or not servers:
            raise NoServers(group[0].mistake, may_be_cluster=may_be_cluster)
    if len(servers) > MOST_SERVERS:
        too_many = f"{len(servers)} run {program}, and the tests need at most {MOST_SERVERS}"
        raise NoServers(ServiceMistake("services", too_many), may_be_cluster=False)
    return servers


def _may_be_server(
    other: _UnreadContainer, servers: list[ComposeService], program: str, builders: Builders
) -> bool:
    """Whether a container that raftkit cannot read may belong to these servers, which run ``program``."""
    command = other.command or _written_command(other.service)
    # test_node.py does not name node.py.
    if program and re.search(rf"(?<![\w-]){re.escape(posixpath.basename(program))}\b", command):
        return True
    # node4 belongs with node1 to node3.
    stem = other.service.name.rstrip(digits)
    if any(server.name.rstrip(digits) == stem for server in servers):
        return True

    has_unknown_command = other.command is None and ".py" not in command
    origins = {_origin(builders[server]) for server in servers}
    may_have_their_image = (
        bool(other.service.values("extends")) or _origin(builders[other.service]) in origins
    )
    if len(servers) >= FEWEST_SERVERS:
        # A dashboard or a test often has one of these two signs, and should not block a whole cluster.
        return has_unknown_command and may_have_their_image
    return has_unknown_command or may_have_their_image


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
