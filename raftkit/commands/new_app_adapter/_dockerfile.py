"""Reads what a Dockerfile says about the start of a container. Nothing is built, and base images are unknown."""

import json
import posixpath
import re
import shlex
from collections.abc import Iterator, Mapping
from contextlib import suppress
from copy import deepcopy
from dataclasses import dataclass, field

from raftkit.commands.new_app_adapter._compose_variables import interpolate
from raftkit.commands.new_app_adapter._shell_words import LineMistake

MOST_STAGES = 100
LONGEST_PATH = 1_000
MOST_CHARACTERS = 1_000_000
"""Of all arguments together, with the values of their variables."""
_UNREAD_SYNTAX = re.compile(
    r"""^[ \t]*+(?:#[ \t]*escape[ \t]*=|(?:RUN|COPY|ADD)\b.*[^<]<<-?["']?[A-Za-z]|ONBUILD\b)""",
    re.IGNORECASE | re.MULTILINE,
)
_LITERAL_DOLLAR = re.compile(r"""\\\$|\$\$|'[^']*\$""")


@dataclass(slots=True)
class DockerImage:
    """The result of one build stage.

    Attributes:
        copies: Each pair has a path in the image, and the path in the build context that was copied there.
    """

    entrypoint: list[str] = field(default_factory=list)
    command: list[str] = field(default_factory=list)
    env: dict[str, str] = field(default_factory=dict)
    working_dir: str = "/"
    copies: list[tuple[str, str]] = field(default_factory=list)


def read_dockerfile(text: str, target: str, build_args: Mapping[str, str]) -> DockerImage:
    """Return the stage with the name ``target``, or the last one if that is empty.

    Raises:
        LineMistake: The file has syntax that raftkit does not read.
    """
    if _UNREAD_SYNTAX.search(text):
        raise LineMistake("raftkit reads no Dockerfile with a here-document, ONBUILD or `# escape`")
    stages: dict[str, DockerImage] = {}
    image = DockerImage()
    arguments: dict[str, str] = {}
    has_own_command = False
    characters = 0

    def expanded(word: str) -> str:
        nonlocal characters
        value = interpolate(word, lambda name: image.env.get(name, arguments.get(name)))
        characters += len(value)
        if characters > MOST_CHARACTERS:
            raise LineMistake(
                f"the Dockerfile's variables expand to more than {MOST_CHARACTERS:,} characters"
            )
        return value

    for instruction, rest in _instructions(text):
        if instruction in ("ENV", "ARG") and _LITERAL_DOLLAR.search(rest):
            raise LineMistake(f"raftkit does not read a quoted $ in the Dockerfile's {instruction}")
        if instruction == "FROM":
            words = [word.lower() for word in expanded(rest).split() if not word.startswith("--")] or [""]
            image = deepcopy(stages.get(words[0], DockerImage()))
            has_own_command = False
            # The name follows AS. A stage without one gets its number, as in Docker.
            stages[words[2] if len(words) > 2 else str(len(stages))] = image
            if len(stages) > MOST_STAGES:
                raise LineMistake(f"the Dockerfile has more than {MOST_STAGES} stages")
        elif instruction == "CMD":
            image.command = _command(rest)
            has_own_command = True
        elif instruction == "ENTRYPOINT":
            image.entrypoint = _command(rest)
            if not has_own_command:
                image.command = []
        elif instruction == "WORKDIR":
            image.working_dir = _absolute(image, expanded(rest.strip('"')))
        elif instruction == "ARG":
            for name, has_default, default in (word.partition("=") for word in _words(rest)):
                if name in build_args or has_default:
                    arguments[name] = build_args.get(name, expanded(default))
        elif instruction == "ENV":
            image.env |= {name: expanded(value) for name, value in _assignments(rest)}
        elif instruction in ("COPY", "ADD") and "--from=" not in rest:
            paths = [expanded(word) for word in _words(rest) if not word.startswith("--")]
            for source in paths[:-1]:
                image.copies += _copies(source, _absolute(image, paths[-1]))

    if target and target.lower() not in stages:
        raise LineMistake(f"the Dockerfile has no stage {target}")
    return stages[target.lower()] if target else image


def _absolute(image: DockerImage, path: str) -> str:
    path = posixpath.join(image.working_dir, path)
    if len(path) > LONGEST_PATH:
        raise LineMistake(f"a path in the Dockerfile has more than {LONGEST_PATH:,} characters")
    return path


def _instructions(text: str) -> Iterator[tuple[str, str]]:
    """Yield each instruction in upper case, with its arguments."""
    lines = [line for line in text.split("\n") if line.strip() and not line.lstrip().startswith("#")]
    for line in re.sub(r"\\[ \t]*\n", "", "\n".join(lines)).split("\n"):
        if match := re.fullmatch(r"(\w+)\s+(.*)", line.strip()):
            yield match[1].upper(), match[2]


def _json_words(text: str) -> list[str] | None:
    """Return the words of the exec form, as in ``["python", "node.py"]``."""
    with suppress(ValueError, RecursionError):
        words = json.loads(text)
        if isinstance(words, list) and all(isinstance(word, str) for word in words):
            return words
    return None


def _command(text: str) -> list[str]:
    words = _json_words(text)
    return ["/bin/sh", "-c", text] if words is None else words


def _words(text: str) -> list[str]:
    try:
        return _json_words(text) or shlex.split(text)
    except ValueError:
        raise LineMistake("a quote in the Dockerfile is not closed") from None


def _assignments(text: str) -> list[tuple[str, str]]:
    name, *value = text.split(maxsplit=1)
    if "=" not in name:  # the old form, ENV NAME value
        return [(name, " ".join(_words("".join(value))))]
    return [word.partition("=")[::2] for word in _words(text)]


def _copies(source: str, destination: str) -> list[tuple[str, str]]:
    source = source.lstrip("/")
    folder, name = posixpath.split(source)
    if "*" in name:
        return [(destination, folder)]
    # The content of a folder goes to the destination. A file goes there too, or into it if it is a folder.
    if name.endswith(".py"):
        return [(destination, source), (posixpath.join(destination, name), source)]
    return [(destination, source)]
