"""HTTP messages for all packages: as requests and replies of the network, as fields for the trace, and as bytes."""

import re
import xmlrpc.client
from collections.abc import Iterable
from contextlib import suppress
from http.client import responses
from typing import Any
from urllib.parse import parse_qsl

import msgspec

from raftkit.support.payloads import LARGEST_MESSAGE, plain_data
from raftkit.support.text import shorten
from raftkit.worlds.app._network import DROPPED, AppCall, AppReply, AppRequest, Served
from raftkit.worlds.app._server import AppServer

Headers = Iterable[tuple[str, str]]
CLIENT = ("127.0.0.1", 40000)
"""The address from which each request seems to come."""
LONGEST_TEXT = 200
_NOT_CARRIED = frozenset({
    "accept", "accept-encoding", "connection", "content-length", "date", "host", "keep-alive", "server",
    "transfer-encoding", "user-agent",
})  # fmt: skip
"""The packages add these. They name real times and versions, and would count as the Raft's own bytes."""
_XML_METHOD = re.compile(rb"<\?xml[^<]*<methodCall>\s*<methodName>(?:\w+\.)*(\w+)<")
_XML_RPC = re.compile(rb"<\?xml[^<]*<method(?:Call|Response)>")
_NUMBER = re.compile(r"-?\d{1,18}", re.ASCII)


def send(server: AppServer, address: str, verb: str, path: str, headers: Headers, body: bytes) -> AppCall:
    """Send a request. Its fields may be in its query, too."""
    headers = list(headers)
    request = AppRequest(verb, path, _carried(headers), body)
    request.headers[:0] = [("host", value) for name, value in headers if name.lower() == "host"]
    fields = _fields(request.headers, body)
    if "?" in path and type(fields) is dict:
        fields = _form(path.partition("?")[2]) | fields
    method = _XML_METHOD.match(body)
    return server.network.call(address, request, fields, method[1].decode() if method else "")


def served(status: int, headers: Headers, body: bytes) -> Served:
    """Return a handler's reply. A page of an error is shown only by its status."""
    reply = AppReply(status, _carried(headers), body)
    fields = _fields(reply.headers, body)
    return reply, fields if status < 400 or type(fields) is dict else {"error": f"HTTP {status}"}


def all_headers(message: AppRequest | AppReply) -> list[tuple[str, str]]:
    """Return the headers that the receiver of a message gets."""
    return [*message.headers, ("content-length", str(len(message.body)))]


def _carried(headers: Headers) -> list[tuple[str, str]]:
    return [(name.lower(), value) for name, value in headers if name.lower() not in _NOT_CARRIED]


def _fields(headers: list[tuple[str, str]], body: bytes) -> Any:
    with suppress(msgspec.DecodeError, UnicodeError, RecursionError):
        return msgspec.json.decode(body or b"{}")
    if _XML_RPC.match(body) and len(body) <= LARGEST_MESSAGE:
        with suppress(Exception):  # a Fault, or XML that is damaged
            values = plain_data(xmlrpc.client.loads(body, use_builtin_types=True)[0])
            if len(values) != 1:
                return {f"arg{i}": each for i, each in enumerate(values)}
            return _fields([], values[0].encode()) if type(values[0]) is str else values[0]
    text = body.decode(errors="replace")
    if "urlencoded" in dict(headers).get("content-type", ""):
        return _form(text)
    return shorten(text, LONGEST_TEXT)


def _form(text: str) -> dict[str, int | str]:
    return {name: int(value) if _NUMBER.fullmatch(value) else value for name, value in parse_qsl(text)}


# -- for packages that read and write the bytes of a connection ----------------------


def to_bytes(message: AppRequest | AppReply) -> bytes:
    """Write a message as the only one of its connection."""
    if isinstance(message, AppRequest):
        first = f"{message.verb} {message.path} HTTP/1.1"
    else:
        first = f"HTTP/1.1 {message.status} {responses.get(message.status, '')}"
    lines = [
        first,
        *(f"{name}: {value}" for name, value in all_headers(message)),
        "connection: close",
        "",
        "",
    ]
    return "\r\n".join(lines).encode("latin-1") + message.body


def send_if_whole(server: AppServer, address: str, data: bytes) -> AppCall | None:
    """Send what a client has written; None if more of its request is to come."""
    if (parts := split_message(data)) is None:
        return None
    (verb, path, *_), headers, body = parts
    return send(server, address, verb, path, headers, body)


def served_bytes(data: bytes) -> Served:
    """Return the reply that a server has written before it closed the connection."""
    match split_message(data):
        case [_, status, *_], headers, body if status.isdecimal():
            return served(int(status), headers, body)
    return AppReply(DROPPED), {"error": "connection closed without a reply"}


def is_whole_reply(request: AppRequest, data: bytes) -> bool:
    """Whether a client knows that a reply has ended, while its connection is still open (RFC 9112, §6.3)."""
    match split_message(data):
        case [_, status, *_], headers, _:
            has_no_body = request.verb == "HEAD" or status in ("204", "304")
            return has_no_body or any(name in ("content-length", "transfer-encoding") for name, _ in headers)
    return False


def split_message(data: bytes) -> tuple[list[str], list[tuple[str, str]], bytes] | None:
    """Return the words of the first line, the headers and the body; None if the message is not whole."""
    head, gap, body = data.partition(b"\r\n\r\n")
    first, *lines = head.decode("latin-1").split("\r\n")
    headers = [(name.lower(), value.strip()) for name, _, value in (line.partition(":") for line in lines)]
    named = dict(headers)
    try:
        length = int(named.get("content-length", len(body)))
        whole = _joined_chunks(body) if "transfer-encoding" in named else body[:length]
    except ValueError:
        return None
    return (first.split(), headers, whole) if gap and len(body) >= length else None


def _joined_chunks(data: bytes) -> bytes:
    """Raises ``ValueError`` if the last chunk is missing."""
    chunks, start = [], 0
    while (size := int(data[start : (end := data.index(b"\r\n", start))], 16)) > 0:
        chunks.append(data[end + 2 : end + 2 + size])
        start = end + size + 4
    return b"".join(chunks)
