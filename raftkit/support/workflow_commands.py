"""The lines by which a program gives commands to GitHub Actions, and how a lab is kept from printing them.

GitHub's runner reads standard output and standard error. It obeys ``::name::`` at the beginning of a line, also after
white space, and the older ``##[name]`` anywhere in a line (``ActionCommand.cs`` in actions/runner).

raftkit does not rely on ``::stop-commands::``. The runner does not keep the order between the two streams, and the line
would end up in the output of ``raftkit logs > file``.
"""

import os
import re

_COMMAND_START = re.compile(r"(?:^|(?<=[\r\n]))[^\S\r\n]*:(?=:)|##(?=\[)")
_MESSAGE_ESCAPES = str.maketrans({"%": "%25", "\r": "%0D", "\n": "%0A"})
_PROPERTY_ESCAPES = _MESSAGE_ESCAPES | str.maketrans({":": "%3A", ",": "%2C"})


def is_github_actions() -> bool:
    """Whether this process is part of a step of a workflow."""
    return os.environ.get("GITHUB_ACTIONS") == "true"


def escape_commands(text: str) -> str:
    """On GitHub Actions, put a space into whatever could begin a command: ``: :error::`` and ``## [error]``."""
    return _COMMAND_START.sub(r"\g<0> ", text) if is_github_actions() else text


def escape_commands_in_json(data: bytes) -> bytes:
    """Do the same for JSON, without changing its value. No line of JSON begins with a colon."""
    return data.replace(b"##[", rb"##\u005b") if is_github_actions() else data


def workflow_command(name: str, message: str, **properties: str) -> str:
    """Return a line such as ``::error file=raft.go,line=7::message``."""
    pairs = ",".join(f"{key}={value.translate(_PROPERTY_ESCAPES)}" for key, value in properties.items())
    return f"::{name} {pairs}::{escape_commands(message).translate(_MESSAGE_ESCAPES)}"
