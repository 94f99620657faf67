"""Load an implementation once, before any test runs, and check its shape."""

import errno
from collections.abc import Callable
from dataclasses import replace
from difflib import get_close_matches
from importlib.util import decode_source
from pathlib import Path
from types import ModuleType

from raftkit.contract import (
    ADAPTER,
    Location,
    app_without_adapter,
    check_interface,
    check_service,
    find_class,
    imported_names,
    locate,
)
from raftkit.contract.languages import Ability
from raftkit.course.go.text import read_text
from raftkit.errors import ContractError, Refusal
from raftkit.model import SECOND, Verdict, seconds
from raftkit.simulator import Refused, Task
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.messages import ServerRaised
from raftkit.worlds.python._calls import spawn
from raftkit.worlds.python._server import Server
from raftkit.worlds.python._tracebacks import describe_error, first_in_group, stack_of
from raftkit.worlds.python._world import PythonWorld

IMPORT_NS = 60 * SECOND
"""Virtual time that the modules of an implementation may take to be imported."""

_MAX_FOLDERS_ABOVE = 4
"""How many folders above a file are searched for a module that it imports."""


def check_implementation(spec: str, *, impls: Path | None = None) -> str:
    """Find, load and check an implementation; returns its absolute spec.

    This runs the module's top-level code, so call it in a process that may be lost.

    Raises:
        ContractError: The implementation cannot be loaded, or does not fit the contract.
    """
    with own_work():
        location = locate(spec, impls=impls)
    check_location(location)
    return location.spec


def check_location(location: Location) -> None:
    """Like ``check_implementation``, for one that has been found."""
    _check_text(location.raft)
    try:
        _Trial(location.raft, _check_raft).run()
    except ContractError as error:
        raise _as_app(location.raft) or error from None
    if location.service is not None:
        code = location.service.code
        _check_text(code)
        _Trial(replace(code, roots=location.all_roots), lambda module, _: check_service(module)).run()


@own_work()
def _as_app(location: Location) -> ContractError | None:
    """A program's ``raft.py`` lacks raftkit's methods, or reads ``sys.argv`` at its top. Neither is what to mend."""
    project = location.roots[-1]
    if location.is_app or "raftkit" in imported_names(read_text(location.path)):
        return None
    if project.name in ("raft", "src"):
        project = project.parent
    return app_without_adapter(project, location.path)


def _check_raft(module: ModuleType, location: Location) -> None:
    check_interface(find_class(module, location.class_name), file=str(location.path))


_OWN_NETWORK = f"If your Raft has its own network or storage, {ADAPTER}"
_AS_PROGRAM = f"raftkit imports this file without command-line arguments. {_OWN_NETWORK}"
_FOR_MAIN = (
    'remove this call, or put it below `if __name__ == "__main__":`; what you log is in the trace anyway'
)


class _Trial(PythonWorld):
    """A world in which one server is loaded and never constructed."""

    def __init__(self, location: Location, check: Callable[[ModuleType, Location], None]) -> None:
        super().__init__(location, "check")
        self._check = check
        self.error: BaseException | None = None

    def run(self) -> None:
        server = Server(self, 0, 0, 1)
        server.name = self.location.path.name  # as reports begin
        self._servers[0] = server
        task = spawn(server, "import", self._load, server)
        while not task.done and self.error is None and self.kernel.now_ns < IMPORT_NS:
            self.run_until(IMPORT_NS)
            if not self.kernel.has_work():
                break
        if not task.done and self.error is None:
            self.error = _never_imported(self.location, task, stack_of(self.kernel, task))
        self.close()
        if self.error is not None:
            raise self.error

    def _load(self, server: Server) -> None:
        try:
            self._check(server.module(self.location), self.location)
        finally:
            self.kernel.stop = True  # what the module's threads do after the import is irrelevant

    def _on_error(self, task: Task, error: BaseException) -> None:
        if self.error is None:
            self.error = error if isinstance(error, ContractError) else _cannot_load(self.location, error)

    def emit(self, output: object, error: BaseException | None = None) -> None:
        if isinstance(output, ServerRaised) and self.error is None:
            self.kernel.stop = True
            loops = f"{self.location.path.name} loops while it is imported, without ever waiting for anything"
            is_outside = output.kind == "OutsideWorld" and not self.has_folders
            self.error = ContractError(
                loops if output.verdict == Verdict.BUSY else output.summary,
                where=str(self.location.path),
                found=output.details.rstrip(),
                wanted=output.expected,
                advice=f"{_FOR_MAIN}. {_OWN_NETWORK}" if is_outside else output.advice,
            )


def _never_imported(location: Location, task: Task, stack: str) -> ContractError:
    waits = f"it waits for {task.waits_for}" if task.waits_for is not None else "it is still running"
    return ContractError(
        f"{location.path.name} does not finish its import: {waits}",
        where=str(location.path),
        found=stack.rstrip(),
        wanted=f"top-level code that ends within {seconds(IMPORT_NS)} of virtual time",
        advice="start threads and wait only in the constructor or in methods, and not at the top of the module",
    )


def _cannot_load(location: Location, error: BaseException) -> ContractError:
    summary, details, _ = describe_error(first_in_group(error))
    if isinstance(error, SyntaxError):
        return ContractError.does_not_compile(error, location.path)
    if isinstance(error, ImportError):
        return ContractError(
            f"{location.path.name} cannot be imported: {error}",
            where=str(location.path),
            found=details.rstrip(),
            advice=_OWN_NETWORK if isinstance(error, Refused) else _how_to_import(location, error),
            refusal=Refusal.MISSING_MODULE if type(error) is ModuleNotFoundError else Refusal.OTHER,
        )
    return ContractError(
        f"{location.path.name} raises while it is imported: {summary}",
        where=str(location.path),
        found=details.rstrip(),
        advice=_AS_PROGRAM
        if "sys.argv" in details or "parse_args" in details
        else _after_raising(error, summary),
    )


def _after_raising(error: BaseException, summary: str) -> str:
    """Return advice for the known reasons why code raises during its import."""
    if isinstance(error, OSError) and error.errno == errno.EROFS:
        return (
            "isolated code can only read files; without --isolate, a library may write while it is imported"
        )
    return (
        "remove the lines with get_ipython(): they work only in a notebook"
        if "'get_ipython'" in summary
        else ""
    )


def _how_to_import(location: Location, error: ImportError) -> str:
    """Return advice for a failed import: another spelling, a plain import, or an installation."""
    if "relative import" in str(error):
        return "import modules in the same folder by their names, without a dot: from log import Log"
    name = (error.name or "").partition(".")[0] if type(error.name) is str else ""
    if name == location.path.stem:
        return f"here, {name} means this file. If you mean a package, rename the file, and give its new path to --impl"
    if type(error).__name__ == "PackageNotFoundError":
        return "a copied package has no metadata; install the library: pip install ITS_FOLDER"
    if not isinstance(error, ModuleNotFoundError) or not name.isidentifier():
        return "import modules and packages in the same folder by their names"
    if (location.path.parent / f"{name}.py").is_symlink():
        return f"{name}.py is a link to a file that is missing, or that isolation hides: copy that file here"
    beside = [path.stem for path in location.path.parent.glob("*.py") if path != location.path]
    if close := get_close_matches(name, beside, 1):
        return f"did you mean {close[0]}, which is in the same folder?"
    if no_packages := _no_packages_below(location.path, name):
        folders = " and to ".join(f"{folder.name}/" for folder in no_packages)
        return f"add an empty file __init__.py to {folders}, so that Python can find {name}"
    return (
        f"{name} is not in the file's folder, and not in raftkit's own environment. If it is a package, install it in "
        "that environment:\n"
        f"pip install {name}"
    )


def _no_packages_below(path: Path, name: str) -> list[Path]:
    """Return the non-package folders between a file and a module above it; empty if none is found."""
    folders: list[Path] = []
    for folder in path.parents[:_MAX_FOLDERS_ABOVE]:
        if (folder / f"{name}.py").is_file() or next((folder / name).glob("*.py"), None):
            return folders
        folders = [folder, *folders] if not (folder / "__init__.py").is_file() else folders
    return []


def _check_text(location: Location) -> None:
    if Ability.INLINE not in location.language.can:
        raise ContractError(
            "only an implementation in Python can be run in this process",
            where=str(location.path),
            found=location.language.title,
            wanted="raftkit test, stress or replay, without a debugger",
        )
    try:
        text = location.path.read_bytes()
    except OSError as error:
        raise ContractError(
            f"{location.path.name} cannot be read: {error.strerror}", where=str(location.path)
        ) from None
    if text.startswith((b"\xff\xfe", b"\xfe\xff")):
        raise ContractError(
            f"{location.path.name} has the encoding UTF-16, which Python cannot read",
            where=str(location.path),
            wanted="UTF-8",
            advice="save the file again, with the encoding UTF-8",
        )
    if b"\0" in text[:4096]:
        raise ContractError(
            f"{location.path.name} is not a Python file", where=str(location.path), found="binary data"
        )
    try:
        decode_source(text)
    except (SyntaxError, UnicodeDecodeError) as error:
        line = _undecodable_line(text, error.encoding if isinstance(error, UnicodeDecodeError) else "utf-8")
        raise ContractError(
            f"Python cannot decode {location.path.name}: {error}",
            where=f"{location.path}:{line}",
            wanted="UTF-8, or a line `# -*- coding: ... -*-` at the top that names the file's encoding",
            advice="save the file again, with the encoding UTF-8",
        ) from None


def _undecodable_line(text: bytes, encoding: str) -> int:
    """Return the number of the first line that cannot be decoded; 1 if only the declaration is wrong."""
    try:
        text.decode(encoding)
    except UnicodeDecodeError as error:
        return text.count(b"\n", 0, error.start) + 1
    return 1
