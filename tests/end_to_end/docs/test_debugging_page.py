"""docs/reference/debugging.md: the log that it shows is what its command prints, and its small suite is one."""

import re
import shlex
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.suite import load_suite

ROOT = Path(__file__).parents[3]
PAGE = (ROOT / "docs/reference/debugging.md").read_text()


@pytest.mark.slow
def test_the_log_on_the_page_is_printed_by_its_command() -> None:
    """From a trace that lies beside the tests of logs."""
    command, printed = re.findall(r"```sh\n(raftkit logs [^\n]*)\n```\n\n```text\n(.*?)```", PAGE, re.DOTALL)[
        0
    ]
    done = run_raftkit(*shlex.split(command)[1:], cwd=ROOT / "tests/report/log_view/data", timeout=60)
    assert done.stdout == printed


def test_the_shrunk_suite_on_the_page_loads() -> None:
    (block,) = re.findall(r"```yaml\n(.*?)```", PAGE, re.DOTALL)
    (test,) = load_suite("page.yaml", text=block.encode()).tests
    assert test.servers == 2
