"""Writes the reports of a command when it has ended, so that all of them have the same ending."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from raftkit.report.ending import CommandEnding
from raftkit.support.files import AtomicFile
from raftkit.support.output_files import OutputFile
from raftkit.support.paths import relative_path

LOST_SUFFIX = ".lost"
"""Of an empty file which says that the final ``run.json`` is lost. A full disk usually has room for it."""


@dataclass(slots=True)
class _Report:
    file: AtomicFile
    content: Callable[[], bytes]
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

    def add(self, file: AtomicFile, content: Callable[[], bytes]) -> None:
        """Add a file. Its loss changes the ending only if it is an ``OutputFile``, which the user has asked for."""
        self._reports.append(_Report(file, content))
        # What goes into a pipe cannot be corrected, so it is written last.
        self._reports.sort(key=lambda report: report.file.is_stream)

    @contextmanager
    def around_last_screen(self) -> Iterator[None]:
        """Write the reports before a block that prints the verdict, and correct them after it if necessary.

        Each of the two can change the verdict that the other states. A command has not passed without its reports, so
        they come first. If the screen then finds its output closed, the command counts as interrupted.
        """
        self.write()
        yield
        self.write()

    def write(self) -> None:
        """Write each report that lacks the present ending. If one is lost, the others are corrected."""
        while report := next((each for each in self._reports if each.written != self._ending()), None):
            try:
                report.file.write(report.content())
            except OSError as error:
                self._reports.remove(report)
                if isinstance(report.file, OutputFile):
                    self.lost.append(
                        f"{relative_path(str(report.file.path))} could not be written: {error.strerror}"
                    )
                else:
                    with suppress(OSError):
                        report.file.path.with_suffix(LOST_SUFFIX).touch()
            else:
                report.written = self._ending()
                if report.file.is_stream:
                    self._reports.remove(report)
