"""Recognises the values of a project's env files in other text. They may be secrets.

An app can quote a value in any exception, also one of a file such as ``prod.env`` that it reads by itself. It may quote
only a part, such as the password in a URL. A part that the project's code or Procfile has, too, is no secret.
"""

import io
import re
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from urllib.parse import unquote

from dotenv.parser import parse_stream

from raftkit.commands.new_app_adapter._procfile import PROCFILE, ProcessLine
from raftkit.contract import (
    APP_ADAPTER_FILE,
    WATCHING_ADAPTER_FILE,
    app_files,
    read_config_text,
    read_dotenv,
    walk,
)
from raftkit.course.go.text import read_text
from raftkit.errors import ContractError

SHORTEST_VALUE = 4
"""To hide a shorter value, such as 1 or on, would garble an error."""
SHORTEST_PART = 6
"""A shorter value is hidden only where it is a whole word, and a shorter part of a value is not hidden."""
CLIPPED_LENGTH = 16
"""An error may have only the beginning of a long value. These many characters of it identify the value."""
MOST_ENV_FILE_BYTES = 1 << 20
_HOST = r"[\w.-]+"
_ENV_FILE = re.compile(r"(?:.*[._-])?env(?:[._-].*)?|\.envrc|\.flaskenv")
_SEPARATORS = re.compile(r"""[\s,;:=@&?'"${}]+/*""")
_LOCAL_HOSTS = ("localhost", "127.0.0.1", "0.0.0.0")


class EnvValues:
    """The values of ``.env``, and of files such as ``.env.local`` and ``config/prod.env``.

    Raises:
        ContractError: ``.env`` cannot be read.
    """

    def __init__(self, project: Path) -> None:
        self._dotenv = read_dotenv(project)
        # An adapter of an earlier release may have copies of values.
        sources = [
            file for file in app_files(project) if file.name not in (APP_ADAPTER_FILE, WATCHING_ADAPTER_FILE)
        ]
        code = map(read_text, [*sources, project / PROCFILE])
        self._public_text = "\n".join([*_LOCAL_HOSTS, *code])
        self._names_by_secret: dict[str, str] = {}
        for name, value in [*_variables_of_env_files(project), *self._dotenv.items()]:
            for part in _parts_of(value):
                if len(part) >= SHORTEST_PART and part not in self._public_text:
                    self._names_by_secret.setdefault(part, name)
            if len(value) >= SHORTEST_VALUE and value not in _LOCAL_HOSTS:
                self._names_by_secret[value] = name
                self._names_by_secret[repr(value)[1:-1]] = name  # as many exceptions show it

    def hide(self, text: str) -> str:
        """Return the text with ``${NAME}`` in place of each value, and of each part of one."""
        found = [secret for secret in self._names_by_secret if secret[:CLIPPED_LENGTH] in text]
        if not found:
            return text
        found.sort(key=len, reverse=True)  # one value may contain another
        names_by_pattern = {_whole_pattern(secret): self._names_by_secret[secret] for secret in found}
        for secret in found:
            if len(secret) > CLIPPED_LENGTH:
                clipped = re.escape(secret[:CLIPPED_LENGTH]) + r"\S*"
                names_by_pattern[clipped] = self._names_by_secret[secret]
        # One pass, since a name that has been put in may contain a value.
        names = [*names_by_pattern.values()]
        any_secret = "|".join(f"({pattern})" for pattern in names_by_pattern)
        return re.sub(any_secret, lambda match: f"${{{names[(match.lastindex or 1) - 1]}}}", text)

    def hide_in_error(self, error: ContractError) -> ContractError:
        """Return the error with ``hide`` applied to each of its texts."""
        return ContractError(
            self.hide(error.message),
            where=self.hide(error.where),
            found=self.hide(error.found),
            wanted=self.hide(error.wanted),
            advice=self.hide(error.advice),
        )

    def is_secret(self, word: str) -> bool:
        """Whether a word comes from an env file, and not from the project's code."""
        return word in self._names_by_secret and word not in self._public_text

    def with_references(self, line: ProcessLine) -> ProcessLine:
        """Return a drafted line with ``${NAME}`` for each value of ``.env`` that its example command has."""
        names_by_value = {
            value: name
            for name, value in self._dotenv.items()
            if self.is_secret(value) and len(value) >= SHORTEST_PART
        }
        references = {value: f"${{{name}}}" for value, name in names_by_value.items()}
        program, *arguments = line.argv
        argv = (program, *(references.get(word, word) for word in arguments))
        env = tuple((name, references.get(value, value)) for name, value in line.env)
        if (argv, env) == (line.argv, line.env):
            return line
        return replace(line, argv=argv, env=env, variables=tuple(names_by_value.values()))

    def host_expression(self, host: str) -> str | None:
        """Return an expression with which an adapter reads a host from ``.env``; None if it is not only there."""
        if host in self._public_text.lower():
            return None
        for name, value in self._dotenv.items():
            words = re.findall(_HOST, value.lower())
            if value.lower() == host:
                return f"self.dotenv({name!r})"
            if host in words:
                return f"re.findall(r'{_HOST}', self.dotenv({name!r}))[{words.index(host)}]"
        return None


def _parts_of(value: str) -> Iterator[str]:
    """Yield the pieces into which an app may take a value apart, as it does with a URL."""
    for part in _SEPARATORS.split(value):
        yield part
        yield unquote(part)
        yield from part.split("/")


def _whole_pattern(secret: str) -> str:
    if len(secret) >= SHORTEST_PART:
        return re.escape(secret)
    return rf"(?<!\w){re.escape(secret)}(?!\w|\.\w)"  # NAME=node must not garble "node.py"


def _env_files_in(folder: Path) -> Iterator[Path]:
    for file in folder.glob("*env*"):  # walk() leaves out hidden files and folders
        if file.suffix != ".py" and _ENV_FILE.fullmatch(file.name):
            yield file
    yield from folder.glob(".envs/**/*")


def _variables_of_env_files(project: Path) -> Iterator[tuple[str, str]]:
    for folder, _ in walk(project):
        for file in sorted(_env_files_in(folder)):
            try:
                text = read_config_text(file, MOST_ENV_FILE_BYTES)
            except ContractError:
                continue  # only the name fits, as with the folder "env" or a long "env.log"
            for binding in parse_stream(io.StringIO(text)):
                if binding.key and binding.value:
                    yield binding.key, binding.value
