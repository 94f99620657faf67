"""Writes the body of ``submit``: from the Procfile's line ``client``, or else by a guess from the project's source."""

import keyword
import re
from collections.abc import Iterator, Sequence

from raftkit.commands.new_app_adapter._adapter_text import f_string, quoted
from raftkit.commands.new_app_adapter._curl import read_curl
from raftkit.commands.new_app_adapter._procfile import ProcessLine
from raftkit.commands.new_app_adapter._shell_words import CLIENT_VARIABLES, split_at_variables

MOST_CANDIDATES = 3
_RPC = re.compile(r"\brpc\s+(\w+)\s*\(\s*([\w.]+)\s*\)")
_ROUTE = re.compile(r"""(?:[._](post|put|route)\(|path ==)\s*["'](/[\w/<>{}:.-]*)["']""")
_MESSAGE_TYPE = re.compile(r"""(?:==|case|"type":) *["'](\w+)["']|def (?:on|handle)_(\w+)""")
_OF_CLIENTS = re.compile("client|command|put|set|submit|propose|write|kv|key", re.IGNORECASE)
_BY_SOCKET = """\
host, port = self.address(self.me).split(":")
with socket.socket(type=socket.{kind}) as client:
    client.connect((host, int(port)))
    client.sendall(json.dumps({{"type": "{name}", {fields}}}).encode() + b"\\n")
    client.recv(4096)"""
_LOCAL_NAMES = {"WORD": "word", "SERVER_HOST": "host", "SERVER_PORT": "port"}


def submit_for(client: ProcessLine, client_ports: Sequence[int] = ()) -> str:
    """Return a body that runs the client. Without ``client_ports``, it calls the port that the peers call."""
    lines = ['host, port = self.address(self.me).rsplit(":", 1)']
    if client_ports:
        lines.append(f"port = {list(client_ports)}[self.me]")
    if client.argv[0] == "curl":  # raftkit tries each port of HTTP by itself
        method, path, body, headers = read_curl(client.argv)
        pairs = ", ".join(f"{quoted(name)}: {_filled(value)}" for name, value in headers.items())
        call = f"self.http({quoted(method)}, {_filled(path)}, {_filled(body)}, {{{pairs}}})"
        return "\n".join([*lines, call]) if re.search(r"\b(?:host|port)[},]", call) else call
    env = [f"{quoted(name)}: {local}" for name, local in _LOCAL_NAMES.items()]
    env += [f"{quoted(name)}: {_filled(value)}" for name, value in client.env]
    typed = f", input={_filled(client.typed)}" if client.typed else ""
    lines.append(f"env = {{{', '.join(env)}}}")
    lines.append(f"self.run_client([{', '.join(map(_filled, client.argv))}]{typed}, env=env)")
    return "\n".join(lines)


def _filled(text: str) -> str:
    """Return an expression for a text with the client's variables."""
    parts = split_at_variables(text, CLIENT_VARIABLES)
    first, is_first_a_name = parts[0]
    if len(parts) == 1 and is_first_a_name:
        return _LOCAL_NAMES[first]
    return f_string([(_LOCAL_NAMES[part] if is_name else part, is_name) for part, is_name in parts])


def submit_candidates(source: str, protos: str, transports: list[str]) -> list[str]:
    """Return guessed bodies, the likeliest first."""
    keys = [
        each
        for each in ("key", "value", "command", "cmd")
        if re.search(rf"""["']{each}["']|  {each}: """, source)
    ]
    fields = ", ".join(f'"{key}": word' for key in keys or ["value"])
    found = dict(_grpc_calls(protos))
    for verb, path in _ROUTE.findall(source):
        filled = re.sub("[<{][^/]*[>}]", "k", path)
        found[path] = f'self.http("{"PUT" if verb == "put" else "POST"}", "{filled}", {{{fields}}})'
    if "sockets" in transports:
        kind = "SOCK_DGRAM" if "sendto(" in source else "SOCK_STREAM"
        for name in map("".join, _MESSAGE_TYPE.findall(source)):
            found[name] = _BY_SOCKET.format(kind=kind, name=name, fields=fields)
    return [found[name] for name in filter(_OF_CLIENTS.search, found)][:MOST_CANDIDATES]


def _grpc_calls(protos: str) -> Iterator[tuple[str, str]]:
    for method, request in _RPC.findall(protos):
        message = re.search(rf"message\s+{re.escape(request)}\s*{{([^}}]*)", protos)
        if fields := re.findall(r"\bstring\s+([a-zA-Z]\w*)", message[1]) if message else []:
            arguments = ", ".join(f"{name}=word" for name in fields if not keyword.iskeyword(name))
            yield method, f'self.grpc("{method}", {arguments})'
