"""The part of ``make check`` for Go and JavaScript: gofmt, ``go vet`` and ``deno lint`` on new files.

A file is new unless ``older_files.txt`` lists it. That needs no git, so it also works in a shallow clone or a copy.
``go vet`` has to compile Go, so it runs only after a change to Go source: see ``vet_record.py``.
"""

import os
import subprocess
import sys
from pathlib import Path

from go_builds import ROOT
from vet_record import vet_if_changed

from raftkit.worlds.go import find_toolchain

FOLDERS = ("raftkit", "impls", "bench", "tests")
STORED_DATA = ROOT / "tests/end_to_end/stored"
"""It is kept byte for byte."""
ONLY_FOR_DENO = ("no-window", "no-window-prefix", "no-process-global", "no-node-globals")
"""Our scripts run in a browser or in Node."""


def older_files() -> set[Path]:
    lines = Path(__file__).with_name("older_files.txt").read_text(encoding="utf-8").splitlines()
    rows = (line.split() for line in lines if not line.startswith("#"))
    return {ROOT / folder / name for folder, *names in rows for name in names}


def new_files(*suffixes: str) -> list[Path]:
    files = {
        file for folder in FOLDERS for suffix in suffixes for file in (ROOT / folder).rglob(f"*{suffix}")
    }
    return sorted(file for file in files - older_files() if STORED_DATA not in file.parents)


def gofmt(files: list[Path]) -> list[str]:
    """Return the changes that gofmt would make."""
    if not files:
        return []
    done = _run(find_toolchain().root / "bin/gofmt", "-d", *files)
    return [done.stdout] if done.returncode or done.stdout else []


def deno_lint(files: list[Path]) -> list[str]:
    from deno import find_deno_bin  # `make test` imports this file, and does not install Deno

    if not files:
        return []
    done = _run(find_deno_bin(), "lint", "--no-config", f"--rules-exclude={','.join(ONLY_FOR_DENO)}", *files)
    return [done.stdout] if done.returncode else []


def _run(*command: str | Path) -> subprocess.CompletedProcess[str]:
    environment = os.environ | {"DENO_NO_UPDATE_CHECK": "1", "NO_COLOR": "1"}
    return subprocess.run(
        command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False
    )


def main() -> int:
    go_files, scripts = new_files(".go"), new_files(".js", ".mjs")
    # The Go of the tests is their input: parts of labs, often wrong on purpose.
    vetted = [file for file in go_files if ROOT / "tests" not in file.parents]
    findings = [*gofmt(go_files), *vet_if_changed(vetted, ROOT), *deno_lint(scripts)]
    print(
        "\n".join(findings)
        or f"No findings in the new files: {len(go_files)} in Go, {len(scripts)} in JavaScript."
    )
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
