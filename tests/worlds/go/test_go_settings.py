"""What go.mod, go.work and ``go env`` say is followed, or else named."""

import os
import subprocess
from dataclasses import replace

import pytest
from variants import needs_go

from raftkit.worlds.go import (
    BuildInputs,
    GoSource,
    _toolchain,
    find_toolchain,
    go_line,
    setting_notes,
    toolchain_for,
)
from raftkit.worlds.go._go_command import ask_go

pytestmark = needs_go


@pytest.fixture
def store(tmp_path, monkeypatch):
    """Like ``go env -w``."""
    for name in ("GOTOOLCHAIN", "GOFLAGS", "GODEBUG"):
        monkeypatch.delenv(name, raising=False)
    monkeypatch.setenv("GOPROXY", "off")
    monkeypatch.setenv("GOENV", str(tmp_path / "env"))
    return (tmp_path / "env").write_text


@pytest.mark.parametrize(
    ("stored", "lines", "named"),
    [
        ("GOTOOLCHAIN=go1.22.99", "", "go1.22.99"),
        ("GOTOOLCHAIN=go1.21.99+auto", "go 1.22", ""),
        ("", "toolchain go1.99.0", "go1.99.0"),
        ("", "toolchain go1.21.0", ""),
        ("GOTOOLCHAIN=local", "toolchain go1.99.0", ""),
        ("GOEXPERIMENT=arenas", "", "GOEXPERIMENT=arenas"),
        ("GOOS=windows", "", "GOOS=windows"),
        ("GOFLAGS=-count=1 -short", "", "-short"),
    ],
)
def test_a_setting_that_is_not_followed_is_named(tmp_path, store, stored, lines, named):
    store(stored)
    (tmp_path / "go.mod").write_text(f"module lab\n{lines}\n")
    assert [named in note for note in setting_notes(tmp_path)] == [True] * bool(named)


def test_an_exported_godebug_is_named(tmp_path, store, monkeypatch):
    store("")
    monkeypatch.setenv("GODEBUG", "panicnil=1")
    assert ["GODEBUG" in note for note in setting_notes(tmp_path)] == [True]


@pytest.mark.slow
@pytest.mark.parametrize(("stored", "line"), [("GOTOOLCHAIN={}", ""), ("", "toolchain {}")])
def test_an_installed_go_is_chosen_by_go_env_or_by_go_mod(tmp_path, store, monkeypatch, stored, line):
    version = f"go{_toolchain.PINNED_GO}99"
    store(stored.format(version))
    (tmp_path / "go.mod").write_text(f"module lab\n{line.format(version)}\n")
    other = replace(find_toolchain(), version=version)
    monkeypatch.setattr(_toolchain, "_installed", lambda: [other])
    assert (toolchain_for(tmp_path), setting_notes(tmp_path)) == (other, [])


def test_stored_settings_reach_the_build(tmp_path, store):
    store("GOFLAGS='-tags=a b' -count=1\nCC=my-cc\n")
    toolchain = find_toolchain()
    assert toolchain.tag_options() == ["-tags", "a,b"]
    assert ask_go([toolchain.go, "env", "CC"], tmp_path, {}).strip() == os.environ.get("CC", "my-cc")


@pytest.mark.parametrize("line", ["  go\t1.22", "go 1.22// why", "go 1.22\r", "// go 1.23\ngo 1.22"])
def test_the_go_line_may_be_written_as_go_allows(tmp_path, line):
    (tmp_path / "go.mod").write_text(f" module lab// ours\n{line}\n")
    assert (go_line(tmp_path), GoSource.of_tests(tmp_path / "raft/a.go", isolate=False).module) == (
        "1.22",
        "lab",
    )


def survey_with(folder, lines, work=""):
    if find_toolchain().release < (1, 24):
        pytest.skip("this Go does not know these lines")
    root = folder / "src"
    root.mkdir()
    (root / "main.go").write_text("package main\n")
    (root / "go.mod").write_text(f"module lab\n{lines}\n")
    if work:
        (folder / "go.work").write_text(f"{work}\nuse ./src\n")
    (folder / "build").mkdir()
    survey = GoSource(root, root, "lab", with_tests=False, isolate=False).survey(
        folder / "build", BuildInputs()
    )
    return replace(survey, toolchain=find_toolchain())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "work"),
    [
        ("go 1.15", ""),
        ("go 1.24\ngodebug randseednop=0", ""),
        ("go 1.24\n godebug (\r\n\tdefault=go1.21 // (old)\r\n\tpanicnil=1\r\n)", ""),
        ("go 1.22\ngodebug panicnil=1", "go 1.24\ngodebug randautoseed=0"),
    ],
)
def test_the_library_behaves_as_under_plain_go(tmp_path, lines, work):
    survey = survey_with(tmp_path, lines, work)
    question = [survey.toolchain.go, "list", "-f", "{{.DefaultGODEBUG}}"]
    plain = subprocess.run(question, cwd=survey.root, capture_output=True, text=True, check=True).stdout
    _, mod = survey.bare_module(survey.folder)
    assert ask_go([*question, "-modfile", str(mod)], survey.root, {}) == plain


@pytest.mark.parametrize(
    "setting", ["asyncpreemptoff=0", "panicnil=1,gcstoptheworld=0", '"panicnil=1\\nreplace a => /"']
)
def test_a_godebug_line_reaches_neither_the_scheduler_nor_the_modules(tmp_path, setting):
    assert survey_with(tmp_path, f"go 1.24\ngodebug {setting}").godebug == []
