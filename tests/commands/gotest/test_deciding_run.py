"""Which runs a seed of ``gotest`` makes, and which of them decides. A table stands in for the Go programs."""

from pathlib import Path
from types import SimpleNamespace

import pytest

from raftkit.model import INVARIANT_VIOLATION, SECOND, Clock, Failure, Limits, RunMode, Verdict
from raftkit.model.harshness import Harshness
from raftkit.runner.gotest.build import BuiltProgram
from raftkit.runner.gotest.deciding_run import ForRuleCheck, SeedRuns, excused, proves_bug
from raftkit.runner.gotest.process import GoTestProgram
from raftkit.runner.gotest.rule_checker import RuleChecker
from raftkit.runner.gotest.rule_findings import RuleCheck
from raftkit.runner.gotest.single_run import GoTestRun
from raftkit.runner.gotest.verdict import Ending
from raftkit.runner.request import ForFinding, ForVariation, ForVerdict

LATE = Ending(Verdict.FAILED, Failure(kind="TestFailed", summary="one(1) failed to reach agreement"))
RACE = Ending(Verdict.FAILED, Failure(kind="DataRace", summary="two writes"))
SKIP = Ending(Verdict.VACUOUS, Failure(kind="Skipped", summary="not today"))
RULE = {"broken_rule": Failure(kind="VotedTwice", summary="two votes")}
SUSPECTED = Failure(kind=INVARIANT_VIOLATION, summary="", variant="first")
STEPS = {
    "violations": (
        SUSPECTED,
        Failure(kind=INVARIANT_VIOLATION, summary="", variant="second", witness="a clone"),
    )
}
STALL, LATE_STALL = {"stall": "no leader"}, {"stall": "no leader", "late_pauses_ns": 9 * SECOND}
CHECKED, HARSH = RunMode(checks_rules=True), RunMode(condition=Harshness.INJECTED_PAUSES)
ONLY_LATE = {"slow": LATE, "slow+taps": LATE, "slow+taps+ending": LATE}


def decide(mode, endings, checks, *, has_taps=True, purpose=None, stop_ns=None, end="TIMEOUT"):
    """Return the run that decides, and the names of all runs. ``endings`` and ``checks`` go by these names."""
    made, checked = [], []

    def run_program(program):
        traits = {
            "slow": program.harsh,
            "taps": program.built == program.tapped,
            "ending": program.harsh and program.harsh.last_pause,
        }
        made.append(name := "+".join(trait for trait, has in traits.items() if has) or "plain")
        ended = SimpleNamespace(name=name, lab_ns=9 if program.harsh else 4, note=lambda kind: end)
        return GoTestRun(program=program, ended=ended, output=None, ending=endings.get(name), histories={})

    class TableChecker(RuleChecker):
        def check(self, tapped, run_program, *, seeks_stall=False):
            assert mode.sought_step or tapped not in checked, "a check is too costly to make twice"
            checked.append(tapped)
            is_seen = {"stall": seeks_stall, "violations": tapped.program.records_fields}
            found = {"has_messages": True} | checks.get(tapped.ended.name, {})
            return RuleCheck(**{name: value for name, value in found.items() if is_seen.get(name, True)})

    tapped = BuiltProgram(Path("tapped")) if has_taps else None
    program = GoTestProgram(
        BuiltProgram(Path("tests")), Clock.VIRTUAL, Limits(), tapped=tapped, stop_ns=stop_ns
    )
    runs = SeedRuns(
        mode=mode,
        purpose=purpose or ForVerdict(),
        program=program.under(mode.condition),
        run_program=run_program,
        checker=TableChecker(SimpleNamespace(root=Path()), program, mode),
    )
    return runs.decide(), " ".join(made)


CASES = {
    "a pass": (RunMode(), {}, {}, "plain", None),
    "a failure": (RunMode(), {"plain": LATE}, {}, "plain", "TestFailed"),
    "a skip": (RunMode(), {"plain": SKIP}, {}, "plain", "Skipped"),
    "a checked pass": (CHECKED, {}, {}, "taps", None),
    "a broken rule": (CHECKED, {}, {"taps": RULE | STEPS}, "taps", "VotedTwice"),
    "a wrong step": (CHECKED, {}, {"taps": STEPS}, "taps", INVARIANT_VIOLATION),
    "a wrong step without evidence": (CHECKED, {}, {"taps": {"violations": (SUSPECTED,)}}, "taps", None),
    "a failure that taps have caused": (CHECKED, {"taps": LATE}, {}, "taps plain", None),
    "taps that end a run at once": (CHECKED, {"taps": LATE}, {"taps": {"has_messages": False}}, "taps plain", "HarnessFault"),
    "a pass whose messages cannot be read": (CHECKED, {}, {"taps": {"has_messages": False}}, "taps", None),
    "a race, which taps cannot see": (RunMode(checks_rules=True, race=True), {"plain": RACE}, {}, "taps plain", "DataRace"),
    "a slow pass": (HARSH, {}, {}, "slow plain", None),
    "a failure that pauses hide": (HARSH, {"plain": LATE}, {}, "slow plain", "TestFailed"),
    "a proof": (HARSH, {"slow": RACE}, {}, "slow", "DataRace"),
    "only late": (HARSH, ONLY_LATE, {}, "slow plain slow+taps", "Inconclusive"),
    "only late, and checked": (RunMode(condition=Harshness.INJECTED_PAUSES, checks_rules=True), ONLY_LATE, {}, "slow+taps slow plain", "Inconclusive"),
    "late, with late pauses": (HARSH, ONLY_LATE, {"slow+taps": {"late_pauses_ns": 1}}, "slow plain slow+taps", "Inconclusive"),
    "late, with a broken rule": (HARSH, ONLY_LATE, {"slow+taps": RULE}, "slow plain slow+taps", "VotedTwice"),
    "stuck, with messages that are always slow": (RunMode(condition=Harshness.SLOW_MESSAGES), ONLY_LATE, {"slow+taps": STALL}, "slow plain slow+taps", "Inconclusive"),
    "stuck": (HARSH, ONLY_LATE, {"slow+taps": STALL}, "slow plain slow+taps", "TestFailed"),
}  # fmt: skip


@pytest.mark.parametrize("case", CASES)
def test_the_runs_of_a_seed_and_their_verdict(case):
    *given, runs, kind = CASES[case]
    run, made = decide(*given)
    assert (made, run.ending and run.ending.failure.kind) == (runs, kind)


@pytest.mark.parametrize(("again", "is_stuck"), [(STALL, True), (LATE_STALL, False), ({}, False)])
def test_a_stall_among_pauses_counts_only_if_it_stays_when_they_end(again, is_stuck):
    run, _ = decide(HARSH, ONLY_LATE, {"slow+taps": LATE_STALL, "slow+taps+ending": again})
    assert (bool(run.failure), "no leader" in run.ending.failure.observed) == (is_stuck, is_stuck)


@pytest.mark.parametrize("endings", [{}, ONLY_LATE])
def test_the_time_without_pauses_is_kept_for_the_total_limit(endings):
    assert decide(HARSH, endings, {})[0].unpaused_ns == 4


def test_a_harsh_run_of_a_hunt_is_not_traced():
    run, made = decide(HARSH, ONLY_LATE, {"slow+taps": RULE}, purpose=ForVariation())
    assert (made, run.failure) == ("slow", None)


@pytest.mark.parametrize(("found", "kind"), [(STALL, None), (RULE, "VotedTwice")])
def test_in_a_run_that_is_cut_short_only_a_broken_rule_counts(found, kind):
    mode = RunMode(condition=Harshness.INJECTED_PAUSES, checks_rules=True)
    run, made = decide(mode, ONLY_LATE, {"slow+taps": found}, purpose=ForRuleCheck(), stop_ns=SECOND)
    assert (made, run.failure and run.failure.kind) == ("slow+taps", kind)


@pytest.mark.parametrize(("end", "is_cut_short"), [("TIMEOUT", True), ("FAIL", False), (None, False)])
def test_a_run_that_ends_before_its_stop_is_not_cut_short(end, is_cut_short):
    run, _ = decide(HARSH, {"slow": RACE}, {}, purpose=ForVariation(), stop_ns=SECOND, end=end)
    assert (run.was_cut_short, run.failure is None) == (is_cut_short, is_cut_short)


def test_a_hunt_without_taps_makes_only_the_slow_run():
    run, made = decide(
        RunMode(condition=Harshness.INJECTED_PAUSES, checks_rules=True),
        ONLY_LATE,
        {},
        has_taps=False,
        purpose=ForRuleCheck(),
    )
    assert (made, run.ending.verdict) == ("slow", Verdict.NOT_APPLICABLE)


@pytest.mark.parametrize(
    ("sought", "how", "found"),
    [
        ("", {}, "second"),
        ("first", {}, "first"),
        ("", {"purpose": ForRuleCheck(reads_fields=False)}, None),
        ("second", {}, "second"),
        ("second", {"has_taps": False}, None),
        ("third", {}, None),
    ],
)
def test_which_violation_fails_a_run(sought, how, found):
    run, _ = decide(RunMode(checks_rules=True, sought_step=sought), {}, {"taps": STEPS}, **how)
    assert (run.failure and run.failure.variant) == found


@pytest.mark.parametrize(("witness", "shown"), [("a clone votes again", "whole"), ("", "early")])
def test_a_finding_keeps_evidence_that_comes_long_after_its_step(witness, shown, monkeypatch):
    early = Failure(kind=INVARIANT_VIOLATION, summary="early", variant="first")
    whole = Failure(kind=INVARIANT_VIOLATION, summary="whole", variant="first", witness=witness)
    monkeypatch.setattr(RuleChecker, "find_step_at", lambda *_: early)
    mode = RunMode(checks_rules=True, sought_step="first")
    run, _ = decide(mode, {}, {"taps": {"violations": (whole,)}}, purpose=ForFinding(SECOND, bool(witness)))
    assert run.failure.summary == shown


RAFT, SERVICE = (
    ("raft.(*Raft).Start(0x1)", "raft/raft.go"),
    ("kvraft.(*KVServer).Get(0x1)", "kvraft/server.go"),
)
TESTER = ("raft.TestOne(0x1)", "raft/test_test.go")
BY_LAB = ("created by raft.Make in goroutine 1", "raft/raft.go")
BY_CALL, BY_ENDED_CALL = (
    (f"created by labrpc.(*Network).processReq in goroutine {n}", "labrpc/labrpc.go") for n in (1, 2)
)
LOCK, CHANNEL = "sync.Mutex.Lock, 2 minutes", "chan receive, 2 minutes"


def proves(root, kind, variant, state, frames):
    dump = f"goroutine 1 [select]:\n\ngoroutine 7 [{state}]:\n"
    for function, file in frames:
        (root / file).parent.mkdir(exist_ok=True)
        (root / file).touch()
        dump += f"{function}\n\t{root / file}:5 +0x1\n"
    return proves_bug(Failure(kind=kind, summary=variant, variant=variant), SimpleNamespace(dump=dump), root)


@pytest.mark.parametrize(
    ("kind", "variant", "frame", "is_bug"),
    [
        ("TestFailed", "term 3 has 2 (>1) leaders", TESTER, True),
        ("Panic", "runtime error: index out of range", RAFT, True),
        ("Panic", "runtime error: index out of range", TESTER, False),
        ("Panic", "no answer in time", RAFT, False),
        ("FatalError", "concurrent map writes", RAFT, True),
        ("CpuLimitExceeded", "", RAFT, False),
    ],
)
def test_which_ends_prove_a_bug_however_slow_the_run_was(tmp_path, kind, variant, frame, is_bug):
    assert proves(tmp_path, kind, variant, "running", [frame]) is is_bug


@pytest.mark.parametrize(
    ("state", "frames", "is_bug"),
    [
        pytest.param(LOCK, [SERVICE, TESTER], True, id="the-test-waits-for-a-lock"),
        pytest.param(CHANNEL, [RAFT, TESTER], True, id="the-test-waits-in-raft"),
        pytest.param(CHANNEL, [SERVICE, TESTER], False, id="a-service-may-wait"),
        pytest.param("sync.Mutex.Lock", [RAFT, TESTER], False, id="not-for-long"),
        pytest.param(LOCK, [TESTER], False, id="the-testers-own-lock"),
        pytest.param(LOCK, [RAFT, BY_LAB], False, id="left-behind"),
        pytest.param(LOCK, [RAFT, BY_CALL], True, id="an-awaited-handler"),
        pytest.param(LOCK, [RAFT, BY_ENDED_CALL], False, id="a-forgotten-handler"),
        pytest.param(CHANNEL, [RAFT, BY_CALL], False, id="a-handler-on-a-channel"),
    ],
)
def test_which_waits_are_a_deadlock(tmp_path, state, frames, is_bug):
    assert proves(tmp_path, "TestLimitExceeded", "", state, frames) is is_bug


def test_an_excused_run_names_its_condition():
    ending = excused(Failure(kind="TestFailed", summary="no leader"), Harshness.INJECTED_PAUSES)
    assert ending.failure.summary == "injected pauses can cause this in a correct lab: no leader"
