"""Finds what a batch of runs is about: the implementation, its optional parts, and tests with unique names."""

import os
import re
from collections import defaultdict
from collections.abc import Iterable, Sequence
from contextlib import closing, suppress
from pathlib import Path
from tempfile import TemporaryDirectory

from raftkit.contract import default_implementation, locate, name_for_tests
from raftkit.contract.languages import Ability
from raftkit.errors import ContractError, RaftkitError
from raftkit.model import DISK, MEMBERS, READS, OptionalParts, RunMode, Verdict
from raftkit.report.screen.terminal import print_error
from raftkit.runner.child.abnormal_result import RunInfo
from raftkit.runner.child.client import RunnerClient
from raftkit.runner.child.watchdog import CHECK_LIMITS
from raftkit.runner.repeating.tested_source import TRUSTED, Implementation, SourceScope, implementation
from raftkit.runner.request import RunRequest
from raftkit.runner.setup.find_test import require_utf8_paths, scope_for
from raftkit.sessions.batch.plan.spec import PlannedTest
from raftkit.sessions.saved.test_names import run_names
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


def name_tests(tests: Sequence[Test], *, runs_pinned_seeds: bool = False) -> tuple[PlannedTest, ...]:
    """Give each test a name that is unique in this batch."""
    found: dict[str, PlannedTest] = {}
    for test in tests:
        suite = os.path.abspath(test.suite)
        tries = [
            test.id,
            f"{test.id}.{Path(suite).stem}",
            *(f"{test.id}.{n}" for n in range(2, len(tests) + 2)),
        ]
        name = next(name for name in tries if name not in found)
        is_lab = Path(suite).parent == suites_dir().resolve()
        found[name] = PlannedTest(
            name=name,
            id=test.id,
            command=test.id if is_lab else f"{test.suite}::{test.id}",
            suite=suite,
            suite_digest=test.suite_digest,
            part=test.part,
            title=test.title,
            servers=test.servers,
            cost=test.cost,
            has_clerks=bool(test.clerks),
            pinned_seeds=test.seeds if runs_pinned_seeds else (),
        )
    return tuple(found.values())


def selection_of(tests: tuple[PlannedTest, ...]) -> list[str]:
    """Return the fewest names by which a command chooses these tests."""
    sizes: dict[str, int] = defaultdict(int)
    for suite in {test.suite for test in tests}:
        with suppress(RaftkitError):  # the file has changed meanwhile: its tests are then named one by one
            sizes[suite] = len(find_tests([suite], suites_dir=suites_dir()))
    return run_names(((test.suite, test.id) for test in tests), sizes)


def name_of_raft(named: str | None, command: str) -> str:
    """Return the Raft to test, for a command that cannot test a key/value service.

    Raises:
        RaftkitError: A service without a Raft of its own is named.
    """
    named = named or default_implementation()
    require_utf8_paths(named)
    if (service := locate(named, impls=impls_dir()).service) and service.on_reference:
        raise only_for_rafts(command)
    return name_for_tests(named, service=False)


def only_for_rafts(command: str) -> RaftkitError:
    """Refuse a key/value service."""
    return RaftkitError(
        f"raftkit {command} tests a Raft, not a key/value service. For a service, use `raftkit stress kv`."
    )


def load_implementation(named: str, scope: SourceScope = TRUSTED) -> Implementation:
    """Find an implementation.

    Raises:
        ContractError: It does not exist.
    """
    return implementation(named, locate(named, impls=impls_dir()).spec, scope)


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
