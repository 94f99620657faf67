"""Says how to run raftkit, and how to add a package, in the environment in which it is installed.

Messages spell commands in the usual way, as ``raftkit why`` or ``pip install numpy``, and results store them so: a
stored result may be read on another machine. But ``raftkit`` may not be on PATH, and after ``uv tool install`` or
``pipx install``, the shell's ``pip`` belongs to another environment. So a command is rewritten when it is printed::

    raftkit why         →  .venv/bin/raftkit why
    pip install numpy   →  uv pip install --python /home/me/.local/share/uv/tools/raftkit-lab/bin/python numpy

In a message, a command must begin a line, or follow a backtick, a parenthesis, a colon, a pipe or two spaces. Never
tell the user to install ``raftkit-lab[extra]``: it is not on PyPI. Name the package that is missing.
"""

import importlib.util
import os
import re
import shlex
import shutil
import site
import sys
import sysconfig
from collections.abc import Iterable
from pathlib import Path

SUBCOMMAND = (
    "(?:new|test|gotest|docs|doctor|why|logs|timeline|debug|replay|shrink|stress|chaos|explore|perf|grade|zoo|bisect"
    "|diff|export|linearizable|suites|runs(?=`|$| list| show| prune))"  # "raftkit runs the test again" is a sentence
)
_COMMAND = re.compile(
    rf"(?:^|(?<=[`(])|(?<=[ :|] ))(?:raftkit(?= {SUBCOMMAND}(?![\w:]))|dask(?= worker| scheduler)|pip install(?= ))"
    r"|(?<=`)raftkit$",  # the line was wrapped inside the command
    re.MULTILINE,
)


def pasteable(text: str) -> str:
    """Return the text with each command in the form that reaches this installation of raftkit."""
    return _COMMAND.sub(lambda found: _installer() if found[0] == "pip install" else program(found[0]), text)


def program(name: str) -> str:
    """Return the words with which the user's shell starts a program of raftkit's environment."""
    script = _scripts_folder() / name
    if not script.is_file():
        return f"{_shell_path(sys.executable)} -m {name}"
    found = shutil.which(name)
    # `uv run` and `uvx` set UV, and add the environment to the PATH of this process alone.
    is_only_on_our_path = "UV" in os.environ and found == str(script)
    return name if found and script.samefile(found) and not is_only_on_our_path else _shell_path(str(script))


def _scripts_folder() -> Path:
    is_user_install = Path(__file__).is_relative_to(site.getusersitepackages())  # pip install --user
    scheme = sysconfig.get_preferred_scheme("user") if is_user_install else sysconfig.get_default_scheme()
    return Path(sysconfig.get_path("scripts", scheme))


def _installer() -> str:
    """Return the command that adds packages to raftkit's environment. Environments made by uv have no pip."""
    python = _shell_path(sys.executable)
    if importlib.util.find_spec("pip"):
        return f"{python} -m pip install"
    if shutil.which("uv"):
        return f"uv pip install --python {python}"
    return f"{python} -m ensurepip && {python} -m pip install"


def _shell_path(path: str) -> str:
    """Quote a program's path, and shorten it if it is in a folder below the current one."""
    try:
        relative = Path(path).relative_to(Path.cwd())
    except (ValueError, OSError):
        return shlex.quote(path)
    return shlex.quote(str(relative) if len(relative.parts) > 1 else path)


# A package must go into the environment in which raftkit runs, because an implementation can import only from there.

_DISTRIBUTIONS = {
    "dotenv": "python-dotenv",
    "google": "protobuf",
    "grpc": "grpcio",
    "grpc_health": "grpcio-health-checking",
    "grpc_reflection": "grpcio-reflection",
    "grpc_tools": "grpcio-tools",
    "jwt": "pyjwt",
}
"""By the name that is imported, the name to install, where a Raft's usual packages have two."""
USUAL_PACKAGES = {*_DISTRIBUTIONS, "aiohttp", "fastapi", "flask", "httpx", "requests", "starlette", "uvicorn"}


def install_command(modules: Iterable[str], *, options: str = "") -> str:
    """Return the command that installs the packages with these modules beside raftkit."""
    names = shlex.join(_DISTRIBUTIONS.get(module, module) for module in modules)
    python = shlex.quote(sys.executable)
    if Path(sys.prefix, "pipx_metadata.json").exists():
        start = "pipx runpip raftkit-lab install"
    elif importlib.util.find_spec("pip") is None:  # as after `uv tool install`
        start = f"uv pip install --python {python}"
    else:
        start = f"{python} -m pip install"
    return " ".join(filter(None, (start, options, names)))
