"""The text of an adapter. Words of the project get into it only as literals, or as names that were checked."""

import json
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

from raftkit.commands.new_app_adapter._procfile import ProcessLine, Procfile
from raftkit.commands.new_app_adapter._shell_words import split_at_variables
from raftkit.support.output_files import APP_ADAPTER, may_replace

_HEAD = '"""Connects this project\'s Raft to raftkit. `raftkit docs apps` says what else can be set."""'

_NO_CLIENT = """\
# To do: add a line `client:` to the Procfile, or send here what a client would.
raise NotImplementedError("the tests from 2B on need a line `client:` in the Procfile")"""


def quoted(text: str) -> str:
    """Return a text as a literal of Python."""
    return json.dumps(text) if text.isascii() and '"' not in text else repr(text)


def f_string(parts: Sequence[tuple[str, bool]]) -> str:
    """Return an expression for a text. Each part says whether it is an expression, which must have no quotes."""
    if not any(is_expression for _, is_expression in parts):
        return quoted("".join(part for part, _ in parts))
    template = "".join(
        f"{{{part}}}" if is_expression else part.replace("{", "{{").replace("}", "}}")
        for part, is_expression in parts
    )
    return f"f{quoted(template)}"


def dictionary(pairs: Iterable[tuple[str, str]]) -> str:
    """Return a dictionary with these names and expressions."""
    return "{" + ", ".join(f"{quoted(name)}: {value}" for name, value in pairs) + "}"


class StartExpressions(NamedTuple):
    """What the methods of these names return."""

    argv: str
    env: str
    address: str


@dataclass(frozen=True, slots=True)
class AdapterDraft:
    """What is known about an app.

    Attributes:
        addresses: Empty until the servers have listened.
        hosts: For each host that comes from ``.env``, the expression that reads it there.
        getters: By their names, the expressions that they return.
        submit: The body of that method, if there is one.
        doubt: What is left to do for the servers to start.
        any_size: How a server starts in a cluster of any size, if a trial has confirmed that.
    """

    procfile: Procfile
    addresses: tuple[str, ...] = ()
    hosts: Mapping[str, str] = field(default_factory=dict)
    getters: Mapping[str, str] = field(default_factory=dict)
    submit: str = ""
    clock_factor: int = 1
    doubt: str = ""
    any_size: StartExpressions | None = None

    @property
    def text(self) -> str:
        """The whole file."""
        servers = self.procfile.servers
        start = self.any_size or self._fixed_start()
        members = [] if self.any_size else [f"    cluster_size = {len(servers)}"]
        if self.clock_factor > 1:
            members.append(f"    # Its timers are slow: test it with --clock-factor {self.clock_factor}.")
        argv = f"return {start.argv}"
        members.append(_method("argv(self)", f"# To do: {self.doubt}\n{argv}" if self.doubt else argv))
        if any(line.env or line.port for line in servers):
            members.append(_method("env(self)", f"return {start.env}"))
        if self.addresses:
            members.append(_method("address(self, i)", f"return {start.address}"))
        members.append(_method("submit(self, word)", self.submit or _NO_CLIENT))
        members += [_method(f"{name}(self)", f"return {value}") for name, value in self.getters.items()]
        modules = ["json", "socket"] if "socket.socket(" in self.submit else []
        if "re.findall(" in start.address:
            modules.append("re")
        imports = "".join(f"import {module}\n" for module in sorted(modules))
        imports += "\n" if modules else ""
        imports += "from raftkit.contract.app_adapter import AppAdapter"
        return _stamped(f"{_HEAD}\n\n{imports}\n\n\nclass Raft(AppAdapter):\n" + "\n\n".join(members) + "\n")

    def _fixed_start(self) -> StartExpressions:
        argvs, envs = [], []
        for line in self.procfile.servers:
            argvs.append(_arguments(line))
            env = {"PORT": quoted(str(line.port))} if line.port else {}
            env |= {name: _with_dotenv(value, line) for name, value in line.env}
            envs.append(dictionary(env.items()))
        env_by_server = _by_server(envs)
        if any(line.port and line.variables for line in self.procfile.servers):
            env_by_server = f"self.dotenv_values() | {env_by_server}"
        addresses = ", ".join(map(self._address, self.addresses))
        return StartExpressions(_by_server(argvs), env_by_server, f"[{addresses}][i]")

    def _address(self, address: str) -> str:
        host, _, port = address.rpartition(":")
        return f'{self.hosts[host]} + ":{port}"' if host in self.hosts else quoted(address)


def is_replaceable(file: Path) -> bool:
    """Whether nothing of the user's is lost if raftkit writes an adapter there."""
    # The project may be a stranger's, and its link may lead to any other folder.
    return not file.is_symlink() and may_replace(file, APP_ADAPTER)


def _stamped(text: str) -> str:
    return APP_ADAPTER.sign(text.encode(errors="replace")).decode()


def _arguments(line: ProcessLine) -> str:
    expressions = [_with_dotenv(word, line) for word in line.argv]
    for position, skipped in line.splits:
        value = expressions[position]
        words = f"({value}).split()" if " + " in value else f"{value}.split()"
        expressions[position] = f"*{words}[{skipped}:]" if skipped else f"*{words}"
    return f"[{', '.join(expressions)}]"


def _with_dotenv(word: str, line: ProcessLine) -> str:
    """Return an expression for a word of a line, which reads its variables from ``.env``."""
    parts = split_at_variables(word, line.variables)
    return " + ".join(f"self.dotenv({quoted(part)})" if is_name else quoted(part) for part, is_name in parts)


def _by_server(values: Iterable[str]) -> str:
    return "[\n" + "".join(f"    {value},\n" for value in values) + "][self.me]"


def _method(signature: str, body: str) -> str:
    return f"    def {signature}:" + "".join(f"\n        {line}" for line in body.split("\n"))
