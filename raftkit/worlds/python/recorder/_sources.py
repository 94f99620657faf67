"""The implementation's files in an instrumented world, and the site at which a frame stands."""

import ast
import os
from bisect import bisect_right
from collections.abc import Callable, Iterable
from importlib.util import decode_source
from itertools import islice
from pathlib import Path
from types import CodeType, FrameType

import msgspec

from raftkit.contract import Location, is_generated
from raftkit.course.python_tree import outline_of
from raftkit.invariants.recording.records import NO_SITE
from raftkit.model import Instrumentation
from raftkit.simulator import compile_source
from raftkit.support.paths import is_implementation_file, is_library_file
from raftkit.support.processes.own_work import own_work
from raftkit.worlds.messages import SourceLoaded
from raftkit.worlds.python.recorder._hooks import ENTER, Hooks, ServiceHooks, compile_recorded
from raftkit.worlds.python.recorder._sites import Definitions, SourceStatement, find_statements

_NO_FUNCTIONS = frozenset({"<module>", "<listcomp>", "<setcomp>", "<dictcomp>", "<genexpr>"})


class _File:
    def __init__(self, source: bytes, tree: ast.Module, first_site: int) -> None:
        self.source, self.tree = source, tree
        self.first_site = first_site
        self.statements: list[SourceStatement] = find_statements(tree, first_site)
        self.starts = [statement.start for statement in self.statements]


class SourceCompiler:
    """Compiles the implementation's files as they are imported, and numbers their statements."""

    def __init__(self, location: Location, hooks: Callable[..., Hooks]) -> None:
        recorded, other = location.raft, location.service.code if location.service else location.raft
        if hooks is ServiceHooks:
            recorded, other = other, recorded
        self._hooks = hooks
        self._folder = recorded.path.parent
        self._roots = tuple(map(str, recorded.roots))
        self._unrecorded_file = str(other.path) if other.path != recorded.path else ""
        self._is_app = location.is_app
        if self._is_app:
            self._unrecorded_file = str(location.path)
        self._files: dict[str, _File] = {}
        self._definitions = Definitions()
        self._sites: dict[tuple[int, int], int] = {}
        """By the address of a code object, and an offset in it."""
        self._codes: list[CodeType] = []
        """Keeps those addresses from being used again."""
        self.unsent: list[str] = []

    def __contains__(self, filename: object) -> bool:
        return filename in self._files

    def compile(
        self, source: bytes, filename: str, instrument: Instrumentation, log_packages: frozenset[str]
    ) -> CodeType:
        """Compile a module like ``compile_source``; with the recorder's calls, if it is recorded."""
        if (
            filename == self._unrecorded_file
            or is_generated(Path(filename))
            or is_library_file(filename)
            or not is_implementation_file(filename, self._roots)
        ):
            return compile_source(source, filename, instrument, log_packages)
        return self._compile_recorded(source, filename, instrument, log_packages)

    @own_work()
    def _compile_recorded(
        self, source: bytes, filename: str, instrument: Instrumentation, log_packages: frozenset[str]
    ) -> CodeType:
        if filename not in self._files:
            tree = ast.parse(source, filename)
            first_site = sum(len(file.statements) for file in self._files.values())
            self._files[filename] = _File(source, tree, first_site)
            self._definitions.add(tree)
            self.unsent.append(filename)
        file = self._files[filename]
        return compile_recorded(self._hooks, file.source, filename, instrument, file.first_site, log_packages)

    def take_unsent(self) -> list[SourceLoaded]:
        """Return the files that are new since the last call. By now, the modules that they import are known too."""
        outputs = []
        for filename in self.unsent:
            file, name = self._files[filename], os.path.relpath(filename, self._folder)
            sites = [self._definitions.describe(statement, name) for statement in file.statements]
            packed = map(msgspec.msgpack.encode, (sites, outline_of(file.tree)))
            outputs.append(SourceLoaded(name, decode_source(file.source), file.first_site, *packed))
        self.unsent.clear()
        return outputs

    def functions(self, frame: FrameType | None) -> list[FrameType]:
        """Return the frames of the implementation's functions, from this one outwards."""
        frames, files = [], self._files
        while frame is not None:
            # Reading `f_code` calls the audit hook. So most frames, those of raftkit, are skipped before that.
            if self._is_app or ENTER in frame.f_builtins:
                code = frame.f_code
                if code.co_filename in files and code.co_name not in _NO_FUNCTIONS:
                    frames.append(frame)
                elif self._is_app and code.co_name == "_run_once":
                    break  # the function that has started the event loop is no caller of a task
            frame = frame.f_back
        return frames

    def stack(self, frame: FrameType | None) -> tuple[int, ...]:
        """Return the sites at which these frames stand."""
        return self.sites([(each.f_code, each.f_lasti) for each in self.functions(frame)])

    def sites(self, places: Iterable[tuple[CodeType, int]]) -> tuple[int, ...]:
        """Return the sites of those instructions, given by code and offset, that belong to a statement."""
        found = []
        for code, offset in places:
            site = self._sites.get((id(code), offset))
            if site is None:
                site = self._sites[id(code), offset] = self._find_site(code, offset)
                self._codes.append(code)
            if site != NO_SITE:
                found.append(site)
        return tuple(found)

    def _find_site(self, code: CodeType, offset: int) -> int:
        file = self._files.get(code.co_filename)
        line, _, column, _ = next(islice(code.co_positions(), max(offset, 0) // 2, None))
        if file is None or line is None or code.co_name in _NO_FUNCTIONS:
            return NO_SITE
        position = bisect_right(file.starts, (line, float("inf") if column is None else column)) - 1
        is_inside = position >= 0 and line <= file.statements[position].last_line
        return file.first_site + position if is_inside else NO_SITE
