"""What a session writes into the folder of the results, and what it says about that."""

import time
from pathlib import Path

from raftkit.commands.grade.gradebook import Gradebook, StudentGrade
from raftkit.commands.grade.output import write_class, write_feedback, write_student
from raftkit.commands.grade.output.class_files import IMPORT_FILE
from raftkit.commands.grade.output.offered_choices import offer_choices
from raftkit.commands.grade.output.pages import CLASS_PAGE
from raftkit.commands.grade.output.report_folders import STUDENTS, clear_reports
from raftkit.commands.grade.output.summary import brief_lines, class_lines, student_line
from raftkit.commands.grade.people.decisions import DECISIONS_FILE
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.submissions.same_code import some_names
from raftkit.commands.grade.tables import FORMULA
from raftkit.commands.grade.upload import uploaded_grades, withheld_grades
from raftkit.report.screen.terminal import Screen
from raftkit.support.exit_codes import Exit
from raftkit.support.paths import relative_path
from raftkit.support.text import format_duration, pluralize, sanitize_line

MOST_NAMED = 12


class SessionOutput:
    """The files and the lines of one session. Each method raises OSError if the folder cannot be written."""

    def __init__(
        self, folder: Path, title: str, roster: Roster | None, screen: Screen, *, quiet: bool
    ) -> None:
        self._folder = folder
        self._title = title
        self._roster = roster
        self._screen = screen
        self._quiet = quiet
        self._began = time.monotonic()
        self._reported: set[str] = set()
        self._kept_names: dict[str, str] = {}
        """The new names of the files that may have the teacher's edits. The last screen lists them."""

    def clear_reports(self) -> None:
        """Remove the reports of earlier sessions."""
        if kept := clear_reports(self._folder):
            self._kept_names[f"{STUDENTS}/"] = f"{kept.name}/"

    def write_student(self, grade: StudentGrade) -> None:
        """Write the files of one student."""
        write_student(grade, self._title, self._folder)
        self._reported.add(grade.key)

    def report_student(self, grade: StudentGrade) -> None:
        """Write the files of one student, and show the student's row."""
        self.write_student(grade)
        if not self._quiet:
            text, style = student_line(grade, self._screen.width)
            self._screen.line(text, style)

    def write_class(self, book: Gradebook) -> None:
        """Write the gradebook, its tables and its page."""
        self._kept_names |= write_class(book, self._folder, self._roster)

    def _say_what_was_kept(self) -> None:
        for name, kept in self._kept_names.items():
            self._screen.line(f"{name} may have your edits, so it is kept as {kept}", "yellow")
        if self._kept_names:
            self._screen.line(f"to change points, use {DECISIONS_FILE}", "yellow")

    def _say_what_goes_back(self, book: Gradebook, folder: str) -> None:
        if self._roster is not None and self._roster.grade_heading and uploaded_grades(book):
            self._screen.line(
                f"import {sanitize_line(folder)}/{IMPORT_FILE} into your course system: "
                f"it lists the students from {self._roster.path.name}, "
                f"with the points in the column {sanitize_line(self._roster.grade_heading)}"
            )
        logins = [one.login for one in book.students if one.login.startswith(FORMULA) and not one.id]
        if logins:
            self._screen.line(
                "import the tables into your course system before you open them in a spreadsheet, which reads "
                f"{logins[0]!a} as a formula and changes it",
                "yellow",
            )

    def _say_what_to_decide(self, book: Gradebook) -> None:
        if not book.to_decide:
            if book.is_complete:
                self._screen.line("nothing is left to decide", "green")
            return
        file = self._folder / DECISIONS_FILE
        name = sanitize_line(relative_path(str(file)))
        try:
            offer_choices(file, book.to_decide)
            advice = f"uncomment one choice per case in {name}, then rerun with --resume"
        except (OSError, UnicodeError):
            advice = f"the choices cannot be written into {name}; {CLASS_PAGE} has them"
        for text, style in brief_lines(book.to_decide, self._screen.width):
            self._screen.line(text, style)
        self._screen.line(advice)

    def _say_who_is_left_out(self, book: Gradebook) -> None:
        if names := [grade.student for grade in withheld_grades(book)]:
            is_everybody = len(names) > MOST_NAMED and not uploaded_grades(book)
            who = f"all {len(names)} grades" if is_everybody else some_names(names, MOST_NAMED)
            self._screen.line(f"until you decide, the upload files leave out {who}", "bold yellow")

    def end(self, book: Gradebook, code: Exit) -> Exit:
        """Write the feedback, say how the class has done and what is left to do, and return the exit code."""
        folder = relative_path(str(self._folder))
        # After Ctrl-C, the runs may be complete although some reports are not written yet.
        for grade in book.students if book.is_complete else ():
            if grade.key not in self._reported:
                self.write_student(grade)
        self._kept_names |= write_feedback(book, self._folder)
        self._say_what_was_kept()
        for text, style in class_lines(book):
            self._screen.line(text, style)
        took = format_duration(time.monotonic() - self._began)
        self._screen.line(
            f"results are in {sanitize_line(folder)}: open {CLASS_PAGE}, or see grades.csv   {took}"
        )
        if book.is_complete:
            self._say_what_goes_back(book, folder)
        self._say_what_to_decide(book)
        if book.is_complete:
            self._say_who_is_left_out(book)
        else:
            missing = pluralize(book.not_run, "run")
            self._screen.line("the upload files have no grades until all runs are made")
            self._screen.line(
                f"{missing} still missing: to continue, use the same command with --resume", "bold yellow"
            )
        lacks_grades = any(grade.points is None for grade in book.students) or withheld_grades(book)
        if code is Exit.PASSED and lacks_grades:
            return Exit.FAULT
        return Exit.INTERRUPTED if self._screen.is_broken else code
