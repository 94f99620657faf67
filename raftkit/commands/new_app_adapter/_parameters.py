"""Drafts command lines from the options, arguments and environment variables that an app's code asks for."""

import ast
import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from enum import Enum
from itertools import product
from typing import NamedTuple
from warnings import catch_warnings

from raftkit.commands.new_app_adapter._procfile import ProcessLine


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
