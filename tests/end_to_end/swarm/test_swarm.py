"""The drawn storms convict planted bugs and pass correct designs; their steps do what they say."""

import json
from dataclasses import replace
from itertools import pairwise
from pathlib import Path

import pytest
from raftkit_command import run_raftkit

from raftkit.cli.commands import run as run_command
from raftkit.commands.shrink.session import Shrinking
from raftkit.commands.shrink.suite_tree import the_test
from raftkit.contract import locate
from raftkit.model import USUAL_MODE, Configuration, Limits, Verdict
from raftkit.oracles import Configurations, Record
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import find_tests, load_suite, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.trace import (
    Applied,
    ChangeAsked,
    FaultBegan,
    FaultEnded,
    Persisted,
    ServerCrashed,
    ServerCreated,
    SnapshotTaken,
    Warned,
    read_trace,
)

PLANTED = Path(__file__).parent / "planted"
COMPLETE = impls_dir() / "complete"


def run(implementation, test, seed=1, trace="", mode=USUAL_MODE):
    spec = locate(str(implementation), service=test.clerks > 0).spec
    return run_and_explain(
        RunRequest(
            suite=str(Path(test.suite).resolve()),
            test=test.id,
            implementation=spec,
            seed=seed,
            limits=Limits(),
            mode=mode,
            trace_file=str(trace),
        )
    )


def storms(part, name="TestSwarm"):
    return [test for test in find_tests([part], suites_dir=suites_dir()) if test.id.startswith(name)]


def run_own(tmp_path, implementation, body, mode=USUAL_MODE):
    """Return the result and the events of a test in flow style."""
    suite, trace = tmp_path / "my.yaml", tmp_path / "trace.jsonl"
    suite.write_text(f"{{part: x, tests: {{TestMine: {{{body}}}}}}}")
    return run(implementation, load_suite(suite).tests[0], trace=trace, mode=mode), list(read_trace(trace))


def of(events, kind):
    return [event for event in events if type(event) is kind]


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("bug", "part", "kinds"),
    [
        ("kv/forgets_idle_clerks.py", "kv", {"NotLinearizable"}),
        ("kv/drops_a_snapshot_after_a_restart.py", "kv", {"NotLinearizable"}),
        ("stands_with_unapplied_changes.py", "members", {"CommittedWithoutMajority"}),
        ("waits_for_the_old_quorum.py", "reads", {"ReadNeverEnds"}),
        ("takes_back_a_sent_entry.py", "swarm", {"LogMatchingViolated", "IndexError"}),
        ("sorts_five_matches.py", "swarm", {"CommittedWithoutMajority"}),
        ("remembers_a_removed_server.py", "members", {"NotCaughtUp"}),
        ("sends_an_unread_snapshot.py", "members", {"SnapshotCorrupt"}),
        (impls_dir() / "mutants/ignores_terms_in_replies.py", "swarm", {"AgreementFailed"}),
    ],
    ids=lambda value: Path(value).stem if isinstance(value, str | Path) else "",
)
@pytest.mark.sweep(by=["part"])
def test_a_storm_convicts_the_bug_with_one_of_two_seeds(bug, part, kinds):
    # The storms show this one bug with only about one seed in ten.
    seeds = (19,) if bug == "stands_with_unapplied_changes.py" else (1, 2)
    results = (run(PLANTED / bug, test, seed) for seed in seeds for test in storms(part))
    failed = next(result for result in results if result.verdict.is_failure)
    assert failed.failure.kind in kinds
    assert f"servers: {failed.servers}" in failed.drawn


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("design", "part"),
    [(PLANTED / "applies_changes_after_its_service.py", "members"), (impls_dir() / "reference", "swarm")],
    ids=["members", "swarm"],
)
def test_a_correct_design_passes(design, part):
    assert {run(design, test, 2).verdict for test in storms(part)} == {Verdict.PASSED}


@pytest.mark.nightly
def test_a_failure_shows_what_was_drawn_and_shrinks(tmp_path, monkeypatch):
    bug = str(PLANTED / "sorts_five_matches.py")
    test = next(test for test in storms("swarm") if test.servers == 7)
    done = run_raftkit("test", test.id, "--impl", bug, "--seed", "1", "--json", "r.json", cwd=tmp_path)
    assert json.loads((tmp_path / "r.json").read_text())["tests"][0]["drawn"] == test.drawn
    assert "setup   servers: 7" in done.stdout
    assert "servers: 7" in run_raftkit("why", cwd=tmp_path).stdout

    # The whole search is long, and a limit on its time would cut it off sooner on a busy machine.
    def until_a_fault_is_cut(shrinking, search=Shrinking.run):
        for cut in search(shrinking):
            yield cut
            if len(the_test(shrinking.best.tree).get("background", ())) < len(test.background):
                return

    monkeypatch.setattr(Shrinking, "run", until_a_fault_is_cut)
    monkeypatch.chdir(tmp_path)
    assert run_command(["shrink", "-o", "small.yaml", "--for", "1h", "-j", "1"]) == 0
    (small,) = load_suite(tmp_path / "small.yaml").tests
    assert not small.drawn
    assert len(small.background) < len(test.background)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("bug", "part", "name", "kinds", "seeds"),
    [
        ("ignores_terms_of_followers.py", "swarm", "TestAimedElections", {"AgreementFailed"}, (1, 2)),
        ("never_frees_a_lost_request.py", "swarm", "TestAimedElections", {"NotCaughtUp"}, (1, 2)),
        (
            "ends_its_snapshot_late.py",
            "swarm",
            "TestAimedSnapshots",
            {"AppliedOutOfOrder", "SnapshotMismatch"},
            (4, 5),
        ),
        ("kv/repeats_an_overtaken_write.py", "kv", "TestAimed", {"NotLinearizable"}, (3, 8)),
    ],
)
def test_an_aimed_storm_convicts_the_bug(bug, part, name, kinds, seeds):
    for seed in seeds:
        results = (run(PLANTED / bug, test, seed) for test in storms(part, name))
        assert next(result for result in results if result.verdict.is_failure).failure.kind in kinds


@pytest.mark.nightly
def test_the_reference_passes_the_aimed_storms_without_a_remark():
    """test_members_suite.py has those of the part members."""
    results = [run(impls_dir() / "reference", test) for test in storms("swarm", "TestAimed")]
    assert {(each.verdict, each.remarks) for each in results} == {(Verdict.PASSED, ())}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("bug", "name", "kinds"),
    [
        (
            "skips_an_entry_that_does_not_fit.py",
            "TestCommandSizes",
            {"LogMatchingViolated", "StateMachineSafetyViolated"},
        ),
        ("never_sends_a_large_entry.py", "TestCommandSizes", {"NothingCommits"}),
        ("keeps_the_end_of_a_longer_snapshot.py", "TestSnapshotSizes", {"SnapshotCorrupt"}),
    ],
)
def test_drawn_sizes_convict_the_bug(bug, name, kinds):
    results = (run(PLANTED / bug, test) for test in storms("swarm", name))
    assert next(result for result in results if result.verdict.is_failure).failure.kind in kinds


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "name"),
    [
        ("limits_its_requests.py", "TestCommandSizes"),
        ("sends_a_piece_at_each_heartbeat.py", "TestSnapshotSizes"),
    ],
)
def test_a_raft_may_send_large_data_slowly(design, name):
    assert {run(PLANTED / design, test).verdict for test in storms("swarm", name)} == {Verdict.PASSED}


@pytest.mark.slow
def test_a_restarted_leader_may_commit_by_the_voters_before_a_change_that_it_had_applied():
    (test,) = storms("members", "TestAimedMembers4")
    assert run(impls_dir() / "sound/changes_when_it_applies.py", test, 2).verdict is Verdict.PASSED


@pytest.mark.slow
def test_an_older_snapshot_on_the_disk_gets_a_remark_in_the_trace(tmp_path):
    bug, trace = impls_dir() / "mutants/saves_a_late_snapshot.py", tmp_path / "trace.jsonl"
    results = (run(bug, test, trace=trace) for test in storms("swarm", "TestAimedSnapshots"))
    assert next(each.remarks[0].kind for each in results if each.remarks) == "OlderSnapshotSaved"
    assert len(of(read_trace(trace), Warned)) == 1


AGREE = "{agree: {command: random, servers: all, retry: true}}"


@pytest.mark.nightly
def test_an_older_snapshot_inside_a_go_adapters_newer_one_gets_no_remark(tmp_path):
    """The leader's service is late with its snapshot, so the library compacts more than that."""
    start = "{start: {server: leader, command: random, times: %d}}, sleep: 150ms"
    steps = (
        f"check_one_leader: {{save: leader}}, stall: leader, {start % 8}, disconnect: leader + 2, {start % 1}"
    )
    steps += ", heal, sleep: 10ms, connect: all, sleep: 1s"
    body = f"servers: 3, snapshot_every: 10, steps: [{{repeat: 6, steps: [{steps}]}}]"
    result, events = run_own(tmp_path, impls_dir() / "skeleton_adapter_go", body)
    saves = sorted(
        (each for each in of(events, Persisted) if each.snapshot_bytes), key=lambda each: each.server
    )
    assert any(a.server == b.server and b.snapshot_bytes < a.snapshot_bytes for a, b in pairwise(saves))
    assert (result.verdict, result.remarks) == (Verdict.PASSED, ())


@pytest.mark.slow
def test_a_stalled_service_takes_nothing_until_the_fault_ends(tmp_path):
    steps = f"{AGREE}, stall: 1, restart: 1, {{agree: {{command: 5, servers: 2, retry: true}}}}, sleep: 15s, heal, {AGREE}"
    result, events = run_own(tmp_path, impls_dir() / "reference", f"servers: 3, steps: [{steps}]")
    began, ended = of(events, FaultBegan)[0].at_ns, of(events, FaultEnded)[0].at_ns
    assert result.verdict is Verdict.PASSED
    assert {each.server for each in of(events, Applied) if began < each.at_ns < ended} == {0, 2}


@pytest.mark.slow
def test_a_raft_may_wait_for_its_stalled_service_with_its_lock(tmp_path):
    steps = f"{AGREE}, {{stall: {{servers: all, for: 20s}}}}, {{repeat: 3, steps: [{{start: {{server: all, command: random}}}}, sleep: 300ms]}}"
    result, _ = run_own(
        tmp_path, impls_dir() / "mutants/holds_lock_over_put.py", f"servers: 3, steps: [{steps}]"
    )
    assert (result.verdict, result.lab_seconds > 20) == (Verdict.PASSED, True)


@pytest.mark.nightly
@pytest.mark.parametrize("service", ["kv", "go/2025/src/kvraft1"], ids=["python", "go"])
def test_a_stalled_key_value_service_answers_when_the_fault_ends(tmp_path, service):
    steps = "call: put, {stall: {servers: all, for: 3s}}, let: {began: now}, call: put, check: now - began > 2900ms"
    steps += ", heal, {check_service: {every_server: true}}"
    result, _ = run_own(tmp_path, impls_dir() / service, f"servers: 3, clerks: 1, steps: [{steps}]")
    assert result.verdict is Verdict.PASSED
    assert not [warning for warning in result.warnings if "was not read" in warning]


def test_a_server_that_cannot_be_made_leader_gets_a_warning(tmp_path):
    body = "servers: 2, clerks: 1, steps: [call: put, {check_service: {every_server: true}}]"
    result, _ = run_own(tmp_path, impls_dir() / "kv", body)
    assert (result.verdict, sum("was not read" in each for each in result.warnings)) == (Verdict.PASSED, 1)


@pytest.mark.slow
@pytest.mark.parametrize("isolate", [False, True])
@pytest.mark.sandbox
def test_a_server_that_cannot_read_its_snapshot_comes_back_afterwards(tmp_path, isolate):
    steps = (
        f"{AGREE}, crash: 0, {{repeat: 6, steps: [{{agree: {{command: random, servers: 2, retry: true}}}}]}}"
    )
    steps += (
        ", unreadable_snapshot: [1, 2], restart: 0, sleep: 2s, check: crashed > 0, heal, check_liveness: 10s"
    )
    body = f"servers: 3, snapshot_every: 2, steps: [{steps}]"
    result, events = run_own(tmp_path, COMPLETE, body, replace(USUAL_MODE, isolate=isolate))
    assert result.verdict is Verdict.PASSED
    assert [each.index for each in of(events, SnapshotTaken) if each.server == 1][:2] == [2, 4]


REPLACE = "servers: 4, voters: [0, 1, 2], steps: [{change_members: {voters: all}}, check_liveness, %s, check_liveness]"


@pytest.mark.slow
def test_a_replaced_server_comes_back_empty(tmp_path):
    result, events = run_own(tmp_path, COMPLETE, REPLACE % "replace_disk: 3")
    assert result.verdict is Verdict.PASSED
    assert [(each.server, each.is_wiped) for each in of(events, ServerCrashed)] == [(3, True)]
    assert [each.state_bytes for each in of(events, ServerCreated) if each.server == 3] == [0, 0]


@pytest.mark.slow
def test_the_empty_server_is_not_blamed_for_what_it_has_lost(tmp_path):
    result, _ = run_own(tmp_path, PLANTED / "remembers_a_removed_server.py", REPLACE % "replace_disk: 3")
    assert result.failure.kind == "NotCaughtUp"
    assert result.failure.explanation.servers[:1] != (3,)


@pytest.mark.slow
def test_nor_is_it_blamed_after_a_second_replacement(tmp_path):
    lead = (
        "{transfer_leadership: {server: current_leader, to: 3}}, sleep: 1s"  # the next leader knows no match
    )
    steps = f"{lead}, replace_disk: 3, check_liveness, replace_disk: 3"
    result, events = run_own(tmp_path, PLANTED / "remembers_a_removed_server.py", REPLACE % steps)
    assert (result.failure.kind, len(of(events, ServerCrashed))) == ("NotCaughtUp", 2)
    assert result.failure.explanation.servers[:1] != (3,)


@pytest.mark.parametrize(
    ("steps", "words"),
    [
        ("replace_disk: 0", "first voter"),
        ("{change_members: {voters: [3]}}, replace_disk: 3", "only voter"),
        ("disconnect: 0, replace_disk: 3", "still faults"),
        ("{ask_change: {server: current_leader, voters: [0, 1, 2]}}, replace_disk: 3", "under way"),
        (
            "disconnect: 2, {change_members: {voters: [0, 1, 3]}}, connect: 2, replace_disk: 3",
            "removed server 2",
        ),
    ],
)
def test_a_disk_is_not_replaced_if_a_correct_raft_could_suffer(tmp_path, steps, words):
    result, _ = run_own(tmp_path, COMPLETE, REPLACE % steps)
    assert (result.verdict, result.failure.kind) == (Verdict.ERROR, "SuiteError")
    assert words in result.failure.summary


def test_a_single_voter_that_adds_others_was_rightly_elected(tmp_path):
    steps = "{change_members: {voters: all}}, {partition: {shape: isolate, around: 0}}, sleep: 3s, heal, check_liveness"
    assert (
        run_own(tmp_path, COMPLETE, f"servers: 3, voters: [0], steps: [{steps}]")[0].verdict is Verdict.PASSED
    )


@pytest.mark.parametrize(("first", "is_led"), [((0,), True), ((0, 1), False)])
def test_a_single_voter_may_have_made_entries_that_no_message_has_shown(first, is_led):
    """Else its unsent change would count among the entries that every server has from the start."""
    record = Record()
    Configurations(record, Configuration(first))(ChangeAsked(5, 0, 1, Configuration((0, 1, 2))))
    assert record.may_have_led(1) is is_led
