"""Writes the reports of a command when it has ended, so that all of them have the same ending."""

from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from raftkit.report.ending import CommandEnding
from raftkit.support.files import AtomicFile
from raftkit.support.paths import relative_path


@dataclass(slots=True)
class _Report:
    file: AtomicFile
    content: Callable[[], bytes]
    is_asked_for: bool
    written: CommandEnding | None = None


class ReportFiles:
    """The files of ``--json`` and ``--junit``, and the ``run.json`` that ``raftkit runs`` reads.

    Attributes:
        lost: A sentence for each file that the user has asked for, and that could not be written. A command has not
            passed without its report, so these belong to the troubles of its ending.
    """

    def __init__(self, ending: Callable[[], CommandEnding]) -> None:
        self._ending = ending
        self._reports: list[_Report] = []
        self.lost: list[str] = []

    def add(self, path: Path, content: Callable[[], bytes], *, is_asked_for: bool = True) -> None:
        """Add a file. Its loss changes the ending only if the user has asked for it."""
        self._reports.append(_Report(AtomicFile(path), content, is_asked_for))
        # What goes into a pipe cannot be corrected, so it is written last.
        self._reports.sort(key=lambda report: report.file.is_special)

    def write(self) -> None:
        """Write each report that lacks the present ending. If one is lost, the others are corrected."""
        while report := next((each for each in self._reports if each.written != self._ending()), None):
            try:
                report.file.write(report.content())
            except OSError as error:
                self._reports.remove(report)
                if report.is_asked_for:
                    self.lost.append(
                        f"{relative_path(str(report.file.path))} could not be written: {error.strerror}"
                    )
            else:
                report.written = self._ending()
                if report.file.is_special:
                    self._reports.remove(report)
