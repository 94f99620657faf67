"""Recognises a Raft that does not have raftkit's interface, and says how to plug it in."""

import re
import shlex
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping
from itertools import islice
from pathlib import Path

from raftkit.contract._app_source import app_files, imported_names, transports_in
from raftkit.contract._raft_class import could_be_program, is_generated, is_test, syntax_error_in, walk
from raftkit.course.go.text import read_text
from raftkit.course.import_statements import ImportedName, read_imports
from raftkit.errors import ContractError
from raftkit.support.paths import relative_path

MOST_READ = 2_000
"""Files of source code that the search reads."""
_SHOWN = 4
_SOURCE = frozenset({
    ".py", ".ipynb", ".go", ".rs", ".c", ".h", ".cc", ".cpp", ".cxx", ".hpp", ".cs", ".fs", ".java", ".kt", ".scala",
    ".groovy", ".clj", ".js", ".mjs", ".cjs", ".ts", ".rb", ".php", ".pl", ".lua", ".ex", ".exs", ".erl", ".hs", ".ml",
    ".swift", ".zig", ".nim", ".dart", ".jl", ".d", ".cr", ".rkt", ".lisp",
})  # fmt: skip
_NAMES = re.compile(
    r"(?i:request_?vote|append_?entries)|\b(?:class|struct|type|interface|trait|defmodule) +\w{0,40}Raft(?!kit)"
)
_WORDS = [re.compile(rf"(?<![a-z]){word}|{word.title()}") for word in ("vote", "term(?!i)", "leader")]
ADAPTER = "create an adapter for it with `raftkit new --adapter DIR` (raftkit docs library)"
GO_ADAPTER = "create an adapter for it with `raftkit new --adapter --go DIR` (raftkit docs go-adapters)"


def refuse_other_raft(folder: Path) -> None:
    """Refuse a folder in which no implementation was found, if its code looks like a Raft.

    Raises:
        ContractError: It does.
    """
    found = _raft_sources(folder)
    _refuse_syntax_errors(found)
    if found:
        raise app_without_adapter(folder) or other_raft(folder, found[:_SHOWN])


def refuse_second_raft(folder: Path) -> None:
    """Refuse a folder with a broken or unfit Raft, although its project has another one, which would pass in its place.

    This takes more evidence than ``refuse_other_raft``, because a project's scripts also speak of terms and leaders.

    Raises:
        ContractError: A file that looks like a Raft does not parse, or has both of its RPCs.
    """
    found = _raft_sources(folder)
    _refuse_syntax_errors(found)
    for file in found:
        text = read_text(file).lower().replace("_", "")
        if "requestvote" in text and "appendentries" in text:
            refuse_other_raft(folder)


def _refuse_syntax_errors(files: list[Path]) -> None:
    for file in files:
        if file.suffix == ".py" and (error := syntax_error_in(file)):
            raise ContractError.does_not_compile(error, file)


def _raft_sources(folder: Path) -> list[Path]:
    return list(filter(_looks_like_raft, islice(_sources(folder), MOST_READ)))


def app_without_adapter(project: Path, tested_file: Path | None = None) -> ContractError | None:
    """Return the refusal of a project with its own network whose Raft knows nothing of raftkit; None for any other.

    Args:
        tested_file: The implementation, if one has been chosen. The project's other programs then do not count.
    """
    texts = {file: read_text(file) for file in app_files(project)}
    if tested_file is not None:
        texts.setdefault(tested_file, read_text(tested_file))
        texts = {file: texts[file] for file in linked_files([tested_file], texts)}
    rafts = [file for file in texts if not is_generated(file) and _looks_like_raft(file)]
    if not rafts or any("raftkit" in imported_names(read_text(file)) for file in rafts):
        return None
    transports = transports_in([texts[file] for file in linked_files(rafts, texts)])
    if not transports:
        return None
    return ContractError(
        f"{project.name}/ seems to have a Raft with {' and '.join(transports)}, which needs an adapter",
        where=str(project),
        found=", ".join(file.relative_to(project).as_posix() for file in rafts[:_SHOWN]),
        advice=f"raftkit new --adapter {shlex.quote(relative_path(str(project)))}",
    )


def other_raft(folder: Path, files: list[Path]) -> ContractError:
    """Return the refusal of a Raft in these files of a folder."""
    wanted, advice = {
        ".py": ("a class with the methods start, get_state and kill (raftkit docs contract)", ADAPTER),
        ".ipynb": ("a Python file", "write its code to a file: jupyter nbconvert --to script"),
        ".go": ("a package with `type Raft struct` and the lab's func Make (raftkit docs go)", GO_ADAPTER),
    }.get(
        _language(files[0]),
        (
            "a program that reads and writes lines of JSON",
            "implement raftkit's protocol (raftkit docs protocol), and pass the program to --impl",
        ),
    )
    return ContractError(
        f"{folder.name}/ seems to have a Raft, but not with an interface that raftkit can call",
        where=str(folder),
        found=", ".join(file.relative_to(folder).as_posix() for file in files),
        wanted=wanted,
        advice=f"{advice}. To test raftkit's own Raft, use --impl reference",
    )


def _sources(top: Path) -> Iterator[Path]:
    for folder, names in walk(top):
        files = (folder / name for name in names)
        yield from (file for file in files if _language(file) and not (is_test(file) or is_generated(file)))


def _language(file: Path) -> str:
    """The suffix of source code. Some courses demand a script without one, which begins with ``#!``."""
    if file.suffix in _SOURCE:
        return file.suffix
    if file.suffix or not could_be_program(file):
        return ""
    return ".py" if "python" in read_text(file).partition("\n")[0] else "script"


def _looks_like_raft(file: Path) -> bool:
    text = read_text(file)
    return (
        file.stem.lower() == "raft" or bool(_NAMES.search(text)) or all(word.search(text) for word in _WORDS)
    )


# This part finds the Python files that belong to one program with a Raft, by their imports.
#
# A repository often holds several programs, such as a MapReduce beside the Raft. What those import says nothing about
# the Raft. Nothing runs here, so an import is matched to a file by its name. The result only chooses the text of a
# refusal.

MOST_NAMESAKES = 20
"""Files of one name that an import is compared with. Without a limit, a hostile project would take quadratic time."""
_LAB_PARAMETER = re.compile(r"\bdef \w+\([^)]{0,1000}\b(?:persister|apply_?ch)", re.IGNORECASE)

_Links = Mapping[Path, set[Path]]


def linked_files(rafts: list[Path], texts: Mapping[Path, str]) -> list[Path]:
    """Return the Raft's files, the files that import them, and all that any of these import.

    Args:
        texts: The project's Python files, with their source.
    """
    imports = _imports_between(texts)
    importers: dict[Path, set[Path]] = defaultdict(set)
    for file, imported_files in imports.items():
        for imported in imported_files:
            importers[imported].add(file)

    # An app's Raft may leave the network to the server that imports it. A lab's Raft gets its peers from the tester,
    # whatever a service on top of it speaks.
    app_rafts = [file for file in rafts if not _LAB_PARAMETER.search(texts[file])]
    main_files = _reachable(app_rafts, importers)
    return sorted(_reachable([*rafts, *main_files], imports))


def _reachable(start: Iterable[Path], links: _Links) -> set[Path]:
    found = set(start)
    waiting = list(found)
    while waiting:
        new_files = links.get(waiting.pop(), set()) - found
        found |= new_files
        waiting += new_files
    return found


def _imports_between(texts: Mapping[Path, str]) -> _Links:
    """Return the files of the project that each file imports."""
    by_name: dict[str, list[Path]] = defaultdict(list)
    for file in texts:
        by_name[_module_path(file).name].append(file)

    imports: dict[Path, set[Path]] = defaultdict(set)
    for file, text in texts.items():
        for imported in read_imports(text):
            # `from store.log import Entry` may load store/__init__.py, store/log.py and store/log/Entry.py.
            parts = imported.parts
            for length, name in enumerate(parts, start=1):
                namesakes = by_name.get(name, [])[:MOST_NAMESAKES]
                if namesakes:
                    imports[file].update(_files_meant(file, imported, parts[:length], namesakes))
    return imports


def _files_meant(file: Path, imported: ImportedName, parts: list[str], namesakes: list[Path]) -> list[Path]:
    """Return those of the namesakes that a dotted name in a file may mean."""
    fitting = [other for other in namesakes if list(_module_path(other).parts[-len(parts) :]) == parts]
    folders = list(file.parents)
    if imported.level:
        folders = folders[imported.level - 1 : imported.level]

    # Both raft/ and mapreduce/ may have an rpc.py, and `import rpc` means the nearest.
    for folder in folders:
        nearest = [other for other in fitting if _module_path(other) == folder.joinpath(*parts)]
        if nearest:
            return nearest
    if imported.level or parts[0] in sys.stdlib_module_names:
        return []
    return fitting  # its folder may be on sys.path, as src/ often is


def _module_path(file: Path) -> Path:
    """Return ``store/log`` for ``store/log.py``, and for ``store/log/__init__.py``."""
    if file.name == "__init__.py":
        return file.parent
    return file.with_suffix("")
