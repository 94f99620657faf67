"""Whatever raftkit cannot read accuses nobody. Each case takes one thing out of a sound Raft's recording."""

import os
import random
from collections.abc import Callable, Iterator
from functools import cache, partial

import pytest
from field_runs import FieldRun, default_tests, run_with_fields
from msgspec import structs

from raftkit.errors import RunFailed
from raftkit.invariants.check import check_fields
from raftkit.invariants.recording.records import Changed, Emitted, EntriesChanged, Received
from raftkit.model import Quorum, RunMode
from raftkit.runner.judging.oracle_runner import OracleRunner
from raftkit.support.paths import impls_dir
from raftkit.trace import RpcReplied, RpcSent, Trace, Warned

RUNS = [
    ("reference", "TestRejoin2B"),
    ("reference", "TestPersist12C"),
    ("reference", "TestEntriesBehindSnapshotChaos"),
    ("sound/says_how_far_it_agrees.py", "TestRejoin2B"),
    ("sound/sends_heartbeats_apart.py", "TestPersist32C"),
    ("sound/keeps_unstable_entries.py", "TestPersist32C"),
    ("sound/stands_only_if_it_can_win.py", "TestRejoin2B"),
]
CASES = int(os.environ.get("BLINDED_CASES", "15"))
"""For each run. All of them together are about a thousand."""
UNKNOWN_NAME = "zork"


def hide(fields, key):
    return {name: value for name, value in fields.items() if name != key}


def rename(fields, key):
    return {UNKNOWN_NAME if name == key else name: value for name, value in fields.items()}


def retype(fields, key):
    return {name: f"<{value}>" if name == key else value for name, value in fields.items()}


EDITS = (hide, rename, retype)


def with_message_field(run, *, method, part, key, edit):
    def edited(event):
        if type(event) is RpcReplied and event.method == method and part == "reply":
            return structs.replace(event, reply=edit(event.reply, key))
        if type(event) is not RpcSent or event.method != method or part == "reply":
            return event
        if part == "request":
            return structs.replace(event, args=edit(event.args, key))
        entries = [edit(entry, key) if type(entry) is dict else entry for entry in event.args["entries"]]
        return structs.replace(event, args=event.args | {"entries": entries})

    return run.recording, [*map(edited, run.events)]


def with_server_field(run, *, path, edit):
    def edited(record):
        if type(record) not in (Changed, EntriesChanged) or record.path != path:
            return record
        if edit is rename:
            return structs.replace(record, path=UNKNOWN_NAME)
        return None if edit is hide else Changed(path, "<opaque>", record.stack)

    return structs.replace(
        run.recording, records=[*filter(None, map(edited, run.recording.records))]
    ), run.events


def without_rpcs(run, *, method):
    """The other events keep their lines."""
    calls = {event.call for event in run.events if type(event) is RpcSent and event.method == method}
    lines = {line for line, event in enumerate(run.events, 1) if getattr(event, "call", None) in calls}
    events = [Warned(event.at_ns, "") if line in lines else event for line, event in enumerate(run.events, 1)]
    records = [
        record
        for record in run.recording.records
        if type(record) not in (Received, Emitted) or record.line not in lines
    ]
    return structs.replace(run.recording, records=records), events


def blindings(run: FieldRun) -> Iterator[partial[Callable]]:
    fields = set()
    for event in run.events:
        if type(event) is RpcSent:
            fields |= {(event.method, "request", key) for key in event.args}
            fields |= {
                (event.method, "entry", key) for entry in event.args.get("entries", ())[:1] for key in entry
            }
        elif type(event) is RpcReplied:
            fields |= {(event.method, "reply", key) for key in event.reply}
    paths = {record.path for record in run.recording.records if type(record) in (Changed, EntriesChanged)}
    for edit in EDITS:
        for method, part, key in sorted(fields):
            yield partial(with_message_field, method=method, part=part, key=key, edit=edit)
        for path in sorted(paths):
            yield partial(with_server_field, path=path, edit=edit)
    for method in sorted({method for method, _, _ in fields}):
        yield partial(without_rpcs, method=method)


def accusations(test, recording, events) -> list[str]:
    found = [step.text for step in check_fields(recording, events).steps]
    trace = Trace()
    oracles = OracleRunner(test, trace, RunMode(), Quorum.of_size(test.servers))
    try:
        for event in events:
            trace.announce(event)
        oracles.at_end()
    except RunFailed as error:
        found.append(f"{error.failure.kind}: {error.failure.summary}")
    return found


@cache
def recorded(design, test) -> FieldRun:
    run = run_with_fields(impls_dir() / design, test)
    assert run.result.failure is None
    return run


@pytest.mark.slow
@pytest.mark.parametrize(("design", "test"), RUNS)
def test_a_sound_raft_is_never_accused_for_what_cannot_be_read(design, test):
    run = recorded(design, test)
    cases = [*blindings(run)]
    # There are few kinds of RPC, and each hides much, so all of them are tried.
    of_rpcs = [case for case in cases if case.func is without_rpcs]
    drawn = random.Random(f"{design}/{test}").sample(cases, min(CASES, len(cases)))
    accused = {
        " ".join(getattr(value, "__name__", value) for value in case.keywords.values()): found
        for case in (*of_rpcs, *drawn)
        if (found := accusations(default_tests()[test], *case(run)))
    }
    assert not accused, "\n".join(f"{case}: {found}" for case, found in accused.items())


@pytest.mark.slow
def test_the_same_judges_accuse_a_wrong_raft_that_they_can_read():
    run = run_with_fields(impls_dir() / "mutants" / "commits_alone.py", "TestRejoin2B")
    assert len(accusations(default_tests()["TestRejoin2B"], run.recording, run.events)) == 2
