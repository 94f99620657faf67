"""Makes drafts of an adapter from what a project's files say. Nothing of the project runs here."""

import importlib.util
import os
import re
import sys
from collections import defaultdict
from dataclasses import dataclass, replace
from pathlib import Path

from raftkit.commands.new_app_adapter._draft import AdapterDraft, counted, quoted
from raftkit.commands.new_app_adapter._examples import ShownCommand, draft_from, shown_commands
from raftkit.commands.new_app_adapter._parameters import AppParameter, drafts_from, meaning_of, parameters_in
from raftkit.commands.new_app_adapter._submit import submit_candidates
from raftkit.contract import OPENS_PORT, app_files, imported_names, is_generated, transports_of
from raftkit.contract.app_adapter import FIRST_PORT
from raftkit.course.go.text import read_text
from raftkit.runner.repeating.python_imports import imported_files

MOST_MAINS = 10
_LISTENS = re.compile(
    r"grpc\.(?:aio\.)?server\(|uvicorn\.(?:run|Server)\(|\bapp\.run\(|run_app\(|TCPSite\(|serve_forever|"
    + OPENS_PORT.pattern
)
_MAIN = re.compile(r"^if __name__ *==", re.MULTILINE)
_ASGI_APP = re.compile(r"^(\w+)(?:: *\w+)? *= *(?:FastAPI|Starlette|create_app)\(", re.MULTILINE)


@dataclass(frozen=True, slots=True)
class NewAdapter:
    """What a project's source says.

    Attributes:
        drafts: The likeliest first, as are the bodies for ``submit`` in ``submits``.
        asked: The options and variables that the app reads.
        missing: The imported modules that raftkit's environment lacks.
    """

    drafts: list[AdapterDraft]
    submits: list[str]
    asked: list[str]
    transports: list[str]
    missing: list[str]


def adapter_for(project: Path) -> NewAdapter | None:
    """Return raftkit's guesses; None if the project has no network that raftkit simulates."""
    if not (transports := transports_of(project)):
        return None
    texts = {file: read_text(file) for file in app_files(project)}
    commands = _commands_of_servers(project, texts)
    likely = sorted(texts, key=lambda file: _likeness_to_main(file, texts[file]), reverse=True)
    main = next((file for file in likely[:MOST_MAINS] if _serves(project, file, texts)), likely[0])
    main = project / commands[0].file if commands else main
    used = _files_used_by(project, main)
    source = "\n".join(texts.get(file, "") for file in used)
    parameters = _parameters([texts.get(file, "") for file in used])
    program = (
        tuple(map(quoted, commands[0].program))
        if commands
        else _program(main.relative_to(project), texts[main])
    )
    drafts = [draft_from(commands[0], next(iter(commands[1:]), None))] if commands else []
    drafts += drafts_from(program, parameters, source)
    submits = submit_candidates(
        source, "\n".join(map(read_text, app_files(project, (".proto",)))), transports
    )
    note = "send what a client would, with the word in its command"
    note += f". Candidates: {', '.join(submits)}" if submits else ""
    drafts = [
        replace(each, submit=next(iter(submits.values()), each.submit), submit_note=note) for each in drafts
    ]
    asked = [each.name for each in parameters]
    return NewAdapter(drafts, [*submits.values()], asked, transports, _missing_modules(project, used, texts))


def _commands_of_servers(project: Path, texts: dict[Path, str]) -> list[ShownCommand]:
    """Return the command lines of the program that most likely is the server: a README shows one for each."""
    pages = map(read_text, app_files(project, (".md", ".rst", "README", "README.txt", ".sh")))
    files = [file.relative_to(project) for file in texts if not re.search("client|^cli$", file.stem.lower())]
    by_file = defaultdict[Path, list[ShownCommand]](list)
    for command in dict.fromkeys(
        each for text in (*pages, *texts.values()) for each in shown_commands(text, files)
    ):
        if re.search(r"\d|\bA\b", str((command.words, command.env))):  # else it cannot tell servers apart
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
        return '"uvicorn"', quoted(f"{module}:{app[1]}"), '"--port"', counted(FIRST_PORT, "self.me")
    has_relative_imports = re.search(r"^from \.", text, re.MULTILINE)
    return ('"-m"', quoted(module)) if has_relative_imports else (quoted(main.as_posix()),)


def _missing_modules(project: Path, used: list[Path], texts: dict[Path, str]) -> list[str]:
    names = {name for file in used for name in imported_names(texts.get(file, "")) if name.isidentifier()}
    names |= {"uvicorn"} if "fastapi" in names else set()
    own = {part for file in texts for part in file.relative_to(project).with_suffix("").parts}
    others = sorted(names - own - sys.stdlib_module_names - {"__main__"})
    return [name for name in others if "_pb2" not in name and importlib.util.find_spec(name) is None]
