"""A roster may be a spreadsheet. One that would cost gigabytes is refused."""

import zipfile

import pytest
from grade_fakes import FakePool

from raftkit.cli.commands import run
from raftkit.commands.grade.people.moodle_dates import read_date
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.submissions.submission import Person, Submission
from raftkit.commands.grade.tables import TableError, read_table

RELATIONS = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"


def row(*values):
    cells = (
        f'<c t="inlineStr"><is><t>{value}</t></is></c>'
        if isinstance(value, str)
        else f"<c><v>{value}</v></c>"
        for value in values
    )
    return f"<row>{''.join(cells)}</row>"


def xlsx(folder, rows, shared=""):
    """Write a workbook whose first sheet is hidden. Its style 1 is a date with a time."""
    parts = {
        "_rels/.rels": f'<Relationships><Relationship Id="w" Type="{RELATIONS}/officeDocument" Target="xl/workbook.xml"/></Relationships>',
        "xl/workbook.xml": f'<workbook xmlns:r="{RELATIONS}"><sheets><sheet name="Old" state="hidden" r:id="a"/><sheet name="Class" r:id="b"/></sheets></workbook>',
        "xl/_rels/workbook.xml.rels": "<Relationships>"
        + "".join(f'<Relationship Id="{name}" Type="{RELATIONS}/worksheet" Target="worksheets/{name}.xml"/>' for name in "ab")
        + "</Relationships>",
        "xl/styles.xml": '<styleSheet><cellXfs><xf numFmtId="0"/><xf numFmtId="22"/></cellXfs></styleSheet>',
        "xl/sharedStrings.xml": f"<sst><si><t>{shared}</t></si></sst>",
        "xl/worksheets/a.xml": f"<worksheet><sheetData>{row('last', 'year')}</sheetData></worksheet>",
        "xl/worksheets/b.xml": f"<worksheet><sheetData>{rows}</sheetData></worksheet>",
    }  # fmt: skip
    with zipfile.ZipFile(folder / "roster.xlsx", "w", zipfile.ZIP_DEFLATED) as archive:
        for name, text in parts.items():
            archive.writestr(name, text)
    return folder / "roster.xlsx"


def test_names_and_numbers_come_out_as_they_are_shown(tmp_path):
    rows = row("Student", "ID", "Section", "Lab 2 (78)") + row("Points Possible", "", "", 0.1 + 10.2)
    rows += row("Dvořák, Jiří", 1002, "A") + row("高森, 花子", 20261234567890, "A")
    roster = Roster(xlsx(tmp_path, rows), "Lab 2")
    roster.complete([Submission(people=(Person(name="x", key="x", id="1002"),))], "Canvas")
    assert (roster.numbers, roster.warning) == ({"1002", "20261234567890"}, "")
    assert roster.filled({"x": "7"}).decode().splitlines()[1:] == [
        "Points Possible,,,10.3",
        '"Dvořák, Jiří",1002,A,7',
    ]


def test_grade_finds_it_next_to_the_rubric_and_names_each_assumed_encoding(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr("raftkit.commands.grade.session.open_pool", lambda *_: FakePool())
    monkeypatch.chdir(tmp_path)
    (tmp_path / "class/1002").mkdir(parents=True)
    (tmp_path / "rubric.yaml").write_text("title: Übung\nseeds: 1\nparts: {2A: 10}\n", "cp1252")
    (tmp_path / "decisions.yaml").write_text("1002: {points: 1, reason: später}\n", "cp1252")
    xlsx(tmp_path, row("Name", "ID", "Grade") + row("Jiří Dvořák", 1002))
    command = ["grade", "class", "--rubric", "rubric.yaml", "-o", "grades", "--trust", "--dry-run"]
    assert run(command) == 0
    said = capsys.readouterr().out
    assert ("Jiří Dvořák" in said, said.count("assumed cp1252")) == (True, 2)
    (tmp_path / "roster.csv").write_text("Name,ID,Grade\nИван Жуковин,1002,\n", "cp1251")
    assert run(command) == 0
    assert "roster.csv is not Unicode, so raftkit assumed cp1251" in capsys.readouterr().out


def test_a_date_is_one_that_late_days_understand(tmp_path):
    file = xlsx(tmp_path, '<row><c s="1"><v>46289.99930555</v></c></row>')
    assert read_table(file, is_roster=True).rows == [["2026-09-24 23:59"]]
    assert len(read_date("2026-03-04 23:59")) == 1


def test_a_number_with_more_digits_than_a_spreadsheet_keeps_is_refused(tmp_path):
    with pytest.raises(TableError, match="has rounded"):
        Roster(xlsx(tmp_path, row("Name", "ID") + row("Ann", 12345678901234567)))


@pytest.mark.parametrize("cell", ["XFD1048576", "CA1048576", "C1048576"])
def test_a_cell_far_outside_the_table_is_refused(tmp_path, cell):
    """calamine refuses the first itself, the second exceeds the limit on memory, and the third that on cells."""
    file = xlsx(tmp_path, row("Name", "ID") + f'<row r="1048576"><c r="{cell}"><v>1</v></c></row>')
    with pytest.raises(TableError, match="far outside its table"):
        Roster(file)


def test_a_small_file_with_much_text_is_refused(tmp_path):
    file = xlsx(tmp_path, '<row><c t="s"><v>0</v></c></row>' * 20, shared="x" * (1 << 20))
    with pytest.raises(TableError, match="too large"):
        Roster(file)


def test_decisions_may_not_be_a_spreadsheet(tmp_path):
    """Its cell has 0.2 where it shows 20%."""
    with pytest.raises(TableError, match="save it as CSV"):
        read_table(xlsx(tmp_path, row("who", "minus") + row(1002, 0.2)))
