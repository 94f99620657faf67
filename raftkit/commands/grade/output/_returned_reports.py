"""``feedback.zip``: each student's report and timeline, named so that Canvas and Moodle know whose they are."""

import io
import re
import zipfile
from pathlib import Path

from raftkit.commands.grade.gradebook import Gradebook
from raftkit.commands.grade.output.pages import STUDENT_PAGE, TIMELINE
from raftkit.commands.grade.upload import released_students

FEEDBACK_FILE = "feedback.zip"
_TO_THE_TIMELINE = re.compile(r'<a class="button"[^>]*>Open (.*?)</a>', re.DOTALL)
_WITHOUT_LINK = (
    rf'<span class="attached">For \1, download <b>{TIMELINE}</b>, which came with this report.</span>'
)
"""A course system gives each file an address of its own, so no link can lead from one to the other."""
_PACKED_AT = (1980, 1, 1, 0, 0, 0)
"""Of each file, so that the same reports make the same archive."""


def returned_reports(book: Gradebook, students: Path) -> bytes | None:
    """Return the archive, unless it would be empty; ``students`` holds a folder a student.

    Raises:
        OSError: A report cannot be read.
    """
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w", zipfile.ZIP_DEFLATED) as archive:
        for grade in released_students(book):
            page = students / grade.report_folder / STUDENT_PAGE
            if grade.feedback_name and page.is_file():
                text = _TO_THE_TIMELINE.sub(_WITHOUT_LINK, page.read_text(encoding="utf-8"))
                name = zipfile.ZipInfo(grade.feedback_name + STUDENT_PAGE, _PACKED_AT)
                archive.writestr(name, text, zipfile.ZIP_DEFLATED)
                if (timeline := page.with_name(TIMELINE)).is_file():
                    name = zipfile.ZipInfo(grade.feedback_name + TIMELINE, _PACKED_AT)
                    archive.writestr(name, timeline.read_bytes(), zipfile.ZIP_DEFLATED)
    return data.getvalue() if archive.filelist else None
