"""What the judge wants of the zygote: one world, in a process of its own."""

import os
from pathlib import Path

import msgspec

from raftkit.contract import DataModel, Location, Service
from raftkit.model import Instrumentation, Limits
from raftkit.model.log_topics import LogLevel

ADDRESS_FACTOR = 4
"""Address space that a world may add, in times of its memory limit: growth in small steps is measured."""

FOLDER_BYTES = 64 << 20
FOLDER_FILES = 10_000
"""What fits into the folder of a command that is no build."""


class Command(msgspec.Struct, frozen=True, gc=False):
    """How a program is started that needs more than its path. Its descriptor 3 is the file for faults.

    Attributes:
        environment: Variables besides those that every isolated process gets.
        folder: The only folder in which it may write. At the level sealed, its files are in memory and end with it;
            it begins with a copy of what the folder has.
        file_bytes: The largest file that it may write.
        is_build: Whether it is a compiler, which runs none of the implementation's code. It may start processes, and
            its files stay in the folder.
        joins_output: Whether its stdout goes into the file of its stderr.
    """

    arguments: list[str]
    environment: dict[str, str]
    folder: str
    file_bytes: int = FOLDER_BYTES
    is_build: bool = False
    joins_output: bool = False


class PythonFile(msgspec.Struct, frozen=True, gc=False):
    """One half of a key/value service, as in its ``Location``."""

    path: str
    roots: list[str]
    module: str

    @classmethod
    def of(cls, location: Location) -> "PythonFile":
        """Return a location in a form that can be sent."""
        return cls(str(location.path), [str(root) for root in location.roots], location.module)

    @property
    def location(self) -> Location:
        return Location(Path(self.path), tuple(map(Path, self.roots)), self.module)


class SpawnRequest(msgspec.Struct, frozen=True, kw_only=True, gc=False):
    """A world for one test, or a look at an implementation's shape when ``seed`` is empty.

    Attributes:
        path: The implementation's file, absolute.
        roots: Folders whose modules it may import.
        module: The name that its module gets.
        class_name: The class to construct, or empty.
        cwd: The current folder that its code sees.
        hidden: Files and folders that must not be seen even where they lie in one of the roots.
        memory_bytes: Address space that it may add.
        cpu_seconds: Processor time after which the kernel ends it.
        deviations: How many choices of the scheduler are the seed's; None for all.
        delays: Whether code takes time, and clocks differ.
        log_level: The value of ``--log-level``.
        tools: Of a program in another language, what it needs beside its folder: its interpreter's place. None for a
            world of Python's.
        service: The code of a key/value service, and the Raft below it; empty for a Raft.
    """

    path: str
    roots: list[str]
    module: str = ""
    class_name: str = ""
    seed: str = ""
    cwd: str
    hidden: list[str]
    memory_bytes: int
    cpu_seconds: int
    instrument: Instrumentation = Instrumentation.BUDGET
    deviations: int | None = None
    delays: bool = True
    log_level: LogLevel = msgspec.UNSET
    tools: list[str] | None = None
    command: Command | None = None
    service: tuple[PythonFile, ...] = ()

    @property
    def is_build(self) -> bool:
        return self.command is not None and self.command.is_build

    @property
    def location(self) -> Location:
        """The implementation, as far as a world needs to know it."""
        halves = [half.location for half in self.service]
        service = Service(DataModel.APPEND, halves[0], halves[1]) if halves else None
        roots = tuple(map(Path, self.roots))
        return Location(Path(self.path), roots, self.module, self.class_name, service=service)


class ProcessSpawned(msgspec.Struct, frozen=True, tag="Born", gc=False):
    """The world's process exists; ``pid`` as the judge sees it."""

    pid: int


class Exited(msgspec.Struct, frozen=True, tag="Died", gc=False):
    """It is gone: its wait status, and the processor time of all its processes."""

    status: int
    cpu_seconds: float


class SpawnFailed(msgspec.Struct, frozen=True, tag="Unborn", gc=False):
    """It could not be made."""

    why: str


FromKeeper = ProcessSpawned | Exited | SpawnFailed


def spawn_request_for(
    location: Location,
    seed: str,
    limits: Limits,
    hidden: tuple[str, ...] = (),
    *,
    instrument: Instrumentation = Instrumentation.BUDGET,
    deviations: int | None = None,
    delays: bool = True,
    log_level: LogLevel = msgspec.UNSET,
) -> SpawnRequest:
    """Order a world for an implementation; with an empty seed, only a look at its shape.

    ``hidden`` names what its code must not see even if it lies beside it; empty names are left out.
    """
    service = location.service
    return SpawnRequest(
        path=str(location.path),
        roots=[str(root) for root in location.all_roots],
        module=location.module,
        class_name=location.class_name,
        seed=seed,
        cwd=os.getcwd(),
        hidden=[str(Path(name).resolve()) for name in hidden if name],
        memory_bytes=ADDRESS_FACTOR * limits.memory_bytes,
        cpu_seconds=int(limits.cpu_seconds * 2) + 10,
        instrument=instrument,
        deviations=deviations,
        delays=delays,
        log_level=log_level,
        service=() if service is None else (PythonFile.of(service.code), PythonFile.of(service.raft)),
    )
