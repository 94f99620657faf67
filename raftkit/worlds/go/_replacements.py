"""Files that a build sees in the place of others.

A student's folder is never written to, nor is Go's own: ``go build -overlay`` takes a map from paths to files
elsewhere. A path where nothing lies adds a file, an empty file hides one.
"""

import hashlib
import json
import os
import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from raftkit.model import SECOND

_FIRST_DATE_NS, _DATES_NS = 500_000_000 * SECOND, 500_000_000 * SECOND
"""From 1985 to 2001: every file system can store these times."""


class Replacements:
    """A map that grows, in a folder of its own.

    Args:
        folder: Where the files are written; nothing else may be in it that is called ``*_*.go``.
    """

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._seen: dict[str, str] = {}
        self._frozen: dict[str, str] = {}
        self._digests: dict[str, str] = {}
        self._originals: dict[str, Path] = {}
        self.ignored: set[Path] = set()
        """The files that Go leaves out by itself."""

    def put(self, path: Path, text: str) -> None:
        """Let a text stand at a path."""
        self._seen[str(path)], self._digests[str(path)] = self._write(path, text.encode())

    def put_files(self, folder: Path, files: Iterable[Path]) -> None:
        """Let some of raftkit's own files stand in a folder, under their names."""
        for file in sorted(files):
            self.put(folder / file.name, file.read_text(encoding="utf-8"))

    def freeze(self, path: Path) -> None:
        """Let the build see a file as it is now, whatever is saved later.

        Go hashes a file, and its compiler reads it again. After a save in between, Go's own cache would have the new
        code under the hash of the old, for all later builds.
        """
        if str(path) not in self._seen and str(path) not in self._frozen:
            with suppress(FileNotFoundError, PermissionError):  # Go will say so
                self._frozen[str(path)], _ = self._write(path, path.read_bytes())

    def _write(self, path: Path, data: bytes) -> tuple[str, str]:
        """Write what is to stand at a path; return that file, and its hash."""
        file = self._folder / f"{len(self._originals)}_{path.name}"
        self._originals[file.name] = path
        file.write_bytes(data)
        digest = hashlib.sha256(data).hexdigest()
        # Go keeps an index of each package's imports, by the sizes and times of its files, unless one of them is new.
        # With a time that follows from the text, it need not read the hundreds of files of package runtime again.
        changed_ns = _FIRST_DATE_NS + int(digest, 16) % _DATES_NS
        os.utime(file, ns=(changed_ns, changed_ns))
        return str(file), digest

    def hide(self, path: Path) -> None:
        """Let there be no file at a path."""
        self._seen[str(path)] = self._digests[str(path)] = ""

    def read(self, path: Path) -> str:
        """Return what the build sees at a path; empty if the file is hidden or ignored."""
        file = self._seen.get(str(path), "" if path in self.ignored else path)
        return Path(file).read_text(encoding="utf-8", errors="replace") if file else ""

    def replaced(self, root: Path) -> list[Path]:
        """Return the Go files of a module that the build does not see as they are."""
        paths = map(Path, self._seen)
        return [
            path for path in paths if path.suffix == ".go" and root in path.parents and os.path.isfile(path)
        ]

    def below(self, folder: Path) -> dict[Path, str]:
        """Return the texts that stand in the place of files in a folder."""
        return {path: self.read(path) for path in map(Path, self._seen) if path.is_relative_to(folder)}

    def added_to(self, folder: Path) -> list[Path]:
        """Return the Go files that the build sees in a folder, and that are not on the disk."""
        prefix = str(folder)  # most paths fail this test, which costs much less than making a Path
        paths = (Path(path) for path, file in self._seen.items() if file and path.startswith(prefix))
        return [
            path for path in paths if path.parent == folder and path.suffix == ".go" and not path.exists()
        ]

    def with_original_paths(self, said: str, root: Path) -> str:
        """Return the compiler's output with the user's files, relative to ``root``, in the place of their copies."""

        def original(found: re.Match[str]) -> str:
            path = self._originals.get(found[1])
            return found[0] if path is None else os.path.relpath(path, root)

        folders = "|".join(
            re.escape(str(each)) for each in (os.path.relpath(self._folder, root), self._folder)
        )
        return re.sub(rf"(?:{folders})/(\d+_[^:/\n]+\.go)", original, said)

    def states(self) -> dict[str, str]:
        """Return the hash of each text by its path; it is empty for a hidden file."""
        return dict(self._digests)

    def save(self) -> Path:
        """Write the map; return its path, for ``-overlay``."""
        overlay = self._folder / "overlay.json"
        overlay.write_text(json.dumps({"Replace": self._frozen | self._seen}), encoding="utf-8")
        return overlay
