"""What ``raftkit test`` runs in folders with a key/value service, a Raft, both or neither."""

import shutil
from collections.abc import Iterator
from pathlib import Path

import pytest

from raftkit.cli.commands import run
from raftkit.commands.test import session
from raftkit.commands.test.options import Options
from raftkit.commands.test.selection import select_tests
from raftkit.commands.test.session import next_step
from raftkit.contract import service_title
from raftkit.course.names import (
    OWN_NAMING,
    SERVICE_NAMINGS,
    choose_naming,
    choose_service_naming,
    rename_tests,
)
from raftkit.suite import find_tests, suites_dir
from raftkit.support.paths import impls_dir

SOURCES = {"kv.py": "kv/kv.py", "raft.py": "reference/raft.py"}


@pytest.fixture(autouse=True)
def _in_an_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    monkeypatch.chdir(tmp_path)
    yield
    choose_naming(OWN_NAMING)
    choose_service_naming(SERVICE_NAMINGS[2022], is_in_service=False)


def options_of(files: str, arguments: str, monkeypatch: pytest.MonkeyPatch) -> Options:
    for name in files.split():
        shutil.copy(impls_dir() / SOURCES[name], name)
    asked: list[Options] = []
    monkeypatch.setattr(session, "run_session", lambda options: asked.append(options) or 0)
    assert run(["test", *arguments.split()]) == 0
    return asked[0]


@pytest.mark.parametrize(
    ("files", "arguments", "named", "first", "last", "wants_all_tests"),
    [
        ("kv.py", "", "kv.py", "TestBasic3A", "AimedKV4", True),
        ("kv.py", "--no-storm", "kv.py", "TestBasic3A", "3B", False),
        ("kv.py", "3B", "kv.py", "TestSnapshotRPC3B", "3B", False),
        ("kv.py", "2A", "reference", "TestInitialElection2A", "2A", False),
        ("kv.py raft.py", "kv", "kv.py", "TestBasic3A", "AimedKV4", True),
        ("kv.py raft.py", "3A", "raft.py", "TestInitialElection2A", "2A", False),
        ("kv.py raft.py", "4a", "kv.py", "TestBasic3A", "3A", False),
        ("kv.py raft.py", "2A --impl kv.py", "raft.py", "TestInitialElection2A", "2A", False),
        ("raft.py", "kv", "raft.py", "TestBasic3A", "AimedKV4", True),
    ],
)
def test_the_tests_choose_the_half(
    files: str,
    arguments: str,
    named: str,
    first: str,
    last: str,
    wants_all_tests: bool,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    options = options_of(files, arguments, monkeypatch)
    selection = select_tests(options)
    assert (selection.implementation, selection.tests[0].id, options.wants_all_tests) == (
        named,
        first,
        wants_all_tests,
    )
    assert selection.tests[-1].id.endswith(last)


@pytest.mark.parametrize(
    ("files", "title"),
    [
        ("", "the reference, not your code"),
        ("kv.py", "kv.py on raftkit's Raft"),
        ("raft.py", "raftkit's service on raft.py"),
        ("kv.py raft.py", "kv.py"),
    ],
)
def test_the_title_says_which_half_is_raftkits(
    files: str, title: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert service_title(select_tests(options_of(files, "kv", monkeypatch)).implementation) == title


@pytest.mark.parametrize(
    ("files", "command"), [("kv.py raft.py", "test kv --impl kv.py"), ("raft.py", "stress")]
)
def test_after_the_raft_comes_the_service(files: str, command: str, monkeypatch: pytest.MonkeyPatch) -> None:
    assert f": raftkit {command}" in next_step(options_of(files, "", monkeypatch), "raft.py")


@pytest.mark.slow
def test_parts_and_tests_have_the_names_of_the_services_edition() -> None:
    choose_service_naming(SERVICE_NAMINGS[2025], is_in_service=True)
    own = [test.id for test in find_tests(["kv"], suites_dir=suites_dir()) if "KV" not in test.id]
    assert [test.id for test in find_tests(["4B", "4C"], suites_dir=suites_dir())] == own
    assert [rename_tests(name) for name in own] == [
        name[:-2] + {"A": "4B", "B": "4C"}[name[-1]] for name in own
    ]
    assert [
        test.id for test in find_tests(["TestSpeed4B", "3A::initialelection"], suites_dir=suites_dir())
    ] == [
        "TestInitialElection2A",
        "TestSpeed3A",
    ]
