"""A learned meaning never convicts a sound Raft, an enum is read like a flag, and a failure names what was learned."""

import re
from pathlib import Path
from shutil import copyfile

import pytest
from renamed import MUTANTS, SHAPES, write

from raftkit.cluster.network import NameTranslator
from raftkit.model import USUAL_MODE, Limits, Result, RunMode, Verdict
from raftkit.report.failure.failure_layout import failure_text
from raftkit.report.failure.short_failure import short_report
from raftkit.report.files.json_report import json_test
from raftkit.report.reported_result import ReportedResult
from raftkit.runner import RunRequest
from raftkit.runner.deciding_run import run_and_explain
from raftkit.runner.side_runs.learn_fields import Lessons
from raftkit.suite import suites_dir

pytestmark = pytest.mark.slow

HIDDEN_NO_OPS = Path(__file__).parents[2] / "end_to_end/sound/numbers_commands_alone.py"
READABLE_ENTRIES = """

class Raft(Raft):
    def _call(self, peer, method, args, on_reply):
        if method == "append_entries":
            entries = [Numbered(entry.term, entry.command[1], entry.command[0]) for entry in args.entries]
            args = replace(args, entries=entries)
        super()._call(peer, method, args, on_reply)

    def append_entries(self, args):
        entries = [Entry(entry.term, [entry.number, entry.command]) for entry in args.entries]
        return super().append_entries(replace(args, entries=entries))


@dataclass
class Numbered:
    term: int
    command: Any
    number: int
"""
ENUMS = """
import enum
from dataclasses import dataclass
from typing import Any

from {mutant} import Raft as Plain
from reference import AppendEntriesReply, RequestVoteReply

Status = enum.Enum("Status", "OK STALE SHORT CONFLICT", module=__name__)
OK, STALE, SHORT, CONFLICT = {values}


@dataclass
class Reply:
    term: int
    status: {kind}
    conflict_index: int = 0


class Peer:
    def __init__(self, peer):
        self.peer = peer

    def call(self, method, args):
        reply = self.peer.call(method, args)
        if reply is None or method == "install_snapshot":
            return reply
        if method == "request_vote":
            return RequestVoteReply(reply.term, reply.status == OK)
        return AppendEntriesReply(reply.term, reply.status == OK, reply.conflict_index)


class Raft(Plain):
    rpc_names = {names!r}

    def __init__(self, peers, me, persister, apply_ch):
        super().__init__([Peer(peer) for peer in peers], me, persister, apply_ch)

    def request_vote(self, args) -> Reply:
        reply = super().request_vote(args)
        return Reply(reply.term, OK if reply.vote_granted else STALE)

    def append_entries(self, args) -> Reply:
        reply = super().append_entries(args)
        why = SHORT if args.prev_log_index > self.log.last_index else CONFLICT
        status = OK if reply.success else STALE if args.term < reply.term else why
        return Reply(reply.term, status, reply.conflict_index)
"""
HEARTBEATS_APART = """
from reference import Raft as Plain


class Raft(Plain):
    heartbeat = sync = Plain.append_entries

    def _call(self, peer, method, args, on_reply):
        if method == "append_entries":
            method = "sync" if args.entries else "heartbeat"
        super()._call(peer, method, args, on_reply)
"""
VALUES = {
    "zero-is-yes": ("0, 1, 2, 3", "int"),
    "one-is-yes": ("1, 0, 2, 3", "int"),
    "words": ("'ok', 'stale', 'short', 'conflict'", "str"),
    "enum": ("Status", "Status"),
}


def request(file: Path, test: str, mode: RunMode = USUAL_MODE) -> RunRequest:
    suite = str(suites_dir() / f"{test[-2:]}.yaml")
    return RunRequest(suite=suite, test=test, implementation=str(file), seed=1, limits=Limits(), mode=mode)


def run(file: Path, test: str, mode: RunMode = USUAL_MODE) -> Result:
    return run_and_explain(request(file, test, mode))


def with_two_snapshot_indexes(folder: Path, more: str = "") -> Path:
    """InstallSnapshot has the log's index under an unknown name, and the service's index in ``number``."""
    texts = {
        "reference.py": (MUTANTS / "reference.py").read_text(),
        "raft.py": HIDDEN_NO_OPS.read_text() + more,
    }
    for name, text in texts.items():
        (folder / name).write_text(re.sub("last_included_index", "upto", text))
    return folder / "raft.py"


def with_enums(folder: Path, values: str, mutant: str = "reference", names: object = None) -> Path:
    for name in {"reference", mutant}:
        (folder / f"{name}.py").write_text((MUTANTS / f"{name}.py").read_text())
    text = ENUMS.format(mutant=mutant, values=VALUES[values][0], kind=VALUES[values][1], names=names)
    (folder / "raft.py").write_text(text)
    return folder / "raft.py"


@pytest.mark.parametrize(
    ("more", "learned"), [("", None), (READABLE_ENTRIES, ("upto",))], ids=["packed", "readable"]
)
def test_the_services_index_is_not_taken_for_the_logs(tmp_path: Path, more: str, learned: object) -> None:
    """Where entries cannot be read, both fields fit, and neither is learned."""
    file = with_two_snapshot_indexes(tmp_path, more)
    result = run(file, "TestSnapshotInstall2D")
    assert result.verdict is Verdict.PASSED, result.reason
    found = Lessons(request(file, "TestSnapshotInstall2D"), snapshots=True)("install_snapshot")
    assert found.kinds[0][1].request.places.get("last_included_index") == learned


def test_entries_are_found_beside_a_method_for_heartbeats(tmp_path: Path) -> None:
    copyfile(MUTANTS / "reference.py", tmp_path / "reference.py")
    (tmp_path / "raft.py").write_text(HEARTBEATS_APART)
    result = run(tmp_path / "raft.py", "TestRejoin2B")
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())


def test_a_failure_names_the_learned_meanings(tmp_path: Path) -> None:
    result = run(write(tmp_path, SHAPES["strange-names"], "does_not_save_what_it_is_sent"), "TestPersist32C")
    record = ReportedResult(result=result, repeat="raftkit test")
    assert "tell is AppendEntries" in json_test(record)["failure"]["learned"]
    assert "fine is success" in " ".join(failure_text(record).split())
    assert "raftkit guessed the meaning of your fields correctly" in "\n".join(short_report(record, None))


def test_a_failure_with_the_papers_names_assumes_nothing() -> None:
    result = run(MUTANTS / "does_not_save_what_it_is_sent.py", "TestPersist32C")
    assert result.failure.learned == ()
    assert "assumes" not in failure_text(ReportedResult(result=result, repeat="raftkit test"))


@pytest.mark.parametrize("values", VALUES)
def test_an_enum_is_learned_with_all_its_refusals(tmp_path: Path, values: str) -> None:
    file = with_enums(tmp_path, values)
    result = run(file, "TestRejoin2B")
    assert (result.verdict, result.not_judged) == (Verdict.PASSED, ())
    reply = Lessons(request(file, "TestRejoin2B"), snapshots=False)("append_entries").kinds[0][1].reply
    assert sorted(reply.result.meanings.values()) == [False, False, False, True]


def test_a_learned_enum_convicts(tmp_path: Path) -> None:
    result = run(with_enums(tmp_path, "words", "does_not_save_what_it_is_sent"), "TestPersist32C")
    assert "without saving its log" in result.reason
    assert "in the reply to AppendEntries, status == 'ok' is success" in result.failure.learned


def test_a_declared_enum_convicts_and_assumes_nothing(tmp_path: Path) -> None:
    names = {"status:0": "success", "request_vote.status:0": "vote_granted"}
    result = run(
        with_enums(tmp_path, "zero-is-yes", "does_not_save_what_it_is_sent", names), "TestPersist32C"
    )
    assert "without saving its log" in result.reason
    assert result.failure.learned == ()


@pytest.mark.parametrize(
    ("declared", "value", "success"),
    [("Err:1", 1, True), ("Err:1", 3, False), ("Err:OK", "OK", True), ("Err:Matched", 1, None)],
)
def test_a_declared_value_means_yes(declared: str, value: object, success: bool | None) -> None:
    """The name of a constant says nothing about a number."""
    names = NameTranslator()
    names.tell({declared: "success"})
    assert names.reply("AppendEntries", {"Term": 1, "Err": value}).get("success") is success
