"""Reads and writes a Procfile, which has one line ``name: command`` for each server, and perhaps one for the client."""

import codecs
import re
import shlex
from collections.abc import Collection
from dataclasses import dataclass, replace
from pathlib import Path

from raftkit.commands.new_app_adapter._curl import read_curl
from raftkit.commands.new_app_adapter._shell_words import (
    CLIENT_VARIABLES,
    LineMistake,
    split_at_variables,
    split_pipeline,
)
from raftkit.contract import read_dotenv
from raftkit.errors import ContractError
from raftkit.support.text import sanitize_line, shorten

PROCFILE = "Procfile"
MOST_BYTES = 64 * 1024
LONGEST_LINE = 4_000
FEWEST_SERVERS, MOST_SERVERS = 3, 9
_LINE = re.compile(r"([A-Za-z0-9_-]+)\s*:\s*(.*)")
_ASSIGNMENT = re.compile(r"([A-Za-z_]\w*)=(.*)", re.ASCII | re.DOTALL)
_PYTHON = re.compile(r"(?:.*/)?(?:python[\d.]*|py)(?:\.exe)?")
_EXAMPLE = "a: python node.py --port 7101"
_HEAD = "# One line starts one server. raftkit has drafted these from"
_CLIENT_EXAMPLE = "# client: python client.py $SERVER_HOST:$SERVER_PORT set k $WORD\n"


@dataclass(frozen=True, slots=True)
class ProcessLine:
    """A command of a Procfile.

    Attributes:
        argv: Without ``python``: a script, ``-m`` and a module, ``uvicorn``, or for the client ``curl``.
        typed: Its standard input.
        number: That of its line; 0 in a draft.
        variables: Those that its words may have as ``${NAME}``. A server has those of ``.env``, which may be secrets.
    """

    name: str
    argv: tuple[str, ...]
    env: tuple[tuple[str, str], ...] = ()
    typed: str = ""
    number: int = 0
    variables: tuple[str, ...] = ()

    @property
    def command(self) -> str:
        """As a person would type it."""
        python = () if self.argv[0] in ("uvicorn", "curl") else ("python",)
        assignments = [f"{name}={self._quoted(value)}" for name, value in self.env]
        return " ".join([*assignments, *python, *map(self._quoted, self.argv)])

    def _quoted(self, word: str) -> str:
        parts = split_at_variables(word, self.variables)
        return "".join(f"${{{part}}}" if is_name else shlex.quote(part) for part, is_name in parts)


@dataclass(frozen=True, slots=True)
class Procfile:
    """How an app's cluster starts.

    Attributes:
        source: That of a new draft, such as "the README".
        was_drafted: Whether its file begins as that of a draft does.
    """

    servers: tuple[ProcessLine, ...]
    client: ProcessLine | None = None
    source: str = ""
    was_drafted: bool = False

    @property
    def draft_text(self) -> str:
        """The file of a draft."""
        lines = "".join(f"{line.name}: {line.command}\n" for line in self.servers)
        return f"{_HEAD} {self.source}.\n{lines}{_CLIENT_EXAMPLE}"


def read_procfile(file: Path) -> Procfile:
    """Return the lines of a file.

    Raises:
        ContractError: It names the line, and says what to change.
    """
    lines = [(number, text.strip()) for number, text in enumerate(_lines_of(file), 1)]
    was_drafted = lines[0][1].startswith(_HEAD)
    lines = [(number, text) for number, text in lines if text and not text.startswith("#")]
    variables = read_dotenv(file.parent).keys()
    processes: dict[str, ProcessLine] = {}
    for number, text in lines:
        try:
            line = _read_line(text, number, variables)
            if line.name in processes:
                earlier = processes[line.name].number
                raise LineMistake(
                    f"line {earlier} has the name {line.name}, too", "give each line a name of its own"
                )
        except LineMistake as mistake:
            message, advice = map(sanitize_line, mistake.args)
            found = sanitize_line(shorten(text, 200))
            raise ContractError(message, where=f"{file}:{number}", found=found, advice=advice) from None
        processes[line.name] = line
    client = processes.pop("client", None)
    if not FEWEST_SERVERS <= len(processes) <= MOST_SERVERS:
        raise ContractError(
            f"the tests need {FEWEST_SERVERS} to {MOST_SERVERS} servers, and the Procfile starts {len(processes)}",
            where=str(file),
            advice=f"write one line for each server, as in\n{_EXAMPLE}",
        )
    return Procfile(tuple(processes.values()), client, was_drafted=was_drafted)


def read_command(name: str, words: list[str], number: int = 0, typed: str = "") -> ProcessLine:
    """Take the variables and the name of Python off the words of a command.

    Raises:
        LineMistake: It is no program in Python.
    """
    words, env = list(words), {}
    if words[:1] == ["env"]:
        del words[0]
    while words and (assignment := _ASSIGNMENT.fullmatch(words[0])):
        env[assignment[1]] = assignment[2]
        del words[0]
    if words[:2] in (["uv", "run"], ["poetry", "run"], ["pipenv", "run"]):
        del words[:2]
    has_python = bool(words and _PYTHON.fullmatch(words[0]))
    if has_python:
        del words[0]
    while has_python and words[:1] in (["-u"], ["-B"], ["-3"]):
        del words[0]
    if not words or words == ["-m"]:
        raise LineMistake("the line names no program", f"write it as in `{_EXAMPLE}`")
    if name == "client" and words[0] == "curl" and not has_python:
        read_curl(words)
    elif has_python and words[0].startswith("-") and words[0] != "-m":
        raise LineMistake(
            f"raftkit cannot give Python the option {words[0]}",
            "remove it, and name a script or `-m` and a module",
        )
    elif not (has_python or words[0] == "uvicorn" or words[0].endswith(".py")):
        raise LineMistake(
            f"`{words[0]}` is no program that raftkit can run",
            "begin with `python FILE`, `python -m MODULE` or `uvicorn`. Other languages: `raftkit docs protocol`",
        )
    return ProcessLine(name, tuple(words), tuple(env.items()), typed, number)


def _lines_of(file: Path) -> list[str]:
    try:
        if not file.is_file():  # a pipe would never end
            raise ContractError(f"{file} is no file", advice="remove it, or give it another name")
        with file.open("rb") as opened:
            data = opened.read(MOST_BYTES + 1)
    except OSError as error:
        raise ContractError(f"{file} cannot be read: {error.strerror}", advice="make it readable") from None
    if len(data) > MOST_BYTES:
        raise ContractError(
            f"{file} has more than {MOST_BYTES // 1024} KiB",
            advice="keep only one line for each server, and one for the client",
        )
    is_utf16 = data.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))  # as Windows PowerShell writes
    return re.split(r"\r\n|\r|\n", data.decode("utf-16" if is_utf16 else "utf-8-sig", errors="replace"))


def _read_line(text: str, number: int, variables: Collection[str]) -> ProcessLine:
    if len(text) > LONGEST_LINE:
        raise LineMistake(
            f"the line has more than {LONGEST_LINE:,} characters", "move its settings into a file"
        )
    if odd := next(
        (sign for sign in text if sign == "\ufffd" or not (sign.isprintable() or sign.isspace())), None
    ):
        raise LineMistake(
            f"the line has the character U+{ord(odd):04X}", "remove it, and save the file as UTF-8"
        )
    match = _LINE.fullmatch(text)
    if match is None:
        raise LineMistake("the line does not begin with a name and a colon", f"write it as in `{_EXAMPLE}`")
    name = "client" if match[1].lower() == "client" else match[1]
    if name == "client":
        variables = CLIENT_VARIABLES
    *feeders, words = split_pipeline(match[2], variables)
    if feeders and (name != "client" or len(feeders) > 1 or feeders[0][:1] != ["echo"]):
        raise LineMistake(
            "`|` needs a shell",
            "No shell runs these lines: only the line `client` may begin with `echo ... |`",
        )
    line = read_command(name, words, number, _echoed(feeders[0][1:]) if feeders else "")
    return replace(line, variables=tuple(variables))


def _echoed(words: list[str]) -> str:
    r"""``\n`` begins a new line, as with ``echo -e``, and in some shells without it."""
    if words[:1] in (["-e"], ["-n"]):
        words = words[1:]
    return " ".join(words).replace("\\n", "\n") + "\n"
