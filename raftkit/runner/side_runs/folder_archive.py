"""Keeps a server's folder, as it was before and after a crash, beside the trace.

It is one archive: the names are the implementation's, and no tool should meet them as files unasked.
"""

import zipfile
from contextlib import suppress
from pathlib import Path

from raftkit.model.files import LONGEST_PATH, MOST_BYTES, ROOT, CrashedFolder, is_folder
from raftkit.support.paths import FOLDERS_FILE


def write_archive(trace_file: str, crash: CrashedFolder) -> None:
    """Write ``S1-before/`` and ``S1-after/``. A result is complete without them, so an error is ignored."""
    path = Path(trace_file).with_name(FOLDERS_FILE)
    with suppress(OSError), zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as archive:
        for when, left in (("before", {}), ("after", crash.left)):
            image, paths, room = crash.files.image(left), {ROOT: f"S{crash.server}-{when}"}, 2 * MOST_BYTES
            archive.mkdir(paths[ROOT])
            for folder, name, node in image.walk():
                paths[node], data = f"{paths[folder]}/{name}", image.files.get(node, b"")
                room -= len(data)  # a file may have thousands of names
                if room < 0 or len(paths[node]) > 2 * LONGEST_PATH:
                    break
                if is_folder(node):
                    archive.mkdir(paths[node])
                else:
                    archive.writestr(zipfile.ZipInfo(paths[node]), data, zipfile.ZIP_DEFLATED)
