"""Finds the files that a Raft in Python may import, without running or parsing it.

Each word of an import counts as a possible module: ``from parts import log`` leads to ``parts.py``, ``parts/log.py``
and ``log.py``. That may find a file too many.
"""

import json
import os
import re
import site
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from itertools import islice
from pathlib import Path
from urllib.parse import unquote, urlparse

from raftkit.contract.languages import MOST_FILES, python_files
from raftkit.course.go.text import read_text
from raftkit.course.import_statements import ImportedName, read_imports

MOST_PLACES = 20_000
"""Paths that are tried for one implementation. A Raft with twenty imports has about a hundred."""
_COMPUTES_NAMES = re.compile(r"\b(?:import_module|__import__|spec_from_file_location|runpy|exec\()")


def imported_files(
    main_files: Sequence[Path], roots: Sequence[Path], may_read: Callable[[Path], bool]
) -> list[Path]:
    """Return these files and all that they may import from ``roots``, and the paths where more may appear."""
    found, files, roots = dict.fromkeys(main_files), list(main_files), list(roots)
    for file in islice(files, MOST_FILES):  # it grows
        text = read_text(file)
        code = re.sub(r"#[^\r\n]*", "", text)
        if "sys.path" in code:
            roots += [folder for folder in _named_folders(file, code) if folder not in roots]
        candidates = _candidates(file, code, read_imports(text), roots)
        for path in islice(candidates, max(0, MOST_PLACES - len(found))):
            if path not in found and may_read(path):
                found[path] = None
                files += [path] if os.path.isfile(path) else []
    return list(found)


def library_folders() -> list[Path]:
    """Return the folders of the libraries that a user may be working on: by PYTHONPATH, or ``pip install -e``."""
    folders = [Path(each).resolve() for each in os.environ.get("PYTHONPATH", "").split(os.pathsep) if each]
    for packages in (*site.getsitepackages(), site.getusersitepackages()):
        for file in sorted(Path(packages).glob("*.dist-info/direct_url.json")):  # PEP 610
            with suppress(ValueError, LookupError, TypeError):
                origin = json.loads(read_text(file))
                if origin["dir_info"]["editable"] and not file.parent.name.startswith("raftkit_lab-"):
                    project = Path(unquote(urlparse(origin["url"]).path))
                    folders += [project, project / "src"]
    return folders


def _candidates(file: Path, code: str, imports: list[ImportedName], roots: list[Path]) -> Iterator[Path]:
    yield file.with_name("__init__.py")
    for imported in imports:
        dots = imported.level
        words = [word for word in imported.parts if word != "raftkit"]
        for top in file.parents[dots - 1 : dots] if dots else roots:
            for folder in _descend(top, words):
                for word in words:
                    yield from (folder / f"{word}.py", folder / word / "__init__.py")
                    if not os.path.isfile(folder / word):
                        yield folder / word  # a package needs no __init__.py
    if _COMPUTES_NAMES.search(code):  # import_module(f"log_{kind}") may mean any neighbour
        with suppress(OSError):
            yield from islice(python_files(file.parent), MOST_FILES)


def _named_folders(file: Path, code: str) -> list[Path]:
    """Return what a file may add to ``sys.path``: after ``"../lib"``, the folder above it and ``lib`` in that."""
    words = re.findall(r"""["'/]([\w-]+)(?=["'/])""", code)
    return [folder for top in file.parents[:2] for folder in _descend(top, words)]


def _descend(top: Path, words: list[str]) -> list[Path]:
    """Return a folder, and those below it whose paths are made of these words, in their order."""
    folders = [top]
    for word in words[:MOST_FILES]:
        below = filter(os.path.isdir, (folder / word for folder in folders))
        folders = list(dict.fromkeys([*folders, *below]))[:MOST_FILES]  # links may lead in a circle
    return folders
