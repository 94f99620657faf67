"""A submission that has the shape of a more lenient edition than its class is shown to the teacher."""

from types import SimpleNamespace

import pytest

from raftkit.commands.grade.questions._code import lenient_editions

RAFT = """package raft
type Raft struct{}
type ApplyMsg struct {
	CommandValid bool
	SnapshotValid bool
}
func Make(peers []*labrpc.ClientEnd, me int, persister *Persister, applyCh chan ApplyMsg) *Raft {}
"""
ASKS = "func (rf *Raft) CondInstallSnapshot(t int, i int, s []byte) bool {\n\treturn %s\n}\n"
CODE = {2021: RAFT + ASKS % "1 > 0", 2022: RAFT + ASKS % "true", 2023: RAFT}


@pytest.mark.parametrize(
    ("years", "has_own_tests", "asked"),
    [
        ([2022, 2021, 2022], True, [1]),
        ([2022, 2021, 2022], False, []),
        ([2021, 2021, 2022], True, []),
        ([2022, 2023, 2022], True, []),
        ([2022, 2021], True, []),
    ],
)
def test_only_a_lenient_exception_is_asked_about(years, has_own_tests, asked, tmp_path):
    prepared = []
    for number, year in enumerate(years):
        package = tmp_path / str(number) / "raft"
        package.mkdir(parents=True)
        (package.parent / "go.mod").write_text("module 6.824\n")
        (package / "raft.go").write_text(CODE[year])
        prepared.append(SimpleNamespace(implementation="raft/raft.go", tested=str(package / "raft.go")))
    facts = SimpleNamespace(
        rubric=SimpleNamespace(suite_tests=has_own_tests),
        prepared=prepared,
        undecided=prepared.index,
        ask=lambda _topic, number, *_, **__: [number],
    )
    assert list(lenient_editions(facts)) == asked
