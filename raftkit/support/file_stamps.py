"""Notices that files have changed, without reading them."""

import contextlib
import os
from pathlib import Path

MOST_FOLDERS = 500
"""A lab may lie in a home folder. The nearest folders count."""
_NO_SOURCES = ("__pycache__", "node_modules")


def scan_folders(root: Path, suffixes: tuple[str, ...]) -> tuple[list[str], list[str]]:
    """Return the folders below a root, and their files with these suffixes. Hidden ones and venvs are left out."""
    folders, files = [str(root)], []
    for folder in folders:  # it grows: breadth first
        with contextlib.suppress(OSError), os.scandir(folder) as entries:
            for entry in sorted(entries, key=lambda entry: entry.name):
                if entry.name.endswith(suffixes) and not entry.name.startswith("."):
                    files.append(entry.path)
                elif len(folders) < MOST_FOLDERS and _may_have_sources(entry):
                    folders.append(entry.path)
    return folders, files


def change_stamp(path: str) -> tuple[int, ...]:
    """Return what differs after any change to a file, a folder or a link, also after one that was undone."""
    try:
        status, link = os.stat(path), os.lstat(path)
    except OSError:
        return ()
    return status.st_ino, status.st_size, status.st_mtime_ns, status.st_ctime_ns, link.st_ctime_ns


def _may_have_sources(entry: os.DirEntry[str]) -> bool:
    if entry.name.startswith(".") or entry.name in _NO_SOURCES or not entry.is_dir():
        return False
    # A package may be a link. One that leads upwards would bring the same files again and again.
    if entry.is_symlink() and any(map(Path(entry).samefile, Path(entry).parents)):
        return False
    return not os.path.exists(os.path.join(entry.path, "pyvenv.cfg"))
