"""When a new run of an old seed counts as the stored failure."""

import json

import pytest

from raftkit.model import Failure, Result, Verdict
from raftkit.runner.repeating.recipe import load_failure


@pytest.mark.parametrize(
    ("kind", "stored", "new", "is_alike"),
    [
        ("TestFailed", "failed to reach agreement on 10", "failed to reach agreement on 20", True),
        ("TestFailed", "2 servers applied 20", "failed to reach agreement on 10", False),
        ("TestFailed", "", "failed to reach agreement on 10", True),
        ("CheckFailed", "the words of an earlier release", "today's words", True),
    ],
)
def test_the_complaint_of_the_courses_tester_must_be_the_same(tmp_path, kind, stored, new, is_alike):
    saved = {
        "id": "T",
        "verdict": "failed",
        "seed": 1,
        "failure": {"kind": kind, "summary": "", "variant": stored},
    }
    (tmp_path / "result.json").write_text(json.dumps(saved))
    failure = Failure(kind=kind, summary="", variant=new)
    result = Result(id="T", part="", title="", verdict=Verdict.FAILED, seed=1, failure=failure)
    assert load_failure(tmp_path).fails_like(result) is is_alike
