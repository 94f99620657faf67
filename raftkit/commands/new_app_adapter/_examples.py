"""Finds the command lines that a project shows, and makes those of all servers from that of the first.

``python node.py n1 8001 n2:8002,n3:8003`` has an id that counts from 1, a port, and a list of the other servers.
"""

import re
import shlex
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

from raftkit.commands.new_app_adapter._parameters import Meaning, meaning_of
from raftkit.commands.new_app_adapter._procfile import ProcessLine

LONGEST_LINE = 1_000
NEAR_PORTS = 10
_COMMAND = re.compile(
    r"((?:\b[A-Z_]+=\S+ +)*)\b(?:python[\d.]*|py) +(?:-u +)?(-m +[\w.]+|[\w./-]+\.py)([^`#&|;]*)"
)
_PLAIN = re.compile(r"[\w.:/=@,-]+", re.ASCII)
_IP = re.compile(r"\b(?!0\.0\.0\.0)\d+\.\d+\.\d+\.\d+\b")
_PORT = re.compile(r"(?<![\w.])\d{4,5}(?![\w.])")
_ID = re.compile(r"(?<![\d.])\d(?!\d|\.\d)|(?<![A-Za-z])[A-G](?![A-Za-z\d])")


@dataclass(frozen=True, slots=True)
class ShownCommand:
    """A command line. ``program`` is a script, or ``-m`` and a module."""

    file: Path
    program: tuple[str, ...]
    words: tuple[str, ...]
    env: tuple[tuple[str, ...], ...]

    def line(self, server: int) -> ProcessLine:
        """Return it as it is, for a Procfile."""
        env = tuple((name, value) for name, value in self.env)
        return ProcessLine(f"server{server}", (*self.program, *self.words), env)


def shown_commands(text: str, files: Iterable[Path]) -> Iterator[ShownCommand]:
    """Yield the command lines in a text that start one of these files, and have no placeholder such as ``<id>``."""
    for line in re.sub(r"\\\r?\n", " ", text).splitlines():
        if len(line) > LONGEST_LINE or not (match := _COMMAND.search(line)):
            continue
        *option, name = match[2].split()
        endings: tuple[str, ...] = (f"/{name.removeprefix('./')}",)
        if option:
            endings = tuple(f"/{name.replace('.', '/')}{end}" for end in (".py", "/__main__.py"))
        file = next((each for each in files if f"/{each.as_posix()}".endswith(endings)), None)
        with suppress(ValueError):  # a quote is not closed
            words, env = shlex.split(match[3].partition(" >")[0]), shlex.split(match[1])
            if file and all(map(_PLAIN.fullmatch, words + env)):
                words = [part for each in words for part in each.split("=", each.startswith("--"))]
                program = ("-m", name) if option else (file.as_posix(),)
                yield ShownCommand(
                    file, program, tuple(words), tuple(tuple(each.split("=", 1)) for each in env)
                )


def line_like(first: ShownCommand, second: ShownCommand | None, server: int, size: int) -> ProcessLine:
    """Turn the first server's command into another's. What the ``second`` has at the same place stays as it is."""
    values = [*first.words, *(value for _, value in first.env)]
    names = ["", *first.words][: len(first.words)] + [name for name, _ in first.env]
    others = [*second.words, *(value for _, value in second.env)] if second else []
    fixed = set()
    for place, (name, value) in enumerate(zip(names, values, strict=True)):
        is_setting = (name.startswith("-") or place >= len(first.words)) and meaning_of(name) is None
        if value.startswith("-") or (others[place] == value if len(others) == len(values) else is_setting):
            fixed.add(place)
    numbering = _Numbering([value for place, value in enumerate(values) if place not in fixed], server, size)

    def word_at(place: int) -> str:
        if "," in values[place] and _shape(values[place]) != values[place]:
            return ",".join(numbering.listed(values[place].split(",")))
        if meaning_of(names[place]) is Meaning.SIZE and values[place].isdecimal():
            return str(size)
        return values[place] if place in fixed else numbering.own(values[place])

    argv = [*first.program]
    for _, group in groupby(range(len(first.words)), lambda place: _shape(values[place])):
        places = list(group)
        items = [values[place] for place in places]
        is_named_list = meaning_of(names[places[0]]) is Meaning.PEERS
        if len(items) < (2 if is_named_list or _PORT.search(items[0]) else 3) or items[0].startswith("-"):
            argv += map(word_at, places)
            continue
        # In `node.py 8001 8002 8003`, only the order tells a server which one it is.
        is_only_sign = fixed.union(places) >= set(range(len(values)))
        if (
            is_only_sign
            or items[0] in items[1:]
            or (second and places[0] not in fixed and numbering.is_own(items[0]))
        ):
            argv.append(numbering.own(items.pop(0)))
        argv += numbering.listed(items)
    env = tuple((names[place], word_at(place)) for place in range(len(first.words), len(values)))
    return ProcessLine(f"server{server}", tuple(argv), env)


def _shape(word: str) -> str:
    return _ID.sub("#", _PORT.sub("####", _IP.sub("host", word)))


class _Numbering:
    """Counts up the ids and ports in a word. All servers move to one host, with ports in a row."""

    def __init__(self, values: list[str], server: int, size: int) -> None:
        singles = " ".join(each for each in values if "," not in each)
        self._server, self._size = server, size
        self._own_ports = [int(each) for each in _PORT.findall(singles)]
        self._first_id = next(iter(_ID.findall(singles)), "")
        self._first_port = next(iter(self._own_ports), 0)

    def is_own(self, item: str) -> bool:
        if (found := _ID.search(item)) and self._first_id:
            return found[0] == self._first_id
        is_here = "127.0.0.1" in item or not _IP.search(item)
        return not self._own_ports or (is_here and str(self._first_port) in _PORT.findall(item))

    def own(self, word: str) -> str:
        return _counted(word, self._server, "", 0)

    def listed(self, items: list[str]) -> list[str]:
        if port := _PORT.search(items[0]):  # a server may have a second port, for its clients
            shown = int(port[0])
            self._first_port = next(
                (own for own in self._own_ports if abs(shown - own) < NEAR_PORTS), self._first_port or shown
            )
        servers = [server for server in range(self._size) if server != self._server or self.is_own(items[0])]
        return [_counted(items[0], server, self._first_id, self._first_port) for server in servers]


def _counted(word: str, server: int, first_id: str, first_port: int) -> str:
    def count_up(match: re.Match[str]) -> str:
        if len(match[0]) > 1:
            return str((first_port or int(match[0])) + server)
        first = first_id or match[0]
        return str(int(first) + server) if first.isdecimal() else chr(ord("A") + server)

    return re.sub(f"{_PORT.pattern}|{_ID.pattern}", count_up, _IP.sub("127.0.0.1", word))
