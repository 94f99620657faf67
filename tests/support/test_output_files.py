"""raftkit replaces only an empty file, or its own earlier output of the same kind."""

import errno
import io
import os
import random
from pathlib import Path

import pytest

from raftkit.support.files import AtomicFile
from raftkit.support.output_files import (
    APP_ADAPTER,
    EXPORT,
    GRADESCOPE_RESULTS,
    JSON_REPORT,
    JUNIT_REPORT,
    SUITE,
    TIMELINE,
    TRACE,
    ZOO_MATRIX,
    OutputFile,
    free_path,
    may_replace,
    refuse_taken_names,
)

REPORT = b'{\n  "schema_version": 1,\n  "raftkit": "1.7.0",\n  "tests": []\n}\n'


def test_a_file_is_replaced_whole_and_stays_private(tmp_path):
    path = tmp_path / "out.json"
    file = OutputFile(path, JSON_REPORT)
    file.check()
    assert os.listdir(tmp_path) == []

    path.touch(0o600)
    file.write(REPORT)
    file.write(REPORT + b"\n")
    assert (path.read_bytes(), path.stat().st_mode & 0o777) == (REPORT + b"\n", 0o600)
    assert os.listdir(tmp_path) == ["out.json"]


def test_a_link_stays_a_link(tmp_path):
    (tmp_path / "link.json").symlink_to(tmp_path / "target.json")
    OutputFile(tmp_path / "link.json", JSON_REPORT).write(REPORT)

    assert (tmp_path / "link.json").is_symlink()
    assert (tmp_path / "target.json").read_bytes() == REPORT


def test_a_link_does_not_lead_past_the_check(tmp_path):
    (tmp_path / "raft.py").write_text("mine")
    (tmp_path / "link.json").symlink_to("raft.py")
    file = OutputFile(tmp_path / "link.json", JSON_REPORT)
    with pytest.raises(FileExistsError):
        file.check()
    file.remove()
    assert (tmp_path / "link.json").read_text() == "mine"


def test_a_file_that_the_user_saves_after_the_check_survives(tmp_path):
    file = OutputFile(tmp_path / "out.json", JSON_REPORT)
    file.check()
    (tmp_path / "out.json").write_text("mine")
    with pytest.raises(FileExistsError):
        file.write(REPORT)
    assert {path.name: path.read_text() for path in tmp_path.iterdir()} == {"out.json": "mine"}


def test_a_device_is_written_to_and_not_replaced():
    file = OutputFile(Path("/dev/null"), JSON_REPORT)
    file.check()
    file.remove()
    file.write(REPORT)
    assert Path("/dev/null").is_char_device()


def test_a_named_pipe_is_checked_without_a_reader_and_gets_the_content(tmp_path):
    os.mkfifo(tmp_path / "pipe")
    file = OutputFile(tmp_path / "pipe", JSON_REPORT)
    file.check()
    file.remove()
    with open(os.open(tmp_path / "pipe", os.O_RDONLY | os.O_NONBLOCK), "rb") as reader:
        file.write(REPORT)
        assert reader.read() == REPORT


def test_a_folder_is_refused_before_the_run(tmp_path):
    with pytest.raises(IsADirectoryError):
        OutputFile(tmp_path, JSON_REPORT).check()
    with pytest.raises(FileNotFoundError):
        OutputFile(tmp_path / "missing" / "out.json", JSON_REPORT).check()


@pytest.mark.parametrize("error", [OSError(errno.ENOSPC, "No space left on device"), KeyboardInterrupt()])
def test_after_a_full_disk_or_ctrl_c_the_last_whole_content_stays(tmp_path, error):
    file = AtomicFile(tmp_path / "out.json")
    file.write(REPORT)

    def write_half():
        with file.open() as stream:
            stream.write(b"{")
            raise error

    with pytest.raises(type(error)):
        write_half()
    assert {path.name: path.read_bytes() for path in tmp_path.iterdir()} == {"out.json": REPORT}


@pytest.mark.parametrize(
    ("kind", "content"),
    [
        (JSON_REPORT, '{"schema_version": 1, "name": "my settings"}'),
        (JSON_REPORT, '{"raftkit": "1.7.0", "pytest": "9.0"}'),
        (JSON_REPORT, '{\n  "schema_version": 1,\n  "id": "TestFigure82C"}'),  # a stored failure
        (JSON_REPORT, '{\n  "schema_version": 1,\n  "is_complete": true}'),  # a matrix of the zoo
        (ZOO_MATRIX, REPORT.decode()),
        (
            JUNIT_REPORT,
            '<?xml version="1.0" encoding="utf-8"?><testsuites name="pytest tests"><testsuite name="pytest">',
        ),
        (TIMELINE, "<!doctype html>\n<html>\n<title>My notes on the raftkit timeline of Monday</title>"),
        (TRACE, '{"event": "started", "level": "info"}\n'),
        (EXPORT, '{"displayTimeUnit":"ms","traceEvents":[{"name":"main","ph":"B"}]}'),
        (EXPORT, "(?<event>.*)\\n(?<host>\\S*) (?<clock>{.*})\n\nmy server starts\n"),
        (GRADESCOPE_RESULTS, '{\n  "score": 91,\n  "output": "graded in person"\n}\n'),
        (SUITE, "\n"),
    ],
)
def test_a_similar_file_from_elsewhere_is_the_users(tmp_path, kind, content):
    (tmp_path / "file").write_text(content)
    assert not may_replace(tmp_path / "file", kind)


@pytest.mark.parametrize("seed", range(20))
@pytest.mark.parametrize("kind", [SUITE, APP_ADAPTER], ids=["last-line", "first-line"])
def test_any_edit_makes_a_signed_file_the_users(kind, seed):
    chance = random.Random(seed)
    text = "".join(chance.choices("ab: é\n", k=chance.randrange(200)))
    signed = kind.sign(text.encode())
    assert kind.is_kind_of(io.BytesIO(signed))
    assert kind.is_kind_of(io.BytesIO(signed.replace(b"\n", b"\r\n")))

    place = chance.randrange(len(signed))
    for edited in (
        signed + b"  TestMine: {}\n",
        signed[:place] + b"#" + signed[place:],
        signed[:place] + signed[place + 1 :],
    ):
        assert not kind.is_kind_of(io.BytesIO(edited))


def test_a_free_path_keeps_all_of_the_name(tmp_path):
    wanted = tmp_path / "Test.mine-1.yaml"
    assert free_path(wanted) == wanted
    wanted.touch()
    (tmp_path / "Test.mine-1.2.yaml").symlink_to("nowhere")
    assert free_path(wanted).name == "Test.mine-1.3.yaml"


def test_a_folder_is_refused_only_for_a_name_that_is_needed(tmp_path):
    (tmp_path / "notes.txt").write_text("mine")
    (tmp_path / "run.json").touch()
    refuse_taken_names(tmp_path, ["run.json", "Test*"])
    (tmp_path / "TestMine-1").mkdir()
    with pytest.raises(FileExistsError):
        refuse_taken_names(tmp_path, ["run.json", "Test*"])
