"""raftkit writes its choices into the teacher's file of decisions, and must leave all else in it as it is."""

import pytest

from raftkit.commands.grade.output import offered_choices
from raftkit.commands.grade.output.offered_choices import offer_choices, withdraw_choices
from raftkit.commands.grade.people.decision_lines import yaml_text
from raftkit.commands.grade.people.decisions import START, read_decisions
from raftkit.commands.grade.question import GradeQuestion, PasteChoice, Topic


def question(name, text="it is late"):
    choices = (
        PasteChoice(text, (f"{yaml_text(name)}: {{late: {days}}}",), effect="9 → 8") for days in (0, 1)
    )
    return GradeQuestion(
        topic=Topic.LATE, who=text, text=text, details=(text,), if_undecided=text, choices=tuple(choices)
    )


def late_days(file):
    return [(line.who.text, line.late) for line in read_decisions(file)[0]]


@pytest.fixture
def file(tmp_path):
    return tmp_path / "decisions.yaml"


def test_offering_twice_changes_nothing_and_decides_nothing(file):
    offer_choices(file, [question("ada")])
    first = file.read_bytes()
    offer_choices(file, [question("ada")])
    assert (file.read_bytes(), late_days(file)) == (first, [])
    assert withdraw_choices(file, [question("ada")])
    assert file.read_text() == START


def test_what_the_teacher_has_written_between_the_choices_stays(file):
    questions = [question("ada"), question("ben")]
    offer_choices(file, questions)
    own = ["ada: {late: 0}  # ill\n## ask Cy\n", "# ben: {late: 4}\n", "# cy: {points: 3}"]
    text = file.read_text().replace("# ada: {late: 0}\n", own[0]).replace("# ben: {late: 1}\n", own[1])
    file.write_text(text + own[2])
    file.chmod(0o600)
    withdraw_choices(file, questions)
    assert file.read_text() == START + "".join(own)
    offer_choices(file, questions[1:])
    assert file.read_text().startswith(f"{START}{''.join(own)}\n##|")
    assert (late_days(file), file.stat().st_mode & 0o777) == ([("ada", 0)], 0o600)


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-be", "cp1252"])
def test_the_file_keeps_its_encoding_and_its_line_ends(file, encoding):
    own = "# für später\r\nzoe: {late: 2}\r\n".encode(encoding)
    file.write_bytes(own)
    offer_choices(file, [question("李")])
    text = file.read_bytes().decode(encoding)
    assert text.count("\n") == text.count("\r\n")
    offered = file.read_bytes()
    file.write_bytes(text.replace('# "', '"', 1).encode(encoding))
    assert late_days(file) == [("zoe", 2), ("李", 0)]
    file.write_bytes(offered)
    withdraw_choices(file, [question("李")])
    assert file.read_bytes() == own


@pytest.mark.parametrize(
    "sign", ["\n", "\r", "\x85", "\u2028", "\u2029", "\ufffe", "\udc80", "\x1b[2J", "\0"]
)
def test_no_text_of_a_submission_leaves_its_comment(file, sign):
    offer_choices(file, [question("ada", f"x{sign}ada: {{late: 0}}{sign}{'y' * 99}")])
    assert late_days(file) == []
    assert all(line.startswith("#") and line.isprintable() for line in file.read_text().splitlines())


def test_many_questions_leave_the_file_small_enough_to_be_read(file, monkeypatch):
    monkeypatch.setattr(offered_choices, "MOST_CHARACTERS", 1000)
    offer_choices(file, [question(f"s{number}") for number in range(50)])
    assert len(file.read_text()) < len(START) + 1300
    assert file.read_text().endswith(f"{offered_choices.IS_FULL}\n")
