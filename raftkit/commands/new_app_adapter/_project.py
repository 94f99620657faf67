"""Reads a project's Procfile, or drafts one from its other files. Nothing of the project runs here."""

import importlib.util
import os
import re
import sys
from collections import defaultdict
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path

from raftkit.commands.new_app_adapter._env_values import EnvValues
from raftkit.commands.new_app_adapter._examples import (
    AppParameter,
    ShownCommand,
    Spelling,
    line_for,
    line_like,
    meaning_of,
    parameters_in,
    shown_commands,
    spellings_for,
)
from raftkit.commands.new_app_adapter._procfile import (
    FEWEST_SERVERS,
    MOST_SERVERS,
    PROCFILE,
    ProcessLine,
    Procfile,
    read_procfile,
)
from raftkit.commands.new_app_adapter._submit import submit_candidates
from raftkit.contract import (
    APP_ADAPTER_FILE,
    OPENS_PORT,
    app_files,
    imported_names,
    is_generated,
    transports_of,
)
from raftkit.course.go.text import read_text
from raftkit.errors import ContractError
from raftkit.runner.repeating.tested_source import imported_files
from raftkit.support.text import sanitize_line
from raftkit.worlds.missing_modules import find_own_module

MOST_MAINS = 10
_COMPOSE_FILE = re.compile(r".*compose(?![a-z]).*\.ya?ml")
"""Matches Compose's four default names, and variants such as ``docker-compose.dev.yml``."""
_PROCFILE_EXAMPLE = """\
n1: ID=1 python node.py --peers n2:5000,n3:5000
n2: ID=2 python node.py --peers n1:5000,n3:5000
n3: ID=3 python node.py --peers n1:5000,n2:5000"""
_LISTENS = re.compile(
    r"grpc\.(?:aio\.)?server\(|uvicorn\.(?:run|Server)\(|\bapp\.run\(|run_app\(|TCPSite\(|serve_forever|"
    + OPENS_PORT.pattern
)
_MAIN = re.compile(r"^if __name__ *==", re.MULTILINE)
_ASGI_APP = re.compile(r"^(\w+)(?:: *\w+)? *= *(?:FastAPI|Starlette|create_app)\(", re.MULTILINE)


ProcfileMaker = Callable[[Sequence[int]], Procfile]
"""Returns the lines for servers with these ports. Lines that a person has written stay as they are."""


@dataclass(frozen=True, slots=True)
class AppProject:
    """What a project's files say.

    Attributes:
        makers: That of its Procfile, or else those of drafts, the likeliest first.
        submits: Guessed bodies for ``submit``, for want of a line ``client``.
        missing: The imported modules that raftkit's environment lacks.
        mistake: Why its Procfile is not used.
    """

    makers: list[ProcfileMaker]
    submits: list[str]
    missing: list[str]
    mistake: ContractError | None
    env_values: EnvValues


def read_project(project: Path) -> AppProject | None:
    """Return None if the project has neither a Procfile nor a network that raftkit simulates.

    A Procfile may be meant for another tool, so one with a mistake is passed over for a draft.

    Raises:
        ContractError: Its Procfile has a mistake, and no draft can or may replace it. Or its ``.env`` cannot be
            read, or it has a Compose file and no Procfile.
    """
    env_values = EnvValues(project)
    transports = transports_of(project.resolve())
    # A Compose file says how the servers really start. A draft that ignores it could test another configuration.
    compose_file = _find_compose_file(project)
    procfile = None
    mistake = None
    try:
        procfile = _usable_procfile(project)
    except ContractError as error:
        mistake = env_values.hide_in_error(error)
        is_in_dotenv = error.where == str(project / ".env")
        if is_in_dotenv or compose_file or not transports or os.path.lexists(project / APP_ADAPTER_FILE):
            raise mistake from None
    has_python = any(app_files(project))
    if procfile is None and compose_file and has_python:
        raise _ask_for_procfile(project, compose_file)
    project = project.resolve()
    if procfile is None and not transports:
        return None
    texts = {file: read_text(file) for file in app_files(project)}
    commands = [] if procfile else _commands_of_servers(project, texts)
    main = _main_file(project, texts, procfile, commands)
    used = _files_used_by(project, main) if main else []
    sources = [texts.get(file, "") for file in used]
    if procfile is not None:
        makers = [_as_it_is(procfile)]
    else:
        assert main is not None
        program = commands[0].program if commands else _program(main.relative_to(project), texts[main])
        makers = _draft_makers(commands, program, sources, env_values)
    protos = "\n".join(map(read_text, app_files(project, (".proto",))))
    submits = submit_candidates("\n".join(sources), protos, transports)
    return AppProject(makers, submits, _missing_modules(project, used, texts), mistake, env_values)


def _find_compose_file(project: Path) -> Path | None:
    files = app_files(project, (".yaml", ".yml"))
    return next((file for file in files if _COMPOSE_FILE.fullmatch(file.name)), None)


def _ask_for_procfile(project: Path, compose_file: Path) -> ContractError:
    return ContractError(
        sanitize_line(f"raftkit does not read {compose_file}, and needs a Procfile"),
        advice=f"write {project / PROCFILE}, and run this command again. Each server\n"
        f"needs a line with its host, variables and command, as in\n{_PROCFILE_EXAMPLE}\n"
        "$PORT grows by 100 per line. If all servers use one port, begin each\n"
        "command with PORT=5000, or your own number.\n"
        "Leave secrets in .env: each server gets the variables there",
    )


def _usable_procfile(project: Path) -> Procfile | None:
    if not os.path.lexists(project / PROCFILE):
        return None
    procfile = read_procfile(project / PROCFILE)
    for line in filter(None, (*procfile.servers, procfile.client)):
        _check_script(project, line)
    return procfile


def _check_script(project: Path, line: ProcessLine) -> None:
    script = line.program
    if script not in ("-m", "uvicorn", "curl") and not os.path.isfile(project / script):
        namesakes = (file for file in app_files(project) if file.name == os.path.basename(script))
        advice = "write its path from the Procfile's folder"
        if namesake := next(namesakes, None):
            advice += f": {sanitize_line(namesake.relative_to(project).as_posix())}"
        raise ContractError(
            f"there is no file {script}", where=f"{project / PROCFILE}:{line.number}", advice=advice
        )


def _main_file(
    project: Path, texts: dict[Path, str], procfile: Procfile | None, commands: list[ShownCommand]
) -> Path | None:
    """Return the file with which a server most likely starts."""
    if procfile is not None and (script := project / procfile.servers[0].program) in texts:
        return script
    if commands:
        return project / commands[0].file
    likely = sorted(texts, key=lambda file: _likeness_to_main(file, texts[file]), reverse=True)
    serving = (file for file in likely[:MOST_MAINS] if _serves(project, file, texts))
    return next(serving, next(iter(likely), None))


def _draft_makers(
    commands: list[ShownCommand], program: tuple[str, ...], sources: list[str], env_values: EnvValues
) -> list[ProcfileMaker]:
    parameters = _parameters(sources)

    def like_the_first(ports: Sequence[int]) -> Procfile:
        second = next(iter(commands[1:]), None)
        lines = (line_like(commands[0], second, server, len(ports)) for server in range(len(ports)))
        return Procfile(
            tuple(map(env_values.with_references, lines)), source="the project's first example command"
        )

    def from_code(spelling: Spelling, ports: Sequence[int]) -> Procfile:
        lines = (line_for(program, parameters, spelling, server, ports) for server in range(len(ports)))
        return Procfile(tuple(lines), source="the options in the code")

    lines = tuple(env_values.with_references(command.line(server)) for server, command in enumerate(commands))
    makers: list[ProcfileMaker] = []
    if FEWEST_SERVERS <= len(lines) <= MOST_SERVERS:
        makers.append(_as_it_is(Procfile(lines, source="the project's example commands")))
    if commands:
        makers.append(like_the_first)
    return makers + [partial(from_code, spelling) for spelling in spellings_for("\n".join(sources))]


def _as_it_is(procfile: Procfile) -> ProcfileMaker:
    return lambda ports: procfile


def _commands_of_servers(project: Path, texts: dict[Path, str]) -> list[ShownCommand]:
    """Return the command lines of the program that most likely is the server: a README shows one for each."""
    pages = map(read_text, app_files(project, (".md", ".rst", "README", "README.txt", ".sh")))
    files = [file.relative_to(project) for file in texts if not re.search("client|^cli$", file.stem.lower())]
    by_file = defaultdict[Path, list[ShownCommand]](list)
    for command in dict.fromkeys(
        each for text in (*pages, *texts.values()) for each in shown_commands(text, files)
    ):
        if re.search(r"\d|\b[A-G]\b", str((command.words, command.env))):  # else it cannot tell servers apart
            by_file[project / command.file].append(_from_project_root(project, command))
    serving = (file for file in by_file if _serves(project, file, texts))
    best = max(
        serving, key=lambda file: (len(by_file[file]) > 2, _likeness_to_main(file, texts[file])), default=None
    )
    return [] if best is None else by_file[best]


def _serves(project: Path, main: Path, texts: dict[Path, str]) -> bool:
    used = (texts.get(each, "") for each in _files_used_by(project, main))
    return any(_LISTENS.search(text) or _ASGI_APP.search(text) for text in used)


def _from_project_root(project: Path, command: ShownCommand) -> ShownCommand:
    """A README may start a script in its own folder, and a server can write only below the project."""

    def moved(word: str) -> str:
        beside = command.file.parent / word.lstrip("/")
        return beside.as_posix() if os.path.isfile(project / beside) else word.lstrip("/")

    return replace(command, words=tuple(map(moved, command.words)))


def _files_used_by(project: Path, main: Path) -> list[Path]:
    used = imported_files(
        [main], [project, main.parent, project / "src"], lambda path: path.is_relative_to(project)
    )
    return [main, *sorted(set(used) - {main})]


def _parameters(texts: list[str]) -> list[AppParameter]:
    """Only one file reads the command line. A variable that means the same as an option is only its default."""
    found = [*map(parameters_in, texts)]
    arguments = next(filter(None, ([each for each in some if not each.is_variable] for some in found)), [])
    given = {meaning_of(each.name) for each in arguments} - {None}
    variables = {each.name: each for some in found for each in some if each.is_variable}
    return arguments + [each for each in variables.values() if meaning_of(each.name) not in given]


def _likeness_to_main(file: Path, text: str) -> tuple[bool, ...]:
    """A client has a ``__main__``, too, and the file with the server may have none."""
    is_named = file.stem.lower().strip("_").endswith(("main", "node", "server", "app", "raft"))
    can_start = (
        bool(_MAIN.search(text) or "sys.argv" in text or _ASGI_APP.search(text)) and "client" not in file.stem
    )
    serves = bool(_LISTENS.search(text) or _ASGI_APP.search(text))
    return not is_generated(file), can_start and is_named, serves, can_start, is_named


def _program(main: Path, text: str) -> tuple[str, ...]:
    module = ".".join(main.with_suffix("").parts)
    if (app := _ASGI_APP.search(text)) and not _LISTENS.search(text) and "flask" not in text:
        return "uvicorn", f"{module}:{app[1]}"
    has_relative_imports = re.search(r"^from \.", text, re.MULTILINE)
    return ("-m", module) if has_relative_imports else (main.as_posix(),)


def _missing_modules(project: Path, used: list[Path], texts: dict[Path, str]) -> list[str]:
    names = {name for file in used for name in imported_names(texts.get(file, "")) if name.isidentifier()}
    names |= {"uvicorn"} if "fastapi" in names else set()
    others = sorted(names - sys.stdlib_module_names - {"__main__"})
    missing = [name for name in others if "_pb2" not in name and importlib.util.find_spec(name) is None]
    return [name for name in missing if find_own_module(name, project) is None]
