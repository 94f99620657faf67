"""The one record of which source was tested. Whoever wants to know whether the code has changed asks it.

A file belongs to the source if the implementation uses it, wherever it lies. So a fix in an imported library counts,
and an edit of the next lab in the same module does not. For Go, the cache of programs has the same list.

In Go, that includes packages found by ``replace``, ``go.work`` or ``vendor/``, their assembly and embedded files,
``go.sum``, ``GOWORK``, and ``-tags`` and ``-mod`` in ``GOFLAGS``. If a Python file computes the name of a module, all
files beside it count.
"""

import hashlib
import json
import os
import re
import site
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field, replace
from itertools import islice
from pathlib import Path
from urllib.parse import unquote, urlparse

from raftkit.contract import Location, app_files, go_module, locate
from raftkit.contract.languages import MOST_FILES, Ability, python_files
from raftkit.course.go.text import read_text, source_files
from raftkit.course.import_statements import ImportedName, read_imports
from raftkit.errors import ContractError
from raftkit.support.paths import impls_dir
from raftkit.support.suite_files import is_suite, read_beginning


@dataclass(frozen=True, slots=True, kw_only=True)
class SourceScope:
    """How a run reads an implementation.

    Attributes:
        isolate: Whether it is untrusted. Then no import is followed out of its folders.
        with_service: Whether some test runs the key/value service on a Raft that was named alone.
    """

    isolate: bool = False
    with_service: bool = False


TRUSTED = SourceScope()
APP_SETTINGS = (".cfg", ".conf", ".ini", ".toml", ".yaml", ".yml", "config.json", "config.txt")
"""How the names of an app's config files usually end. Any other JSON or text may be a report of this very run."""
APP_DATA = (".env", ".json", ".txt")
"""Other files with these endings count only if the app's code has their name, as with ``peers.json``."""


@dataclass(frozen=True, slots=True)
class SourceOnDisk:
    """What an implementation consists of at this moment.

    Attributes:
        root: The folder from which its files are named, as in ``raft/log.go`` or ``../lib/lib.go``.
        inputs: Its files, those that would count if they existed, and the folders in which a new file may count.
        go: As in :class:`Implementation`, like ``settings``.
    """

    root: Path
    inputs: list[Path]
    go: str = ""
    settings: dict[str, str] = field(default_factory=dict)

    def hashes(self) -> dict[str, str]:
        """Return the SHA-256 of each file, by its name."""
        hashes = (
            (os.path.relpath(path, self.root), text_digest(path)) for path in dict.fromkeys(self.inputs)
        )
        # JSON cannot hold a name that is not UTF-8.
        return {name.encode(errors="backslashreplace").decode(): hashed for name, hashed in hashes if hashed}


@dataclass(frozen=True, slots=True, kw_only=True)
class Implementation:
    """What was tested.

    Attributes:
        named: As the user named it.
        spec: The same, absolute.
        files: SHA-256 of its files, by their names; the file itself comes first.
        go: The version of Go that builds it, as ``go1.22.12``. With another, a seed gives another run.
        settings: Those of Go that choose among its files, as ``{"GOFLAGS": "-tags=debug"}``.
    """

    named: str
    spec: str
    files: dict[str, str] = field(default_factory=dict)
    go: str = ""
    settings: dict[str, str] = field(default_factory=dict)
    scope: SourceScope = TRUSTED

    @property
    def digest(self) -> str:
        """One SHA-256 for all files; empty when they could not be read."""
        lines = "".join(f"{digest} {name}\n" for name, digest in sorted(self.files.items()))
        return hashlib.sha256(lines.encode("utf-8", "surrogateescape")).hexdigest() if lines else ""

    @property
    def changed_files(self) -> list[str]:
        """The files, and then the settings, that are not what they were."""
        if (source := find_source(self.spec, self.scope)) is None:
            return list(self.files)
        # A file that is no longer imported has not changed for that: the one that imported it has.
        now = replace(source, inputs=[*(source.root / name for name in self.files), *source.inputs]).hashes()
        return _differing(self.files, now) + (_differing(self.settings, source.settings) if source.go else [])

    def has_same_code(self, other: "Implementation") -> bool:
        """Whether two versions have the same texts. Only the name of the main file may differ."""
        ours, theirs = list(self.files.items()), list(other.files.items())
        return bool(ours and theirs) and ours[0][1] == theirs[0][1] and set(ours[1:]) == set(theirs[1:])


def implementation(named: str, spec: str, scope: SourceScope = TRUSTED) -> Implementation:
    """Make the record of an implementation as it is now. It has no files if there is none."""
    source = find_source(spec, scope) or SourceOnDisk(Path(), [])
    return Implementation(
        named=named,
        spec=spec,
        files=source.hashes(),
        go=source.go,
        settings=source.settings,
        scope=scope,
    )


def find_location(spec: str) -> Location | None:
    """Find an implementation. For ``gotest``, the spec is a package's folder, and a file of its tests stands for it."""
    tests = source_files(Path(spec), "*_test.go")
    try:
        return Location(tests[0], (go_module(tests[0])[0],), "") if tests else locate(spec)
    except ContractError:
        return None


def find_source(spec: str, scope: SourceScope) -> SourceOnDisk | None:
    """Find what an implementation consists of; None if it is gone, or too broken to be recognised."""
    if (location := find_location(spec)) is None:
        return None
    root = location.roots[0]
    if scope.with_service:
        with suppress(ContractError):  # the tests of the service will say so
            location = locate(spec, service=True)
    if location.language.is_package:
        return _go_source(location, scope)
    if Ability.INLINE in location.language.can:
        return SourceOnDisk(root, _python_inputs(location, isolate=scope.isolate))
    return SourceOnDisk(root, [*location.language.sources(location.path, root), root])


def _python_inputs(location: Location, *, isolate: bool) -> list[Path]:
    halves = (location.service.code, location.service.raft) if location.service else ()
    # A half that raftkit supplies is not the user's code, and moves with each installation.
    own = [location, *(half for half in halves if not half.path.is_relative_to(impls_dir()))]
    roots = list(dict.fromkeys(root for each in own for root in each.roots))

    def may_read(path: Path) -> bool:
        return not isolate or any(map(path.is_relative_to, roots))

    files, settings = [each.path for each in own], list[Path]()
    if location.is_app:
        files += app_files(location.path.parent)
        # Suites lie there too, such as the copy in a failure's folder below `-o results`.
        configs = app_files(location.path.parent, APP_SETTINGS)
        settings += [file for file in configs if not is_suite(read_beginning(file) or "")]
        settings += _app_data(location.path.parent, files)
    return [*imported_files(files, [*roots, *library_folders()], may_read), *settings]


def _app_data(project: Path, code_files: list[Path]) -> list[Path]:
    code = "\n".join(map(read_text, code_files))
    named_files = [file for file in app_files(project, APP_DATA) if _names_file(code, file.name)]
    return [project / ".env", *named_files]  # the adapter gives each server the variables of .env


def _names_file(code: str, name: str) -> bool:
    """Whether code has a file's whole name. The call ``result.json()`` does not name a report ``result.json``."""
    return name in code and re.search(rf"(?<![\w.-]){re.escape(name)}(?![\w(])", code) is not None


def _go_source(location: Location, scope: SourceScope) -> SourceOnDisk:
    from raftkit.worlds.go import SOURCE_NAMES, GoSource, toolchain_for  # slow to import

    if location.path.name.endswith("_test.go"):
        source = GoSource.of_tests(location.path, isolate=scope.isolate)
    else:
        source = GoSource.of_lab(location, isolate=scope.isolate)
    built = (path.parent if path.name == SOURCE_NAMES else path for path in source.inputs())
    inputs = [location.path, *built, *source.test_data()]
    try:
        toolchain = toolchain_for(source.root)
    except ContractError:  # a build says so
        return SourceOnDisk(source.root, inputs)
    # A downloaded module never changes, and go.mod has its version.
    own = [
        path
        for path in inputs
        if path.is_relative_to(source.root) or not path.is_relative_to(toolchain.module_cache)
    ]
    return SourceOnDisk(source.root, own, toolchain.version, toolchain.source_settings)


def _differing(before: dict[str, str], now: dict[str, str]) -> list[str]:
    return [name for name in before | now if before.get(name) != now.get(name)]


def text_digest(path: Path) -> str:
    """SHA-256 of a file; empty when it cannot be read, or is no regular file."""
    with suppress(OSError):
        if path.is_file():
            with path.open("rb") as file:
                return hashlib.file_digest(file, "sha256").hexdigest()
    return ""


# The files that a Raft in Python may import are found without running or parsing it.
#
# Each word of an import counts as a possible module: ``from parts import log`` leads to ``parts.py``, ``parts/log.py``
# and ``log.py``. That may find a file too many.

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
