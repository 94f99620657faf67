"""Runs small apps in a runner child, so that the packages are never changed in pytest's own process."""

import shutil
from pathlib import Path
from textwrap import dedent, indent

from raftkit.model import Limits, RunMode
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.request import RunRequest
from raftkit.support.paths import impls_dir
from raftkit.trace import Logged, read_trace

EXAMPLES = impls_dir() / "apps"
AGREE = "agree: {command: 101, servers: all, retry: true}"
ADAPTER = """\
from raftkit.contract.app_adapter import AppAdapter

class Raft(AppAdapter):
    def argv(self): return ["node.py", self.me]
    def submit(self, word): pass
"""


def write_adapter(folder: Path, more: str = "") -> None:
    """Add lines to the class of a folder's adapter, where they replace earlier methods."""
    file = folder / "raftkit_adapter.py"
    file.write_text((file.read_text() if file.exists() else ADAPTER) + indent(dedent(more), "    ") + "\n")


def changed_example(folder: Path, name: str, changes: dict[str, str], adapter: str = "") -> Path:
    shutil.copytree(EXAMPLES / name, folder, dirs_exist_ok=True)
    text = (folder / "node.py").read_text()
    for old, new in changes.items():
        assert old in text
        text = text.replace(old, new)
    (folder / "node.py").write_text(text)
    write_adapter(folder, adapter)
    return folder


def run_steps(child, folder: Path, *steps: str, servers: int = 3, seed: int = 1, **mode):
    own = folder / ".run"
    own.mkdir(exist_ok=True)
    suite = own / f"{len(list(own.iterdir()))}.yaml"
    listed = "".join(f"      - {step}\n" for step in steps)
    suite.write_text(f"part: own\ntests:\n  TestApp:\n    servers: {servers}\n    steps:\n{listed}")
    return run_in_suite(child, folder, suite, "TestApp", seed, **mode)


def run_in_suite(child, folder: Path, suite: Path, test: str, seed: int = 1, **mode):
    (folder / ".run").mkdir(exist_ok=True)
    request = RunRequest(
        suite=str(suite),
        test=test,
        implementation=child.check(str(folder), isolate=mode.get("isolate", False)),
        seed=seed,
        limits=Limits(),
        mode=RunMode(**mode),
        trace_file=str(folder / ".run" / f"{suite.stem}.jsonl"),
    )
    return child.run(request, RunInfo(part="own", title="", servers=0))


def printed(result, server: int = 0) -> list[str]:
    lines = (each for each in read_trace(Path(result.trace_file)) if type(each) is Logged)
    return [each.text for each in lines if each.server == server and each.topic == "PRNT"]
