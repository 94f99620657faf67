"""What the zygote does beforehand, so that the worlds forked from it need not: imports and compilation."""

import contextlib
import gc
import hashlib
import os
import resource
import sys
import time
from collections.abc import Iterator, Sequence
from functools import cache, lru_cache
from pathlib import Path
from stat import S_ISREG

from raftkit.contract import Location, app_files, is_app_adapter
from raftkit.course.import_statements import read_imports
from raftkit.model import Instrumentation
from raftkit.simulator import STUB_MODULES, compile_source, forget_code
from raftkit.support.processes.frames import decoder_for
from raftkit.worlds.messages import (
    Answer,
    CreateServer,
    DeliverReply,
    DeliverRequest,
    GetState,
    RpcReply,
    RpcRequest,
)
from raftkit.worlds.python import PythonWorld
from raftkit.worlds.sandbox._messages import ToChild
from raftkit.worlds.sandbox._root_filesystem import code_paths
from raftkit.worlds.sandbox._spawn_request import SpawnRequest

_FILE = Path(__file__).with_name("_warm_up_raft.py")
SERVERS = 2
UNTIL_NS = 100_000_000
LONGEST_SOURCE = 4 * 2**20
IMPORTED_SECONDS = 60
"""For the files that an implementation imports. A world that compiles one itself pays for that from its own limits."""
AHEAD_SECONDS = 2
"""For files that it may never use. The remaining ones wait for the next request, because a caller waits for this."""
COMPILE_SECONDS = 30
COMPILE_BYTES = 2**31
"""The limits for compiling an untrusted file that has not been checked yet."""


def prepare_for(order: SpawnRequest) -> None:
    """Do all that the forks for an order have in common."""
    _warm_up()
    others = [*(half.path for half in order.service), *_warm_up_app(order.path)]
    _compiler.compile(order.path, order.roots, order.instrument, others)
    # This looks at every module. In a fork, that would copy most pages of the zygote's memory.
    STUB_MODULES.begin(order.location.all_roots)


@cache
def _warm_up() -> None:
    """Import, compile and cache what every implementation needs; leaves nothing else behind."""
    sys.dont_write_bytecode = True
    _run_empty_implementation()
    code_paths.cache_clear()  # the imports have loaded more C libraries
    code_paths()
    decoder_for(ToChild)
    gc.freeze()


def _run_empty_implementation() -> None:
    world = PythonWorld(Location(_FILE, (_FILE.parent,), "warm_raft"), "warm")
    for server in range(SERVERS):
        world.send(CreateServer(server, server, 1, SERVERS, b"", b""))
    now_ns = 0
    while now_ns < UNTIL_NS:
        idle = world.run_until(UNTIL_NS)
        now_ns = idle.now_ns
        for output in idle.outputs:
            if isinstance(output, RpcRequest):
                world.send(
                    DeliverRequest(output.call, output.source, output.target, output.method, output.args)
                )
            elif isinstance(output, RpcReply):
                world.send(DeliverReply(output.call, output.reply))
            elif isinstance(output, Answer) and output.call < SERVERS:
                world.send(GetState(SERVERS + output.call, output.server))
    world.threads()
    world.deadlock(certain=True)
    world.close()


@lru_cache(maxsize=1)
def _warm_up_app(adapter: str) -> tuple[str, ...]:
    """Import the packages of an app, and return its files; nothing for any other implementation."""
    if not is_app_adapter(Path(adapter)):
        return ()
    from raftkit.worlds.app import import_packages_of

    project = Path(adapter).parent
    STUB_MODULES.begin(())  # what these packages put into sys.modules is no stub of the last implementation
    import_packages_of(project)
    # A link may lead to a file that the app must not see, and a fork would find that in its memory.
    return tuple(str(file) for file in app_files(project) if file.resolve() == file)


class Compiler:
    """Compiles implementations ahead of their tests, and runs nothing of them.

    Source can be made to crash or to swamp the compiler itself. So the first try is made in a process that
    may be lost; what that one survives is compiled here, once, for all worlds to come.
    """

    def __init__(self) -> None:
        self._implementation = ""
        self._waiting: list[str] = []
        self._seen: set[tuple[str, bytes, Instrumentation]] = set()

    def compile(
        self, path: str, roots: Sequence[str], instrument: Instrumentation, others: Sequence[str] = ()
    ) -> None:
        """Compile a file, its ``others``, and the modules in ``roots`` that they import, as far as they compile.

        Code of another implementation is dropped, so that a forked process cannot find it in its
        memory.
        """
        if path != self._implementation:
            forget_code({file for file, _, _ in self._seen})
            self._seen.clear()
            gc.collect()  # the zygote collects at no other time
            self._implementation, self._waiting = path, []
        began = time.monotonic()
        imported = [path]
        self._compile_until(began + IMPORTED_SECONDS, imported, roots, instrument)
        self._waiting += [*others, *imported]
        self._compile_until(time.monotonic() + AHEAD_SECONDS, self._waiting, roots, instrument)

    def _compile_until(
        self, deadline: float, waiting: list[str], roots: Sequence[str], instrument: Instrumentation
    ) -> None:
        """Take files from a list and compile them. Those that they import join the list."""
        while waiting and time.monotonic() < deadline:
            file = waiting.pop()
            source = _read(file)
            if source is not None and self._is_new(file, source, instrument):
                waiting += _imported_files(file, source, roots)

    def _is_new(self, path: str, source: bytes, instrument: Instrumentation) -> bool:
        """Compile a file unless that was tried before; say whether it is ready now and was not."""
        key = path, hashlib.sha256(source).digest(), instrument
        if key in self._seen:
            return False
        self._seen.add(key)
        if not _survives(source, path, instrument):
            return False
        compile_source(source, path, instrument)
        return True


_compiler = Compiler()


def _read(path: str) -> bytes | None:
    """A file's text, if it is an ordinary file that is not too long."""
    try:
        look = os.stat(path)
        return Path(path).read_bytes() if S_ISREG(look.st_mode) and look.st_size <= LONGEST_SOURCE else None
    except OSError:
        return None


def _imported_files(path: str, source: bytes, roots: Sequence[str]) -> Iterator[str]:
    """Yield the files in ``roots``, and beside a file that imports from its own package, that its imports may mean."""
    for imported in read_imports(source.decode(errors="replace")):
        level, parts = imported.level, imported.parts
        for place in map(str, Path(path).parents[level - 1 : level]) if level else roots:
            for end in range(1, len(parts) + 1):
                module = os.path.join(place, *parts[:end])
                yield from filter(os.path.isfile, (f"{module}/__init__.py", f"{module}.py"))


def _survives(source: bytes, path: str, instrument: Instrumentation) -> bool:
    """Whether another process can compile it."""
    reading, writing = os.pipe()
    if os.fork() == 0:
        resource.setrlimit(resource.RLIMIT_CPU, (COMPILE_SECONDS, COMPILE_SECONDS))
        with contextlib.suppress(ValueError):  # a lower limit stays
            resource.setrlimit(resource.RLIMIT_AS, (COMPILE_BYTES, COMPILE_BYTES))
        try:
            compile_source(source, path, instrument)
            os.write(writing, b"yes")
        finally:
            os._exit(0)
    os.close(writing)
    answer = os.read(reading, 3)
    os.close(reading)
    return answer == b"yes"
