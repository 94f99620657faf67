"""A class as each course system delivers it: one row a person, with all that the person handed in, and nobody else."""

import io
import os
import re
import zipfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

import pytest

from raftkit.commands.grade.submissions.archives import SubmissionError
from raftkit.commands.grade.submissions.delivery import Delivery, read_delivery
from raftkit.commands.grade.submissions.delivery_preview import name_column, preview
from raftkit.commands.grade.submissions.same_code import same_code
from raftkit.commands.grade.submissions.submission import UnpackedSubmission, prepare
from raftkit.support.paths import impls_dir

RAFT = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\n"
METADATA = """submission_501:
  :submitters:
  - :name: S One
    :sid: '9001'
    :email: one@example.com
  - :name: S Two
    :sid: '9002'
  :created_at: !ruby/object:ActiveSupport::TimeWithZone
    utc: 2026-01-02
submission_502:
  :submitters:
  - :name: S Three
    :sid: '9003'
"""
BLACKBOARD = "Lab 2_s_one_attempt_2026-09-2"

FORMS = {
    "Canvas": (
        {
            "ones1_1001_50001_raft.py": RAFT,
            "s_twos2_LATE_1002_50002_raft-1.py": "import helper\n" + RAFT,
            "s_twos2_LATE_1002_50003_helper.py": "",
            "threes3_1003_text.html": "<p>I am ill</p>",
            "grades.csv": "Student,ID\n",
        },
        {"1001": "raft.py", "1002": "raft.py", "1003": ""},
    ),
    "Moodle": (
        {
            "S One_3001_assignsubmission_file_/raft.py": RAFT,
            "S One_3001_assignsubmission_onlinetext_/onlinetext.html": "<p>notes</p>",
            "S Two_3002_assignsubmission_file/src/raft.py": RAFT,
            "S_Three_3003_assignsubmission_file_raft.py": RAFT,
        },
        {"3001": "raft.py", "3002": "src/raft.py", "3003": "raft.py"},
    ),
    "Gradescope": (
        {
            "assignment_42_export/submission_501/raft.py": RAFT,
            "assignment_42_export/submission_502/src/raft.py": RAFT,
            "assignment_42_export/submission_metadata.yml": METADATA,
        },
        {"9001": "raft.py", "9002": "raft.py", "9003": "src/raft.py"},
    ),
    "Blackboard": (
        {
            f"{BLACKBOARD}4-14-05-33_raft.py": "an older one",
            f"{BLACKBOARD}4-14-05-33.txt": "Name: One, S (s_one)\nAssignment: Lab 2\n",
            f"{BLACKBOARD}5-09-00-00_raft_final.py": RAFT,
            f"{BLACKBOARD}5-09-00-00.txt": "Name: One, S (s_one)\nAssignment: Lab 2\n",
            "Lab 2_m_one_attempt_2026-09-24-14-05-33_raft.py": RAFT,
            "Lab 2_m_one_attempt_2026-09-24-14-05-33.txt": "\ufeffNom : One, M (m_one)\n",
        },
        {"s_one": "raft_final.py", "m_one": "raft.py"},
    ),
    "Brightspace": (
        {
            "123-77 - S One - Sep 24, 2026 926 PM/raft.py": RAFT,
            "123-77 - S One - Sep 24, 2026 1015 AM/old.py": RAFT,
            "124-78 - S Two-Three - 24 September, 2026 2126/raft.py": RAFT,
            "index.html": "<html>",
        },
        {"123": "raft.py", "124": "raft.py"},
    ),
    "Sakai": (
        {
            "Lab 2/One, S(sone)/Submission attachment(s)/raft.py": RAFT,
            "Lab 2/One, S(sone)/timestamp.txt": "20260924",
            "Lab 2/Two, S(stwo)/timestamp.txt": "",
            "Lab 2/grades.csv": "Lab 2,Points\n",
        },
        {"sone": "raft.py", "stwo": ""},
    ),
    "": (
        {
            "s1/raft.py": RAFT,
            ".s2/raft.py": RAFT,
            "s3.py": RAFT,
            "s4.py.txt": RAFT,
            "S5 Ø.rar": "Rar!",
            "roster.csv": "",
            "index.html": "",
            ".DS_Store": "",
            ".github/workflows/grade.yml": "",
        },
        {"s1": "raft.py", ".s2": "raft.py", "s3": "s3.py", "s4": "s4.py", "S5 Ø": ""},
    ),
}


def write(folder: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text)
    return folder


def pack(path: Path, files: dict[str, str | bytes]) -> Path:
    with zipfile.ZipFile(path, "w") as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return path


@pytest.fixture
def stack() -> Iterator[ExitStack]:
    with ExitStack() as stack:
        yield stack


def laid_out(delivery: Delivery, folder: Path) -> list[UnpackedSubmission]:
    return [prepare(one, folder / one.key) for one in delivery.submissions]


def implementations(prepared: list[UnpackedSubmission]) -> dict[str, str]:
    """What is run of each person, by what the system knows the person by."""
    return {
        person.id or person.login or person.name: one.implementation
        for one in prepared
        for person in one.submission.people
    }


@pytest.mark.parametrize("system", FORMS)
@pytest.mark.parametrize("packed", [False, True], ids=["folder", "zip"])
def test_each_person_is_one_row_with_the_last_attempt(
    tmp_path: Path, stack: ExitStack, system: str, packed: bool
) -> None:
    """Whether the browser has unpacked it or not."""
    files, expected = FORMS[system]
    path = (
        pack(tmp_path / "submissions.zip", dict(files)) if packed else write(tmp_path / "submissions", files)
    )
    delivery = read_delivery(path, stack)
    prepared = laid_out(delivery, tmp_path / "out")
    assert (delivery.system, implementations(prepared)) == (system, expected)
    told = "\n".join(text for text, _ in preview(delivery, prepared))
    assert ("cannot be run" in told or "nothing was submitted" in told) == ("" in expected.values())


def test_all_files_of_a_person_lie_together_under_their_own_names(tmp_path: Path, stack: ExitStack) -> None:
    """So that one can import another; ``-1`` is Canvas's way to tell a resubmission."""
    delivery = read_delivery(write(tmp_path / "in", FORMS["Canvas"][0]), stack)
    two = next(one for one in laid_out(delivery, tmp_path / "out") if "2" in one.submission.people[0].name)
    assert sorted(path.name for path in two.folder.iterdir()) == ["helper.py", "raft.py"]
    assert two.submission.attempt.is_late
    assert two.notes == ("raft-1.py was renamed to raft.py",)


def test_of_two_uploads_with_one_name_the_later_counts(tmp_path: Path, stack: ExitStack) -> None:
    """By Canvas's number of the file, wherever `LATE` puts it in the alphabet; and somebody is told."""
    files = {"ones_LATE_1_70_raft.py": "old", "ones_1_800_raft.py": RAFT, "twos_2_9_raft.py": RAFT}
    one, two = laid_out(read_delivery(write(tmp_path / "in", files), stack), tmp_path / "out")
    assert (one.folder / "raft.py").read_text() == RAFT
    assert (one.notes, two.notes) == (("raft.py was uploaded more than once; the last one counts",), ())


def test_a_report_goes_back_under_the_name_that_its_system_knows(tmp_path: Path, stack: ExitStack) -> None:
    """Two of one submission would otherwise take each other's place in the archive."""
    names = {
        system: [
            person.feedback_name
            for one in read_delivery(write(tmp_path / (system or "none"), files), stack).submissions
            for person in one.people
        ]
        for system, (files, _) in FORMS.items()
    }
    assert {system for system, known in names.items() if any(known)} == {"Canvas", "Moodle", "Brightspace"}
    assert names["Canvas"] == ["ones1_1001_50001_", "s_twos2_LATE_1002_50002_", ""]


def test_a_link_is_named_where_nothing_else_was_handed_in(tmp_path: Path, stack: ExitStack) -> None:
    """It is not followed, wherever it leads."""
    (write(tmp_path, {"elsewhere.py": RAFT, "in/bob.py": RAFT}) / "in/alice").mkdir()
    (tmp_path / "in/alice/raft.py").symlink_to(tmp_path / "elsewhere.py")
    alice, _ = laid_out(read_delivery(tmp_path / "in", stack), tmp_path / "out")
    assert "left out    raft.py: a link, which is not followed" in alice.refused
    assert (alice.found, alice.left_out) == ("no usable file", ("raft.py: a link, which is not followed",))


def test_a_class_in_one_zip_may_hold_a_zip_a_person(tmp_path: Path, stack: ExitStack) -> None:
    """In a folder of its own name, or in the folder that is graded."""
    inner = pack(tmp_path / "inner", {"raft.py": RAFT}).read_bytes()
    packed: dict[str, str | bytes] = {"class/s1.zip": inner, "class/s2/raft.py": RAFT, "class/s3.py": RAFT}
    (tmp_path / "in").mkdir()
    path = pack(tmp_path / "in/submissions.zip", packed)
    for place in (path, path.parent):
        prepared = laid_out(read_delivery(place, stack), tmp_path / "out")
        assert implementations(prepared) == {"s1": "raft.py", "s2": "raft.py", "s3": "s3.py"}


def test_who_handed_in_twice_has_no_grade_until_somebody_says_which_counts(
    tmp_path: Path, stack: ExitStack
) -> None:
    """Also where only the case of a letter differs."""
    folder = write(tmp_path / "in", {"alice/raft.py": RAFT, "ALICE.py": RAFT, "bob.py": RAFT})
    alice, bob = laid_out(read_delivery(folder, stack), tmp_path / "out")
    assert (alice.refused, bob.refused) == (
        "2 submissions, and raftkit cannot tell which one counts: ALICE.py, alice",
        "",
    )


def test_names_are_made_harmless_and_what_is_ours_is_skipped(tmp_path: Path, stack: ExitStack) -> None:
    """Keys are folders' names, whatever the submissions are called."""
    names = ["alice.py", "Zoë Ø.py", "=cmd.py", "a b.py", "eve\x1b[2J.py", "mine.py"]
    write(tmp_path, dict.fromkeys(names, RAFT))
    os.close(os.open(os.fsencode(tmp_path) + b"/caf\xe9.py", os.O_CREAT))
    found = read_delivery(tmp_path, stack, [tmp_path / "mine.py"]).submissions
    assert {one.student for one in found} == {
        "=cmd",
        "Zoë Ø",
        "a b",
        "alice",
        "caf\N{REPLACEMENT CHARACTER}",
        "eve",
    }
    assert len({one.key for one in found}) == len(found)
    for one in found:
        assert one.key.isascii()
        assert not set(one.key) & set("/ =\x1b")


def test_a_submission_that_the_host_may_not_read_is_nobodys_fault(
    tmp_path: Path, stack: ExitStack, monkeypatch
) -> None:
    """Neither refused nor graded."""
    (submission,) = read_delivery(write(tmp_path / "in", {"alice.py": RAFT}), stack).submissions

    def denied(*arguments: object) -> None:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr("raftkit.commands.grade.submissions.submission.unpack", denied)
    prepared = prepare(submission, tmp_path / "out")
    assert (prepared.refused, prepared.unreadable) == ("", "it cannot be read: Permission denied")


def test_names_in_a_zip_are_read_as_they_were_meant(tmp_path: Path, stack: ExitStack) -> None:
    """macOS writes UTF-8 without saying so."""
    data = io.BytesIO()
    with zipfile.ZipFile(data, "w") as archive:
        archive.writestr("Zoe\u0308.py", RAFT)
        archive.writestr("bob.py", RAFT)
    unflagged = re.sub(
        rb"(PK\x03\x04..|PK\x01\x02....)\x00\x08", rb"\1\0\0", data.getvalue(), flags=re.DOTALL
    )
    (tmp_path / "class.zip").write_bytes(unflagged)
    assert "Zoe\u0308" in {one.student for one in read_delivery(tmp_path / "class.zip", stack).submissions}


OTHER = RAFT + "# another\n"
HANDED_IN = {
    "a-copy-of-a-browser": ({"raft.py": RAFT, "raft (1).py": OTHER}, "", "raft.py, raft (1).py"),
    "a-copy-of-windows": ({"raft.py": RAFT, "raft - Copy.py": OTHER}, "", "more than one implementation"),
    "a-copy-of-google": ({"raft.py": RAFT, "Copy of raft.py": OTHER}, "", "more than one implementation"),
    "two-downloads": ({"raft (1).py": RAFT, "raft (2).py": OTHER}, "", "more than one implementation"),
    "the-same-twice": ({"raft.py": RAFT, "raft (1).py": RAFT}, "raft.py", ""),
    "the-same-downloads": ({"raft (1).py": RAFT, "raft (2).py": RAFT}, "raft (1).py", ""),
    "another-version": (
        {"raft.py": RAFT, "raft_old.py": OTHER},
        "raft.py",
        "raft_old.py also has a Raft; raft.py was run",
    ),
    "a-module-of-it": ({"raft.py": "import raft_core\n" + RAFT, "raft_core.py": OTHER}, "raft.py", ""),
    "another-case": ({"raft.py": RAFT, "Raft.py": OTHER}, "", "more than one implementation"),
    "an-empty-file": ({"raft.py": "\n"}, "", "raft.py is empty"),
    "an-empty-file-beside-it": ({"raft.py": "", "final.py": RAFT, "x.py": ""}, "final.py", ""),
    "capitals": ({"Raft.PY": RAFT, "x.py": ""}, "Raft.py", "Raft.PY was renamed to Raft.py"),
    "text": ({"raft.txt": RAFT, "notes.txt": ""}, "raft.py", "raft.txt was renamed to raft.py"),
    "a-copy-as-text": ({"raft.py": RAFT, "raft.py.txt": OTHER}, "raft.py", ""),
    "notes-with-code": ({"raft.py": RAFT, "notes.txt": RAFT}, "raft.py", ""),
}


@pytest.mark.parametrize(("files", "found", "told"), HANDED_IN.values(), ids=HANDED_IN)
def test_of_several_versions_the_right_one_is_run_or_somebody_is_asked(
    tmp_path: Path, stack: ExitStack, files: dict[str, str], found: str, told: str
) -> None:
    """A wrong choice would cost a student all points, and nobody would notice."""
    write(tmp_path / "in/alice", files)
    (alice,) = laid_out(read_delivery(tmp_path / "in", stack), tmp_path / "out")
    assert alice.implementation == found
    assert told in alice.refused + "; ".join(alice.notes)
    assert told or not alice.notes


def test_the_same_code_of_several_students_is_told(tmp_path: Path, stack: ExitStack) -> None:
    """Whatever lies beside it; one who has handed in the skeleton may have taken the wrong file."""
    skeleton = (impls_dir() / "skeleton/raft.py").read_text()
    files = {"a/raft.py": RAFT, "b/raft.py": RAFT + "\n", "b/x.txt": "x", "c.py": OTHER, "d.py": skeleton}
    prepared = laid_out(read_delivery(write(tmp_path / "in", files), stack), tmp_path / "out")
    assert list(map(str, same_code(prepared))) == [
        "the same code was submitted by: a; b",
        "the unchanged skeleton from `raftkit new` was submitted by: d",
    ]
    assert not list(same_code(prepared[1:3]))


@pytest.mark.parametrize(
    ("student", "number", "shown"),
    [
        ("Anna Li", "", "Anna Li                     "),
        ("Anna Li", "1003", "Anna Li 1003                "),
        ("Maximiliane-Charlotte von Hohen", "1003", "Maximiliane-Charlott… 1003  "),
        ("Maximiliane-Charlotte", "mhohen@example.edu", "Maximil… mhohen@example.edu  "),
    ],
)
def test_a_long_name_leaves_the_column_its_width_and_the_number_whole(
    student: str, number: str, shown: str
) -> None:
    assert name_column(student, number) == shown


def test_the_later_upload_counts_whatever_number_its_name_has(tmp_path: Path, stack: ExitStack) -> None:
    """A student may call a file `raft-2.py`."""
    files = {"ones_1_70_raft-2.py": "old", "ones_1_80_raft.py": RAFT}
    (one,) = laid_out(read_delivery(write(tmp_path / "in", files), stack), tmp_path / "out")
    assert (one.folder / "raft.py").read_text() == RAFT


def test_archives_that_are_nested_too_deeply_are_refused_with_the_limit(
    tmp_path: Path, stack: ExitStack
) -> None:
    """In a submission, and around the whole download."""
    nested = [pack(tmp_path / "1.zip", {"raft.py": RAFT})]
    for depth in range(2, 7):
        nested.append(pack(tmp_path / f"{depth}.zip", {"inner.zip": nested[-1].read_bytes()}))
    download = pack(tmp_path / "class.zip", {path.name: path.read_bytes() for path in nested[3:5]})
    four, five = laid_out(read_delivery(download, stack), tmp_path / "out")
    assert four.implementation == "raft.py"
    assert five.refused.startswith("the submission has archives nested more than 4 levels deep")
    with pytest.raises(SubmissionError, match=r"6\.zip has archives nested more than 4 levels deep"):
        read_delivery(nested[-1], stack)


def test_metadata_that_is_nested_too_deeply_is_refused(tmp_path: Path, stack: ExitStack) -> None:
    """Before libyaml overflows the stack."""
    files = {"submission_1/raft.py": RAFT, "submission_metadata.yml": "- " * 100_000}
    with pytest.raises(SubmissionError, match="nested more than 64 levels deep"):
        read_delivery(write(tmp_path / "in", files), stack)


def test_a_raft_in_a_venv_does_not_turn_one_submission_into_a_class(tmp_path: Path, stack: ExitStack) -> None:
    folder = write(tmp_path / "in", {"ada/src/raft.py": RAFT, "ada/venv/raft.py": RAFT})
    assert [*implementations(laid_out(read_delivery(folder, stack), tmp_path / "out"))] == ["ada"]
