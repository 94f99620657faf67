"""A syntax error is reported as one, whatever raftkit would conclude from the broken text."""

from pathlib import Path

import pytest
from variants import copy_lab, edited, needs_go

from raftkit.contract import locate
from raftkit.errors import ContractError, Refusal
from raftkit.model import Clock
from raftkit.worlds.go import build, built_edition

pytestmark = [needs_go, pytest.mark.slow]

ABOVE_MAKE, MESSAGE = "// Make starts a server", "type ApplyMsg struct"
SLIPS = {
    "open-brace": ("raft/raft.go", ABOVE_MAKE, f"func unfinished() {{ if true {{\n}}\n{ABOVE_MAKE}"),
    "parameters-of-make": ("raft/raft.go", "*Persister, applyCh", "*Persister applyCh"),
    "type-raft": ("raft/raft.go", "type Raft struct", "type Raft struc"),
    "open-comment": ("raft/raft.go", MESSAGE, f"/* {MESSAGE}"),
    "import": ("raft/raft.go", '"6.824/labrpc"', '"6.824/labrpc'),
    "start-of-the-service": ("kvraft/server.go", "func StartKVServer(", "fun StartKVServer("),
}


def refusal_of(lab: Path, *, service: bool = False) -> ContractError:
    with pytest.raises(ContractError) as raised:
        build(locate(str(lab), service=service), Clock.VIRTUAL)
    return raised.value


@pytest.mark.parametrize("slip", SLIPS)
def test_a_syntax_error_is_named(slip: str, tmp_path: Path) -> None:
    name, old, new = SLIPS[slip]
    lab = copy_lab(tmp_path)
    file = lab / "src" / name
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new, 1))

    refused = refusal_of(lab, service=name.startswith("kvraft"))

    assert refused.refusal is Refusal.COMPILE_ERROR
    assert refused.found.startswith(f"{name}:")


def test_a_broken_file_that_go_ignores_hides_no_other_refusal(tmp_path: Path) -> None:
    lab = edited(tmp_path, ("raft.go", "func Make(", "func Create("))
    (lab / "src/raft/old.go").write_text("//go:build ignore\n\npackage raft\n\nfunc (\n")

    assert refusal_of(lab).refusal is not Refusal.COMPILE_ERROR


@pytest.mark.parametrize(("slip", "has_persister"), [("", False), ("{", True)])
def test_only_a_lab_that_parses_can_lack_a_part(slip: str, has_persister: bool, tmp_path: Path) -> None:
    lab = edited(
        tmp_path,
        ("raft.go", "persister *Persister, applyCh chan", "applyCh chan"),
        ("raft.go", MESSAGE, MESSAGE + slip),
    )

    assert built_edition(locate(str(lab)), isolate=False).has_persister is has_persister
