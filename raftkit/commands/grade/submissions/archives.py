"""The files of a folder or an archive: their names and sizes first, their contents when asked for."""

import bz2
import contextlib
import gzip
import lzma
import os
import re
import stat
import struct
import tarfile
import tempfile
import zipfile
import zlib
from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import ExitStack
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import IO, Any

from raftkit.errors import RaftkitError

MOST_ARCHIVE_BYTES = 1 << 30
"""Of a tar once it is decompressed, and of an archive inside another: both are copied to a temporary file."""
MOST_INDEX_BYTES = 1 << 20
"""Of a zip file's index: some ten thousand names. The archive of a class may have fifty times as many."""
CHUNK_BYTES = 1 << 16
LZMA_MEMORY_BYTES = 128 << 20
ARCHIVES = (".zip", ".tar", ".tar.gz", ".tgz", ".tar.bz2", ".tbz2", ".tar.xz", ".txz")
CLOSED = (".rar", ".7z", ".dmg", ".tar.zst")
"""Archive formats that raftkit cannot open."""
_DOCUMENT = re.compile(
    r"\.(docx|xlsx|pptx|odt|ods|odp|jar|whl|apk|pages|numbers|key|epub|npz|pt|pth|gz|bz2|xz)$", re.I
)
"""Files of other kinds that are packed in the same way."""
MOST_EMPTY_LEVELS = 4
"""How far below a file of code an empty folder is still sought."""
_CODE_FILE = re.compile(r"(?:^|/)\w[^/]*\.(?:py|go|mod)$")
_END_OF_ZIP = b"PK\x05\x06"
_GZIP, _BZIP2, _XZ = b"\x1f\x8b", b"BZh", b"\xfd7zXZ"
_PACKED = (b"PK\x03\x04", _END_OF_ZIP, _GZIP, _BZIP2, _XZ)


class SubmissionError(RaftkitError):
    """A submission cannot be graded as it was handed in; the text says why, and ends with what was ``found``."""

    def __init__(self, message: str, found: str = "") -> None:
        super().__init__(message + (f"\n  found       {found}" if found else ""))
        self.found = found


@dataclass(frozen=True, slots=True)
class PackedFile:
    """A regular file of a folder or an archive.

    Attributes:
        name: Its path there, untrusted.
        size: Its size as the archive claims it.
        is_link: Whether it is none, but a link or a device: there is nothing to read.
        empty_folders: Those beside it and below, such as ``logs``. One file of code in a folder carries them, so they
            follow it to its author, and change no stamp of a decision.
    """

    name: str
    open: Callable[[], IO[bytes]]
    size: int = 0
    is_link: bool = False
    empty_folders: tuple[str, ...] = ()

    @property
    def is_archive(self) -> bool:
        """Whether it can be opened: by its name, or by how it begins where the name does not tell."""
        if self.is_link or (_DOCUMENT.search(self.name) and not self.name.lower().endswith(ARCHIVES)):
            return False
        if self.name.lower().endswith(ARCHIVES):
            return True
        try:
            with self.open() as file:
                return file.read(6).startswith(_PACKED)
        except (OSError, ValueError, RuntimeError, zipfile.BadZipFile, zlib.error):
            return False


def files_at(path: Path, skip: Collection[Path] = ()) -> tuple[PackedFile, ...]:
    """What lies there: the files of a folder by their paths in it, or the one file; without what is in ``skip``.

    Raises:
        OSError: It cannot be read.
    """
    if path.is_dir() and not path.is_symlink():
        return _with_empty_folders(_folder(path, {os.path.realpath(one) for one in skip}))
    return (_file(path, path.name),)


def files_in(archive: PackedFile, stack: ExitStack, *, most_index: int = 0) -> tuple[PackedFile, ...]:
    """What is in an archive; its files can be read until ``stack`` is closed.

    Raises:
        SubmissionError: It is encrypted, damaged or far too large.
        OSError: The host has no room for it.
    """
    with archive_errors(archive.name):
        file = stack.enter_context(archive.open())
        if not _is_plain(file):
            file = _copied(_chunks(file), stack)
        head = file.read(6)
        file.seek(0)
        if head.startswith(_PACKED[:2]) or (
            archive.name.lower().endswith(".zip") and not head.startswith(_PACKED)
        ):
            return _with_empty_folders(_zip(archive.name, file, stack, most_index or MOST_INDEX_BYTES))
        return _with_empty_folders(_tar(file, stack))


@contextlib.contextmanager
def archive_errors(name: str) -> Iterator[None]:
    """Turn what an archive's reader raises, whenever that is, into a sentence for people.

    Raises:
        SubmissionError: The archive is damaged, or of an unsupported kind.
    """
    try:
        yield
    except (zipfile.BadZipFile, tarfile.TarError, zlib.error, lzma.LZMAError, EOFError) as error:
        raise SubmissionError(f"{name} is a damaged archive: {error}") from None
    except (ValueError, NotImplementedError, RuntimeError, struct.error, IndexError) as error:
        raise SubmissionError(f"{name} is an archive that cannot be read: {error}") from None


def _with_empty_folders(entries: Iterable[PackedFile | str]) -> tuple[PackedFile, ...]:
    """Return the files. Each other entry names a folder, which goes to the nearest code above it if it has no file."""
    listed = list(entries)
    files = [each for each in listed if isinstance(each, PackedFile)]
    filled = {os.path.dirname(file.name) for file in files}
    code = {os.path.dirname(file.name): file.name for file in files if _CODE_FILE.search(file.name)}
    carried: dict[str, list[str]] = {}
    for folder in sorted({each.rstrip("/") for each in listed if isinstance(each, str)} - filled):
        parts = folder.rsplit("/", MOST_EMPTY_LEVELS)
        for cut in reversed(range(len(parts))):
            if carrier := code.get("/".join(parts[:cut])):
                carried.setdefault(carrier, []).append("/".join(parts[cut:]))
                break
    return tuple(
        replace(file, empty_folders=tuple(carried[file.name])) if file.name in carried else file
        for file in files
    )


def _folder(folder: Path, skip: set[str]) -> Iterator[PackedFile | str]:
    for root, folders, files in os.walk(folder, onerror=_raise):
        if skip:
            place = os.path.realpath(root)
            folders[:] = [name for name in folders if os.path.join(place, name) not in skip]
            files = [name for name in files if os.path.join(place, name) not in skip]
        folders.sort()
        yield from (Path(root, name).relative_to(folder).as_posix() for name in folders)
        for name in sorted([*files, *(name for name in folders if os.path.islink(os.path.join(root, name)))]):
            path = Path(root, name)
            yield _file(path, path.relative_to(folder).as_posix())


def _raise(error: OSError) -> None:
    raise error


def _file(path: Path, name: str) -> PackedFile:
    found = path.lstat()
    flags = os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK
    return PackedFile(
        name, lambda: os.fdopen(os.open(path, flags), "rb"), found.st_size, not stat.S_ISREG(found.st_mode)
    )


def _is_plain(file: IO[bytes]) -> bool:
    """Whether it is a file of the machine's: others seek by reading all again."""
    try:
        return file.fileno() >= 0
    except (OSError, AttributeError):
        return False


def _chunks(file: IO[bytes]) -> Iterator[bytes]:
    return iter(partial(file.read, CHUNK_BYTES), b"")


def _copied(chunks: Iterable[bytes], stack: ExitStack) -> IO[bytes]:
    plain: IO[bytes] = stack.enter_context(tempfile.TemporaryFile())  # noqa: SIM115
    for chunk in chunks:
        if plain.tell() + len(chunk) > MOST_ARCHIVE_BYTES:
            raise SubmissionError(f"the archive unpacks to more than {MOST_ARCHIVE_BYTES >> 20} MiB")
        plain.write(chunk)
    plain.seek(0)
    return plain


def _zip(name: str, file: IO[bytes], stack: ExitStack, most_index: int) -> Iterator[PackedFile | str]:
    _check_index(file, most_index)
    archive = stack.enter_context(zipfile.ZipFile(file))
    for info in archive.infolist():
        if info.flag_bits & 1:
            raise SubmissionError(f"{name} is encrypted")
        if info.is_dir():
            yield _name(info)
        else:
            mode = info.external_attr >> 16
            is_link = bool(mode) and stat.S_IFMT(mode) not in (0, stat.S_IFREG)
            opened: Any = lambda info=info: archive.open(info)  # noqa: E731
            yield PackedFile(_name(info), opened, info.file_size, is_link)


def _name(info: zipfile.ZipInfo) -> str:
    """macOS writes UTF-8 and does not say so."""
    name = info.filename.replace("\\", "/")
    if info.flag_bits & 0x800:
        return name
    try:
        return name.encode("cp437").decode()
    except UnicodeError:
        return name


def _check_index(file: IO[bytes], most: int) -> None:
    """Refuse an index that would cost memory: it is read as a whole when the archive is opened."""
    file.seek(0, os.SEEK_END)
    file.seek(max(0, file.tell() - (1 << 16) - 64))
    tail = file.read()
    at = tail.rfind(_END_OF_ZIP)
    if at < 0 or len(tail) < at + 16:
        raise SubmissionError("the zip file has no index: it is not complete, or not a zip file")
    (size,) = struct.unpack_from("<L", tail, at + 12)
    if size > most:
        raise SubmissionError("the zip file says that it has more files than a submission may have")
    file.seek(0)


def _tar(packed: IO[bytes], stack: ExitStack) -> Iterator[PackedFile | str]:
    plain = _copied(_decompressed(packed), stack)  # a bounded copy, so that no member can be larger than that
    archive = stack.enter_context(tarfile.open(fileobj=plain, mode="r:"))  # noqa: SIM115
    for member in archive:
        if member.isdir():
            yield member.name
        else:
            opened: Any = lambda member=member: archive.extractfile(member)  # noqa: E731
            yield PackedFile(member.name, opened, member.size, is_link=not member.isreg())


def _decompressed(packed: IO[bytes]) -> Iterator[bytes]:
    """Yield the bytes of a tar. Parallel compressors write several streams, and data may follow the last one."""
    head = packed.read(6)
    packed.seek(0)
    if head.startswith(_XZ):
        yield from _xz_chunks(packed)
    elif head.startswith((_GZIP, _BZIP2)):
        try:
            with gzip.open(packed) if head.startswith(_GZIP) else bz2.open(packed) as file:
                yield from iter(partial(file.read1, CHUNK_BYTES), b"")
        except OSError as error:
            if error.errno:  # a device has failed; gzip and bz2 give no number for bad data
                raise
            if not str(error).startswith("Not a gzipped file"):  # gzip's word for data after the last stream
                raise SubmissionError(f"the archive is damaged: {error}") from None
    else:
        yield from _chunks(packed)


def _xz_chunks(packed: IO[bytes]) -> Iterator[bytes]:
    """``lzma.open`` has no limit on memory, and a header of a few bytes can ask for 4 GiB."""
    while packed.read(len(_XZ)) == _XZ:
        packed.seek(-len(_XZ), os.SEEK_CUR)
        stream = lzma.LZMADecompressor(memlimit=LZMA_MEMORY_BYTES)
        while not stream.eof:
            data = packed.read(CHUNK_BYTES) if stream.needs_input else b""
            if stream.needs_input and not data:
                raise EOFError("it ends too early")
            yield stream.decompress(data, CHUNK_BYTES)
        rest = stream.unused_data.lstrip(b"\0")  # zeros may stand between two streams
        while not rest and (data := packed.read(CHUNK_BYTES)):
            rest = data.lstrip(b"\0")
        packed.seek(-len(rest), os.SEEK_CUR)
