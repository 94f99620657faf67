"""A field whose meaning is unknown never accuses the reference, and each check that it costs is named."""

from dataclasses import replace

import pytest
from msgspec import structs

from raftkit.model import Limits, Quorum, RunMode, Verdict
from raftkit.oracles.must_happen._sound_designs import PreVotes
from raftkit.report.checks.unchecked import UncheckedSummary
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.judging.oracle_runner import OracleRunner
from raftkit.runner.request import RunRequest
from raftkit.runner.side_runs.learn_fields import observe, script
from raftkit.support.paths import impls_dir
from raftkit.trace import RpcReplied, RpcSent, Trace

REFERENCE = impls_dir() / "reference/raft.py"
REQUEST = RunRequest(suite="", test="", implementation=str(REFERENCE), seed=1, limits=Limits())
WITH_SNAPSHOTS = script()[2]
PARTS = {RpcSent: "args", RpcReplied: "reply"}


@pytest.fixture(scope="module")
def events():
    events, error = observe(REQUEST, WITH_SNAPSHOTS)
    assert not error
    return events


def left_out(events, method, part, change, **mode):
    """Judge the run with changed messages. A broken rule raises."""
    oracles = OracleRunner(
        WITH_SNAPSHOTS, trace := Trace(), RunMode(**mode), Quorum.of_size(WITH_SNAPSHOTS.servers)
    )
    for event in events:
        is_changed = PARTS.get(type(event)) == part and event.method == method
        trace.announce(
            structs.replace(event, **{part: change(getattr(event, part))}) if is_changed else event
        )
    oracles.at_end()
    assert oracles.behaviour_warnings == ()
    return oracles.not_judged


def hiding(field):
    return lambda message: {"unknown" if name == field else name: value for name, value in message.items()}


@pytest.mark.slow
def test_no_unknown_field_is_an_alarm(events):
    messages = [(event, PARTS[type(event)]) for event in events if type(event) in PARTS]
    fields = {(event.method, part, field) for event, part in messages for field in getattr(event, part)}
    named = {field for method, part, field in fields if left_out(events, method, part, hiding(field))}
    assert named == {
        "term", "last_log_index", "last_log_term", "vote_granted",
        "prev_log_index", "prev_log_term", "entries", "leader_commit", "success", "last_included_index",
    }  # fmt: skip


@pytest.mark.parametrize(
    ("change", "oracle"),
    [
        (hiding("last_log_term"), "up_to_date"),
        (lambda args: args | {"type": 1}, "one_vote"),
        (lambda args: args | {"candidate_id": -1}, "one_vote"),
    ],
)
def test_votes_that_cannot_be_judged_are_named(events, change, oracle):
    assert oracle in UncheckedSummary([left_out(events, "request_vote", "args", change)]).lines()[1]


@pytest.mark.parametrize(
    ("change", "oracle", "missing"),
    [
        (hiding("term"), "election_safety", ("term",)),
        (hiding("last_included_index"), "compaction_frees", ("last_included_index",)),
        (lambda args: args | {"last_included_index": "9"}, "commit_safety", ()),
        (lambda args: [*args.values()], "commit_safety", ()),
    ],
)
def test_snapshots_that_cannot_be_read_are_named(events, change, oracle, missing):
    (skipped,) = left_out(events, "install_snapshot", "args", change)
    assert (oracle in skipped.oracles, skipped.missing) == (True, missing)


def test_a_flag_that_is_false_costs_no_check(events):
    assert left_out(events, "request_vote", "args", lambda args: args | {"pre_vote": False}) == ()


@pytest.mark.parametrize(("types", "is_shown"), [([1, 1], False), ([2, 1], True), (["PreVote"], True)])
def test_a_field_that_never_changes_shows_no_pre_votes(types, is_shown):
    design = PreVotes()
    for call, each in enumerate(types):
        design.shows(RpcSent(0, call, 0, 1, "request_vote", 0, {"term": 1, "candidate_id": 0, "type": each}))
    assert design.shows(RpcReplied(0, call, 0, 1, "request_vote", 0, {"vote_granted": False})) == is_shown


@pytest.mark.parametrize("raises", [True, False])
def test_an_error_in_learning_names_is_told(tmp_path, raises):
    """The run that learns names has more than two servers, and the test has only two."""
    source = REFERENCE.read_text().replace("vote_granted", "likes_it")
    if raises:
        source += "\n_init = Raft.__init__\n"
        source += "def init(self, peers, me, persister, apply_ch):\n    1 / (len(peers) == 2)\n"
        source += "    _init(self, peers, me, persister, apply_ch)\nRaft.__init__ = init\n"
    (raft := tmp_path / "raft.py").write_text(source)
    (suite := tmp_path / "own.yaml").write_text(
        "part: own\ntests:\n  TestTwo: {servers: 2, steps: [sleep: 2s]}\n"
    )
    result = run_and_explain(replace(REQUEST, suite=str(suite), test="TestTwo", implementation=str(raft)))
    assert result.verdict is Verdict.PASSED, result.failure
    assert bool(result.not_judged) == any("ZeroDivisionError" in each for each in result.warnings) == raises
