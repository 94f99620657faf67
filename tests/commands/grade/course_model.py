"""A course as its teacher knows it: what Canvas or Moodle exports, and which grade each student should get.

This file imports nothing of raftkit. The forms are those of Moodle's `mod/assign/gradingtable.php` and Canvas's
`lib/gradebook_exporter.rb`.
"""

import csv
import math
import zipfile
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from pathlib import Path
from random import Random

NAMES = {"11": "Ann One", "12": "Bo Two", "13": "Cy Three", "14": "Di Four"}
DUE = datetime(2026, 9, 24, 23, 59)
DAY = timedelta(days=1)
FIRST_TEST, SECOND_TEST = "TestInitialElection2A", "TestReElection2A"
SHARES = {"good": 1, "flaky": 0.5, "vacuous": 1, "borrowed": 1}
"""Of the second test's points; the first test always passes. The teacher gives all points if no run says anything."""
COPIES = ("borrowed", "stolen")
"""raftkit names both, and the teacher has allowed the first. Work that is `dead` passes no test."""
WORDS = {
    "en": (
        "Identifier,Full name,Status,Group,Grade,Maximum Grade,Last modified (submission),Last modified (grade)",
        "days hours mins secs",
        "{} late",
    ),
    "fr": (
        "Identifiant,Nom complet,Statut,Groupe,Note,Note maximale,Modification (travail),Modification (note)",
        "jours heures min s",
        "En retard de {}",
    ),
    "unknown": (
        "ID,Name,Tila,Group,Grade,Korkein,Muokattu (palautus),Muokattu (grade)",
        "päivää tuntia min sekuntia",
        "{} myöhässä",
    ),
}


@dataclass(frozen=True)
class Work:
    kind: str = "good"
    at: datetime = DUE - DAY
    version: int = 0
    upload: int = 100
    draft: str = ""
    """The name of a dead Raft, beside which the real one is final.py."""


@dataclass
class CourseModel:
    """Students are their numbers. `owner` says whose work counts for a member of a group."""

    system: str = "Canvas"
    language: str = "en"
    students: tuple[str, ...] = tuple(NAMES)
    maximum: int = 40
    work: dict[str, Work] = field(default_factory=dict)
    owner: dict[str, str] = field(default_factory=dict)
    moodle_group: tuple[str, ...] = ()
    extensions: dict[str, datetime] = field(default_factory=dict)
    due_dates: dict[str, datetime] = field(default_factory=dict)
    marks: dict[str, str] = field(default_factory=dict)
    uploaded: dict[str, str] = field(default_factory=dict)
    by_hand: dict[str, tuple[int, object]] = field(default_factory=dict)
    minus: dict[str, int] = field(default_factory=dict)
    minus_percent: dict[str, int] = field(default_factory=dict)
    second_points: int = 30
    late_percent: int = 10
    deadline: str = f"{DUE:%Y-%m-%d %H:%M}"
    scale_line: str = ""

    # --- the right grades ---

    def work_of(self, student):
        return self.work.get(self.owner.get(student, student))

    def code_of(self, student):
        work = self.work_of(student)
        return work and (work.kind, work.version)

    def points_by_hand(self, student):
        points, code = self.by_hand.get(student, (None, None))
        return points if code == self.code_of(student) else None

    def late_days(self, student):
        owner = student if student in self.moodle_group else self.owner.get(student, student)
        due = self._due(owner)
        if self.system == "Moodle":
            due = self.extensions.get(student, max(due, self._due(student)))
        return max(0, math.ceil((self.work_of(student).at - due) / DAY))

    def _due(self, student):
        return self.extensions.get(student, self.due_dates.get(student, DUE))

    def points(self, student):
        work = self.work_of(student)
        if (by_hand := self.points_by_hand(student)) is not None:
            return by_hand
        if work is None or work.kind in ("broken", "dead", "stolen"):
            return 0
        earned = 10 + self.second_points * SHARES[work.kind]
        earned *= max(0, 1 - self.late_percent / 100 * self.late_days(student))
        earned *= 1 - self.minus_percent.get(student, 0) / 100
        return max(0, earned - self.minus.get(student, 0))

    def right_upload(self):
        scale = self.maximum / (10 + self.second_points)
        return {each: self.points(each) * scale for each in self.students if each not in self.marks}

    # --- the files ---

    def write(self, order: Random):
        """Write the rubric, the download and the roster into the current folder."""
        Path("rubric.yaml").write_text(
            f"title: Lab\nseeds: 2\napart: false\ndeadline: {self.deadline}\nlate: {self.late_percent}%\n"
            f"parts: {{{FIRST_TEST}: 10, {SECOND_TEST}: {self.second_points}}}\n{self.scale_line}\n"
        )
        students = order.sample(self.students, len(self.students))
        with zipfile.ZipFile("download.zip", "w") as archive:
            for student in (each for each in students if each in self.work):
                work = self.work[student]
                files = {"raft.py": f"{work.kind} {student} {work.version}"}
                if work.draft:
                    files = {"final.py": files["raft.py"] + "\nclass Raft", work.draft: "dead\nclass Raft"}
                for name, text in files.items():
                    archive.writestr(self._file_name(student).replace("raft.py", name), text)
        if self.system == "Canvas":
            rows = [["Student", "ID", "Section", "Lab (7)"], ["    Points Possible", "", "", self.maximum]]
            rows += [[NAMES[each], each, "A", self._cell(each)] for each in students]
        else:
            rows = [WORDS[self.language][0].split(","), *map(self._worksheet_row, students)]
            if self.due_dates:
                cells = ["Due date", *(_date(self.due_dates.get(each, DUE)) for each in students)]
                rows = [[*row[:4], cell, *row[4:]] for row, cell in zip(rows, cells, strict=True)]
        with open("roster.csv", "w", newline="", encoding="utf-8") as file:
            csv.writer(file).writerows(rows)

    def _cell(self, student):
        return self.marks.get(student) or self.uploaded.get(student, "")

    def _file_name(self, student):
        if self.system == "Moodle":
            who = "Team_5" if student in self.moodle_group else f"{NAMES[student]}_{student}"
            return f"{who}_assignsubmission_file/raft.py"
        work = self.work[student]
        late = "_LATE" if work.at > self.extensions.get(student, DUE) else ""
        return f"{NAMES[student].replace(' ', '').lower()}{late}_{student}_{work.upload}_raft.py"

    def _worksheet_row(self, student):
        group = "Team" if student in self.moodle_group else ""
        work = self.work_of(student) if group else self.work.get(student)
        due = self._due(student)
        status = ["Submitted for grading"] if work else ["No submission", "Assignment is overdue by: 9 days"]
        if work and work.at > due:
            status.append(self._delay(work.at - due))
        if student in self.extensions:
            status.append(f"Extension granted until: {_date(due)}")
        person = f"Participant {student}", NAMES[student], " - ".join(status), group
        return [*person, self._cell(student), f"{self.maximum}.00", _date(work.at) if work else "-", "-"]

    def _delay(self, delay):
        """Moodle names the largest unit, and the next unless that is zero."""
        _, units, sentence = WORDS[self.language]
        counts = delay.days, delay.seconds // 3600, delay.seconds // 60 % 60, delay.seconds % 60
        first = next(place for place, count in enumerate(counts) if count)
        named = list(zip(counts, units.split(), strict=True))[first : first + 2]
        return sentence.format(" ".join(f"{count} {unit}" for count, unit in named if count))


def _date(moment):
    return f"{moment:%A, %d %B %Y, %I:%M %p}"
