"""The file that a course's system exported comes back with one column changed, and nobody in it is cleared or missed."""

import csv
import io
from datetime import UTC, datetime, timedelta
from pathlib import Path
from random import Random

import pytest

from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.submissions.submission import Person, Submission
from raftkit.commands.grade.tables import TableError, decoded, encoding_warning, read_table

CANVAS = (
    "Student,ID,SIS User ID,SIS Login ID,Section,Lab 1 (77),Lab 2 (78),Current Score\r\n"
    "    Points Possible,,,,,5,10,(read only)\r\n"
    '"One, S",1001,x1,sone,A,4,,80\r\n'
    "=1+1,1002,x2,stwo,A,3,2,60\r\n"
    '"Three, S",1003,x3,@three,A,,9,\r\n'
    '"Student, Test",1099,,,A,,,\r\n'
)
MOODLE = (
    "ID,Vollständiger Name,E-Mail-Adresse,Status,Bewertung,Bestwertung,Zuletzt geändert (Bewertung)\n"
    'Teilnehmer/in3001,S One,one@example.com,Abgegeben,,"10,00",-\n'
    'Teilnehmer/in3002,S Two,two@example.com,Keine Abgabe,,"10,00",-\n'
)
BRIGHTSPACE = (
    "OrgDefinedId,Username,Last Name,First Name,Lab 2 Points Grade <Numeric MaxPoints:10>,End-of-Line Indicator\n"
    "#123,#sone,One,S,,#\n#124,#stwo,Two,S,,#\n"
)
SAKAI = "Lab 2,Points\n\nDisplay ID,ID,Last Name,First Name,grade,Submission date\nsone,sone,One,S,,\nstwo,stwo,Two,S,,\n"
BLACKBOARD = '"Last Name"\t"First Name"\t"Username"\t"Student ID"\t"Lab 2 [Total Pts: 10 Score] |99"\n"One"\t"S"\t"s_one"\t"55"\t""\n'
GITHUB = '"identifier","github_username","github_id","name"\n"One, S","some-login","7",""\n"Two, S","login","8",""\n'


def person(name: str, **known: str) -> Submission:
    return Submission(people=(Person(name=name, key=name, **known),))


def roster(tmp_path: Path, text: str | bytes, title: str = "Lab 2") -> Roster:
    path = tmp_path / "roster.csv"
    path.write_bytes(text if isinstance(text, bytes) else text.encode())
    return Roster(path, title)


def test_canvas_gets_its_own_file_back(tmp_path: Path) -> None:
    """Other assignments and people without a grade are left out; a name is no formula."""
    found = roster(tmp_path, CANVAS)
    everybody = found.complete(
        [person("ones", id="1001"), person("11", id="1002"), person("threes", id="1003")]
    )
    assert [one.people[0].name for one in everybody] == ["=1+1", "One, S", "Three, S"]
    assert found.filled({"ones": "7.5", "11": "0", "threes": ""}).decode() == (
        "Student,ID,SIS User ID,SIS Login ID,Section,Lab 2 (78)\r\n"
        "    Points Possible,,,,,10\r\n"
        '"One, S",1001,x1,sone,A,7.5\r\n'
        "'=1+1,1002,x2,stwo,A,0\r\n"
    )
    assert found.max_points == 10


def test_moodle_gets_its_worksheet_back_in_its_language(tmp_path: Path) -> None:
    """With its decimal comma, and with a new date: Moodle skips rows that are older than its own grades."""
    found = roster(tmp_path, MOODLE)
    (one, two) = found.complete([person("S One", id="3001")])
    assert (one.key, two.student, two.attempts) == ("S One", "S Two", ())
    rows = list(csv.reader(io.StringIO(found.filled({"S One": "7.5", two.key: ""}).decode())))
    assert [row[:-1] for row in rows[1:]] == [
        ["Teilnehmer/in3001", "S One", "one@example.com", "Abgegeben", "7,5", "10,00"],
    ]
    assert abs(datetime.now(UTC) - datetime.strptime(rows[1][-1], "%Y-%m-%d %H:%M:%S %z")) < timedelta(
        minutes=5
    )


@pytest.mark.parametrize(
    ("text", "submission", "row"),
    [
        pytest.param(
            BRIGHTSPACE, person("S One", id="999"), ["#123", "#sone", "One", "S", "5", "#"], id="brightspace"
        ),
        pytest.param(
            SAKAI, person("One, S", login="sone"), ["sone", "sone", "One", "S", "5", ""], id="sakai"
        ),
        pytest.param(
            BLACKBOARD, person("x", login="s_one"), ["One", "S", "s_one", "55", "5"], id="blackboard"
        ),
    ],
)
def test_other_systems_get_theirs(tmp_path: Path, text: str, submission: Submission, row: list[str]) -> None:
    """People are found by number, login or name, whichever the file has."""
    found = roster(tmp_path, text)
    found.complete([submission])
    (tmp_path / "back.csv").write_bytes(found.filled({submission.key: "5"}))
    assert read_table(tmp_path / "back.csv").rows[-1] == row


def test_points_of_another_lab_are_no_numbers_of_people(tmp_path: Path) -> None:
    """Moodle's gradebook does not have the numbers by which it delivers a class; names have to do."""
    found = roster(
        tmp_path,
        "First name,Last name,ID number,Assignment: Lab 1 (Real),Assignment: Lab 2 (Real)\n"
        "Ann,One,,8.00,-\nBo,Two,,9.00,-\nCee,Three,,7.00,-\n",
    )
    everybody = [person("Ann One", id="7"), person("Bo Two", id="8"), person("Cee Three", id="9")]
    assert [(one.key, one.student) for one in found.complete(everybody)] == [
        ("Ann One", "Ann One"),
        ("Bo Two", "Bo Two"),
        ("Cee Three", "Cee Three"),
    ]
    assert b"Bo,Two,,5\r\n" in found.filled({"Bo Two": "5"})


def test_github_classroom_tells_whose_a_repository_is(tmp_path: Path) -> None:
    """By the longest end of its name that is a login; the names come from the roster."""
    everybody = roster(tmp_path, GITHUB).complete([person("lab2-some-login"), person("lab2-login")])
    assert [(one.key, one.student, one.people[0].login) for one in everybody] == [
        ("lab2-some-login", "One, S", "some-login"),
        ("lab2-login", "Two, S", "login"),
    ]


def separated(separator: str) -> bytes:
    text = io.StringIO()
    csv.writer(text, delimiter=separator).writerows(csv.reader(io.StringIO(CANVAS)))
    return text.getvalue().encode()


AS_SAVED = {
    "utf-8-sig": CANVAS.encode("utf-8-sig"),
    "utf-16": CANVAS.encode("utf-16"),
    "cp1252": CANVAS.replace("Three", "Thrée").encode("cp1252"),
    "semicolons": separated(";"),
    "tabs": separated("\t"),
    "unix": CANVAS.replace("\r\n", "\n").encode(),
    "titles-above": b"Gradebook of CS 101\r\n\r\n" + CANVAS.encode(),
    "numbers-with-a-point": CANVAS.replace("1001", "1001.0").encode(),
    "empty-rows": CANVAS.replace("\r\n", "\r\n,,\r\n \r\n").encode(),
    "a-cell-too-many": CANVAS.replace(",80", ",80,see mail").encode(),
    "a-sum-below": CANVAS.encode() + b"Total,,,,,9,11,\r\n",
    "excel-hint": b"sep=,\r\n" + CANVAS.encode(),
    "another-language": CANVAS.replace("Points Possible", "Mögliche\u00a0Punkte").encode(),
}


@pytest.mark.parametrize("saved", AS_SAVED)
def test_it_is_read_and_written_as_people_save_it(tmp_path: Path, saved: str) -> None:
    """Canvas reads only UTF-8, no tabs, and no title above the headings."""
    found = roster(tmp_path, AS_SAVED[saved])
    assert (len(found.complete([person("ones", id="1001")])), found.max_points) == (3, 10)
    head, _, row, end = found.filled({"ones": "7"}).decode().split("\r\n")
    assert head == "Student,ID,SIS User ID,SIS Login ID,Section,Lab 2 (78)"
    assert (row.replace("1001.0", "1001"), end) == ('"One, S",1001,x1,sone,A,7', "")
    assert bool(found.warning) == (saved == "cp1252")


def test_other_systems_keep_their_separator_and_their_title(tmp_path: Path) -> None:
    found = roster(tmp_path, SAKAI.replace(",", ";").encode("utf-16"))
    found.complete([person("One, S", login="sone")])
    assert found.filled({"One, S": "5"}).decode().splitlines() == [
        "Lab 2;Points",
        "",
        "Display ID;ID;Last Name;First Name;grade;Submission date",
        "sone;sone;One;S;5;",
    ]


@pytest.mark.parametrize(
    ("encoding", "names"),
    [
        ("cp1252", ["Lefèvre, Hélène", "Kjær, Søren"]),
        ("cp1250", ["Dvořák, Jiří", "Šťastná, Růžena"]),
        ("cp1251", ["Жуковин, Иван", "Щеглова, Ольга"]),
        ("cp932", ["高森, 花子", "佐野, 太郎"]),
        ("gb18030", ["王伟", "刘洋"]),
    ],
)
def test_a_few_names_in_a_code_page_are_read_and_written_in_utf_8(tmp_path, encoding, names) -> None:
    """They come after many names in ASCII."""
    everybody = ["Miller, Sarah"] * 100 + names
    rows = [f'"{name}",{number},A,' for number, name in enumerate(everybody)]
    found = roster(tmp_path, "\n".join(["Student,ID,Section,Lab 2 (78)", *rows]).encode(encoding))
    assert {one.student for one in found.complete([person("x", id="101")], "Canvas")} == set(everybody)
    assert names[1] in found.filled({"x": "7"}).decode()
    assert f"assumed {encoding}" in found.warning


@pytest.mark.parametrize("text", ["title: Lab è\n", "Peña: {late: 0}\n", "who,reason\n1,très bien\n"])
def test_rubrics_and_decisions_that_are_not_unicode_stay_cp1252(tmp_path: Path, text: str) -> None:
    file = tmp_path / "file"
    file.write_bytes(text.encode("cp1252"))
    assert decoded(file.read_bytes())[0] == text
    assert "assumed cp1252" in encoding_warning(file)
    file.write_bytes(text.encode())
    assert encoding_warning(file) == encoding_warning(tmp_path / "missing") == ""


def test_a_damaged_roster_is_refused_at_the_start_or_never(tmp_path: Path) -> None:
    """All that is asked of a roster after the runs must work."""
    rng = Random(1)
    pieces = [b"", b"\x81", b"\xff", b'"', b"\n", b"\r", b",", b";", b"1e999", b"\xed\xa0\x80"]
    for _ in range(150):
        data = bytearray(rng.choice([CANVAS, MOODLE, BRIGHTSPACE, SAKAI, BLACKBOARD]).encode())
        for _ in range(3):
            start = rng.randrange(len(data) + 1)
            data[start : start + rng.choice([0, 3, 20])] = rng.choice(pieces)
        try:
            found = roster(tmp_path, bytes(data))
        except TableError:
            continue
        everybody = found.complete([person("S One", id="1001")], rng.choice(["", "Canvas", "Moodle"]))
        assert found.max_points != float("inf")
        for one in everybody:
            found.is_locked(one.key), found.mark_of(one.key), found.date_cells(one)
        if found.grade_heading:
            found.filled({one.key: "1.5" for one in everybody}).decode()


@pytest.mark.parametrize(
    ("data", "message"),
    [
        pytest.param(b"PK\x03\x04", "save it as CSV", id="xlsx"),
        pytest.param(b"just a line\nand another\n", "no columns", id="text"),
        pytest.param(b"", "no columns", id="empty"),
        pytest.param(b"sep=,\n" + b"x" * 200_000, "field limit", id="a-huge-cell"),
        pytest.param(CANVAS.replace("1002", "1.00E+13").encode(), "a spreadsheet has rounded", id="rounded"),
    ],
)
def test_what_is_no_roster_is_refused(tmp_path: Path, data: bytes, message: str) -> None:
    """With what to do."""
    with pytest.raises(TableError, match=message):
        roster(tmp_path, data)


def test_it_is_clear_which_column_takes_the_points_or_none_does(tmp_path: Path) -> None:
    """Two labs, and the rubric's title is neither; or one, which has points already."""
    assert roster(tmp_path, "Student,ID,Lab 1 (77)\nS One,1001,\n", "Raft").grade_heading == "Lab 1 (77)"
    assert roster(tmp_path, "Student,ID,Lab 1 (77)\nS One,1001,4\n", "Raft").grade_heading == ""
    found = roster(tmp_path, CANVAS, "Raft")
    assert found.grade_heading == ""
    with pytest.raises(TableError, match="rubric's title"):
        found.filled({})


@pytest.mark.parametrize(
    ("text", "people"),
    [
        (MOODLE + "Total,,,,17,,\n", 2),
        (MOODLE + "Summe,2,,,17,,\nMittelwert,,,,8,,\n", 2),
        ("Identifier,Grade\nParticipant 1,\nTotal,4\n", 1),
        (BRIGHTSPACE + "Total,,,,9,#\n", 2),
        (MOODLE + "guest,S Three,,,,,\n", 3),
        ("ID,Name\ns1,S One\nstwo,S Two\n", 2),
        ("identifier,github_username,name\ns1,one,\nstwo,,\n", 2),
    ],
)
def test_a_sum_below_the_people_is_no_person(tmp_path: Path, text: str, people: int) -> None:
    assert len(roster(tmp_path, text).complete([])) == people


@pytest.mark.parametrize(
    ("text", "most"),
    [
        (MOODLE, 10),
        (MOODLE.replace("10,00", "1,00E+02"), 100),
        (CANVAS.replace(",5,10,", ",5,2.5e1,"), 25),
        (BRIGHTSPACE.replace("MaxPoints:10", "MaxPoints:1E+02"), 100),
        (MOODLE.replace("10,00", "E2"), None),
    ],
)
def test_a_maximum_may_have_an_exponent(tmp_path: Path, text: str, most: float | None) -> None:
    assert roster(tmp_path, text).max_points == most


@pytest.mark.parametrize("heading", ["Lab 2（78）", "Lab 2\u3000（７８）"])
def test_a_heading_may_have_full_width_brackets(tmp_path: Path, heading: str) -> None:
    found = roster(tmp_path, CANVAS.replace("Lab 2 (78)", heading))
    found.complete([person("ones", id="1001")])
    assert found.filled({"ones": "7"}).decode().splitlines()[::2] == [
        f"Student,ID,SIS User ID,SIS Login ID,Section,{heading}",
        '"One, S",1001,x1,sone,A,7',
    ]
    assert roster(tmp_path, CANVAS.replace("Lab 2 (78)", heading), "Lab 3").grade_heading == ""
