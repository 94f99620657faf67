"""The JSON report of ``raftkit perf``."""

from dataclasses import asdict
from math import inf
from pathlib import Path
from typing import Any

from raftkit.commands.perf.batch import PerfBatch
from raftkit.commands.perf.compare import Change
from raftkit.model import MS
from raftkit.report.ending import RunVerdict
from raftkit.report.files.json_report import VERSIONS
from raftkit.sessions.batch.views.summary import group_report


def perf_report(
    batches: list[PerfBatch], verdict: RunVerdict, changes: dict[str, Change], page: Path | None
) -> dict[str, Any]:
    """Return the report. The first of the ``batches`` is that of the tested Raft."""
    spec = batches[0].spec
    return {
        **VERSIONS,
        "verdict": verdict.value,
        "seeds": str(spec.seeds),
        "latency": [ns / MS for ns in spec.mode.latency or (0, 0)],
        "page": page and str(page),
        "results": [_result(batch) for batch in batches],
        "comparison": {metric: asdict(change) for metric, change in changes.items()},
    }


def _result(batch: PerfBatch) -> dict[str, Any]:
    metrics = {}
    if batch.has_figures:
        for metric, figures in batch.measurements.figures().items():
            metrics[metric] = {
                name: None if value == inf else value for name, value in asdict(figures).items()
            }
    return {
        "implementation": batch.label,
        **batch.ending.as_json(),
        "folder": str(batch.progress.folder),
        "metrics": metrics,
        "misfits": batch.misfits if batch.has_figures else {},
        "groups": [group_report(batch.progress, group) for group in batch.progress.tally.groups],
    }
