"""Reads a command of curl, which is the only client that many apps with HTTP have. curl itself is never run."""

import re
from typing import NamedTuple

from raftkit.commands.new_app_adapter._shell_words import LineMistake

_FOR_OUTPUT = re.compile(r"-[sSivfL]+|--silent|--location|--fail")
_FORM, _JSON = "application/x-www-form-urlencoded", "application/json"


class CurlRequest(NamedTuple):
    """A request, without its host."""

    method: str
    path: str
    body: str
    headers: dict[str, str]


def read_curl(words: list[str] | tuple[str, ...]) -> CurlRequest:
    """Return the request that a command sends.

    Raises:
        LineMistake: It has an unknown option, or not exactly one URL.
    """
    method, urls, data, headers = "", [], [], {}
    content_type = _FORM
    rest = iter(words[1:])
    for word in rest:
        if word.startswith("-X") or word == "--request":
            method = word.removeprefix("--request").removeprefix("-X") or next(rest, "")
        elif word in ("-H", "--header"):
            name, _, value = next(rest, "").partition(":")
            headers[name.strip().lower()] = value.strip()
        elif word in ("-d", "--data", "--data-raw", "--json"):
            data.append(next(rest, ""))
            content_type = _JSON if word == "--json" else content_type
        elif not word.startswith("-"):
            urls.append(word)
        elif not _FOR_OUTPUT.fullmatch(word):
            raise LineMistake(f"raftkit does not know curl's option {word}", "use only -X, -H, -d and --json")
    if len(urls) != 1 or any(part.startswith("@") for part in data):
        raise LineMistake(
            "curl needs one URL, and its data on this line",
            "write it as in `curl -X PUT $SERVER_HOST:$SERVER_PORT/kv/k -d value=$WORD`",
        )
    if data:
        headers.setdefault("content-type", content_type)
    path = "/" + re.sub(r"^\w+://", "", urls[0]).partition("/")[2]
    return CurlRequest(method or ("POST" if data else "GET"), path, "&".join(data), headers)
