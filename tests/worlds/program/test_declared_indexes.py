"""An implementation can say where its log begins, and which field of a reply is the match index."""

import shutil
from pathlib import Path

import pytest

from raftkit.contract import go_first_index, rpc_first_index
from raftkit.errors import ContractError
from raftkit.model import Verdict

LIBRARY = Path(__file__).parent / "library"
BEGINS_AT_6 = ("raft.py", "(0, None, 0, 0), []", "(0, None, 5, 1), []")
"""Five entries of term 1 that all servers have from the start. The first leader has this term, too."""
TELLS_TWO_INDEXES = ("stand_in.py", "next=agreed + 1)", "next=agreed + 1, has=agreed, wants=agreed + 1)")
COUNTS_ONE_MORE = ("stand_in.py", "most = sorted([self.last, *self.match.values()])[len(self.others) // 2]",
                   "most = min(self.last, 1 + sorted([self.last, *self.match.values()])[len(self.others) // 2])")  # fmt: skip


def library(folder, declared, *changes):
    copy = shutil.copytree(LIBRARY, folder)
    for file, old, new in (*changes, ("raft.py", "reorder_seconds = 0.1", declared or "pass")):
        text = (copy / file).read_text()
        assert old in text
        (copy / file).write_text(text.replace(old, new))
    return copy


@pytest.mark.slow
@pytest.mark.parametrize(("index", "verdict"), [(6, Verdict.PASSED), (1, Verdict.FAILED)])
def test_checks_believe_the_declared_first_index(run_lab, tmp_path, index, verdict):
    result = run_lab(library(tmp_path / "raft", f"rpc_first_index = {index}", BEGINS_AT_6), "TestPersist12C")
    assert result.verdict is verdict, result.reason


@pytest.mark.slow
def test_only_the_declared_match_index_counts(run_lab, tmp_path):
    """Otherwise any number of a reply may be the one that the leader counts."""
    declared, test = 'rpc_names = {"has": "match_index"}', "TestConcurrentStarts2B"
    correct = run_lab(library(tmp_path / "correct", declared, TELLS_TWO_INDEXES), test)
    assert (correct.verdict, correct.not_judged) == (Verdict.PASSED, ())
    unseen = run_lab(library(tmp_path / "unseen", "", TELLS_TWO_INDEXES, COUNTS_ONE_MORE), test)
    assert unseen.verdict is Verdict.PASSED, unseen.reason
    seen = run_lab(library(tmp_path / "seen", declared, TELLS_TWO_INDEXES, COUNTS_ONE_MORE), test)
    assert seen.failure.kind == "CommittedWithoutMajority"


@pytest.mark.parametrize("value", [-1, 2**32, "2", True, 2.0])
def test_what_is_no_index_is_refused(value):
    with pytest.raises(ContractError, match=r"Raft\.rpc_first_index is not an index"):
        rpc_first_index(type("Raft", (), {"rpc_first_index": value}))


@pytest.mark.parametrize(
    ("text", "index"), [("", None), ("//raftkit:first_index 0", 0), ("\t//raftkit:first_index  6 \r\n", 6)]
)
def test_go_declares_it_in_a_comment(tmp_path, text, index):
    (tmp_path / "raft.go").write_text(f"package raft\n{text}")
    assert go_first_index(tmp_path / "raft.go") == index


@pytest.mark.parametrize("value", ["", " -1", "=2", " two", " 4294967296"])
def test_a_go_comment_without_an_index_is_refused(tmp_path, value):
    (tmp_path / "raft.go").write_text(f"package raft\n//raftkit:first_index{value}\n")
    with pytest.raises(ContractError, match="is not an index") as refused:
        go_first_index(tmp_path / "raft.go")
    assert refused.value.where.endswith("raft.go:2")


@pytest.mark.slow
def test_a_log_that_begins_elsewhere_is_told_of_first_index(run_lab, tmp_path):
    failure = run_lab(library(tmp_path / "raft", "", BEGINS_AT_6), "TestBasicAgree2B").failure
    assert failure.kind == "AcceptedOnAnotherLog"
    assert "declare first_index 6" in failure.advice
