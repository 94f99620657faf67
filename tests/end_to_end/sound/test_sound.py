"""Sound implementations that go about it in other ways than the reference: nobody may alarm on them.

``reference.py`` is a link to the reference implementation, and each file beside it changes one thing that people
change: what a reply says, when the disk writes, how entries are numbered. What oracles cannot judge of them, a run says.
"""

from pathlib import Path

import pytest

from raftkit.model import Limits, Result, Verdict
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs import learn_fields
from raftkit.suite import load_suite, suites_dir

pytestmark = pytest.mark.slow

HERE = Path(__file__).parent
VARIANTS = sorted({*HERE.glob("*.py")} - {*HERE.glob("test_*.py"), HERE / "reference.py"})
DEAR = {"TestFigure8Unreliable2C", "TestReliableChurn2C"}
"""Half of the whole lab's cost; ``raftkit stress --impl tests/end_to_end/sound/NAME.py`` runs them too."""
MILDER = {"TestSnapshotInstall2D", "TestSnapshotInstallCrash2D"}
"""Two other tests have the same steps on an unreliable network."""
LAB = [
    (path, test.id)
    for path in sorted(suites_dir().glob("2?.yaml"))
    for test in load_suite(path).tests
    if test.id not in DEAR | MILDER
]
UNREADABLE = {
    "answers_in_its_own_words": {
        "commit_safety", "consistency_check", "promises_kept", "saved_first", "saved_term", "terms_never_go_back",
        "up_to_date",
    },
    "numbers_commands_alone": {"leader_completeness"},
    "packs_its_commands": {"leader_completeness"},
}  # fmt: skip
"""Who cannot judge which of them, or not in full; of the others everybody judges everything."""


def run(variant: Path, suite: Path, test: str) -> Result:
    return run_and_explain(
        RunRequest(suite=str(suite), test=test, implementation=str(variant), seed=1, limits=Limits())
    )


@pytest.mark.sweep(by=[lambda variant: frozenset(UNREADABLE.get(variant.stem, ()))])
@pytest.mark.parametrize("variant", VARIANTS, ids=lambda path: path.stem)
def test_another_way_to_do_it_alarms_nobody(variant: Path) -> None:
    """In the lab's own tests, with every oracle."""
    results = [run(variant, suite, test) for suite, test in LAB]
    assert [
        f"{result.id}: {result.reason}" for result in results if result.verdict is not Verdict.PASSED
    ] == []
    blind = {oracle for result in results for one in result.not_judged for oracle in one.oracles}
    assert blind == UNREADABLE.get(variant.stem, set())


def test_what_is_learned_of_one_raft_is_not_used_for_another_in_its_folder(monkeypatch) -> None:
    monkeypatch.setattr(learn_fields, "_learned", {})
    run(HERE / "answers_in_its_own_words.py", *LAB[3])
    assert run(HERE / "replies_with_tuples.py", *LAB[3]).not_judged == ()


def test_prevote_without_a_check_of_the_quorum_fails_one_scenario() -> None:
    """There its leader must step down by itself. Where that is only in the way, the test is not applicable."""
    prevote, chaos = HERE / "asks_before_it_stands.py", suites_dir() / "chaos"
    bridge = run(prevote, chaos / "partitions.yaml", "TestBridgeChaos")
    assert (bridge.verdict, bridge.reason.split(":")[0]) == (Verdict.FAILED, "MajorityStandsStill")
    old_leader = run(prevote, chaos / "quiet.yaml", "TestOldLeaderChaos")
    assert old_leader.verdict is Verdict.NOT_APPLICABLE
