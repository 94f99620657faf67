"""An adapter that may fit, and its text. Words of the project get into that text only as literals or as a comment."""

import json
import re
from dataclasses import dataclass

from raftkit.contract.app_adapter import FIRST_PORT

LONGEST_NOTE = 300
_HEAD = (
    '"""Connects this project\'s Raft to raftkit. `raftkit docs library#apps` says what else can be set."""'
)


def quoted(text: str) -> str:
    """Return a text as a literal of Python."""
    return json.dumps(text) if text.isascii() else repr(text)


def counted(first: int, server: str, step: int = 1) -> str:
    """Return an expression such as ``5001 + self.me``."""
    return f"{first} + " * bool(first) + f"{step} * " * (step != 1) + server


def for_each(item: str, servers: str, separator: str | None) -> str:
    """Return an expression for an item of each server ``i``: as one word, or without a separator as several."""
    items = f"map(self.address, {servers})" if item == "self.address(i)" else f"{item} for i in {servers}"
    if separator is not None:
        return f"{quoted(separator)}.join({items})"
    return f"*{items}" if items.startswith("map") else f"*({items})"


@dataclass(frozen=True, slots=True)
class AdapterDraft:
    """The parts of an adapter, as Python's source.

    Attributes:
        host: That of server ``i``, as the inside of an f-string.
        start_note: What is left to do for the app to start, and ``submit_note`` for it to get a command.
    """

    argv: tuple[str, ...]
    env: tuple[tuple[str, str], ...] = ()
    host: str = "127.0.0.1"
    first_port: int = FIRST_PORT
    port_step: int = 1
    cluster_size: int | None = None
    submit: str = "raise NotImplementedError"
    start_note: str = "check this command line of one server; self.me is its number, from 0"
    submit_note: str = ""

    @property
    def names_the_servers(self) -> bool:
        """Whether the app is told how many servers there are."""
        return bool(re.search(r"self\.(?:servers|others)", str((self.argv, self.env))))

    @property
    def text(self) -> str:
        """The whole file."""
        members = [f"    cluster_size = {self.cluster_size}"] if self.cluster_size else []
        members.append(_method("argv(self)", f"return [{', '.join(self.argv)}]", self.start_note))
        if self.env:
            pairs = ", ".join(f"{quoted(name)}: {value}" for name, value in self.env)
            members.append(_method("env(self)", f"return {{{pairs}}}"))
        if (self.host, self.first_port, self.port_step) != ("127.0.0.1", FIRST_PORT, 1):
            port = (
                f"{{{counted(self.first_port, 'i', self.port_step)}}}" if self.port_step else self.first_port
            )
            members.append(_method("address(self, i)", f'return f"{self.host}:{port}"'))
        members.append(_method("submit(self, word)", self.submit, self.submit_note))
        imports = "import json\nimport socket\n\n" * ("socket." in self.submit)
        body = "\n\n".join(members)
        imports += "from raftkit.contract.app_adapter import AppAdapter"
        return f"{_HEAD}\n\n{imports}\n\n\nclass Raft(AppAdapter):\n{body}\n"


def _method(signature: str, body: str, note: str = "") -> str:
    note = "".join(filter(str.isprintable, " ".join(note.split())))[:LONGEST_NOTE]
    lines = [f"# To do: {note}"] * bool(note) + body.split("\n")
    return f"    def {signature}:" + "".join(f"\n        {line}" for line in lines)
