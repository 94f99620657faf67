"""Guesses from a project's source what a client sends to add a command."""

import keyword
import re
from collections.abc import Iterator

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


def submit_candidates(source: str, protos: str, transports: list[str]) -> dict[str, str]:
    """Return bodies for ``submit``, the likeliest first, each by the name of its method, path or message."""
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
    return {name: found[name] for name in [*filter(_OF_CLIENTS.search, found)][:MOST_CANDIDATES]}


def _grpc_calls(protos: str) -> Iterator[tuple[str, str]]:
    for method, request in _RPC.findall(protos):
        message = re.search(rf"message\s+{re.escape(request)}\s*{{([^}}]*)", protos)
        if fields := re.findall(r"\bstring\s+([a-zA-Z]\w*)", message[1]) if message else []:
            arguments = ", ".join(f"{name}=word" for name in fields if not keyword.iskeyword(name))
            yield method, f'self.grpc("{method}", {arguments})'
