"""However a Raft writes its messages, a correct one passes, and a wrong one never gets a plain PASS."""

import re
from functools import cache

import pytest
from raftkit_command import run_raftkit
from styles import Style, draw_styles, write

from raftkit.model import USUAL_MODE, Limits, Verdict
from raftkit.model.failure_kinds import Trait, has_trait
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.suite import load_suite, suites_dir

pytestmark = pytest.mark.slow

STYLES = draw_styles(seed=124, count=6)
MOST_SEEDS = 20
"""An extra RPC changes the run of a seed, so the bug may need another seed to show."""
MUTANTS = {
    "answers_heartbeats_before_it_has_saved": "TestCrashAroundSavesChaos",
    "answers_heartbeats_blindly": "TestLateMessagesStorm",
    "appoints_itself": "TestReElection2A",
    "believes_its_log_after_a_restart": "TestCrashStorm",
    "believes_old_replies": "TestOldAcknowledgementChaos",
    "checks_no_term_at_prev": "TestFigure7Chaos",
    "commits_alone": "TestFailNoAgree2B",
    "commits_old_terms_by_counting": "TestFigure82C",
    "compares_lengths_alone": "TestRejoin2B",
    "compares_lengths_first": "TestRejoin2B",
    "compares_terms_alone": "TestFailAgree2B",
    "counts_itself_twice": "TestBasicAgree2B",
    "counts_old_votes": "TestLostQuorumChaos",
    "counts_votes_not_voters": "TestManyCandidatesChaos",
    "counts_what_was_sent": "TestConcurrentStarts2B",
    "does_not_save_its_own_vote": "TestSplitVotesChaos",
    "does_not_save_its_term": "TestSplitVotesChaos",
    "does_not_save_its_vote": "TestPersist22C",
    "does_not_save_what_it_is_sent": "TestPersist32C",
    "does_not_save_what_it_starts": "TestPersist32C",
    "drops_its_tail_when_it_steps_down": "TestAgreeingPartChaos",
    "drops_what_follows_a_snapshot": "TestEntriesBehindSnapshotChaos",
    "forgets_everything": "TestPersist12C",
    "forgets_its_log": "TestPersist12C",
    "forgets_its_term": "TestSplitVotesChaos",
    "forgets_its_vote_when_it_follows": "TestManyElections2A",
    "goes_on_after_it_steps_down": "TestRejoin2B",
    "half_is_enough": "TestSplitVotesChaos",
    "ignores_its_disk": "TestBadDisksChaos",
    "is_free_again_without_a_quorum": "TestLostQuorumChaos",
    "keeps_a_tail": "TestLateAcknowledgementsChaos",
    "keeps_its_matches_over_terms": "TestLateAcknowledgementsChaos",
    "leads_a_term_it_did_not_win": "TestLostQuorumChaos",
    "leads_until_it_hears_otherwise": "TestCrashAfterInstallChaos",
    "loses_the_term_of_its_snapshot": "TestSnapshotStorm",
    "replaces_a_tail_one_by_one": "TestHalfReplacedTailChaos",
    "restores_the_last_entrys_term": "TestPersist12C",
    "retries_in_a_later_term": "TestLateAcknowledgementsChaos",
    "rolls_back_to_its_commit_index": "TestUnreliableChurn2C",
    "rounds_the_majority_down": "TestReElection2A",
    "saves_before_it_appends": "TestPersist32C",
    "saves_in_the_background": "TestPersist32C",
    "saves_its_vote_in_two_steps": "TestCrashWhileVotingChaos",
    "sends_from_late_threads": "TestManyElections2A",
    "sends_its_log_itself": "TestCrashAroundSavesChaos",
    "starts_without_a_lock": "TestLateAcknowledgementsChaos",
    "takes_a_compacted_log_for_an_empty_one": "TestCrashAfterInstallChaos",
    "takes_any_term": "TestManyCandidatesChaos",
    "takes_back_its_term": "TestFailNoAgree2B",
    "takes_the_term_of_a_snapshot": "TestSnapshotStorm",
    "truncates_always": "TestLateMessagesStorm",
    "two_leaders": "TestReElection2A",
    "unlocks_before_it_fills_in_its_term": "TestLateMessagesStorm",
    "unlocks_before_it_steps_down": "TestLateMessagesStorm",
    "unlocks_before_it_takes_a_command": "TestLateMessagesStorm",
    "unlocks_before_it_uses_a_reply": "TestLateMessagesStorm",
    "unlocks_before_its_heartbeats": "TestLateRepliesStorm",
    "votes_twice": "TestManyElections2A",
}
"""The mutants of the reference that an oracle of messages convicts, each with a test in which it does."""
COSTLY_MUTANT = "answers_heartbeats_before_it_has_saved"
"""In some styles, its bug needs more seeds than the gate has time for."""


@cache
def suite_files():
    return {test.id: str(file) for file in suites_dir().rglob("*.yaml") for test in load_suite(file).tests}


def run(file, test, seed=1):
    request = RunRequest(
        suite=suite_files()[test],
        test=test,
        implementation=str(file),
        seed=seed,
        limits=Limits(),
        mode=USUAL_MODE,
    )
    return run_and_explain(request)


@pytest.mark.sweep(by=[lambda style: style.encoding == "none"])
@pytest.mark.parametrize("style", STYLES, ids=str)
def test_the_correct_raft_passes_with_every_check(tmp_path, style):
    file = write(tmp_path, style)
    for test in ("TestRejoin2B", "TestPersist12C", "TestUnreliableAgree2C", "TestSnapshotInstallCrash2D"):
        result = run(file, test)
        assert (result.verdict, result.reason, result.not_judged) == (Verdict.PASSED, "", ()), test


@pytest.mark.sweep(by=["style", lambda mutant: mutant.split("_")[0] if mutant.startswith("co") else ""])
@pytest.mark.parametrize("style", STYLES, ids=str)
@pytest.mark.parametrize(
    "mutant",
    [pytest.param(name, marks=pytest.mark.nightly) if name == COSTLY_MUTANT else name for name in MUTANTS],
)
def test_a_mutant_fails_or_the_last_line_has_the_skipped_check(tmp_path, mutant, style, record_property):
    file, test = write(tmp_path, style, mutant), MUTANTS[mutant]
    for seed in range(1, MOST_SEEDS + 1):
        result = run(file, test, seed)
        if result.verdict.is_failure:
            record_property("convicted_by_messages", has_trait(result.failure.kind, Trait.IN_MESSAGES))
            return
        if result.not_judged:
            done = run_raftkit(
                "test", test, "--impl", file, "--seed", str(seed), "-j", "1", "-q", cwd=tmp_path
            )
            assert re.search(r"\b\d+ checks? skipped", done.stdout.splitlines()[-1]), done.stdout
            return
    pytest.fail(f"{test} has found nothing with {MOST_SEEDS} seeds, and has skipped no check")


@pytest.mark.parametrize(
    "style",
    [
        Style(extra_rpc="numbers"),
        Style(extra_rpc="labels"),
        Style(pre_vote="with a term"),
        Style(pre_vote="without a term"),
        Style(pre_vote="type"),
        Style(nesting="wrapped entries"),
        Style(names="long"),
    ],
    ids=str,
)
def test_ordinary_styles_do_not_hide_the_bug_of_figure_8(tmp_path, style):
    file = write(tmp_path, style, "commits_old_terms_by_counting")
    assert run(file, "TestFigure82C").reason.startswith("CommittedOldTerm")


OPAQUE_STYLES = [Style(encoding="json"), Style(encoding="pickle"), Style(extra_rpc="status")]
WRAPPED_STYLES = [
    pytest.param(Style(encoding=encoding), marks=pytest.mark.nightly)
    for encoding in ("json in a field", "pickle in a field")
]
KINDS = {
    "does_not_save_its_vote": ("AnsweredBeforeSaving", "VoteNotSaved"),
    "commits_alone": ("CommittedWithoutMajority",),
    "commits_old_terms_by_counting": ("CommittedOldTerm",),
}


@pytest.mark.parametrize("style", OPAQUE_STYLES + WRAPPED_STYLES, ids=str)
@pytest.mark.parametrize("mutant", KINDS)
def test_text_and_bytes_hide_no_bug(tmp_path, mutant, style):
    file = write(tmp_path, style, mutant)
    for seed in range(1, MOST_SEEDS + 1):
        result = run(file, MUTANTS[mutant], seed)
        if result.verdict is not Verdict.PASSED or result.not_judged:
            break  # the first run in which the bug shows must convict it
    assert result.verdict is Verdict.FAILED
    assert result.failure.kind in KINDS[mutant]


@pytest.mark.parametrize("style", OPAQUE_STYLES + WRAPPED_STYLES, ids=str)
def test_text_and_bytes_cost_the_correct_raft_no_check(tmp_path, style):
    result = run(write(tmp_path, style), "TestPersist12C")
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())


@pytest.mark.parametrize("style", OPAQUE_STYLES + WRAPPED_STYLES, ids=str)
def test_a_clone_is_asked_in_the_encoding_of_its_raft(tmp_path, style):
    result = run(write(tmp_path, style, "does_not_save_what_it_is_sent"), "TestPersist32C")
    assert result.failure.kind == "AnsweredBeforeSaving"
    assert result.failure.witness


@pytest.mark.nightly
@pytest.mark.parametrize("style", OPAQUE_STYLES, ids=str)
def test_stress_finds_nothing_in_the_correct_raft(tmp_path, style):
    file = write(tmp_path, style)
    done = run_raftkit("stress", "TestPersist12C", "-n", "10", "--impl", file, "-j", "1", cwd=tmp_path)
    assert done.returncode == 0, done.stdout
    assert "no findings" in done.stdout
    assert "skipped" not in done.stdout
