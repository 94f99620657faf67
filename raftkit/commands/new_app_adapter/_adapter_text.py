"""The text of an adapter. Words of the project get into it only as literals, or as names that were checked."""

import json
import re
import zlib
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field

from raftkit.commands.new_app_adapter._procfile import Procfile

_HEAD = (
    '"""Connects this project\'s Raft to raftkit. `raftkit docs library#apps` says what else can be set."""'
)
_STAMP = "# `raftkit new --adapter` writes this file again, unless you have changed it ({:08x}).\n"
_NO_CLIENT = """\
# To do: add a line `client:` to the Procfile, or send here what a client would.
raise NotImplementedError("the tests from 2B on need a line `client:` in the Procfile")"""


def quoted(text: str) -> str:
    """Return a text as a literal of Python."""
    return json.dumps(text) if text.isascii() and '"' not in text else repr(text)


@dataclass(frozen=True, slots=True)
class AdapterDraft:
    """What is known about an app.

    Attributes:
        addresses: Empty until the servers have listened.
        getters: By their names, the expressions that they return.
        submit: The body of that method, if there is one.
        doubt: What is left to do for the servers to start.
    """

    procfile: Procfile
    addresses: tuple[str, ...] = ()
    getters: Mapping[str, str] = field(default_factory=dict)
    submit: str = ""
    clock_factor: int = 1
    doubt: str = ""

    @property
    def text(self) -> str:
        """The whole file."""
        servers = self.procfile.servers
        members = [f"    cluster_size = {len(servers)}"]
        if self.clock_factor > 1:
            members[0] += f"\n    # Its timers are slow: test it with --clock-factor {self.clock_factor}."
        argv = _by_server(f"[{', '.join(map(quoted, line.argv))}]" for line in servers)
        members.append(_method("argv(self)", f"# To do: {self.doubt}\n{argv}" if self.doubt else argv))
        if any(line.env for line in servers):
            members.append(_method("env(self)", _by_server(_dictionary(line.env) for line in servers)))
        if self.addresses:
            members.append(
                _method("address(self, i)", f"return [{', '.join(map(quoted, self.addresses))}][i]")
            )
        members.append(_method("submit(self, word)", self.submit or _NO_CLIENT))
        members += [_method(f"{name}(self)", f"return {value}") for name, value in self.getters.items()]
        imports = "import json\nimport socket\n\n" if "socket.socket(" in self.submit else ""
        imports += "from raftkit.contract.app_adapter import AppAdapter"
        return _stamped(f"{_HEAD}\n\n{imports}\n\n\nclass Raft(AppAdapter):\n" + "\n\n".join(members) + "\n")


def is_as_written(text: str) -> bool:
    """Whether raftkit has written an adapter, and nobody has changed it since."""
    return text == _stamped(re.sub(r"\A.*\n", "", text))


def _stamped(text: str) -> str:
    return _STAMP.format(zlib.crc32(text.encode(errors="replace"))) + text


def _dictionary(pairs: Iterable[tuple[str, str]]) -> str:
    return "{" + ", ".join(f"{quoted(name)}: {quoted(value)}" for name, value in pairs) + "}"


def _by_server(values: Iterable[str]) -> str:
    return "return [\n" + "".join(f"    {value},\n" for value in values) + "][self.me]"


def _method(signature: str, body: str) -> str:
    return f"    def {signature}:" + "".join(f"\n        {line}" for line in body.split("\n"))
