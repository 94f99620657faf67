"""Files that students have named find their rows in the roster, and never the row of somebody else."""

import time

import pytest

from raftkit.commands.grade.people.decisions import Decisions
from raftkit.commands.grade.people.roster import Roster
from raftkit.commands.grade.submissions.submission import Attempt, Person, Submission, key_for

CLASS = """\
Last name,First name,Student ID,Login,Partner,Lab 1 (1),Lab 2 (2)
Müller,Jörg,1005,jmueller,Nils Brandt,8,
Brandt,Nils,1006,nbrandt,Jörg Müller,9,
Doe,Jane,2026,jane,,,
Roe,Jane,12,j.roe,,,
Voss,Mira,1007,mv7,,,
"""


def roster_of(tmp_path, text=CLASS):
    (tmp_path / "roster.csv").write_text(text)
    return Roster(tmp_path / "roster.csv", "Lab 2")


def folders(*names):
    return [
        Submission(people=(Person(name=name, key=key_for(name)),), attempts=(Attempt(name=name),))
        for name in names
    ]


def numbers(roster, *names, system=""):
    """Return the roster's number for each folder; nothing if it has no row."""
    people = {one.key: one.people[0] for one in roster.complete(folders(*names), system) if one.attempts}
    return [people[key].number if roster.has(people[key]) else "" for key in map(key_for, names)]


def test_folders_may_be_named_in_different_ways(tmp_path):
    found = numbers(roster_of(tmp_path), "jmueller", "j.roe", "2026", "Brandt, Nils", "Voss_Mira")
    assert found == ["1005", "12", "2026", "1006", "1007"]


@pytest.mark.parametrize(
    ("name", "number"),
    [
        ("jmueller_lab2", "1005"),
        ("1005_lab2", "1005"),
        ("Lab 2A - JMueller (final)", "1005"),
        ("6.5840-raft-1005-jmueller-v2", "1005"),
        ("jorg_muller_raft_2026", "1005"),
        ("j.roe-lab-2", "12"),
        ("mv7_hw3", "1007"),
        ("Jörg Müller", "1005"),  # not the row that names him as a partner
        ("jmueller_nbrandt_lab2", ""),
        ("1006_jmueller", ""),
        ("9999_jmueller", ""),
        ("jane_smith_lab2", ""),
        ("jane_lab2", ""),  # a login, but also the name of another student
        ("brandt_lab2", ""),
        ("raft_2026", ""),
        ("lab2_12", ""),
        ("lab2", ""),
        ("8", ""),  # points of another lab
    ],
)
def test_a_name_with_further_words_is_matched_only_if_it_can_mean_one_student(tmp_path, name, number):
    assert numbers(roster_of(tmp_path), name) == [number]


def test_a_guess_takes_no_row_that_another_folder_may_have(tmp_path):
    assert numbers(roster_of(tmp_path), "jmueller_lab2", "1005_lab2") == ["", ""]
    assert numbers(roster_of(tmp_path), "jmueller_lab2", "jmueller") == ["", "1005"]


def test_the_number_of_gradescopes_submission_is_no_students(tmp_path):
    assert numbers(roster_of(tmp_path), "submission 1005", system="Gradescope") == [""]


def test_a_decision_that_named_the_author_still_applies(tmp_path):
    (tmp_path / "decisions.yaml").write_text("jmueller lab2: {group: [1005]}\n")
    everybody = roster_of(tmp_path).complete(folders("jmueller lab2"))
    applied = Decisions(tmp_path / "decisions.yaml").applied(everybody)
    assert [one.student for one in applied if one.attempts] == ["Jörg Müller"]


def test_a_student_in_two_sections_has_one_row(tmp_path):
    """It is the row that has a grade, so that raftkit asks before it replaces that."""
    head = "Student,ID,Section,Lab 2 (2)"
    roster = roster_of(tmp_path, f"{head}\nAnn Lee,1,A,\nAnn Lee,2,A,\nAnn Lee,1,B,4\nAnn Lee,2,B,\n")
    everybody = roster.complete([Submission(people=(Person(name="leeann", key="x", id="1"),))], "Canvas")
    assert ([one.people[0].number for one in everybody], roster.mark_of("x")) == (["1", "2"], "4")
    assert roster.filled({"x": "7"}).decode().splitlines() == [head, "Ann Lee,1,B,7"]


@pytest.mark.parametrize("addresses", [("a@example.com", "b@example.com"), ("", "")])
def test_namesakes_stay_apart_and_their_folder_gets_neither_row(tmp_path, addresses):
    roster = roster_of(tmp_path, "Name,Email,Grade\n" + "".join(f"Ann Lee,{text},\n" for text in addresses))
    people = [one.people[0] for one in roster.complete(folders("Ann Lee"))]
    assert [roster.has(person) for person in people] == [False, True, True]
    assert len({person.key for person in people}) == 3
    assert len({person.report_name or person.key for person in people}) == 3


def test_a_later_roster_without_numbers_keeps_the_number(tmp_path):
    first = roster_of(tmp_path).complete(folders("jmueller"))
    second = roster_of(tmp_path, "Name,Login,Grade\nJörg Müller,jmueller,\n").complete(first)
    (person,) = [one.people[0] for one in second if one.attempts]
    assert (person.number, person.report_name) == ("1005", "Jorg-Muller_1005")


@pytest.mark.nightly
@pytest.mark.parametrize("system", ["", "Canvas"])
def test_matching_takes_linear_time(tmp_path, system):
    def seconds(count):
        rows = [f"Ann S{number},{10_000 + number},u{number},A," for number in range(count)]
        roster = roster_of(tmp_path, "\n".join(["Student,ID,SIS Login ID,Section,Lab 2 (2)", *rows]))
        people = [
            Person(name=f"ann_u{number}_lab2", key=f"k{number}", id=str(10_000 + number) if system else "")
            for number in range(count)
        ]
        began = time.process_time()
        assert len(roster.complete([Submission(people=(person,)) for person in people], system)) == count
        return time.process_time() - began

    small, large = seconds(500), seconds(5000)
    assert large < 25 * small


@pytest.mark.parametrize(
    ("text", "names"),
    [
        ("Name,ID,Email\nИван,0,i@example.org\nОльга,0,o@example.org\n", ["Иван", "Ольга"]),
        ("Name,ID,Login\nAnn One,1001,ann\n", ["ann", "ann-one_1001"]),
    ],
)
def test_no_two_people_have_one_report(tmp_path, text, names):
    people = [one.people[0] for one in roster_of(tmp_path, text).complete(folders(*names))]
    assert len({(person.report_name or person.key).casefold() for person in people}) == len(people) == 2
