"""Old recipes and batches are read as today's. One that names no simulator version has the first."""

import json
from pathlib import Path

import msgspec
import pytest

from raftkit.errors import NoSuchRun
from raftkit.model import SIMULATOR_VERSION, DiskModel, Limits, RunMode
from raftkit.model.harshness import Harshness
from raftkit.runner import RunRequest
from raftkit.runner.repeating.recipe import load_failure, recipe
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.sessions.batch.plan.seeds import Seeds
from raftkit.sessions.batch.plan.spec import BatchError, BatchSpec, load_spec
from raftkit.stored.batch import BATCH_FORMAT, upgrade_batch
from raftkit.stored.open_failures import upgrade_open_failures
from raftkit.stored.recipe import upgrade_command
from raftkit.support.paths import RESULT_FILE

TESTED = Implementation(named="raft.py", spec="/lab/raft.py")
STORED_MODES = [
    pytest.param({}, RunMode(schedule=1), id="no-mode"),
    pytest.param({"mode": {"race": True}}, RunMode(race=True, schedule=1), id="no-schedule"),
    pytest.param({"mode": {"schedule": 2}}, RunMode(schedule=2), id="a-schedule"),
    pytest.param({"mode": {"schedule": 4, "harsh": False}}, RunMode(schedule=4), id="not-harsh"),
    pytest.param(
        {"mode": {"schedule": 4, "harsh": True}},
        RunMode(schedule=4, condition=Harshness.INJECTED_PAUSES),
        id="harsh",
    ),
    pytest.param(
        {"mode": {"schedule": 8, "harsh": "crashes"}},
        RunMode(schedule=8, condition=Harshness.CRASHES),
        id="a-condition",
    ),
]


def without_mode(value: object) -> dict[str, object]:
    return {
        name: field for name, field in msgspec.to_builtins(value).items() if name not in ("mode", "format")
    }


def store_failure(folder: Path, mode: dict[str, object]) -> None:
    stored = without_mode(recipe(TESTED, "", 1, Limits(), RunMode())) | mode
    (folder / RESULT_FILE).write_text(
        json.dumps({"id": "Test", "verdict": "failed", "seed": 1, "recipe": stored})
    )


def store_batch(folder: Path, mode: dict[str, object]) -> None:
    spec = BatchSpec(versions=(TESTED,), tests=(), seeds=Seeds(first=1), limits=Limits())
    (folder / "stress.json").write_text(json.dumps(without_mode(spec) | mode))


def test_a_new_run_has_todays_schedule() -> None:
    request = RunRequest(suite="", test="", implementation="", seed=1, limits=Limits())
    assert request.mode.schedule == SIMULATOR_VERSION
    assert RunMode(isolate=True).schedule == SIMULATOR_VERSION


@pytest.mark.parametrize(("stored", "meant"), STORED_MODES)
def test_a_stored_failure_keeps_its_schedule(
    tmp_path: Path, stored: dict[str, object], meant: RunMode
) -> None:
    store_failure(tmp_path, stored)
    assert load_failure(tmp_path).recipe.mode == meant


@pytest.mark.parametrize(("stored", "meant"), STORED_MODES)
def test_a_stored_batch_keeps_its_schedule(tmp_path: Path, stored: dict[str, object], meant: RunMode) -> None:
    store_batch(tmp_path, stored)
    assert load_spec(tmp_path).mode == meant


@pytest.mark.parametrize(
    ("schedule", "suite", "stored", "meant", "option"),
    [
        (9, "disk.yaml", "kill", DiskModel.KILL, " --disk=kill"),
        (9, "2C.yaml", "kill", None, ""),
        (9, "disk.yaml", "posix", DiskModel.POSIX, ""),
        (10, "disk.yaml", None, None, ""),
        (10, "2C.yaml", "kill", DiskModel.KILL, " --disk=kill"),
    ],
)
def test_a_stored_failure_keeps_its_disk(tmp_path, schedule, suite, stored, meant, option):
    store_failure(tmp_path, {"mode": {"schedule": schedule, "disk": stored}, "suite": f"/suites/{suite}"})
    failure = load_failure(tmp_path)
    assert failure.recipe.mode.disk is meant
    today = msgspec.to_builtins(failure.recipe)
    assert upgrade_command("raftkit test A", today) == f"raftkit test A{option}"
    assert upgrade_command(f"raftkit test A{option}", today) == f"raftkit test A{option}"


@pytest.mark.parametrize(("test", "disk"), [("TestFullDisk1", "kill"), ("TestPersist12C", None)])
def test_an_old_session_names_its_disk_only_if_the_default_has_changed(test, disk):
    mode = {"schedule": 9, "disk": "kill"}
    assert upgrade_batch({"mode": mode, "tests": [{"id": test}]})["mode"]["disk"] == disk
    (entry,) = upgrade_open_failures({"mode": mode, "tests": [test], "whole": "raftkit test"})["entries"]
    assert (entry["mode"]["disk"], "--disk=kill" in entry["whole"]) == (disk, disk is not None)


def test_a_damaged_mode_is_named(tmp_path: Path) -> None:
    store_failure(tmp_path, {"mode": 3})
    store_batch(tmp_path, {"mode": 3})
    with pytest.raises(NoSuchRun, match=r"is damaged: .*\$\.recipe\.mode"):
        load_failure(tmp_path)
    with pytest.raises(BatchError, match=r"is damaged: .*\$\.mode"):
        load_spec(tmp_path)


@pytest.mark.parametrize("isolate", [False, True])
def test_code_without_a_scope_is_as_untrusted_as_its_mode_says(tmp_path, isolate):
    tested = {"named": "raft.py", "spec": "/lab/raft.py"}
    store_failure(tmp_path, {"mode": {"isolate": isolate}, "implementation": tested})
    store_batch(tmp_path, {"mode": {"isolate": isolate}, "versions": [tested | {"scope": None}]})
    assert load_failure(tmp_path).recipe.implementation.scope.isolate is isolate
    assert load_spec(tmp_path).versions[0].scope.isolate is isolate


def test_a_batch_of_a_newer_format_is_refused(tmp_path):
    store_batch(tmp_path, {"format": BATCH_FORMAT + 1})
    with pytest.raises(BatchError, match="a newer raftkit has written it"):
        load_spec(tmp_path)


@pytest.mark.parametrize(
    ("stored", "today"),
    [
        ("raftkit test A --fail-on-remarks --seed 1", "raftkit test A --fail-on-warnings --seed 1"),
        ("raftkit test A --schedule=8 --fail-on-remarks", "raftkit test A --fail-on-warnings"),
        ("raftkit test A --impl my--fail-on-remarks.py", "raftkit test A --impl my--fail-on-remarks.py"),
    ],
)
def test_a_stored_command_gets_todays_options(stored, today):
    assert upgrade_command(stored) == today
