"""Writes a first adapter for an existing project, from what its source says. Nothing of the project runs."""

import importlib.util
import keyword
import re
import sys
from dataclasses import dataclass
from pathlib import Path

from raftkit.contract import app_files, imported_names, is_generated, transports_of
from raftkit.course.go.text import read_text
from raftkit.runner.python_imports import imported_files

_LISTENS = re.compile(
    r"grpc\.(?:aio\.)?server\(|uvicorn\.(?:run|Server)\(|\bapp\.run\(|run_app\(|TCPSite\(|serve_forever"
)
_MAIN = re.compile(r"^if __name__ *==", re.MULTILINE)
_ASGI_APP = re.compile(r"^(\w+)(?:: *\w+)? *= *(?:FastAPI|Starlette|create_app)\(", re.MULTILINE)
_RPC = re.compile(r"\brpc\s+(\w+)\s*\(\s*([\w.]+)\s*\)")
_ROUTE = re.compile(r"""[._](post|put|route)\(\s*["'](/[\w/<>{}:.-]*)["']""")
_OF_CLIENTS = re.compile("client|command|put|set|submit|propose|write|kv|key", re.IGNORECASE)
_TEMPLATE = '''\
"""Connects this project's Raft to raftkit. `raftkit docs library#apps` says what else can be set."""

from raftkit.contract.app_adapter import AppAdapter


class Raft(AppAdapter):
    def argv(self):
        # To do: the command line of one server. self.me is its number, from 0, and self.servers has all numbers.
        # self.address(0) is "127.0.0.1:5000", self.address(1) is "127.0.0.1:5001", and so on.
        return [{argv}]

    def submit(self, word):
        # To do: what a client sends to the leader to add a command. The word must get into the log unchanged.
        {submit}
'''


@dataclass(frozen=True, slots=True)
class NewAdapter:
    """An adapter's text, what its project speaks, and the imported modules that raftkit's environment lacks."""

    text: str
    transports: list[str]
    missing: list[str]


def adapter_for(project: Path) -> NewAdapter | None:
    """Return an adapter with raftkit's guesses; None if the project has neither gRPC nor HTTP."""
    if not (transports := transports_of(project)):
        return None
    texts = {file: read_text(file) for file in app_files(project)}
    main = max(texts, key=lambda file: _likeness_to_main(file, texts[file]))
    submit = _grpc_call(project) or _http_call(texts)
    submit = submit or (
        'self.grpc("METHOD", FIELD=word)' if "gRPC" in transports else _http_text("put", "/PATH")
    )
    text = _TEMPLATE.format(argv=_argv(main.relative_to(project), texts[main]), submit=submit)
    return NewAdapter(text, transports, _missing_modules(project, main, texts))


def _likeness_to_main(file: Path, text: str) -> tuple[bool, ...]:
    """A client has a ``__main__``, too, and the file with the server may have none."""
    is_named = file.stem.strip("_").endswith(("main", "node", "server", "app", "raft"))
    can_start = bool(_MAIN.search(text) or _ASGI_APP.search(text)) and "client" not in file.stem
    serves = bool(_LISTENS.search(text) or _ASGI_APP.search(text))
    return not is_generated(file), can_start and is_named, serves, can_start, is_named


def _argv(main: Path, text: str) -> str:
    if (app := _ASGI_APP.search(text)) and not _LISTENS.search(text) and "flask" not in text:
        name = f"{'.'.join(main.with_suffix('').parts)}:{app[1]}"
        return f'"uvicorn", {_quoted(name)}, "--port", 5000 + self.me'
    return f"{_quoted(main.as_posix())}, str(self.me), *map(self.address, self.servers)"


def _grpc_call(project: Path) -> str:
    protos = "\n".join(map(read_text, app_files(project, (".proto",))))
    for method, request in _RPC.findall(protos):
        message = re.search(rf"message\s+{re.escape(request)}\s*{{([^}}]*)", protos)
        fields = re.findall(r"\bstring\s+([a-zA-Z]\w*)", message[1]) if message else []
        if fields and _OF_CLIENTS.search(method):
            arguments = ", ".join(f"{name}=word" for name in fields if not keyword.iskeyword(name))
            return f'self.grpc("{method}", {arguments})'
    return ""


def _http_call(texts: dict[Path, str]) -> str:
    routes = (route for text in texts.values() for route in _ROUTE.findall(text))
    return next((_http_text(verb, path) for verb, path in routes if _OF_CLIENTS.search(path)), "")


def _http_text(verb: str, path: str) -> str:
    path = re.sub("[<{][^/]*[>}]", "k", path)
    return f'self.http("{"PUT" if verb == "put" else "POST"}", "{path}", {{"value": word}})'


def _quoted(text: str) -> str:
    return f'"{text}"' if re.fullmatch(r"[\w ./:-]*", text) else repr(text)


def _missing_modules(project: Path, main: Path, texts: dict[Path, str]) -> list[str]:
    used = imported_files(
        [main], [project, main.parent, project / "src"], lambda path: path.is_relative_to(project)
    )
    names = {name for file in used for name in imported_names(texts.get(file, "")) if name.isidentifier()}
    names |= {"uvicorn"} if "fastapi" in names else set()
    own = {part for file in texts for part in file.relative_to(project).with_suffix("").parts}
    others = sorted(names - own - sys.stdlib_module_names - {"__main__"})
    return [name for name in others if "_pb2" not in name and importlib.util.find_spec(name) is None]
