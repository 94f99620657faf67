"""Finds the optional parts of an implementation before its tests are chosen."""

import re
from collections.abc import Iterable
from contextlib import closing, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.contract import locate
from raftkit.contract.languages import Ability
from raftkit.errors import ContractError
from raftkit.model import DISK, MEMBERS, READS, OptionalParts, RunMode, Verdict
from raftkit.report.screen.terminal import print_error
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.child.watchdog import CHECK_LIMITS
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.subject import scope_for
from raftkit.sessions.batch.plan.batch_tests import load_implementation
from raftkit.suite import Test, find_tests, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.support.text import sanitize_line
from raftkit.trace import PartsDeclared, read_trace

_METHODS = re.compile(rb"\b(?:read_index|change_members|begin_read|begin_change)\b")
"""``def read_index(self)``: a class or an adapter cannot have an optional part without one of these names."""
_DECLARATION = re.compile(rb"parts")
"""``parts: ["reads"]``: a program must write this key of the protocol to declare any."""
_FOLDER = re.compile(rb"(?s)raftkit\.contract\.(?:async_)?adapter\b.*\bself\.folder\b(?! *=[^=])")
"""``Store(self.folder)``, below the import of a base class for adapters."""
_ONLY_START = "{part: parts, tests: {TestParts: {servers: 3, needs: [reads], steps: [sleep: 1ms]}}}"
"""It has as many servers as most tests, because a Raft without optional parts need not work alone."""


def offered_parts(implementation: str, mode: RunMode) -> OptionalParts | None:
    """Return what a Raft declares; None if it has failed before it could, so that it may have any part.

    Only a running server can tell. To save that start, a Raft whose files name no optional method is not asked.
    One that cannot be plugged in declares nothing: its first test says why.
    """
    with suppress(ContractError, OSError):
        location = locate(implementation, impls=impls_dir())
        if (read_parts := location.language.read_parts) is not None:
            return read_parts(location.path)
        if location.is_app:
            return OptionalParts()
        is_inline = Ability.INLINE in location.language.can
        words = _METHODS if is_inline else _DECLARATION
        version = load_implementation(implementation, scope_for(mode))
        if any(words.search((location.roots[0] / name).read_bytes()) for name in version.files):
            return _ask_a_server(version.spec, mode)
    return OptionalParts()


def lacking_part(parts: OptionalParts | None, needs: Iterable[str]) -> str:
    """Describe the first of these needs that a Raft is known to lack; empty if there is none."""
    return "" if parts is None else parts.lacks(needs)


def tests_of_parts(parts: OptionalParts | None) -> list[Test]:
    """Return those tests of the suites for reads and members that may fit a Raft."""
    suites = [suite for suite in (READS, MEMBERS) if not lacking_part(parts, [suite])]
    tests = find_tests(suites, suites_dir=suites_dir()) if suites else []
    return [test for test in tests if not lacking_part(parts, test.needs)]


def tests_of_files(implementation: str) -> list[Test]:
    """Return the tests of the suite ``disk`` for an app, or an adapter that names its folder; else none."""
    with suppress(ContractError, OSError):
        location = locate(implementation, impls=impls_dir()).raft
        if location.is_app or (
            Ability.INLINE in location.language.can and _FOLDER.search(location.path.read_bytes())
        ):
            return find_tests([DISK], suites_dir=suites_dir())
    return []


def _ask_a_server(spec: str, mode: RunMode) -> OptionalParts | None:
    with TemporaryDirectory(prefix="raftkit-") as folder, closing(RunnerClient()) as child:
        suite, trace = Path(folder, "parts.yaml"), Path(folder, "trace.jsonl")
        suite.write_text(_ONLY_START, encoding="utf-8")
        request = RunRequest(
            suite=str(suite),
            test="TestParts",
            implementation=spec,
            seed=0,
            limits=CHECK_LIMITS,
            mode=RunMode(isolate=mode.isolate, delays=False, replace_persister=mode.replace_persister),
            trace_file=str(trace),
        )
        result = child.run(request, RunInfo(servers=3))
        events = read_trace(trace) if trace.exists() else ()
        declared = next((event.parts for event in events if type(event) is PartsDeclared), None)
    if declared is None or result.verdict is Verdict.CRASHED:
        reason = sanitize_line(result.reason)
        print_error(f"warning: the extra run that asks for optional parts failed: {reason}")
    if declared is None:
        print_error("  so raftkit assumes that this Raft may have reads and membership changes")
    return declared
