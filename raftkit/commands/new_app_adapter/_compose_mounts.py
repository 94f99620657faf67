"""Checks that the servers of a draft will read the same files as their containers."""

import os
import posixpath
from pathlib import Path

from raftkit.commands.new_app_adapter._compose_service import ComposeService, Container
from raftkit.commands.new_app_adapter._procfile import ProcessLine


def check_mounted_files(
    servers: list[ComposeService], containers: list[Container], lines: list[ProcessLine]
) -> None:
    """Raise ``ServiceMistake`` if a server depends on a mount, which a Procfile cannot express."""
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
            raise service.mistake("volumes", "the servers differ only in their files")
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
