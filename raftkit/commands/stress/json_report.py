"""The JSON report of a stress run, for programs."""

from typing import Any

from raftkit.report.checks.finding_text import defects_json, findings_json
from raftkit.report.files.json_report import VERSIONS
from raftkit.report.files.refusal import refusal_json
from raftkit.sessions.batch.tally.counts import RunCount
from raftkit.sessions.batch.tally.progress import RunProgress
from raftkit.sessions.batch.tally.statistics import CONFIDENCE, Interval
from raftkit.sessions.batch.views.summary import group_report


def stress_report(progress: RunProgress) -> dict[str, Any]:
    """Return the report of a stress run."""
    return {
        **VERSIONS,
        "implementation": progress.spec.versions[0].named,
        "seeds": str(progress.spec.seeds),
        **progress.ending.as_json(),
        **refusal_json(progress.refusal, progress.spec.versions[0].spec),
        "confidence": CONFIDENCE,
        "wall_seconds": round(progress.seconds, 3),
        "folder": str(progress.folder),
        "tests_not_run": progress.tests_not_run,
        "all": _count(progress.tally.all),
        "tests": [{"test": name} | _count(count) for name, count in progress.tally.tests.items()],
        "groups": [group_report(progress, group) for group in progress.tally.groups],
        "not_judged": progress.tally.unjudged.as_json(),
        "remarks": progress.tally.behaviour_warnings.as_json(),
        "warnings": progress.run_warnings.texts,
        **defects_json(progress.find_defects().defects, progress.check_summary()),
        **findings_json(progress.check_summary()),
    }


def _count(count: RunCount) -> dict[str, Any]:
    return {
        "runs": count.made,
        "passed": count.passed,
        "failed": count.failed,
        "vacuous": count.vacuous,
        "not_applicable": count.not_applicable,
        "errors": count.errors,
        "mean_lab_seconds": round(count.mean_lab_seconds, 6),
        "slowest_lab_seconds": count.slowest_ns / 1e9,
        "slowest_seed": count.slowest_seed,
        "cpu_seconds": round(count.cpu_seconds, 3),
        "failure_rate": rate(count.rate),
    }


def rate(found: Interval) -> dict[str, Any]:
    """A rate and its interval."""
    return {"rate": found.rate, "low": found.low, "high": found.high, "failed": found.failed, "of": found.of}
