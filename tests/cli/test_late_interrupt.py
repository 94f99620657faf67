"""A Ctrl-C that pytest does not handle, such as a second one, still leaves the reports and the last line."""

import json
import subprocess
import sys
from pathlib import Path
from xml.etree import ElementTree

import pytest

pytestmark = pytest.mark.slow

INTERRUPTED_AFTER_PYTEST = """
import sys
from raftkit.cli import main
from raftkit.commands.test import session

def run_pytest(*arguments, run=session.run_pytest, **options):
    run(*arguments, **options)
    raise KeyboardInterrupt

session.run_pytest = run_pytest
main(["test", "2A.yaml", "-j", "1", "--json", "out.json", "--junit", "out.xml", *sys.argv[1:]])
"""
FAIL = "return {'verdict': Verdict.FAILED, 'reason': 'no', 'failure': Failure(kind='Broken', summary='no')}"


@pytest.mark.parametrize(
    ("behaviour", "options", "verdict", "code"),
    [
        (FAIL, "-x", "interrupted", 2),
        ("pass", "", "passed", 0),
        ("pass", "--oracles all --fail-on-warnings", "inconclusive", 3),
    ],
)
def test_all_outputs_agree(lab, behaviour, options, verdict, code):
    lab(behaviour)
    command = [sys.executable, "-c", INTERRUPTED_AFTER_PYTEST, *options.split()]
    done = subprocess.run(command, capture_output=True, text=True)

    assert done.returncode == code, done.stderr
    assert json.loads(Path("out.json").read_text())["verdict"] == verdict
    assert len(ElementTree.parse("out.xml").findall(".//testcase")) >= 3
    assert done.stdout.splitlines()[-1].lower().startswith(verdict[:4])
