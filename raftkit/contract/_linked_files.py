"""Finds the Python files that belong to one program with a Raft, by their imports.

A repository often holds several programs, such as a MapReduce beside the Raft. What those import says nothing about the
Raft. Nothing runs here, so an import is matched to a file by its name. The result only chooses the text of a refusal.
"""

import re
import sys
from collections import defaultdict
from collections.abc import Iterable, Mapping
from pathlib import Path

from raftkit.course.import_statements import ImportedName, read_imports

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
