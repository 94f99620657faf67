"""Which files make a version: all that it uses, wherever that lies, and nothing else."""

import json
import os
import select
import shutil
import site
import subprocess
from contextlib import closing
from pathlib import Path

import pytest

from raftkit.commands.bisect.session import version
from raftkit.contract import locate
from raftkit.course.go.command import packaged_go
from raftkit.runner.repeating.tested_source import (
    TRUSTED,
    Implementation,
    SourceScope,
    implementation,
)
from raftkit.sessions.batch.saved_files import SavedFiles, WatchedFiles
from raftkit.support.paths import impls_dir
from raftkit.worlds.sandbox import isolation_here


def version_in(folder: Path, *, service: bool) -> Implementation:
    return implementation(str(folder), locate(str(folder), service=service).spec)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "service", "counts"),
    [
        ("kv.py", True, True),
        ("raft.py", True, True),
        ("kv.py", False, False),
        ("src/kvraft1/rsm/rsm.go", True, True),
        ("src/raft1/raft.go", True, True),
        ("src/kvraft1/client.go", False, False),
    ],
)
def test_a_change_counts_if_the_file_runs(name: str, service: bool, counts: bool, tmp_path: Path) -> None:
    if name.endswith(".go"):
        shutil.copytree(impls_dir() / "go" / "2025", tmp_path, dirs_exist_ok=True)
    else:
        for file in ("kv/kv.py", "reference/raft.py"):
            shutil.copy(impls_dir() / file, tmp_path)
    before = version_in(tmp_path, service=service)
    with (tmp_path / name).open("a") as file:
        file.write("\n")
    assert bool(before.changed_files) is counts
    assert before.has_same_code(version_in(tmp_path, service=service)) is not counts


def append(folder: Path, files: dict[str, str]) -> None:
    for name, text in files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        with (folder / name).open("a") as file:
            file.write(text)


# -- Python


@pytest.mark.parametrize(
    ("code", "name"),
    [
        ("from parts.inner import log", "parts/inner/log.py"),
        ("from parts import (  # (both)\n    votes,\n    log,\n)", "parts/log.py"),
        ("\ufeffimport votes, \\\r\n log\r\n", "log.py"),
        ("try: import log\nexcept", "log.py"),
        ("importlib.import_module('l' + 'og')", "log.py"),
        ("sys.path.append('../lib')\nimport log", "../lib/log.py"),
        ("import log", "../on_path/log/__init__.py"),
        ("import log", "../editable/src/log.py"),
    ],
)
def test_a_python_file_counts_however_it_is_imported(code, name, tmp_path, monkeypatch):
    origin = {"url": (tmp_path / "editable").as_uri(), "dir_info": {"editable": True}}
    append(tmp_path, {"site/log-1.dist-info/direct_url.json": json.dumps(origin)})
    monkeypatch.setattr(site, "getsitepackages", lambda: [tmp_path / "site"])
    monkeypatch.setenv("PYTHONPATH", str(tmp_path / "on_path"))
    append(tmp_path / "lab", {"raft.py": code, name: ""})
    before = implementation("", str(tmp_path / "lab/raft.py"))
    append(tmp_path / "lab", {name: "\n", "notes/old.py": "\n"})
    assert before.changed_files == [name]
    isolated = implementation("", before.spec, SourceScope(isolate=True))
    assert (name in isolated.files) is not name.startswith("..")


# -- Go

LAB = {
    "go.mod": "module lab\ngo 1.22\nrequire lib v0.0.0\nreplace lib => ../lib\n",
    "raft/raft.go": 'package raft\nimport ("embed"; "lib"; "lab/later")\n'
    "//go:embed all:data\nvar data embed.FS\ntype Raft struct {}\n",
    "raft/log.go": "package raft\n",
    "raft/data/a.txt": "",
    "raft/raft_test.go": 'package raft\nimport "lab/tester"\nvar server = "raftd"\n',
    "tester/tester.go": "package tester\n",
    "main/raftd.go": "package main\nfunc main() { InitDaemon() }\n",
    "main/kvd.go": "package main\nfunc main() { InitDaemon() }\n",
    "kv/kv.go": "package kv\n",
    "../lib/go.mod": "module lib\n",
    "../lib/lib.go": "package lib\n",
}


@pytest.fixture
def lab(tmp_path):
    if not (packaged_go() or shutil.which("go")):
        pytest.skip("no Go toolchain here")
    append(tmp_path / "src", LAB)
    (tmp_path / "src/raft/data/empty").mkdir()
    return tmp_path / "src"


@pytest.mark.slow
@pytest.mark.parametrize("spec", ["raft/raft.go", "raft"], ids=["test", "gotest"])
def test_a_file_counts_exactly_if_go_reads_it(lab, spec):
    always = ["../lib/lib.go", "../lib/go.mod", "go.sum", "raft/data/a.txt", "raft/data/empty/.new"]
    always += ["raft/sum.s", "raft/sum.h", "later/later.go", "../go.work"]
    of_tests = ["raft/raft_test.go", "tester/tester.go", "raft/testdata/case.json", "main/raftd.go"]
    for name in ["kv/kv.go", "main/kvd.go", "raft/notes.txt", "raft/_old.go", *of_tests, *always]:
        before = implementation("", str(lab / spec))
        append(lab, {name: "\n"})
        counts = name in always or (spec == "raft" and name in of_tests)
        assert before.changed_files == [name] * counts, name


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "name"),
    [
        (
            {"go.mod": "module lab\ngo 1.22\n", "../go.work": "go 1.22\nuse ./src\nuse ./lib\n"},
            "../lib/lib.go",
        ),
        (
            {"go.mod": "module lab\nrequire lib v0.0.0\n", "vendor/lib/a.go": "package lib\n"},
            "vendor/lib/a.go",
        ),
        ({"raft/log.go": 'import "../labrpc"\n', "labrpc/a.go": "package labrpc\n"}, "labrpc/a.go"),
    ],
    ids=["workspace", "vendor", "GOPATH"],
)
def test_a_library_counts_wherever_it_lies(lab, files, name):
    (lab / "go.mod").unlink()
    append(lab, files)
    before = implementation("", str(lab / "raft"))
    append(lab, {name: "\n"})
    assert before.changed_files == [name]


@pytest.mark.slow
def test_other_build_tags_are_another_source(lab, monkeypatch):
    before = implementation("", str(lab / "raft"))
    for flags, changed in (("-count=1", []), ("-tags=debug", ["GOFLAGS"])):
        monkeypatch.setenv("GOFLAGS", flags)
        assert before.changed_files == changed


@pytest.mark.slow
@pytest.mark.skipif(not isolation_here().files, reason="no isolation")
def test_the_record_of_an_isolated_lab_has_no_file_outside_its_module(lab):
    (lab / "raft/testdata").symlink_to(lab.parent / "lib")
    for go_mod in (LAB["go.mod"], "module lab\ngo 1.22\n"):
        (lab / "go.mod").write_text(go_mod)
        files = implementation("", str(lab / "raft"), SourceScope(isolate=True)).files
        assert all((lab / name).resolve().is_relative_to(lab) for name in files)
    assert "raft/data/a.txt" in files


@pytest.mark.nightly
def test_the_watcher_follows_the_record(lab):
    with closing(SavedFiles(WatchedFiles(str(lab / "raft"), TRUSTED))) as saves:
        assert saves.wait() == []
        for name in ("../lib/lib.go", "raft/data/empty/new.txt", "raft/testdata/case", "later/later.go"):
            append(lab, {"kv/kv.go": "\n"})
            (lab / name).parent.mkdir(exist_ok=True)
            (lab / name).touch()
            assert select.select([saves], [], [], 60)[0], name
            assert saves.wait() == [os.path.normpath(lab / name)]


@pytest.mark.slow
def test_a_revision_of_a_lab_comes_with_its_library(lab, monkeypatch):
    monkeypatch.chdir(lab.parent)
    for words in ("init", "add .", "-c user.name=a -c user.email=a@example.org commit -m first"):
        subprocess.run(["git", *words.split()], check=True, capture_output=True)
    old = version("HEAD:src/raft", lab.parent / "old")
    assert old.has_same_code(version("src/raft", lab))
    append(lab, {"../lib/lib.go": "\n"})
    assert not old.has_same_code(version("src/raft", lab))
