"""A subclass of an adapter may give its attributes any name."""

import re
from collections.abc import Callable
from pathlib import Path
from shutil import copytree

import pytest

from raftkit.model import Result, Verdict

pytestmark = pytest.mark.slow

LIBRARY = Path(__file__).parent / "library"
FIXED_LEADER = """
from raftkit.contract.adapter import Adapter


class Raft(Adapter):
    kinds = ("copy",)

    def open(self):
        self.commands, self.applied = [], {first}

    def tick(self):
        for server in self.others if self.me == 0 else ():
            self.send(server, "copy", {{"commands": list(self.commands)}})
        while {position} < len(self.commands):
            position = {position}
            self.apply(self.commands[position])
            {advance}

    def step(self, sender, kind, message):
        self.commands = message["commands"]

    def propose(self, command):
        self.commands.append(command)
        return len(self.commands)

    def state(self):
        return 1, self.me == 0
"""
USES = {
    "counts": ("0", "self.applied", "self.applied += 1"),
    "assigns": ("0", "self.applied", "self.applied = position + 1"),
    "index-from-0": ("-1", "self.applied + 1", "self.applied = position"),
    "list": ("[]", "len(self.applied)", "self.applied.append(position)"),
    "only-reads": ("0", "self.applied", "pass"),
}
TAKES_ALL_NAMES = '''

NAMES = """
    me others snapshot start get_state kill state tick step propose compact open refusal kinds replies
    request_vote vote append_entries _lock _peers _apply_ch _is_dead _stamp _heard _requests _committed _compacted
    _turns _tasks _take _receive _admit _spawn _begin_call
""".split()


class Raft(Raft):
    {a}def open(self):
        {w}super().open()
        vars(self).update(dict.fromkeys(NAMES, "mine"))

    def appended(self):
        """A method with the name of a message."""
'''


def with_asyncio(text: str) -> str:
    text = text.replace("adapter import Adapter", "async_adapter import AsyncAdapter as Adapter")
    return re.sub("def (open|tick|step|propose)", r"async def \1", text)


@pytest.mark.parametrize("translate", [str, with_asyncio], ids=["threads", "asyncio"])
@pytest.mark.parametrize("use", USES)
@pytest.mark.slow
def test_applied_may_be_the_subclasss_own(
    run_lab: Callable[..., Result], tmp_path: Path, use: str, translate: Callable[[str], str]
) -> None:
    first, position, advance = USES[use]
    (tmp_path / "raft.py").write_text(
        translate(FIXED_LEADER.format(first=first, position=position, advance=advance))
    )
    result = run_lab(tmp_path / "raft.py", "TestBasicAgree2B")
    assert result.verdict is Verdict.PASSED, result.reason


@pytest.mark.parametrize(("file", "a", "w"), [("raft.py", "", ""), ("with_asyncio.py", "async ", "await ")])
def test_other_names_are_free(
    run_lab: Callable[..., Result], tmp_path: Path, file: str, a: str, w: str
) -> None:
    path = copytree(LIBRARY, tmp_path / "library") / file
    path.write_text(path.read_text() + TAKES_ALL_NAMES.format(a=a, w=w))
    result = run_lab(path, "TestSnapshotAllCrash2D")
    assert result.verdict is Verdict.PASSED, result.reason
