"""Which files hold the staff's decisions. Those of a joined grading are copied, to count in later sessions, too."""

import os
import shutil
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from raftkit.commands.grade.people.decisions import DECISIONS_FILE, DECISIONS_TABLE
from raftkit.commands.grade.submissions.submission import key_for
from raftkit.support.files import AtomicFile

JOINED = "joined"


def files_called(name: str, *folders: Path) -> Iterator[Path]:
    """Yield the files of this name, also as ``.yml``, in capitals, or with the ``.txt`` that Windows adds and hides."""
    alike = {name, name.replace(".yaml", ".yml"), f"{name}.txt"}
    for folder in folders:
        found = sorted(folder.iterdir()) if folder.is_dir() else []
        yield from (path for path in found if path.name.casefold() in alike and path.is_file())


@dataclass(frozen=True, slots=True)
class DecisionFiles:
    """The files of one session. All folders are absolute."""

    out: Path
    beside_rubric: Path
    join: Sequence[Path]

    @property
    def own(self) -> list[Path]:
        """Those among the results and beside the rubric."""
        return own_files(*dict.fromkeys((self.out, self.beside_rubric)))

    @property
    def joined(self) -> list[Path]:
        """Those of the gradings that are joined now, and the copies of those that were joined before."""
        copies = sorted(set((self.out / JOINED).glob("*")) - set(self.copies))
        return [file for folder in (*self.copies.values(), *copies) for file in with_joined(folder)]

    def keep_joined(self) -> None:
        """Copy the decisions of the gradings that are joined now, in place of earlier copies; or raise OSError."""
        for copy, folder in self.copies.items():
            files = {copy / file.relative_to(folder): file.read_bytes() for file in with_joined(folder)}
            shutil.rmtree(copy, ignore_errors=True)
            for file, data in files.items():
                file.parent.mkdir(parents=True, exist_ok=True)
                AtomicFile(file).write(data)

    @property
    def copies(self) -> dict[Path, Path]:
        """The gradings that are joined now, by the folder that gets the copy of their decisions."""
        others = (folder for folder in self.join if folder not in (self.out, self.beside_rubric))
        return {
            self.out / JOINED / key_for(os.path.relpath(folder, self.out.parent)): folder for folder in others
        }


def own_files(*folders: Path) -> list[Path]:
    """Return the files with decisions that lie directly in these folders."""
    return [path for name in (DECISIONS_FILE, DECISIONS_TABLE) for path in files_called(name, *folders)]


def with_joined(folder: Path) -> list[Path]:
    """Return the files of a grading, and its copies of those that it has joined."""
    return own_files(folder, *sorted((folder / JOINED).rglob("*")))
