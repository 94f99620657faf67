"""The suite ``members``: sound designs pass it, and each mutant fails its scenario with the right cause."""

import shutil
from pathlib import Path
from random import Random

import pytest

from raftkit.cluster.faults import among_voters
from raftkit.contract import locate
from raftkit.errors import SuiteError
from raftkit.model import USUAL_MODE, Limits, OracleSet, Result, RunMode, Verdict
from raftkit.report.log_view.events_to_lines import events_to_lines
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import load_suite, suites_dir
from raftkit.support.paths import impls_dir
from raftkit.trace import TransferAsked, read_trace

SUITE = suites_dir() / "members.yaml"
DESIGNS = ("complete/raft.py", "sound/changes_by_joint_consensus.py", "sound/changes_when_it_applies.py")
READS = suites_dir() / "reads.yaml"
SHARING_STORMS = {
    SUITE: [*DESIGNS[1:], "sound/lets_new_servers_catch_up.py", "sound/refuses_to_remove_its_leader.py"],
    READS: ["sound/reads_only_with_a_lease.py", "sound/lets_new_servers_catch_up.py"],
}
CAUSES = [
    ("changes_before_it_commits", "ChangeInNewTerm", "change_before_commit"),
    ("keeps_an_overwritten_change", "OverwrittenChange", "overwritten_change_kept"),
    ("takes_saved_members_for_committed", "OverwrittenAfterRestart", "change_kept_after_restart"),
    ("puts_an_open_change_in_its_snapshot", "OverwrittenAfterSnapshot", "change_kept_in_snapshot"),
    ("keeps_its_members_over_a_snapshot", "SnapshotReplacesChange", "change_kept_over_snapshot"),
    ("votes_only_as_a_voter", "NewVoterVotes", "non_voter_refuses_vote"),
    ("votes_only_as_a_voter", "PromotedLearner", "non_voter_refuses_vote"),
    ("counts_itself_after_its_removal", "RemovedLeader", "non_voter_counted"),
    ("leads_after_its_removal", "RemovedLeader", "removed_leader_stays"),
    ("stands_only_as_a_voter", "RemovedServerStands", "removed_server_does_not_stand"),
    ("waits_for_a_removed_voter", "LastVoter", "majority_ignored"),
    ("changes_while_a_change_is_open", "CutOffLeader", "change_while_open"),
    ("changes_several_voters_at_once", "SeveralAtOnce", "unsafe_change"),
    ("counts_old_and_new_voters_together", "SeveralAtOnce", "too_few_voters"),
    ("counts_its_learners", "LearnersDoNotCount", "non_voter_counted"),
    ("listens_to_removed_servers", "RemovedServerDisturbs", "deposed_by_non_member"),
    ("restarts_with_its_first_members", "Restart", "members_lost_at_restart"),
    ("sends_nothing_to_its_learners", "LearnersDoNotCount", "member_left_out"),
]


def run(
    implementation: str, test: str, trace: Path | str = "", *, suite: Path = SUITE, mode: RunMode = USUAL_MODE
) -> Result:
    spec = locate(str(impls_dir() / implementation)).spec
    return run_and_explain(
        RunRequest(
            suite=str(suite),
            test=test,
            implementation=spec,
            seed=1,
            limits=Limits(),
            mode=mode,
            trace_file=str(trace),
        )
    )


def share_of(suite: Path, design: str) -> list[str]:
    """Return all written tests of a suite. The complete Raft gets all drawn storms, and other designs share them."""
    tests = load_suite(suite).tests
    drawn = [test.id for test in tests if test.drawn]
    if design in SHARING_STORMS[suite]:
        drawn = drawn[SHARING_STORMS[suite].index(design) :: len(SHARING_STORMS[suite])]
    return [test.id for test in tests if not test.drawn] + drawn


def suite_text(steps: str, keys: str = "voters: [0, 1, 2]") -> str:
    return f"part: mine\ntests:\n  TestIt:\n    servers: 5\n    {keys}\n    steps: [{steps}]\n"


def run_steps(folder: Path, steps: str, implementation: str = DESIGNS[0]) -> Result:
    (folder / "mine.yaml").write_text(suite_text(steps))
    return run(implementation, "TestIt", folder / "trace.jsonl", suite=folder / "mine.yaml")


@pytest.mark.sweep(by=[lambda: "any design"])
@pytest.mark.parametrize("design", DESIGNS)
def test_a_sound_design_passes_with_all_oracles(design: str) -> None:
    results = {test: run(design, test) for test in share_of(SUITE, design)}
    ends = {name: (each.verdict, each.not_judged, each.remarks) for name, each in results.items()}
    assert ends == dict.fromkeys(results, (Verdict.PASSED, (), ()))


@pytest.mark.sweep(by=[lambda: "any design"])
@pytest.mark.parametrize(
    ("design", "avoided"),
    [
        ("lets_new_servers_catch_up", {"NewVoterVotes"}),
        (
            "refuses_to_remove_its_leader",
            {"OverwrittenChange", "OverwrittenAfterRestart", "LastVoter", "CutOffLeader"},
        ),
    ],
)
def test_a_design_that_delays_changes_passes_what_applies_to_it(design: str, avoided: set[str]) -> None:
    file = f"sound/{design}.py"
    results = [run(file, test) for test in share_of(SUITE, file)]
    assert [
        each.reason for each in results if not each.verdict.is_fine or each.not_judged or each.remarks
    ] == []
    assert {each.id for each in results if "sent no entry for it" in each.reason} == {
        f"Test{name}Members" for name in avoided
    }


@pytest.mark.sweep(by=[lambda: "any design"])
@pytest.mark.parametrize("design", SHARING_STORMS[READS])
def test_a_sound_design_passes_the_reads_that_it_offers(design: str) -> None:
    results = [run(design, test, suite=READS) for test in share_of(READS, design)]
    assert {each.reason.partition(":")[0] for each in results} <= {"", "NotOffered"}
    assert [each.id for each in results if each.not_judged or each.remarks] == []


@pytest.mark.nightly
@pytest.mark.parametrize(("mutant", "test", "cause"), CAUSES)
def test_a_mutant_fails_with_its_cause_and_the_members(
    mutant: str, test: str, cause: str, tmp_path: Path
) -> None:
    failure = run(f"mutants/{mutant}.py", f"Test{test}Members", tmp_path / "trace.jsonl").failure
    assert failure is not None
    assert failure.explanation is not None
    assert failure.explanation.cause == cause
    assert "used voters" in failure.explanation.moments[0].text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mutant", "test", "kind", "cause"),
    [
        ("changes_before_it_commits", "ChangeInNewTerm", "StateMachineSafetyViolated", "other_command"),
        ("changes_while_a_change_is_open", "CutOffLeader", "CommittedTooEarly", ""),
    ],
)
def test_without_oracles_the_scenario_goes_on_to_the_harm(
    mutant: str, test: str, kind: str, cause: str, tmp_path: Path
) -> None:
    mode = RunMode(oracles=OracleSet.LAB)
    failure = run(f"mutants/{mutant}.py", f"Test{test}Members", tmp_path / "trace.jsonl", mode=mode).failure
    assert failure is not None
    assert failure.explanation is not None
    assert (failure.kind, failure.explanation.cause) == (kind, cause)


def changed(folder: Path, design: str, methods: str) -> str:
    """Write a sound design with some methods replaced, and return its path."""
    shutil.copy(impls_dir() / DESIGNS[0], folder / "complete.py")
    shutil.copy(impls_dir() / design, folder / "design.py")
    (folder / "mine.py").write_text(f"import design\n\nclass Raft(design.Raft):{methods}")
    return str(folder / "mine.py")


NO_NEW_COUNT = """
    def _after_commit(self):
        design.Complete._after_commit(self)
"""
COUNTS_SPARE_SERVERS = """
    def _commit(self, index):
        if self.role != "leader" or 2 * (1 + sum(each >= index for each in self.match_index)) > len(self._peers):
            super()._commit(index)
"""
TELLS_THE_REMOVED = """
    _removed = ()

    def _begin_change(self, wanted):
        self._removed = set(self._followers()) - set(wanted.voters)
        super()._begin_change(wanted)

    def _send_heartbeats(self):
        super()._send_heartbeats()
        for peer in self._removed:
            self._send_entries(peer)

    def _step_down(self, why):
        self._removed = ()
        super()._step_down(why)

    def _send_entries(self, peer):
        if peer in self._followers() or design.time.monotonic() > 3:
            super()._send_entries(peer)
"""
IGNORES_LATER_CHANGES = """
    def _restore(self):
        super()._restore()
        self._restored = self.log.members_at(self.log.last_index) if self.log.last_index else None

    def _members(self):
        return self._restored or super()._members()
"""


def cause_of(result: Result) -> str:
    assert result.failure is not None
    assert result.failure.explanation is not None
    return result.failure.explanation.cause


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "methods", "test"),
    [(DESIGNS[2], NO_NEW_COUNT, "LastVoter"), (DESIGNS[0], COUNTS_SPARE_SERVERS, "GrowAndShrink")],
    ids=["after-an-applied-removal", "among-all-servers"],
)
def test_a_majority_that_is_not_counted_is_the_cause(
    design: str, methods: str, test: str, tmp_path: Path
) -> None:
    result = run(changed(tmp_path, design, methods), f"Test{test}Members", tmp_path / "trace.jsonl")
    assert cause_of(result) == "majority_ignored"


@pytest.mark.slow
def test_a_leader_may_step_down_once_at_the_answer_of_a_removed_server(tmp_path: Path) -> None:
    trace = tmp_path / "trace.jsonl"
    result = run(changed(tmp_path, DESIGNS[0], TELLS_THE_REMOVED), "TestRemovedServerDisturbsMembers", trace)
    assert result.verdict is Verdict.PASSED
    assert "steps down: there is a newer term" in trace.read_text()


@pytest.mark.slow
def test_a_restart_is_not_blamed_for_members_that_went_wrong_later(tmp_path: Path) -> None:
    steps = (
        "{change_members: {voters: [0, 1, 2, 3]}}, {check_members: {voters: [0, 1, 2, 3]}}, {restart: 3}, "
        "{sleep: 1s}, {change_members: {voters: all}}, {sleep: 1s}"
    )
    result = run_steps(tmp_path, steps, changed(tmp_path, DESIGNS[0], IGNORES_LATER_CHANGES))
    assert cause_of(result) == "members_not_from_log"


# No server of the first configuration is left. The leader removes itself, and restarts before anybody has heard of it.
LATE_VOTER_IS_REMOVED = (
    "{change_members: {voters: [3]}}, {crash: [0, 1, 2]}, {change_members: {voters: [3, 4]}}, {disconnect: 3}, "
    "{ask_change: {server: 3, voters: [4]}}, {sleep: 100ms}, {restart: 3}, {check_majority: [3, 4]}"
)


@pytest.mark.nightly
def test_a_removed_server_stands_after_a_restart_although_it_was_no_first_voter(tmp_path: Path) -> None:
    assert run_steps(tmp_path, LATE_VOTER_IS_REMOVED).verdict is Verdict.PASSED


@pytest.mark.nightly
def test_a_candidate_is_not_called_up_to_date_if_the_old_leader_has_unsent_entries(tmp_path: Path) -> None:
    steps = LATE_VOTER_IS_REMOVED.replace("{sleep: 100ms}, ", "")
    failure = run_steps(tmp_path, steps, "mutants/stands_only_as_a_voter.py").failure
    assert failure.kind == "MajorityStandsStill"
    assert failure.explanation.cause != "non_voter_refuses_vote"


FORGETS_CHANGES_IN_BETWEEN = """
    def _may_stand(self):
        configurations = self._members(), self.log.members_at(self.commit_index)
        return any(self._me in (*members.voters, *members.old_voters) for members in configurations)
"""


@pytest.mark.nightly
def test_a_server_that_was_removed_under_an_earlier_leader_is_not_blamed(tmp_path: Path) -> None:
    shutil.copy(impls_dir() / DESIGNS[1], tmp_path)
    file = changed(tmp_path, "sound/lets_new_servers_catch_up.py", FORGETS_CHANGES_IN_BETWEEN)
    # With this seed, S1 removes itself in term 1, and S4 in term 3. Only S4 is needed.
    request = RunRequest(
        suite=str(SUITE),
        test="TestCrashStormMembers",
        implementation=file,
        seed=9,
        limits=Limits(),
        mode=USUAL_MODE,
        trace_file=str(tmp_path / "trace.jsonl"),
    )
    failure = run_and_explain(request).failure
    assert failure.kind == "NoLeader"
    assert failure.explanation.cause != "removed_server_does_not_stand"


@pytest.mark.slow
def test_logs_show_members_only_when_they_change(tmp_path: Path) -> None:
    run_steps(tmp_path, "{change_members: {voters: [0, 1, 2, 3]}}, {sleep: 1s}")
    lines = [line.text for line in events_to_lines(read_trace(tmp_path / "trace.jsonl"))]
    assert [line for line in lines if line.startswith("uses")] == ["uses voters 0 1 2 3"] * 4


@pytest.mark.slow
def test_configurations_in_an_unknown_form_are_not_judged(tmp_path: Path) -> None:
    text = (impls_dir() / DESIGNS[0]).read_text()
    text = text.replace("wanted._asdict(), MEMBERS", "list(wanted), MEMBERS").replace(
        "Members(**entry.command)", "Members(*entry.command)"
    )
    (tmp_path / "raft.py").write_text(text)
    steps = "{change_members: {voters: [2, 3, 4]}}, {crash: [0, 1, 2]}, {check_majority: [3, 4]}"
    result = run_steps(tmp_path, steps, str(tmp_path / "raft.py"))
    assert result.verdict is Verdict.PASSED
    assert [each.oracles for each in result.not_judged] == [("members_from_log",)]


@pytest.mark.slow
@pytest.mark.parametrize(
    "edits",
    [
        {"@dataclass(slots=True)\nclass Entry:": "class Entry(msgspec.Struct, array_like=True):"},
        {"wanted._asdict(), MEMBERS": "list(wanted), MEMBERS", "(**entry.command)": "(*entry.command)"},
    ],
    ids=["entries-without-names", "configurations-without-names"],
)
def test_a_change_that_cannot_be_read_is_not_blamed_on_the_seed(
    edits: dict[str, str], tmp_path: Path
) -> None:
    text = (impls_dir() / DESIGNS[0]).read_text()
    for old, new in edits.items():
        text = text.replace(old, new)
    (tmp_path / "raft.py").write_text(text)
    result = run(str(tmp_path / "raft.py"), "TestOverwrittenChangeMembers")
    assert result.verdict is Verdict.VACUOUS
    assert result.failure.advice.startswith("send each entry with the named fields")


def test_a_readable_change_that_is_not_overwritten_is_not_excused(tmp_path: Path) -> None:
    keys = "voters: [0, 1, 2]\n    must_happen: [change_overwritten]\n    ruled_out_by: [change_not_sent]"
    steps = "{agree: {command: 1, servers: all, retry: true}}, {change_members: {voters: [0, 1, 2, 3]}}, {sleep: 1s}"
    (tmp_path / "mine.yaml").write_text(suite_text(steps, keys))
    result = run(DESIGNS[0], "TestIt", suite=tmp_path / "mine.yaml")
    assert result.verdict is Verdict.VACUOUS
    assert result.failure.advice.startswith("try other seeds")


KEEPS_ITS_LEADER = """
    def _is_allowed(self, wanted):
        return self._me in wanted.voters and super()._is_allowed(wanted)
"""
DROPS_CHANGES = """
    def _begin_change(self, wanted):
        pass
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("design", "methods", "kind", "is_transferred"),
    [
        (DESIGNS[0], " pass", "", False),
        (DESIGNS[0], KEEPS_ITS_LEADER, "", True),
        (DESIGNS[1], KEEPS_ITS_LEADER, "", True),
        (DESIGNS[0], KEEPS_ITS_LEADER + "    transfer_leadership = None", "ChangeNotFinished", False),
        (DESIGNS[0], KEEPS_ITS_LEADER + "    def _begin_transfer(self, to): pass", "ChangeNotFinished", True),
        (DESIGNS[0], DROPS_CHANGES, "ChangeNotFinished", False),
    ],
    ids=[
        "removes-itself",
        "refuses",
        "refuses-jointly",
        "has-no-transfers",
        "ignores-transfers",
        "drops-changes",
    ],
)
def test_only_a_leader_that_refuses_its_removal_is_asked_for_a_transfer(
    design: str, methods: str, kind: str, is_transferred: bool, tmp_path: Path
) -> None:
    steps = "{change_members: {voters: [3, 4], within: 3s}}"
    result = run_steps(tmp_path, steps, changed(tmp_path, design, methods))
    assert result.reason.partition(":")[0] == kind
    assert any(type(each) is TransferAsked for each in read_trace(tmp_path / "trace.jsonl")) is is_transferred


@pytest.mark.slow
def test_a_raft_without_changes_is_not_tested() -> None:
    assert run("reference/raft.py", "TestGrowAndShrinkMembers").verdict is Verdict.NOT_APPLICABLE


def test_checks_wait_for_the_members_and_not_for_spare_servers(tmp_path: Path) -> None:
    steps = (
        "{agree: {command: 1, servers: all, retry: true}}, {check: majority == 2}, check_terms, "
        "{change_members: {voters: [0, 1, 2, 3], learners: [4]}}, {check: majority == 3}, "
        "{agree: {command: 2, servers: all, save: last}}, {check_committed: {index: last, servers: 5}}, check_liveness"
    )
    assert run_steps(tmp_path, steps).verdict is Verdict.PASSED


@pytest.mark.parametrize(
    ("steps", "kind"),
    [
        ("{check_members: {voters: [0, 1], within: 300ms}}", "MembersDiffer"),
        ("{crash: 3}, {change_members: {voters: [3], within: 2s}}", "ChangeNotFinished"),
        ("{ask_change: {server: 0, voters: [0], learners: [0]}}", "SuiteError"),
        ("{check_majority: [2, 3, 4]}", "SuiteError"),
    ],
)
def test_a_step_fails_if_its_members_cannot_be(steps: str, kind: str, tmp_path: Path) -> None:
    assert run_steps(tmp_path, steps).reason.startswith(kind)


@pytest.mark.parametrize(
    ("keys", "message"),
    [
        ("title: no voters", "needs the test's first configuration"),
        ("voters: []", "expected a list of servers"),
        ("voters: [0, 5]", "there is no server 5"),
        ("voters: [1, 1]", "in this list twice"),
    ],
)
def test_wrong_voters_are_refused_before_the_run(keys: str, message: str) -> None:
    with pytest.raises(SuiteError, match=message):
        load_suite("mine.yaml", text=suite_text("ask_random_change", keys).encode())


def test_a_test_needs_what_its_voters_and_learners_imply() -> None:
    text = suite_text("{change_members: {voters: [0, 1, 2], learners: [3]}}")
    assert load_suite("mine.yaml", text=text.encode()).tests[0].needs == ("members", "learners")


@pytest.mark.parametrize(("shape", "size"), [("minority", 1), ("majority", 2)])
def test_a_side_of_a_partition_has_its_size_among_the_voters(shape: str, size: int) -> None:
    for seed in range(35):
        inside = among_voters(shape, (1, 3, 5), 7, seed % 7, Random(seed)).inside
        assert seed % 7 in inside
        assert len({1, 3, 5}.intersection(inside)) == size


@pytest.mark.slow
def test_the_complete_raft_passes_random_changes_in_a_storm() -> None:
    assert run(DESIGNS[0], "TestCrashStormMembers").verdict is Verdict.PASSED
