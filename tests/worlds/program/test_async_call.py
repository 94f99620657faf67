"""An adapter with asyncio can make calls, and the manual's examples are installed."""

import re

import pytest

from raftkit.model import Limits, Verdict
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.request import RunRequest
from raftkit.support.paths import docs_dir, impls_dir, suites_dir


@pytest.mark.slow
def test_a_task_awaits_the_reply_to_its_call(tmp_path):
    text = (impls_dir() / "adapters/with_calls.py").read_text()
    for old, new in (
        ("import threading", "import asyncio"),
        ("adapter import Adapter", "async_adapter import AsyncAdapter as Adapter"),
        (r"def (open|replicate|tick|step|propose)", r"async def \1"),
        (r"threading.Thread.*", "asyncio.create_task(self.replicate(server))"),
        (r"self\.call", "await self.call"),
        (r"time\.sleep", "await asyncio.sleep"),
    ):
        text = re.sub(old, new, text)
    (file := tmp_path / "raft.py").write_text(text)
    request = RunRequest(
        suite=str(suites_dir() / "2B.yaml"),
        test="TestFailAgree2B",
        implementation=str(file),
        seed=1,
        limits=Limits(),
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    assert run_and_explain(request).verdict is Verdict.PASSED


def test_the_examples_for_adapters_lie_in_installed_folders():
    pages = [docs_dir() / "reference" / name for name in ("library.md", "go-adapters.md")]
    links = re.findall(r"\]\(\.\./\.\./([^)#]+)", "".join(page.read_text() for page in pages))
    assert {link.partition("/")[0] for link in links} == {"impls"}
