"""One real run of each command, for ``make test``. The slow tests make more of them, from an installed wheel."""

import shlex

import pytest
from command_examples import ROOT, command_names, lay_out_inputs, rows_of
from raftkit_command import run_raftkit


def run(folder, command):
    words = [word.format(go=ROOT / "impls/go/2022") for word in shlex.split(command)]
    return run_raftkit(*words, cwd=folder)


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("user")
    lay_out_inputs(folder, run)
    return folder


@pytest.mark.smoke
@pytest.mark.parametrize("name", command_names())
def test_a_command_runs(folder, name):
    command, code, words = rows_of(name)[0]
    done = run(folder, command)
    output = done.stdout + done.stderr
    assert (done.returncode, words.format(installed=ROOT) in output) == (code, True), output
