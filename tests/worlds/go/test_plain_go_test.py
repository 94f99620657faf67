"""A lab that plain ``go test`` would refuse gets a remark with Go's words, and no other lab does."""

import json
import shutil
import subprocess
from zipfile import ZipFile

import pytest
from raftkit_command import run_raftkit
from variants import copy_lab, needs_go

from raftkit.worlds.go import GoSource, find_toolchain, go_test_warnings
from raftkit.worlds.sandbox import isolation_here

pytestmark = [needs_go, pytest.mark.slow]

GO_MOD = "module lab\n\ngo 1.15\n"
LAB = {"go.mod": GO_MOD, "raft/raft.go": "package raft\n", "raft/raft_test.go": "package raft\n"}
TOO_NEW = {"raft/least.go": "package raft\nvar least = min(1, 2)\n"}
MISPRINTS = {"raft/debug.go": 'package raft\nimport "fmt"\nfunc show() { fmt.Printf("%d", "text") }\n'}
REQUIRES = {"go.mod": f"{GO_MOD}require a.org/b v1.0.0\n", "raft/b.go": 'package raft\nimport _ "a.org/b"\n'}
EMBEDS = {"raft/text.go": 'package raft\nimport _ "embed"\n//go:embed raft.go\nvar text string\n'}
GO_SUM = "".join(f"a.org/b v1.0.0{file} h1:{'A' * 43}=\n" for file in ("", "/go.mod"))
IN_GOPATH = {
    "go.mod": None,
    "raft/a.go": 'package raft\nimport _ "../labrpc"\n',
    "labrpc/a.go": "package labrpc\n",
}


@pytest.fixture
def warnings_on(tmp_path, monkeypatch):
    def warnings_on(files, stored="", *, isolate=False):
        root = tmp_path / "src"
        written = {root / name: text for name, text in (LAB | files | {"../env": stored}).items() if text}
        for path, text in written.items():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        monkeypatch.setenv("GOENV", str(tmp_path / "env"))
        behaviour_warnings = go_test_warnings(
            GoSource(root / "raft", root, "lab", with_tests=False, isolate=isolate)
        )
        on_disk = {path: path.read_text() for path in tmp_path.rglob("*") if path.is_file()}
        assert on_disk == {path.resolve(): text for path, text in written.items()}
        return behaviour_warnings

    return warnings_on


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("files", "stored", "words"),
    [
        (TOO_NEW, "", "raft/least.go:2:13: built-in min requires go1.21"),
        (TOO_NEW | {"raft/raft_test.go": None}, "GOFLAGS=-json -x -race", "min requires go1.21"),
        ({"raft/raft_test.go": "package raft\nvar _ = gone\n"}, "", "undefined: gone"),
        ({"raft/raft_test.go": "package raft\nfunc TestVote() {}\n"}, "", "wrong signature"),
        ({"raft/raft_test.go": "package raft\nfunc later()\n"}, "", "missing function body"),
        (EMBEDS, "", "go:embed requires go1.16"),
        ({"go.mod": f"{GO_MOD}requir x\n"}, "", "unknown directive"),
        ({"go.mod": f"{GO_MOD}godebug nothing=1\n"}, "", "godebug"),
        (REQUIRES, "", "missing go.sum entry"),
        (REQUIRES | {"vendor/a.org/b/b.go": "package b\n"}, "", "inconsistent vendoring"),
        ({"../go.work": "go 1.22\nuse ./lib\n", "../lib/go.mod": "module lib\n"}, "", "go.work"),
        ({}, "GOFLAGS=-nothing", "-nothing"),
        (IN_GOPATH, "", "go.mod file not found"),
    ],
)
def test_a_refusal_is_quoted(warnings_on, files, stored, words):
    (warning,) = warnings_on(files, stored)
    assert (warning.kind, words in warning.summary) == ("GoTestRefuses", True), warning.summary


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("files", "stored"),
    [
        pytest.param(TOO_NEW | {"go.mod": "module lab\ngo 1.21\ntoolchain go1.99.0\n"}, "", id="new enough"),
        pytest.param({"kv/kv.go": "package kv\nnot finished"}, "GOFLAGS=-count=1 -v", id="another package"),
        pytest.param(REQUIRES | {"go.sum": GO_SUM}, "", id="Go would download it"),
        pytest.param({"go.mod": "module lab\n"}, "GOFLAGS=-mod=mod", id="Go would correct go.mod"),
        pytest.param(MISPRINTS, "GOFLAGS=-vet=off", id="vet is off"),
        pytest.param(IN_GOPATH, "GO111MODULE=off", id="modules are off"),
        pytest.param(
            {"raft/raft_test.go": None, "raft/a.go": 'package raft\nimport _ "lab/adapter"\n'},
            "",
            id="an adapter",
        ),
        pytest.param(
            {
                "raft/c.go": 'package raft\nimport "C"\nvar c int\n',
                "raft/raft_test.go": "package raft\nvar _ = c\n",
            },
            "",
            id="tests that need C",
        ),
    ],
)
def test_no_refusal_is_made_up(warnings_on, files, stored):
    assert warnings_on(files, stored) == ()


def test_a_sound_lab_is_not_compiled_a_second_time(tmp_path, monkeypatch):
    """This also fails if a new release of Go lists the checks of ``go test`` in another way."""
    monkeypatch.setattr(
        "raftkit.worlds.go._plain_go_test.run_build", lambda *_, **__: pytest.fail("compiled")
    )
    monkeypatch.delenv("GOFLAGS", raising=False)
    root = copy_lab(tmp_path) / "src"
    assert go_test_warnings(GoSource(root / "raft", root, "6.824", with_tests=True, isolate=False)) == ()


@pytest.mark.nightly
def test_a_module_in_gos_cache_causes_no_refusal_and_hides_none(warnings_on, tmp_path_factory, monkeypatch):
    """Like Porcupine. Go downloads it from a folder; without its archive, Go would download it again."""
    top = tmp_path_factory.mktemp("modules")
    (versions := top / "proxy/a.org/b/@v").mkdir(parents=True)
    (versions / "v1.0.0.mod").write_text("module a.org/b\n")
    (versions / "v1.0.0.info").write_text('{"Version": "v1.0.0"}')
    with ZipFile(versions / "v1.0.0.zip", "w") as archive:
        archive.writestr("a.org/b@v1.0.0/b.go", "package b\n")
    (top / "go.mod").write_text(REQUIRES["go.mod"])
    monkeypatch.setenv("GOPROXY", (top / "proxy").as_uri())
    monkeypatch.setenv("GOSUMDB", "off")
    monkeypatch.setenv("GOMODCACHE", str(top / "downloads"))
    subprocess.run([find_toolchain().go, "mod", "download", "-modcacherw", "a.org/b"], cwd=top, check=True)
    files = REQUIRES | {"go.sum": (top / "go.sum").read_text()}
    assert warnings_on(files) == ()
    for isolate in {False, isolation_here().files}:
        assert "min requires" in warnings_on(files | TOO_NEW, isolate=isolate)[0].summary
    shutil.rmtree(top / "downloads/cache")
    assert warnings_on(files | {"raft/least.go": "package raft\n"}) == ()


@pytest.mark.nightly
def test_a_refusal_hides_no_finding_of_vet_and_ends_with_its_fix(warnings_on):
    assert [each.kind for each in warnings_on(TOO_NEW | MISPRINTS)] == ["GoTestRefuses", "VetFinding"]
    raised = {"go.mod": "module lab\ngo 1.21\n"}
    assert [each.kind for each in warnings_on(TOO_NEW | MISPRINTS | raised)] == ["VetFinding"]


@pytest.mark.skipif(not isolation_here().files, reason="no isolation")
def test_go_quotes_no_file_outside_an_isolated_lab(warnings_on):
    files = {"go.work": "go 1.22\nuse .\nuse ../private\n", "../private/go.mod": "secret\n"}
    files |= {"raft/raft_test.go": None}
    assert "secret" in str(warnings_on(files))
    assert "secret" not in str(warnings_on(files, isolate=True))


@pytest.mark.nightly
def test_each_command_ends_with_the_remark_and_only_gotest_fails_by_itself(tmp_path):
    lab = copy_lab(tmp_path)
    (lab / "src/raft/new.go").write_text("package raft\nvar anything any\n")
    one_run = ("TestInitialElection2A", "--seed", "1", "-j", "1")
    isolated = [["test", "--isolate"]] * isolation_here().files  # it uses the sandbox before and after a fork
    for command in (["test"], ["stress", "-n", "1"], ["gotest"], *isolated):
        done = run_raftkit(*command, *one_run, cwd=lab, timeout=600)
        last_screen = " ".join(" ".join(done.stdout.splitlines()[-24:]).split())
        code = 1 if command == ["gotest"] else 0
        assert (done.returncode, "any requires go1.18" in last_screen) == (code, True), done.stdout
    run_raftkit("test", *one_run, "--fail-on-warnings", "--json", "r.json", cwd=lab, timeout=600)
    (test,) = json.loads((lab / "r.json").read_text())["tests"]
    assert test["failure"]["kind"] == "GoTestRefuses"
    assert run_raftkit("replay", cwd=lab, timeout=600).returncode == 0
