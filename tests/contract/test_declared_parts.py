"""A Go package has an optional part only if a comment declares it."""

from pathlib import Path

import pytest

from raftkit.contract import go_parts
from raftkit.errors import ContractError
from raftkit.model import ChangeRule, InForce, OptionalParts

PACKAGE = """package raft

{comment}
func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg{voters}) *Raft {{}}

func (rf *Raft) ReadIndex() (int, bool) {{}}
"""


def parts_of(folder: Path, comment: str, voters: str = ", voters ...int") -> OptionalParts:
    (folder / "raft.go").write_text(PACKAGE.format(comment=comment, voters=voters))
    return go_parts(folder / "raft.go")


@pytest.mark.parametrize(
    ("comment", "parts"),
    [
        ("", OptionalParts()),
        ("// //raftkit:parts reads", OptionalParts()),
        ("//raftkit:parts reads, lease_drift=0.05", OptionalParts(reads=True, lease_drift_ppm=50_000)),
        (
            "//raftkit:parts changes=joint in_force=applied\n//raftkit:parts has_learners transfers",
            OptionalParts(
                changes=ChangeRule.JOINT, in_force=InForce.APPLIED, has_learners=True, transfers=True
            ),
        ),
    ],
)
def test_only_the_comment_counts(tmp_path: Path, comment: str, parts: OptionalParts) -> None:
    assert parts_of(tmp_path, comment) == parts


@pytest.mark.parametrize(
    ("words", "phrase"),
    [
        ("read", "unknown field `read`"),
        ("changes", "`changes`"),
        ("changes=all", "'all'"),
        ("reads lease_drift=nan", "`lease_drift`"),
        ("reads lease_drift", "`lease_drift`"),
        ("has_learners", "`has_learners` needs `changes`"),
    ],
)
def test_a_wrong_word_is_named(tmp_path: Path, words: str, phrase: str) -> None:
    with pytest.raises(ContractError, match=phrase) as caught:
        parts_of(tmp_path, f"//raftkit:parts {words}")
    assert "raft.go:3" in str(caught.value)


def test_changes_need_the_first_voters(tmp_path: Path) -> None:
    assert parts_of(tmp_path, "//raftkit:parts reads", voters="").reads
    with pytest.raises(ContractError, match=r"voters \.\.\.int"):
        parts_of(tmp_path, "//raftkit:parts changes=single", voters="")
