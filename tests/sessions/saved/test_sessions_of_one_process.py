"""One process may begin two sessions within a second, one inside the other, as ``perf --against`` does."""

import time
from unittest.mock import Mock

from raftkit.sessions.saved.history import STRESS_FILE, SavedRun
from raftkit.sessions.saved.lookup import all_runs, find_run
from raftkit.sessions.saved.store import list_as_last
from raftkit.support.paths import new_run_folder


def begin_session(folder):
    folder.mkdir(parents=True)
    (folder / STRESS_FILE).write_text("{}")
    list_as_last(folder, 1)
    return folder


def test_both_are_listed_and_the_second_is_the_last(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    sleep = Mock()
    # The clock moves only while somebody waits for it.
    clock = Mock(strftime=time.strftime, sleep=sleep, gmtime=lambda: time.gmtime(sleep.call_count))
    monkeypatch.setattr("raftkit.support.paths.time", clock)
    first = begin_session(new_run_folder(1).resolve())
    sleep.assert_not_called()
    second = begin_session(first / "against")

    assert [run.path.resolve() for run in all_runs()] == [second, first]
    assert find_run().path == second


def test_the_inner_session_is_no_test_of_the_outer_one(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "outer/TestLoadPerf-1").mkdir(parents=True)
    begin_session(tmp_path / "outer/against")

    assert SavedRun(tmp_path / "outer").cases == ["TestLoadPerf-1"]
