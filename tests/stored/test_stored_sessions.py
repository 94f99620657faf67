"""Old reports of sessions, lists of open failures and traces are read as today's."""

import json

import pytest

from raftkit.errors import NothingToRepeat
from raftkit.model import SIMULATOR_VERSION
from raftkit.model.harshness import Harshness
from raftkit.model.log_topics import PRINTED
from raftkit.sessions.open_failures import find_repeats
from raftkit.sessions.saved.history import SavedRun
from raftkit.sessions.saved.text import run_text
from raftkit.stored.open_failures import OPEN_FAILURES_FORMAT
from raftkit.trace import read_trace


def session(folder, **report):
    (folder / "run.json").write_text(json.dumps({"verdict": "failed", **report}))
    return SavedRun(folder)


def test_an_old_session_gets_its_counts_and_its_skipped_checks(tmp_path):
    tests = [
        {"verdict": "passed", "not_judged": [{"oracles": ["one_vote", "elected"]}]},
        {"verdict": "timed_out"},
        {"verdict": "not_run"},
    ]
    report = session(tmp_path, passed=1, failed=2, tests=tests).report
    assert (report.share_passed, report.counts["failed"], report.counts["not_run"]) == ((1, 3), 1, 1)
    assert report.skipped_checks == ("elected", "one_vote")


@pytest.mark.parametrize(("passed", "verdict"), [(0, "empty"), (1, "passed")])
def test_an_old_session_without_an_applicable_test_has_not_passed(tmp_path, passed, verdict):
    assert session(tmp_path, verdict="passed", passed=passed, not_applicable=1).report.verdict == verdict


@pytest.mark.parametrize(
    ("head", "option", "version"),
    [
        ({"raftkit": "1.6.0"}, "", 8),
        ({"raftkit": "1.6.0"}, " --schedule=5", 5),
        ({"raftkit": "1.7.0", "schedule": SIMULATOR_VERSION + 1}, "", SIMULATOR_VERSION + 1),
        ({"raftkit": "1.7.0", "schedule": SIMULATOR_VERSION}, "", None),
    ],
)
def test_a_repeat_command_without_a_recipe_has_the_version_of_its_session(tmp_path, head, option, version):
    side_failure = {"failure": {"kind": "K", "summary": "s"}, "repeat": f"raftkit test Side{option}"}
    tests = [{"id": "TestA", "verdict": "failed", "repeat": f"raftkit test 2A{option}"}]
    text = "\n".join(run_text(session(tmp_path, **head, side_failure=side_failure, tests=tests)))
    guard = f" --schedule={version}" if version else ""
    assert f"raftkit test Side{guard}\n" in text
    assert f"raftkit test 2A{guard}\n" in text + "\n"
    assert text.count("this needs ") == (2 if version else 0)


def store_open_failures(folder, record):
    (folder / ".raftkit").mkdir()
    (folder / ".raftkit/last-failed-gotest.json").write_text(json.dumps(record))


def test_an_old_list_of_failures_gets_todays_mode_and_command(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    entry = {
        "named": ".",
        "spec": str(tmp_path),
        "started_in": str(tmp_path),
        "limits": {},
        "mode": {"schedule": 4, "harsh": True},
        "whole": "raftkit gotest --harsh --schedule=4 --fail-on-remarks",
        "tests": ["TestA"],
        "failed": {"TestA": [1]},
    }
    store_open_failures(tmp_path, entry)
    (repeat,) = find_repeats("gotest")
    assert (repeat.mode.schedule, repeat.mode.condition) == (4, Harshness.INJECTED_PAUSES)
    assert repeat.whole == "raftkit gotest --harsh --fail-on-warnings"


def test_a_list_of_a_newer_format_is_refused(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    store_open_failures(tmp_path, {"format": OPEN_FAILURES_FORMAT + 1, "folder": "", "entries": []})
    with pytest.raises(NothingToRepeat, match="a newer raftkit has written it"):
        find_repeats("gotest")


@pytest.mark.parametrize(
    ("version", "topic"), [("", PRINTED), (',"schedule":7', PRINTED), (',"schedule":8', "print")]
)
def test_the_prints_of_an_old_go_lab_get_todays_topic(tmp_path, version, topic):
    trace = tmp_path / "trace.jsonl"
    trace.write_text(
        '{"event":"test_began","at_ns":0,"schema_version":1,"test":"T","part":"","seed":1,"servers":3,'
        f'"network":"reliable","service":"plain"{version}}}\n'
        '{"event":"logged","at_ns":1,"server":0,"topic":"print","text":"hello","fields":{}}\n'
    )
    _, logged = read_trace(trace)
    assert (logged.topic, logged.text) == (topic, "hello")
