"""Makes drafts from the options, arguments and environment variables that an app's code asks for."""

import ast
import re
from collections.abc import Iterator
from contextlib import suppress
from enum import Enum
from itertools import product
from typing import NamedTuple
from warnings import catch_warnings

from raftkit.commands.new_app_adapter._draft import AdapterDraft, counted, for_each, quoted
from raftkit.contract.app_adapter import FIRST_PORT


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
    return found + [by_position[position] for position in sorted(by_position)]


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


def drafts_from(
    program: tuple[str, ...], parameters: list[AppParameter], source: str
) -> Iterator[AdapterDraft]:
    """Yield a draft for each usual way to name servers and to list peers."""
    named = re.search(r"""["']((?:node|server|n|s)[_-]?)([01])["']""", source, re.IGNORECASE)
    ids = [(named[1], int(named[2]))] if named else []
    peers = ("ADDRESS", "http://ADDRESS", "{PORT}", "ID:ADDRESS", "ID=ADDRESS", "ID", "ID:{PORT}")
    for peer, (prefix, first) in product(peers, [*ids, ("", 0), ("", 1)]):
        item = peer.replace("ADDRESS", "{self.address(i)}").replace("PORT", counted(FIRST_PORT, "i"))
        item = (
            "self.address(i)"
            if peer == "ADDRESS"
            else 'f"' + item.replace("ID", f"{prefix}{{{counted(first, 'i')}}}") + '"'
        )
        own_id = f'f"{prefix}{{{counted(first, "self.me")}}}"' if prefix else counted(first, "self.me")
        yield _draft(program, parameters, own_id, item)


def _draft(program: tuple[str, ...], parameters: list[AppParameter], own_id: str, peer: str) -> AdapterDraft:
    argv, env, port = list(program), {}, FIRST_PORT
    has_own_address = any(meaning_of(each.name) in (Meaning.PORT, Meaning.ADDRESS) for each in parameters)
    for each in parameters:
        meaning = meaning_of(each.name)
        if meaning in (None, Meaning.FOLDER, Meaning.HOST) and not each.is_required:
            continue
        is_without_me = re.search("peer|other|neighbo", each.name.lower()) and (
            has_own_address or "address" not in peer
        )
        value = {
            Meaning.SIZE: "len(self.servers)",
            Meaning.PEERS: for_each(
                peer, "self.others" if is_without_me else "self.servers", None if each.is_list else ","
            ),
            Meaning.PORT: counted(port, "self.me"),
            Meaning.ADDRESS: "self.address(self.me)",
            Meaning.HOST: '"127.0.0.1"',
            Meaning.ID: own_id,
            Meaning.FOLDER: '"data"',
            None: quoted(each.name.lstrip("-").upper()),
        }[meaning]
        port += 1_000 * (meaning is Meaning.PORT)  # a second one is for clients
        if each.is_variable:
            env[each.name] = value
        else:
            argv += [quoted(each.flag), value] if each.flag else [value]
    return AdapterDraft(tuple(argv), tuple(env.items()))
