"""The JSON file: always whole, never in the way."""

import json

from raftkit import __version__
from raftkit.model import SECOND, Failure, Result, Verdict
from raftkit.report.ending import CommandEnding
from raftkit.report.files.json_report import encode_test, json_report
from raftkit.report.reported_result import ReportedResult


def record(**fields: object) -> ReportedResult:
    plain = {"id": "TestX2A", "part": "2A", "title": "x", "verdict": Verdict.PASSED, "seed": 7}
    return ReportedResult(
        result=Result(**{**plain, **fields}), repeat="raftkit test TestX2A --impl a --seed 7"
    )


def report(*records: ReportedResult) -> bytes:
    return json_report(
        implementation="a",
        seeds=[7],
        ending=CommandEnding.of([record.result for record in records]),
        wall_seconds=1.5,
        results=[record.result for record in records],
        tests=[encode_test(record) for record in records],
    )


def test_a_report_has_everything_a_gradebook_needs() -> None:
    failure = Failure(kind="Broken", summary="it broke")
    made = json.loads(
        report(record(lab_ns=2 * SECOND), record(verdict=Verdict.FAILED, failure=failure, reason="it broke"))
    )

    assert {
        key: made[key] for key in ("schema_version", "seed", "implementation", "verdict", "lab_seconds")
    } == {
        "schema_version": 1,
        "seed": 7,
        "implementation": "a",
        "verdict": "failed",
        "lab_seconds": 2.0,
    }
    assert made["raftkit"] == __version__
    passed, failed = made["tests"]
    assert set(passed) >= {
        *("id", "part", "title", "verdict", "reason", "seed", "lab_seconds", "wall_seconds", "cpu_seconds"),
        *("servers", "rpcs", "bytes", "commits", "trace_digest", "repeat"),
    }
    assert "failure" not in passed
    assert failed["failure"]["kind"] == "Broken"
