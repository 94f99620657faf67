"""Modules that a lab's tests need come from this machine, wherever they lie; nothing is downloaded."""

import re
import subprocess
from pathlib import Path

import pytest
from packages import gotest, make_package, needs_go

pytestmark = [needs_go, pytest.mark.slow]

CHECKER, HELPER = "github.com/anishathalye/porcupine", "example.edu/Some/helper"
GO_MOD = f"module 6.5840\n\ngo 1.22\n\nrequire {CHECKER} v1.0.3\n"
FILES = {
    "checker.go": f'package porcupine\n\nimport "{HELPER}"\n\nfunc Check() bool {{ return helper.Answer == 42 }}\n',
}
TESTS = """
func TestChecks3A(t *testing.T) {
	c := make(chan os.Signal, 1)
	signal.Notify(c, os.Interrupt)
	time.Sleep(time.Second)
	if !porcupine.Check() {
		t.Fatal("wrong module")
	}
}
"""


def put_module(folder: Path, path: str, files: dict[str, str], requires: str = "") -> None:
    folder.mkdir(parents=True)
    (folder / "go.mod").write_text(f"module {path}\n\ngo 1.18\n{requires}")
    for name, text in files.items():
        (folder / name).write_text(text)


def put_modules(checker: Path, helper: Path) -> None:
    """A small module under porcupine's path, and one that only it requires."""
    put_module(checker, CHECKER, FILES, f"\nrequire (\n\t{HELPER} v0.1.0 // indirect\n)\n")
    put_module(helper, HELPER, {"helper.go": "package helper\n\nconst Answer = 42\n"})


@pytest.mark.parametrize("place", ["cache", "vendor", "replace"])
def test_required_modules_are_found(place: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """In the module cache, in ``vendor/``, or in a folder that go.mod names. Listening for signals stops no clock."""
    lab = make_package(tmp_path / "lab", TESTS, f"os os/signal testing time {CHECKER}")
    source, go_mod = lab / "src", GO_MOD
    cache = tmp_path / "cache"
    monkeypatch.setenv("GOMODCACHE", str(cache))
    if place == "cache":
        put_modules(cache / f"{CHECKER}@v1.0.3", cache / "example.edu/!some/helper@v0.1.0")
    elif place == "vendor":
        put_modules(source / "vendor" / CHECKER, source / "vendor" / HELPER)
        for name in (CHECKER, HELPER):  # go mod vendor leaves them out
            (source / "vendor" / name / "go.mod").unlink()
        go_mod += f"require {HELPER} v0.1.0 // indirect\n"
    else:
        put_modules(lab / "checker", lab / "helper")
        go_mod += f"\nreplace (\n\t{CHECKER} => ../checker\n\t{HELPER} => ../helper\n)\n"
    (source / "go.mod").write_text(go_mod)
    done = gotest(lab, "2A", "--seed", "1")
    # Go itself would also want their checksums, or the list of what is in vendor/.
    assert "1 passed, 0 failed, go test would refuse the lab" in done.stdout, done.stdout + done.stderr
    assert "... Passed --   1.0" in done.stdout


@pytest.mark.nightly
def test_a_module_that_is_not_here_is_named(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """With the command that fetches it, which works although no Go is on PATH."""
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.setenv("GOMODCACHE", str(tmp_path / "cache"))
    lab = make_package(tmp_path / "lab", TESTS, f"os os/signal testing time {CHECKER}")
    (lab / "src" / "go.mod").write_text(GO_MOD)
    done = gotest(lab, "2A")
    assert done.returncode == 4
    assert CHECKER in done.stderr
    (go,) = re.findall(r"run `(\S+) mod download`", done.stderr)
    assert subprocess.run([go, "version"], capture_output=True, check=True).stdout.startswith(b"go version")
    monkeypatch.setenv("PATH", str(Path(go).parent))
    assert "run `go mod download`" in gotest(lab, "2A").stderr
