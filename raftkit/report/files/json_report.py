"""The JSON report: one object, written whole again and again while the run goes on.

It is replaced atomically, so that a reader, a kill or a full disk never meets half of one.

If no test could run, the report says why, and which lines the reason names, as a compiler's errors do.
"""

import os
import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

import msgspec

import raftkit
from raftkit import __version__
from raftkit.errors import ContractError, RaftkitError
from raftkit.model import SECOND, SIMULATOR_VERSION, Clock, Result
from raftkit.report.ending import CommandEnding
from raftkit.report.reported_result import ReportedResult
from raftkit.support.files import encode_json
from raftkit.support.output_files import JSON_REPORT, OutputFile
from raftkit.support.paths import relative_path
from raftkit.support.text import sanitize_line, sanitize_lines

SCHEMA_VERSION = 1
VERSIONS = {"schema_version": SCHEMA_VERSION, "raftkit": __version__, "schedule": SIMULATOR_VERSION}
"""The first fields of a report: its format, the release that wrote it, and its simulator version."""
_FILE_AND_LINE = re.compile(
    r"^ {0,20}(?:where +)?(\S[^:\n]{0,500}):(\d{1,9})\b(?::\d+)?(?:: (.*))?", re.MULTILINE
)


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


class RefusedLine(NamedTuple):
    """A line that a refusal names, with the words that follow it there, if any."""

    file: Path
    line: int
    text: str


def refused_lines(text: str, package: str = "") -> Iterator[RefusedLine]:
    """Yield the lines that a refusal names, once for each folder in which such a file exists.

    ``package`` is the folder of a Go lab. Go's compiler names files from the root of the module, which is above it.
    """
    folders = [Path(), Path(package), *Path(package).absolute().parents] if package else [Path()]
    for name, line, words in _FILE_AND_LINE.findall(text):
        for file in dict.fromkeys(folder / name for folder in folders):
            if os.path.isfile(file):
                yield RefusedLine(file, int(line), words)


def refusal_json(text: str, package: str) -> dict[str, Any]:
    """Return the fields of a report that say why the tests could not run, with the places as a defect has them."""
    if not text:
        return {}
    text = sanitize_lines(text)
    places = {}
    for file, line, words in refused_lines(text, package):
        path = relative_path(os.path.abspath(file))
        problem = sanitize_line(f"{path}:{line}: error: {words or text.splitlines()[0]}")
        places[problem] = {"row": "code", "path": path, "line": line, "problem": problem}
    return {"refused": text, "places": list(places.values())}


def write_refusal(error: RaftkitError, path: Path | None) -> None:
    """Write a refusal as JSON, if the report was to go to a stream, as it does for an editor, and none has.

    A file stays absent: a script may take any file for the report of a run.
    """
    if path is None:
        return
    file = OutputFile(path, JSON_REPORT)
    if not file.is_unused_stream:
        return
    package = error.where if isinstance(error, ContractError) else ""
    with suppress(OSError):  # the user must still get the refusal itself
        file.write_value({"raftkit": raftkit.__version__, **refusal_json(str(error), package)})
