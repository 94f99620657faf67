"""The same settings and plan reach every process, whether ``raftkit test`` or plain pytest has made them."""

from dataclasses import fields, replace
from pathlib import Path
from types import SimpleNamespace

import execnet
import pytest

from raftkit.cli.commands import run
from raftkit.commands.test import session
from raftkit.model import SECOND, Clock, DiskModel, Limits, OracleSet, RunMode
from raftkit.pytest_plugin import handover
from raftkit.pytest_plugin.options import NO_FIELD_CHECKS
from raftkit.sessions.test_session.plan import SessionPlan, SessionRun, Settings
from raftkit.suite import load_suite

pytest_plugins = "pytester"


def test_a_worker_gets_every_field_and_parses_nothing(pytester: pytest.Pytester, write) -> None:
    suite = str(write() / "2A.yaml")
    sent = Settings(
        implementation="gone.py",
        title="a title",
        spec="/nowhere/gone.py",
        folder=Path("/runs/one"),
        limits=Limits(test_ns=SECOND + 1, idle_seconds=0.25),  # no option can say these
        trace_dir=Path("/traces"),
        json=Path("/results.json"),
        live_logs=True,
        mode=RunMode(
            oracles=OracleSet.LAB, clock=Clock.REAL, disk=DiskModel.POSIX, delays=False, log_level=10
        ),
        check_determinism=True,
        instruments_later=True,
    )
    usual = Settings(implementation="", title="", spec="", folder=Path())
    assert all(getattr(sent, field.name) != getattr(usual, field.name) for field in fields(Settings))
    runs = [
        SessionRun.of(test, suite=suite, seed=2**62, has_seed_in_name=True, storms_last=False)
        for test in load_suite(suite).tests
    ]
    plan = SessionPlan.of(runs, [2**62])
    controller = pytester.parseconfig()
    handover.Handover(sent, plan).pytest_cmdline_main(controller)
    node = SimpleNamespace(workerinput={})
    handover.send_to_worker(controller, node, SimpleNamespace(connect_remote_worker=lambda node: None))
    del node.workerinput["raftkit"]["channel"]  # only a real worker can have one

    worker = pytester.parseconfig()
    handover.receive_from_controller(worker, execnet.loads(execnet.dumps(node.workerinput)))
    assert handover.settings_of(worker) == sent
    assert handover.plan_from_command(worker) == plan


@pytest.mark.slow
@pytest.mark.sandbox
def test_the_command_and_plain_pytest_make_the_same_settings(
    pytester: pytest.Pytester, write, monkeypatch: pytest.MonkeyPatch
) -> None:
    write()
    line = (
        "2A.yaml --impl raft.py --seeds 3..4 --test-limit 7s --total-limit 9s --cpu-limit 5s --memory-limit 2GiB "
        "--isolate --apart --oracles lab --preempt --race --clock-factor 2 --disk power --schedule 10 "
        "--fail-on-warnings --check-determinism --no-held-calls --replace-persister --log-level info"
    )
    arguments = line.split()
    handed: list[Settings] = []
    monkeypatch.setattr(session, "run_pytest", lambda given, *_, **__: handed.append(given._settings))
    run(["test", *arguments])
    parsed = handover.settings_of(pytester.parseconfig(*arguments))
    # The name of the folder has the time of day.
    assert handed == [replace(parsed, instruments_later=True, folder=handed[0].folder)]
    assert handed[0].folder.parent == parsed.folder.parent


@pytest.mark.slow
def test_pytest_says_that_it_checks_no_fields(pytester: pytest.Pytester, write) -> None:
    """With the same options, ``raftkit test`` can fail a Raft that passes here."""
    write()
    shown_help = " ".join(pytester.runpytest_inprocess("--help").stdout.str().split())
    assert NO_FIELD_CHECKS in shown_help
    assert "and the servers' state against" not in shown_help  # as the help of `raftkit test` says
    for options, is_told in (((), False), (("--oracles", "all", "--fail-on-warnings"), True)):
        result = pytester.runpytest_inprocess("2A.yaml", "--impl", "raft.py", "--collect-only", *options)
        assert (NO_FIELD_CHECKS in result.stdout.str()) is is_told
