"""One value of settings reaches every process, whether ``raftkit test`` or plain pytest has made it."""

from dataclasses import fields, replace
from pathlib import Path

import execnet
import pytest

from raftkit.cli.commands import run
from raftkit.model import SECOND, Clock, DiskModel, Limits, OracleSet, RunMode
from raftkit.pytest_plugin import handover, session
from raftkit.pytest_plugin.chosen_runs import ChosenRuns
from raftkit.pytest_plugin.options import NO_FIELD_CHECKS
from raftkit.pytest_plugin.settings import FieldChecks, Settings

pytest_plugins = "pytester"


def test_a_worker_gets_every_field_and_parses_nothing(pytester: pytest.Pytester) -> None:
    sent = Settings(
        implementation="gone.py",
        title="a title",
        spec="/nowhere/gone.py",
        seeds=[3, 2**62],
        own_seeds={"/suite.yaml::TestX": [3]},
        limits=Limits(test_ns=SECOND + 1, idle_seconds=0.25),  # no option can say these
        trace_dir=Path("/traces"),
        json=Path("/results.json"),
        junit=Path("results.xml"),
        live_logs=True,
        mode=RunMode(oracles=OracleSet.LAB, clock=Clock.REAL, disk=DiskModel.POSIX, schedule=2),
        check_determinism=True,
        storms_last=True,
        examines_later=True,
        field_checks=FieldChecks.ALL,
    )
    usual = Settings(implementation="", title="", spec="")
    assert all(getattr(sent, field.name) != getattr(usual, field.name) for field in fields(Settings))
    controller = pytester.parseconfig()
    handover.Handover(sent, ChosenRuns(tests=[])).pytest_cmdline_main(controller)
    worker_input: dict[str, object] = {}
    handover.send_to_worker(controller, worker_input)

    worker = pytester.parseconfig()
    handover.receive_from_controller(worker, execnet.loads(execnet.dumps(worker_input)))
    assert handover.settings(worker) == sent
    assert handover.decisions(worker) == handover.decisions(controller)


@pytest.mark.slow
def test_the_command_and_plain_pytest_make_the_same_settings(
    pytester: pytest.Pytester, write, monkeypatch: pytest.MonkeyPatch
) -> None:
    write()
    line = (
        "2A.yaml --impl raft.py --seeds 3..4 --test-limit 7s --total-limit 9s --cpu-limit 5s --memory-limit 2GiB "
        "--isolate --apart --oracles lab --preempt --race --clock-factor 2 --disk power --schedule 6 "
        "--fail-on-remarks --check-determinism --no-held-calls"
    )
    arguments = line.split()
    handed: list[Settings] = []
    monkeypatch.setattr(session, "run_pytest", lambda settings, *_, **__: handed.append(settings))
    run(["test", *arguments])
    parsed = handover.settings(pytester.parseconfig(*arguments))
    assert handed == [replace(parsed, examines_later=True)]


@pytest.mark.slow
def test_pytest_says_that_it_checks_no_fields(pytester: pytest.Pytester, write) -> None:
    """With the same options, ``raftkit test`` can fail a Raft that passes here."""
    write()
    shown_help = " ".join(pytester.runpytest_inprocess("--help").stdout.str().split())
    assert NO_FIELD_CHECKS in shown_help
    assert "fields are checked" not in shown_help  # as the help of `raftkit test` says
    for options, is_told in (((), False), (("--oracles", "all", "--fail-on-remarks"), True)):
        result = pytester.runpytest_inprocess("2A.yaml", "--impl", "raft.py", "--collect-only", *options)
        assert (NO_FIELD_CHECKS in result.stdout.str()) is is_told
