"""However a lab's inputs change, also during a build, the program is the one that an empty cache would give.

Each input has a word, and the program prints all words when it starts. That tells more than a verdict would.
``SOURCE_STEPS=100`` makes the random test longer, and compares each program with one that is built without the cache.
"""

import os
import shutil
import subprocess
from pathlib import Path
from random import Random
from tempfile import mkdtemp
from uuid import uuid4

import pytest
from variants import LAB, copy_lab, needs_go

from raftkit.contract import locate
from raftkit.model import USUAL_MODE, Clock, Limits
from raftkit.runner.gotest.build import Package, build_tests
from raftkit.runner.repeating.tested_source import implementation
from raftkit.worlds.go import _go_command, build, runtime_settings, try_build

pytestmark = [needs_go, pytest.mark.slow]

LONG_STEPS = int(os.environ.get("SOURCE_STEPS", "0"))
PRINTS = """package raft

import ("os"; "6.824/knobs"; "a.org/other")

func init() { println("words", Word, knobs.Word, other.Word); os.Exit(0) }
"""
EMBEDS = 'package knobs\n\nimport _ "embed"\n\n//go:embed word.txt\nvar Word string\n'


class Lab:
    """A lab with a word in its Raft, one in another package, and one in another module."""

    def __init__(self, folder, monkeypatch):
        self.top = folder / uuid4().hex  # a path that no cache knows
        self.root = copy_lab(self.top, LAB) / "src"
        self.packages = [self.root / "raft", self.root / "knobs", self.root.parent / "other"]
        self.words, self.during_build = {}, None
        for package in self.packages:
            package.mkdir(exist_ok=True)
            (package / "word.go").touch()
            self.edit(package, "aaaa")
        (self.root / "raft/prints.go").write_text(PRINTS)
        (self.packages[2] / "go.mod").write_text("module a.org/other\n")
        with (self.root / "go.mod").open("a") as file:
            file.write("require a.org/other v0.0.0\nreplace a.org/other => ../other\n")
        self._run_go = _go_command._run
        monkeypatch.setattr(_go_command, "_run", self._disturbed)

    def edit(self, package, word):
        """The file keeps its size and its time."""
        file, self.words[package] = next(package.glob("word*.go")), word
        if file.read_text() == EMBEDS:
            (package / "word.txt").write_text(word)
            return
        file.write_text(f'package {package.name}\n\nconst Word = "{word}"\n')
        os.utime(file, (1e9, 1e9))

    def restore(self, package, _):
        self.edit(package, "aaaa")

    def rename(self, package, word):
        next(package.glob("word*.go")).rename(package / f"word{word}.go")
        self.edit(package, word)

    def link_file(self, package, word):
        file = next(package.glob("word*.go"))
        target = shutil.copy(file, self._new_folder())
        file.unlink()
        file.symlink_to(target)
        self.edit(package, word)

    def link_package(self, _, word):
        package = self.packages[1]
        target = shutil.copytree(package, self._new_folder() / "knobs")
        package.rename(self._new_folder() / "old")
        package.symlink_to(target)
        self.edit(package, word)

    def switch_embedding(self, _, word):
        file = next(self.packages[1].glob("word*.go"))
        file.write_text("" if file.read_text() == EMBEDS else EMBEDS)
        self.edit(self.packages[1], word)

    def check(self, command, *, reuse=True):
        location, folder = locate(str(self.root)), self._new_folder()
        if command == "gotest":
            program = build_tests(
                Package(self.root / "raft", self.root, "6.824/raft"), USUAL_MODE, folder, reuse=reuse
            ).path
        elif reuse:
            program = build(location, Clock.VIRTUAL)
        else:
            try_build(location, folder, isolate=False, replace_persister=True)
            program = folder / "world"
        settings = runtime_settings(Clock.VIRTUAL, Limits())
        printed = subprocess.run(
            [program], input=bytes(32), env=settings, capture_output=True, timeout=60
        ).stderr
        shutil.rmtree(folder)
        assert printed.decode().split() == ["words", *self.words.values()]

    def _new_folder(self):
        return Path(mkdtemp(dir=self.top))

    def _disturbed(self, command, folder, *more):
        """``during_build`` has what happens just before Go compiles the lab, and just after."""
        if not self.during_build or folder != self.root or command[1] == "list":
            return self._run_go(command, folder, *more)
        (before, after), self.during_build = self.during_build, None
        before()
        code = self._run_go(command, folder, *more)
        after()
        return code


@pytest.fixture
def lab(tmp_path, monkeypatch):
    return Lab(tmp_path, monkeypatch)


@pytest.mark.parametrize("command", ["test", "gotest"])
def test_after_each_random_change_the_program_has_the_words_on_the_disk(lab, command):
    random = Random(command)
    changes = [lab.edit, lab.restore, lab.rename, lab.link_file, lab.link_package, lab.switch_embedding]

    def change():
        step, package = random.choice(changes), random.choice(lab.packages)
        print(step.__name__, package.name)
        step(package, random.choice(["bbbb", "cccc", "dddd"]))

    def undo():
        for package, word in before.items():
            lab.edit(package, word)

    for _ in range(LONG_STEPS or 4):
        change()
        before = dict(lab.words)
        disturbance = lab.during_build = random.choice([None, None, (change, change), (change, undo)])
        lab.check(command)
        lab.during_build = None
        if disturbance:
            undo()
            lab.check(command)
        if LONG_STEPS:
            lab.check(command, reuse=False)


def test_a_save_during_the_build_leaves_no_program_under_the_earlier_source(lab):
    lab.during_build = lambda: lab.edit(lab.packages[0], "bbbb"), lambda: None
    lab.check("test")
    assert lab.words[lab.packages[0]] == "bbbb"
    lab.edit(lab.packages[0], "aaaa")
    lab.check("test")


def test_an_edit_in_a_linked_package_reaches_the_program_and_the_record(lab):
    lab.link_package(None, "bbbb")
    (lab.root / "raft/up").symlink_to(lab.root)
    lab.check("test")
    named = implementation("", locate(str(lab.root)).spec)
    lab.edit(lab.packages[1], "cccc")
    lab.check("test")
    assert named.changed_files == ["knobs/word.go"]
