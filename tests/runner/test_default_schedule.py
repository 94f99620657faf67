"""A run that names no schedule gets today's, as users do. Stored data that names none was recorded under the first."""

import json
from pathlib import Path

import msgspec
import pytest

from raftkit.errors import NoSuchRun
from raftkit.model import FIRST_SCHEDULE, SCHEDULE, Limits, RunMode
from raftkit.runner import RunRequest
from raftkit.runner.repeating.recipe import load_failure, recipe
from raftkit.runner.repeating.tested_source import Implementation
from raftkit.runs.batch.plan.seeds import Seeds
from raftkit.runs.batch.plan.spec import BatchError, BatchSpec, load_spec
from raftkit.support.paths import RESULT_FILE

TESTED = Implementation(named="raft.py", spec="/lab/raft.py")
STORED_MODES = [
    pytest.param({}, RunMode(schedule=FIRST_SCHEDULE), id="no-mode"),
    pytest.param({"mode": {"race": True}}, RunMode(race=True, schedule=FIRST_SCHEDULE), id="no-schedule"),
    pytest.param({"mode": {"schedule": 2}}, RunMode(schedule=2), id="a-schedule"),
]


def without_mode(value: object) -> dict[str, object]:
    return {name: field for name, field in msgspec.to_builtins(value).items() if name != "mode"}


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
    assert request.mode.schedule == SCHEDULE
    assert RunMode(isolate=True).schedule == SCHEDULE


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


def test_a_damaged_mode_is_named(tmp_path: Path) -> None:
    store_failure(tmp_path, {"mode": 3})
    store_batch(tmp_path, {"mode": 3})
    with pytest.raises(NoSuchRun, match=r"is damaged: .*\$\.recipe\.mode"):
        load_failure(tmp_path)
    with pytest.raises(BatchError, match=r"is damaged: .*\$\.mode"):
        load_spec(tmp_path)
