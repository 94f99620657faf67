"""One server with a folder, and the skeleton's write-ahead log with a mistake."""

import shutil
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path
from textwrap import dedent, indent
from typing import Any

import pytest

from raftkit.contract import locate
from raftkit.model import SECOND, USUAL_MODE, DiskModel, Limits, Result
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.support.paths import impls_dir, suites_dir
from raftkit.worlds.messages import CreateServer
from raftkit.worlds.python import PythonWorld

ADAPTER = """
import io, mmap, os, pathlib, shutil, sqlite3, struct, tempfile, threading, time
from raftkit.contract.adapter import Adapter

class Raft(Adapter):
    def tick(self): pass
    def open(self):
"""


@pytest.fixture
def outputs_of(tmp_path: Path) -> Callable[..., list[Any]]:
    """Run some lines in the ``open`` of an adapter, and return what its world says."""

    def run(code: str, methods: str = "") -> list[Any]:
        (tmp_path / "raft.py").write_text(
            f"{ADAPTER}{indent(dedent(code), ' ' * 8)}\n{indent(methods, ' ' * 4)}"
        )
        world, outputs = PythonWorld(locate(str(tmp_path / "raft.py")), "1", delays=False), []
        world.send(CreateServer(1, 0, 1, 1, b"", b""))
        try:
            while more := world.run_until(SECOND).outputs:
                outputs += more
        finally:
            world.close()
        return outputs

    return run


@pytest.fixture
def run_skeleton(tmp_path: Path) -> Callable[..., Result]:
    """Run a test on the skeleton, after replacing some texts in its wal.py."""

    def run(
        test: str, disk: str | None, *edits: tuple[str, str], seed: int = 1, suite: str = "disk", **mode: Any
    ) -> Result:
        folder = shutil.copytree(impls_dir() / "skeleton_adapter", tmp_path / "mine", dirs_exist_ok=True)
        text = (folder / "wal.py").read_text()
        for old, new in edits:
            assert old in text
            text = text.replace(old, new)
        (folder / "wal.py").write_text(text)
        return run_and_explain(
            RunRequest(
                suite=str(suites_dir() / f"{suite}.yaml"),
                test=test,
                implementation=str(folder / "raft.py"),
                seed=seed,
                limits=Limits(),
                trace_file=str(tmp_path / "trace.jsonl"),
                mode=replace(USUAL_MODE, disk=DiskModel(disk) if disk else None, **mode),
            )
        )

    return run
