"""The options that ``raftkit test`` shares with pytest."""

import json
from pathlib import Path

import pytest

from raftkit.cli.commands import run

pytestmark = pytest.mark.slow

FAIL = "return {'verdict': Verdict.FAILED, 'reason': 'no', 'failure': Failure(kind='Broken', summary='no')}"


def counts(raftkit, *arguments):
    done = raftkit("test", "2A.yaml", "--json", "-", *arguments)
    assert done.returncode == 1, done.stderr
    return json.loads(done.stdout)["counts"]


@pytest.mark.parametrize(("limit", "failures"), [("1", 1), ("2", 2), ("0", 3)])
def test_maxfail_stops_after_so_many_failures(lab, raftkit, limit, failures):
    lab(FAIL)
    shown = counts(raftkit, "-j", "1", "--maxfail", limit)
    assert (shown["failed"], shown["not_run"]) == (failures, 3 - failures)


@pytest.mark.parametrize(
    ("behaviour", "options"),
    [(FAIL, ()), pytest.param("time.sleep(0.01)", ("--total-limit", "4s"), marks=pytest.mark.nightly)],
)
def test_maxfail_stops_all_workers(lab, raftkit, behaviour, options):
    lab(behaviour)
    shown = counts(raftkit, "-j", "2", "-n", "100", "--maxfail", "3", *options)
    assert 3 <= shown["failed"] < 100


def test_durations_lists_the_slowest_runs_above_the_verdict(lab, raftkit):
    lab("time.sleep(0.3 if 'Second' in request.test else 0)")
    lines = raftkit("test", "2A.yaml", "-j", "1", "--durations", "1").stdout.splitlines()
    assert [line.split()[-1] for line in lines if " s real " in line] == ["TestSecond2A"]
    assert lines[-1].startswith("PASS")

    everything = raftkit("test", "2A.yaml", "-j", "1", "--durations=0", "-q").stdout
    assert everything.count(" s real ") == 3


def test_collect_only_lists_names_that_the_command_accepts_and_runs_nothing(lab, capsys):
    lab("open('ran', 'w')")
    assert run(["test", "2A.yaml", "--collect-only", "-k", "not First", "-n", "2"]) == 0
    *names, _, count = capsys.readouterr().out.splitlines()
    assert names == ["2A.yaml::TestSecond2A", "2A.yaml::TestThird2A"]
    assert count == "2 tests collected, 4 runs"

    assert run(["test", *names, "--co"]) == 0
    assert capsys.readouterr().out.splitlines()[:2] == names
    assert run(["test", "2A.yaml", "--co", "-k", "nothing"]) == 5
    assert not Path("ran").exists()
    assert not Path(".raftkit").exists()


@pytest.mark.parametrize(
    "arguments",
    [
        "--maxfail=-1",
        "--maxfail=",
        "--durations=few",
        "--co --watch",
        "--co --json=out.json",
        "-s --maxfail=2",
    ],
)
def test_a_wrong_value_or_combination_is_refused(lab, capsys, arguments):
    lab()
    assert run(["test", "2A.yaml", *arguments.split()]) == 4
    assert arguments.split()[0].partition("=")[0] in capsys.readouterr().err


def test_the_first_line_names_a_tested_subclass(lab, raftkit):
    raft = lab() / "raft.py"
    classes = "class Raft:\n    def start(self, command): ...\n    def get_state(self): ...\nclass Mine(Raft): ...\n"
    raft.write_text(raft.read_text() + classes)
    assert raftkit("test", "2A.yaml", "-j", "1").stdout.startswith("raftkit: raft.py (class Mine) ")


def test_a_suite_with_a_byte_order_mark_runs_beside_a_huge_file(lab, raftkit):
    suite = lab() / "2A.yaml"
    suite.write_bytes(suite.read_text().encode("utf-8-sig"))
    with open("data.yaml", "wb") as file:
        file.truncate(3 << 30)
    assert raftkit("test", "2A.yaml", "-j", "2").returncode == 0
