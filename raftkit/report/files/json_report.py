"""The JSON report: one object, written whole again and again while the run goes on.

It is replaced atomically, so that a reader, a kill or a full disk never meets half of one.
"""

from collections.abc import Collection, Iterable, Sequence
from typing import Any

import msgspec

from raftkit import __version__
from raftkit.model import SECOND, SIMULATOR_VERSION, Clock, Result
from raftkit.report.ending import CommandEnding
from raftkit.report.files.refusal import refusal_json
from raftkit.report.reported_result import ReportedResult
from raftkit.support.files import encode_json

SCHEMA_VERSION = 1
VERSIONS = {"schema_version": SCHEMA_VERSION, "raftkit": __version__, "schedule": SIMULATOR_VERSION}
"""The first fields of a report: its format, the release that wrote it, and its simulator version."""


def json_report(
    *,
    implementation: str,
    seeds: Sequence[int],
    ending: CommandEnding,
    wall_seconds: float,
    results: Collection[Result],
    tests: Iterable[bytes],
    more: dict[str, Any] | None = None,
) -> bytes:
    """Return the report. ``seed`` is the first of ``seeds``; ``tests`` come from :func:`encode_test`.

    ``more`` has the fields that only one command writes.
    """
    counts = ending.counts
    head = {
        **VERSIONS,
        "implementation": implementation,
        "seed": seeds[0],
        "seeds": list(seeds),
        **ending.as_json(),
        **refusal_json(ending.refusal, implementation),
        # Programs rely on how these four are summed, which differs from `counts`.
        "passed": counts.passed,
        "failed": counts.failed + counts.over_limit,
        "inconclusive": counts.inconclusive,
        "not_applicable": counts.not_applicable + counts.excused,
        "lab_seconds": sum(result.lab_ns for result in results) / SECOND,
        "wall_seconds": round(wall_seconds, 6),
        "cpu_seconds": round(sum(result.cpu_seconds for result in results), 6),
    }
    body = b",\n".join(tests)
    return encode_json(head | (more or {}))[:-2] + b',\n  "tests": [\n' + body + b"\n  ]\n}\n"


def encode_test(record: ReportedResult) -> bytes:
    """Return one test of the report, encoded: a run of thousands is written many times over."""
    return b"\n".join(b"    " + line for line in encode_json(json_test(record)).split(b"\n"))


def json_test(record: ReportedResult) -> dict[str, Any]:
    """Return one test of the report."""
    result = record.result
    fields: dict[str, Any] = {
        "id": result.id,
        "part": result.part,
        "title": result.title,
        "verdict": result.verdict.value,
        "reason": result.reason,
        "seed": result.seed,
        "lab_seconds": result.lab_seconds,
        "wall_seconds": round(result.wall_seconds, 6),
        "cpu_seconds": round(result.cpu_seconds, 6),
        "servers": result.servers,
        "rpcs": result.rpcs,
        "bytes": result.bytes,
        "commits": result.commits,
        "trace_digest": result.trace_digest,
        "trace_file": record.result.trace_file,
        "repeat": record.repeat,
        "warnings": list(result.warnings),
    }
    if result.clock is Clock.REAL:
        fields["clock"] = result.clock.value
    if result.slow_ns:
        fields["slow_seconds"] = result.slow_ns / SECOND
    if result.drawn:
        fields["drawn"] = result.drawn
    if result.app_variables:
        fields["app_variables"] = result.app_variables
    if result.not_judged:
        fields["not_judged"] = msgspec.to_builtins(result.not_judged)
    if result.remarks:
        fields["remarks"] = msgspec.to_builtins(result.remarks)
    if record.folder not in ("", f"{result.id}-{result.seed}"):
        fields["folder"] = record.folder
    if result.failure is not None:
        from raftkit.report.files.places import failure_json  # only failures need it

        fields["failure"] = failure_json(record)
    return fields
