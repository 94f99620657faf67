"""Each linter objects to a mistake in a new file, and to nothing in a correct one."""

import shutil

import pytest
from go_builds import vet
from lint_new_files import deno_lint, gofmt, new_files
from packages import needs_go

from raftkit.worlds.go import _gob_caches, _helpers, _shared_modules

CORRECT = 'package main\n\nimport "fmt"\n\nvar greeting = fmt.Sprintf("%s!", "hello")\n'
WRONG = CORRECT.replace("%s", "%d").replace("greeting", "wrong")


def written(file, text):
    file.write_text(text)
    return [file]


def test_a_file_is_new_unless_it_is_listed():
    names = {file.name for file in new_files(".go")}
    assert ("outline.go" in names, "msgpack.go" in names) == (True, False)


@pytest.mark.slow
def test_javascript_is_linted(tmp_path):
    assert deno_lint(written(tmp_path / "a.js", "export const width = window.innerWidth;\n")) == []
    assert "no-unused-vars" in deno_lint(written(tmp_path / "b.js", "const width = 1;\n"))[0]


@needs_go
def test_go_must_be_formatted(tmp_path):
    assert gofmt(written(tmp_path / "a.go", CORRECT)) == []
    assert "+var greeting = " in gofmt(written(tmp_path / "a.go", CORRECT.replace(" = ", "=")))[0]


@needs_go
@pytest.mark.nightly
@pytest.mark.parametrize("is_module", [True, False], ids=["in a module", "in raftkit's source"])
def test_vet_objects_only_to_the_files_that_it_is_given(tmp_path, monkeypatch, is_module):
    folder = shutil.copytree(_helpers.SOURCE, tmp_path / "source") / "reader"
    monkeypatch.setattr(_helpers, "SOURCE", folder.parent)
    if is_module:
        written((folder := tmp_path) / "go.mod", "module lab\n\ngo 1.22\n")
    correct, wrong = written(folder / "a.go", CORRECT), written(folder / "b.go", WRONG)
    assert list(vet(correct)) == []
    (finding,) = vet(wrong)
    assert finding.startswith(f"{wrong[0]}:5: fmt.Sprintf format %d")
    (finding,) = vet(written(folder / "b.go", "package main\n\nvar wrong = missing\n"))
    assert "undefined: missing" in finding
    assert not _shared_modules.driver_module().folder.exists()


@needs_go
@pytest.mark.slow
def test_a_file_that_no_build_has_does_not_pass(tmp_path):
    (finding,) = vet(written(tmp_path / "a.go", CORRECT))
    assert "add a build" in finding


@needs_go
@pytest.mark.slow
def test_vet_names_the_file_of_each_finding_in_a_build(tmp_path, monkeypatch):
    """One command vets all these packages. The last file goes into Go's library, whose own tests are hidden."""
    source = shutil.copytree(_helpers.SOURCE, tmp_path / "source")
    monkeypatch.setattr(_helpers, "SOURCE", source)
    monkeypatch.setattr(_gob_caches, "_CACHES", source / "gob")
    files = [
        *written(source / "reader/a.go", WRONG),
        *written(source / "inspector/a.go", WRONG.replace("hello", "bye")),
        *written(source / "gob/a.go", WRONG.replace("main", "gob").replace("hello", "gob")),
    ]
    first = list(vet(files))
    from_the_cache = list(vet(files))
    assert sorted(finding.partition(": ")[0] for finding in first) == sorted(f"{file}:5" for file in files)
    assert sorted(from_the_cache) == sorted(first)
