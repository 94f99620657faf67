"""Reads and writes a Procfile, which has one line ``name: command`` for each server, and perhaps one for the client."""

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

from raftkit.commands.new_app_adapter._curl import read_curl
from raftkit.commands.new_app_adapter._shell_words import (
    ASSIGNMENT,
    CLIENT_VARIABLES,
    LineMistake,
    expand,
    split_at_variables,
    split_pipeline,
)
from raftkit.contract import read_config_text, read_dotenv
from raftkit.errors import ContractError
from raftkit.support.text import sanitize_line, shorten

PROCFILE = "Procfile"
LONGEST_LINE = 4_000
FEWEST_SERVERS, MOST_SERVERS = 3, 9
DEFAULT_PORT, PORT_STEP = 5000, 100
"""honcho and foreman give the first line this $PORT, and add the step for each further line."""
_LINE = re.compile(r"([A-Za-z0-9_-]+)\s*:\s*(.*)")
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
        port: A server gets it as PORT, with all variables of ``.env``, as from honcho. In a draft it is None, and the
            server gets only ``env``.
        splits: The positions in ``argv`` of the variables that expand to several words. Each has the number of its
            first words that are no arguments: 1 for ``RUN="python node.py"``, and usually 0.
        program: The first argument of a line that was read, with the values of its variables.
    """

    name: str
    argv: tuple[str, ...]
    env: tuple[tuple[str, str], ...] = ()
    typed: str = ""
    number: int = 0
    variables: tuple[str, ...] = ()
    port: int | None = None
    splits: tuple[tuple[int, int], ...] = ()
    program: str = field(default="", repr=False)

    @property
    def command(self) -> str:
        """As a person would type it."""
        splits = dict(self.splits)
        has_own_start = (self.program or self.argv[0]) in ("uvicorn", "curl") or splits.get(0)
        python = () if has_own_start else ("python",)
        assignments = [f"{name}={self._quoted(value, quote='')}" for name, value in self.env]
        # Without quotes, a variable in an argument would be split at spaces.
        arguments = [
            self._quoted(word, quote="" if position in splits else '"')
            for position, word in enumerate(self.argv)
        ]
        return " ".join([*assignments, *python, *arguments])

    def _quoted(self, word: str, quote: str) -> str:
        parts = split_at_variables(word, self.variables)
        return "".join(
            f"{quote}${{{part}}}{quote}" if is_name else shlex.quote(part) for part, is_name in parts
        )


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
    lines = [(number, text.strip()) for number, text in enumerate(read_config_text(file).split("\n"), 1)]
    head = lines[0][1]
    was_drafted = head.startswith(_HEAD)
    lines = [(number, text) for number, text in lines if text and not text.startswith("#")]
    dotenv = read_dotenv(file.parent)
    # Releases up to 1.7.0 made drafts from Compose files. Their servers share the PORT of .env, as containers do.
    has_own_ports = not (was_drafted and "compose" in head)
    first_port = _first_port(dotenv.pop("PORT", ""), file) if has_own_ports else 0
    processes: dict[str, ProcessLine] = {}
    for position, (number, text) in enumerate(lines):
        port = first_port + PORT_STEP * position
        try:
            line = _read_line(text, dotenv, {"PORT": str(port)} if has_own_ports else {})
            line = replace(line, number=number, port=None if was_drafted else port)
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


def _read_command(name: str, words: list[str]) -> ProcessLine:
    """Take the variables and the name of Python off the words of a command.

    Raises:
        LineMistake: It is no program in Python.
    """
    words, env = list(words), {}
    if words[:1] == ["env"]:
        del words[0]
    while words and (assignment := ASSIGNMENT.fullmatch(words[0])):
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
            f"`{words[0]}` is not a program that raftkit can run",
            "begin with `python FILE`, `python -m MODULE` or `uvicorn`. Other languages: `raftkit docs protocol`",
        )
    return ProcessLine(name, tuple(words), tuple(env.items()), program=words[0])


def _with_references(
    name: str, expanded_words: list[str], words: list[str], dotenv: Mapping[str, str]
) -> ProcessLine:
    """Return the line of ``expanded_words``, but written with ``words``, which have ``${NAME}`` for each value of .env.

    Those values may be secrets, and people commit their adapter. So the adapter reads them when it runs.

    Raises:
        LineMistake: The adapter would get another line.
    """
    line = _read_command(name, expanded_words)
    first_argument = len(expanded_words) - len(line.argv)
    argv: list[str] = []
    env = {}
    splits = {}
    adapter_words: list[str] = []
    for word in words:
        position = len(adapter_words)
        value = expand(word, dotenv)
        is_split = expanded_words[position : position + 1] != [value]
        adapter_words += value.split() if is_split else [value]
        if len(adapter_words) > first_argument:
            if is_split:
                splits[len(argv)] = max(0, first_argument - position)
            argv.append(word)
        elif assignment := ASSIGNMENT.fullmatch(word):
            env[assignment[1]] = assignment[2]

    adapter_env = {variable: expand(value, dotenv) for variable, value in env.items()}
    if adapter_words != expanded_words or adapter_env != dict(line.env):
        raise LineMistake(
            "the adapter cannot read this line's values from .env",
            "write each `NAME=` on the line itself, give a variable with several words an argument of its own, "
            "and put no literal `$` before the name of a variable",
        )
    return replace(
        line, argv=tuple(argv), env=tuple(env.items()), splits=tuple(splits.items()), variables=tuple(dotenv)
    )


def _first_port(value: str, procfile: Path) -> int:
    if not value:
        return DEFAULT_PORT
    if not re.fullmatch(r"[0-9]{1,5}", value):
        where = str(procfile.with_name(".env"))
        raise ContractError(
            "PORT is not a port number",
            where=where,
            advice="write it as in PORT=7000; the Procfile's ports begin there",
        )
    return int(value)


def _read_line(text: str, dotenv: Mapping[str, str], other_variables: Mapping[str, str]) -> ProcessLine:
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
    name, command = match.groups()
    if name.lower() == "client":
        references = {variable: f"${{{variable}}}" for variable in CLIENT_VARIABLES}
        words, typed = _split_line("client", command, references)
        return replace(_read_command("client", words), typed=typed, variables=CLIENT_VARIABLES)
    # An empty value stays empty, since it gives no word, and selects the default in ${NAME:-default}.
    references = {variable: value and f"${{{variable}}}" for variable, value in dotenv.items()}
    expanded_words, _ = _split_line(name, command, {**dotenv, **other_variables})
    words, _ = _split_line(name, command, {**references, **other_variables})
    return _with_references(name, expanded_words, words, dotenv)


def _split_line(name: str, command: str, variables: Mapping[str, str]) -> tuple[list[str], str]:
    """Return the words of a command, and its standard input."""
    *feeders, words = split_pipeline(command, variables)
    if feeders and (name != "client" or len(feeders) > 1 or feeders[0][:1] != ["echo"]):
        raise LineMistake(
            "`|` needs a shell",
            "No shell runs these lines: only the line `client` may begin with `echo ... |`",
        )
    return words, _echoed(feeders[0][1:]) if feeders else ""


def _echoed(words: list[str]) -> str:
    r"""``\n`` begins a new line, as with ``echo -e``, and in some shells without it."""
    if words[:1] in (["-e"], ["-n"]):
        words = words[1:]
    return " ".join(words).replace("\\n", "\n") + "\n"
