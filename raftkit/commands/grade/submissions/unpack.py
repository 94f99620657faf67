"""Lays out what one person has handed in, in a folder of its own: plain files, within bounds, and nothing outside.

Code is needed, everything else is not: a screenshot, a log or an environment is left out with a note where it has no
place, and never a reason to refuse the code beside it.
"""

import hashlib
import os
import unicodedata
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field, replace
from pathlib import Path, PurePosixPath
from typing import IO

from raftkit.commands.grade.submissions.archives import (
    ARCHIVES,
    CHUNK_BYTES,
    CLOSED,
    PackedFile,
    SubmissionError,
    archive_errors,
    files_in,
)

MOST_BYTES = 64 << 20
"""Of all files together; a lab has some kilobytes."""
MOST_FILES = 2000
MOST_DEPTH = 16
LONGEST_NAME = 200
"""Bytes of one folder's or file's name; file systems take 255."""
MOST_ARCHIVES = 8
"""So many are opened of one submission, those in archives included."""
MOST_NESTED = 4
"""Levels of archives within archives."""
MOST_CODE_BYTES = 1 << 20
"""Of a file that is looked at as code."""
JUNK = frozenset({
    "__MACOSX", ".DS_Store", "__pycache__", ".git", ".hg", ".svn", ".venv", "venv", "node_modules", ".idea", ".vscode",
    ".mypy_cache", ".pytest_cache", ".ruff_cache", ".raftkit", "Thumbs.db", "desktop.ini", "site-packages",
    "dist-packages", ".ipynb_checkpoints", "Icon\r",
})  # fmt: skip
"""What systems, editors and tools leave behind."""
ENVIRONMENT = "pyvenv.cfg"
"""Lies in the folder of each virtual environment, whatever that is called."""
_NO_OWN_CODE = (JUNK - {"venv", ".venv"}) | {"lib", "lib64", "Lib"}
"""Folders that no student works in. The last three hold the library of an environment."""
CODE = (".py", ".go", ".mod", ".sum")
MISNAMED = ".py.txt"
"""What browsers and mail programs make of ``.py``."""
TEXT = ".txt"
PLACEHOLDER = ".keep"
"""An empty file that keeps its folder in each copy of a submission, also on a cluster."""
MOST_EMPTY_FOLDERS = 100
_HINTS = (b"get_state", b"GetState")
"""Every Raft of the lab has this method."""


@dataclass(slots=True)
class Unpacked:
    """What was laid out.

    Attributes:
        files: The files' paths there, in order.
        empty_folders: The folders that were made although no file lies in them.
        links: Links and devices that were left out.
        left_out: Other files that were, each with the reason.
        misplaced: The Rafts that were left out with a virtual environment.
        notes: What else was done to what was handed in.
        digest: SHA-256 over names and contents of the files.
        handed_in: SHA-256 of each file as it was handed in, by its name; an archive as a whole.
    """

    folder: Path
    files: tuple[str, ...] = ()
    empty_folders: tuple[str, ...] = ()
    links: tuple[str, ...] = ()
    left_out: list[str] = field(default_factory=list)
    misplaced: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    digest: str = ""
    handed_in: dict[str, str] = field(default_factory=dict)


def unpack(handed_in: Sequence[PackedFile], folder: Path) -> Unpacked:
    """Copy a submission's files into a folder that does not exist yet; archives are opened where the code is in them.

    Raises:
        SubmissionError: It is no submission: damaged, too large, or it reaches out of its folder.
        OSError: The host cannot read or write it.
    """
    folder.mkdir(parents=True)
    found = Unpacked(folder)
    with ExitStack() as stack:
        files = _opened(list(_usable(handed_in, found)), stack, found)
        found.links = tuple(sorted(file.name for file in files if file.is_link))
        digests, left = {}, MOST_BYTES
        for file in _chosen([file for file in files if not file.is_link], found):
            with archive_errors(file.name):
                size, digests[file.name] = _write(file, folder / file.name, left)
            left -= size
    found.empty_folders = _keep_folders(files, folder)
    found.files = tuple(sorted(digests))
    names = [_clean_name(file.name) for file in handed_in]
    found.handed_in |= {name: digests[name] for name in names if name in digests}
    lines = "".join(f"{digest} {name}\n" for name, digest in sorted(digests.items()))
    found.digest = hashlib.sha256(lines.encode()).hexdigest()
    return found


# -- Which files count


def without_junk(files: Sequence[PackedFile]) -> Iterator[PackedFile]:
    """Yield the files that no tool has left behind."""
    environments = _environments(files)
    for file in files:
        path = PurePosixPath(file.name)
        if any(part in JUNK or part.startswith("._") for part in path.parts):
            continue
        if not (environments and environments & {str(parent) for parent in path.parents}):
            yield file


def may_be_own_raft(file: PackedFile) -> bool:
    """Whether a file among the junk may be the student's work: some write their code into the folder ``venv``."""
    if any(part in _NO_OWN_CODE or part.startswith("._") for part in PurePosixPath(file.name).parts):
        return False
    try:
        return _is_raft(file)
    except (OSError, SubmissionError):
        return False  # damaged junk must not keep the code beside it from being graded


def _environments(files: Sequence[PackedFile]) -> set[str]:
    return {
        str(PurePosixPath(file.name).parent) for file in files if PurePosixPath(file.name).name == ENVIRONMENT
    } - {"."}  # of a submission that lies in its own environment, JUNK names the rest


def _usable(files: Sequence[PackedFile], found: Unpacked) -> Iterator[PackedFile]:
    """Those that are not left behind by tools, under names that any system takes."""
    names: set[str] = set()
    kept = list(without_junk(files))
    kept_names = {file.name for file in kept}
    junk = (file for file in files if file.name not in kept_names)
    misplaced = [_clean_name(file.name) for file in junk if may_be_own_raft(file)]
    found.misplaced += misplaced
    found.left_out += [f"{name}: it is inside a virtual environment" for name in misplaced]
    for file in kept:
        path = PurePosixPath(file.name)
        parts = _parts(path)
        if (
            path.is_absolute() or ".." in parts
        ):  # as they are written: an invisible sign may stand between two dots
            raise SubmissionError(
                f"a file would be written outside the submission's folder: {file.name[:100]}"
            )
        name = "/".join(parts)
        if len(parts) > MOST_DEPTH or any(len(part.encode()) > LONGEST_NAME for part in parts):
            found.left_out.append(f"{name[:60]}…: its name is too long")
        elif name in names and not name.lower().endswith(CODE):
            found.left_out.append(f"{name}: another file has this name")
        elif name in names:
            raise SubmissionError(f"two files are called {name}")
        elif name:
            names.add(name)
            yield file if name == file.name else replace(file, name=name)
    environments = sorted(map(_clean_name, _environments(files)))
    found.left_out += [f"{folder}/: a virtual environment" for folder in environments]


def _clean_name(name: str) -> str:
    return "/".join(_parts(PurePosixPath(name)))


def _parts(path: PurePosixPath) -> list[str]:
    """A path's names, each with whole accents: macOS writes them in two characters, and imports have one."""
    return [unicodedata.normalize("NFC", part) for part in map(_printable, path.parts) if part]


def _printable(part: str) -> str:
    """A name without what only confuses: spaces of other widths, joiners, control characters."""
    if part.isprintable():
        return part
    return "".join(sign if sign.isprintable() else " " if sign.isspace() else "" for sign in part).strip()


def _opened(files: list[PackedFile], stack: ExitStack, found: Unpacked) -> list[PackedFile]:
    """The files, with those of their archives where no code lies beside them."""
    count = 0
    for _ in range(MOST_NESTED):
        packed = [file for file in files if file.is_archive]
        if not packed or any(_is_raft(file) for file in files):
            break
        count += len(packed)
        if count > MOST_ARCHIVES:
            raise SubmissionError(f"the submission has {count} archives: at most {MOST_ARCHIVES} are allowed")
        files = [file for file in files if not file.is_archive]
        for archive in packed:
            inside = files_in(archive, stack)
            if not found.handed_in:
                found.handed_in[archive.name] = _digest(archive)
            taken = {file.name for file in files}
            place = (
                ""
                if len(packed) == 1 and not taken & {file.name for file in inside}
                else f"{_stem(archive.name)}/"
            )
            files += _usable([replace(file, name=place + file.name) for file in inside], found)
    else:
        if any(file.is_archive for file in files) and not any(map(_is_raft, files)):
            raise nested_too_deeply("the submission")
    for file in files:
        if file.name.lower().endswith(CLOSED):
            found.left_out.append(
                f"{file.name}: raftkit cannot open this format; unpack the file, and make a zip file with the same name"
            )
        elif file.is_archive:
            found.notes.append(f"{file.name} was not opened")
    has_code = any(_is_raft(file) for file in files)
    return [_renamed(file, files, found, has_code=has_code) for file in files]


def nested_too_deeply(what: str) -> SubmissionError:
    """Return the refusal of archives that are nested beyond the limit."""
    return SubmissionError(
        f"{what} has archives nested more than {MOST_NESTED} levels deep: unpack the outer archives"
    )


def _is_raft(file: PackedFile, endings: tuple[str, ...] = (*CODE[:2], MISNAMED)) -> bool:
    """Whether this seems to be the code that is looked for."""
    if file.is_link or file.size > MOST_CODE_BYTES or not file.name.lower().endswith(endings):
        return False
    with archive_errors(file.name), file.open() as opened:
        text = opened.read(MOST_CODE_BYTES)
    return any(hint in text for hint in _HINTS)


def _stem(name: str) -> str:
    ending = next(
        (ending for ending in sorted(ARCHIVES, key=len, reverse=True) if name.lower().endswith(ending)), ""
    )
    return name[: len(name) - len(ending)] if ending else f"{name}.files"


def _renamed(file: PackedFile, files: Sequence[PackedFile], found: Unpacked, *, has_code: bool) -> PackedFile:
    """The file under the name by which Python finds it: not ``raft.py.txt``, ``raft.PY``, or ``raft.txt``."""
    stem = file.name.rpartition(".")[0]
    if file.name.lower().endswith(MISNAMED):
        right = stem
    elif not has_code and _is_raft(file, (TEXT,)):
        right = f"{stem}.py"
    else:
        right = file.name
    if right.lower().endswith(CODE):
        stem, _, ending = right.rpartition(".")
        right = f"{stem}.{ending.lower()}"
    if right == file.name or any(other.name == right for other in files):
        return file
    found.notes.append(f"{file.name} was renamed to {right}")
    return replace(file, name=right)


def _digest(file: PackedFile) -> str:
    digest = hashlib.sha256()
    with file.open() as opened:
        while data := opened.read(CHUNK_BYTES):
            digest.update(data)
    return digest.hexdigest()


def _chosen(files: Sequence[PackedFile], found: Unpacked) -> Iterator[PackedFile]:
    """All code, and of the rest what there is room for, the smallest first."""
    code = [file for file in files if file.name.lower().endswith(CODE)]
    if len(code) > MOST_FILES:
        raise SubmissionError(f"the submission has more than {MOST_FILES} files")
    yield from code
    count, size = len(code), sum(file.size for file in code)
    for file in sorted((file for file in files if file not in code), key=lambda file: file.size):
        count, size = count + 1, size + file.size
        if count <= MOST_FILES and size <= MOST_BYTES:
            yield file
        else:
            found.left_out.append(f"{file.name}: {_megabytes(file.size)}, not needed")


def _megabytes(size: int) -> str:
    return f"{size >> 20} MiB" if size >> 20 else f"{size:,} bytes"


# -- Writing them


def _keep_folders(files: Sequence[PackedFile], folder: Path) -> tuple[str, ...]:
    """A lab may write into ``logs/``, although that was handed in empty, or with only a log that was too large."""
    paths = {
        tuple(_parts(PurePosixPath(file.name).parent / name))
        for file in files
        for name in (".", *file.empty_folders)
    }
    unwanted = JUNK | {"..", "/", "//"}
    usable = sorted(parts for parts in paths if len(parts) < MOST_DEPTH and unwanted.isdisjoint(parts))
    missing = [path for parts in usable if not os.path.lexists(path := folder.joinpath(*parts))]
    for path in missing[:MOST_EMPTY_FOLDERS]:
        with suppress(OSError, ValueError):  # a file has its name, or no system takes that
            path.mkdir(parents=True)
            (path / PLACEHOLDER).touch()
    return tuple(path.relative_to(folder).as_posix() for path in missing[:MOST_EMPTY_FOLDERS])


def _write(file: PackedFile, path: Path, left: int) -> tuple[int, str]:
    """Write a file, at most so many bytes of it; return its size and SHA-256."""
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        target = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_NOFOLLOW, 0o644)
    except (FileExistsError, NotADirectoryError):
        raise SubmissionError(
            f"the submission has two files, or a file and a folder, with the name {file.name}"
        ) from None
    with os.fdopen(target, "wb") as written, file.open() as source:
        return _copy(source, written, left)


def _copy(source: IO[bytes], file: IO[bytes], left: int) -> tuple[int, str]:
    digest, size = hashlib.sha256(), 0
    while data := source.read(CHUNK_BYTES):
        size += len(data)
        if size > left:
            raise SubmissionError(f"the submission's files have more than {MOST_BYTES >> 20} MiB")
        digest.update(data)
        file.write(data)
    return size, digest.hexdigest()
