"""Finds the command lines that a project shows, and makes those of all servers from that of the first.

``python node.py n1 8001 n2:8002,n3:8003`` has an id that counts from 1, a port, and a list of the other servers.

Command lines are also drafted from the options, arguments and environment variables that an app's code asks for. Lines
that count up, as with the ports 5000, 5001 and 5002, are written as expressions for any number of servers.
"""

import ast
import re
import shlex
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass
from enum import Enum
from itertools import groupby, product
from pathlib import Path
from typing import NamedTuple
from warnings import catch_warnings

from raftkit.commands.new_app_adapter._adapter_text import StartExpressions, dictionary, f_string
from raftkit.commands.new_app_adapter._procfile import ProcessLine
from raftkit.commands.new_app_adapter._shell_words import split_at_variables

LONGEST_LINE = 1_000
NEAR_PORTS = 10
_COMMAND = re.compile(
    r"((?:\b[A-Z_]+=\S+ +)*)\b(?:python[\d.]*|py) +(?:-u +)?(-m +[\w.]+|[\w./-]+\.py)([^`#&|;]*)"
)
_PLAIN = re.compile(r"[\w.:/=@,-]+", re.ASCII)
_IP = re.compile(r"\b(?!0\.0\.0\.0)\d+\.\d+\.\d+\.\d+\b")
_PORT = re.compile(r"(?<![\w.])\d{4,5}(?![\w.])")
_ID = re.compile(r"(?<![\d.])\d(?!\d|\.\d)|(?<![A-Za-z])[A-G](?![A-Za-z\d])")
_COUNTER = re.compile(r"([0-9]{1,9}|(?<![A-Za-z])[A-Z](?![A-Za-z]))")
_QUORUM = re.compile("quorum|majority", re.IGNORECASE)
_SIZE = "len(self.servers)"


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


class Meaning(Enum):
    """What a parameter may stand for, with the names that say so. The first that fits counts."""

    OTHER = r"time|interval|level|file|config|_ms$"
    SIZE = r"(?:^n|num|number|total)_(?:of_)?(?:nodes|servers)|cluster_size|node_count"
    PEERS = r"peer|other|neighbo|cluster|members|nodes|servers|replicas|addresses|ports"
    PORT = r"(?:^|_)port"
    ADDRESS = r"addr|listen|bind"
    HOST = r"host|(?:^|_)ip$"
    ID = r"id$|^me$|name$|index$|^node$|rank|num(?:ber)?$"
    FOLDER = r"dir|folder|storage"


class AppParameter(NamedTuple):
    """An option with its ``flag``, a variable of the environment, or else an argument."""

    name: str
    flag: str = ""
    is_variable: bool = False
    is_required: bool = False
    is_list: bool = False


def meaning_of(name: str) -> Meaning | None:
    """Guess what ``--node-id`` or ``PEERS`` stands for. Only a trial confirms it."""
    plain = name.lstrip("-").replace("-", "_").lower()
    meaning = next((each for each in Meaning if re.search(each.value, plain)), None)
    return None if meaning is Meaning.OTHER else meaning


def parameters_in(text: str) -> list[AppParameter]:
    """Return what a file reads by argparse, click, ``sys.argv`` and ``os.environ``."""
    found: list[AppParameter] = []
    by_position: dict[int, AppParameter] = {}
    with suppress(SyntaxError, ValueError, RecursionError, MemoryError), catch_warnings(action="ignore"):
        for node in sorted(ast.walk(ast.parse(text)), key=lambda each: getattr(each, "lineno", 0)):
            found += _declared(node)
            by_position = dict(_from_argv(node)) | by_position
    found += [by_position[position] for position in sorted(by_position)]
    return [parameter for parameter in found if _is_usable(parameter)]


def _is_usable(parameter: AppParameter) -> bool:
    """Its name must fit on a line of a Procfile."""
    return (
        parameter.name.isidentifier()
        if parameter.is_variable
        else (parameter.name + parameter.flag).isprintable()
    )


def _declared(node: ast.AST) -> Iterator[AppParameter]:
    match node:
        case ast.Call(ast.Attribute(attr="add_argument" | "option" | "argument"), args, keywords):
            names = [str(each.value) for each in args if isinstance(each, ast.Constant)]
            options = {each.arg: ast.unparse(each.value) for each in keywords}
            if names and "store_" not in options.get("action", ""):
                flags = [each for each in names if each.startswith("-")]
                is_required = options.get("required") == "True" or not (flags or "default" in options)
                is_list = options.get("nargs") in ("'*'", "'+'", "-1")
                yield AppParameter(
                    max(names, key=len), max(flags, key=len, default=""), False, is_required, is_list
                )
        case ast.Call(reader, [ast.Constant(str(name)), *_]) | ast.Subscript(reader, ast.Constant(str(name))):
            if ast.unparse(reader).endswith(("environ", "environ.get", "getenv")):
                yield AppParameter(name, is_variable=True, is_required=isinstance(node, ast.Subscript))


def _from_argv(node: ast.AST) -> Iterator[tuple[int, AppParameter]]:
    """An argument is named by the variable that takes it, as in ``port = int(sys.argv[2])``."""
    match node:
        case ast.Assign([ast.Tuple(targets)], ast.Tuple(values)):
            pairs = list(zip(targets, values, strict=False))
        case ast.Assign([target], value) | ast.For(target, value):
            pairs = [(target, value)]
        case ast.Expr(ast.Call() as value):
            pairs = [(ast.Name("argument"), value)]
        case _:
            return
    for target, value in pairs:
        for position, colon in re.findall(r"argv\[([1-9])(:?)\]", ast.unparse(value)):
            name = ast.unparse(target)
            if colon and meaning_of(name) is not Meaning.PEERS:
                name = "peers"
            elif position == "1" and meaning_of(name) is None:
                name = "id"
            yield int(position), AppParameter(name, is_required=True, is_list=bool(colon))


class Spelling(NamedTuple):
    """How an app names its servers, as in ``node1``, and how it lists a peer, as in ``{id}={address}``."""

    prefix: str
    first_id: int
    peer: str


def spellings_for(source: str) -> list[Spelling]:
    """Return the usual spellings, the likeliest first."""
    named = re.search(r"""["']((?:node|server|n|s)[_-]?)([01])["']""", source, re.IGNORECASE)
    ids = [(named[1], int(named[2]))] if named else []
    peers = (
        "{address}",
        "http://{address}",
        "{port}",
        "{id}:{address}",
        "{id}={address}",
        "{id}",
        "{id}:{port}",
    )
    return [Spelling(*first, peer) for peer, first in product(peers, [*ids, ("", 0), ("", 1)])]


def line_for(
    program: tuple[str, ...],
    parameters: list[AppParameter],
    spelling: Spelling,
    server: int,
    ports: Sequence[int],
) -> ProcessLine:
    """Return the command line of a server, with a value for each parameter that has a meaning or needs one."""
    ids = [f"{spelling.prefix}{spelling.first_id + number}" for number in range(len(ports))]
    addresses = [f"127.0.0.1:{port}" for port in ports]
    items = [
        spelling.peer.format(id=id, port=port, address=address)
        for id, port, address in zip(ids, ports, addresses, strict=True)
    ]
    argv, env, port = list(program), {}, ports[server]
    if program[0] == "uvicorn":
        argv += ["--port", str(port)]
    has_own_address = any(meaning_of(each.name) in (Meaning.PORT, Meaning.ADDRESS) for each in parameters)
    for parameter in parameters:
        meaning = meaning_of(parameter.name)
        if meaning in (None, Meaning.FOLDER, Meaning.HOST) and not parameter.is_required:
            continue
        is_without_me = re.search("peer|other|neighbo", parameter.name.lower()) and (
            has_own_address or "address" not in spelling.peer
        )
        peers = [item for number, item in enumerate(items) if number != server or not is_without_me]
        words = {
            Meaning.SIZE: [str(len(ports))],
            Meaning.PEERS: peers if parameter.is_list else [",".join(peers)],
            Meaning.PORT: [str(port)],
            Meaning.ADDRESS: [addresses[server]],
            Meaning.HOST: ["127.0.0.1"],
            Meaning.ID: [ids[server]],
            Meaning.FOLDER: ["data"],
            None: [parameter.name.lstrip("-").upper()],
        }[meaning]
        port += 1_000 * (meaning is Meaning.PORT)  # a second one is for clients
        if parameter.is_variable:
            env[parameter.name] = words[0]
        else:
            argv += [parameter.flag, *words] if parameter.flag else words
    return ProcessLine(f"server{server}", tuple(argv), tuple(env.items()))


class _IrregularError(Exception):
    """The words of the servers do not count up."""


def for_any_size(lines: Sequence[ProcessLine], addresses: Sequence[str]) -> StartExpressions | None:
    """Return None unless all words count up, and some tell the app which or how many servers there are."""
    if len({(len(line.argv), *dict(line.env)) for line in lines}) > 1:
        return None
    # A value of .env, or a quorum, may fit only this number of servers. More would then fail although the app is right.
    for line in lines:
        has_reference = any(is_name for _, is_name in split_at_variables(line.command, line.variables))
        if has_reference or _QUORUM.search(line.command):
            return None
    try:
        argv = _argv([line.argv for line in lines])
        env = {name: _word([dict(line.env)[name] for line in lines], name) for name, _ in lines[0].env}
        address = _counting(addresses, "i")
    except _IrregularError:
        return None
    if not any(re.search(r"self\.(?:servers|others)", word) for word in (*argv, *env.values())):
        # An argument has no name that could say so, but it may be the size. Only a trial confirms that.
        if f'"{len(lines)}"' not in argv:
            return None
        argv[argv.index(f'"{len(lines)}"')] = _SIZE
    return StartExpressions(f"[{', '.join(argv)}]", dictionary(env.items()), address)


def _argv(rows: Sequence[Sequence[str]]) -> list[str]:
    """Each row has the words of one server."""
    expressions: list[str] = []
    position = 0
    while position < len(rows[0]):
        for count in (len(rows), len(rows) - 1):
            if items := _listed([row[position : position + count] for row in rows]):
                expressions.append(f"*({items})")
                position += len(rows[0][position : position + count])
                break
        else:
            before = rows[0][position - 1] if position else ""
            expressions.append(_word([row[position] for row in rows], before))
            position += 1
    return expressions


def _word(words: Sequence[str], name: str) -> str:
    if items := _listed([word.split(",") for word in words]):
        return f'",".join({items})'
    if set(words) == {str(len(words))} and meaning_of(name) is Meaning.SIZE:
        return _SIZE
    return _counting(words, "self.me")


def _listed(rows: Sequence[Sequence[str]]) -> str | None:
    """Return a generator, if each server has an item for all servers, or for all others."""
    size = len(rows)
    has_all = len(rows[0]) == size
    items: set[tuple[int, str]] = set()
    for me, row in enumerate(rows):
        servers = [server for server in range(size) if has_all or server != me]
        if len(row) != len(servers):
            return None
        items.update(zip(servers, row, strict=True))
    words = [word for _, word in sorted(items)]
    if not len(words) == len(set(words)) == size:
        return None
    try:
        return f"{_counting(words, 'i')} for i in {'self.servers' if has_all else 'self.others'}"
    except _IrregularError:
        return None


def _counting(words: Sequence[str], server: str) -> str:
    """Return an expression that gives each server its word. The variable ``server`` has its number."""
    rows = [_COUNTER.split(word) for word in words]
    if len(set(map(len, rows))) > 1:
        raise _IrregularError
    parts = []
    for column in zip(*rows, strict=True):
        is_counter = len(set(column)) > 1
        parts.append((_counter(column, server) if is_counter else column[0], is_counter))
    return f_string(parts)


def _counter(column: tuple[str, ...], server: str) -> str:
    if all(map(_COUNTER.fullmatch, column)) and all(map(str.isdecimal, column)):
        first = int(column[0])
        step = int(column[1]) - first
        if step > 0 and column == tuple(str(first + step * number) for number in range(len(column))):
            steps = server if step == 1 else f"{step} * {server}"
            return f"{first} + {steps}" if first else steps
    elif column == tuple("ABCDEFGHI"[: len(column)]):
        return f"chr({ord('A')} + {server})"
    raise _IrregularError
