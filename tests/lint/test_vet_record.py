"""``make check`` vets Go again after a change to Go source, and after a finding, but not after a change in Python."""

import shutil
from dataclasses import replace

import pytest
import vet_record
from packages import ROOT, needs_go
from vet_record import RECORD, WRITES_GO, vet_if_changed

from raftkit.worlds.go import find_toolchain

pytestmark = needs_go

GENERATOR = '''"""Writes Go."""

def put(seen, path, name):
    seen.put(path, f"package {name}")  # a comment
'''
FILES = {
    "raftkit/source/new.go": "package source\n",
    "raftkit/source/older.go": "package source\n",
    "raftkit/generator.py": GENERATOR,
    "raftkit/report.py": 'TITLE = "results"\n',
    "impls/lab/go.mod": "module lab\n",
    "tests/lint/go_builds.py": "BUILDS = ()\n",
    "tests/lint/test_lint.py": "CASES = ()\n",
}


class Checkout:
    """A small checkout without git, and a stand-in for vet."""

    def __init__(self, root):
        self.root, self.findings, self.runs = root, [], 0
        self.vetted = [root / "raftkit/source/new.go"]
        for name, text in FILES.items():
            self.write(name, text)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def vet(self, files):
        self.runs += 1
        yield from self.findings

    def check(self):
        return vet_if_changed(self.vetted, self.root)

    def is_vetted(self):
        before = self.runs
        assert self.check() == []
        return self.runs > before


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    """It has passed once."""
    checkout = Checkout(tmp_path)
    monkeypatch.setattr(vet_record, "vet", checkout.vet)
    assert checkout.is_vetted()
    return checkout


@pytest.mark.parametrize(
    ("name", "text", "is_vetted"),
    [
        ("raftkit/source/new.go", "package other\n", True),
        ("raftkit/source/older.go", "package other\n", True),
        ("bench/added.go", "package main\n", True),
        ("impls/lab/go.mod", "module lab\n\ngo 1.22\n", True),
        ("tests/lint/go_builds.py", "BUILDS = (1,)\n", True),
        ("raftkit/generator.py", GENERATOR.replace("package {name}", "package {name}_test"), True),
        ("raftkit/generator.py", GENERATOR.replace("Writes Go", "Writes a file"), False),
        ("raftkit/generator.py", GENERATOR.replace("a comment", "another").replace("path", "file"), False),
        ("raftkit/report.py", 'TITLE = "verdicts"\n', False),
        ("raftkit/added.py", 'TITLE = "verdicts"\n', False),
        ("tests/lint/test_lint.py", "CASES = (1,)\n", False),
        ("raftkit/source/new.go", FILES["raftkit/source/new.go"], False),
    ],
    ids=[
        *("vetted file", "older file", "added file", "go.mod", "lint script", "generated Go"),
        *("docstring", "comment and name", "other module", "added module", "test", "saved unchanged"),
    ],
)
def test_an_edit_is_vetted_once_if_it_changes_go_source(checkout, name, text, is_vetted):
    checkout.write(name, text)
    assert (checkout.is_vetted(), checkout.is_vetted()) == (is_vetted, False)


def test_a_deleted_file_is_a_change(checkout):
    (checkout.root / "raftkit/source/older.go").unlink()
    assert checkout.is_vetted()


def test_a_file_that_is_no_longer_listed_as_older_is_vetted(checkout):
    checkout.vetted.append(checkout.root / "raftkit/source/older.go")
    assert checkout.is_vetted()


def test_another_version_of_go_vets_again(checkout, monkeypatch):
    monkeypatch.setattr(vet_record, "find_toolchain", lambda: replace(find_toolchain(), version="go1.99.0"))
    assert checkout.is_vetted()


def test_a_finding_is_reported_each_time(checkout):
    checkout.write("raftkit/source/new.go", "package wrong\n")
    checkout.findings = ["new.go:1: wrong"]
    assert checkout.check() == checkout.check() == ["new.go:1: wrong"]


def test_a_pass_is_not_recorded_if_a_file_was_saved_meanwhile(checkout, monkeypatch):
    def vet_after_a_fix(files):
        checkout.write("raftkit/source/new.go", "package fixed\n")
        return []

    checkout.write("raftkit/source/new.go", "package wrong\n")
    with monkeypatch.context() as patch:
        patch.setattr(vet_record, "vet", vet_after_a_fix)
        checkout.check()
    checkout.write("raftkit/source/new.go", "package wrong\n")
    assert checkout.is_vetted()


def test_without_a_usable_record_it_always_vets(checkout):
    shutil.rmtree(checkout.root / "build")
    checkout.write("build", "a file, so that no record can be written")
    assert (checkout.is_vetted(), checkout.is_vetted()) == (True, True)


def test_the_record_is_ignored_by_git_and_removed_by_make_clean():
    folder = RECORD.partition("/")[0]
    assert f"{folder}/" in (ROOT / ".gitignore").read_text().split()
    assert folder in (ROOT / "Makefile").read_text().partition("\nclean:\n")[2].splitlines()[0].split()


def test_the_modules_that_write_go_are_recognized():
    for name in ("worlds/go/_patched_stdlib.py", "worlds/go/_instrumenting.py", "runner/gotest/timing.py"):
        assert WRITES_GO in (ROOT / "raftkit" / name).read_bytes()
