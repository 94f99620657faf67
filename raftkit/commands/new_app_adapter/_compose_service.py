"""Works out the command and the variables with which Compose would start one service."""

import os
import posixpath
import re
import shlex
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager, suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from raftkit.commands.new_app_adapter._compose_variables import interpolate, read_env_file
from raftkit.commands.new_app_adapter._compose_yaml import as_list, as_mapping, as_string
from raftkit.commands.new_app_adapter._dockerfile import DockerImage, read_dockerfile
from raftkit.commands.new_app_adapter._shell_words import LineMistake
from raftkit.contract import read_config_text

MOST_ENV_FILES = 10
_UNREAD_KEYS = ("extends", "models", "post_start", "pre_start", "provider")
"""Each of these can add a command or a variable."""
_PORTABLE_COMMAND = re.compile(r"""(?:[^\\'";&|<>()`]|\\[ "'\\]|'[^']*'|"(?:[^"\\]|\\["\\])*")*+""")
"""Compose splits these as shlex does. It drops all that follows an operator, and has other escapes."""


class ServiceMistake(LineMistake):
    """raftkit cannot tell what a key of a service means."""

    def __init__(self, key: str, message: str) -> None:
        super().__init__(message)
        self.key = key


@contextmanager
def reading(key: str) -> Iterator[None]:
    """Add the key to any mistake that is found meanwhile."""
    try:
        yield
    except ServiceMistake:
        raise  # it has a more exact key
    except LineMistake as mistake:
        raise ServiceMistake(key, mistake.args[0]) from None


@dataclass(frozen=True, slots=True, kw_only=True)
class Container:
    """How a service starts.

    Attributes:
        words: The entrypoint, followed by the command.
        key: The key that gives the first word, for messages.
        working_dir: A path in the container.
        context: The folder of its build, relative to the project.
        copies: Each pair has a path in the container, and the project's path that the Dockerfile has copied there.
        volumes: Such pairs for its volumes. In both lists, a later pair hides an earlier one.
        env_files: The files other than ``.env`` whose values are in ``env``.
    """

    words: list[str]
    key: str
    env: dict[str, str]
    working_dir: str
    context: str
    copies: list[tuple[str, str]]
    volumes: list[tuple[str, str]]
    env_files: list[str]


@dataclass(frozen=True, slots=True, kw_only=True, eq=False)
class ComposeService:
    """One service of a Compose file. Its methods raise ``ServiceMistake``.

    Attributes:
        layers: Its keys in the Compose file, and then those in the override file.
        variables: Those of ``.env``, for interpolation.
        shell_names: The variables for which Compose would use another value, from the user's shell.
    """

    project: Path
    name: str
    layers: Sequence[Mapping[str, Any]]
    variables: Mapping[str, str]
    shell_names: Collection[str]

    @property
    def references(self) -> dict[str, str]:
        """The variables whose value is replaced by ``${NAME}``; see ``with_dotenv_references``."""
        return {name: value for name, value in self.variables.items() if value == f"${{{name}}}"}

    def reading(self, key: str) -> AbstractContextManager[None]:
        """Add this service's key to any mistake that is found meanwhile."""
        return reading(f"services.{self.name}.{key}")

    def mistake(self, key: str, message: str) -> ServiceMistake:
        """Return a mistake in one of its keys."""
        return ServiceMistake(f"services.{self.name}.{key}", message)

    def values(self, key: str) -> list[Any]:
        """Return the value of a key in each layer that has one."""
        return [layer[key] for layer in self.layers if layer.get(key) is not None]

    def string(self, key: str) -> str:
        """Return the last value of a key, or an empty string."""
        with self.reading(key):
            return self._interpolated(["", *self.values(key)][-1])

    def replicas(self) -> int:
        """Return how many containers `docker compose up` starts."""
        with self.reading("profiles"):
            profiles = {self._interpolated(item) for item in self._items("profiles")}
            active = self.variables.get("COMPOSE_PROFILES", "").replace(" ", "").split(",")
            if profiles and not profiles.intersection(active) and "*" not in active:
                return 0
        with self.reading("scale" if self.values("scale") else "deploy.replicas"):
            counts = [as_mapping(deploy).get("replicas") for deploy in self.values("deploy")]
            given = [count for count in ("1", *counts, *self.values("scale")) if count is not None]
            count = self._interpolated(given[-1])
            if not re.fullmatch(r"[0-9]{1,9}", count):
                raise LineMistake("raftkit expects a number here")
            return int(count)

    def container(self, builder: "ComposeService") -> Container:
        """Return how it starts. ``builder`` is the service that builds its image, which may be this one."""
        for key in _UNREAD_KEYS:
            if self.values(key):
                raise self.mistake(key, "raftkit does not read this key")
        if self.replicas() > 1:
            key = "scale" if self.values("scale") else "deploy.replicas"
            raise self.mistake(key, "raftkit needs one service for each server")

        with self.reading("build"):
            context, image = replace(builder, variables=self.variables)._build()
        key = "build" if builder.values("build") else "image"
        entrypoint, command = image.entrypoint, image.command
        if (own_entrypoint := self._command("entrypoint")) is not None:
            # A service's own entrypoint also discards the image's command.
            key, entrypoint, command = "entrypoint", own_entrypoint, []
        if (own_command := self._command("command")) is not None:
            command = own_command
            if not entrypoint:
                key = "command"

        env, env_files = self._environment()
        copies = [(target, posixpath.join(context, source)) for target, source in image.copies]
        # A server has raftkit's Python, so the image's PATH means nothing to it.
        image.env.pop("PATH", None)
        return Container(
            words=[*entrypoint, *command],
            key=key,
            env=image.env | env,
            working_dir=self.string("working_dir") or image.working_dir,
            context=context,
            copies=copies,
            volumes=self._volumes(),
            env_files=env_files,
        )

    def _lookup(self, name: str) -> str | None:
        # A shell's values may be secrets. They must get neither into a draft nor to an isolated app.
        if name in self.shell_names:
            raise LineMistake(f"Compose would take ${name} from your shell, and raftkit reads only .env")
        if name == "COMPOSE_PROJECT_NAME" and name not in self.variables:
            raise LineMistake(f"Compose sets ${name} itself, and raftkit reads only .env")
        return self.variables.get(name)

    def _interpolated(self, value: Any) -> str:
        return interpolate(as_string(value), self._lookup)

    def _items(self, key: str) -> list[Any]:
        """An override file appends to a list."""
        return [item for value in self.values(key) for item in as_list(value)]

    def _command(self, key: str) -> list[str] | None:
        """An override file replaces these words, even with null, which stands for those of the image."""
        value = next((layer[key] for layer in reversed(self.layers) if key in layer), None)
        if value is None:
            return None
        with self.reading(key):
            if not isinstance(value, str):
                return [self._interpolated(item) for item in as_list(value)]
            text = self._interpolated(value)
            if not _PORTABLE_COMMAND.fullmatch(text):
                raise LineMistake("it has a shell operator, an unusual escape or an unclosed quote")
            return shlex.split(text)

    def _assignments(self, layers: Sequence[Any]) -> dict[str, str | None]:
        """Merge mappings, or lists of ``NAME=value``. A name without a value gets that of ``.env``, or None."""
        given: dict[str, str | None] = {}
        for layer in layers:
            if isinstance(layer, list):
                for item in as_list(layer):
                    name, has_value, value = self._interpolated(item).partition("=")
                    given[name] = value if has_value else None
            else:
                for name, scalar in as_mapping(layer).items():
                    given[name] = None if scalar is None else self._interpolated(scalar)
        return {name: self._lookup(name) if value is None else value for name, value in given.items()}

    def _environment(self) -> tuple[dict[str, str], list[str]]:
        with self.reading("environment"):
            environment = self._assignments(self.values("environment"))
        from_files: dict[str, str] = {}

        def lookup(name: str) -> str | None:
            # An env_file also sees the service's `environment`, and the files before it.
            values = (self._lookup(name), environment.get(name), from_files.get(name))
            return next((value for value in values if value is not None), None)

        with self.reading("env_file"):
            paths = self._env_files()
            for path in paths:
                from_files |= read_env_file(self.project / path, lookup)
                if path == ".env":
                    from_files |= self.references
        env = {name: value for name, value in (from_files | environment).items() if value is not None}
        return env, [path for path in paths if path != ".env"]

    def _env_files(self) -> list[str]:
        # Compose reads a file once for each spelling of its path.
        paths: dict[str, str] = {}
        for item in self._items("env_file"):
            options = {"path": item} if isinstance(item, str) else as_mapping(item)
            if options.get("format"):
                raise LineMistake("raftkit does not read its key `format`")
            written = self._interpolated(options.get("path"))
            path = self._project_path(written)
            if os.path.isfile(self.project / path):
                paths[written] = path
            elif self._interpolated(options.get("required", "true")) != "false":
                raise LineMistake(f"there is no file {path}")
        if len(paths) > MOST_ENV_FILES:
            raise LineMistake(f"it has more than {MOST_ENV_FILES} files")
        return list(paths.values())

    def _build(self) -> tuple[str, DockerImage]:
        """Return the context, and the image."""
        layers = [
            {"context": build} if isinstance(build, str) else as_mapping(build)
            for build in self.values("build")
        ]
        if not layers:
            return ".", DockerImage()
        build = {key: value for layer in layers for key, value in layer.items() if value is not None}
        context = self._project_path(self._interpolated(build.get("context", ".")))
        name = self._interpolated(build.get("dockerfile", "Dockerfile"))
        file = self.project / self._project_path(posixpath.join(context, name))
        if "dockerfile_inline" in build:
            text = self._interpolated(build["dockerfile_inline"])
        elif os.path.isfile(file):
            text = read_config_text(file)
        else:
            text = ""  # the service may have its own command
        assigned = self._assignments([layer.get("args") for layer in layers])
        arguments = {name: value for name, value in assigned.items() if value is not None}
        return context, read_dockerfile(text, self._interpolated(build.get("target", "")), arguments)

    def _volumes(self) -> list[tuple[str, str]]:
        """Return those that show a part of the project, the deepest last."""
        mounts = []
        with self.reading("volumes"):
            items = self._items("volumes")
        # Any other volume holds data, and cannot change the command.
        in_project = replace(
            self, variables={**self.variables, "PWD": "."}, shell_names=set(self.shell_names) - {"PWD"}
        )
        for item in items:
            with suppress(LineMistake):
                if isinstance(item, dict):
                    item = f"{as_string(item.get('source'))}:{as_string(item.get('target'))}"
                source, _, rest = in_project._interpolated(item).partition(":")
                if source.startswith("."):
                    mounts.append((rest.partition(":")[0], self._project_path(source)))
        return sorted(mounts, key=lambda mount: len(mount[0]))

    def _project_path(self, path: str) -> str:
        """Return a path relative to the project. A file elsewhere could be any of the user's, so it is not read."""
        root = os.path.realpath(self.project)
        is_usable = path.isprintable() and "://" not in path and not path.startswith(("~", "git@"))
        if is_usable and posixpath.normpath(path) == ".env":
            return ".env"  # raftkit reads that anyway, even through a link
        if not is_usable or not Path(os.path.realpath(self.project / path)).is_relative_to(root):
            raise LineMistake(f"{path} is outside the project's folder")
        return os.path.relpath(os.path.realpath(self.project / path), root)
