"""No rule objects to a step of a correct Raft, whatever its design."""

from pathlib import Path
from typing import Any

import pytest
from watching import REFERENCE, accusations, watch

from raftkit.invariants.check import check_fields
from raftkit.invariants.recording.field_validation import find_doubts
from raftkit.invariants.recording.log import Field
from raftkit.model import Verdict
from raftkit.support.paths import impls_dir

pytestmark = pytest.mark.slow

DESIGNS = sorted(file for file in (impls_dir() / "sound").glob("*.py") if not file.match("reference*"))


def case(path: Path) -> Any:
    return pytest.param(path, id=path.stem)


@pytest.mark.nightly
@pytest.mark.parametrize(
    "implementation", [case(each) for each in (REFERENCE.parent, impls_dir() / "reference_asyncio", *DESIGNS)]
)
def test_nothing_is_blamed_in_a_storm(implementation: Path, tmp_path: Path) -> None:
    run = watch(implementation, "TestShortStorm", tmp_path)
    history = run.history()
    assert run.result.verdict is Verdict.PASSED
    # A rule is silent anyway if its field is not found. The asyncio reference has no last_applied.
    assert set(Field) - set(history.layout.paths) <= {Field.APPLIED}
    if implementation.stem == "reuses_its_slots":  # its list is not its log, and the run must show that
        assert find_doubts(history).keys() == {Field.LOG}
        assert check_fields(run.recording, run.events).steps == ()
    elif implementation.stem in ("answers_by_calls", "fetches_its_entries"):
        # No reply to AppendEntries shows which follower a slot stands for.
        assert (accusations(history), find_doubts(history).keys()) == ([], {Field.MATCH})
    else:
        assert (accusations(history), find_doubts(history)) == ([], {})


@pytest.mark.parametrize("test", ["TestReadAtFollower", "TestReadAtSingleServer"])
def test_no_ops_are_not_taken_for_wrong_indexes(test: str, tmp_path: Path) -> None:
    """The service of the complete Raft counts only commands, so its indexes are not those of the log."""
    run = watch(impls_dir() / "complete", f"reads::{test}", tmp_path)
    assert run.result.verdict is Verdict.PASSED
    assert accusations(run.history()) == []
