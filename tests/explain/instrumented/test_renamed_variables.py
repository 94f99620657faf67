"""No cause and no marked line depends on what a lab calls its receivers and variables.

By default, a few wrong labs are renamed once. ``RAFTKIT_RENAMINGS=5 pytest`` renames all of them with five seeds each.
"""

import os
from pathlib import Path
from random import Random

import pytest
from renaming import rename_go, renamed_python
from test_violation_kinds import BUGS, OTHER_FORMS
from watching import edited, go_lab, watch

from raftkit.model import Failure

RENAMINGS = int(os.environ.get("RAFTKIT_RENAMINGS", "0"))
SEEDS = range(1, max(RENAMINGS, 1) + 1)

PYTHON_BUGS = {breach.name.lower(): bug for breach, bug in BUGS.items()}
PYTHON_BUGS |= {form: bug for form, (_, bug) in OTHER_FORMS.items()}
QUICK_IN_PYTHON = (
    "wrong_reply_term",
    "elected_without_majority",
    "vote_refused",
    "wrong_match",
    "not_restored",
)

GO_BUGS = {
    "a slice is never made": ("TestAgree", "\trf.matchIndex = make([]int, len(rf.peers))\n", ""),
    "another variable is sent": ("TestAgree", "LeaderCommit: rf.commitIndex,", "LeaderCommit: prev + 1,"),
    "a wrong match": ("TestOldLeader", "rf.matchIndex[peer] = index", "rf.matchIndex[peer] = index + 1"),
    "a wrong count": ("TestOldLeader", "count := 1", "count := 0"),
    "a wrong previous index": ("TestAgree", "prev := rf.nextIndex[peer] - 1", "prev := rf.nextIndex[peer]"),
    "a field is not set": ("TestAgree", "\t\tTerm:         rf.currentTerm,\n", ""),
    "votes are refused": ("TestAgree", "return index >= last", "return index > last"),
    "nothing is applied": ("TestAgree", "applyCh <- message", "_ = message"),
    "nobody is woken": (
        "TestAgree",
        "rf.commitIndex = index\n\t\trf.changed.Broadcast()",
        "rf.commitIndex = index",
    ),
    "a lock is taken twice": ("TestAgree", "\trf.role = leader\n", "\trf.GetState()\n\trf.role = leader\n"),
    "a vote is not saved": ("2C::TestPersist12C", "rf.persist() // before the vote is given", "//"),
    "an entry has no term": (
        "2D::TestSnapshotBasic2D",
        "[]Entry{{Term: args.LastIncludedTerm}}",
        "make([]Entry, 1)",
    ),
}
"""A test, and an edit of the included lab with which it fails."""
QUICK_IN_GO = ("a slice is never made", "a lock is taken twice")


def report_of(failure: Failure) -> dict[str, object]:
    """Return all that an explanation has chosen, without the texts that quote the source."""
    code, known = failure.code, failure.explanation
    return {
        "cause": known.cause,
        "marked": code and (Path(code.file).name, code.line, code.basis),
        "shown": code and [each.line for each in code.lines],
        "fields": [(fact.name, fact.line) for fact in failure.fields],
        "waits": [(each.line, each.state, [link.line for link in each.chain]) for each in known.waits],
    }


@pytest.mark.nightly
@pytest.mark.parametrize("name", PYTHON_BUGS if RENAMINGS else QUICK_IN_PYTHON)
def test_a_wrong_raft_in_python_is_explained_alike_under_other_names(name: str, tmp_path: Path) -> None:
    bug = PYTHON_BUGS[name]
    source = edited(tmp_path, *bug.given, (bug.old, bug.new)).read_text()

    def report(seed: int | None) -> dict[str, object]:
        (folder := tmp_path / str(seed)).mkdir()
        (folder / "raft.py").write_text(renamed_python(source, Random(f"{name} {seed}") if seed else None))
        return report_of(watch(folder / "raft.py", bug.test, folder, bug.seed).blamed())

    expected = report(None)
    assert expected["cause"]
    for seed in SEEDS:
        assert report(seed) == expected, f"seed {seed}, in {tmp_path}"


@pytest.mark.nightly
@pytest.mark.parametrize("name", GO_BUGS if RENAMINGS else QUICK_IN_GO)
def test_a_wrong_raft_in_go_is_explained_alike_under_other_names(name: str, tmp_path: Path) -> None:
    test, old, new = GO_BUGS[name]

    def report(seed: int | None) -> dict[str, object]:
        lab = go_lab(tmp_path / str(seed), (old, new))
        if seed:
            rename_go(lab / "src", lab / "src/raft", Random(f"{name} {seed}"))
        return report_of(watch(lab, test, lab.parent).blamed())

    expected = report(None)
    assert expected["cause"]
    for seed in SEEDS:
        assert report(seed) == expected, f"seed {seed}, in {tmp_path}"


def test_the_renaming_changes_receivers_parameters_and_variables() -> None:
    source = (
        "class Raft:\n\n    def f(self, peer):\n        count = self.peer[peer]\n        return len(count)"
    )
    assert renamed_python(source, None) == source
    (method,) = renamed_python(source, Random(1)).splitlines()[2:3]
    assert "(self, peer)" not in method
    assert "count" not in renamed_python(source, Random(1))
