"""Suites are found and read whatever their files are called, and however they are encoded."""

import os
import shlex
from pathlib import Path

import pytest

from raftkit.errors import SuiteError
from raftkit.sessions.saved.test_names import lasting_name, suite_name, test_name
from raftkit.suite import find_tests, load_suite, suites_dir
from raftkit.suite._search import suites_below, suites_with_test
from raftkit.suite._yaml_nodes import read_bytes
from raftkit.support.run_names import command_from_here
from raftkit.support.suite_files import MAX_SUITE_BYTES

SUITE = """\
tests:
  TestOne: {servers: 3, steps: [check_one_leader]}
part: mine
"""
SPELLINGS = {
    "plain": SUITE.encode(),
    "BOM": SUITE.encode("utf-8-sig"),
    "UTF-16 LE": f"\ufeff{SUITE}".encode("utf-16-le"),
    "UTF-16 BE": f"\ufeff{SUITE}".encode("utf-16-be"),
    "CRLF": SUITE.replace("\n", "\r\n").encode(),
    "CR": SUITE.replace("\n", "\r").encode(),
    "quoted keys": SUITE.replace("tests:", '"tests" :').replace("part:", "'part':").encode(),
    "indented": "".join(f"  {line}\n" for line in SUITE.splitlines()).encode(),
    "document markers": f"%YAML 1.2\n# a comment\n--- # another\n{SUITE}...\n".encode(),
    "flow style": b"--- {part: mine, tests: {TestOne: {servers: 3, steps: [check_one_leader]}}}",
    "flow style in lines": b'{\n "part": a,\n "tests": {\n  "TestOne": {servers: 3, steps: [heal]}}\n}',
}
AWKWARD_PATHS = [
    *("a::b/my.yaml", "a::b.yaml", "my.yaml::TestOne", "my:", "-x.yaml", "-a/my.yaml", "..a/my.yaml"),
    *("MY.YAML", "my.txt", "mine", "2A", "kv", "chaos", "learning", "chaos/figures", "TestCount2B"),
]


@pytest.fixture(autouse=True)
def _in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(path, text=SUITE):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)
    return Path(path).resolve()


def found(*names):
    return [(Path(test.suite).resolve(), test.id) for test in find_tests(names, suites_dir=suites_dir())]


# -- Names


@pytest.mark.parametrize("path", AWKWARD_PATHS)
def test_each_name_that_raftkit_prints_or_stores_finds_the_test_again(path):
    file = write(path)
    (test,) = find_tests([f"./{path}"], suites_dir=suites_dir())

    names = [test.suite, f"{test.suite}::TestOne", suite_name(str(file))]
    names += [test_name(str(file), "TestOne"), lasting_name(test.suite, "TestOne")]
    for name in names:
        assert not name.startswith("-")
        assert found(name) == [(file, "TestOne")]


@pytest.mark.parametrize("path", AWKWARD_PATHS)
def test_a_stored_command_names_the_same_files_from_another_folder(path, tmp_path, monkeypatch):
    file, raft = write(path), write("12:30/raft.py")
    command = ["raftkit", "test", test_name(str(file), "TestOne"), "--impl", "12:30/raft.py:Raft"]
    Path("test").mkdir()
    monkeypatch.chdir("test")

    words = shlex.split(command_from_here(shlex.join(command), str(tmp_path)))

    assert words[:2] == ["raftkit", "test"]
    assert found(words[2]) == [(file, "TestOne")]
    assert words[4] == f"{os.path.relpath(raft)}:Raft"


def test_an_ordinary_path_is_printed_as_it_is():
    assert test_name(str(write("own/my.yaml")), "TestOne") == "own/my.yaml::TestOne"


def test_a_bundled_suite_has_its_short_name_also_below_the_current_folder(monkeypatch):
    monkeypatch.chdir(suites_dir().parent)
    assert test_name("suites/2B.yaml", "TestCount2B") == "TestCount2B"
    assert suite_name("suites/chaos/figures.yaml") == "chaos/figures"


def test_a_file_without_a_suffix_is_a_suite_unless_a_test_has_its_name():
    file = write("mine")
    write("figure8")
    assert found("mine") == [(file, "TestOne")]
    assert found("figure8") == [(suites_dir() / "2C.yaml", "TestFigure82C")]


def test_an_explicit_path_is_not_a_bundled_folder():
    file = write("chaos/my.yaml")
    assert found("./chaos") == [(file, "TestOne")]
    assert (file, "TestOne") not in found("chaos")


def test_a_missing_file_is_named_in_full():
    with pytest.raises(SuiteError) as caught:
        found("a::b/my.yaml")
    assert caught.value.file == "a::b/my.yaml"


def test_a_file_with_two_names_runs_once(monkeypatch):
    file = write("outside/my.yaml")
    Path("lab").mkdir()
    monkeypatch.chdir("lab")
    Path("link.yaml").symlink_to(file)
    assert found("link.yaml", "../outside/my.yaml", str(file)) == [(file, "TestOne")]


def test_the_folder_above_a_link_is_that_above_its_target(monkeypatch):
    file = write("outside/my.yaml")
    Path("outside/inner").mkdir()
    write("lab/my.yaml")
    monkeypatch.chdir("lab")
    Path("link").symlink_to(file.parent / "inner")
    (test,) = find_tests(["link/../my.yaml"], suites_dir=suites_dir())
    assert os.path.abspath(test.suite) == str(file)


# -- Contents


@pytest.mark.parametrize("spelling", SPELLINGS)
def test_a_search_finds_each_suite_that_can_be_read(spelling):
    file = Path("my.yml")
    file.write_bytes(SPELLINGS[spelling])
    assert [test.id for test in load_suite(file).tests] == ["TestOne"]
    assert suites_below(Path()) == [file]
    assert suites_with_test(Path(), "one") == [file]
    assert suites_with_test(Path(), "two") == []


def test_a_folder_means_its_suites_and_no_other_yaml_files():
    suites = [write("own/a.yml"), write("own/b.YAML"), write("own/folder.yaml/c.yaml")]
    write("own/compose.yaml", "services:\n  tests: {image: x}\n  part: {image: y}\n")
    write("own/.gitlab-ci.yml", "tests:\n  script: [make test]\n")
    write("own/workflow.yml", "jobs:\n  tests:\n    steps: [{run: make test}]\n")
    write("own/empty.yaml", "")
    write("own/.raftkit/runs/1/TestOne-1/suite.yaml")
    assert found("own") == [(suite, "TestOne") for suite in suites]


@pytest.mark.parametrize("key", ["part", "tests", "steps"])
def test_a_suite_with_a_typo_is_not_left_out_of_its_folder(key):
    write("own/good.yaml")
    write("own/typo.yaml", SUITE.replace(f"{key}:", f"{key}x:"))
    with pytest.raises(SuiteError) as caught:
        found("own")
    assert caught.value.file == "own/typo.yaml"


def test_a_huge_file_is_read_only_up_to_the_limit():
    file = write("huge.yaml")
    os.truncate(file, 2**36)  # sparse, so it takes no space
    assert len(read_bytes(file)) == MAX_SUITE_BYTES + 1
    assert suites_below(file.parent) == [file]
    with pytest.raises(SuiteError, match="larger than 1 MiB"):
        load_suite(file)


@pytest.mark.parametrize(
    "make", [os.mkfifo, lambda name: os.symlink("/dev/zero", name)], ids=["fifo", "device"]
)
def test_only_regular_files_are_opened(make):
    make("endless.yaml")
    assert suites_with_test(Path(), "TestOne") == []
    with pytest.raises(SuiteError, match="not a regular file"):
        found("endless.yaml")
